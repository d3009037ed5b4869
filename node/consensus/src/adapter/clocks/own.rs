//! The cluster's time as this node counts it.

use std::time::Instant;

use super::agreement::Interval;
use super::saved::Saved;
use super::{Reading, SPREAD_MAX_NS, nanoseconds};

/// A larger difference from the system clocks waits for an operator.
pub(crate) const FOLLOWED_NS: u64 = 300_000_000_000;
/// A difference shrinks by one part in this many of the elapsed time, which bounds the error of a stream's rate.
pub(crate) const SLEW: u64 = 20;
/// The same for the last second, which may be a leap second or the error of a single clock.
const FINE_SLEW: u64 = 1_000;
/// Above the error of a sample, so that nodes do not copy each other's measurement errors.
const TOLERANCE_NS: u64 = 300_000_000;

#[derive(Debug)]
pub(super) enum OwnClock {
    /// Until the first comparison with a quorum, the time comes from the system clock.
    Starting(Option<Saved>),
    /// From then on, it advances with the monotonic clock.
    Running { time_ns: u64, at: Instant },
}

impl Default for OwnClock {
    fn default() -> Self {
        Self::Starting(None)
    }
}

impl OwnClock {
    pub(super) fn read(&self, wall_ns: u64, now: Instant) -> Reading {
        let time_ns = match self {
            Self::Starting(saved) => saved.map_or(wall_ns, |saved| saved.resume(wall_ns)),
            Self::Running { time_ns, at } => {
                time_ns.saturating_add(nanoseconds(now.saturating_duration_since(*at)))
            }
        };
        Reading {
            time_ns,
            system_ns: wall_ns,
            is_confirmed: matches!(self, Self::Running { .. }),
        }
    }

    /// Advances to `now`, slightly faster or slower so as to approach the voters' system time.
    pub(super) fn steer(&mut self, system_ns: Option<u64>, now: Instant) {
        let Self::Running { time_ns, at } = self else {
            return;
        };
        let elapsed_ns = nanoseconds(now.saturating_duration_since(*at));
        (*time_ns, *at) = (time_ns.saturating_add(elapsed_ns), now.max(*at));
        if let Some(system_ns) = system_ns
            && system_ns.abs_diff(*time_ns) <= FOLLOWED_NS
        {
            let coarse_ns = system_ns.abs_diff(*time_ns).saturating_sub(SPREAD_MAX_NS);
            let change_ns = coarse_ns.clamp(elapsed_ns / FINE_SLEW, elapsed_ns / SLEW);
            *time_ns = system_ns.clamp(
                time_ns.saturating_sub(change_ns),
                time_ns.saturating_add(change_ns),
            );
        }
    }

    /// Takes the cluster's time, unless this node's is consistent with it.
    pub(super) fn adopt(&mut self, agreed: Interval, wall_ns: u64, now: Instant) {
        let own = self.read(wall_ns, now);
        // A starting node must not become confirmed with a time that only its own clock supports.
        let latest_ns = if own.is_confirmed {
            agreed.latest_ns
        } else {
            agreed.earliest_ns
        };
        let error_ns = own
            .time_ns
            .abs_diff(own.time_ns.clamp(agreed.earliest_ns, latest_ns));
        if error_ns > TOLERANCE_NS {
            *self = Self::Running {
                time_ns: agreed.earliest_ns,
                at: now,
            };
        } else if !own.is_confirmed {
            *self = Self::Running {
                time_ns: own.time_ns,
                at: now,
            };
        }
    }
}
