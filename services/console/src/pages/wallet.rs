//! A wallet's budgets, credit grants and alert.

use farthing_client::billing::Billing;
use farthing_client::{AccountId, parse_id};
use farthing_views::{Plain, SpendingLimit, Wallet};
use maud::{Markup, html};

use super::filter::Filter;
use super::links::Names;
use super::parts::head;
use crate::text::{amount, moment};

/// Budgets on the first screen. The rest are folded away.
const BUDGETS_SHOWN: usize = 3;

pub(super) fn period(limit: &SpendingLimit<Plain>) -> String {
    match limit.period.as_str() {
        "lifetime" => "in total".to_owned(),
        period => format!("per {period}"),
    }
}

/// Empty without spending limits.
pub(super) fn budgets(wallet: &Wallet<Plain>) -> Markup {
    let (first, rest) = wallet
        .limits
        .split_at(wallet.limits.len().min(BUDGETS_SHOWN));
    let list = |limits: &[SpendingLimit<Plain>]| html! { ul.items { @for limit in limits { (budget(wallet, limit)) } } };
    html! { @if !first.is_empty() { div #budgets {
        h2 { "Spending limits" }
        (list(first))
        @if !rest.is_empty() { details {
            summary { (rest.len()) " more" }
            (list(rest))
            @if wallet.next_spender.is_some() { p { code { "farthing limit list" } " shows the other spenders." } }
        } }
    } } }
}

fn budget(wallet: &Wallet<Plain>, limit: &SpendingLimit<Plain>) -> Markup {
    let money = |text: &str| amount(text, &wallet.currency);
    let payments = format!("/accounts/{}/payments", wallet.account_id);
    let thresholds = Vec::from_iter(limit.thresholds.iter().map(|percent| format!("{percent}%")));
    html! { li {
        @match &limit.spender {
            None => "Whole wallet",
            Some(client) if client.contains('/') => (client),
            Some(label) => a href=(Filter::default().link(&payments, &[("spender", label)])) { (label) },
        }
        ": " (money(&limit.remaining.0)) " left of " (money(&limit.amount.0)) " " (period(limit))
        meter value=(limit.spent) max=(limit.amount) aria-label="Spent or held" {}
        small {
            (money(&limit.spent.0)) " spent or held."
            @if let Some(time) = limit.resets_at { " Resets on " (moment(time)) "." }
            @if !thresholds.is_empty() { " Notifies at " (thresholds.join(", ")) "." }
        }
    } }
}

/// Empty without grants.
pub(super) async fn grants(billing: &Billing, wallet: &Wallet<Plain>) -> Markup {
    const COLUMNS: [&str; 8] = [
        "Granted",
        "Remaining",
        "Held",
        "Priority",
        "Starts",
        "Expires",
        "May pay",
        "Remainder to",
    ];
    let account = |text: &String| parse_id(text).ok().map(AccountId);
    let named = wallet
        .grants
        .iter()
        .flat_map(|grant| grant.payees.iter().chain(&grant.remainder_to_id));
    // Without names, the table shows ids.
    let names = Names::read(billing, named.filter_map(account).collect())
        .await
        .unwrap_or_default();
    let link = |text: &String| account(text).map_or_else(|| html! { (text) }, |id| names.link(id));
    let money = |text: &str| amount(text, &wallet.currency);
    html! { @if !wallet.grants.is_empty() {
        h2 { "Credit grants" }
        p.note { "Credit is spent before cash, in this order." }
        div.wide tabindex="0" { table #grants {
            (head(&COLUMNS, &COLUMNS[..4]))
            tbody { @for grant in &wallet.grants { tr {
                td.number { a href={ "/payments/" (grant.id) } { (money(&grant.amount.0)) } }
                td.number { (money(&grant.remaining.0)) }
                td.number { (money(&grant.held.0)) }
                td.number { (grant.priority) }
                td { (grant.starts_at.map_or_else(|| "At once".to_owned(), moment)) }
                td { (grant.expires_at.map_or_else(|| "Never".to_owned(), moment)) }
                td.text {
                    @if grant.payees.is_empty() { "Any account" }
                    @for payee in &grant.payees { div { (link(payee)) } }
                }
                td { @if let Some(id) = &grant.remainder_to_id { (link(id)) } @else { "Funding account" } }
            } } }
        } }
    } }
}

/// Empty without an alert.
pub(super) fn alert(wallet: &Wallet<Plain>) -> Markup {
    let money = |text: &str| amount(text, &wallet.currency);
    html! { @if let Some(alert) = &wallet.alert {
        "Below " (money(&alert.below.0)) ": "
        @if alert.is_low { "low, until the funds reach " (money(&alert.rearm_at.0)) } @else { "armed" }
    } }
}
