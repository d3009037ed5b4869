//! What was moved, and what it cost: kept in the ledger, so that a treasurer who starts anew keeps to the same limits.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::inspection::Setback;
use crate::plan::Move;

/// Moves that are remembered; the oldest that are over give way. With names of 64 bytes they fit into a document.
const MOVES_MAX: usize = 500;
const HOUR_NS: u64 = 3_600_000_000_000;
const DAY_NS: u64 = 24 * HOUR_NS;
/// For this long a full journal keeps each way's last move of a day, so that a late return is noticed.
const WATCHED_NS: u64 = 14 * DAY_NS;

/// Where a move stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Standing {
    /// Written down, and not known to have begun.
    Decided,
    /// Begun, and no rail has taken it yet: the pool that pays seems to have its money still.
    Waiting,
    /// On its way.
    Moving,
    /// It has arrived.
    Done,
    /// It was not made; the money is where it was.
    Failed,
    /// It had arrived and came back: the money is where it was, and what it cost is spent.
    Returned,
}

impl Standing {
    /// Nothing more becomes of it.
    #[must_use]
    pub fn is_over(self) -> bool {
        !matches!(
            self,
            Standing::Decided | Standing::Waiting | Standing::Moving
        )
    }
}

/// A move that was decided.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Its id, under which it is made once.
    pub id: String,
    /// When it was decided, in ns; of one that failed, when that was known.
    pub at: u64,
    /// The currency of its cost.
    pub currency: String,
    /// What is moved.
    pub what: Move,
    /// Where it stands.
    pub standing: Standing,
}

impl Entry {
    pub(super) fn takes(&self, from: &str, to: &str, rail: &str) -> bool {
        self.what.from == from && self.what.to == to && self.what.rail == rail
    }
}

/// Moves, the oldest first.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Journal {
    /// The moves.
    pub moves: Vec<Entry>,
    /// What moves have cost that gave way, by currency and hour since 1970: more moves in a day than are remembered keep to its budget too.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub costs: BTreeMap<String, BTreeMap<u64, u64>>,
}

impl Journal {
    /// What was spent in the 24 hours before a moment, by currency. What failed has cost nothing.
    #[must_use]
    pub fn spent(&self, now: u64) -> BTreeMap<String, u64> {
        let mut spent = BTreeMap::<String, u64>::new();
        let since = now.saturating_sub(DAY_NS);
        for (currency, hours) in &self.costs {
            let recent = hours.range(since / HOUR_NS..).map(|(_, cost)| *cost);
            let sum = recent.fold(0, u64::saturating_add);
            if sum > 0 {
                spent.insert(currency.clone(), sum);
            }
        }
        let counted = |entry: &&Entry| entry.at > since && entry.standing != Standing::Failed;
        for entry in self.moves.iter().filter(counted) {
            let sum = spent.entry(entry.currency.clone()).or_default();
            *sum = sum.saturating_add(entry.what.cost);
        }
        spent
    }

    /// Moves on their way, or about to be.
    pub fn moving(&self) -> impl Iterator<Item = &Entry> {
        self.moves.iter().filter(|entry| !entry.standing.is_over())
    }

    /// When money was last moved from one pool to another, in ns; also in vain.
    #[must_use]
    pub fn last(&self, from: &str, to: &str) -> Option<u64> {
        let mut same = self.moves.iter().rev();
        same.find(|entry| entry.what.from == from && entry.what.to == to)
            .map(|entry| entry.at)
    }

    /// Whether the last move by a way has failed or was returned, less than an hour ago.
    #[must_use]
    pub fn has_failed(&self, from: &str, to: &str, rail: &str, now: u64) -> bool {
        let mut moves = self.moves.iter().rev();
        let last = moves.find(|it| it.takes(from, to, rail));
        last.is_some_and(|it| {
            matches!(it.standing, Standing::Failed | Standing::Returned)
                && it.at.saturating_add(HOUR_NS) > now
        })
    }

    /// Charges returns to the budget of the day on which they came back, also for moves that had arrived.
    pub(super) fn charge(&mut self, setbacks: &[Setback]) {
        for setback in setbacks {
            let Some(entry) = self.moves.iter_mut().find(|entry| entry.id == setback.id) else {
                continue;
            };
            if entry.standing == Standing::Failed && setback.cost == 0 {
                continue;
            }
            entry.what.cost = entry.what.cost.max(setback.cost);
            if entry.standing.is_over() {
                entry.standing = Standing::Returned;
                entry.at = entry.at.max(setback.at);
            }
        }
    }

