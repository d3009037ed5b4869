//! The reports for the month end: periods, liabilities, usage and the journal.

use axum::Extension;
use axum::extract::{Path, Query, RawQuery};
use axum::response::{IntoResponse as _, Response};
use farthing_client::billing::{
    Billing, ListJournalRequest, ListLiabilitiesRequest, ListPeriodsRequest, ListUsageRequest,
    ReportAccounts,
};
use futures::TryStreamExt as _;
use maud::{Markup, html};
use serde::Deserialize;

use super::chart::{self, Point};
use super::dates::Dates;
use super::reports::{self, GROUPINGS, optional};
use super::sheet::{Budget, End, Sheet, download};
use super::usage::{group, metadata_keys, periods_sheet, usage_sheet};
use super::{Console, Failed, document, select};

const PERIODS: [&str; 4] = ["day", "month", "hour", "all"];
const JOURNAL_BYTES_MAX: usize = 32 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Periods,
    Liabilities,
    Usage,
    Journal,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Form {
    since: String,
    until: String,
    zone: String,
    period: String,
    group: String,
    depth: String,
    prefix: String,
    ledger: String,
    account_field: String,
    fields: String,
    spender: String,
    spender_prefix: String,
    booked: String,
    opening: String,
    /// `csv`, or `hledger` for the journal; empty for the page.
    format: String,
}

/// A report with its checked parameters.
struct Report {
    billing: Billing,
    form: Form,
    dates: Dates,
    accounts: ReportAccounts,
}

pub(crate) async fn page(
    Extension(shared): Console,
    Path(name): Path<String>,
    RawQuery(query): RawQuery,
    Query(mut form): Query<Form>,
) -> Result<Response, Failed> {
    let (kind, title, file_name) = match name.as_str() {
        "periods" => (Kind::Periods, "Periods", "periods.csv"),
        "liabilities" => (Kind::Liabilities, "Liabilities", "liabilities.csv"),
        "usage" => (Kind::Usage, "Usage", "usage.csv"),
        "journal" => (Kind::Journal, "Journal", "journal.csv"),
        _ => return Err(Failed::NotFound("Report not found.")),
    };
    if form.period.is_empty() {
        form.period = PERIODS[usize::from(kind == Kind::Journal)].to_owned();
    }
    let report = Report {
        billing: shared.client().billing(),
        dates: Dates::parse(&form.since, &form.until, &form.zone)?.for_report(shared.now()),
        accounts: ReportAccounts {
            name_prefix: form.prefix.trim().to_owned(),
            ledger: optional(&form.ledger, "The ledger must be a number.")?.unwrap_or(0),
            group_by: reports::grouping(&form.group)?.into(),
            name_depth: optional(&form.depth, "The name depth must be a number.")?.unwrap_or(0),
            account_key: form.account_field.trim().to_owned(),
            ..Default::default()
        },
        form,
    };
    if !report.form.format.is_empty() {
        let _turn = shared.export_turn().await;
        return match (kind, report.form.format.as_str()) {
            (Kind::Journal, "csv") => report.journal_file(file_name).await,
            (Kind::Journal, "hledger") => report.journal_file("farthing.journal").await,
            (_, "csv") => report.read(kind, Budget::EXPORT).await?.0.csv(file_name),
            _ => Err(Failed::Invalid(
                "The format must be csv, or hledger for the journal.",
            )),
        };
    }
    let (sheet, chart) = match report.read(kind, Budget::REPORT).await {
        Err(Failed::Client(error)) if error.is_archived() => {
            let contents =
                html! { (reports::tabs()) (report.form(kind)) (super::section(Err(error))) };
            return Ok(document(title, &contents).into_response());
        }
        read => read?,
    };
    let query = query.unwrap_or_default();
    let contents = html! {
        (reports::tabs())
        (report.form(kind))
        p {
            (explanation(kind)) " "
            a href={ "?" (query) "&format=csv" } { "Export CSV" }
            @if kind == Kind::Journal { " " a href={ "?" (query) "&format=hledger" } { "Export for hledger" } }
        }
        (chart)
        (sheet.html("report"))
    };
    Ok(document(title, &contents).into_response())
}

fn explanation(kind: Kind) -> &'static str {
    match kind {
        Kind::Periods => "Posted amounts, including refunds. A balance is credits minus debits.",
        Kind::Liabilities => {
            "Without a name prefix, this covers the wallets, streams and suspense accounts. One account's debt does not reduce another's cash."
        }
        Kind::Usage => {
            "Amounts and quantities are net of refunds. A charge counts at its time of use, unless the report is by booking time."
        }
        Kind::Journal => {
            "One balanced entry for each period and ledger. Debts and rounding have their own lines."
        }
    }
}

impl Report {
    fn period(&self) -> &str {
        match self.form.period.as_str() {
            "all" => "",
            period => period,
        }
    }

    /// The table and its chart.
    async fn read(&self, kind: Kind, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        match kind {
            Kind::Periods => self.periods(budget).await,
            Kind::Liabilities => self.liabilities(budget).await,
            Kind::Usage => self.usage(budget).await,
            Kind::Journal => self.journal(budget).await,
        }
    }

    async fn periods(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let request = ListPeriodsRequest {
            accounts: Some(self.accounts.clone()),
            range: Some(self.dates.range(self.period())),
            ..Default::default()
        };
        let rows = budget.read(self.billing.stream(request)).await?;
        let chart = chart::bars("Closing balances", &rows, |row| {
            [Point {
                ledger: row.ledger,
                currency: row.currency.clone(),
                bar: first_of(&row.period, &row.group),
                series: first_of(&row.group, "Total"),
                amount: row.closing_balance.clone(),
            }]
        });
        Ok((periods_sheet(&rows), chart))
    }

