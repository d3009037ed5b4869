//! The credit, limits and alert on an account's page.

use farthing_client::billing::TransferView;
use farthing_client::{AccountId, Client, Error, format_id, parse_id};
use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_views::{Decimal, Draw, Plain, Wallet};
use maud::{Markup, html};

use super::super::text::moment;
use super::details::account_link;
use super::spending;

/// Empty for an account that has none of them.
pub(super) async fn section(client: &Client, account: AccountId) -> Result<Markup, Error> {
    let wallet = client
        .billing()
        .wallet(&format_id(account.0))
        .await?
        .unwrap_or_default();
    let wallet = Wallet::<Plain>::from(wallet);
    let money = |amount: &Decimal| format!("{amount} {}", wallet.currency);
    let time = |ns: Option<u64>| ns.map_or_else(|| "never".to_owned(), moment);
    Ok(html! {
        @if let Some(alert) = &wallet.alert {
            p {
                "Low-balance alert below " (money(&alert.below)) ": "
                @if alert.is_low { "low, until the funds reach " (money(&alert.rearm_at)) "." } @else { "armed." }
            }
        }
        @if !wallet.grants.is_empty() {
            h2 { "Credit grants" }
            p { (money(&wallet.credit)) " of credit is spent before " (money(&wallet.cash)) " of cash." }
            div.wide { table {
                thead { tr { th { "Grant" } @for name in ["Amount", "Remaining", "Held", "Priority"] { th.number { (name) } } th { "Starts" } th { "Expires" } th { "May pay" } th { "Remainder to" } } }
                tbody { @for grant in &wallet.grants { tr {
                    td { a href={ "/transfers/" (grant.id) } { (grant.id) } }
                    @for figure in [&grant.amount, &grant.remaining, &grant.held] { td.number { (money(figure)) } }
                    td.number { (grant.priority) }
                    td { (grant.starts_at.map_or_else(|| "at once".to_owned(), moment)) }
                    td { (time(grant.expires_at)) }
                    td.text {
                        @if grant.payees.is_empty() { "any account" }
                        @for payee in &grant.payees { div { @if let Ok(id) = parse_id(payee) { (account_link(AccountId(id), "")) } @else { (payee) } } }
                    }
                    td { @if let Some(Ok(id)) = grant.remainder_to_id.as_deref().map(parse_id) { (account_link(AccountId(id), "")) } @else { "funding account" } }
                } } }
            } }
        }
        @if !wallet.limits.is_empty() {
            h2 { "Spending limits" }
            div.wide { table {
                thead { tr { th { "Spender" } th { "Period" } @for name in ["Limit", "Spent", "Remaining"] { th.number { (name) } } th { "Resets" } th { "Notifies at" } } }
                tbody { @for limit in &wallet.limits { tr {
                    td.text { @match &limit.spender {
                        None => "whole account",
                        Some(client) if client.contains('/') => (client),
                        Some(label) => (spending::link(&wallet.account_id, label)),
                    } }
                    td { (limit.period) }
                    @for figure in [&limit.amount, &limit.spent, &limit.remaining] { td.number { (money(figure)) } }
                    td { (time(limit.resets_at)) }
                    td { (limit.thresholds.iter().map(|percent| format!("{percent}%")).collect::<Vec<_>>().join(", ")) }
                } } }
            } }
            @if wallet.next_spender.is_some() { p { code { "farthing limit list" } " shows the other spenders." } }
        }
    })
}

/// A transfer's spenders, and what it did beyond moving cash.
pub(super) fn draw(view: &TransferView) -> Markup {
    let is_suspended = view.original_id.is_empty()
        && view
            .transfer
            .as_ref()
            .is_some_and(|transfer| transfer.code == u32::from(SUSPENSE_CODE));
    // A node of an earlier release sends only `spender`.
    let only = (view.spenders.is_empty() && !view.spender.is_empty()).then_some(&view.spender);
    let draw = Draw::new::<Plain>(view.draw.clone());
    html! {
        @for (name, amount) in draw.parts(["Granted credit", "Shortfall", "Debt"]) {
            div { dt { (name) } dd { (amount) " " (view.currency) } }
        }
        @for part in &draw.grants {
            div { dt { "Grant" } dd { (part.amount) " " (view.currency) " of " a href={ "/transfers/" (part.grant_id) } { (part.grant_id) } } }
        }
        @for label in view.spenders.iter().chain(only) { div { dt { "Spender" } dd { (label) } } }
        @if is_suspended { div { dt { "Suspense" } dd { "The wallet could not take this top-up." } } }
    }
}
