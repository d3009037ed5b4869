//! Rows whose id is already used with other values, and what to do about them.

use std::collections::BTreeMap;

use farthing_ledger::{CreateTransferStatus as Status, Transfer, TransferFlags};

use super::plan::Plan;
use super::report::Refusals;
use super::rows::{BadRow, ROWS_LISTED};
use super::spool::Payment;
use super::time;
use crate::failure::{Code, Failure};
use crate::output;

/// The changed rows of a file.
#[derive(Debug, Default)]
pub(super) struct Changes {
    pub(super) count: u64,
    /// The first that were found.
    pub(super) rows: Vec<BadRow>,
    /// By the status that the ledger would return.
    pub(super) by_status: BTreeMap<String, Refusals>,
    /// Those that contradict an earlier row.
    in_file: u64,
    /// Those that are recognisably the booked payment, and not another one with the same id.
    edited: u64,
}

impl Changes {
    /// Counts a row if it differs from the first row with its id. Returns whether it does.
    pub(super) fn add_repeat(&mut self, plan: &Plan, first: &Payment, row: &Payment) -> bool {
        let changed = self.add(plan, &plan.transfer(first), row, || {
            format!("line {}, which has the same id", first.line)
        });
        self.in_file += u64::from(changed);
        changed
    }

    /// Counts a row if it differs from the booked transfer with its id. Returns whether it does.
    pub(super) fn add_booked(&mut self, plan: &Plan, mut booked: Transfer, row: &Payment) -> bool {
        booked.flags = booked.flags.without(TransferFlags::IMPORTED);
        if time::legacy_ns(row.time_ns) == Some(booked.user_data_64) {
            booked.user_data_64 = row.time_ns;
        }
        let changed = self.add(plan, &booked, row, || {
            format!("transfer {}", output::uuid(row.id))
        });
        if changed && time::resembles(row.time_ns, booked.user_data_64) {
            let accounts = (booked.debit_account_id.0, booked.credit_account_id.0);
            self.edited +=
                u64::from(booked.amount == row.amount || accounts == (row.debit, row.credit));
        }
        changed
    }

    fn add(
        &mut self,
        plan: &Plan,
        old: &Transfer,
        row: &Payment,
        origin: impl FnOnce() -> String,
    ) -> bool {
        let new = plan.transfer(row);
        if new
            == (Transfer {
                timestamp: 0,
                ..*old
            })
        {
            return false;
        }
        let differences = || FIELDS.iter().filter(|(_, value)| value(old) != value(&new));
        let status = differences()
            .next()
            .map_or(Status::ExistsWithDifferentFlags, |field| field.0);
        self.count += 1;
        self.by_status
            .entry(status.name().to_owned())
            .or_default()
            .add(row.line);
        if self.rows.len() < ROWS_LISTED {
            let mut parts: Vec<String> = differences()
                .map(|(status, value)| describe(plan, *status, value(old), value(&new)))
                .collect();
            if parts.is_empty() {
                parts.push("flags or user data differ".to_owned());
            }
            let problem = format!("{} (compared with {})", parts.join("; "), origin());
            self.rows.push(BadRow {
                line: row.line,
                problem,
            });
        }
        true
    }

    /// Why the file is refused. `overlaps` says that other rows of it are booked already.
    pub(super) fn refusal(&self, overlaps: bool) -> Option<Failure> {
        const CORRECT: &str = "a booked transfer is final: correct it with `farthing transaction create`, by booking the difference \
            or by reversing it and booking the right one. --skip-changed imports only the new rows";
        let first = self.rows.first()?;
        let mut advice = if self.in_file > 0 {
            "remove the wrong row or, if both are payments, give the later one an id of its own"
                .to_owned()
        } else if overlaps {
            CORRECT.to_owned()
        } else if self.edited * 10 >= self.count {
            format!(
                "these payments were imported before, so do not change --namespace. If the booked values are wrong, {CORRECT}"
            )
        } else {
            "if these are other payments that reuse ids, give the ids a prefix, or use --namespace NAME, which also opens separate accounts. \
             If they correct booked payments, use `farthing transaction create` instead".to_owned()
        };
        let accounts = [
            Status::ExistsWithDifferentDebitAccountId,
            Status::ExistsWithDifferentCreditAccountId,
        ];
        if self.in_file == 0
            && accounts
                .iter()
                .any(|status| self.by_status.contains_key(status.name()))
        {
            advice.insert_str(0, "if the first import had --named-accounts, --refund-type or --payment-type, pass the same flags and prefixes. Otherwise, ");
        }
        let what = format!("line {} was changed: {}", first.line, first.problem);
        let reason = format!(
            "{} of the rows reuse an id with other values, so nothing was booked",
            output::count(self.count)
        );
        Some(
            Failure::new(Code::ItemRefused, what)
                .because(reason)
                .advise(advice),
        )
    }
}

type Field = (Status, fn(&Transfer) -> u128);

/// The fields that an import sets, in the order in which the ledger compares them.
const FIELDS: [Field; 6] = [
    (Status::ExistsWithDifferentDebitAccountId, |it| {
        it.debit_account_id.0
    }),
    (Status::ExistsWithDifferentCreditAccountId, |it| {
        it.credit_account_id.0
    }),
    (Status::ExistsWithDifferentAmount, |it| it.amount),
    (Status::ExistsWithDifferentUserData64, |it| {
        it.user_data_64.into()
    }),
    (Status::ExistsWithDifferentLedger, |it| it.ledger.into()),
    (Status::ExistsWithDifferentCode, |it| it.code.into()),
];

fn describe(plan: &Plan, status: Status, old: u128, new: u128) -> String {
    let (columns, values) = (&plan.columns, [old, new]);
    let account = |id| format!("account {}", output::uuid(id));
    let (name, [old, new]) = match status {
        Status::ExistsWithDifferentDebitAccountId => (&*columns.debit, values.map(account)),
        Status::ExistsWithDifferentCreditAccountId => (&*columns.credit, values.map(account)),
        Status::ExistsWithDifferentAmount => (&*columns.amount, values.map(|it| plan.decimal(it))),
        Status::ExistsWithDifferentUserData64 => {
            (&*columns.time, values.map(|it| time::text(it as u64)))
        }
        Status::ExistsWithDifferentLedger => ("--ledger", values.map(|it| it.to_string())),
        _ => ("--code", values.map(|it| it.to_string())),
    };
    format!("`{name}` was {old}, now {new}")
}