    async fn liabilities(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let range = self.dates.range("");
        let request = ListLiabilitiesRequest {
            accounts: Some(self.accounts.clone()),
            as_of: range.until,
            time_zone: range.time_zone,
            ..Default::default()
        };
        let rows = budget.read(self.billing.stream(request)).await?;
        let chart = chart::bars("Cash, credit and debt", &rows, |row| {
            let parts = [
                ("Cash", row.cash.clone()),
                ("Credit", row.credit.clone()),
                ("Expired credit", row.expired_credit.clone()),
                ("Suspense", row.suspense.clone()),
                ("Earned by streams", row.earned_by_streams.clone()),
                ("Debt", format!("-{}", row.debt)),
            ];
            parts.map(|(series, amount)| Point {
                ledger: row.ledger,
                currency: row.currency.clone(),
                bar: first_of(&row.group, "Total"),
                series: series.to_owned(),
                amount,
            })
        });
        let sheet = rows
            .sheet()
            .text("Group", |row| group(&row.group, &row.account_id))
            .number("Ledger", |row| row.ledger.to_string())
            .text("Currency", |row| &row.currency)
            .number("Accounts", |row| row.account_count.to_string())
            .number("Cash", |row| &row.cash)
            .number("Credit", |row| &row.credit)
            .number("Expired credit", |row| &row.expired_credit)
            .number("Suspense", |row| &row.suspense)
            .number("Earned by streams", |row| &row.earned_by_streams)
            .number("Debt", |row| &row.debt)
            .number("Balance", |row| &row.balance);
        Ok((sheet.build(), chart))
    }

    async fn usage(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let keys = metadata_keys(&self.form.fields);
        let request = ListUsageRequest {
            accounts: Some(self.accounts.clone()),
            range: Some(self.dates.range(self.period())),
            by_spender: !self.form.spender.is_empty(),
            spender_prefix: self.form.spender_prefix.trim().to_owned(),
            by_booking_time: !self.form.booked.is_empty(),
            metadata_keys: keys.clone(),
            ..Default::default()
        };
        let rows = budget.read(self.billing.stream(request)).await?;
        let chart = chart::bars("Credits minus debits", &rows, |row| {
            let parts = [&row.group, &row.label, &row.spender].into_iter();
            let parts = parts.chain(row.metadata.values()).map(String::as_str);
            let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
            let series = first_of(&parts.join(", "), "Total");
            [Point {
                ledger: row.ledger,
                currency: row.currency.clone(),
                bar: first_of(&row.period, &series),
                series,
                amount: row.net.clone(),
            }]
        });
        Ok((usage_sheet(&rows, &keys, self.dates.zone), chart))
    }

    fn journal_request(&self) -> ListJournalRequest {
        ListJournalRequest {
            accounts: Some(self.accounts.clone()),
            range: Some(self.dates.range(self.period())),
            include_opening: !self.form.opening.is_empty(),
            format: self.form.format.clone(),
            ..Default::default()
        }
    }

    async fn journal(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let lines = self.billing.stream(self.journal_request());
        let lines = budget.read(lines).await?;
        let sheet = lines
            .sheet()
            .text("Entry", |line| &line.entry)
            .text("Date", |line| &line.date)
            .text("Account", |line| &line.account)
            .text("Currency", |line| &line.currency)
            .number("Debit", |line| &line.debit)
            .number("Credit", |line| &line.credit);
        Ok((sheet.build(), html! {}))
    }

    /// The nodes write and escape the file.
    async fn journal_file(&self, file_name: &'static str) -> Result<Response, Failed> {
        let mut bytes = 0;
        let pages = self.billing.pages(self.journal_request());
        let parts = pages.map_ok(|page| page.text).try_take_while(|text| {
            bytes += text.len();
            std::future::ready(Ok(bytes <= JOURNAL_BYTES_MAX))
        });
        let parts = Budget::EXPORT.read(parts).await?;
        if parts.end != End::Complete || bytes > JOURNAL_BYTES_MAX {
            return Err(Failed::TooLarge);
        }
        Ok(download(file_name, parts.rows.concat()))
    }

    fn form(&self, kind: Kind) -> Markup {
        let form = &self.form;
        html! { form.filter {
            @if kind == Kind::Liabilities { (self.dates.as_of_fields("until")) } @else {
                (self.dates.range_fields())
                (select("Period", "period", &PERIODS, &form.period))
            }
            (select("Group by", "group", &GROUPINGS.map(|(name, _)| name), &form.group))
            label { "Name depth " input type="number" name="depth" min="1" placeholder="1" value=(form.depth); }
            label { "Name prefix " input name="prefix" size="12" value=(form.prefix); }
            label { "Ledger " input type="number" name="ledger" min="1" value=(form.ledger); }
            label { "Account metadata key " input name="account_field" size="10" value=(form.account_field); }
            @if kind == Kind::Usage {
                label { "Transaction metadata keys " input name="fields" size="14" placeholder="product, region" value=(form.fields); }
                label { input type="checkbox" name="spender" checked[!form.spender.is_empty()]; " By spender" }
                label { "Spender prefix " input name="spender_prefix" size="8" placeholder="key:" value=(form.spender_prefix); }
                label { input type="checkbox" name="booked" checked[!form.booked.is_empty()]; " By booking time" }
            }
            @if kind == Kind::Journal {
                label { input type="checkbox" name="opening" checked[!form.opening.is_empty()]; " Opening balances" }
            }
            button { "Show" }
        } }
    }
}

fn first_of(text: &str, fallback: &str) -> String {
    if text.is_empty() { fallback } else { text }.to_owned()
}
