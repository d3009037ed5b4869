//! The time that the voters' readings determine. `configs` holds one set of voters, or two while the membership changes.

use std::collections::BTreeSet;

use super::{NoTime, Reading, SPREAD_MAX_NS};

/// Bounds on the right time, at most [`SPREAD_MAX_NS`] apart.
#[derive(Debug, Clone, Copy)]
pub(super) struct Interval {
    pub(super) earliest_ns: u64,
    pub(super) latest_ns: u64,
}

impl Interval {
    pub(super) fn at(time_ns: u64) -> Self {
        Self {
            earliest_ns: time_ns,
            latest_ns: time_ns,
        }
    }

    fn around(times: &[u64]) -> Option<Self> {
        let (earliest_ns, latest_ns) = (*times.iter().min()?, *times.iter().max()?);
        (latest_ns - earliest_ns <= SPREAD_MAX_NS).then_some(Self {
            earliest_ns,
            latest_ns,
        })
    }
}

/// The time by the system clocks. It is known whenever a quorum of them agrees.
pub(super) fn system_time(configs: &[BTreeSet<u64>], readings: &[(u64, Reading)]) -> Option<u64> {
    let bounds = bounds(configs, readings, |reading| reading.system_ns)?;
    Some(Interval::around(&bounds)?.earliest_ns)
}

/// The cluster's time. It is known whenever `system_ns` is.
pub(super) fn cluster_time(
    configs: &[BTreeSet<u64>],
    readings: &[(u64, Reading)],
    system_ns: Option<u64>,
) -> Result<Interval, NoTime> {
    let bounds =
        bounds(configs, readings, |reading| reading.time_ns).ok_or(NoTime::TooFewClocks)?;
    if let Some(agreed) = Interval::around(&bounds) {
        return Ok(agreed);
    }
    // A node that has just started defers to those that kept running.
    let confirmed: Vec<u64> = readings
        .iter()
        .filter(|(id, reading)| {
            reading.is_confirmed && configs.iter().any(|voters| voters.contains(id))
        })
        .map(|(_, reading)| reading.time_ns)
        .collect();
    if let Some(agreed) = Interval::around(&confirmed) {
        return Ok(agreed);
    }
    // The system clocks reveal which running node lost count. If all have just started, the earliest time overcharges no stream.
    let system_ns = system_ns.ok_or(NoTime::Disagreement)?;
    let nearest = confirmed
        .into_iter()
        .min_by_key(|time_ns| time_ns.abs_diff(system_ns));
    nearest
        .or(bounds.into_iter().min())
        .map(Interval::at)
        .ok_or(NoTime::TooFewClocks)
}

/// A lower and an upper bound from each set of voters; `None` without readings from a quorum of each.
fn bounds(
    configs: &[BTreeSet<u64>],
    readings: &[(u64, Reading)],
    clock: fn(&Reading) -> u64,
) -> Option<Vec<u64>> {
    let mut bounds = Vec::new();
    for voters in configs {
        let mut times: Vec<u64> = readings
            .iter()
            .filter(|(id, _)| voters.contains(id))
            .map(|(_, reading)| clock(reading))
            .collect();
        times.sort_unstable();
        // Every quorum holds a correct clock. With all of an odd number of voters, both bounds are the median.
        let quorum = voters.len() / 2 + 1;
        let spare = times.len().checked_sub(quorum)?;
        bounds.extend([times[spare], times[quorum - 1]]);
    }
    (!bounds.is_empty()).then_some(bounds)
}
