//! A reservation starts small. A payment that exceeds it therefore waits for a larger one, unless that cannot help.

use crate::allowance::Allowance;
use crate::answer::Refusal;
use crate::clock::{NS_PER_S, Now};

/// How long callers wait for a turn, and how long a failed top-up is not repeated.
pub(crate) const WAIT_NS: u64 = NS_PER_S;

#[derive(Debug, Clone, Default)]
pub(crate) struct TopUp {
    /// The sum of the payments that wait.
    pub(crate) waiting: u128,
    /// Reserved for payments that were then refused. The next turn may give it back.
    pub(crate) unused: u128,
    /// The ledger did not reserve this much.
    denied: u128,
    denied_until_ns: u64,
}

impl TopUp {
    pub(crate) fn deny(&mut self, amount: u128, now: &Now) {
        (self.denied, self.denied_until_ns) = (amount, now.moment.ns.saturating_add(WAIT_NS));
    }

    pub(crate) fn forgive(&mut self) {
        self.denied_until_ns = 0;
    }

    pub(crate) fn is_futile(&self, amount: u128, now: &Now) -> bool {
        now.moment.ns < self.denied_until_ns && amount >= self.denied
    }
}

impl Allowance {
    /// Whether a turn is likely to make room for payments of this sum in time.
    pub(crate) fn can_top_up(&self, sum: u128, now: &Now) -> bool {
        let saved = &self.saved;
        let room = match self.room(now) {
            Err(Refusal::Lapsed) => return false,
            room => room.unwrap_or(0),
        };
        let is_slow = self.failures > 0
            || saved
                .turn
                .as_ref()
                .is_some_and(|turn| turn.since.until(now.moment) >= WAIT_NS);
        !saved.is_closing
            && !saved.is_superseded
            && !is_slow
            && !self.top_up.is_futile(sum, now)
            && (self.owed().saturating_add(room) < saved.terms.amount_max
                || saved.funds.credit() > 0)
    }
}
