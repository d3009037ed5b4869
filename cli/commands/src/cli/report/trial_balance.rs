//! The trial balance: each account's net balance on its debit or credit side.

use farthing_client::billing::{TotalsPage, TotalsRow};
use farthing_ledger::amount;
use serde::Serialize;

use crate::failure::{Code, Failure};
use crate::output::{Align, Report, Table, scaled};

#[derive(Debug, Serialize)]
pub(super) struct TrialBalance {
    /// The last event that the report can include.
    sequence: u64,
    rows: Vec<Row>,
    /// One per ledger. CSV omits them, so that its columns can be summed.
    totals: Vec<Row>,
}

#[derive(Debug, Serialize)]
struct Row {
    ledger: u32,
    currency: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    account: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    label: String,
    debit: String,
    credit: String,
}

impl Row {
    fn new(of: &TotalsRow, account: Option<String>, debits: &[u128], credits: &[u128]) -> Self {
        Self {
            ledger: of.ledger,
            currency: of.currency.clone(),
            label: account
                .as_ref()
                .map(|_| of.label.clone())
                .unwrap_or_default(),
            account,
            debit: scaled(&sum(debits), of.scale as u8),
            credit: scaled(&sum(credits), of.scale as u8),
        }
    }

    fn cells(&self, with_label: bool) -> Vec<String> {
        let label = Some(self.label.as_str()).filter(|label| with_label && !label.is_empty());
        vec![
            self.ledger.to_string(),
            self.currency.clone(),
            label
                .or(self.account.as_deref())
                .unwrap_or("(total)")
                .to_owned(),
            self.debit.clone(),
            self.credit.clone(),
        ]
    }
}

/// The digits of a sum, which can exceed 128 bits.
fn sum(amounts: &[u128]) -> String {
    const BASE: u128 = 10_u128.pow(19);
    let low: u128 = amounts.iter().map(|it| it % BASE).sum();
    let high: u128 = amounts.iter().map(|it| it / BASE).sum();
    match high + low / BASE {
        0 => low.to_string(),
        high => format!("{high}{:019}", low % BASE),
    }
}

impl TrialBalance {
    /// The page must have one row per account, sorted by ledger.
    pub(super) fn new(page: &TotalsPage) -> Result<Self, Failure> {
        let (mut rows, mut totals) = (Vec::new(), Vec::new());
        for accounts in page
            .rows
            .chunk_by(|left, right| left.ledger == right.ledger)
        {
            let (mut debits, mut credits) = (Vec::new(), Vec::new());
            for row in accounts {
                let units = amount::parse(row.balance.trim_start_matches('-'), row.scale as u8)
                    .map_err(|error| {
                        Failure::new(Code::RequestRefused, "the node sent an invalid balance")
                            .because(error)
                    })?;
                let (debit, credit) = if row.balance.starts_with('-') {
                    (units, 0)
                } else {
                    (0, units)
                };
                rows.push(Row::new(row, Some(row.group.clone()), &[debit], &[credit]));
                debits.push(debit);
                credits.push(credit);
            }
            totals.push(Row::new(&accounts[0], None, &debits, &credits));
        }
        Ok(Self {
            sequence: page.sequence,
            rows,
            totals,
        })
    }

    fn tabulate(&self, with_labels: bool) -> Table {
        let mut table = Table::new(&[
            ("ledger", Align::Right),
            ("currency", Align::Left),
            ("account", Align::Left),
            ("debit", Align::Right),
            ("credit", Align::Right),
        ]);
        for row in &self.rows {
            table.row(row.cells(with_labels));
        }
        table
    }
}

impl Report for TrialBalance {
    fn table(&self) -> Table {
        self.tabulate(false)
    }

    fn display_table(&self) -> Table {
        let mut table = self.tabulate(true);
        for row in &self.totals {
            table.row(row.cells(false));
        }
        table
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sums_are_exact_beyond_128_bits() {
        assert_eq!(sum(&[]), "0");
        assert_eq!(sum(&[9_999_999_999_999_999_999, 2]), "10000000000000000001");
        assert_eq!(
            sum(&[u128::MAX, 1]),
            "340282366920938463463374607431768211456"
        );
    }
}
