//! Balances over time, and sums, as they are shown.

use farthing_client::billing::BalanceChange;
use farthing_client::convert;
use farthing_client::queries::{SumRow, read};
use farthing_ledger::{AccountId, Balances};
use farthing_views::{Decimal, Totals};
use serde::Serialize;

use super::account_rows::{TOTALS, totals_cells};
use super::values::moment_text;
use super::views::cell;
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{Align, Report, Table, uuid};

/// An account's balances after one change of them, in the ledger's unit.
#[derive(Debug, Serialize)]
struct Shown {
    timestamp: u64,
    /// The transfer that was carried out, or the pending one that expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    transfer_id: Option<String>,
    /// Debit or credit; empty for balances at a time.
    side: &'static str,
    expired: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    amount: Option<Decimal>,
    #[serde(flatten)]
    totals: Totals,
    balance: Decimal,
    description: String,
}

impl Shown {
    fn new(timestamp: u64, balances: &Balances, scale: u8) -> Self {
        let balance = convert::amount::format_difference(
            balances.credits_posted,
            balances.debits_posted,
            scale,
        );
        Self {
            timestamp,
            transfer_id: None,
            side: "",
            expired: false,
            amount: None,
            totals: Totals::of_units(balances, scale),
            balance: Decimal::new(&balance, scale.into()),
            description: String::new(),
        }
    }
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct BalanceRows(Vec<Shown>);

impl BalanceRows {
    /// A statement with the descriptions of its transfers.
    pub(super) fn from_changes(
        account: AccountId,
        changes: Vec<BalanceChange>,
        scale: u8,
    ) -> Result<Self, Failure> {
        let shown = |change: BalanceChange| {
            let (transfer, balances) = read::change(&change).map_err(failure)?;
            let view = change.transfer.unwrap_or_default();
            Ok(Shown {
                transfer_id: Some(uuid(transfer.id.0)),
                side: if transfer.debit_account_id == account {
                    "debit"
                } else {
                    "credit"
                },
                expired: change.expired,
                amount: Some(Decimal::of_units(transfer.amount, scale)),
                description: match view.description.is_empty() {
                    true => view.label,
                    false => view.description,
                },
                ..Shown::new(change.timestamp, &balances, scale)
            })
        };
        changes
            .into_iter()
            .map(shown)
            .collect::<Result<_, _>>()
            .map(Self)
    }

    /// Balances at a time.
    pub(super) fn at(time: u64, balances: &Balances, scale: u8) -> Self {
        Self(vec![Shown::new(time, balances, scale)])
    }
}

impl Report for BalanceRows {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("time", Align::Left),
            ("transfer", Align::Left),
            ("side", Align::Left),
            ("amount", Align::Right),
            ("debits posted", Align::Right),
            ("credits posted", Align::Right),
            ("debits pending", Align::Right),
            ("credits pending", Align::Right),
            ("balance", Align::Right),
            ("description", Align::Left),
        ]);
        for row in &self.0 {
            let side = match row.expired {
                true => format!("{}, expired", row.side),
                false => row.side.to_owned(),
            };
            let mut cells = vec![
                moment_text(row.timestamp),
                cell(row.transfer_id.as_ref()),
                side,
                cell(row.amount.as_ref()),
            ];
            cells.extend(totals_cells(&row.totals));
            cells.extend([row.balance.to_string(), row.description.clone()]);
            table.row(cells);
        }
        table
    }

    fn display_table(&self) -> Table {
        self.table()
            .without_empty(&["description"])
            .reworded(&TOTALS)
    }
}

/// Sums of one period and code, in the ledger's unit.
#[derive(Debug, Serialize)]
struct Sum {
    period_start: u64,
    code: u16,
    debit_count: u64,
    debits_posted: Decimal,
    credit_count: u64,
    credits_posted: Decimal,
}

#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(super) struct SumRows(Vec<Sum>);

impl SumRows {
    pub(super) fn new(rows: &[SumRow], scale: u8) -> Self {
        let sum = |row: &SumRow| Sum {
            period_start: row.period_start,
            code: row.code,
            debit_count: row.debit_count,
            debits_posted: Decimal::of_units(row.debits_posted, scale),
            credit_count: row.credit_count,
            credits_posted: Decimal::of_units(row.credits_posted, scale),
        };
        Self(rows.iter().map(sum).collect())
    }
}

impl Report for SumRows {
    fn table(&self) -> Table {
        let mut table = Table::new(&[
            ("period from", Align::Left),
            ("code", Align::Right),
            ("debits", Align::Right),
            ("debits posted", Align::Right),
            ("credits", Align::Right),
            ("credits posted", Align::Right),
        ]);
        for row in &self.0 {
            let period = match row.period_start {
                0 => String::new(),
                start => moment_text(start),
            };
            let code = match row.code {
                0 => String::new(),
                code => code.to_string(),
            };
            table.row(vec![
                period,
                code,
                row.debit_count.to_string(),
                row.debits_posted.to_string(),
                row.credit_count.to_string(),
                row.credits_posted.to_string(),
            ]);
        }
        table
    }
}
