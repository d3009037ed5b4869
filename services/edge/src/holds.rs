//! The open holds of one allowance.
//!
//! A hold is answered from memory and written a moment later, so a crash can lose some. Their sum never exceeds the *slack*, which is
//! on disk. After a restart, that much stays set aside until the longest of them has expired.

use std::collections::{HashMap, VecDeque};

use farthing_ledger::{AccountId, TransferId};
use serde::{Deserialize, Serialize};

use crate::allowance::Allowance;
use crate::call::Call;
use crate::clock::{Moment, NS_PER_S, Now};
use crate::funds::Split;

/// The slack is one of this many parts of the reservation.
const SLACK_PARTS: u128 = 4;
/// A reservation is this many times the most that was held at once, so that the slack covers it.
const PEAK_TIMES: u128 = 2 * SLACK_PARTS;

/// A bound on holds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Slack {
    pub(crate) amount: u128,
    pub(crate) timeout_s: u32,
}

#[derive(Debug, Clone, Copy)]
struct Held {
    payee: AccountId,
    amount: u128,
    held_at: u64,
    /// The write that takes it to the disk.
    flush: u64,
    is_in_cash: bool,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Holds {
    open: HashMap<TransferId, Held>,
    pub(crate) sum: u128,
    /// The sums of the holds of each write that may not have ended.
    unwritten: VecDeque<(u64, u128)>,
    /// What the disk is sure to allow.
    pub(crate) slack: Slack,
    /// The largest sum and timeout since the last turn.
    peak: Slack,
    /// When [`crate::allowance::Saved::lost`] began to count.
    pub(crate) restarted: Moment,
}

impl Holds {
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// The least reservation for holds like the recent ones.
    pub(crate) fn wanted(&self) -> u128 {
        self.peak.amount.saturating_mul(PEAK_TIMES)
    }
}

impl Allowance {
    /// Adds a hold that goes to the disk with `flush`. Returns whether it may be answered before that.
    pub(crate) fn hold(&mut self, call: &Call, flush: u64, flushed: u64) -> bool {
        let (payee, amount) = (call.transfer.credit_account_id, call.transfer.amount);
        let held = Held {
            payee,
            amount,
            held_at: call.held_at,
            flush,
            is_in_cash: !self.saved.funds.is_on_credit(payee, call.held_at),
        };
        self.in_cash += if held.is_in_cash { amount } else { 0 };
        self.earn(1);
        let holds = &mut self.holds;
        holds.open.insert(call.transfer.id, held);
        holds.sum += amount;
        holds.peak.amount = holds.peak.amount.max(holds.sum);
        holds.peak.timeout_s = holds.peak.timeout_s.max(call.timeout_s);
        match holds.unwritten.back_mut() {
            Some((last, sum)) if *last == flush => *sum += amount,
            _ => holds.unwritten.push_back((flush, amount)),
        }
        holds.unwritten.retain(|(flush, _)| *flush > flushed);
        let unwritten: u128 = holds.unwritten.iter().map(|(_, sum)| sum).sum();
        unwritten <= holds.slack.amount && call.timeout_s <= holds.slack.timeout_s
    }

    /// Removes a hold, and returns its amount. 0 if it is not open.
    pub(crate) fn end_hold(&mut self, id: TransferId) -> u128 {
        let holds = &mut self.holds;
        let Some(held) = holds.open.remove(&id) else {
            return 0;
        };
        holds.sum -= held.amount;
        if let Some((_, sum)) = holds.unwritten.iter_mut().find(|it| it.0 == held.flush) {
            *sum -= held.amount;
        }
        self.in_cash -= if held.is_in_cash { held.amount } else { 0 };
        held.amount
    }

    /// Takes up to the estimate of a lost hold from what is set aside.
    pub(crate) fn find_lost(&mut self, estimate: u128) -> u128 {
        let found = estimate.min(self.saved.lost.amount);
        self.saved.lost.amount -= found;
        found
    }

    /// After a restart.
    pub(crate) fn set_aside(&mut self, now: &Now) {
        let (slack, lost) = (std::mem::take(&mut self.saved.slack), &mut self.saved.lost);
        lost.amount = lost.amount.saturating_add(slack.amount);
        lost.timeout_s = lost.timeout_s.max(slack.timeout_s);
        self.holds.restarted = now.moment;
    }

    pub(crate) fn release_lost(&mut self, now: &Now) {
        let timeout_ns = u64::from(self.saved.lost.timeout_s) * NS_PER_S;
        if self.holds.restarted.until(now.moment) > timeout_ns {
            self.saved.lost = Slack::default();
        }
    }

    /// Chooses the slack that a turn writes. Every hold so far must be written with it or before.
    pub(crate) fn plan_slack(&mut self, reserved: u128) {
        let holds = &mut self.holds;
        let peak = std::mem::take(&mut holds.peak);
        holds.peak.amount = holds.sum;
        self.saved.slack = Slack {
            amount: if peak.timeout_s > 0 {
                reserved / SLACK_PARTS
            } else {
                0
            },
            timeout_s: peak.timeout_s,
        };
        holds.slack = Slack {
            amount: holds.slack.amount.min(self.saved.slack.amount),
            timeout_s: holds.slack.timeout_s.min(peak.timeout_s),
        };
    }

    /// ns since 1970. The clock may have been set back since.
    pub(crate) fn latest_use(&self) -> u64 {
        let held = self.holds.open.values().map(|held| held.held_at);
        let paid = self
            .unsettled
            .iter()
            .map(|it| it.used_at.unwrap_or(it.decided_at));
        held.chain(paid).max().unwrap_or(0)
    }

    /// Sorts the holds by what may pay them now.
    pub(crate) fn split_holds(&mut self) -> Split {
        let mut split = Split::default();
        for held in self.holds.open.values_mut() {
            held.is_in_cash = !self.saved.funds.is_on_credit(held.payee, held.held_at);
            match held.is_in_cash {
                true => split.in_cash += held.amount,
                false => split.on_credit += held.amount,
            }
        }
        split
    }
}
