//! The pools as the planner sees them: with the bank's balance, and with bands raised by waiting payouts.

use super::inspection::Funds;
use crate::plan::{AMOUNT_MAX, Pool, Problem, Way};

const MOST: i64 = AMOUNT_MAX.cast_signed();

fn ways_into<'a>(ways: &'a [Way], pool: &'a Pool) -> impl Iterator<Item = &'a Way> {
    ways.iter().filter(|way| way.to == pool.id && way.most > 0)
}

pub(super) fn apply(problem: &mut Problem, funds: &[Funds]) {
    for (pool, funds) in problem.pools.iter_mut().zip(funds) {
        let confirmed = funds.confirmed.unwrap_or(funds.balance);
        let present = confirmed - funds.reserved;
        let expected = funds.unlisted + funds.arriving;
        if funds.demand > 0 {
            pool.lowest = pool.lowest.max(0) + funds.demand;
        }
        if funds.is_short() {
            // The planner leaves a gap open that is small beside a way's fee or minimum, but a payout needs its last cent.
            let step = ways_into(&problem.ways, pool)
                .map(|way| way.least.max(way.fee))
                .min();
            pool.lowest = pool
                .lowest
                .max(present + expected + step.unwrap_or(0).cast_signed());
        }
        pool.lowest = pool.lowest.min(MOST);
        pool.target = (pool.target + funds.demand).clamp(pool.lowest, MOST);
        pool.highest = (pool.highest + funds.demand + funds.demand_ended).clamp(pool.target, MOST);

        // Expected money fills a pool, so that it is not funded twice. It never makes a surplus.
        let counted = expected.min((pool.highest - present).max(0));
        let unlisted = counted.min(funds.unlisted);
        pool.balance = (confirmed + unlisted).clamp(-MOST, MOST);
        pool.in_flight = (counted - unlisted - funds.reserved).clamp(-MOST, MOST);
    }
}

/// Asks for money by the deadline of the waiting payouts, or else by the fastest way.
pub(super) fn hurry(problem: &mut Problem, funds: &[Funds], now: u64) {
    for (pool, funds) in problem.pools.iter_mut().zip(funds) {
        if let Some(deadline) = funds.needed_by.filter(|_| funds.is_short()) {
            let fastest_s = ways_into(&problem.ways, pool).map(|way| way.takes_s).min();
            let within_s =
                (deadline.saturating_sub(now) / 1_000_000_000).max(fastest_s.unwrap_or(0));
            pool.needed_within_s = Some(within_s.min(pool.needed_within_s.unwrap_or(u64::MAX)));
        }
    }
}
