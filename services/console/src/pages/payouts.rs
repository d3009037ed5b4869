//! Lists of payouts, as the nodes describe them to support staff.

use std::future::ready;

use axum::Extension;
use axum::response::Response;
use farthing_client::Error;
use farthing_client::billing::{Billing, ListPayoutsRequest, PageRequest, PayoutView};
use farthing_support::time::Zone;
use farthing_views::payout_amount;
use futures::TryStreamExt as _;
use maud::{Markup, html};

use super::budget::{Budget, End, Rows};
use super::dates::Dates;
use super::failed::with_form;
use super::filter::Filter;
use super::layout::{self, document};
use super::links::account_link;
use super::parts::{badge, no_results, status_words};
use super::sheet::{Cell, Kind, Sheet};
use super::{Console, Failed, ROWS, next_page};
use crate::text::words;
use crate::viewer::Viewer;

const STATUSES: [&str; 7] = [
    "ready",
    "sent",
    "review",
    "paid",
    "failed",
    "returned",
    "cancelled",
];

/// The other tabs read the workers' own records, which need `settle`.
pub(super) fn tabs(current: &str) -> Markup {
    let tabs = [
        ("All", "/payouts"),
        ("Open", "/payouts/open"),
        ("Proof of cash", "/payouts/cash"),
    ];
    html! { @if Viewer::has(|viewer| viewer.may_settle) { (layout::tabs("Payouts", &tabs, current, &Filter::default())) } }
}

pub(super) async fn page(Extension(shared): Console, filter: Filter) -> Response {
    let statuses = html! { nav.ranges aria-label="Statuses" { @for status in [""].into_iter().chain(STATUSES) {
        a href=(filter.link("", &[("status", status)])) aria-current=[(filter.get("status") == status).then_some("true")] {
            @if status.is_empty() { "Any status" } @else { (status_words(status)) }
        }
    } } };
    let results = list(&shared.client().billing(), &filter).await;
    with_form(results, |results| {
        document("Payouts", &html! { (tabs("All")) (statuses) (results) })
    })
}

async fn list(billing: &Billing, filter: &Filter) -> Result<Markup, Failed> {
    let request = ListPayoutsRequest {
        status: filter.get("status").to_owned(),
        ..newest_first("", ROWS, filter.get("page"))
    };
    let page = billing.page(request).await?;
    let next = next_page(page.next_page_token);
    let payouts = Rows {
        rows: page.payouts,
        end: End::Complete,
    };
    Ok(html! {
        @if payouts.rows.is_empty() { (no_results(next.is_some())) } @else { (sheet(&payouts, Zone::UTC).html("payouts")) }
        (filter.more(next))
    })
}

fn sheet(payouts: &Rows<PayoutView>, zone: Zone) -> Sheet {
    payouts
        .sheet()
        .column("Started", Kind::Text, |payout| {
            Cell::time(payout.timestamp, zone, &format!("/payouts/{}", payout.id))
        })
        .column("Status", Kind::Text, |payout| {
            Cell::shown(&status_words(&payout.status), badge(&payout.status))
        })
        .column("Amount", Kind::Number, |payout| payout_amount(payout).0)
        .column("Currency", Kind::Unit, |payout| &payout.currency)
        .column("From", Kind::Text, |payout| {
            Cell::shown(
                &payout.debit_account_name,
                account_link(&payout.debit_account_id, &payout.debit_account_name),
            )
        })
        .column("To", Kind::Text, |payout| &payout.payee_name)
        .column("Reference", Kind::Text, |payout| &payout.remittance)
        .column("Last failure", Kind::Text, |payout| {
            words(&payout.last_failure)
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
    let payouts = billing
        .stream(newest_first(account, budget.rows as u32 + 1, ""))
        .try_take_while(|payout| ready(Ok(payout.timestamp >= dates.start())))
        .try_filter(|payout| ready(dates.contains(payout.timestamp)));
    Ok(sheet(&budget.read(payouts).await?, dates.zone))
}
