//! `farthing account statement`: every change of a period, between its opening and closing balances.

use std::collections::BTreeMap;
use std::process::ExitCode;

use clap::Args;
use farthing_client::billing::{
    BalanceChange, ListStatementRequest, ListUsageRequest, PageRequest, ReportAccounts,
    ReportRange, TransferFilter,
};
use farthing_client::{AccountId, Client};
use farthing_views::{Decimal, Draw, Plain, StatementSummary, Transfer, non_empty};
use serde::Serialize;

use super::account_ref::AccountRef;
use super::calendar::Range;
use super::items::Freshness;
use super::listing::range_failure;
use super::report::{By, Groups, Usage};
use super::values::moment_text;
use super::views::quantities_text;
use super::wallet::draw_text;
use crate::failure::{Code, Failure};
use crate::output::{Align, Printer, Report, Table, uuid};

/// A statement is printed whole, so that its lines add up.
const LINES_MAX: usize = 1_000_000;

#[derive(Debug, Args)]
pub(super) struct AccountStatement {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    #[command(flatten)]
    range: Range,
    /// Leave out holds, voids and expiries.
    #[arg(long)]
    posted_only: bool,
    /// Summarise, net of refunds. Comma-separated: hour, day or month; transaction; spender or spender=PREFIX; metadata:KEY.
    #[arg(long, value_parser = By::parse, value_delimiter = ',', value_name = "GROUPS")]
    by: Vec<By>,
    #[command(flatten)]
    pub(super) freshness: Freshness,
}

#[derive(Debug, Serialize)]
struct Statement {
    currency: String,
    #[serde(flatten)]
    summary: StatementSummary,
    lines: Vec<Line>,
}

#[derive(Debug, Serialize)]
struct Line {
    timestamp: u64,
    transfer_id: String,
    transaction_id: String,
    kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    label: Option<String>,
    counterparty: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    counterparty_label: Option<String>,
    side: &'static str,
    amount: Decimal,
    /// Whether the amount counts towards the balance.
    posted: bool,
    balance: Decimal,
    description: String,
    #[serde(flatten)]
    draw: Draw,
    #[serde(skip_serializing_if = "Option::is_none")]
    spender: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    spenders: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    quantities: BTreeMap<String, u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    used_at: Option<u64>,
    #[serde(skip_serializing_if = "String::is_empty")]
    key: String,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    metadata: BTreeMap<String, String>,
}

impl AccountStatement {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        if !self.by.is_empty() {
            return self.summarise(client, printer).await;
        }
        let (first, last) = self.range.bounds()?;
        let account = self.account.resolve_at(client, self.freshness).await?;
        let filter = TransferFilter {
            account_id: uuid(account.0),
            timestamp_min: first,
            timestamp_max: last.unwrap_or(0),
            ..Default::default()
        };
        let (mut lines, mut token) = (Vec::new(), String::new());
        let summary = loop {
            let request = ListStatementRequest {
                filter: Some(filter.clone()),
                posted_only: self.posted_only,
                page: Some(PageRequest {
                    size: 1_000,
                    token,
                    reversed: false,
                }),
                ..Default::default()
            };
            let page = self
                .freshness
                .billing(client)
                .page(request)
                .await
                .map_err(range_failure)?;
            for change in page.rows {
                lines.push(Line::new(account, change));
            }
            if lines.len() > LINES_MAX {
                return Err(Failure::new(
                    Code::Usage,
                    format!("the statement has more than {LINES_MAX} lines"),
                )
                .advise("summarise it with --by, or shorten the period with --from and --to"));
            }
            token = page.next_page_token;
            if token.is_empty() {
                break page.summary.ok_or_else(|| self.account.not_found())?;
            }
        };
        printer.print(&Statement {
            currency: summary.currency.clone(),
            summary: summary.into(),
            lines,
        })?;
        Ok(ExitCode::SUCCESS)
    }

    async fn summarise(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let groups = Groups::new(self.by)?;
        let accounts = ReportAccounts {
            account: uuid(self.account.resolve_at(client, self.freshness).await?.0),
            ..Default::default()
        };
        let range = ReportRange {
            time_zone: self.range.zone().to_string(),
            since: self.range.from.unwrap_or_default(),
            until: self.range.to.unwrap_or_default(),
            period: groups.period.clone().unwrap_or_default(),
        };
        let request = ListUsageRequest {
            accounts: Some(accounts),
            range: Some(range),
            by_booking_time: true,
            ..Default::default()
        };
        printer.print(&Usage::read(client, self.freshness, request, groups).await?)?;
        Ok(ExitCode::SUCCESS)
    }
}

