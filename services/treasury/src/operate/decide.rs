//! Which moves are made, and which are held back and why. Pure: the same code answers `plan`, which changes nothing, and `run`.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::journal::{Entry, Journal, Standing};
use super::rules::Rules;
use crate::Money;
use crate::plan::{Move, Plan, PlanError, Problem, Quality, Search, plan};

/// What is known of a pool at a moment, in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Seen {
    /// What it holds.
    pub balance: i64,
    /// What is on its way to it, less what is reserved to leave.
    pub in_flight: i64,
    /// What will have left it, net, in the time that is forecast; with the confidence of the rules.
    pub leaves: u64,
}

/// Why a move is not made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Held {
    /// Somebody has stopped all moves.
    Stopped {
        /// In their words.
        why: String,
    },
    /// Both pools are within their bands; money is not moved to and fro.
    InBand,
    /// Less than the rules find worth a move.
    TooSmall,
    /// The same way was taken a short while ago.
    CoolDown {
        /// For so many seconds more.
        for_s: u64,
    },
    /// The day's money for costs is spent.
    Budget {
        /// What is left.
        left: Money,
    },
    /// As many moves are on their way as may be.
    InFlight,
    /// The money that it moves has not come yet.
    NotThere,
    /// An earlier move from or to one of these pools has not begun, so their balances do not show it yet.
    Earlier,
    /// It changes its currency, and the prices are too old for that.
    Prices,
}

impl fmt::Display for Held {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Held::Stopped { why } => write!(formatter, "all moves are stopped: {why}"),
            Held::InBand => formatter.write_str("both pools are within their bands"),
            Held::TooSmall => formatter.write_str("it is below the minimum amount in the rules"),
            Held::CoolDown { for_s } => {
                write!(formatter, "the route is in cooldown for {for_s} s")
            }
            Held::Budget { left } => {
                write!(formatter, "only {left} of the daily cost budget is left")
            }
            Held::InFlight => formatter.write_str("the limit of moves in flight is reached"),
            Held::NotThere => formatter.write_str("its funds have not arrived yet"),
            Held::Earlier => {
                formatter.write_str("an earlier move for one of these pools has not started")
            }
            Held::Prices => formatter.write_str("the exchange rates in the rules have expired"),
        }
    }
}

/// A planned move, and whether it is made now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposed {
    /// What.
    pub what: Move,
    /// The currency of the pool that pays.
    pub currency: String,
    /// Why not, if it is not.
    pub held: Option<Held>,
}

/// A decision with everything that led to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    /// What was asked: the pools as they were seen, their bands raised by what is forecast to leave.
    pub problem: Problem,
    /// The plan.
    pub plan: Plan,
    /// Its moves.
    pub moves: Vec<Proposed>,
}

impl Decision {
    /// The decision in sentences. `rules` are those that it was made under.
    #[must_use]
    pub fn explain(&self, rules: &Rules) -> String {
        use fmt::Write as _;
        let mut text = self
            .plan
            .explain(&self.problem, |currency| rules.digits(currency));
        for proposed in &self.moves {
            let Move {
                from, to, amount, ..
            } = &proposed.what;
            if let Some(held) = &proposed.held {
                // Writing to a string does not fail.
                let _ = writeln!(
                    text,
                    "The move of {} from {from} to {to} is held back: {held}.",
                    rules.money(*amount, &proposed.currency)
                );
            }
        }
        text
    }
}

/// The cheapest plan; without ways that have just failed, where others bring as many pools into their bands. Otherwise the cheapest way is
/// chosen again and again, however often it fails.
fn plan_around(problem: &Problem, journal: &Journal, now: u64) -> Result<Plan, PlanError> {
    let cheapest = plan(problem, Search::default())?;
    let has_failed = |from: &str, to: &str, rail: &str| journal.has_failed(from, to, rail, now);
    let mut moves = cheapest.moves.iter();
    if !moves.any(|it| has_failed(&it.from, &it.to, &it.rail)) {
        return Ok(cheapest);
    }
    let mut others = problem.clone();
    for way in &mut others.ways {
        if has_failed(&way.from, &way.to, &way.rail) {
            (way.least, way.most) = (0, 0);
        }
    }
    let found = plan(&others, Search::default())?;
    if found.unmet.len() > cheapest.unmet.len() {
        return Ok(cheapest);
    }
    Ok(Plan {
        quality: Quality::Estimated,
        ..found
    })
}

/// Decides. `stopped` has the words of whoever has stopped all moves.
///
/// # Errors
/// [`PlanError`] when the rules contradict themselves.
pub fn decide(
    rules: &Rules,
    seen: &[Seen],
    journal: &Journal,
    stopped: Option<&str>,
    now: u64,
) -> Result<Decision, PlanError> {
    decide_problem(rules, rules.problem(seen), &[], journal, stopped, now)
}

