//! A wallet's budgets, credit grants and alert.

use farthing_client::billing::{Billing, LegKind, ListTransfersRequest, TransferFilter};
use farthing_client::{AccountId, Error, parse_id};
use farthing_ledger::billing::wallet::{GRANT_CODE, RETURN_CODE};
use farthing_views::{Plain, SpendingLimit, Wallet};
use maud::{Markup, html};

use super::budget::{Budget, End};
use super::filter::Filter;
use super::links::Names;
use super::parts::{head, incomplete};
use super::transfers::Leg;
use crate::text::{amount, id, moment};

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

/// What expired or was revoked of the credit that this transfer granted. Empty for any other transfer.
pub(super) async fn unused_credit(billing: &Billing, first: Option<&Leg>) -> Result<Markup, Error> {
    let Some(grant) = first.filter(|leg| leg.transfer.code == GRANT_CODE) else {
        return Ok(html! {});
    };
    let request = ListTransfersRequest {
        filter: Some(TransferFilter {
            account_id: id(grant.transfer.credit_account_id.0),
            code: RETURN_CODE.into(),
            timestamp_min: grant.transfer.timestamp,
            ..Default::default()
        }),
        ..Default::default()
    };
    let returns = Budget::SECTION.read(billing.stream(request)).await?;
    let legs = returns.rows.into_iter().filter_map(Leg::of);
    Ok(html! {
        @for leg in legs.filter(|leg| leg.view.kind() != LegKind::Refund) {
            @for part in leg.view.draw.iter().flat_map(|draw| &draw.grants).filter(|part| part.grant_id == grant.id()) {
                p.banner.unused {
                    (amount(&part.amount, &leg.view.currency)) " of this credit expired or was revoked on "
                    a href={ "/transfers/" (leg.id()) } { (moment(leg.transfer.timestamp)) } "."
                }
            }
        }
        @if returns.end != End::Complete { (incomplete("The wallet has too many later grants to show all that expired of this one.")) }
    })
}

/// Empty without an alert.
pub(super) fn alert(wallet: &Wallet<Plain>) -> Markup {
    let money = |text: &str| amount(text, &wallet.currency);
    html! { @if let Some(alert) = &wallet.alert {
        "Below " (money(&alert.below.0)) ": "
        @if alert.is_low { "low, until the funds reach " (money(&alert.rearm_at.0)) } @else { "armed" }
    } }
}
