//! An account's declines, and why each happened.

use farthing_client::Error;
use farthing_client::billing::{Billing, DeclineView, ListDeclinesRequest, PageRequest};
use farthing_views::is_zero;
use maud::{Markup, html};

use super::budget::Budget;
use super::dates::Dates;
use super::sheet::{Cell, Kind, Sheet};
use crate::sums::difference;
use crate::text::{amount, moment, words};

/// On an account's first screen.
const RECENT: u32 = 3;

/// The node's reason as a sentence. A lack of funds also has the balance and its holds, without which it can look wrong.
pub(super) fn reason(decline: &DeclineView) -> String {
    let money = |text: &str| amount(text, &decline.currency);
    let lacked_funds = ["funds", "unusable_credit", ""].contains(&decline.cause.as_str())
        && decline.status == "exceeds_credits"
        && decline.exceeded_limit.is_none();
    let was_covered = decline.balance.as_ref().is_some_and(|then| {
        let free = difference(&then.balance, &then.held);
        !difference(&free, &decline.amount).starts_with('-')
    });
    match (&decline.balance, &decline.exceeded_limit) {
        (Some(then), _) if lacked_funds && was_covered => format!(
            "{}. Its balance was {}, but that includes money that this payment could not use, such as credit before its start.",
            decline.reason,
            money(&then.balance)
        ),
        (Some(then), _) if lacked_funds && is_zero(&then.held) => {
            format!(
                "{}. Its balance was {}.",
                decline.reason,
                money(&then.balance)
            )
        }
        (Some(then), _) if lacked_funds => format!(
            "{}. Its balance was {}, of which {} was held.",
            decline.reason,
            money(&then.balance),
            money(&then.held)
        ),
        (_, Some(limit)) => {
            // The node writes amounts with all their decimals, and without a currency.
            let parts = decline.reason.split(' ').map(|word| {
                match word == limit.amount || word == limit.spent {
                    true => money(word),
                    false => word.to_owned(),
                }
            });
            format!("{}.", Vec::from_iter(parts).join(" "))
        }
        _ => format!("{}.", decline.reason),
    }
}

pub(super) fn remedy(decline: &DeclineView) -> &'static str {
    let has_holds = decline
        .balance
        .as_ref()
        .is_some_and(|then| !is_zero(&then.held));
    match decline.cause.as_str() {
        "funds" if has_holds => {
            "A new attempt needs a top-up or the end of those holds, and a new key."
        }
        "funds" | "unusable_credit" => "A new attempt needs a top-up and a new key.",
        "limit" => "A new attempt needs a higher limit or its next period, and a new key.",
        _ => "A new attempt needs a new key.",
    }
}

fn path(decline: &DeclineView) -> String {
    format!("/payments/{}", decline.transaction_id)
}

fn newest(account: &str, size: u32) -> ListDeclinesRequest {
    ListDeclinesRequest {
        account: account.to_owned(),
        page: Some(PageRequest {
            size,
            ..Default::default()
        }),
        ..Default::default()
    }
}

pub(super) async fn recent(billing: &Billing, account: &str) -> Result<Markup, Error> {
    let declines = billing.page(newest(account, RECENT)).await?.declines;
    Ok(html! {
        @if declines.is_empty() { p.note { "None." } } @else {
            ul.items #declines { @for decline in &declines { li {
                a href=(path(decline)) { (amount(&decline.amount, &decline.currency)) " on " (moment(decline.timestamp)) }
                small { (reason(decline)) }
            } } }
        }
    })
}

pub(super) async fn sheet(
    billing: &Billing,
    account: &str,
    dates: &Dates,
    budget: Budget,
) -> Result<Sheet, Error> {
    let request = ListDeclinesRequest {
        range: Some(dates.range("")),
        ..newest(account, budget.rows as u32 + 1)
    };
    let rows = budget.read(billing.stream(request)).await?;
    let then = |decline: &DeclineView| decline.balance.clone().unwrap_or_default();
    let sheet = rows
        .sheet()
        .column("Time", Kind::Text, |decline| {
            Cell::time(decline.timestamp, dates.zone, &path(decline))
        })
        .column("Amount", Kind::Number, |decline| &decline.amount)
        .column("Currency", Kind::Unit, |decline| &decline.currency)
        .column("Reason", Kind::Text, reason)
        .column("Cause", Kind::Text, |decline| {
            Cell::shown(&decline.cause, html! { (words(&decline.cause)) })
        })
        .column("Balance then", Kind::Number, |decline| {
            then(decline).balance
        })
        .column("Held then", Kind::Number, |decline| then(decline).held)
        .column("From", Kind::Text, |decline| &decline.debit_account_name)
        .column("To", Kind::Text, |decline| &decline.credit_account_name)
        .column("Spender", Kind::Text, |decline| &decline.spender)
        .column("Description", Kind::Text, |decline| &decline.description)
        .column("Key", Kind::Text, |decline| &decline.key)
        .column("Sent by", Kind::Text, |decline| &decline.client);
    Ok(sheet.build())
}
