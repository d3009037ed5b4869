//! Cluster time, which a minority of wrong clocks cannot move. `docs/operating/clocks.md` states the guarantees.
//!
//! Each node counts the cluster's time with its monotonic clock, and steers it gradually towards the voters' system clocks.
//! Peers' responses carry both times. A sample is corrected by half the round trip and advanced by our monotonic clock, so a step
//! of our system clock does not affect it. While the samples do not determine the time, nothing is proposed.

mod agreement;
#[cfg(test)]
mod correction_tests;
pub mod keeper;
mod own;
mod saved;
mod source;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use self::agreement::Interval;
use self::own::OwnClock;
pub(crate) use self::own::{FOLLOWED_NS, SLEW};
pub use self::source::{Clock, SkewedClock, SystemClock};

/// A sample over a longer round trip does not replace a live one.
pub const ROUND_TRIP_MAX: Duration = Duration::from_millis(400);
/// A sample over a longer round trip is discarded: this process may have been paused since the response arrived.
const ROUND_TRIP_USABLE: Duration = Duration::from_secs(2);
/// How far a proposed time may lie above or below the lower median.
pub const AHEAD_MAX: Duration = Duration::from_millis(500);
/// Clocks that differ by more than this do not determine the time.
const SPREAD_MAX_NS: u64 = 1_000_000_000;
/// A voter silent for longer than this is not live and its clock does not count.
pub const SAMPLE_AGE_MAX: Duration = Duration::from_secs(5);

/// The time on one node.
#[derive(Debug, Clone, Copy)]
pub struct Reading {
    /// The cluster's time as that node counts it.
    pub time_ns: u64,
    pub system_ns: u64,
    /// The node has compared its time with a quorum's since it started.
    pub is_confirmed: bool,
}

impl Reading {
    fn after(self, elapsed: Duration) -> Self {
        let advance = |time_ns: u64| time_ns.saturating_add(nanoseconds(elapsed));
        Self {
            time_ns: advance(self.time_ns),
            system_ns: advance(self.system_ns),
            ..self
        }
    }
}

#[derive(Debug, Clone, Copy)]
struct Sample {
    reading: Reading,
    taken: Instant,
}

impl Sample {
    fn is_live(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.taken) <= SAMPLE_AGE_MAX
    }

    fn at(&self, now: Instant) -> Reading {
        self.reading
            .after(now.saturating_duration_since(self.taken))
    }
}

pub const DISAGREEMENT: &str = "the clocks of the reachable voters disagree";

/// Why the cluster's time is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NoTime {
    #[error("the clocks of a majority are unknown")]
    TooFewClocks,
    #[error("{DISAGREEMENT}")]
    Disagreement,
}

/// The cluster's time, and this node's proposal near it.
#[derive(Debug, Clone, Copy)]
pub struct Time {
    pub agreed_ns: u64,
    pub(crate) proposed_ns: u64,
    /// The time by the voters' system clocks, if they determine one.
    pub system_ns: Option<u64>,
}

impl Time {
    /// How far the voters' system clocks are ahead of the cluster's time.
    pub fn step_ns(&self) -> Option<i64> {
        Some(difference_ns(self.system_ns?, self.agreed_ns))
    }
}

#[derive(Debug, Default)]
struct State {
    own: OwnClock,
    peers: BTreeMap<u64, Sample>,
    /// The ledger's last timestamp.
    ledger_ns: u64,
    /// The system time that an operator last accepted, and when.
    accepted: Option<(u64, Instant)>,
}

impl State {
    /// The only two jumps of the cluster's time towards the system clocks.
    fn jump(&self, agreed_ns: u64, system_ns: u64, now: Instant) -> Option<u64> {
        // An acceptance outlasts the samples taken before it, and covers no further step.
        if let Some((accepted_ns, at)) = self.accepted
            && now.saturating_duration_since(at) <= SAMPLE_AGE_MAX
            && system_ns.abs_diff(accepted_ns) <= nanoseconds(SAMPLE_AGE_MAX)
        {
            return Some(system_ns);
        }
        // Skipping time that the ledger has already passed charges nothing.
        let passed_ns = self.ledger_ns.min(system_ns);
        (passed_ns.saturating_sub(agreed_ns) > SPREAD_MAX_NS).then_some(passed_ns)
    }
}

