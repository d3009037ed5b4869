//! Loads opening balances from a file with one row for each account.
//!
//! A row's balance is one transaction, even if it is zero. Its key derives from the account's name, and its metadata repeats the
//! row. That transaction is the only record of progress: a later run compares the row with it, whatever the order or format of the file.
//!
//! `file` reads the rows, `check` compares them with the ledger, `book` writes them, and `report` sums what `booked` reads back.

mod book;
mod booked;
mod check;
mod columns;
mod file;
mod report;
mod row;

use std::path::PathBuf;
use std::time::Duration;

use super::{Plan, Settings};

pub use check::{Checked, check};
pub use report::Summary;

/// Items in a request. So many rows with full metadata stay below the limit of a message.
const BATCH_ROWS: usize = 500;

/// What to import, and how.
#[derive(Clone, Debug)]
pub struct Options {
    /// The file, or `-` for standard input.
    pub file: PathBuf,
    /// Only its ledger, currency and scale apply.
    pub plan: Plan,
    /// Only its file format, ignored columns, time zone, implied decimals, `exact_names` and `skip_changed` apply.
    pub settings: Settings,
    /// The name of the other side of every transfer.
    pub opening_account: String,
    /// Text before each account's name.
    pub account_prefix: String,
    /// Standard column names, each with the file's name for it.
    pub columns: Vec<(String, String)>,
    /// What credit may pay, if its row does not say.
    pub credit_payees: Vec<String>,
    /// The sum that the balance column must have, as decimal text.
    pub total: Option<String>,
    /// The sum that the credit column must have, as decimal text.
    pub credit_total: Option<String>,
    /// Accept an account that already has transfers.
    pub add_to_existing: bool,
    /// How long to retry a call while the cluster has no leader.
    pub timeout: Duration,
}

impl Options {
    /// Minor units as decimal text, with all the decimals of the ledger.
    fn decimal(&self, units: i128) -> String {
        let sign = if units < 0 { "-" } else { "" };
        format!("{sign}{}", self.plan.decimal(units.unsigned_abs()))
    }
}
