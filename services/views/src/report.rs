//! The totals of a group of accounts, of a statement and of quantities.

use std::collections::BTreeSet;

use farthing_client::billing::{TotalsRow, UsageRow, wire};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{Decimal, Format, Http, Totals, non_empty};

#[derive(Debug, Serialize, JsonSchema)]
pub struct ReportRow<F: Format = Http> {
    pub ledger: u32,
    pub currency: F::Text,
    /// A code or name prefix. In a trial balance, the account's name or else its id.
    pub group: String,
    /// For a service account or its code: the group in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// Posted credits minus posted debits.
    pub balance: Decimal,
    pub account_count: u64,
    pub totals: Totals,
}

impl<F: Format> From<TotalsRow> for ReportRow<F> {
    fn from(row: TotalsRow) -> Self {
        Self {
            ledger: row.ledger,
            currency: F::text(row.currency),
            group: row.group,
            label: non_empty(row.label),
            balance: Decimal::new(&row.balance, row.scale),
            account_count: row.account_count,
            totals: Totals::new(row.totals, row.scale),
        }
    }
}

/// Posted amounts from `since` to `until`, whatever the other filters: closing_balance = opening_balance + credits - debits.
#[derive(Debug, Serialize, JsonSchema)]
pub struct StatementSummary {
    pub opening_balance: Decimal,
    pub debits: Decimal,
    pub credits: Decimal,
    pub closing_balance: Decimal,
}

impl From<wire::StatementSummary> for StatementSummary {
    fn from(summary: wire::StatementSummary) -> Self {
        Self {
            opening_balance: Decimal::new(&summary.opening_balance, summary.scale),
            debits: Decimal::new(&summary.debits, summary.scale),
            credits: Decimal::new(&summary.credits, summary.scale),
            closing_balance: Decimal::new(&summary.closing_balance, summary.scale),
        }
    }
}

/// The heading and cells of a column for each quantity of these rows. Callers choose the names, so more than 32 share one column.
pub fn quantity_columns(rows: &[UsageRow]) -> Vec<(String, Vec<String>)> {
    const COLUMNS_MAX: usize = 32;
    let names: BTreeSet<&String> = rows.iter().flat_map(|row| row.quantities.keys()).collect();
    if names.len() > COLUMNS_MAX {
        let cells = rows.iter().map(|row| {
            let pairs = row.quantities.iter();
            Vec::from_iter(pairs.map(|(name, sum)| format!("{name}={sum}"))).join(" ")
        });
        return vec![("quantities".to_owned(), cells.collect())];
    }
    let column = |name: &String| {
        let cells = rows.iter().map(|row| row.quantities.get(name));
        let cells = cells.map(|sum| sum.map_or("0", String::as_str).to_owned());
        (format!("quantity:{name}"), cells.collect())
    };
    names.into_iter().map(column).collect()
}
