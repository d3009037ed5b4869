//! What a worker has done, in numbers.

use super::heal::Adjustment;
use super::state::{Phase, Workflow};
use super::steps::Money;
use crate::failure::Class;

/// Counts since the worker began; `open` is of the whole cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Progress {
    /// Payments in the directory: on their way, waiting for somebody, or failed and not dismissed.
    pub open: u64,
    /// Orders that were handed to rails.
    pub orders: u64,
    /// Questions about orders.
    pub questions: u64,
    /// Payments that were paid.
    pub paid: u64,
    /// What was paid for them, in minor units of whatever currency.
    pub fees: u64,
    /// Payments that failed.
    pub failed: u64,
    /// Payments that wait for somebody to look at them.
    pub reviews: u64,
    /// Payments that a rail gave back.
    pub returned: u64,
    /// Steps that the ledger refused; each needs somebody.
    pub stuck: u64,
    /// Failures, by class and by what was done differently.
    pub healed: Vec<(Class, Adjustment, u64)>,
}

impl Progress {
    pub(super) fn healed(&mut self, class: Class, way: Adjustment) {
        let mut known = self.healed.iter_mut();
        match known.find(|(of, then, _)| (*of, *then) == (class, way)) {
            Some((_, _, count)) => *count += 1,
            None => self.healed.push((class, way, 1)),
        }
    }

    /// A payment has come to stand there, with this money moved.
    pub(crate) fn reached(&mut self, workflow: &Workflow, money: &Money) {
        match (&workflow.phase, money) {
            (_, Money::Settle { fee, .. }) => {
                self.paid += 1;
                self.fees = self.fees.saturating_add(*fee);
            }
            (Phase::Failed { seen: false, .. }, _) => self.failed += 1,
            (Phase::Review, _) => self.reviews += 1,
            (Phase::Returned { .. }, _) => self.returned += 1,
            _ => {}
        }
    }
}
