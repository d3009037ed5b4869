//! One transaction: its payments and legs, or why it was declined.

use axum::Extension;
use axum::extract::Path;
use farthing_client::billing::{Billing, DeclineView, TransactionView};
use farthing_client::{AccountId, parse_id};
use maud::{Markup, html};

use super::details::{self, account_link, amount};
use super::transactions::{leg, leg_amount, legs_around};
use super::{Console, Failed, charges, document, head, id_of, section, transfers};
use crate::text::{id, moment};

/// A transaction by its id, or that of any leg.
pub(crate) async fn page(
    Extension(shared): Console,
    Path(sought): Path<String>,
) -> Result<Markup, Failed> {
    let sought = id_of(&sought)?;
    let found = shared
        .client()
        .billing()
        .find_transaction(&id(sought))
        .await;
    let mut found = found?.unwrap_or_default();
    // The nodes do not group a chain of plain transfers.
    if found.decline.is_none() && found.legs.len() <= 1 {
        let legs = legs_around(&shared, sought).await?;
        if let Some((first, notes)) = legs.first().filter(|_| legs.len() > found.legs.len()) {
            found = TransactionView {
                id: id(first.id.0),
                timestamp: first.timestamp,
                key: notes.key.clone(),
                description: notes.description.clone(),
                metadata: notes.metadata.clone(),
                legs: legs.iter().map(|(_, view)| view.clone()).collect(),
                ..found
            };
        }
    }
    if found.id.is_empty() {
        return Err(Failed::NotFound("Transaction not found."));
    }
    let title = format!("Transaction {}", found.id);
    let contents = contents(&shared.client().billing(), &found).await;
    Ok(document(&title, &contents))
}

pub(super) async fn contents(billing: &Billing, transaction: &TransactionView) -> Markup {
    let payments = section(Box::pin(charges::sections(billing, transaction)).await);
    let legs: Vec<_> = transaction.legs.iter().cloned().filter_map(leg).collect();
    html! {
        @if let Some(decline) = &transaction.decline {
            p.banner role="status" { "Declined: " (decline.reason) ". Nothing was booked." }
        }
        @if !transaction.description.is_empty() { p.description { (transaction.description) } }
        dl.figures {
            div { dt { "Status" } dd { @if transaction.decline.is_some() { "Declined" } @else { "Booked" } } }
            div { dt { "Time" } dd { (moment(transaction.timestamp)) } }
            @if !transaction.key.is_empty() { div { dt { "Idempotency key" } dd { (transaction.key) } } }
            @if !transaction.client.is_empty() { div { dt { "Sent by" } dd { (transaction.client) } } }
            (details::usage(&transaction.quantities, transaction.used_at))
            @if let Some(decline) = &transaction.decline { (declined(decline)) }
        }
        (payments)
        @if !legs.is_empty() {
            h2 { "Legs" }
            div.wide { table #legs {
                (head(&["Amount", "Debits", "Credits", "Type", "Refunded", "Related"], &["Amount", "Refunded"]))
                tbody { @for (transfer, view) in &legs { tr {
                    td.number { a href={ "/transfers/" (id(transfer.id.0)) } { (leg_amount(transfer, view)) } }
                    td.text { (account_link(transfer.debit_account_id, &view.debit_account_name)) }
                    td.text { (account_link(transfer.credit_account_id, &view.credit_account_name)) }
                    td { (transfers::kind(transfer, view)) }
                    td.number { (amount(&view.refunded, view.scale, &view.currency)) }
                    td {
                        @if !view.original_id.is_empty() { a href={ "/transactions/" (view.original_id) } { "Original" } }
                        @if let Some(hold) = view.hold.as_ref().filter(|hold| !hold.resolved_by.is_empty()) {
                            a href={ "/transactions/" (hold.resolved_by) } { "Capture or void" }
                        }
                    }
                } } }
            } }
        }
        (details::metadata(&transaction.metadata))
    }
}

fn declined(decline: &DeclineView) -> Markup {
    let sides = [
        (
            "From",
            &decline.debit_account_id,
            &decline.debit_account_name,
        ),
        (
            "To",
            &decline.credit_account_id,
            &decline.credit_account_name,
        ),
    ];
    html! {
        @if !decline.cause.is_empty() { div { dt { "Cause" } dd { (decline.cause.replace('_', " ")) } } }
        @if !decline.amount.is_empty() { div { dt { "Amount" } dd { (decline.amount) " " (decline.currency) } } }
        @for (side, account, name) in sides {
            @if let Ok(account) = parse_id(account) { div { dt { (side) } dd { (account_link(AccountId(account), name)) } } }
        }
        @if let Some(then) = &decline.balance {
            div { dt { "Balance then" } dd { (then.balance) " " (decline.currency) br; small { (then.held) " held" } } }
        }
        @if !decline.spender.is_empty() { div { dt { "Spender" } dd { (decline.spender) } } }
    }
}
