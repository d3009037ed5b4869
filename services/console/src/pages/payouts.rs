//! Payouts as the nodes describe them to support staff. The workers' own records need `settle`.

use std::future::ready;

use farthing_client::billing::{Billing, ListPayoutsRequest, PageRequest, PayoutView};
use farthing_client::{AccountId, Error, parse_id};
use farthing_support::time::Zone;
use futures::TryStreamExt as _;
use maud::{Markup, html};

use super::dates::Dates;
use super::details::{account_link, amount};
use super::sheet::{Budget, Cell, End, Rows, Sheet};
use super::{ROWS, more, next_page, no_results};
use crate::text::{moment, moment_in};

fn status(payout: &PayoutView) -> &str {
    match payout.status.as_str() {
        "ready" => "Waiting to be sent",
        "sent" => "Sent to the bank",
        "review" => "Awaiting review",
        "paid" => "Paid",
        "failed" => "Failed and refunded",
        "cancelled" => "Cancelled and refunded",
        "returned" => "Returned by the bank",
        "divided" => "Split into smaller payouts",
        other => other,
    }
}

fn sheet(payouts: &Rows<PayoutView>, zone: Zone) -> Sheet {
    payouts
        .sheet()
        .text("Started", |payout| {
            let time = moment_in(payout.timestamp, zone);
            Cell::link(&time, format!("/payments/{}", payout.id))
        })
        .text("Status", |payout| status(payout).to_owned())
        .number("Amount", |payout| {
            amount(&payout.amount, payout.scale, "").trim().to_owned()
        })
        .text("Currency", |payout| &payout.currency)
        .text("From", |payout| &payout.debit_account_name)
        .text("To", |payout| &payout.payee_name)
        .text("Reference", |payout| &payout.remittance)
        .text("Last failure", |payout| {
            payout.last_failure.replace('_', " ")
        })
        .build()
}

fn newest_first(account: &str, size: u32, token: &str) -> ListPayoutsRequest {
    ListPayoutsRequest {
        account: account.to_owned(),
        page: Some(PageRequest {
            size,
            token: token.to_owned(),
            reversed: true,
        }),
        ..Default::default()
    }
}

/// The payouts that an account started on these days, newest first.
pub(super) async fn of_account(
    billing: &Billing,
    account: &str,
    dates: &Dates,
    budget: Budget,
) -> Result<Sheet, Error> {
    let (start, end) = (dates.start(), dates.end().unwrap_or(u64::MAX));
    let payouts = billing
        .stream(newest_first(account, budget.rows as u32 + 1, ""))
        .try_take_while(move |payout| ready(Ok(payout.timestamp >= start)))
        .try_filter(move |payout| ready(payout.timestamp <= end));
    Ok(sheet(&budget.read(payouts).await?, dates.zone))
}

/// One page of the payouts that the viewer may see.
pub(super) async fn list(billing: &Billing, token: &str) -> Result<Markup, Error> {
    let page = billing.page(newest_first("", ROWS, token)).await?;
    let next = next_page(page.next_page_token);
    let payouts = Rows {
        rows: page.payouts,
        end: End::Complete,
    };
    Ok(html! {
        @if payouts.rows.is_empty() { (no_results(next.is_some())) } @else { (sheet(&payouts, Zone::UTC).html("payouts")) }
        (more("/payments", &[], next))
    })
}

pub(super) fn figures(payout: &PayoutView) -> Markup {
    let payer = AccountId(parse_id(&payout.debit_account_id).unwrap_or_default());
    let optional = [
        ("Reference", payout.remittance.clone()),
        ("Rail", payout.rail.clone()),
        ("Last failure", payout.last_failure.replace('_', " ")),
    ];
    html! {
        dl.figures {
            div { dt { "Amount" } dd { (amount(&payout.amount, payout.scale, &payout.currency)) } }
            div { dt { "Status" } dd { (status(payout)) } }
            div { dt { "To" } dd { (payout.payee_name) br; small { (payout.payee_account) } } }
            div { dt { "From" } dd { (account_link(payer, &payout.debit_account_name)) } }
            div { dt { "Started" } dd { (moment(payout.timestamp)) } }
            div { dt { "Attempts" } dd { (payout.attempts) } }
            @for (name, text) in &optional { @if !text.is_empty() { div { dt { (name) } dd { (text) } } } }
        }
        @if !payout.part_ids.is_empty() {
            p { "Split into: " @for (number, part) in payout.part_ids.iter().enumerate() { a href={ "/payments/" (part) } { "Part " (number + 1) } " " } }
        }
    }
}
