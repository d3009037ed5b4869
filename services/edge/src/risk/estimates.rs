//! How each payer's costs compare with its estimates, for the calls that are metered at this edge. It is only in memory.
//!
//! The baselines learn only what the ledger has, so that verdicts can be replayed. It does not have these holds.

use std::collections::HashMap;

use farthing_ledger::{AccountId, Transfer};

const PAYERS_MAX: usize = 500_000;
/// The weight of the newest call.
const RATE: f64 = 0.05;

/// The moving averages of each payer's costs and estimates, in two generations. The older is dropped when the newer is full.
#[derive(Default)]
pub(super) struct Estimates([HashMap<AccountId, [f64; 2]>; 2]);

impl Estimates {
    fn get(&self, payer: AccountId) -> Option<[f64; 2]> {
        self.0.iter().find_map(|all| all.get(&payer)).copied()
    }

    pub(super) fn learn(&mut self, cost: &Transfer, estimate: u128) {
        if cost.amount == 0 || estimate == 0 {
            return;
        }
        let (payer, call) = (cost.debit_account_id, [cost.amount as f64, estimate as f64]);
        let old = self.get(payer).unwrap_or(call);
        if self.0[0].len() >= PAYERS_MAX / 2 {
            self.0[1] = std::mem::take(&mut self.0[0]);
        }
        self.0[0].insert(
            payer,
            [0, 1].map(|at| old[at] + RATE * (call[at] - old[at])),
        );
    }

    /// The charge that this hold is likely to become.
    pub(super) fn expected(&self, hold: &Transfer) -> Option<Transfer> {
        let [cost, estimate] = self.get(hold.debit_account_id)?;
        Some(Transfer {
            amount: (hold.amount as f64 * cost / estimate).ceil() as u128,
            ..*hold
        })
    }
}
