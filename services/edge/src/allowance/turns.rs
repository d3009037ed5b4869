//! When an allowance has a turn, and what that turn asks for.

use std::time::Duration;

use farthing_ledger::edge::Directive;

use super::{Allowance, PAUSE_NS};
use crate::accepted::Accepted;
use crate::clock::{NS_PER_S, Now};
use crate::engine::TURN_PAYMENTS;
use crate::turn::{Items, Kind, NET_PAYMENTS_MAX, PAYMENTS_MAX, Place, Turn, count};

/// An idle allowance without a minimum keeps one of this many parts of its maximum.
const STANDBY_PARTS: u128 = 10;
/// Longest pause after failures.
const PAUSE_MAX_NS: u64 = 10 * NS_PER_S;

impl Allowance {
    /// Whether most of what is reserved is spent.
    fn is_low(&self) -> bool {
        let reserved = self.saved.reservation.map_or(0, |it| it.amount);
        let left = reserved.saturating_sub(self.owed());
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
        if self.saved.turn.is_some() || self.is_asked {
            return true;
        }
        let saved = &self.saved;
        let is_ending = saved.is_closing || saved.is_superseded;
        let Some(reservation) = &saved.reservation else {
            let wants_funds = self.short.is_some() || saved.terms.amount_min > 0 || self.is_lease();
            return has_payments
                || (saved.is_closing && !saved.is_closed)
                || self.is_over()
                || (!is_ending && wants_funds);
        };
        let valid_ns = u64::from(reservation.valid_s) * NS_PER_S;
        let waits = match self.is_lease() && self.unsettled.len() < TURN_PAYMENTS as usize {
            true => settle_every * TURN_PAYMENTS,
            false => settle_every,
        };
        let is_old = |accepted: &Accepted| {
            let age = now.unix_ns.abs_diff(accepted.decided_at);
            u128::from(age) >= waits.as_nanos()
        };
        let is_stopped = is_ending || saved.is_paused;
        reservation.since.until(now.moment) >= valid_ns / 2
            || self.unsettled.front().is_some_and(is_old)
            || (is_stopped && self.held() == 0)
            || (!is_stopped && self.hurries())
    }

    /// Begins a turn, or takes up the one that was begun; `None` when there is nothing to do.
    pub(crate) fn begin(&mut self, now: &Now, base: u128, has_credit: bool) -> Option<&Turn> {
        self.is_on_its_way = true;
        self.is_asked = false;
        if self.saved.turn.is_none() {
            self.saved.turn = self.plan(now, base, has_credit);
        }
        if self.saved.turn.is_none() {
            self.is_on_its_way = false;
        }
        self.saved.turn.as_ref()
    }

    fn plan(&mut self, now: &Now, base: u128, has_credit: bool) -> Option<Turn> {
        self.pay_for_turn();
        self.release_lost(now);
        let held = self.saved.reservation.map_or(0, |it| it.amount);
        let free = held.saturating_sub(self.unsettled_sum + self.holds.sum);
        self.saved.lost.amount = self.saved.lost.amount.min(free);
        let for_holds = self.holds.wanted();
        self.plan_slack(held);
        self.recount();
        if self.in_cash == self.owed() || self.saved.funds.credit() == 0 {
            self.saved.funds.change_terms();
            self.recount();
        }
        let mut running = self.split_holds();
        match self.saved.funds.credit() {
            0 => running.in_cash += self.saved.lost.amount,
            _ => running.on_credit += self.saved.lost.amount,
        }
        let (since, spent) = std::mem::replace(&mut self.spent, (now.moment, 0));
        let elapsed = Duration::from_nanos(since.until(now.moment));
        self.saved.demand.note(spent, elapsed, &self.saved.terms);
        let (excess, mut terms) = (self.excess(), self.saved.terms.clone());
        if excess > 0 {
            // The ledger would let the minimum keep what is reserved.
            terms.amount_min = 0;
        }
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
                .any(Accepted::has_key);
        let count = count(
            terms.net && has_reservation && !has_keyed,
            waiting,
            &self.details,
        );
        let settled = self.unsettled.iter().take(count);
        let sum: u128 = settled.map(|accepted| accepted.transfer.amount).sum();
        // The next reservation must cover the holds, and what is too much for one turn.
        let rest = self.owed() - sum;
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
                .wanted(lacking, &terms)
                .max(
                    rest.saturating_add(lacking)
                        .max(for_holds)
                        .min(terms.amount_max),
                )
                .max(if terms.has_standby {
                    terms.amount_max / STANDBY_PARTS
                } else {
                    0
                })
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
            .saturating_sub(std::mem::take(&mut self.top_up.unused).max(excess))
            .max(rest)
            .max(terms.amount_min.min(left));
        if !has_work {
            return None;
        }
        let paid = self.split(self.unsettled.iter().take(count));
        let mut unpaid = self.split(self.unsettled.iter().skip(count));
        unpaid.on_credit += running.on_credit;
        unpaid.in_cash += running.in_cash;
        let mut floor = wanted.min(kept);
        let credit =
            (self.saved.funds).plan([paid, unpaid], [left, wanted], &mut floor, now.unix_ns);
        Some(Turn {
            credit: has_credit.then_some(credit),
            base,
            kind,
            count,
            sum,
            wanted,
            floor,
            since: now.moment,
            terms,
            has_keyed,
            needed: rest.saturating_add(self.top_up.waiting).min(wanted),
            is_paused: self.saved.is_paused,
        })
    }

    pub(crate) fn place<'a>(&'a self, edge: &'a str, code: u16) -> Place<'a> {
        Place {
            edge,
            id: self.id,
            details: &self.details,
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
            is_chain: turn.kind != Kind::Late,
        }
    }

    /// What precedes those items.
    pub(crate) fn directives(&self, now: &Now) -> Vec<Directive> {
        let Some(turn) = &self.saved.turn else {
            return Vec::new();
        };
        let details = self
            .unsettled
            .iter()
            .take(turn.count)
            .enumerate()
            .filter_map(|(at, accepted)| {
                let details = self.details.get(&accepted.sequence);
                let details = details.map_or(&[][..], Vec::as_slice);
                match turn.suspends(&self.saved.obstacles, accepted) {
                    Some(_) => accepted.directive(turn.fresh_id(at), details),
                    None if turn.nets() => None,
                    None => accepted.booking(details, now.unix_ns).1,
                }
            });
        let credit = turn.credit.as_ref();
        let credit = credit.map(|plan| Directive::Credit(self.saved.funds.directive(plan)));
        let settlement = Directive::Settlement {
            floor: turn.floor.max(turn.terms.amount_min),
            needed: turn.needed,
        };
        std::iter::once(settlement)
            .chain(credit)
            .chain(details)
            .collect()
    }

    /// No answer came: the same turn is sent again, later each time.
    pub(crate) fn unanswered(&mut self, now: &Now) {
        self.is_on_its_way = false;
        self.failures = self.failures.saturating_add(1);
        let pause = PAUSE_NS << self.failures.min(16);
        self.not_before = now.moment.ns.saturating_add(pause.min(PAUSE_MAX_NS));
    }
}
