//! The sections of an account's page that answer a customer's questions, and their exports.

use axum::Extension;
use axum::extract::{Path, Query};
use axum::response::Response;
use farthing_client::billing::{
    Billing, ListDeclinesRequest, ListLiabilitiesRequest, ListPeriodsRequest, ListUsageRequest,
    PageRequest, PeriodRow, ReportAccounts,
};
use farthing_client::{AccountId, Error};
use farthing_views::is_zero;
use maud::{Markup, html};
use serde::Deserialize;

use super::chart::{self, Point};
use super::dates::Dates;
use super::sheet::{Budget, Cell, End, Rows, Sheet};
use super::usage::{metadata_keys, periods_sheet, usage_sheet};
use super::{Console, Failed, address, details, payouts, section, select};
use crate::shared::Shared;
use crate::text::{id, moment_in};

/// The first is the default.
const SUMMARIES: [&str; 5] = ["day", "month", "transaction", "spender", "metadata"];

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Form {
    since: String,
    until: String,
    zone: String,
    by: String,
    fields: String,
    spender_prefix: String,
    pub(super) page: String,
}

impl Form {
    pub(super) fn query(&self) -> [(&'static str, &String); 6] {
        [
            ("since", &self.since),
            ("until", &self.until),
            ("zone", &self.zone),
            ("by", &self.by),
            ("fields", &self.fields),
            ("spender_prefix", &self.spender_prefix),
        ]
    }
}

/// An account with the checked filters of its page.
pub(super) struct Customer<'a> {
    billing: Billing,
    account: String,
    form: &'a Form,
    pub(super) dates: Dates,
    report_dates: Dates,
}

impl<'a> Customer<'a> {
    pub(super) fn new(shared: &Shared, account: AccountId, form: &'a Form) -> Result<Self, Failed> {
        if !form.by.is_empty() && !SUMMARIES.contains(&form.by.as_str()) {
            return Err(Failed::Invalid(
                "A statement is by day, month, transaction, spender or metadata.",
            ));
        }
        if form.by == "metadata" && metadata_keys(&form.fields).is_empty() {
            return Err(Failed::Invalid(
                "A statement by metadata needs a metadata key.",
            ));
        }
        let dates = Dates::parse(&form.since, &form.until, &form.zone)?;
        Ok(Self {
            billing: shared.client().billing(),
            account: id(account.0),
            form,
            report_dates: dates.clone().for_report(shared.now()),
            dates,
        })
    }

    fn accounts(&self) -> Option<ReportAccounts> {
        Some(ReportAccounts {
            account: self.account.clone(),
            ..Default::default()
        })
    }

    /// The current cash, credit and debt of a wallet, as entries of a list of figures.
    pub(super) async fn funds(&self) -> Markup {
        let request = ListLiabilitiesRequest {
            accounts: self.accounts(),
            ..Default::default()
        };
        let found = Budget::SECTION.read(self.billing.stream(request)).await;
        let Some(row) = found.ok().and_then(|mut found| found.rows.pop()) else {
            return html! { div { dt { "Cash and credit" } dd { "Unavailable" } } };
        };
        let entry = |name: &str, figure: &str| html! { div { dt { (name) } dd { (figure) " " (row.currency) } } };
        html! {
            (entry("Cash", &row.cash))
            (entry("Credit", &row.credit))
            @for (name, figure) in [("Expired credit", &row.expired_credit), ("Suspense", &row.suspense), ("Earned by the stream", &row.earned_by_streams), ("Debt", &row.debt)] {
                @if !is_zero(figure) { (entry(name, figure)) }
            }
        }
    }

    async fn periods(&self, budget: Budget) -> Result<Rows<PeriodRow>, Error> {
        let period = if self.form.by == "month" {
            "month"
        } else {
            "day"
        };
        let request = ListPeriodsRequest {
            accounts: self.accounts(),
            range: Some(self.report_dates.range(period)),
            ..Default::default()
        };
        budget.read(self.billing.stream(request)).await
    }

    async fn statement(&self, budget: Budget) -> Result<Sheet, Error> {
        let (by, keys) = (self.form.by.as_str(), metadata_keys(&self.form.fields));
        let period = match by {
            "" | "day" => "day",
            "month" => "month",
            _ => "",
        };
        let request = ListUsageRequest {
            accounts: self.accounts(),
            range: Some(self.report_dates.range(period)),
            by_transaction: by == "transaction",
            by_spender: by == "spender",
            spender_prefix: self.form.spender_prefix.trim().to_owned(),
            by_booking_time: true,
            metadata_keys: keys.clone(),
            ..Default::default()
        };
        let rows = budget.read(self.billing.stream(request)).await?;
        Ok(usage_sheet(&rows, &keys, self.dates.zone))
    }

