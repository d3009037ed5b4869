//! One allowance: what is reserved, and what was accepted on it.
//!
//! What was accepted and is not settled never exceeds what is reserved. A turn may fail, and then the old reservation stands, or be
//! applied, and then the new one does; so while one is under way, what is accepted must fit both.

mod turns;

use std::collections::{BTreeMap, VecDeque};

use farthing_ledger::Transfer;
use serde::{Deserialize, Serialize};

use crate::accepted::Accepted;
use crate::answer::Refusal;
use crate::caps::Referral;
use crate::clock::{Moment, NS_PER_S, Now};
use crate::demand::Demand;
use crate::engine::Savings;
use crate::funds::{Funds, Split};
use crate::holds::{Holds, Slack};
use crate::note::Note;
use crate::suspense::Obstacle;
use crate::turn::Turn;
use crate::unpaid::Entry;
use crate::window::Window;
use farthing_client::edge::{AllowanceId, Terms};

/// Shortest pause between two turns of one allowance, unless one is asked for.
pub(crate) const PAUSE_NS: u64 = 100_000_000;

/// Funds that the ledger keeps for this allowance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Reservation {
    /// The pending transfer.
    pub(crate) transfer: u128,
    pub(crate) amount: u128,
    /// Before it was asked for: the ledger counts from later on.
    pub(crate) since: Moment,
    /// As the terms were then. Other ones count from the next reservation on.
    pub(crate) valid_s: u32,
    pub(crate) grace_s: u32,
}

impl Reservation {
    pub(crate) fn is_valid(&self, now: &Now) -> bool {
        self.since.until(now.moment) < u64::from(self.valid_s) * NS_PER_S
    }
}

/// What of an allowance outlives this process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Saved {
    pub(crate) terms: Terms,
    /// Rights to pay out of it name this number; given back and allowed again it has another.
    pub(crate) epoch: u64,
    /// See [`Place::is_limited`].
    pub(crate) is_limited: bool,
    pub(crate) reservation: Option<Reservation>,
    pub(crate) turn: Option<Turn>,
    /// Versions of its records in the ledger, as this edge left them.
    pub(crate) versions: Vec<u64>,
    /// Somebody else has written them: what was accepted is settled, and that is all.
    pub(crate) is_superseded: bool,
    /// What is left is to be given back.
    pub(crate) is_closing: bool,
    /// It was, and the ledger says so.
    pub(crate) is_closed: bool,
    /// Accepted payments up to this one are settled, or were refused.
    pub(crate) settled_through: u64,
    /// Up to this one they are in the windows.
    pub(crate) counted_through: u64,
    pub(crate) windows: Vec<Window>,
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    pub(crate) referrals: VecDeque<Referral>,
    /// The ledger lists it among the account's capped allowances.
    #[serde(default)]
    pub(crate) is_listed: bool,
    /// The ledger refuses to debit the account. The allowance pays nothing until it can reserve again, and keeps its caps.
    #[serde(default)]
    pub(crate) is_paused: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) obstacles: Vec<Obstacle>,
    #[serde(default)]
    pub(crate) funds: Funds,
    /// The most that holds which are not on disk may add up to.
    #[serde(default)]
    pub(crate) slack: Slack,
    /// Set aside for the holds that a crash may have lost.
    #[serde(default)]
    pub(crate) lost: Slack,
    pub(crate) demand: Demand,
    pub(crate) accepted_count: u64,
    pub(crate) settled_count: u64,
}

/// An allowance.
#[derive(Debug, Clone)]
pub(crate) struct Allowance {
    pub(crate) id: AllowanceId,
    pub(crate) saved: Saved,
    /// Accepted and not settled, the oldest first.
    pub(crate) unsettled: VecDeque<Accepted>,
    /// Their notes, by sequence.
    pub(crate) notes: BTreeMap<u64, Note>,
    /// Their encoded keys and metadata, by sequence.
    pub(crate) details: BTreeMap<u64, Vec<u8>>,
    pub(crate) details_bytes: usize,
    /// Payments that the last turn left for the unpaid list.
    pub(crate) unpaid: Vec<Entry>,
    pub(crate) top_up: crate::top_up::TopUp,
    pub(crate) unsettled_sum: u128,
    pub(crate) holds: Holds,
    /// The part of the payments and holds that is not on credit.
    pub(crate) in_cash: u128,
    pub(crate) savings: Savings,
    /// What was accepted on top when it had lapsed.
    pub(crate) offline: u128,
    /// The ledger has refused a payment: so many of the oldest stand before it, and the next turn takes no others.
    pub(crate) sound: Option<usize>,
    /// Somebody was refused for want of so much.
    short: Option<u128>,
    /// Somebody wants it settled.
    pub(crate) is_asked: bool,
    /// It stands among those that want a turn soon.
    pub(crate) is_noted: bool,
    /// A turn is on its way to the ledger.
    pub(crate) is_on_its_way: bool,
    /// No turn before this moment.
    pub(crate) not_before: u64,
    pub(crate) failures: u32,
    /// Since when, and how much, for the demand.
    spent: (Moment, u128),
}

