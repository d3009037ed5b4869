//! Chooses the pool to fund for each waiting payout.

use super::inspection::Funds;
use super::round::Obstacle;
use super::rules::Rules;
use crate::plan::AMOUNT_MAX;

/// A payout that waits for funds, and that any one of its pools could pay.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Waiting {
    /// Its deadline, in ns.
    pub deadline: u64,
    /// It stopped waiting while the balances were read. See [`Funds::demand_ended`].
    pub has_ended: bool,
    candidates: Vec<Candidate>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Candidate {
    pool: usize,
    amount: i64,
}

impl Waiting {
    /// Adds a pool, by its index in the rules, and the minor units that the payout needs there. Add the best pool first.
    pub fn add_pool(&mut self, pool: usize, amount: i64) {
        self.candidates.push(Candidate { pool, amount });
    }
}

/// Adds each payout to the first of its pools that an open way leads to, or else to its first. `obstacles` has an element for each way.
pub(super) fn assign(
    payouts: &[Waiting],
    rules: &Rules,
    obstacles: &[Option<Obstacle>],
    funds: &mut [Funds],
) {
    let can_fund: Vec<bool> = rules
        .pools
        .iter()
        .map(|pool| {
            let mut ways = rules.ways.iter().zip(obstacles);
            ways.any(|(way, obstacle)| way.to == pool.id && way.most > 0 && obstacle.is_none())
        })
        .collect();
    for payout in payouts {
        let mut candidates = payout.candidates.iter();
        let fundable = candidates.find(|candidate| can_fund.get(candidate.pool) == Some(&true));
        let Some(chosen) = fundable.or(payout.candidates.first()) else {
            continue;
        };
        let Some(funds) = funds.get_mut(chosen.pool) else {
            continue;
        };
        let total = if payout.has_ended {
            &mut funds.demand_ended
        } else {
            funds.needed_by = Some(payout.deadline.min(funds.needed_by.unwrap_or(u64::MAX)));
            &mut funds.demand
        };
        *total = total
            .saturating_add(chosen.amount)
            .min(AMOUNT_MAX.cast_signed());
    }
}
