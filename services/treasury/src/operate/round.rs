//! One round of the treasury: what it sees, what it orders, and what it must not order.

use std::fmt::{self, Write as _};

use super::cover::Planner;
use super::decide::Decision;
use super::demand;
use super::inspection::{Funds, Inspection};
use super::suspensions::Suspensions;
use super::treasurer::View;
use crate::Money;
use crate::plan::{Move, PlanError};

/// Why a way cannot carry a move. Unlike [`Held`](super::Held), it may need an operator.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Obstacle {
    /// The bank's reports do not cover the move.
    #[non_exhaustive]
    Unconfirmed {
        /// The pool that would pay.
        pool: String,
        /// What may be ordered from it.
        available: Money,
    },
    /// A bank refused an earlier move, for this reason.
    Suspended(String),
    /// The rules must be changed, as this text says.
    Unsafe(String),
}

impl Obstacle {
    /// Its name in metrics and JSON.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Unconfirmed { .. } => "unconfirmed",
            Self::Suspended(_) => "suspended",
            Self::Unsafe(_) => "unsafe",
        }
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unconfirmed { pool, available } => write!(
                formatter,
                "the bank confirms only {available} as available in {pool}; see `farthing bank proof`"
            ),
            Self::Suspended(reason) => write!(
                formatter,
                "it is suspended because {reason}; correct its destination, or run `farthing treasury resume --from POOL --to POOL`"
            ),
            Self::Unsafe(problem) => formatter.write_str(problem),
        }
    }
}

/// A way that the plan cannot use, or cannot use fully.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClosedWay {
    /// The pool that pays.
    pub from: String,
    /// The pool that is paid.
    pub to: String,
    /// Its rail.
    pub rail: String,
    /// Why.
    pub obstacle: Obstacle,
}

impl fmt::Display for ClosedWay {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            from,
            to,
            rail,
            obstacle,
        } = self;
        write!(
            formatter,
            "The route from {from} to {to} by {rail} is held: {obstacle}."
        )
    }
}

/// A move that the ledger's balances call for, and that is not ordered.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Withheld {
    /// The move.
    pub what: Move,
    /// The currency of the pool that pays.
    pub currency: String,
    /// Why.
    pub obstacle: Obstacle,
}

/// A decision and its inputs.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Round {
    /// The rules, ledger balances and journal before the decision.
    pub view: View,
    /// One for each pool, in the order of the rules.
    pub funds: Vec<Funds>,
    /// The moves that confirmed cash and open ways allow.
    pub decision: Decision,
    /// The moves that they do not allow.
    pub withheld: Vec<Withheld>,
    /// Every unsafe or suspended way, and the way of every withheld move.
    pub closed: Vec<ClosedWay>,
}

impl Round {
    /// Decides as if no way were suspended. It is a pure function.
    ///
    /// # Errors
    /// [`PlanError`] when the rules contradict themselves.
    pub fn decide(view: View, inspection: Inspection, now: u64) -> Result<Self, PlanError> {
        Self::decide_with(view, inspection, &Suspensions::default(), now)
    }

    pub(super) fn decide_with(
        mut view: View,
        inspection: Inspection,
        suspensions: &Suspensions,
        now: u64,
    ) -> Result<Self, PlanError> {
        let Inspection {
            mut funds,
            ways,
            waiting,
            ..
        } = inspection;
        for (seen, funds) in view.seen.iter_mut().zip(&funds) {
            (seen.balance, seen.in_flight) = (funds.balance, funds.arriving - funds.reserved);
        }
        let obstacles =
            view.rules
                .ways
                .iter()
                .enumerate()
                .map(|(index, way)| match ways.get(index)? {
                    Ok(destination) => Some(Obstacle::Suspended(
                        suspensions.reason(way, destination)?.to_owned(),
                    )),
                    Err(problem) => Some(Obstacle::Unsafe(problem.clone())),
                });
        let mut obstacles: Vec<_> = obstacles.collect();
        demand::assign(&waiting, &view.rules, &obstacles, &mut funds);
        let (decision, withheld) = Planner {
            view: &view,
            funds: &funds,
            now,
        }
        .plan(&obstacles)?;
        for held in &withheld {
            obstacles[held.what.way] = Some(held.obstacle.clone());
        }
        let closed = view
            .rules
            .ways
            .iter()
            .zip(obstacles)
            .filter_map(|(way, obstacle)| {
                Some(ClosedWay {
                    obstacle: obstacle?,
                    from: way.from.clone(),
                    to: way.to.clone(),
                    rail: way.rail.clone(),
                })
            });
        Ok(Round {
            closed: closed.collect(),
            view,
            funds,
            decision,
            withheld,
        })
    }

    /// The round in sentences.
    #[must_use]
    pub fn explain(&self) -> String {
        let mut text = String::new();
        // Writing to a string does not fail.
        for way in &self.closed {
            let _ = writeln!(text, "{way}");
        }
        for (pool, funds) in self.view.rules.pools.iter().zip(&self.funds) {
            let (id, money) = (&pool.id, |minor: i64| {
                Money::new(minor, pool.digits, &pool.currency)
            });
            if funds.unconfirmed() > 0 {
                let _ = writeln!(
                    text,
                    "The bank has not confirmed {} in {id}.",
                    money(funds.unconfirmed())
                );
            }
            if funds.demand > 0 {
                let _ = writeln!(
                    text,
                    "Payouts are waiting for {} in {id}.",
                    money(funds.demand)
                );
            }
        }
        text + &self.decision.explain(&self.view.rules)
    }
}
