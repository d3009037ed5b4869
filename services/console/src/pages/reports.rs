//! The frame and the filters of all reports, and the first of them: totals, or by account the trial balance.

use axum::Extension;
use axum::response::Response;
use farthing_client::Error;
use farthing_client::billing::{
    Billing, Grouping, ListTotalsRequest, PageRequest, ReportAccounts, TotalsRow,
};
use farthing_views::Decimal;
use maud::{Markup, html};

use super::budget::{End, Rows};
use super::dates::{Dates, Unset, as_of_fields, ranges};
use super::failed::with_form;
use super::filter::Filter;
use super::layout::{document, tabs};
use super::links::{account_link, first_of};
use super::sheet::{Cell, Kind};
use super::{Console, Failed, next_page};

/// Groups in a report, and accounts on a page of the trial balance.
const ROWS_MAX: u32 = 1_000;
/// The first is the default.
const GROUPINGS: [(&str, Grouping); 4] = [
    ("Name", Grouping::Name),
    ("Account", Grouping::Account),
    ("Code", Grouping::Code),
    ("Ledger", Grouping::Ledger),
];
const TABS: [(&str, &str); 5] = [
    ("Totals", "/reports"),
    ("Periods", "/reports/periods"),
    ("Liabilities", "/reports/liabilities"),
    ("Usage", "/reports/usage"),
    ("Journal", "/reports/journal"),
];

/// The accounts that a report covers, and their groups.
pub(super) fn accounts(filter: &Filter) -> Result<ReportAccounts, Failed> {
    let chosen = first_of(&[filter.get("group"), GROUPINGS[0].0]);
    let found = GROUPINGS.into_iter().find(|(name, _)| chosen == *name);
    let (_, grouping) = found.ok_or(Failed::Invalid("Group by Name, Account, Code or Ledger."))?;
    Ok(ReportAccounts {
        account: filter.get("account").to_owned(),
        name_prefix: filter.get("prefix").to_owned(),
        ledger: filter.ledger()?,
        group_by: grouping.into(),
        name_depth: filter.number("depth", "The name depth must be a number.")?,
        account_key: filter.get("account_field").to_owned(),
        ..Default::default()
    })
}

/// A report's page. Its form has these fields, and those that all reports have.
pub(super) fn frame(
    tab: &str,
    filter: &Filter,
    now: u64,
    (fields, mut rare): (Markup, Vec<(&str, Markup)>),
    results: Result<Markup, Failed>,
) -> Response {
    let fields = html! {
        (fields)
        (filter.input("Name prefix", "prefix", ""))
        (filter.select("Group by", "group", &GROUPINGS.map(|(name, _)| name)))
    };
    rare.extend([
        filter.rare("Name depth", "depth", "1"),
        filter.rare("Ledger", "ledger", ""),
    ]);
    with_form(results, |results| {
        let contents = html! {
            (tabs("Reports", &TABS, tab, filter))
            (ranges(filter, now, Unset::ThisMonth))
            (filter.form(&fields, &rare))
            (results)
        };
        document("Reports", &contents)
    })
}

pub(super) async fn page(Extension(shared): Console, filter: Filter) -> Response {
    let results = totals(&shared.client().billing(), &filter).await;
    frame(
        "Totals",
        &filter,
        shared.now(),
        (as_of_fields(&filter), Vec::new()),
        results,
    )
}

fn group(row: &TotalsRow, grouping: Grouping) -> Cell {
    match grouping {
        Grouping::Account => Cell::shown(&row.group, account_link(&row.group, &row.label)),
        Grouping::Code => format!("{} {}", row.group, row.label).into(),
        Grouping::Ledger => "All accounts".to_owned().into(),
        Grouping::Name => first_of(&[&row.group, "Unnamed and service accounts"])
            .to_owned()
            .into(),
    }
}

async fn totals(billing: &Billing, filter: &Filter) -> Result<Markup, Failed> {
    let (dates, accounts) = (Dates::as_of(filter)?, accounts(filter)?);
    let grouping = accounts.group_by();
    let request = ListTotalsRequest {
        ledger: accounts.ledger,
        name_prefix: accounts.name_prefix,
        group_by: accounts.group_by,
        name_depth: accounts.name_depth,
        as_of: dates.end().map_or(0, |last| last + 1),
        page: Some(PageRequest {
            size: ROWS_MAX,
            token: filter.get("page").to_owned(),
            reversed: false,
        }),
        ..Default::default()
    };
    // An account is on one page, but a group's totals are spread over all of them.
    let found = match grouping {
        Grouping::Account => billing.page(request).await,
        _ => billing.totals_up_to(request, ROWS_MAX as usize).await,
    };
    let page = found.map_err(|error| match error {
        Error::TooLarge { .. } => Failed::Invalid(
            "This report has too many groups. Narrow it by ledger or prefix, or group by account.",
        ),
        error => error.into(),
    })?;
    let next = next_page(page.next_page_token);
    let rows = Rows {
        rows: page.rows,
        end: End::Complete,
    };
    let padded = |row: &TotalsRow, text: &str| Decimal::new(text, row.scale).0;
    let totals = |row: &TotalsRow| row.totals.clone().unwrap_or_default();
    let sheet = rows
        .sheet()
        .column("Group", Kind::Text, |row| group(row, grouping))
        .column("Ledger", Kind::Unit, |row| row.ledger.to_string())
        .column("Currency", Kind::Unit, |row| &row.currency)
        .column("Accounts", Kind::Sum, |row| row.account_count.to_string())
        .column("Debits", Kind::Sum, |row| {
            padded(row, &totals(row).debits_posted)
        })
        .column("Credits", Kind::Sum, |row| {
            padded(row, &totals(row).credits_posted)
        })
        .column("Balance", Kind::Sum, |row| padded(row, &row.balance))
        .column("Held", Kind::OptionalSum, |row| {
            padded(row, &totals(row).debits_pending)
        })
        .column("Incoming holds", Kind::OptionalSum, |row| {
            padded(row, &totals(row).credits_pending)
        });
    Ok(html! {
        p.note {
            (dates.describe()) " A balance is credits minus debits, without holds."
            @if next.is_some() || filter.has("page") { " The totals are those of this page." }
        }
        (sheet.build().html("report"))
        (filter.more(next))
    })
}