impl Line {
    fn new(account: AccountId, change: BalanceChange) -> Self {
        let view = change.transfer.unwrap_or_default();
        let balance = Decimal::new(&change.balance, view.scale);
        let view = Transfer::<Plain>::from(view);
        let kind = if change.expired { "expiry" } else { view.kind };
        let (side, other, name, counterparty_label) = match view.debit_account_id == uuid(account.0)
        {
            true => (
                "debit",
                view.credit_account_id,
                view.credit_account_name,
                view.credit_account_label,
            ),
            false => (
                "credit",
                view.debit_account_id,
                view.debit_account_name,
                view.debit_account_label,
            ),
        };
        Self {
            timestamp: change.timestamp,
            transfer_id: view.id,
            transaction_id: view.transaction_id,
            kind,
            label: view.label,
            counterparty_label,
            counterparty: if name.is_empty() { other } else { name },
            side,
            amount: view.amount,
            posted: !matches!(kind, "expiry" | "hold" | "void"),
            balance,
            description: view.description,
            draw: view.draw,
            spender: view.spender,
            spenders: view.spenders,
            // An expiry has the view of its hold, whose own line has shown them.
            quantities: match change.expired {
                true => BTreeMap::new(),
                false => view.quantities,
            },
            used_at: view.used_at,
            key: view.key,
            metadata: view.metadata,
        }
    }
}

impl Statement {
    /// With labels, a service account appears in words and not by its id.
    fn tabulate(&self, with_labels: bool) -> Table {
        let mut table = Table::new(&[
            ("time", Align::Left),
            ("transfer", Align::Left),
            ("kind", Align::Left),
            ("counterparty", Align::Left),
            ("held", Align::Right),
            ("debit", Align::Right),
            ("credit", Align::Right),
            ("balance", Align::Right),
            ("description", Align::Left),
            ("wallet", Align::Left),
            ("quantities", Align::Left),
            ("used at", Align::Left),
        ]);
        let mut row = |cells: [&str; 12]| {
            table.row(cells.map(str::to_owned).to_vec());
        };
        row([
            "",
            "",
            "(opening)",
            "",
            "",
            "",
            "",
            &self.summary.opening_balance.0,
            "",
            "",
            "",
            "",
        ]);
        for line in &self.lines {
            let amount_if = |is_shown: bool| if is_shown { line.amount.0.as_str() } else { "" };
            row([
                &moment_text(line.timestamp),
                &line.transfer_id,
                line.kind,
                match &line.counterparty_label {
                    Some(label) if with_labels => label,
                    _ => &line.counterparty,
                },
                amount_if(!line.posted),
                amount_if(line.posted && line.side == "debit"),
                amount_if(line.posted && line.side == "credit"),
                &line.balance.0,
                if line.description.is_empty() {
                    line.label.as_deref().unwrap_or_default()
                } else {
                    &line.description
                },
                &draw_text(&line.draw, non_empty(line.spenders.join(" ")).as_deref()),
                &quantities_text(&line.quantities),
                &line.used_at.map(moment_text).unwrap_or_default(),
            ]);
        }
        row([
            "",
            "",
            "(closing)",
            "",
            "",
            &self.summary.debits.0,
            &self.summary.credits.0,
            &self.summary.closing_balance.0,
            "",
            "",
            "",
            "",
        ]);
        table
    }
}

impl Report for Statement {
    fn table(&self) -> Table {
        self.tabulate(false)
    }

    fn display_table(&self) -> Table {
        self.tabulate(true).without_empty(&[
            "held",
            "description",
            "wallet",
            "quantities",
            "used at",
        ])
    }
}
