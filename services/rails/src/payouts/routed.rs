//! The router as a chooser: what a worker asks, in the router's words.

mod eligible;
mod preview;
mod waits;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};

pub(crate) use self::preview::Quote;
use super::chooser::{Chooser, INDEFINITELY, Limits};
use super::circumstances::{Choice, Circumstances};
use super::payment::Payment;
use super::routing::Routing;
use crate::adapter::{Now, Standing};
use crate::failure::{Class, Failure};
use crate::iso20022::Profile;
use crate::reasons::Rejections;
use crate::registry::{Rail, Registry};
use crate::route::{self, Outcome, Preference, Priority, RailIndex, RailSet, Router};

const MS_NS: u64 = 1_000_000;
/// An order of which nothing is heard for ten minutes is no longer counted as under way: another worker may have seen its end.
const UNDER_WAY_NS: u64 = 600_000 * MS_NS;
/// With so much time left or less, a payment may be lost with the attempt.
const ENDING_NS: u64 = 600_000 * MS_NS;

/// What a payment is worth to us, and how long a rail may take.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Worth {
    /// What is earned with a payment that arrives, in hundredths of a percent of its amount...
    pub margin_bps: u32,
    /// ...and this much at least, in minor units.
    pub margin_min: u64,
    /// What a failed attempt costs beside its fee, in minor units.
    pub retry_cost: u64,
    /// What a minute costs that a payment waits, in minor units: for so much less in fees it waits for a cheaper rail to come back.
    pub minute_cost: u64,
    /// How long an answer is waited for at first, in ms, before the rail's own latency is known.
    pub timeout_ms: u32,
}

impl Default for Worth {
    fn default() -> Self {
        Worth {
            margin_bps: 100,
            margin_min: 50,
            retry_cost: 10,
            minute_cost: 5,
            timeout_ms: 10_000,
        }
    }
}

impl Worth {
    /// What an attempt risks, in minor units, with so many ns left. A payment that fails is tried again, so that it is not lost with the
    /// attempt: with much time left a failure costs little, and a dearer rail is not worth its fee for being a little safer. Towards the end
    /// all is at stake.
    #[must_use]
    pub fn at_stake(self, amount: u64, left: u64) -> u64 {
        let margin = u128::from(amount) * u128::from(self.margin_bps) / 10_000;
        let value = margin.max(self.margin_min.into());
        let value =
            value * u128::from(ENDING_NS) / u128::from(left.clamp(ENDING_NS, 32 * ENDING_NS));
        u64::try_from(value).unwrap_or(u64::MAX).max(1)
    }
}

/// Chooses the cheapest rail, or by another [`Preference`].
#[derive(Debug)]
pub struct Routed {
    registry: Registry,
    /// The profile of each rail, by name.
    profiles: BTreeMap<String, Profile>,
    rejections: BTreeMap<String, Rejections>,
    preference: Preference,
    router: Mutex<Router>,
    worth: Worth,
    /// When orders were given to each rail, the oldest first.
    under_way: Mutex<BTreeMap<RailIndex, VecDeque<Now>>>,
}

impl Routed {
    /// A chooser among the rails of a registry.
    #[must_use]
    pub fn new(registry: Registry, router: Router, worth: Worth) -> Self {
        Routed {
            profiles: registry
                .rails
                .iter()
                .map(|rail| (rail.name.clone(), Profile::of_rail(rail)))
                .collect(),
            // `Router::new` has refused invalid ones.
            rejections: registry
                .rails
                .iter()
                .map(|rail| {
                    (
                        rail.name.clone(),
                        Rejections::of_rail(rail).unwrap_or_default(),
                    )
                })
                .collect(),
            preference: router.preference(),
            registry,
            router: Mutex::new(router),
            worth,
            under_way: Mutex::default(),
        }
    }

    /// The same with another ranking of rails.
    #[must_use]
    pub fn preferring(self, preference: Preference) -> Self {
        self.router().prefer(preference);
        Self { preference, ..self }
    }

