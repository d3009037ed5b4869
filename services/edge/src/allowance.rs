//! One allowance: what is reserved, what was accepted on it, and when it is its turn.
//!
//! What was accepted and is not settled never exceeds what is reserved. A turn may fail, and then the old reservation stands, or be
//! applied, and then the new one does; so while one is under way, what is accepted must fit both.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use farthing_ledger::Transfer;
use farthing_ledger::edge::Directive;
use serde::{Deserialize, Serialize};

use crate::accepted::Accepted;
use crate::answer::Refusal;
use crate::caps::Referral;
use crate::clock::{Moment, NS_PER_S, Now};
use crate::demand::Demand;
use crate::note::Note;
use crate::suspense::Obstacle;
use crate::turn::{Items, Kind, NET_PAYMENTS_MAX, PAYMENTS_MAX, Place, Turn, count};
use crate::unpaid::Entry;
use crate::window::Window;
use farthing_client::edge::{AllowanceId, Terms, is_keyed_id};

/// Shortest pause between two turns of one allowance, unless one is asked for.
pub(crate) const PAUSE_NS: u64 = 100_000_000;
/// Longest pause after failures.
const PAUSE_MAX_NS: u64 = 10 * NS_PER_S;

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
    /// Of these, what was accepted on top when it had lapsed.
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
            self.unsettled_sum += accepted.transfer.amount;
            // What was accepted after it had lapsed is not told apart any more.
            self.offline = self.saved.terms.offline_max;
            self.unsettled.push_back(accepted);
        }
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
        let mut room = limit.unwrap_or(0).saturating_sub(self.unsettled_sum);
        if !self.possible().all(|it| it.is_valid(now)) {
            let is_kept = |it: Reservation| {
                let until = u64::from(it.valid_s) + u64::from(it.grace_s) * 3 / 4;
                it.since.until(now.moment) < until * NS_PER_S
            };
            let most = saved.terms.offline_max;
            if most == 0 || !self.possible().all(is_kept) {
                return Err(Refusal::Lapsed);
            }
            room = room.min(most.saturating_sub(self.offline));
        }
        Ok(room)
    }

    /// Whether nothing is reserved and nothing waits, and nothing will.
    pub(crate) fn is_over(&self) -> bool {
        let has_ended = self.saved.is_closed || self.saved.is_superseded;
        has_ended && self.saved.reservation.is_none() && self.unsettled.is_empty()
    }

    /// What is reserved and not spent, and cannot be before the ledger is reached again.
    pub(crate) fn stranded(&self, now: &Now) -> u128 {
        let reserved = self.saved.reservation.map_or(0, |it| it.amount);
        if self.valid_for_s(now) == 0 {
            reserved.saturating_sub(self.unsettled_sum)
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
        match self.room(now) {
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
        self.unsettled_sum += accepted.transfer.amount;
        self.spent.1 = self.spent.1.saturating_add(accepted.transfer.amount);
        self.count(&accepted.transfer, accepted.decided_at);
        self.saved.counted_through = accepted.sequence;
        self.saved.accepted_count += 1;
        self.unsettled.push_back(accepted);
    }

    /// A payment of so much was refused here for want of funds.
    pub(crate) fn was_short(&mut self, amount: u128, now: &Now) {
        if amount <= self.saved.terms.amount_max && !self.top_up.is_futile(amount, now) {
            self.short = Some(self.short.unwrap_or(0).max(amount));
        }
    }

    /// Whether most of what is reserved is spent.
    fn is_low(&self) -> bool {
        let reserved = self.saved.reservation.map_or(0, |it| it.amount);
        let left = reserved.saturating_sub(self.unsettled_sum);
        left < reserved / 4 && !self.unsettled.is_empty()
    }

    /// Whether it wants a turn before anything is old.
    pub(crate) fn hurries(&self) -> bool {
        self.is_asked || self.short.is_some() || self.is_low()
    }

    /// Whether there is something to tell the ledger.
    pub(crate) fn is_due(&self, now: &Now, settle_every: Duration) -> bool {
        if self.is_on_its_way || now.moment.ns < self.not_before {
            return false;
        }
        let has_payments = !self.unsettled.is_empty();
        if self.saved.turn.is_some() || self.is_asked || self.saved.is_closing {
            return true;
        }
        if self.saved.is_superseded {
            return has_payments || self.saved.reservation.is_some();
        }
        let Some(reservation) = &self.saved.reservation else {
            return has_payments || self.short.is_some() || self.saved.terms.amount_min > 0;
        };
        let valid_ns = u64::from(reservation.valid_s) * NS_PER_S;
        let is_old = |accepted: &Accepted| {
            let age = now.unix_ns.abs_diff(accepted.decided_at);
            u128::from(age) >= settle_every.as_nanos()
        };
        reservation.since.until(now.moment) >= valid_ns / 2
            || self.unsettled.front().is_some_and(is_old)
            || self.hurries()
            || self.saved.is_paused
    }

    /// Begins a turn, or takes up the one that was begun; `None` when there is nothing to do.
    pub(crate) fn begin(&mut self, now: &Now, base: u128) -> Option<&Turn> {
        self.is_on_its_way = true;
        self.is_asked = false;
        if self.saved.turn.is_none() {
            self.saved.turn = self.plan(now, base);
        }
        if self.saved.turn.is_none() {
            self.is_on_its_way = false;
        }
        self.saved.turn.as_ref()
    }

    fn plan(&mut self, now: &Now, base: u128) -> Option<Turn> {
        let (since, spent) = std::mem::replace(&mut self.spent, (now.moment, 0));
        let elapsed = Duration::from_nanos(since.until(now.moment));
        self.saved.demand.note(spent, elapsed, &self.saved.terms);
        let terms = &self.saved.terms;
        let held = self.saved.reservation.map_or(0, |it| it.amount);
        let lacking = self.short.take().unwrap_or(0).max(self.top_up.waiting);
        let has_reservation = self.saved.reservation.is_some();
        self.saved.is_paused &= has_reservation || !self.unsettled.is_empty();
        // Suspense holds are never netted.
        let most = if self.saved.obstacles.is_empty() {
            usize::MAX
        } else {
            PAYMENTS_MAX
        };
        // Each payment that is refused costs a turn. With all others in the next one again, whoever makes many of them could keep every
        // turn from being applied until the ledger gives back what is reserved.
        let sound = self.sound.take().filter(|_| has_reservation);
        let waiting = self.unsettled.iter().take(sound.unwrap_or(most).min(most));
        let has_keyed = terms.net
            && waiting
                .clone()
                .take(NET_PAYMENTS_MAX)
                .any(|accepted| is_keyed_id(accepted.transfer.id));
        let count = count(terms.net && has_reservation && !has_keyed, waiting);
        let settled = self.unsettled.iter().take(count);
        let sum: u128 = settled.map(|accepted| accepted.transfer.amount).sum();
        // Accepted, and too much for one turn: the next reservation must hold it.
        let rest = self.unsettled_sum - sum;
        let kind = if !has_reservation && (count > 0 || self.saved.is_superseded) {
            Kind::Late
        } else if self.saved.is_superseded {
            Kind::Leave
        } else if self.saved.is_closing && rest == 0 {
            Kind::Close
        } else {
            Kind::Renew
        };
        let wanted = match kind {
            Kind::Late | Kind::Close => 0,
            // What was accepted stays covered, whoever has the record.
            Kind::Leave => rest,
            Kind::Renew if self.saved.is_closing || self.saved.is_paused => rest,
            Kind::Renew => self
                .saved
                .demand
                .wanted(lacking, terms)
                .max(rest.saturating_add(lacking).min(terms.amount_max))
                .max(rest),
        };
        let has_work = match kind {
            Kind::Late => count > 0,
            Kind::Leave => true,
            Kind::Close => !self.saved.is_closed,
            Kind::Renew => wanted > 0 || has_reservation || count > 0,
        };
        let left = held.saturating_sub(sum);
        let kept = left
            .saturating_sub(std::mem::take(&mut self.top_up.unused))
            .max(rest)
            .max(terms.amount_min.min(left));
        if !has_work {
            return None;
        }
        Some(Turn {
            base,
            kind,
            count,
            sum,
            wanted,
            floor: wanted.min(kept),
            since: now.moment,
            terms: terms.clone(),
            has_keyed,
            needed: rest.saturating_add(self.top_up.waiting).min(wanted),
            is_paused: self.saved.is_paused,
        })
    }

    pub(crate) fn place<'a>(&'a self, edge: &'a str, code: u16) -> Place<'a> {
        Place {
            edge,
            id: self.id,
            versions: &self.saved.versions,
            notes: &self.notes,
            obstacles: &self.saved.obstacles,
            reservation: self.saved.reservation.map(|it| it.transfer),
            is_limited: self.saved.is_limited,
            code,
        }
    }

    /// What the turn sends.
    pub(crate) fn items(&self, edge: &str, code: u16) -> Items {
        let Some(turn) = &self.saved.turn else {
            return Items::default();
        };
        let place = self.place(edge, code);
        Items {
            records: turn.records(&place, self.unsettled.iter()),
            transfers: turn.transfers(&place, self.unsettled.iter()).0,
        }
    }

    /// What precedes those items.
    pub(crate) fn directives(&self) -> Vec<Directive> {
        let Some(turn) = &self.saved.turn else {
            return Vec::new();
        };
        let details = self
            .unsettled
            .iter()
            .take(turn.count)
            .enumerate()
            .filter_map(|(at, accepted)| {
                let id = match turn.suspends(&self.saved.obstacles, accepted) {
                    Some(_) => turn.fresh_id(at),
                    None if turn.nets() => return None,
                    None => accepted.sent().id,
                };
                accepted.directive(
                    id,
                    self.details
                        .get(&accepted.sequence)
                        .map_or(&[], Vec::as_slice),
                )
            });
        let settlement = Directive::Settlement {
            floor: turn.floor.max(turn.terms.amount_min),
            needed: turn.needed,
        };
        std::iter::once(settlement).chain(details).collect()
    }

    /// No answer came: the same turn is sent again, later each time.
    pub(crate) fn unanswered(&mut self, now: &Now) {
        self.is_on_its_way = false;
        self.failures = self.failures.saturating_add(1);
        let pause = PAUSE_NS << self.failures.min(16);
        self.not_before = now.moment.ns.saturating_add(pause.min(PAUSE_MAX_NS));
    }
}