/// This node's clock and the latest sample of each peer.
#[derive(Debug, Default)]
pub struct Clocks {
    state: Mutex<State>,
}

impl Clocks {
    /// Records what `peer` answered to a heartbeat, `round_trip` after it was sent.
    pub(crate) fn record_reading(
        &self,
        peer: u64,
        round_trip: Duration,
        mut reading: Reading,
        now: Instant,
    ) {
        if reading.time_ns == 0 || reading.system_ns == 0 || round_trip > ROUND_TRIP_USABLE {
            return;
        }
        let peers = &mut self.lock().peers;
        // A slow response has usually waited for the peer's disk, and the peer read its clock after that.
        if round_trip <= ROUND_TRIP_MAX {
            reading = reading.after(round_trip / 2);
        } else if peers.get(&peer).is_some_and(|old| old.is_live(now)) {
            return;
        }
        peers.insert(
            peer,
            Sample {
                reading,
                taken: now,
            },
        );
    }

    /// Lets the cluster's time jump to the voters' system clocks, if they show about `system_ns`.
    pub fn accept(&self, system_ns: u64, now: Instant) {
        self.lock().accepted = Some((system_ns, now));
    }

    /// What this node tells its peers.
    pub fn own(&self, clock: &dyn Clock) -> Reading {
        self.lock().own.read(clock.wall_ns(), clock.monotonic())
    }

    /// The time to propose when the own clock shows `wall_ns`. `None` while the clocks do not determine it in one of the `configs`,
    /// of which there are two while the membership changes.
    pub fn proposal_ns(
        &self,
        own: u64,
        configs: &[BTreeSet<u64>],
        wall_ns: u64,
        now: Instant,
    ) -> Option<u64> {
        Some(self.time(own, configs, wall_ns, now).ok()?.proposed_ns)
    }

    /// Compares the clocks, and corrects this node's time by the result.
    pub fn time(
        &self,
        own_id: u64,
        configs: &[BTreeSet<u64>],
        wall_ns: u64,
        now: Instant,
    ) -> Result<Time, NoTime> {
        let state = &mut *self.lock();
        let mut readings: Vec<(u64, Reading)> = state
            .peers
            .iter()
            .filter(|(_, sample)| sample.is_live(now))
            .map(|(id, sample)| (*id, sample.at(now)))
            .collect();
        readings.push((own_id, state.own.read(wall_ns, now)));
        let system_ns = agreement::system_time(configs, &readings);
        state.own.steer(system_ns, now);
        let own = state.own.read(wall_ns, now);
        readings.pop();
        readings.push((own_id, own));

        let mut agreed = agreement::cluster_time(configs, &readings, system_ns)?;
        if let Some(time_ns) =
            system_ns.and_then(|system_ns| state.jump(agreed.earliest_ns, system_ns, now))
        {
            agreed = Interval::at(time_ns);
        }
        state.own.adopt(agreed, wall_ns, now);
        let (agreed_ns, margin) = (agreed.earliest_ns, nanoseconds(AHEAD_MAX));
        let proposed_ns = match crate::planted::is("expiry-by-own-clock") {
            true => wall_ns,
            false => own.time_ns.clamp(
                agreed_ns.saturating_sub(margin),
                agreed_ns.saturating_add(margin),
            ),
        };
        Ok(Time {
            agreed_ns,
            proposed_ns,
            system_ns,
        })
    }

    /// How far each peer's system clock is ahead of the own one, which shows `wall_ns`, for status and metrics.
    pub fn offsets_ns(&self, wall_ns: u64, now: Instant) -> Vec<(u64, i64)> {
        let offset = |sample: &Sample| difference_ns(sample.at(now).system_ns, wall_ns);
        self.lock()
            .peers
            .iter()
            .map(|(peer, sample)| (*peer, offset(sample)))
            .collect()
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, State> {
        self.state
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

fn difference_ns(time_ns: u64, base_ns: u64) -> i64 {
    let distance = i64::try_from(time_ns.abs_diff(base_ns)).unwrap_or(i64::MAX);
    if time_ns < base_ns {
        -distance
    } else {
        distance
    }
}

fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}
