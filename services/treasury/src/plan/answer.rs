//! What a plan says.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use serde::{Deserialize, Serialize};

use super::fixed::Quality;
use super::problem::Problem;
use crate::Money;

/// One movement of money.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Move {
    /// The way that it takes, by its place in [`Problem::ways`].
    pub way: usize,
    /// The pool that pays.
    pub from: String,
    /// The pool that is paid.
    pub to: String,
    /// The rail that carries it.
    pub rail: String,
    /// What leaves, in minor units of the paying pool.
    pub amount: u64,
    /// What arrives, in minor units of the pool that is paid; the same as `amount` within a currency.
    pub arriving: u64,
    /// What it costs, in minor units of the paying pool, rounded up: by the amount, for the use, and by the spread.
    pub cost: u64,
    /// When the paying pool holds the money, in seconds from now. None: when money has come that is in flight to it already.
    pub starts_s: Option<u64>,
    /// When it arrives, in seconds from now.
    pub arrives_s: Option<u64>,
}

/// Which side of its band a pool stays on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Side {
    /// Under its lowest balance.
    Missing,
    /// Over its highest balance.
    Excess,
}

/// Why a pool cannot be brought into its band.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// No way leads there.
    NoWay,
    /// Ways lead there, but what they bring comes after it is needed.
    TooLate,
    /// The ways that lead there carry all they can.
    WaysFull,
    /// No pool that it is joined with has anything to spare (or room, for an excess).
    NothingToSpare,
    /// It could be done, but costs more than it is worth, or less is needed than the smallest amount of a way.
    TooDear,
}

impl fmt::Display for Reason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Reason::NoWay => "no route reaches it",
            Reason::TooLate => "funds would arrive too late",
            Reason::WaysFull => "its routes are at capacity",
            Reason::NothingToSpare => "no connected pool has enough surplus or capacity",
            Reason::TooDear => {
                "the move costs more than it is worth, or is below the route's minimum"
            }
        })
    }
}

/// A pool that stays out of its band.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unmet {
    /// Its name.
    pub pool: String,
    /// On which side.
    pub side: Side,
    /// By how much, in its minor units.
    pub amount: u64,
    /// Why.
    pub reason: Reason,
}

/// Which moves to make. Made by [`plan`](super::plan).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// What to move, in the order of the ways.
    pub moves: Vec<Move>,
    /// What the moves cost together, for each currency in its minor units.
    pub costs: BTreeMap<String, u64>,
    /// The pools that stay out of their band.
    pub unmet: Vec<Unmet>,
    /// How good the moves of each currency are. Given the conversions: see `converted`.
    pub quality: Quality,
    /// Money changes its currency. How much is decided on values at the prices given, with the spread as a cost, so there may be a plan
    /// that converts other amounts and costs less: by roundings where all pools reach their bands, and by more where some do not, because
    /// what a spread takes from a pool that holds too much is not counted as a relief.
    pub converted: bool,
    /// Moves that wait for each other were found too late and planned again without them: a cheaper plan may exist that is in time.
    pub hurried: bool,
    /// What was made least, for each currency in millionths of a minor unit: the costs before rounding, and what disorder is worth.
    pub weighed: BTreeMap<String, i128>,
}

impl Plan {
    /// The plan in sentences, for a person who has to agree to it. `problem` is the one it was made for, and `digits` gives the
    /// decimals of a currency's minor units.
    #[must_use]
    pub fn explain(&self, problem: &Problem, digits: impl Fn(&str) -> u8) -> String {
        let mut text = String::new();
        // Writing to a string does not fail.
        let _ = self.write(problem, digits, &mut text);
        text
    }

    fn write(
        &self,
        problem: &Problem,
        digits: impl Fn(&str) -> u8,
        text: &mut String,
    ) -> fmt::Result {
        if self.moves.is_empty() {
            writeln!(text, "Nothing is moved.")?;
        }
        let pools: BTreeMap<&str, _> = problem
            .pools
            .iter()
            .map(|pool| (pool.id.as_str(), pool))
            .collect();
        let currency = |id: &str| pools.get(id).map_or("", |pool| pool.currency.as_str());
        let money = |minor: u64, currency: &str| Money::new(minor, digits(currency), currency);
        let state = |id: &str| {
            let Some(pool) = pools.get(id) else {
                return String::new();
            };
            let have = pool.balance + pool.in_flight;
            let gap = |bound: i64| money(have.abs_diff(bound), &pool.currency);
            if have < pool.lowest {
                format!("{id} is {} under its lowest balance", gap(pool.lowest))
            } else if have > pool.highest {
                format!("{id} is {} over its highest balance", gap(pool.highest))
            } else {
                format!("{id} is within its band")
            }
        };
        for step in &self.moves {
            let (paid, got) = (currency(&step.from), currency(&step.to));
            write!(
                text,
                "Move {} from {} to {} by {}",
                money(step.amount, paid),
                step.from,
                step.to,
                step.rail
            )?;
            if paid != got {
                write!(text, ", which yields {}", money(step.arriving, got))?;
            }
            match (step.starts_s, step.arrives_s) {
                (Some(0), Some(arrives)) => write!(text, "; it arrives in {arrives} s")?,
                (Some(starts), Some(arrives)) => {
                    write!(
                        text,
                        "; it starts in {starts} s, once funded, and arrives in {arrives} s"
                    )?;
                }
                _ => write!(text, "; it starts when in-flight funds arrive")?,
            }
            writeln!(
                text,
                " and costs {}. {}; {}.",
                money(step.cost, paid),
                state(&step.to),
                state(&step.from)
            )?;
        }
        for unmet in &self.unmet {
            let side = if unmet.side == Side::Missing {
                "under its lowest"
            } else {
                "over its highest"
            };
            writeln!(
                text,
                "{} stays {} {side} balance: {}.",
                unmet.pool,
                money(unmet.amount, currency(&unmet.pool)),
                unmet.reason
            )?;
        }
        for (currency, cost) in self.costs.iter().filter(|(_, cost)| **cost > 0) {
            writeln!(text, "Total cost: {}.", money(*cost, currency))?;
        }
        writeln!(
            text,
            "{}",
            match self.quality {
                Quality::Exact => "The plan is optimal.",
                Quality::Searched => "A complete search found no cheaper plan.",
                Quality::Estimated => "The search for a cheaper plan was incomplete.",
            }
        )
    }
}
