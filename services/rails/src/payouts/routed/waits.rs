//! When it is better to wait: for a rail that costs less and will soon work again, or because no rail takes a payment at all.

use super::{MS_NS, Routed};
use crate::adapter::Now;
use crate::failure::{Class, Failure};
use crate::registry::{Rail, Terms};
use crate::route::{Candidate, Gate, Preference, Reason, Route};
use crate::workflow::chooser::{INDEFINITELY, Limits};
use crate::workflow::payment::Payment;

/// How long a chosen deadline outlasts the errors of the rails that can meet it. Retries take nine of a payout's orders in this time.
const RECOVERY_NS: u64 = 240_000 * MS_NS;

impl Routed {
    /// Whether a fee is so much higher than by these terms that it is worth waiting for them until then. What was waited already counts as
    /// well: otherwise a long outage would be waited for in small steps.
    pub(super) fn is_dear(
        &self,
        payment: &Payment,
        limits: Limits<'_>,
        terms: &Terms,
        fee: u64,
        until: Now,
    ) -> bool {
        let waited_ms = until.saturating_sub(begun(payment, limits)) / MS_NS;
        let cost = u128::from(waited_ms) * u128::from(self.worth.minute_cost) / 60_000;
        self.preference != Preference::Fastest
            && cost < u128::from(fee.saturating_sub(terms.fee.charge(payment.amount)))
    }

    /// When a cheaper rail is back that does not work at the moment, if that is worth waiting for.
    pub(super) fn cheaper_soon(
        &self,
        route: &Route,
        payment: &Payment,
        limits: Limits<'_>,
        now: Now,
    ) -> Option<Now> {
        let (_, chosen) = route.choice()?;
        // Each look is written down: the longer it takes, the fewer they are.
        let waited = now.saturating_sub(begun(payment, limits));
        let next_look = now.saturating_add(waited.max(3_000 * MS_NS));
        let back_at = |(rail, candidate): (&Rail, &Candidate)| {
            // A rail that is only busy is healthy, so the cheapest one is worth any wait that the deadline allows.
            let is_queue = self.preference == Preference::Cheapest
                && matches!(candidate.weighed, Err(Reason::Busy(_)));
            let back_at = match candidate.weighed {
                _ if is_queue => next_look.min(now.saturating_add(300_000 * MS_NS)),
                Err(Reason::Breaker(Gate::Open { until })) => until.max(next_look),
                // One payment finds out at this moment.
                Err(Reason::Breaker(_)) => next_look,
                Err(Reason::Tried) => avoided_until(limits, &candidate.rail)?.max(next_look),
                _ => return None,
            };
            // The other half of the time is kept for the rail that works.
            if back_at.saturating_sub(now) > limits.deadline.saturating_sub(now) / 2 {
                return None;
            }
            let terms = rail.currencies.get(&payment.currency)?;
            let takes = (terms.amount_min..=terms.amount_max).contains(&payment.amount);
            let settles = rail.calendar.passage(back_at)?.settles;
            let is_worth_it = if is_queue {
                terms.fee.charge(payment.amount) < chosen.fee
            } else {
                self.is_dear(payment, limits, terms, chosen.fee, back_at)
            };
            let is_in_time = route
                .payment
                .deadline
                .is_none_or(|deadline| settles < deadline);
            (is_worth_it && takes && is_in_time).then_some(back_at)
        };
        let candidates = self.registry.rails.iter().zip(&route.candidates);
        candidates.filter_map(back_at).min()
    }
}

/// Whether it is too early to give up a deadline that the payer chose, because this rail would meet it once it works.
pub(super) fn may_recover_in_time(
    rail: &Rail,
    payment: &Payment,
    limits: Limits<'_>,
    now: Now,
) -> bool {
    let terms = rail.currencies.get(&payment.currency);
    payment.deadline_s > 86_400
        && now.saturating_sub(begun(payment, limits)) < RECOVERY_NS
        && avoided_until(limits, &rail.name) != Some(INDEFINITELY)
        && terms
            .is_some_and(|terms| (terms.amount_min..=terms.amount_max).contains(&payment.amount))
        && rail
            .calendar
            .passage(now)
            .is_some_and(|passage| passage.settles <= limits.deadline)
}

/// When a payment was started.
fn begun(payment: &Payment, limits: Limits<'_>) -> Now {
    let allowed = u64::from(payment.deadline_s) * 1_000 * MS_NS;
    limits.deadline.saturating_sub(allowed)
}

/// Until when a payment leaves a rail out that it may take.
fn avoided_until(limits: Limits<'_>, rail: &str) -> Option<Now> {
    if limits.stay.is_some_and(|stay| stay != rail) {
        return None;
    }
    let avoided = limits.avoid.iter().filter(|(name, _)| name == rail);
    avoided.map(|(_, until)| *until).max()
}

/// Why no rail takes a payment: the reason that will pass, if one will.
pub(super) fn why(route: &Route, limits: Limits<'_>, now: Now) -> Failure {
    let mut closest: Option<((u8, Option<Now>), Failure)> = None;
    for candidate in &route.candidates {
        let Err(reason) = &candidate.weighed else {
            continue;
        };
        // What another rail would say is of no use to a payment that stays with one.
        if limits.stay.is_some_and(|stay| stay != &*candidate.rail) {
            continue;
        }
        let (order, class, retry_at) = match reason {
            Reason::Breaker(Gate::Open { until }) => (0, Class::RailDown, Some(*until)),
            Reason::Breaker(_) | Reason::Busy(_) => (0, Class::Throttled, None),
            Reason::Tried => match avoided_until(limits, &candidate.rail) {
                Some(INDEFINITELY) => (3, Class::Permanent, None),
                Some(until) => (0, Class::RailDown, Some(until)),
                // It does not reach the payee at any time.
                None => continue,
            },
            Reason::Prefunding(_) => (1, Class::InsufficientFunds, None),
            Reason::AmountMax(_) => (2, Class::LimitExceeded, None),
            Reason::Late(_) | Reason::NeverOpen => (4, Class::CutoffMissed, None),
            Reason::AmountMin(_) | Reason::Currency => (5, Class::Permanent, None),
        };
        // Of the rails that will be back, the first counts.
        let order = (order, retry_at);
        if closest.as_ref().is_none_or(|(known, _)| order < *known) {
            let words = format!("no rail takes it now; {} is the closest", candidate.rail);
            let retry_after_ms = retry_at.map(|at| (at.saturating_sub(now) / MS_NS).max(1_000));
            let failure = Failure {
                retry_after_ms,
                ..Failure::new(class, "no_rail", words)
            };
            closest = Some((order, failure));
        }
    }
    closest.map_or_else(
        || Failure::new(Class::Permanent, "no_rail", "there are no rails"),
        |(_, failure)| failure,
    )
}
