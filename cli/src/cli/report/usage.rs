//! Usage reports and summarised statements.

use clap::Args;
use farthing_client::Client;
use farthing_client::billing::{ListUsageRequest, ReportAccounts, ReportRange, UsageRow};
use farthing_views::is_zero;
use serde::Serialize;

use super::balances::append;
use super::by::{Accounts, By, Dates, Groups, read};
use crate::cli::globals::Globals;
use crate::cli::items::Freshness;
use crate::cli::values::moment_text;
use crate::failure::Failure;
use crate::output::{Align, Printer, Report, Table};

#[derive(Debug, Args)]
pub(in crate::cli) struct UsageArgs {
    /// Comma-separated: hour, day or month; ledger, code, name or account; transaction; spender; metadata:KEY, up to four times.
    #[arg(long, value_parser = By::parse, value_delimiter = ',', value_name = "GROUPS")]
    by: Vec<By>,
    #[command(flatten)]
    dates: Dates,
    #[command(flatten)]
    accounts: Accounts,
}

impl UsageArgs {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let (groups, freshness) = (Groups::new(self.by)?, self.accounts.freshness);
        let client = globals.connect_for(freshness).await?;
        let accounts = self.accounts.request(&client, &groups).await?;
        let range = self.dates.request(groups.period.clone());
        printer.print(&Usage::read(&client, freshness, accounts, range, groups).await?)
    }
}

#[derive(Default, Serialize)]
pub(in crate::cli) struct Usage {
    /// These two are those of a single account.
    #[serde(skip_serializing_if = "String::is_empty")]
    opening_balance: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    closing_balance: String,
    rows: Vec<UsageRow>,
    #[serde(skip)]
    keys: Vec<String>,
}

impl Usage {
    pub(in crate::cli) async fn read(
        client: &Client,
        freshness: Freshness,
        accounts: Option<ReportAccounts>,
        range: Option<ReportRange>,
        groups: Groups,
    ) -> Result<Self, Failure> {
        let mut usage = Self {
            keys: groups.metadata.clone(),
            ..Self::default()
        };
        let request = ListUsageRequest {
            accounts,
            range,
            by_transaction: groups.transaction,
            by_spender: groups.spender,
            metadata_keys: groups.metadata,
            ..Default::default()
        };
        read(client, freshness, request, |page| {
            (usage.opening_balance, usage.closing_balance) =
                (page.opening_balance, page.closing_balance);
            (page.progress, append(&mut usage.rows, page.rows))
        })
        .await?;
        Ok(usage)
    }

    fn key_columns(&self) -> Vec<String> {
        self.keys
            .iter()
            .map(|key| format!("metadata:{}", crate::output::printable(key)))
            .collect()
    }
}

const TEXTS: [&str; 8] = [
    "period",
    "currency",
    "group",
    "time",
    "transaction",
    "description",
    "label",
    "spender",
];
const REFUNDS: [&str; 2] = ["refunded debits", "refunded credits"];

impl Report for Usage {
    fn table(&self) -> Table {
        let keys = self.key_columns();
        let mut columns: Vec<_> = TEXTS
            .into_iter()
            .chain(keys.iter().map(String::as_str))
            .map(|name| (name, Align::Left))
            .collect();
        columns.insert(1, ("ledger", Align::Right));
        let figures = [
            "transactions",
            "debits",
            "credits",
            REFUNDS[0],
            REFUNDS[1],
            "net",
            "balance",
        ];
        columns.extend(figures.map(|name| (name, Align::Right)));
        let mut table = Table::new(&columns);
        for row in &self.rows {
            let time = if row.timestamp == 0 {
                String::new()
            } else {
                moment_text(row.timestamp)
            };
            let (ledger, count) = (row.ledger.to_string(), row.transaction_count.to_string());
            let texts = [
                &row.period,
                &ledger,
                &row.currency,
                &row.group,
                &time,
                &row.transaction_id,
                &row.description,
                &row.label,
                &row.spender,
            ];
            let values = self
                .keys
                .iter()
                .map(|key| row.metadata.get(key).cloned().unwrap_or_default());
            let figures = [
                &count,
                &row.debits,
                &row.credits,
                &row.refunded_debits,
                &row.refunded_credits,
                &row.net,
                &row.balance,
            ];
            table.row(
                texts
                    .into_iter()
                    .cloned()
                    .chain(values)
                    .chain(figures.into_iter().cloned())
                    .collect(),
            );
        }
        table
    }

    fn display_table(&self) -> Table {
        let unused = [
            self.rows
                .iter()
                .all(|row| is_zero(&row.refunded_debits))
                .then_some(REFUNDS[0]),
            self.rows
                .iter()
                .all(|row| is_zero(&row.refunded_credits))
                .then_some(REFUNDS[1]),
        ];
        let unused: Vec<_> = unused.into_iter().flatten().collect();
        self.table()
            .without_empty(&TEXTS)
            .without_empty(&["balance"])
            .without(&unused)
    }

    fn notes(&self) -> Vec<String> {
        let balances = format!(
            "Opening balance {}, closing balance {}.",
            self.opening_balance, self.closing_balance
        );
        Vec::from_iter((!self.opening_balance.is_empty()).then_some(balances))
    }
}
