//! Tells paid rows from unpaid ones by their status, and counts both.

use std::collections::BTreeMap;

use farthing_table::short;

use super::rows::ROWS_LISTED;
use crate::output::count;

const PAID: &[&str] = &[
    "succeeded",
    "success",
    "successful",
    "paid",
    "completed",
    "complete",
    "settled",
    "captured",
    "posted",
    "booked",
    "cleared",
    "approved",
    "processed",
    "confirmed",
    "ok",
    "gebucht",
];

/// A status with one of these words moved no money, or has not yet.
const UNPAID: &[&str] = &[
    "failed",
    "fail",
    "failure",
    "error",
    "declined",
    "denied",
    "rejected",
    "refused",
    "blocked",
    "canceled",
    "cancelled",
    "void",
    "voided",
    "expired",
    "abandoned",
    "unpaid",
    "not",
    "unsuccessful",
    "incomplete",
    "pending",
    "processing",
    "scheduled",
    "draft",
    "authorized",
    "authorised",
    "uncaptured",
    "requires",
    "vorgemerkt",
    "abgelehnt",
    "fehlgeschlagen",
    "storniert",
];

/// In `refund_failed` or `chargeback pending`, the payment itself succeeded.
const REVERSALS: &[&str] = &["refund", "reversal", "chargeback", "dispute", "return"];

fn is_among(text: &str, list: &[impl AsRef<str>]) -> bool {
    list.iter()
        .any(|word| word.as_ref().eq_ignore_ascii_case(text))
}

fn has_word(text: &str, list: &[&str]) -> bool {
    text.split(|letter: char| !letter.is_alphabetic())
        .any(|word| is_among(word, list))
}

/// Rows by the value of a cell. Only the first few values are kept.
#[derive(Debug, Default)]
pub(super) struct Values {
    pub(super) rows: u64,
    first_lines: BTreeMap<String, u64>,
}

impl Values {
    fn add(&mut self, text: &str, line: u64) {
        self.rows += 1;
        if self.first_lines.len() < ROWS_LISTED {
            self.first_lines.entry(short(text)).or_insert(line);
        }
    }

    /// The number of rows and their values; `None` without rows.
    pub(super) fn summary(&self) -> Option<String> {
        let values: Vec<String> = self
            .first_lines
            .iter()
            .map(|(text, line)| format!("{text:?}, first on line {line}"))
            .collect();
        (self.rows > 0).then(|| format!("{} ({})", count(self.rows), values.join("; ")))
    }
}

/// What the status and type columns hold.
#[derive(Debug, Default)]
pub(super) struct Statuses {
    pub(super) unpaid: Values,
    /// They are booked.
    pub(super) unknown: Values,
    /// Rows whose type suggests that the money went from the payee to the payer.
    pub(super) reversals: Values,
}

impl Statuses {
    /// Counts a row, and returns whether to book it. `only` replaces the built-in lists unless it is empty.
    pub(super) fn admit(&mut self, status: &str, line: u64, only: &[String]) -> bool {
        if is_among(status, only) || (only.is_empty() && is_among(status, PAID)) {
            return true;
        }
        if !only.is_empty() || (has_word(status, UNPAID) && !has_word(status, REVERSALS)) {
            self.unpaid.add(status, line);
            return false;
        }
        self.unknown.add(status, line);
        true
    }

    pub(super) fn observe_type(&mut self, text: &str, line: u64) {
        if has_word(text, REVERSALS) {
            self.reversals.add(text, line);
        }
    }
}
