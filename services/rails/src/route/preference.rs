//! What an operator wants from routing, and which deadline a rail must meet.

use serde::{Deserialize, Serialize};

use super::{Numbers, Payment, Reason, Route, Router};

const MINUTE_NS: u64 = 60_000_000_000;
/// A payout's default deadline. A shorter one is urgent.
const DAY_NS: u64 = 1_440 * MINUTE_NS;

/// How a router ranks the rails that can take a payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Preference {
    /// The highest expected value, with some exploration.
    Balanced,
    /// The lowest fee and liquidity cost, and then the earliest arrival.
    #[default]
    Cheapest,
    /// The earliest arrival, in whole minutes, and then the lowest cost.
    Fastest,
}

impl Preference {
    /// The lowest rank wins.
    pub(super) fn rank(self, numbers: &Numbers, now: u64) -> [f64; 3] {
        let cost = numbers.fee as f64 + numbers.liquidity_cost;
        let minutes = (numbers.settles.saturating_sub(now) / MINUTE_NS) as f64;
        match self {
            Self::Balanced => [0.0, 0.0, -numbers.expected],
            Self::Cheapest => [cost, minutes, -numbers.expected],
            Self::Fastest => [minutes, cost, -numbers.expected],
        }
    }
}

impl Router {
    /// Sets how rails are ranked. It is not part of what the router learns.
    pub fn prefer(&mut self, preference: Preference) {
        self.preference = preference;
    }

    pub(crate) fn preference(&self) -> Preference {
        self.preference
    }

    /// The time by which a rail must settle a payment that had `allowed_ns` from its start to its deadline.
    ///
    /// The default of exactly one day allows the next business day. With a day or more, there is none if no rail can take the
    /// payment and settle it in time.
    #[must_use]
    pub fn settlement_deadline(&self, payment: &Payment, allowed_ns: u64) -> Option<u64> {
        let mut deadline = payment.deadline?;
        if allowed_ns < DAY_NS {
            return Some(deadline);
        }
        let can_queue = deadline.saturating_sub(payment.now) > allowed_ns / 2;
        if allowed_ns == DAY_NS {
            let rails = self.rails.iter().map(|(_, rail, _)| rail);
            let ends = rails
                .filter(|rail| rail.currencies.contains_key(&payment.currency))
                .filter_map(|rail| rail.calendar.end_of_next_business_day(payment.now));
            deadline = ends.fold(deadline, u64::max);
        }
        let payment = Payment {
            deadline: Some(deadline),
            ..*payment
        };
        let route = self.replay(&payment, 0);
        (route.chosen.is_some() || (can_queue && self.has_busy_rail(&route, deadline)))
            .then_some(deadline)
    }

    /// Whether a rail would settle in time, and only has too many orders in flight.
    fn has_busy_rail(&self, route: &Route, deadline: u64) -> bool {
        self.rails
            .iter()
            .zip(&route.candidates)
            .any(|((_, rail, _), candidate)| {
                matches!(candidate.weighed, Err(Reason::Busy(_)))
                    && rail
                        .calendar
                        .passage(route.payment.now)
                        .is_some_and(|passage| passage.settles <= deadline)
            })
    }
}
