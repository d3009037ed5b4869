//! The reports that read only balances: periods, liabilities and the journal.

use clap::Args;
use farthing_client::billing::{
    JournalLine, LiabilityRow, ListJournalRequest, ListLiabilitiesRequest, ListPeriodsRequest,
    PeriodRow,
};

use super::by::{Accounts, By, Dates, Groups, read};
use crate::cli::globals::Globals;
use crate::cli::rows::{Column, Row, Rows};
use crate::failure::{Code, Failure};
use crate::output::Align::{Left, Right};
use crate::output::{self, Printer};

#[derive(Debug, Args)]
pub(in crate::cli) struct Periods {
    /// Comma-separated: hour, day or month; and ledger, code, name or account [default: ledger].
    #[arg(long, value_parser = By::parse, value_delimiter = ',', value_name = "GROUPS")]
    by: Vec<By>,
    #[command(flatten)]
    dates: Dates,
    #[command(flatten)]
    accounts: Accounts,
}

impl Periods {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let (groups, freshness) = (Groups::of_balances(self.by)?, self.accounts.freshness);
        let client = globals.connect_for(freshness).await?;
        let request = ListPeriodsRequest {
            accounts: self.accounts.request(&client, &groups).await?,
            range: self.dates.request(groups.period),
            ..Default::default()
        };
        let mut rows = Vec::new();
        read(&client, freshness, request, |page| {
            (page.progress, append(&mut rows, page.rows))
        })
        .await?;
        printer.print(&Rows(rows))
    }
}

pub(super) fn append<T>(rows: &mut Vec<T>, page: Vec<T>) -> usize {
    let count = page.len();
    rows.extend(page);
    count
}

impl Row for PeriodRow {
    const COLUMNS: &[Column<Self>] = &[
        ("period", Left, |row| row.period.clone()),
        ("ledger", Right, |row| row.ledger.to_string()),
        ("currency", Left, |row| row.currency.clone()),
        ("group", Left, |row| row.group.clone()),
        ("accounts", Right, |row| row.account_count.to_string()),
        ("opening", Right, |row| row.opening_balance.clone()),
        ("debits", Right, |row| row.debits.clone()),
        ("credits", Right, |row| row.credits.clone()),
        ("closing", Right, |row| row.closing_balance.clone()),
    ];
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Liabilities {
    /// ledger, code, name or account [default: ledger].
    #[arg(long, value_parser = By::parse, value_name = "GROUP")]
    by: Option<By>,
    /// The balances at the end of a month such as 2026-12 or of a day, or just before a local or RFC 3339 time [default: now].
    #[arg(long, value_name = "TIME")]
    as_of: Option<String>,
    /// The time zone of --as-of, such as Europe/Berlin [default: UTC].
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
    #[command(flatten)]
    accounts: Accounts,
}

impl Liabilities {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let (groups, freshness) = (
            Groups::of_balances(self.by.into_iter().collect())?,
            self.accounts.freshness,
        );
        if groups.period.is_some() {
            return Err(Failure::new(Code::Usage, "liabilities have no periods")
                .advise("choose a time with --as-of"));
        }
        let client = globals.connect_for(freshness).await?;
        let request = ListLiabilitiesRequest {
            accounts: self.accounts.request(&client, &groups).await?,
            as_of: self.as_of.unwrap_or_default(),
            time_zone: self.time_zone.unwrap_or_default(),
            ..Default::default()
        };
        let mut rows = Vec::new();
        read(&client, freshness, request, |page| {
            (page.progress, append(&mut rows, page.rows))
        })
        .await?;
        printer.print(&Rows(rows))
    }
}

impl Row for LiabilityRow {
    const COLUMNS: &[Column<Self>] = &[
        ("ledger", Right, |row| row.ledger.to_string()),
        ("currency", Left, |row| row.currency.clone()),
        ("group", Left, |row| row.group.clone()),
        ("accounts", Right, |row| row.account_count.to_string()),
        ("cash", Right, |row| row.cash.clone()),
        ("credit", Right, |row| row.credit.clone()),
        ("expired credit", Right, |row| row.expired_credit.clone()),
        ("suspense", Right, |row| row.suspense.clone()),
        ("earned by streams", Right, |row| {
            row.earned_by_streams.clone()
        }),
        ("debt", Right, |row| row.debt.clone()),
        ("balance", Right, |row| row.balance.clone()),
    ];
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Journal {
    /// Comma-separated: hour, day or month for an entry each; and code, name or account for a line each [default: name].
    #[arg(long, value_parser = By::parse, value_delimiter = ',', value_name = "GROUPS")]
    by: Vec<By>,
    /// Start with an entry for the balances before --from.
    #[arg(long)]
    opening: bool,
    /// Round to this many decimals [default: those of the currency].
    #[arg(long, value_name = "COUNT")]
    decimals: Option<u8>,
    /// Write hledger's journal format.
    #[arg(long)]
    hledger: bool,
    #[command(flatten)]
    dates: Dates,
    #[command(flatten)]
    accounts: Accounts,
}

impl Journal {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let (groups, freshness) = (Groups::of_balances(self.by)?, self.accounts.freshness);
        let client = globals.connect_for(freshness).await?;
        let request = ListJournalRequest {
            accounts: self.accounts.request(&client, &groups).await?,
            range: self.dates.request(groups.period),
            include_opening: self.opening,
            decimals: self.decimals.map(u32::from),
            format: if self.hledger { "hledger" } else { "" }.to_owned(),
            ..Default::default()
        };
        // Half a journal would import without an error, so nothing is written before the end.
        let (mut lines, mut text) = (Vec::new(), String::new());
        read(&client, freshness, request, |page| {
            text.push_str(&page.text);
            (
                page.progress,
                append(&mut lines, page.lines) + page.text.lines().count(),
            )
        })
        .await?;
        match self.hledger {
            true => output::write_stdout(text.as_bytes()),
            false => printer.print(&Rows(lines)),
        }
    }
}

impl Row for JournalLine {
    const COLUMNS: &[Column<Self>] = &[
        ("entry", Left, |line| line.entry.clone()),
        ("date", Left, |line| line.date.clone()),
        ("ledger", Right, |line| line.ledger.to_string()),
        ("currency", Left, |line| line.currency.clone()),
        ("kind", Left, |line| line.kind.clone()),
        ("account", Left, |line| line.account.clone()),
        ("debit", Right, |line| line.debit.clone()),
        ("credit", Right, |line| line.credit.clone()),
    ];
    const HIDDEN: &[&str] = &["kind"];
}
