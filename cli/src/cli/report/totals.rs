//! Totals of groups of accounts.

use farthing_client::billing::TotalsPage;
use serde::Serialize;

use crate::cli::views::padded;
use crate::output::{Align, Report, Table};

#[derive(Debug, Serialize)]
pub(super) struct Totals {
    /// The last event that the report can include.
    sequence: u64,
    rows: Vec<Row>,
}

#[derive(Debug, Serialize)]
struct Row {
    ledger: u32,
    currency: String,
    group: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    label: String,
    account_count: u64,
    debits_posted: String,
    credits_posted: String,
    debits_pending: String,
    credits_pending: String,
    balance: String,
}

impl Totals {
    pub(super) fn new(page: TotalsPage) -> Self {
        let rows = page.rows.into_iter().map(|row| {
            let totals = row.totals.unwrap_or_default();
            Row {
                ledger: row.ledger,
                currency: row.currency,
                group: row.group,
                label: row.label,
                account_count: row.account_count,
                debits_posted: padded(&totals.debits_posted, row.scale),
                credits_posted: padded(&totals.credits_posted, row.scale),
                debits_pending: padded(&totals.debits_pending, row.scale),
                credits_pending: padded(&totals.credits_pending, row.scale),
                balance: padded(&row.balance, row.scale),
            }
        });
        Self {
            sequence: page.sequence,
            rows: rows.collect(),
        }
    }

    fn tabulate(&self, with_labels: bool) -> Table {
        let mut table = Table::new(&[
            ("ledger", Align::Right),
            ("currency", Align::Left),
            ("group", Align::Left),
            ("accounts", Align::Right),
            ("debits posted", Align::Right),
            ("credits posted", Align::Right),
            ("debits pending", Align::Right),
            ("credits pending", Align::Right),
            ("balance", Align::Right),
        ]);
        for row in &self.rows {
            table.row(vec![
                row.ledger.to_string(),
                row.currency.clone(),
                match with_labels && !row.label.is_empty() {
                    true => format!("{} {}", row.group, row.label),
                    false => row.group.clone(),
                },
                row.account_count.to_string(),
                row.debits_posted.clone(),
                row.credits_posted.clone(),
                row.debits_pending.clone(),
                row.credits_pending.clone(),
                row.balance.clone(),
            ]);
        }
        table
    }
}

impl Report for Totals {
    fn table(&self) -> Table {
        self.tabulate(false)
    }

    fn display_table(&self) -> Table {
        self.tabulate(true)
            .without_empty(&["group"])
            .reworded(&crate::cli::account_rows::TOTALS)
    }
}
