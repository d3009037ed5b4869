//! Usage reports and summarised statements.

use clap::Args;
use farthing_client::Client;
use farthing_client::billing::{ListUsageRequest, UsageRow};
use farthing_views::{is_zero, quantity_columns};
use serde::ser::{Error as _, SerializeSeq as _};
use serde::{Serialize, Serializer};

use super::balances::append;
use super::by::{Accounts, By, Dates, Groups, read};
use crate::cli::globals::Globals;
use crate::cli::items::Freshness;
use crate::cli::values::moment_text;
use crate::failure::Failure;
use crate::output::{Align, Printer, Report, Table};

#[derive(Debug, Args)]
pub(in crate::cli) struct UsageArgs {
    /// Comma-separated: hour, day or month; ledger, code, name or account; transaction; spender or spender=PREFIX; metadata:KEY, up to four times.
    #[arg(long, value_parser = By::parse, value_delimiter = ',', value_name = "GROUPS")]
    by: Vec<By>,
    /// Count each charge when it was booked, whatever its time of use.
    #[arg(long)]
    by_booking_time: bool,
    /// Sum only the quantities that an account paid for, and not those that it was paid for.
    #[arg(long)]
    only_paid_quantities: bool,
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
        let request = ListUsageRequest {
            accounts,
            range,
            by_booking_time: self.by_booking_time,
            only_paid_quantities: self.only_paid_quantities,
            ..Default::default()
        };
        printer.print(&Usage::read(&client, freshness, request, groups).await?)
    }
}

#[derive(Default, Serialize)]
pub(in crate::cli) struct Usage {
    /// These two are those of a single account.
    #[serde(skip_serializing_if = "String::is_empty")]
    opening_balance: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    closing_balance: String,
    #[serde(serialize_with = "with_integer_quantities")]
    rows: Vec<UsageRow>,
    #[serde(skip)]
    keys: Vec<String>,
}

/// The nodes send sums as text. One that exceeds 64 bits stays text, so that it stays exact.
fn with_integer_quantities<S: Serializer>(
    rows: &[UsageRow],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut list = serializer.serialize_seq(Some(rows.len()))?;
    for row in rows {
        let mut value = serde_json::to_value(row).map_err(S::Error::custom)?;
        for (name, sum) in &row.quantities {
            if let Ok(sum) = sum.parse::<i64>() {
                value["quantities"][name] = sum.into();
            }
        }
        list.serialize_element(&value)?;
    }
    list.end()
}

impl Usage {
    pub(in crate::cli) async fn read(
        client: &Client,
        freshness: Freshness,
        request: ListUsageRequest,
        groups: Groups,
    ) -> Result<Self, Failure> {
        let mut usage = Self {
            keys: groups.metadata.clone(),
            ..Self::default()
        };
        let request = ListUsageRequest {
            by_transaction: groups.transaction,
            by_spender: groups.spender.is_some(),
            spender_prefix: groups.spender.unwrap_or_default(),
            metadata_keys: groups.metadata,
            ..request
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
const PAID_BY_CREDIT: &str = "paid by credit";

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
            PAID_BY_CREDIT,
        ];
        columns.extend(figures.map(|name| (name, Align::Right)));
        let quantities = quantity_columns(&self.rows);
        columns.extend(quantities.iter().map(|(name, _)| (&**name, Align::Right)));
        let mut table = Table::new(&columns);
        for (at, row) in self.rows.iter().enumerate() {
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
                &row.paid_by_credit,
            ];
            table.row(
                texts
                    .into_iter()
                    .cloned()
                    .chain(values)
                    .chain(figures.into_iter().cloned())
                    .chain(quantities.iter().map(|(_, cells)| cells[at].clone()))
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
            self.rows
                .iter()
                .all(|row| is_zero(&row.paid_by_credit))
                .then_some(PAID_BY_CREDIT),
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
