//! Chooses the rail of a payment: by default the cheapest that meets its deadline. [`Preference::Balanced`] instead ranks rails by
//! `probability x value - fee - retry - delay - liquidity`.
//!
//! The probability is learned from outcomes that fade with time. Each decision draws one from what is believed of each rail
//! (Thompson 1933; discounted as by Raj and Kalyani, 2017), so that rails of which little is known are tried now and then, within
//! [`Config`]'s bounds. The draws come from a recorded seed: with the same state, the same seed gives the same answer
//! (on another kind of machine, to the last digits that its logarithms have in common).
//!
//! A router does no I/O and knows no clock. [`Router::route`] decides, [`Router::sent`] and [`Router::learn`] tell it what
//! happened, and [`Router::state`] is all it has learned, to go on with after a restart.

mod answer;
mod breaker;
mod config;
mod counts;
mod heir;
mod lane;
mod latency;
mod payment;
mod preference;
mod weigh;

use std::collections::BTreeMap;
use std::sync::Arc;

use rand::SeedableRng;
use rand_xoshiro::{SplitMix64, Xoshiro256PlusPlus, rand_core::RngCore};
use serde::{Deserialize, Serialize};

use crate::failure::Class;
use crate::order::Currency;
use crate::registry::{Rail, Registry, RegistryError};

pub use answer::{Candidate, Numbers, Reason, Route};
pub use breaker::Gate;
pub use config::{Config, ConfigError};
use lane::{CurrencyLane, Lane};
pub use payment::{Liquidity, Outcome, Payment, Priority, RailIndex, RailSet};
pub use preference::Preference;

/// Decisions over which the share of explorations is taken.
const EXPLORATION_MEMORY: f64 = 500.0;

/// Why there is no router.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum RouterError {
    /// The registry is wrong.
    #[error(transparent)]
    Registry(#[from] RegistryError),
    /// The configuration is.
    #[error("router: {0}")]
    Config(#[from] ConfigError),
}

/// All that a router has learned, by the names of rails: it fits a registry that has changed.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct State {
    /// From which the next decision's seed is drawn.
    seed: u64,
    /// The share of explorations among the last decisions.
    explored: f64,
    rails: BTreeMap<String, Lane>,
}

/// How a rail does, for people and metrics.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Health {
    /// Its circuit breaker.
    pub gate: Gate,
    /// Orders without an outcome.
    pub in_flight: u32,
    /// Successes at present by those that are usual; 1 is as ever.
    pub condition: f64,
    /// The time from sending to the outcome that half, 95 % and 99 % of the orders do not exceed, in ns.
    pub latency_ns: [u64; 3],
}

/// Decides by which rail a payment goes.
#[derive(Debug, Clone)]
pub struct Router {
    config: Config,
    preference: Preference,
    rails: Vec<(Arc<str>, Rail, Lane)>,
    seed: u64,
    explored: f64,
}

impl Router {
    /// A router that knows nothing yet. The seed makes its draws; any number will do.
    ///
    /// # Errors
    /// When the registry or the configuration cannot be.
    pub fn new(registry: &Registry, config: Config, seed: u64) -> Result<Self, RouterError> {
        let state = State {
            seed,
            ..State::default()
        };
        Self::restore(registry, config, state)
    }

    /// One that goes on with what another has learned. What it knew of rails that are no more is dropped.
    ///
    /// # Errors
    /// When the registry or the configuration cannot be.
    pub fn restore(
        registry: &Registry,
        config: Config,
        mut state: State,
    ) -> Result<Self, RouterError> {
        registry.check()?;
        config.check()?;
        let rails = registry.rails.iter().map(|rail| {
            let mut lane = state.rails.remove(&rail.name).unwrap_or_default();
            lane.currencies
                .retain(|currency, _| rail.currencies.contains_key(currency));
            for (currency, terms) in &rail.currencies {
                let money = lane.currencies.entry(*currency).or_default();
                money.resize();
                // The registry counts, and not what it said when the state was written.
                money.liquidity.price_bps = terms.liquidity_bps as f32;
            }
            (Arc::from(rail.name.as_str()), rail.clone(), lane)
        });
        Ok(Router {
            config,
            preference: Preference::default(),
            rails: rails.collect(),
            seed: state.seed,
            explored: state.explored.clamp(0.0, 1.0),
        })
    }

    /// All that it has learned.
    #[must_use]
    pub fn state(&self) -> State {
        let rails = self
            .rails
            .iter()
            .map(|(name, _, lane)| (name.to_string(), lane.clone()));
        State {
            seed: self.seed,
            explored: self.explored,
            rails: rails.collect(),
        }
    }

    /// A rail by its name.
    #[must_use]
    pub fn rail(&self, name: &str) -> Option<RailIndex> {
        let index = self.rails.iter().position(|(rail, ..)| **rail == *name)?;
        u8::try_from(index).ok().map(RailIndex)
    }

    /// Decides, and moves on to the next seed.
    pub fn route(&mut self, payment: &Payment) -> Route {
        let mut seeds = SplitMix64::seed_from_u64(self.seed);
        self.seed = seeds.next_u64();
        let route = self.replay(payment, self.seed);
        self.explored += (f64::from(u8::from(route.explores)) - self.explored) / EXPLORATION_MEMORY;
        route
    }

    /// The decision that this state makes of a seed. It changes nothing.
    #[must_use]
    pub fn replay(&self, payment: &Payment, seed: u64) -> Route {
        self.decide(payment, seed, self.preference == Preference::Balanced)
    }

    /// The decision without exploration. It changes nothing.
    #[must_use]
    pub fn best(&self, payment: &Payment) -> Route {
        self.decide(payment, 0, false)
    }

