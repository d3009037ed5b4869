//! Turns the spool's new payments into batches, on a thread of its own and a bounded number ahead of the sending.

use std::collections::HashSet;

use farthing_ledger::{Account, Transfer};
use foldhash::fast::RandomState;
use tokio::sync::mpsc;

use super::accounts::NAMES_MAX;
use super::plan::Plan;
use super::progress::{Fingerprint, Fingerprinter};
use super::spool::{BATCH_ITEMS, Payment, Spool, State};
use crate::failure::Failure;

/// Rows that are sent together.
#[derive(Debug)]
pub(super) struct Batch {
    pub(super) transfers: Vec<Transfer>,
    /// The line of each transfer.
    pub(super) lines: Vec<u64>,
    /// Accounts that no earlier batch names.
    pub(super) new_accounts: Vec<Account>,
    /// Payments of the file up to the end of this batch.
    pub(super) rows_after: u64,
    /// Their fingerprint.
    pub(super) fingerprint_after: Fingerprint,
}

/// Accounts that were sent. A forgotten one is sent again, which changes nothing.
#[derive(Default)]
pub(super) struct Seen(HashSet<u128, RandomState>);

impl Seen {
    pub(super) fn add_new(&mut self, plan: &Plan, payment: &Payment, accounts: &mut Vec<Account>) {
        if self.0.len() >= NAMES_MAX {
            self.0.clear();
        }
        for (id, code) in plan.sides(payment) {
            if self.0.insert(id) {
                accounts.push(plan.account(id, code));
            }
        }
    }
}

/// Hands out the new payments after `prefix`. Ends early, without a failure, when the receiver is gone.
pub(super) fn read(
    spool: &Spool,
    plan: &Plan,
    mut prefix: Fingerprinter,
    batches: &mpsc::Sender<Batch>,
) -> Result<(), Failure> {
    let mut seen = Seen::default();
    for start in spool.chunks(prefix.rows) {
        let mut transfers = Vec::with_capacity(BATCH_ITEMS);
        let mut lines = Vec::with_capacity(BATCH_ITEMS);
        let mut new_accounts = Vec::new();
        for payment in spool.read(start)? {
            let transfer = plan.transfer(&payment);
            prefix.payment(&transfer);
            if payment.state == State::New {
                seen.add_new(plan, &payment, &mut new_accounts);
                transfers.push(transfer);
                lines.push(payment.line);
            }
        }
        let batch = Batch {
            transfers,
            lines,
            new_accounts,
            rows_after: prefix.rows,
            fingerprint_after: prefix.now(),
        };
        if !batch.transfers.is_empty() && batches.blocking_send(batch).is_err() {
            break;
        }
    }
    Ok(())
}