    async fn declines(&self, budget: Budget) -> Result<Sheet, Error> {
        let request = ListDeclinesRequest {
            account: self.account.clone(),
            range: Some(self.dates.range("")),
            page: Some(PageRequest {
                size: budget.rows as u32 + 1,
                ..Default::default()
            }),
            ..Default::default()
        };
        let rows = budget.read(self.billing.stream(request)).await?;
        let sheet = rows
            .sheet()
            .text("Time", |decline| {
                let time = moment_in(decline.timestamp, self.dates.zone);
                Cell::link(&time, format!("/transactions/{}", decline.transaction_id))
            })
            .text("Reason", |decline| &decline.reason)
            .text("Cause", |decline| &decline.cause)
            .number("Amount", |decline| &decline.amount)
            .number("Balance then", |decline| {
                decline.balance.clone().unwrap_or_default().balance
            })
            .text("Currency", |decline| &decline.currency)
            .text("From", |decline| &decline.debit_account_name)
            .text("To", |decline| &decline.credit_account_name)
            .text("Spender", |decline| &decline.spender)
            .text("Description", |decline| &decline.description)
            .text("Key", |decline| &decline.key)
            .text("Sent by", |decline| &decline.client);
        Ok(sheet.build())
    }

    async fn payouts(&self, budget: Budget) -> Result<Sheet, Error> {
        payouts::of_account(&self.billing, &self.account, &self.dates, budget).await
    }

    /// The filters, usage, statement, declines and payouts. A section that cannot be read says why.
    pub(super) async fn sections(&self) -> Markup {
        let (periods, statement, declines, payouts) = tokio::join!(
            self.periods(Budget::SECTION),
            self.statement(Budget::SECTION),
            self.declines(Budget::RECENT),
            self.payouts(Budget::RECENT),
        );
        let export = |name: &str| {
            let path = format!("/accounts/{}/{name}.csv", self.account);
            html! { p { a href=(address(&path, self.form.query())) { "Export " (name) " as CSV" } } }
        };
        let table = |name: &str, sheet: Sheet| html! { (sheet.html(name)) (export(name)) };
        html! {
            h2 { "Usage" }
            form.filter {
                (self.dates.range_fields())
                (select("Statement by", "by", &SUMMARIES, &self.form.by))
                label { "Metadata keys " input name="fields" size="14" placeholder="product" value=(self.form.fields); }
                label { "Spender prefix " input name="spender_prefix" size="8" placeholder="key:" value=(self.form.spender_prefix); }
                button { "Show" }
            }
            (section(periods.map(|rows| html! { (self.usage(&rows)) (export("usage")) })))
            h2 { "Statement" }
            p { (self.report_dates.describe()) " Debits and credits are net of refunds." }
            (section(statement.map(|sheet| table("statement", sheet))))
            h2 { "Declines" }
            (section(declines.map(|sheet| table("declines", sheet))))
            h2 { "Payouts" }
            (section(payouts.map(|sheet| table("payouts", sheet))))
        }
    }

    fn usage(&self, periods: &Rows<PeriodRow>) -> Markup {
        let caption = "Debits, including payouts and before refunds";
        let chart = chart::bars(caption, periods, |row| {
            [Point {
                ledger: row.ledger,
                currency: row.currency.clone(),
                bar: row.period.clone(),
                series: "Debits".to_owned(),
                amount: row.debits.clone(),
            }]
        });
        html! {
            p {
                (self.report_dates.describe()) " "
                @if periods.end != End::Complete { "The chart could not be completed. Choose fewer days, or a statement by month." }
                @else if let (Some(first), Some(last)) = (periods.rows.first(), periods.rows.last()) {
                    "The balance opened at " (first.opening_balance) " and closed at " (last.closing_balance) " " (last.currency) "."
                }
            }
            (chart)
        }
    }
}

/// One section as CSV.
pub(crate) async fn export(
    Extension(shared): Console,
    Path((account, file_name)): Path<(String, String)>,
    Query(form): Query<Form>,
) -> Result<Response, Failed> {
    let account = details::resolve(shared.client(), &account).await?;
    let customer = Customer::new(&shared, account, &form)?;
    let (_turn, budget) = (shared.export_turn().await, Budget::EXPORT);
    match file_name.as_str() {
        "usage.csv" => periods_sheet(&customer.periods(budget).await?).csv("usage.csv"),
        "statement.csv" => customer.statement(budget).await?.csv("statement.csv"),
        "declines.csv" => customer.declines(budget).await?.csv("declines.csv"),
        "payouts.csv" => customer.payouts(budget).await?.csv("payouts.csv"),
        _ => Err(Failed::NotFound("Export not found.")),
    }
}
