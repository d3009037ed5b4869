//! The reports for the month end: periods, liabilities, usage and the journal.

use axum::Extension;
use axum::extract::Path;
use axum::response::Response;
use farthing_client::billing::{
    Billing, ListJournalRequest, ListLiabilitiesRequest, ListPeriodsRequest, ListUsageRequest,
    PeriodRow, ReportAccounts,
};
use futures::TryStreamExt as _;
use maud::{Markup, html};

use super::book::Book;
use super::budget::{Budget, End};
use super::chart::{self, Point};
use super::dates::Dates;
use super::filter::Filter;
use super::links::first_of;
use super::sheet::{Cell, Kind, Sheet, download};
use super::usage::{group, metadata_keys, usage_sheet};
use super::{Console, Failed, NO_PAGE, reports};
use crate::shared::Shared;
use crate::sums::difference;
use crate::text::words;

const JOURNAL_BYTES_MAX: usize = 32 << 20;

/// A report with its checked parameters.
struct Report<'a> {
    book: Book,
    billing: Billing,
    filter: &'a Filter,
    dates: Dates,
    accounts: ReportAccounts,
}

pub(super) async fn page(
    Extension(shared): Console,
    Path(name): Path<String>,
    filter: Filter,
) -> Result<Response, Failed> {
    let (book, file_name) = match name.as_str() {
        "periods" => (Book::Periods, "periods.csv"),
        "liabilities" => (Book::Liabilities, "liabilities.csv"),
        "usage" => (Book::Usage, "usage.csv"),
        "journal" => (Book::Journal, "journal.csv"),
        _ => return Err(NO_PAGE),
    };
    let report = Report::new(&shared, book, &filter);
    let results = match (report, filter.get("format")) {
        (Err(failed), _) => Err(failed),
        (Ok(report), "") => report.html().await,
        (Ok(report), format) => {
            let _turn = shared.export_turn().await;
            match report.export(format, file_name).await {
                Ok(file) => return Ok(file),
                Err(failed) => Err(failed),
            }
        }
    };
    Ok(reports::frame(
        &words(&name),
        &filter,
        shared.now(),
        book.fields(&filter),
        results,
    ))
}

/// A period's credits minus its debits, in a chart.
pub(super) fn net_change(row: &PeriodRow) -> [Point; 1] {
    [Point {
        ledger: row.ledger,
        currency: row.currency.clone(),
        bar: first_of(&[&row.period, &row.group]).to_owned(),
        series: first_of(&[&row.group, "Total"]).to_owned(),
        amount: difference(&row.credits, &row.debits),
    }]
}

impl<'a> Report<'a> {
    fn new(shared: &Shared, book: Book, filter: &'a Filter) -> Result<Self, Failed> {
        Ok(Self {
            book,
            billing: shared.client().billing(),
            filter,
            dates: match book {
                Book::Liabilities => Dates::as_of(filter)?,
                _ => Dates::for_report(filter, shared.now())?,
            },
            accounts: reports::accounts(filter)?,
        })
    }

    fn period(&self) -> &str {
        match self.filter.get("period") {
            "" => self.book.periods()[0],
            "all" => "",
            period => period,
        }
    }

    async fn html(&self) -> Result<Markup, Failed> {
        let (sheet, chart) = self.read(Budget::REPORT).await?;
        Ok(html! {
            p.note {
                (self.dates.describe()) " " (self.book.explanation()) " "
                (self.filter.export("csv", "Export CSV"))
                @if self.book == Book::Journal { " " (self.filter.export("hledger", "Export for hledger")) }
            }
            (chart)
            (sheet.html("report"))
        })
    }

    async fn export(&self, format: &str, file_name: &'static str) -> Result<Response, Failed> {
        match (self.book, format) {
            (Book::Journal, "csv") => self.journal_file(file_name).await,
            (Book::Journal, "hledger") => self.journal_file("farthing.journal").await,
            (_, "csv") => self.read(Budget::EXPORT).await?.0.csv(file_name),
            _ => Err(Failed::Invalid(
                "The format must be csv, or hledger for the journal.",
            )),
        }
    }

    /// The table and its chart.
    async fn read(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        match self.book {
            Book::Periods => self.periods(budget).await,
            Book::Liabilities => self.liabilities(budget).await,
            Book::Usage => self.usage(budget).await,
            Book::Journal => self.journal(budget).await,
        }
    }