impl Allowance {
    pub(crate) fn new(id: AllowanceId, saved: Saved, now: &Now) -> Self {
        Self {
            id,
            saved,
            unsettled: VecDeque::new(),
            notes: BTreeMap::new(),
            details: BTreeMap::new(),
            details_bytes: 0,
            unpaid: Vec::new(),
            top_up: crate::top_up::TopUp::default(),
            unsettled_sum: 0,
            holds: Holds::default(),
            in_cash: 0,
            savings: Savings::default(),
            offline: 0,
            sound: None,
            short: None,
            is_asked: false,
            is_noted: false,
            is_on_its_way: false,
            not_before: 0,
            failures: 0,
            spent: (now.moment, 0),
        }
    }

    /// After a restart: a payment from this machine's disk. They come in order.
    pub(crate) fn restore(&mut self, accepted: Accepted) {
        if accepted.sequence > self.saved.counted_through {
            self.count(&accepted.transfer, accepted.decided_at);
            self.saved.counted_through = accepted.sequence;
            self.saved.accepted_count += 1;
        }
        if accepted.sequence > self.saved.settled_through {
            // What was accepted after it had lapsed is not told apart any more.
            self.offline = self.saved.terms.offline_max;
            self.add(accepted);
        }
    }

    fn add(&mut self, accepted: Accepted) {
        self.unsettled_sum += accepted.transfer.amount;
        self.in_cash += self.split([&accepted].into_iter()).in_cash;
        self.unsettled.push_back(accepted);
    }

