//! Ways that banks refuse. A suspension follows from the journal, and is stored apart so that it outlives the entries.

use serde::{Deserialize, Serialize};

use super::inspection::{Inspection, Setback};
use super::journal::{Entry, Journal, Standing};
use super::treasurer::View;
use crate::plan::Way;

/// This many costly returns within [`RETURNS_AMONG`] consecutive moves suspend a way, whatever their reason.
const RETURNS_MAX: usize = 3;
const RETURNS_AMONG: usize = 10;
/// Beyond this many records, those that no way uses any more are dropped.
const RECORDS_MAX: usize = 200;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    from: String,
    to: String,
    rail: String,
    destination: String,
    /// `None` once an operator has resumed the way.
    reason: Option<String>,
    /// Setbacks up to this time, in ns, cannot suspend the way again.
    counted_until: u64,
}

impl Record {
    fn is_of(&self, way: &Way, destination: &str) -> bool {
        self.from == way.from
            && self.to == way.to
            && self.rail == way.rail
            && self.destination == destination
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(super) struct Suspensions {
    ways: Vec<Record>,
}

impl Suspensions {
    pub(super) fn reason(&self, way: &Way, destination: &str) -> Option<&str> {
        self.ways
            .iter()
            .find(|record| record.is_of(way, destination))?
            .reason
            .as_deref()
    }

    /// Applies the setbacks. Applying them again changes nothing, so any number of treasurers may do it.
    pub(super) fn update(&mut self, view: &View, inspection: &Inspection) {
        let ways = || view.rules.ways.iter().zip(&inspection.ways);
        for (way, destination) in ways() {
            let Ok(destination) = destination else {
                continue;
            };
            let known = self
                .ways
                .iter()
                .find(|record| record.is_of(way, destination));
            let since = known.map_or(0, |record| record.counted_until);
            let setbacks = inspection
                .setbacks
                .iter()
                .filter(|setback| setback.at > since && setback.destination == *destination);
            let history = history(&view.journal, way, &setbacks.collect::<Vec<_>>());
            let Some(counted_until) = history
                .iter()
                .filter_map(|sent| Some(sent.setback?.at))
                .max()
            else {
                continue;
            };
            let reason = known
                .and_then(|record| record.reason.clone())
                .or_else(|| verdict(&history));
            if reason.is_some() {
                self.ways.retain(|record| !record.is_of(way, destination));
                self.ways.push(Record {
                    from: way.from.clone(),
                    to: way.to.clone(),
                    rail: way.rail.clone(),
                    destination: destination.clone(),
                    reason,
                    counted_until,
                });
            }
        }
        if self.ways.len() > RECORDS_MAX {
            self.ways.retain(|record| {
                ways().any(|(way, destination)| {
                    record.is_of(way, destination.as_ref().unwrap_or(&record.destination))
                })
            });
        }
    }

    /// Returns how many suspensions it has lifted.
    pub(super) fn resume(&mut self, from: &str, to: &str, rail: Option<&str>) -> usize {
        self.ways
            .iter_mut()
            .filter(|record| {
                record.from == from
                    && record.to == to
                    && rail.is_none_or(|rail| rail == record.rail)
            })
            .filter_map(|record| record.reason.take())
            .count()
    }
}

struct Sent<'a> {
    entry: &'a Entry,
    setback: Option<&'a Setback>,
}

fn history<'a>(journal: &'a Journal, way: &Way, setbacks: &[&'a Setback]) -> Vec<Sent<'a>> {
    let sent = |entry: &'a Entry| Sent {
        entry,
        setback: setbacks
            .iter()
            .copied()
            .find(|setback| setback.id == entry.id),
    };
    journal
        .moves
        .iter()
        .filter(|entry| entry.takes(&way.from, &way.to, &way.rail))
        .map(sent)
        .collect()
}

/// Why a way with this history must be suspended, if it must.
fn verdict(history: &[Sent<'_>]) -> Option<String> {
    // An earlier release may have used the way successfully since.
    let arrived = history
        .iter()
        .filter(|sent| sent.entry.standing == Standing::Done);
    let worked_at = arrived.map(|sent| sent.entry.at).max().unwrap_or(0);
    let is_costly = |sent: &&Sent<'_>| {
        sent.setback.is_some()
            && sent.entry.standing == Standing::Returned
            && sent.entry.what.cost > 0
    };
    history.iter().enumerate().find_map(|(index, sent)| {
        let Setback {
            id,
            reason,
            is_permanent,
            ..
        } = sent.setback.filter(|setback| setback.at >= worked_at)?;
        if *is_permanent {
            return Some(format!("move {id} failed with {reason}"));
        }
        let returns = history[..=index]
            .iter()
            .rev()
            .take(RETURNS_AMONG)
            .filter(is_costly)
            .count();
        (returns >= RETURNS_MAX)
            .then(|| format!("{returns} moves were returned at a cost, the last with {reason}"))
    })
}
