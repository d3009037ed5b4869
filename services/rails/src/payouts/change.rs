//! What is changed after a failure, so that the next attempt is another one: of the ways in [`heal`](super::heal) the best that is
//! possible at this moment.

use super::chooser::INDEFINITELY;
use super::circumstances::Circumstances;
use super::heal::{Adjustment, pause};
use super::lessons::Lessons;
use super::state::{Attempt, Note, Phase, Workflow};
use super::steps::{ATTEMPTS_MAX, Money, PARTS_MAX, SECOND_NS};
use crate::adapter::Now;
use crate::failure::{Class, Failure};

/// Rails that one payment leaves out, at most.
const AVOIDED_MAX: usize = 8;
/// Without any rail that takes an order, the pauses double up to the ninth: four minutes.
const IN_VAIN_MAX: u32 = 9;
/// After so many refusals for good it is believed.
const PERMANENT_MAX: usize = 2;
/// So many orders are kept for other rails when one keeps failing.
const ATTEMPTS_KEPT: u32 = 3;
/// After so many orders that a bank refused for lack of funds, the rest are spread over the time to the deadline.
const QUICK_ATTEMPTS_MAX: u32 = 4;
const MINUTE_NS: u64 = 60 * SECOND_NS;

impl Workflow {
    /// There was no rail to send it to, or its account does not hold enough.
    pub fn blocked(
        &mut self,
        rail: &str,
        failure: &Failure,
        around: &Circumstances,
        lessons: &Lessons,
        now: Now,
    ) -> Money {
        // No rail is left. The last rejection says more about why than another note would.
        if rail.is_empty()
            && failure.class == Class::Permanent
            && let Some(note) = self.history.last_mut()
            && self.avoid.contains(&(note.rail.clone(), INDEFINITELY))
        {
            note.then = Adjustment::Stop;
            self.phase = Phase::Failed {
                at: now,
                seen: false,
            };
            return Money::GiveBack(None);
        }
        self.avoid(rail, failure, now);
        self.changed(None, rail, failure, around, lessons, now)
    }

    /// The order is dead. Something changes, and it is tried again; or it ends.
    pub(super) fn heal(
        &mut self,
        attempt: Option<Attempt>,
        failure: &Failure,
        around: &Circumstances,
        lessons: &Lessons,
        now: Now,
    ) -> Money {
        let rail = attempt
            .as_ref()
            .map_or(String::new(), |attempt| attempt.rail.clone());
        self.changed(attempt, &rail, failure, around, lessons, now)
    }

    fn changed(
        &mut self,
        attempt: Option<Attempt>,
        rail: &str,
        failure: &Failure,
        around: &Circumstances,
        lessons: &Lessons,
        now: Now,
    ) -> Money {
        let ranked = lessons.ranked(failure.class, self.id);
        let wait = now.saturating_add(self.pause_ns(failure, now));
        let in_time = |at: Now| at < self.deadline();
        // Who was not given any rail, and is free to take all of them, has no other one.
        let has_rail =
            !rail.is_empty() || matches!(&self.phase, Phase::Ready { rail: Some(_), .. });
        let failures_here = self
            .notes()
            .filter(|note| !rail.is_empty() && note.rail == rail)
            .count();
        let is_worn_out = failures_here > 1 && self.attempts >= ATTEMPTS_MAX - ATTEMPTS_KEPT;
        let may_pass_soon =
            failure.class.may_pass() && !is_worn_out && in_time(wait) && wait - now <= MINUTE_NS;
        let is_better_to_wait = around.is_other_dear && may_pass_soon;
        // Whatever was learned, a payout retries a rail at most once, and soon, while another would take it.
        let has_choice =
            failure.class == Class::LimitExceeded || (may_pass_soon && failures_here == 0);
        let can = |way: &Adjustment| match way {
            Adjustment::Switch => around.has_other_rail && has_rail && !is_better_to_wait,
            Adjustment::Wait if failure.class == Class::Permanent && rail.is_empty() => {
                in_time(wait) && self.count(Class::Permanent) < PERMANENT_MAX
            }
            Adjustment::Wait => in_time(wait),
            Adjustment::Patience | Adjustment::Review | Adjustment::Stop => true,
            Adjustment::NextWindow => around.opens_at.is_some_and(in_time),
            Adjustment::Split => self.parts(around) > 1,
            Adjustment::TopUp => around.can_top_up && !self.has_topped_up(rail, now),
        };
        let is_spent = self.attempts >= ATTEMPTS_MAX || !in_time(now);
        let way = if is_spent || self.is_ended_by(failure) {
            Adjustment::Stop
        } else if !has_choice && ranked.contains(&Adjustment::Switch) && can(&Adjustment::Switch) {
            Adjustment::Switch
        } else {
            // What is left when nothing fits is to wait, as long as there is time.
            let last = if in_time(wait) {
                Adjustment::Wait
            } else {
                Adjustment::Stop
            };
            ranked.into_iter().find(can).unwrap_or(last)
        };
        self.history.push(Note::new(now, rail, failure, way));
        let released = |attempt: Option<Attempt>| attempt.map_or(Money::Stay, Money::Release);
        let stays = Some(rail.to_owned()).filter(|rail| !rail.is_empty());
        match way {
            Adjustment::Switch => {
                self.avoid(rail, failure, now);
                if is_worn_out {
                    // It gets a last chance, in case the other rail has no funds.
                    self.avoid_until(rail, now + (self.deadline() - now) / 4 * 3, now);
                }
                self.phase = Phase::Ready {
                    at: now,
                    rail: None,
                };
                released(attempt)
            }
            Adjustment::Wait => {
                // A rail that works and does not want this payment will not want it in a second either.
                if !failure.class.may_pass() {
                    self.avoid(rail, failure, now);
                }
                self.phase = Phase::Ready {
                    at: wait,
                    rail: None,
                };
                released(attempt)
            }
            Adjustment::Patience => {
                self.patience += 1;
                self.phase = Phase::Ready {
                    at: now,
                    rail: stays,
                };
                released(attempt)
            }
            Adjustment::NextWindow => {
                let at = around.opens_at.unwrap_or(wait);
                self.phase = Phase::Ready { at, rail: stays };
                released(attempt)
            }
            Adjustment::TopUp => {
                let at = now.saturating_add(around.top_up_ns);
                self.avoid.retain(|(avoided, _)| avoided != rail);
                self.phase = Phase::Ready { at, rail: stays };
                released(attempt)
            }
            Adjustment::Split => Money::Divide {
                attempt,
                parts: self.parts(around),
            },
            Adjustment::Review => {
                self.phase = Phase::Review;
                released(attempt)
            }
            Adjustment::Stop => {
                self.phase = Phase::Failed {
                    at: now,
                    seen: false,
                };
                Money::GiveBack(attempt)
            }
        }
    }