    /// The index of the entry that a full journal drops.
    fn least_needed(&self, now: u64) -> Option<usize> {
        let over = || {
            self.moves
                .iter()
                .enumerate()
                .filter(|(_, entry)| entry.standing.is_over())
        };
        let is_watched = |index: usize, entry: &Entry| {
            let Move { from, to, rail, .. } = &entry.what;
            let replaces = |later: &Entry| {
                later.standing == entry.standing
                    && later.at / DAY_NS == entry.at / DAY_NS
                    && later.takes(from, to, rail)
            };
            entry.standing != Standing::Failed
                && now.saturating_sub(entry.at) < WATCHED_NS
                && !self.moves[index + 1..].iter().any(replaces)
        };
        let (index, _) = over()
            .find(|(index, entry)| !is_watched(*index, entry))
            .or_else(|| over().next())?;
        Some(index)
    }

    /// Adds moves, and forgets the oldest that are over, but not what they have cost today.
    pub fn add(&mut self, entries: Vec<Entry>, now: u64) {
        self.moves.extend(entries);
        while self.moves.len() > MOVES_MAX {
            let Some(at) = self.least_needed(now) else {
                break;
            };
            let entry = self.moves.remove(at);
            if entry.standing != Standing::Failed && entry.what.cost > 0 {
                let hours = self.costs.entry(entry.currency).or_default();
                let cost = hours.entry(entry.at / HOUR_NS).or_default();
                *cost = cost.saturating_add(entry.what.cost);
            }
        }
        let since = now.saturating_sub(DAY_NS) / HOUR_NS;
        self.costs.retain(|_, hours| {
            hours.retain(|hour, _| *hour >= since);
            !hours.is_empty()
        });
    }

    /// Reads it; nothing is an empty one.
    ///
    /// # Errors
    /// When it is of a newer version.
    pub fn from_bytes(bytes: Option<&[u8]>) -> Result<Self, serde_json::Error> {
        bytes.map_or(Ok(Journal::default()), serde_json::from_slice)
    }

    /// Its text.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        // Numbers, text and lists, which JSON can hold.
        serde_json::to_vec(self).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(at: u64, cost: u64, standing: Standing) -> Entry {
        Entry {
            id: at.to_string(),
            at,
            currency: "EUR".to_owned(),
            what: Move {
                way: 0,
                from: "bank".to_owned(),
                to: "rail".to_owned(),
                rail: "books".to_owned(),
                amount: 50,
                arriving: 50,
                cost,
                starts_s: Some(0),
                arrives_s: Some(0),
            },
            standing,
        }
    }

    #[test]
    fn moves_that_are_forgotten_still_count_for_their_day() {
        let now = 100 * DAY_NS;
        let mut journal = Journal::default();
        journal.add(vec![entry(now, 7, Standing::Failed)], now);
        for _ in 0..3 * MOVES_MAX {
            journal.add(vec![entry(now, 2, Standing::Done)], now);
        }
        assert_eq!(journal.moves.len(), MOVES_MAX);
        let spent = |journal: &Journal, now| journal.spent(now).get("EUR").copied();
        assert_eq!(spent(&journal, now), Some(6 * MOVES_MAX as u64));
        let read = Journal::from_bytes(Some(&journal.to_bytes()));
        assert_eq!(read.ok().as_ref(), Some(&journal));
        let later = now + 2 * DAY_NS;
        assert_eq!(spent(&journal, later), None);
        journal.add(Vec::new(), later);
        assert!(journal.costs.is_empty());
    }

    #[test]
    fn a_full_journal_keeps_a_move_of_each_recent_day() {
        let mut journal = Journal::default();
        for day in 1..=20 {
            journal.add(
                vec![entry(day * DAY_NS, 0, Standing::Done); MOVES_MAX],
                day * DAY_NS,
            );
        }
        let mut days: Vec<_> = journal
            .moves
            .iter()
            .map(|entry| entry.at / DAY_NS)
            .collect();
        days.dedup();
        assert_eq!(days, Vec::from_iter(7..=20));
    }

    #[test]
    fn what_came_back_has_cost_its_fee() {
        let moves = [Standing::Failed, Standing::Returned, Standing::Decided];
        let journal = Journal {
            moves: moves.map(|standing| entry(9, 5, standing)).to_vec(),
            ..Journal::default()
        };
        assert_eq!(journal.spent(10).get("EUR"), Some(&10));
        assert_eq!(journal.moving().count(), 1);
    }
}
