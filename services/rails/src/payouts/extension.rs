//! Extends the deadline of a payout that is not urgent, when a bank's calendar has used up its time.
//!
//! An extension moves `since`, as a retry does, so that workers of every release see the same deadline.

use super::payout::Payout;
use super::steps::SECOND_NS;
use crate::adapter::Now;

const DAY_NS: u64 = 86_400 * SECOND_NS;
/// Covers a weekend between two holidays, and a day each for a move and its statement.
const EXTENDED_S_MAX: u64 = 7 * 86_400;

impl Payout {
    pub(super) fn created_at(&self) -> Now {
        match self.safety.created {
            0 => self.workflow.since,
            created => created,
        }
    }

    /// Moves the deadline to a day from now, as far as that is allowed. Returns whether there is time left.
    pub(crate) fn extend(&mut self, now: Now) -> bool {
        let deadline = self.workflow.deadline();
        let wanted_s = (now + DAY_NS).saturating_sub(deadline) / SECOND_NS;
        let more_s = wanted_s.min(EXTENDED_S_MAX.saturating_sub(self.safety.extended_s));
        // The treasury plans a failed move again, from newer balances.
        if self.workflow.payment.may_settle_late()
            && !self.is_move()
            && now < deadline + more_s * SECOND_NS
        {
            self.safety.created = self.created_at();
            self.safety.extended_s += more_s;
            self.workflow.since += more_s * SECOND_NS;
        }
        now < self.workflow.deadline()
    }

    /// An order that was sent to settle after the deadline may also be refused after it, and the payout still needs another rail.
    /// Returns whether there is time left.
    pub(super) fn extend_if_sent_late(&mut self, settles_at: Now, now: Now) -> bool {
        let deadline = self.workflow.deadline();
        now < deadline
            || (deadline < settles_at
                && now < settles_at.saturating_add(DAY_NS)
                && self.extend(now))
    }
}