    /// How long nothing is tried: the longer, the more was in vain, also when no rail took an order at all. Unless a rail has named a time,
    /// at most half of what is left is waited for, so that the last attempt is not given away.
    fn pause_ns(&self, failure: &Failure, now: Now) -> u64 {
        let in_vain = self
            .notes()
            .rev()
            .take_while(|note| note.rail.is_empty())
            .count();
        let tries = u32::try_from(in_vain + 1).map_or(IN_VAIN_MAX, |tries| tries.min(IN_VAIN_MAX));
        let pause = pause(failure, self.attempts.max(tries)).as_nanos();
        let pause = u64::try_from(pause).unwrap_or(u64::MAX);
        if failure.retry_after_ms.is_some() {
            return pause;
        }
        let left = self.deadline().saturating_sub(now);
        let is_unfunded =
            failure.class == Class::InsufficientFunds && self.attempts >= QUICK_ATTEMPTS_MAX;
        let spread = if is_unfunded {
            left >> ATTEMPTS_MAX.saturating_sub(self.attempts)
        } else {
            0
        };
        pause.max(spread).min(left / 2).max(SECOND_NS)
    }

    /// Leaves a rail out for as long as it would be waited for, a minute at least. A permanent rejection is never repeated.
    fn avoid(&mut self, rail: &str, failure: &Failure, now: Now) {
        if rail.is_empty() {
            return;
        }
        let pause = u64::try_from(pause(failure, self.attempts).as_nanos()).unwrap_or(u64::MAX);
        let until = match failure.class {
            Class::Permanent => INDEFINITELY,
            _ => now.saturating_add(pause.max(MINUTE_NS)),
        };
        self.avoid_until(rail, until, now);
    }

    fn avoid_until(&mut self, rail: &str, until: Now, now: Now) {
        self.avoid
            .retain(|(avoided, until)| avoided != rail && *until > now);
        // The one that was left out first gives way.
        let most = self.avoid.len().saturating_sub(AVOIDED_MAX - 1);
        self.avoid.drain(..most);
        self.avoid.push((rail.to_owned(), until));
    }

    /// Payments that it would become: as many as the largest amount that some rail takes asks for. When rails refuse less than they say
    /// they take, two; one refusal may be a mood, and each part costs a fee.
    fn parts(&self, around: &Circumstances) -> u64 {
        let amount = self.payment.amount;
        let parts = match around.amount_max {
            Some(most) if most > 0 && most < amount => amount.div_ceil(most),
            _ if self.count(Class::LimitExceeded) > 0 => 2,
            _ => 1,
        };
        // Parts of parts count as well: a limit for the day refuses the smallest amount too.
        if parts <= PARTS_MAX / self.shares.max(1) && parts <= amount {
            parts
        } else {
            1
        }
    }

    /// What went wrong since it was started, or tried again by hand: then all its ways are open again.
    fn notes(&self) -> impl DoubleEndedIterator<Item = &Note> {
        self.history.iter().filter(|note| note.at >= self.since)
    }

    fn count(&self, class: Class) -> usize {
        self.notes().filter(|note| note.class == class).count()
    }

    /// One top-up an hour for a payment and a rail: when that did not help, more of it will not.
    fn has_topped_up(&self, rail: &str, now: Now) -> bool {
        let since = now.saturating_sub(3_600 * SECOND_NS);
        let mut notes = self.history.iter();
        notes.any(|note| note.then == Adjustment::TopUp && note.rail == rail && note.at >= since)
    }

    /// The last thing that was done differently has led to this.
    pub(super) fn learn(&self, lessons: &mut Lessons, succeeded: bool, now: Now) {
        if let Some(note) = self.history.last() {
            let took_ms = now.saturating_sub(note.at) / 1_000_000;
            lessons.learn(note.class, note.then, succeeded, took_ms);
        }
    }
}