/// Payouts are waiting at the `short` pools, so no move that funds them is too small.
pub(super) fn decide_problem(
    rules: &Rules,
    problem: Problem,
    short: &[&str],
    journal: &Journal,
    stopped: Option<&str>,
    now: u64,
) -> Result<Decision, PlanError> {
    let plan = plan_around(&problem, journal, now)?;
    let limits = &rules.limits;
    let mut in_flight = journal.moving().count();
    let mut spent = journal.spent(now);
    let in_band = |name: &str| {
        let pool = problem.pools.iter().find(|pool| pool.id == name);
        pool.is_some_and(|pool| {
            let have = pool.balance.saturating_add(pool.in_flight);
            (pool.lowest..=pool.highest).contains(&have)
        })
    };
    let currency = |name: &str| {
        let pool = rules.pools.iter().find(|pool| pool.id == name);
        pool.map_or(String::new(), |pool| pool.currency.clone())
    };
    // Money that only passes through a pool leaves a pool within its band for another such: the chain's ends are what count.
    let passes = |name: &str| {
        plan.moves.iter().any(|it| it.from == name) && plan.moves.iter().any(|it| it.to == name)
    };
    let decided = || {
        let moves = journal.moves.iter();
        moves.filter(|entry| entry.standing == Standing::Decided)
    };
    let is_unsure =
        |name: &str| decided().any(|Entry { what, .. }| what.from == name || what.to == name);
    // What waits for its rail holds back its own money only: a rail may be down for hours, and others need theirs.
    let promised = |name: &str| {
        let moves = journal.moves.iter();
        let waiting = moves.filter(|it| it.standing == Standing::Waiting && it.what.from == name);
        waiting.fold(0_i64, |sum, it| sum.saturating_add_unsigned(it.what.amount))
    };
    let lacks = |name: &str| {
        let pool = problem.pools.iter().find(|pool| pool.id == name);
        pool.is_some_and(|pool| pool.balance.saturating_add(pool.in_flight) < pool.lowest)
    };
    // Also by whoever gets it by way of another pool.
    let is_needed = |what: &Move| {
        lacks(&what.to) || (passes(&what.to) && plan.moves.iter().any(|it| lacks(&it.to)))
    };
    let funds_payouts =
        |what: &Move| short.contains(&what.to.as_str()) || (!short.is_empty() && passes(&what.to));
    let is_promised = |what: &Move, leaving: u64| {
        let promised = promised(&what.from);
        let pool = problem.pools.iter().find(|pool| pool.id == what.from);
        let is_too_much = pool.is_some_and(|pool| {
            let have = pool.balance.saturating_add(pool.in_flight);
            let left = have
                .saturating_sub(promised)
                .saturating_sub_unsigned(leaving);
            left.saturating_sub_unsigned(what.amount) < pool.lowest
        });
        // A surplus may be the very money that waits; nobody needs it at once.
        promised > 0 && (is_too_much || !is_needed(what))
    };
    // What this look has decided leaves its pool as well.
    let mut leaving = BTreeMap::<String, u64>::new();
    let mut moves = Vec::with_capacity(plan.moves.len());
    for what in &plan.moves {
        let is_exchange = currency(&what.from) != currency(&what.to);
        let is_stale = limits.prices_until_s != 0 && now / 1_000_000_000 > limits.prices_until_s;
        let currency = currency(&what.from);
        let spent = spent.entry(currency.clone()).or_default();
        let leaves = leaving.entry(what.from.clone()).or_default();
        let left = limits
            .cost_per_day
            .get(&currency)
            .copied()
            .unwrap_or(0)
            .saturating_sub(*spent);
        let quiet_s = journal
            .last(&what.from, &what.to)
            .map_or(u64::MAX, |at| now.saturating_sub(at) / 1_000_000_000);
        let held = if let Some(why) = stopped {
            Some(Held::Stopped {
                why: why.to_owned(),
            })
        } else if in_band(&what.from)
            && in_band(&what.to)
            && !passes(&what.from)
            && !passes(&what.to)
        {
            Some(Held::InBand)
        } else if is_unsure(&what.from) || is_unsure(&what.to) || is_promised(what, *leaves) {
            Some(Held::Earlier)
        } else if is_exchange && is_stale {
            Some(Held::Prices)
        } else if what.amount < limits.amount_min && !funds_payouts(what) {
            Some(Held::TooSmall)
        } else if what.starts_s != Some(0) {
            Some(Held::NotThere)
        } else if quiet_s < limits.cool_down_s {
            Some(Held::CoolDown {
                for_s: limits.cool_down_s - quiet_s,
            })
        } else if what.cost > left {
            Some(Held::Budget {
                left: rules.money(left, &currency),
            })
        } else if in_flight >= limits.in_flight_max {
            Some(Held::InFlight)
        } else {
            None
        };
        if held.is_none() {
            in_flight += 1;
            *spent = spent.saturating_add(what.cost);
            *leaves = leaves.saturating_add(what.amount);
        }
        moves.push(Proposed {
            what: what.clone(),
            currency,
            held,
        });
    }
    Ok(Decision {
        problem,
        plan,
        moves,
    })
}