    fn split<'a>(&self, payments: impl Iterator<Item = &'a Accepted>) -> Split {
        let mut split = Split::default();
        for Accepted {
            transfer,
            used_at,
            decided_at,
            ..
        } in payments
        {
            let used_at = used_at.unwrap_or(*decided_at);
            match self
                .saved
                .funds
                .is_on_credit(transfer.credit_account_id, used_at)
            {
                true => split.on_credit += transfer.amount,
                false => split.in_cash += transfer.amount,
            }
        }
        split
    }

    /// Call it after the reservation or the payments have changed.
    pub(crate) fn recount(&mut self) {
        self.in_cash = self.split(self.unsettled.iter()).in_cash + self.split_holds().in_cash;
    }

    /// What calls that have not ended may still cost.
    pub(crate) fn held(&self) -> u128 {
        self.holds.sum.saturating_add(self.saved.lost.amount)
    }

    /// What the reservation must cover.
    pub(crate) fn owed(&self) -> u128 {
        self.unsettled_sum.saturating_add(self.held())
    }

    /// The part of the reservation that a later limit or debt has taken. It pays nothing new.
    fn excess(&self) -> u128 {
        let reserved = self.saved.reservation.map_or(0, |it| it.amount);
        self.saved.funds.excess(reserved, self.saved.is_limited)
    }

    /// The reservation that there is, and the one that a turn under way asks for: nobody knows which of them the ledger has.
    fn possible(&self) -> impl Iterator<Item = Reservation> {
        let asked = self.saved.turn.as_ref().map(|turn| Reservation {
            transfer: turn.base,
            amount: turn.sum.saturating_add(turn.floor),
            since: turn.since,
            valid_s: turn.terms.valid_s,
            grace_s: turn.terms.grace_s,
        });
        self.saved.reservation.into_iter().chain(asked)
    }

    /// How much more may be accepted now.
    pub(crate) fn room(&self, now: &Now) -> Result<u128, Refusal> {
        let saved = &self.saved;
        if saved.reservation.is_none() || saved.is_closing || saved.is_superseded || saved.is_paused
        {
            return Err(Refusal::NoAllowance);
        }
        let limit = self.possible().map(|it| it.amount).min();
        let admitted = limit.unwrap_or(0).saturating_sub(self.excess());
        let mut room = admitted.saturating_sub(self.owed());
        if !self.possible().all(|it| it.is_valid(now)) {
            let is_kept = |it: Reservation| {
                let until = u64::from(it.valid_s) + u64::from(it.grace_s) * 3 / 4;
                it.since.until(now.moment) < until * NS_PER_S
            };
            let most = saved.terms.offline_max;
            if most == 0 || !self.possible().all(is_kept) {
                return Err(Refusal::Lapsed);
            }
            room = room.min(most.saturating_sub(self.offline + self.holds.sum));
        }
        Ok(room)
    }

    /// The same for payments to this one's payee.
    pub(crate) fn room_for(&self, transfer: &Transfer, now: &Now) -> Result<u128, Refusal> {
        let (room, saved) = (self.room(now)?, &self.saved);
        if saved
            .funds
            .is_on_credit(transfer.credit_account_id, now.unix_ns)
        {
            return Ok(room);
        }
        let reserved = saved.reservation.map_or(0, |it| it.amount);
        let asked = saved
            .turn
            .as_ref()
            .and_then(|turn| turn.credit.as_ref()?.cash_bound);
        let cash = reserved.saturating_sub(saved.funds.credit());
        let cash = cash
            .min(asked.unwrap_or(cash))
            .saturating_sub(self.excess());
        Ok(room.min(cash.saturating_sub(self.in_cash)))
    }

    /// Whether nothing is reserved and nothing waits, and nothing will.
    pub(crate) fn is_over(&self) -> bool {
        let has_ended = self.saved.is_closed || self.saved.is_superseded;
        has_ended
            && self.saved.reservation.is_none()
            && self.unsettled.is_empty()
            && self.holds.is_empty()
            && self.held() == 0
    }

    /// What is reserved and not spent, and cannot be before the ledger is reached again.
    pub(crate) fn stranded(&self, now: &Now) -> u128 {
        let reserved = self.saved.reservation.map_or(0, |it| it.amount);
        if self.valid_for_s(now) == 0 {
            reserved.saturating_sub(self.owed())
        } else {
            0
        }
    }

    /// Seconds for which payments are accepted, should the ledger be silent from now on.
    pub(crate) fn valid_for_s(&self, now: &Now) -> u64 {
        let reservation = self.saved.reservation.as_ref();
        reservation.map_or(0, |it| {
            let age = it.since.until(now.moment);
            u64::from(it.valid_s).saturating_sub(age / NS_PER_S)
        })
    }

    /// Why a payment cannot be made out of this allowance.
    pub(crate) fn refusal(&self, transfer: &Transfer, now: &Now) -> Option<Refusal> {
        let terms = &self.saved.terms;
        if !self.takes_code(transfer.code) {
            return Some(Refusal::CodeNotAllowed);
        }
        if terms.payment_max.is_some_and(|most| transfer.amount > most) {
            return Some(Refusal::PaymentTooLarge);
        }
        if self.is_over_cap(transfer, now) {
            return Some(Refusal::OverCap);
        }
        match self.room_for(transfer, now) {
            Err(refusal) => Some(refusal),
            Ok(room) if transfer.amount > room => Some(Refusal::Exhausted),
            Ok(_) => None,
        }
    }

    /// Of several that can pay, the lowest goes first: by priority, then by what lapses first, then by age.
    pub(crate) fn rank(&self) -> (u32, u64, u128) {
        let reservation = self.saved.reservation.as_ref();
        let (lapses, transfer) = reservation.map_or((0, 0), |it| {
            let valid = u64::from(it.valid_s) * NS_PER_S;
            (it.since.ns.saturating_add(valid), it.transfer)
        });
        (self.saved.terms.priority, lapses, transfer)
    }

    pub(crate) fn accept(&mut self, accepted: Accepted, now: &Now) {
        if !self.possible().all(|it| it.is_valid(now)) {
            self.offline += accepted.transfer.amount;
        }
        self.spent.1 = self.spent.1.saturating_add(accepted.transfer.amount);
        self.count(&accepted.transfer, accepted.decided_at);
        self.saved.counted_through = accepted.sequence;
        self.saved.accepted_count += 1;
        self.add(accepted);
    }

    /// A payment of so much was refused here for want of funds.
    pub(crate) fn was_short(&mut self, amount: u128, now: &Now) {
        if amount <= self.saved.terms.amount_max && !self.top_up.is_futile(amount, now) {
            self.short = Some(self.short.unwrap_or(0).max(amount));
        }
    }
}