    async fn periods(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let request = ListPeriodsRequest {
            accounts: Some(self.accounts.clone()),
            range: Some(self.dates.range(self.period())),
            ..Default::default()
        };
        let rows = budget.read(self.billing.stream(request)).await?;
        let balance = if self.period().is_empty() {
            Kind::Sum
        } else {
            Kind::Number
        };
        let sheet = rows
            .sheet()
            .column("Period", Kind::Text, |row| Cell::period(&row.period))
            .column("Group", Kind::Text, |row| {
                group(&row.group, &row.account_id)
            })
            .column("Ledger", Kind::Unit, |row| row.ledger.to_string())
            .column("Currency", Kind::Unit, |row| &row.currency)
            .column("Opening balance", balance, |row| &row.opening_balance)
            .column("Debits", Kind::Sum, |row| &row.debits)
            .column("Credits", Kind::Sum, |row| &row.credits)
            .column("Closing balance", balance, |row| &row.closing_balance);
        Ok((
            sheet.build(),
            chart::bars("Credits minus debits", &[], &rows, net_change),
        ))
    }

    async fn liabilities(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let request = liabilities_request(self.accounts.clone(), &self.dates);
        let rows = budget.read(self.billing.stream(request)).await?;
        let sheet = rows
            .sheet()
            .column("Group", Kind::Text, |row| {
                group(&row.group, &row.account_id)
            })
            .column("Ledger", Kind::Unit, |row| row.ledger.to_string())
            .column("Currency", Kind::Unit, |row| &row.currency)
            .column("Accounts", Kind::Sum, |row| row.account_count.to_string())
            .column("Cash", Kind::Sum, |row| &row.cash)
            .column("Credit", Kind::Sum, |row| &row.credit)
            .column("Expired credit", Kind::OptionalSum, |row| {
                &row.expired_credit
            })
            .column("Suspense", Kind::OptionalSum, |row| &row.suspense)
            .column("Earned by streams", Kind::OptionalSum, |row| {
                &row.earned_by_streams
            })
            .column("Debt", Kind::Sum, |row| &row.debt)
            .column("Balance", Kind::Sum, |row| &row.balance);
        Ok((sheet.build(), html! {}))
    }

    async fn usage(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let keys = metadata_keys(self.filter);
        let request = ListUsageRequest {
            accounts: Some(self.accounts.clone()),
            range: Some(self.dates.range(self.period())),
            by_spender: self.filter.has("spender"),
            spender_prefix: self.filter.get("spender_prefix").to_owned(),
            by_booking_time: self.filter.has("booked"),
            metadata_keys: keys.clone(),
            ..Default::default()
        };
        let rows = budget.read(self.billing.stream(request)).await?;
        let chart = chart::bars("Credits minus debits", &[], &rows, |row| {
            let parts = [&row.group, &row.label, &row.spender].into_iter();
            let parts = parts.chain(row.metadata.values()).map(String::as_str);
            let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
            let series = first_of(&[&parts.join(", "), "Total"]).to_owned();
            [Point {
                ledger: row.ledger,
                currency: row.currency.clone(),
                bar: first_of(&[&row.period, &series]).to_owned(),
                series,
                amount: row.net.clone(),
            }]
        });
        Ok((
            usage_sheet(&rows, &keys, self.dates.zone, self.filter.has("account")),
            chart,
        ))
    }

    fn journal_request(&self) -> ListJournalRequest {
        ListJournalRequest {
            accounts: Some(self.accounts.clone()),
            range: Some(self.dates.range(self.period())),
            include_opening: self.filter.has("opening"),
            format: self.filter.get("format").to_owned(),
            ..Default::default()
        }
    }

    async fn journal(&self, budget: Budget) -> Result<(Sheet, Markup), Failed> {
        let lines = budget
            .read(self.billing.stream(self.journal_request()))
            .await?;
        let sheet = lines
            .sheet()
            .column("Entry", Kind::Text, |line| &line.entry)
            .column("Date", Kind::Text, |line| Cell::period(&line.date))
            .column("Account", Kind::Text, |line| &line.account)
            .column("Ledger", Kind::Unit, |line| line.ledger.to_string())
            .column("Currency", Kind::Unit, |line| &line.currency)
            .column("Debit", Kind::Sum, |line| &line.debit)
            .column("Credit", Kind::Sum, |line| &line.credit);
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
}

/// The liabilities at the end of the range.
pub(super) fn liabilities_request(
    accounts: ReportAccounts,
    dates: &Dates,
) -> ListLiabilitiesRequest {
    let range = dates.range("");
    ListLiabilitiesRequest {
        accounts: Some(accounts),
        as_of: range.until,
        time_zone: range.time_zone,
        ..Default::default()
    }
}