    fn decide(&self, payment: &Payment, seed: u64, may_explore: bool) -> Route {
        let mut random = Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut candidates = Vec::with_capacity(self.rails.len());
        let mut best: Option<(u8, f64, [f64; 3])> = None;
        let mut drawn: Option<(u8, f64, f64)> = None;
        for (index, (name, rail, lane)) in (0..).zip(&self.rails) {
            let weighed = match payment.tried.contains(RailIndex(index)) {
                true => Err(Reason::Tried),
                false => self.weigh(payment, rail, lane, &mut random),
            };
            if let Ok(numbers) = &weighed {
                let rank = self.preference.rank(numbers, payment.now);
                if best.is_none_or(|(_, _, lowest)| rank < lowest) {
                    best = Some((index, numbers.expected, rank));
                }
                if drawn.is_none_or(|(_, expected, _)| numbers.expected_drawn > expected) {
                    drawn = Some((index, numbers.expected_drawn, numbers.expected));
                }
            }
            candidates.push(Candidate {
                rail: Arc::clone(name),
                weighed,
            });
        }
        let mut chosen = best.map(|(index, ..)| index);
        let mut explores = false;
        if let (Some((best, most, _)), Some((other, _, expected))) = (best, drawn) {
            let loss_max = self.config.exploration_loss_max * payment.value as f64;
            explores = best != other
                && may_explore
                && payment.priority != Priority::Urgent
                && self.explored < self.config.exploration_share_max
                && most - expected <= loss_max;
            if explores {
                chosen = Some(other);
            }
        }
        Route {
            payment: *payment,
            chosen: chosen.map(RailIndex),
            explores,
            seed,
            candidates,
        }
    }

    /// An order was handed to a rail.
    pub fn sent(&mut self, rail: RailIndex, now: u64) {
        if let Some((_, _, lane)) = self.rails.get_mut(usize::from(rail.0)) {
            lane.in_flight = lane.in_flight.saturating_add(1);
            lane.breaker.sent(now);
        }
    }

    /// A rail accepted an order. That ends a probe, whose outcome may take days.
    pub(crate) fn accepted(&mut self, rail: RailIndex, now: u64) {
        if let Some((_, _, lane)) = self.rails.get_mut(usize::from(rail.0))
            && lane.breaker.gate(now) == Gate::Trying
        {
            lane.breaker.worked(now);
        }
    }

    /// A payment that had settled came back. It was learned as a success, and counts as a failure besides.
    pub fn returned(&mut self, rail: RailIndex, currency: Currency, amount: u64, now: u64) {
        if let Some((_, _, lane)) = self.rails.get_mut(usize::from(rail.0)) {
            lane.count(currency, amount, false, now, &self.config);
        }
    }

    /// Nobody will say how an order ended: it was not handed over after all, or somebody else has seen its end.
    pub fn forget(&mut self, rail: RailIndex) {
        if let Some((_, _, lane)) = self.rails.get_mut(usize::from(rail.0)) {
            lane.in_flight = lane.in_flight.saturating_sub(1);
        }
    }

    /// An order ended. A rail or currency that this registry does not have is passed over.
    pub fn learn(&mut self, outcome: &Outcome) {
        let &Outcome {
            currency,
            amount,
            ended,
            ..
        } = outcome;
        let Some((_, rail, lane)) = self.rails.get_mut(usize::from(outcome.rail.0)) else {
            return;
        };
        lane.in_flight = lane.in_flight.saturating_sub(1);
        lane.latency.add(ended.saturating_sub(outcome.sent));
        match outcome.result {
            Ok(charged) => {
                lane.breaker.worked(ended);
                if let Some(passage) = rail.calendar.passage(outcome.sent) {
                    lane.late(ended.saturating_sub(passage.settles));
                }
                if let (Some(charged), Some(terms)) = (charged, rail.currencies.get(&currency)) {
                    let money: Option<&mut CurrencyLane> = lane.currencies.get_mut(&currency);
                    if let Some(money) = money {
                        money.charged(charged, terms.fee.charge(amount), amount, ended);
                    }
                }
            }
            Err(class) if breaker::is_trouble(class) => {
                lane.breaker
                    .failed(ended, outcome.retry_after_ms, self.config.pause_s);
            }
            // The rail answered, though not what was hoped for.
            Err(_) => lane.breaker.worked(ended),
        }
        // What any rail would have said counts for none.
        if !matches!(
            outcome.result,
            Err(Class::InvalidDestination | Class::RiskReview)
        ) {
            lane.count(
                currency,
                amount,
                outcome.result.is_ok(),
                ended,
                &self.config,
            );
        }
    }

    /// What the treasury says about the money at a rail; until then there is enough, and it costs nothing.
    pub fn set_liquidity(&mut self, rail: RailIndex, currency: Currency, liquidity: Liquidity) {
        let lane = self.rails.get_mut(usize::from(rail.0));
        if let Some(money) = lane.and_then(|(_, _, lane)| lane.currencies.get_mut(&currency)) {
            money.liquidity = liquidity;
        }
    }

    /// How a rail does.
    #[must_use]
    pub fn health(&self, rail: RailIndex, now: u64) -> Option<Health> {
        let (_, _, lane) = self.rails.get(usize::from(rail.0))?;
        Some(Health {
            gate: lane.breaker.gate(now),
            in_flight: lane.in_flight,
            condition: lane.condition(now, &self.config),
            latency_ns: [0.5, 0.95, 0.99].map(|share| lane.latency.quantile(share)),
        })
    }
}

#[cfg(test)]
mod tests;
