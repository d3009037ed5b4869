//! Totals by name, code or ledger, and the trial balance, now or at the end of a day or month.

use std::str::FromStr;

use axum::Extension;
use axum::extract::Query;
use farthing_client::Error;
use farthing_client::billing::{Grouping, ListTotalsRequest, PageRequest, TotalsRow};
use maud::{Markup, html};
use serde::Deserialize;

use super::dates::Dates;
use super::details::amount;
use super::{Console, Failed, document, head, more, next_page, no_results, select};
use crate::text::count;

/// Groups in a report, and accounts on a page of the trial balance.
const ROWS_MAX: u32 = 1_000;
/// The first is the default.
pub(super) const GROUPINGS: [(&str, Grouping); 4] = [
    ("Name", Grouping::Name),
    ("Account", Grouping::Account),
    ("Code", Grouping::Code),
    ("Ledger", Grouping::Ledger),
];
const COLUMNS: [&str; 8] = [
    "Group",
    "Ledger",
    "Accounts",
    "Debits",
    "Credits",
    "Balance",
    "Held",
    "Incoming holds",
];

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Form {
    group: String,
    depth: String,
    prefix: String,
    ledger: String,
    day: String,
    zone: String,
    page: String,
}

pub(super) fn optional<T: FromStr>(text: &str, problem: &'static str) -> Result<Option<T>, Failed> {
    (!text.is_empty())
        .then(|| text.parse().map_err(|_| Failed::Invalid(problem)))
        .transpose()
}

pub(super) fn grouping(chosen: &str) -> Result<Grouping, Failed> {
    let found = GROUPINGS
        .into_iter()
        .find(|(name, _)| chosen.is_empty() || chosen == *name);
    let (_, grouping) = found.ok_or(Failed::Invalid("Group by Name, Account, Code or Ledger."))?;
    Ok(grouping)
}

/// The links between the reports.
pub(super) fn tabs() -> Markup {
    html! { nav.reports aria-label="Reports" {
        a href="/reports" { "Totals" }
        @for name in ["Periods", "Liabilities", "Usage", "Journal"] { a href={ "/reports/" (name.to_lowercase()) } { (name) } }
    } }
}

impl Form {
    fn request(&self, dates: &Dates) -> Result<ListTotalsRequest, Failed> {
        Ok(ListTotalsRequest {
            ledger: optional(&self.ledger, "The ledger must be a number.")?.unwrap_or(0),
            name_prefix: self.prefix.trim().to_owned(),
            group_by: grouping(&self.group)?.into(),
            name_depth: optional(&self.depth, "The name depth must be a number.")?.unwrap_or(0),
            as_of: dates.end().map_or(0, |last| last + 1),
            page: Some(PageRequest {
                size: ROWS_MAX,
                token: self.page.clone(),
                reversed: false,
            }),
            ..Default::default()
        })
    }

    fn render(&self, dates: &Dates) -> Markup {
        html! { (tabs()) form.filter {
            (select("Group by", "group", &GROUPINGS.map(|(name, _)| name), &self.group))
            label { "Name depth " input type="number" name="depth" min="1" placeholder="1" value=(self.depth); }
            label { "Name prefix " input name="prefix" size="12" value=(self.prefix); }
            label { "Ledger " input type="number" name="ledger" min="1" value=(self.ledger); }
            (dates.as_of_fields("day"))
            button { "Show" }
        } }
    }

    fn more(&self, next: Option<String>) -> Markup {
        let query = [
            ("group", &self.group),
            ("depth", &self.depth),
            ("prefix", &self.prefix),
            ("ledger", &self.ledger),
            ("day", &self.day),
            ("zone", &self.zone),
        ];
        more(
            "/reports",
            &query.map(|(name, value)| (name, Some(value.clone()))),
            next,
        )
    }
}

fn group(row: &TotalsRow, grouping: Grouping) -> Markup {
    match grouping {
        Grouping::Account => {
            html! { a href={ "/accounts/" (row.group) } { @if row.label.is_empty() { (row.group) } @else { (row.label) } } }
        }
        Grouping::Code => html! { (row.group) " " (row.label) },
        Grouping::Ledger => html! { "Total" },
        _ if row.group.is_empty() => html! { "Unnamed and service accounts" },
        _ => html! { (row.group) },
    }
}

pub(crate) async fn page(
    Extension(shared): Console,
    Query(form): Query<Form>,
) -> Result<Markup, Failed> {
    let dates = Dates::parse("", &form.day, &form.zone)?;
    let (billing, request) = (shared.client().billing(), form.request(&dates)?);
    let grouping = request.group_by();
    // An account is on one page, but a group's totals are spread over all of them.
    let found = match grouping {
        Grouping::Account => billing.page(request).await,
        _ => billing.totals_up_to(request, ROWS_MAX as usize).await,
    };
    let report = match found {
        Err(Error::TooLarge { .. }) => {
            let advice = "This report has too many groups. Narrow it by ledger or prefix, or group by account.";
            return Ok(document(
                "Reports",
                &html! { (form.render(&dates)) p.banner role="alert" { (advice) } },
            ));
        }
        Err(error) if error.is_archived() => {
            let contents = html! { (form.render(&dates)) (super::section(Err(error))) };
            return Ok(document("Reports", &contents));
        }
        found => found?,
    };
    let next = next_page(report.next_page_token);
    let contents = html! {
        (form.render(&dates))
        @if report.rows.is_empty() { (no_results(next.is_some())) } @else {
            div.wide { table #report {
                (head(&COLUMNS, &COLUMNS[1..]))
                tbody { @for row in &report.rows { tr {
                    @let totals = row.totals.clone().unwrap_or_default();
                    td.text { (group(row, grouping)) }
                    td.number { (row.ledger) }
                    td.number { (count(row.account_count)) }
                    @for figure in [&totals.debits_posted, &totals.credits_posted, &row.balance, &totals.debits_pending, &totals.credits_pending] {
                        td.number { (amount(figure, row.scale, &row.currency)) }
                    }
                } } }
            } }
            p { "A balance is credits minus debits, without holds." }
        }
        (form.more(next))
    };
    Ok(document("Reports", &contents))
}