    /// The router, to look at or to keep what it has learned.
    pub fn router(&self) -> MutexGuard<'_, Router> {
        // It is whole between its calls.
        self.router.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn under_way(&self) -> MutexGuard<'_, BTreeMap<RailIndex, VecDeque<Now>>> {
        self.under_way
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Gives places at rails back that were taken by orders of unknown fate.
    fn forget_old(&self, router: &mut Router, now: Now) {
        for (rail, begun) in self.under_way().iter_mut() {
            while begun
                .front()
                .is_some_and(|at| at.saturating_add(UNDER_WAY_NS) < now)
            {
                begun.pop_front();
                router.forget(*rail);
            }
        }
    }

    /// What the router is asked about a payment.
    #[must_use]
    pub fn question(&self, payment: &Payment, limits: Limits<'_>, now: Now) -> route::Payment {
        let router = self.router();
        let reaches = |rail: &Rail| {
            // A preview has no payee.
            payment.creditor.account.is_empty()
                || (rail.adapter.reaches(&payment.creditor)
                    && self.refusal(rail, payment).is_none())
        };
        let takes = |rail: &Rail| rail.currencies.contains_key(&payment.currency);
        // Where none reaches the payee, or one rail was asked for, that rail says so itself.
        let mut rails = self.registry.rails.iter().filter(|it| !it.only_if_named);
        let has_way = limits.stay.is_none() && rails.any(|rail| takes(rail) && reaches(rail));
        let is_eligible =
            |rail: &Rail| eligible::is_permitted(rail, limits) && (!has_way || reaches(rail));

        let tried = self.registry.rails.iter().filter(|rail| {
            let is_avoided = limits
                .avoid
                .iter()
                .any(|(name, until)| *name == rail.name && *until > now);
            is_avoided || !is_eligible(rail)
        });
        let tried = tried.filter_map(|rail| router.rail(&rail.name));
        let mut question = route::Payment {
            currency: payment.currency,
            amount: payment.amount,
            value: self
                .worth
                .at_stake(payment.amount, limits.deadline.saturating_sub(now)),
            retry_cost: self.worth.retry_cost,
            now,
            deadline: Some(limits.deadline),
            // Its delay is a share of the whole value, not of what is at stake.
            priority: Priority::High,
            tried: tried.fold(RailSet::default(), RailSet::with),
        };
        let allowed_ns = u64::from(payment.deadline_s) * 1_000 * MS_NS;
        let mut candidates = self.registry.rails.iter().filter(|rail| is_eligible(rail));
        if !candidates.any(|rail| waits::may_recover_in_time(rail, payment, limits, now)) {
            question.deadline = router.settlement_deadline(&question, allowed_ns);
        }
        question
    }
}

impl Chooser for Routed {
    fn choose(&self, payment: &Payment, limits: Limits<'_>, now: Now) -> Result<Choice, Failure> {
        self.check_reachable(payment, limits)?;
        let question = self.question(payment, limits, now);
        let mut router = self.router();
        self.forget_old(&mut router, now);
        let route = router.route(&question);
        let Some((index, (name, numbers))) = route.chosen.zip(route.choice()) else {
            return Err(waits::why(&route, limits, now));
        };
        if let Some(back_at) = self.cheaper_soon(&route, payment, limits, now) {
            let words = format!("a rail cheaper than {name} will soon be back");
            return Err(Failure {
                retry_after_ms: Some((back_at.saturating_sub(now) / MS_NS).max(1)),
                ..Failure::new(Class::RailDown, "dear", words)
            });
        }
        let latency = router
            .health(index, now)
            .map_or(0, |health| health.latency_ns[2]);
        let observed = u32::try_from(latency / MS_NS * 2).unwrap_or(u32::MAX);
        router.sent(index, now);
        self.under_way().entry(index).or_default().push_back(now);
        Ok(Choice {
            rail: name.to_owned(),
            fee: numbers.fee.max(numbers.fee_scheduled),
            timeout_ms: observed.clamp(self.worth.timeout_ms, 600_000),
        })
    }

    fn spare(&self, rail: &str) {
        let mut router = self.router();
        let Some(index) = router.rail(rail) else {
            return;
        };
        let under_way = self
            .under_way()
            .get_mut(&index)
            .and_then(VecDeque::pop_back);
        if under_way.is_some() {
            router.forget(index);
        }
    }

