//! Keeps a plan to the open ways, and to the cash that banks have confirmed.

use super::bands;
use super::decide::{Decision, Held, Proposed, decide_problem};
use super::inspection::Funds;
use super::journal::Standing;
use super::round::{Obstacle, Withheld};
use super::treasurer::View;
use crate::plan::{Move, PlanError, Problem, Way};

/// How often a plan is repeated with smaller ways. Moves that are still not covered then wait.
const ATTEMPTS_MAX: usize = 8;
/// A move is held whole if money that the bank does not have would pay for more than one part in this many. The books are then too
/// wrong to act on, whereas an unbooked fee must not stop a sweep.
const MISSING_ONE_IN: u64 = 10;

pub(super) struct Planner<'a> {
    pub(super) view: &'a View,
    pub(super) funds: &'a [Funds],
    pub(super) now: u64,
}

fn limit(way: &mut Way, most: u64) {
    way.most = way.most.min(most);
    if way.most < way.least {
        (way.least, way.most) = (0, 0);
    }
}

fn outlay(what: &Move) -> u64 {
    what.amount.saturating_add(what.cost)
}

fn ordered(decision: &Decision) -> impl Iterator<Item = &Move> {
    decision
        .moves
        .iter()
        .filter(|proposed| proposed.held.is_none())
        .map(|proposed| &proposed.what)
}

