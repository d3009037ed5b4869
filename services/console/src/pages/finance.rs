//! The first page for finance: revenue, liabilities and payout runs. It reads balances, and no transfers.

use std::collections::BTreeMap;

use axum::Extension;
use axum::response::Response;
use farthing_client::Error;
use farthing_client::billing::{Billing, ListPeriodsRequest, PeriodRow, ReportAccounts};
use maud::{Markup, html};

use super::books::{liabilities_request, net_change};
use super::budget::{Budget, End};
use super::dates::{Dates, Unset, range_fields, ranges};
use super::failed::{section, with_form};
use super::filter::Filter;
use super::layout::document;
use super::links::first_of;
use super::parts::{facts, figures, incomplete, unless_zero};
use super::{Console, Failed, chart, runs};
use crate::shared::Shared;
use crate::sums::{difference, sum};
use crate::text::{amount, count};
use crate::viewer::Viewer;

/// Accounts have no types, so the page assumes the manual's name until the reader gives another.
const REVENUE_PREFIX: &str = "revenue";

pub(super) async fn page(Extension(shared): Console, filter: Filter) -> Response {
    let fields = html! { (range_fields(&filter)) (filter.input("Revenue accounts", "revenue", REVENUE_PREFIX)) };
    let form =
        html! { (ranges(&filter, shared.now(), Unset::ThisMonth)) (filter.form(&fields, &[])) };
    let results = overview(&shared, &filter).await;
    with_form(results, |results| {
        document("Finance", &html! { (form) (results) })
    })
}

async fn overview(shared: &Shared, filter: &Filter) -> Result<Markup, Failed> {
    let (billing, now) = (shared.client().billing(), shared.now());
    let dates = Dates::for_report(filter, now)?;
    let prefix = first_of(&[filter.get("revenue"), REVENUE_PREFIX]);
    let runs = async {
        match Viewer::has(|viewer| viewer.may_see_runs) {
            true => html! { h2 { "Payout runs" } (section(runs::summary(shared, &dates).await)) },
            false => html! {},
        }
    };
    let (revenue, liabilities, runs) = tokio::join!(
        revenue(&billing, prefix, &dates, now),
        liabilities(&billing, &dates),
        runs
    );
    let range = filter.only_range();
    Ok(html! {
        p.note { (dates.describe()) }
        div.columns {
            div #revenue {
                h2 { "Revenue" }
                (section(revenue))
                p { a href=(range.link("/reports/usage", &[("prefix", prefix), ("group", "Account"), ("booked", "on")])) { "Revenue by account" } }
            }
            div #liabilities {
                h2 { "Liabilities" }
                (section(liabilities))
                p { a href=(range.link("/reports/liabilities", &[])) { "Liabilities by group" } }
            }
        }
        (runs)
    })
}

async fn revenue(
    billing: &Billing,
    prefix: &str,
    dates: &Dates,
    now: u64,
) -> Result<Markup, Error> {
    let (period, periods) = dates.bars(now);
    let request = ListPeriodsRequest {
        accounts: Some(ReportAccounts {
            name_prefix: prefix.to_owned(),
            ..Default::default()
        }),
        range: Some(dates.range(period)),
        ..Default::default()
    };
    let found = Budget::SECTION.read(billing.stream(request)).await?;
    if found.end != End::Complete {
        return Ok(incomplete(
            "The range has too many accounts or periods for this page. The reports allow more.",
        ));
    }
    let mut ledgers = BTreeMap::<u32, Vec<&PeriodRow>>::new();
    for row in &found.rows {
        ledgers.entry(row.ledger).or_default().push(row);
    }
    Ok(html! {
        @if ledgers.is_empty() {
            p.note { "No account in this range has the name prefix " code { (prefix) } ". Enter yours under Revenue accounts." }
        }
        @for rows in ledgers.values() {
            @let (credits, debits) = (sum(rows.iter().map(|row| &row.credits)), sum(rows.iter().map(|row| &row.debits)));
            // Credits alone would count the shares that a refund takes back as income.
            (figures(&[("Net", &amount(&difference(&credits, &debits), &rows[0].currency))]))
        }
        (chart::bars(&format!("Net per {period}, after shares, refunds and other debits"), &periods, &found, net_change))
    })
}

async fn liabilities(billing: &Billing, dates: &Dates) -> Result<Markup, Error> {
    let request = liabilities_request(ReportAccounts::default(), dates);
    let ledgers = Budget::SECTION.read(billing.stream(request)).await?;
    Ok(html! {
        @if ledgers.end != End::Complete { (incomplete("There are too many wallets for this page. The reports allow more.")) }
        @else if ledgers.rows.is_empty() { p.note { "There were no wallets at the end of this range." } }
        @for row in &ledgers.rows {
            @let optional = |text: &str| unless_zero(text, &row.currency);
            (figures(&[
                ("Cash owed", &amount(&row.cash, &row.currency)),
                ("Granted credit", &amount(&row.credit, &row.currency)),
                ("Accounts", &count(row.account_count)),
            ]))
            (facts(&[
                ("Expired credit", &optional(&row.expired_credit)),
                ("Suspense", &optional(&row.suspense)),
                ("Earned by streams", &optional(&row.earned_by_streams)),
                ("Debt, owed to you", &optional(&row.debt)),
                ("Total", &amount(&row.balance, &row.currency)),
            ]))
        }
    })
}