    fn around(&self, payment: &Payment, rail: &str, limits: Limits<'_>, now: Now) -> Circumstances {
        let mut avoid = limits.avoid.to_vec();
        avoid.push((rail.to_owned(), now.saturating_add(1)));
        let question = self.question(
            payment,
            Limits {
                avoid: &avoid,
                ..limits
            },
            now,
        );
        // What it may never go by: what is left out for a while only is no part of that.
        avoid.retain(|(_, until)| *until == INDEFINITELY);
        let always = self.question(
            payment,
            Limits {
                avoid: &avoid,
                ..limits
            },
            now,
        );
        let router = self.router();
        // Whatever the draw: only whether there is one is asked.
        let route = router.replay(&question, 0);
        let failed = self.registry.rail(rail);
        let failed = failed.and_then(|rail| rail.currencies.get(&payment.currency));
        let is_other_dear = route
            .choice()
            .zip(failed)
            .is_some_and(|((_, other), terms)| {
                self.is_dear(payment, limits, terms, other.fee, now)
            });
        // What a rail would take tomorrow does not help a payment of today.
        let is_in_time = |rail: &&Rail| {
            let passage = rail.calendar.passage(now);
            passage.is_some_and(|passage| {
                always
                    .deadline
                    .is_none_or(|deadline| passage.settles <= deadline)
            })
        };
        let may_take = |rail: &&Rail| {
            let index = router.rail(&rail.name);
            index.is_some_and(|index| !always.tried.contains(index))
        };
        let rails = self.registry.rails.iter().filter(is_in_time);
        let rails = rails.filter(may_take);
        let terms = rails.filter_map(|rail| rail.currencies.get(&payment.currency));
        let rail = self.registry.rail(rail);
        let passage = rail.and_then(|rail| rail.calendar.passage(now));
        // Of what has arrived now: an order of now settles on another day, with other weekends behind it.
        let returns_until = rail.and_then(|rail| rail.calendar.returns_until(now));
        Circumstances {
            has_other_rail: route.chosen.is_some(),
            is_other_dear,
            opens_at: passage
                .map(|passage| passage.taken)
                .filter(|taken| *taken > now),
            amount_max: terms.map(|terms| terms.amount_max).max(),
            can_top_up: true,
            top_up_ns: 60_000_000_000,
            settles_at: passage.map_or(0, |passage| passage.settles),
            returns_ns: returns_until.map_or(0, |until| until.saturating_sub(now)),
        }
    }

    fn learn(
        &self,
        payment: &Payment,
        rail: &str,
        ended: Result<u64, &Failure>,
        took_ms: u64,
        now: Now,
    ) {
        let mut router = self.router();
        let Some(index) = router.rail(rail) else {
            return;
        };
        if let Some(begun) = self.under_way().get_mut(&index) {
            begun.pop_front();
        }
        router.learn(&Outcome {
            rail: index,
            currency: payment.currency,
            amount: payment.amount,
            sent: now.saturating_sub(took_ms * MS_NS),
            ended: now,
            result: ended.map(Some).map_err(|failure| failure.class),
            retry_after_ms: ended.err().and_then(|failure| failure.retry_after_ms),
        });
    }

    fn accepted(&self, rail: &str, now: Now) {
        let mut router = self.router();
        if let Some(index) = router.rail(rail) {
            router.accepted(index, now);
        }
    }

    fn classify(&self, rail: &str, heard: Result<Standing, Failure>) -> Result<Standing, Failure> {
        match self.rejections.get(rail) {
            Some(codes) => codes.apply(heard),
            None => heard,
        }
    }

    fn returned(&self, payment: &Payment, rail: &str, now: Now) {
        let mut router = self.router();
        if let Some(index) = router.rail(rail) {
            router.returned(index, payment.currency, payment.amount, now);
        }
    }

    fn routing(&self) -> Option<Routing> {
        Routing::new(&self.registry, self.preference, self.worth)
    }

    fn learned(&self) -> Option<route::State> {
        Some(self.router().state())
    }

    fn take_over(&self, learned: route::State) {
        self.router().take_over(learned);
    }
}

#[cfg(test)]
mod tests;
