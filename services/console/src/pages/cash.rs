//! The proof of cash of each bank account, with its exceptions.

use axum::Extension;
use farthing_rails::cash::proof::{self, Amount, Proof};
use maud::{Markup, html};

use super::layout::document;
use super::{Console, Failed, ROWS, payouts};
use crate::text;

pub(super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    // Only `settle` may read the open payouts, and a denial should be a 403 page.
    shared.open().await?;
    let contents = match proof::all(shared.client(), shared.now()).await {
        Ok(proofs) if proofs.is_empty() => {
            html! { p.note { "No rail exchanges files with a bank, so there are no statements." } }
        }
        Ok(proofs) => html! { @for proof in &proofs { (rail(proof)) } },
        Err(error) => html! { p.banner.bad { "The proof of cash is unavailable: " (error) } },
    };
    Ok(document(
        "Payouts",
        &html! { (payouts::tabs("Proof of cash")) (contents) },
    ))
}

fn rail(proof: &Proof) -> Markup {
    let money = |amount: Option<Amount>| {
        amount.map_or_else(
            || "No statement".to_owned(),
            |amount| text::amount(&amount.to_string(), &proof.currency.to_string()),
        )
    };
    html! {
        h2 { "Cash in bank account " (proof.rail) }
        dl.figures {
            div { dt { "Bank balance " (proof.statement_date.as_deref().unwrap_or_default()) } dd { (money(proof.bank_balance)) } }
            div { dt { "Our balance" } dd { (money(Some(proof.our_balance))) } }
            div { dt { "Items in transit" } dd { (proof.in_transit.len()) } }
            div { dt { "Incoming moves" } dd { (proof.moves.len()) } }
            div.alarm[!proof.exceptions.is_empty()] { dt { "Exceptions" } dd { (proof.exceptions.len()) } }
            div.alarm[proof.remainder.is_some_and(|amount| amount.minor != 0)] { dt { "Remainder" } dd { (money(proof.remainder)) } }
        }
        @if let Some(alert) = &proof.alert { p { "Alert: " (alert) "." } }
        @if !proof.exceptions.is_empty() {
            div.wide tabindex="0" { table {
                thead { tr { th { "Exception" } th { "Date" } th.number { "Amount" } th { "Reason" } th { "Reference" } th { "Concerns" } } }
                tbody {
                    @for item in proof.exceptions.iter().take(ROWS as usize) {
                        tr {
                            td { code { (item.id) } }
                            td { (item.date.as_deref().unwrap_or_default()) }
                            td.number { (money(Some(item.amount))) }
                            td { (item.reason) }
                            td { (item.reference) " " (item.remittance) }
                            td {
                                @if let Some(payout) = &item.payout { a href={ "/payouts/" (payout) } { "payout" } " " }
                                @if let Some(account) = &item.account { a href={ "/accounts/" (account) } { "account" } }
                            }
                        }
                    }
                }
            } }
            p { "List them all with " code { "farthing bank exceptions" } ", and resolve them with " code { "farthing bank resolve" } "." }
        }
    }
}
