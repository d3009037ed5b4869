//! What deserves a look but does not refuse a file.

use std::collections::HashSet;

use farthing_client::Client;
use farthing_client::archives::Stored;
use farthing_ledger::TransferId;
use farthing_table::short;

use super::check::Checked;
use super::compare::lookup;
use super::plan::Options;
use super::report::Refusals;
use super::scan::Scan;
use crate::failure::Failure;
use crate::output::{count, uuid};

/// Items that one warning lists.
const LISTED: usize = 5;

/// What databases and data frames write for a missing value.
const PLACEHOLDERS: &[&str] = &[
    "null",
    "(null)",
    "\\N",
    "nan",
    "none",
    "nil",
    "n/a",
    "na",
    "<na>",
    "undefined",
    "-",
];

/// The first items and the number of the others; `None` without items.
fn some(mut items: impl Iterator<Item = String>) -> Option<String> {
    let first = items.by_ref().take(LISTED).collect::<Vec<_>>().join(", ");
    match items.count() {
        0 => Some(first).filter(|first| !first.is_empty()),
        more => Some(format!("{first} and {} more", count(more as u64))),
    }
}

/// The unpaid rows whose ids are booked, as when a payment failed after an earlier export.
pub(super) async fn booked_unpaid(
    client: &Client,
    options: &Options,
    scan: &Scan,
) -> Result<Refusals, Failure> {
    let mut booked = Refusals::default();
    let Some(unpaid) = &scan.unpaid else {
        return Ok(booked);
    };
    for start in unpaid.chunks(0) {
        let rows = unpaid.read(start)?;
        let ids: Vec<_> = rows.iter().map(|row| TransferId(row.id)).collect();
        for (row, transfer) in rows.iter().zip(lookup(client, options, &ids).await?) {
            if transfer != Stored::Missing {
                booked.add(row.line);
            }
        }
    }
    Ok(booked)
}

impl Checked {
    pub(super) fn warnings(&self) -> Vec<String> {
        let (scan, statuses) = (&self.scan, &self.scan.statuses);
        let placeholders = scan
            .debits
            .iter()
            .chain(&scan.credits)
            .filter(|name| {
                PLACEHOLDERS
                    .iter()
                    .any(|text| text.eq_ignore_ascii_case(&name.text))
            })
            .map(|name| format!("{} (line {})", name.text, name.line));
        let twins = self
            .directory
            .parties
            .iter()
            .filter(|party| {
                party.derived.is_some() && self.directory.alias(party.derived_id).is_some()
            })
            .map(|party| format!("{} ({})", party.name, uuid(party.derived_id)));
        let warnings = [
            (
                "rows not booked because of their status",
                statuses.unpaid.summary(),
            ),
            (
                "unpaid rows whose ids were booked earlier; refund them if no money moved",
                (self.booked_unpaid.count > 0).then(|| self.booked_unpaid.lines_text()),
            ),
            (
                "rows with an unknown status, which count as paid unless you pass --book-status",
                statuses.unknown.summary(),
            ),
            (
                "rows that look like refunds, but still move money from the payer column to the payee column",
                statuses.reversals.summary(),
            ),
            (
                "accounts that look like a missing value, and collect all such rows",
                some(placeholders),
            ),
            (
                "values that are both payer and payee get two accounts; if each is one party, pass --named-accounts",
                self.on_both_sides(),
            ),
            (
                "names with a second account from an earlier import, which keeps its transfers",
                some(twins),
            ),
            (
                "named accounts to open, without a balance limit",
                some(self.opening.new.iter().map(|account| account.name.clone())),
            ),
            (
                "nameless accounts of an earlier import to name",
                some(
                    self.opening
                        .nameless
                        .iter()
                        .map(|account| account.name.clone()),
                ),
            ),
            (
                "new rows from archived periods; a copy of an archived transfer under another id is not detected",
                (self.before_archive > 0).then(|| count(self.before_archive)),
            ),
            (
                "rows imported earlier, which keep their timestamps",
                (self.settings.original_times && self.counts.existing > 0)
                    .then(|| count(self.counts.existing)),
            ),
        ];
        warnings
            .into_iter()
            .filter_map(|(title, found)| Some(format!("{title}: {}", found?)))
            .collect()
    }

    fn on_both_sides(&self) -> Option<String> {
        let plan = &self.options.plan;
        if self.settings.named_accounts
            || plan.debit_kind == plan.credit_kind
            || self.counts.new == 0
        {
            return None;
        }
        let payers: HashSet<&str> = self.scan.debits.iter().map(|name| &*name.text).collect();
        let both = self
            .scan
            .credits
            .iter()
            .filter(|name| payers.contains(&*name.text));
        some(both.map(|name| format!("{:?}", short(&name.text))))
    }
}