impl Planner<'_> {
    /// `obstacles` has an element for each way.
    pub(super) fn plan(
        &self,
        obstacles: &[Option<Obstacle>],
    ) -> Result<(Decision, Vec<Withheld>), PlanError> {
        let mut withheld = self.withheld(obstacles)?;
        let mut problem = self.view.rules.problem(&self.view.seen);
        for (way, obstacle) in problem.ways.iter_mut().zip(obstacles) {
            let is_doubted = withheld.iter().any(|Withheld { what, .. }| {
                what.from == way.from && what.to == way.to && self.is_held_whole(what)
            });
            if obstacle.is_some() || is_doubted {
                limit(way, 0);
            }
        }
        bands::apply(&mut problem, self.funds);
        let mut decision = self.covered(problem.clone())?;
        if self.funds.iter().any(Funds::is_short) {
            bands::hurry(&mut problem, self.funds, self.now);
            let hurried = self.covered(problem)?;
            // Late money is better than none, if the fast way is out of funds or budget.
            let funded = |decision| {
                ordered(decision)
                    .filter(|what| self.funds_of(&what.to).is_short())
                    .map(|what| &what.to)
            };
            if funded(&decision).all(|pool| funded(&hurried).any(|other| other == pool)) {
                decision = hurried;
            }
        }
        withheld.retain(|held| !ordered(&decision).any(|what| what.way == held.what.way));
        Ok((decision, withheld))
    }

    fn funds_of(&self, pool: &str) -> Funds {
        let mut pools = self.view.rules.pools.iter().zip(self.funds);
        pools
            .find(|(rule, _)| rule.id == pool)
            .map(|(_, funds)| *funds)
            .unwrap_or_default()
    }

    /// What may be ordered from a pool, fees included. `None` if it has no statements.
    fn available(&self, pool: &str) -> Option<u64> {
        let funds = self.funds_of(pool);
        let free = u64::try_from(funds.confirmed? - funds.reserved).unwrap_or(0);
        let unreserved = self
            .view
            .journal
            .moving()
            .filter(|entry| entry.standing != Standing::Moving && entry.what.from == pool);
        Some(unreserved.fold(free, |left, entry| left.saturating_sub(outlay(&entry.what))))
    }

    fn uncovered(&self, what: &Move) -> u64 {
        self.available(&what.from)
            .map_or(0, |available| outlay(what).saturating_sub(available))
    }

    fn is_held_whole(&self, what: &Move) -> bool {
        let missing = u64::try_from(self.funds_of(&what.from).missing()).unwrap_or(0);
        missing.min(self.uncovered(what)) > what.amount / MISSING_ONE_IN
            && !self.funds_of(&what.to).is_short()
    }

    fn decide(&self, problem: Problem) -> Result<Decision, PlanError> {
        let View {
            rules,
            journal,
            stopped,
            ..
        } = self.view;
        let short: Vec<_> = rules
            .pools
            .iter()
            .zip(self.funds)
            .filter(|(_, funds)| funds.is_short())
            .map(|(pool, _)| pool.id.as_str())
            .collect();
        decide_problem(
            rules,
            problem,
            &short,
            journal,
            stopped.as_deref(),
            self.now,
        )
    }

    /// Plans as if the ledger's balances were confirmed and every way open, and returns the moves that depend on that.
    fn withheld(&self, obstacles: &[Option<Obstacle>]) -> Result<Vec<Withheld>, PlanError> {
        if obstacles.iter().all(Option::is_none)
            && self.funds.iter().all(|funds| funds.unconfirmed() == 0)
        {
            return Ok(Vec::new());
        }
        let booked: Vec<_> = self
            .funds
            .iter()
            .map(|funds| Funds {
                confirmed: None,
                unlisted: 0,
                ..*funds
            })
            .collect();
        let mut problem = self.view.rules.problem(&self.view.seen);
        bands::apply(&mut problem, &booked);
        let wanted = self.decide(problem)?.moves.into_iter().filter(|proposed| {
            !matches!(
                proposed.held,
                Some(Held::InBand | Held::TooSmall | Held::NotThere | Held::Earlier)
            )
        });
        let withheld = wanted.filter_map(|Proposed { what, currency, .. }| {
            let obstacle = obstacles[what.way].clone().or_else(|| {
                let available = self.available(&what.from)?;
                let funds = self.funds_of(&what.from);
                let is_unconfirmed = funds.unconfirmed() > 0 && self.uncovered(&what) > 0;
                is_unconfirmed.then(|| Obstacle::Unconfirmed {
                    pool: what.from.clone(),
                    available: self.view.rules.money(available, &currency),
                })
            })?;
            Some(Withheld {
                what,
                currency,
                obstacle,
            })
        });
        Ok(withheld.collect())
    }

    /// The pools that the decision would overdraw, with what is available in each.
    fn overdrawn(&self, decision: &Decision) -> Vec<(&str, u64)> {
        let pools = self.view.rules.pools.iter().filter_map(|pool| {
            let leaving = ordered(decision)
                .filter(|what| what.from == pool.id)
                .map(outlay)
                .reduce(u64::saturating_add)?;
            let available = self.available(&pool.id)?;
            (leaving > available).then_some((pool.id.as_str(), available))
        });
        pools.collect()
    }

    /// Shrinks the ways out of each overdrawn pool and plans again, so that other pools can make up the rest.
    fn covered(&self, mut problem: Problem) -> Result<Decision, PlanError> {
        let mut decision = self.decide(problem.clone())?;
        for _ in 0..ATTEMPTS_MAX {
            let overdrawn = self.overdrawn(&decision);
            if overdrawn.is_empty() {
                return Ok(decision);
            }
            for (pool, mut left) in overdrawn {
                let mut ways: Vec<_> = problem
                    .ways
                    .iter_mut()
                    .enumerate()
                    .filter(|(_, way)| way.from == pool)
                    .collect();
                ways.sort_by_key(|(_, way)| !self.funds_of(&way.to).is_short());
                for (index, way) in ways {
                    let what = ordered(&decision).find(|what| what.way == index);
                    limit(
                        way,
                        what.map_or(0, |what| what.amount.min(left.saturating_sub(what.cost))),
                    );
                    if let Some(what) = what.filter(|_| way.most > 0) {
                        left -= way.most + what.cost;
                    }
                }
            }
            decision = self.decide(problem.clone())?;
        }
        for (pool, _) in self.overdrawn(&decision) {
            for proposed in decision
                .moves
                .iter_mut()
                .filter(|proposed| proposed.what.from == pool)
            {
                proposed.held.get_or_insert(Held::NotThere);
            }
        }
        Ok(decision)
    }
}
