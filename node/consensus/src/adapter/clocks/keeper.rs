//! Compares the clocks in the background, reports and saves the result, and passes an operator's acceptance to the voters.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use super::own::OwnClock;
use super::saved::{self, Saved};
use super::{
    AHEAD_MAX, Clocks, DISAGREEMENT, FOLLOWED_NS, NoTime, SLEW, SPREAD_MAX_NS, difference_ns,
    nanoseconds,
};
use crate::Handle;
use crate::adapter::blocking;
use crate::storage::Store;
use crate::transport::exchange;

const PERIOD: Duration = Duration::from_millis(100);
/// The file is rewritten when it is this old, or when the step has changed by this much.
const SAVED_AGE_MAX_NS: u64 = 5_000_000_000;
const SAVED_ERROR_MAX_NS: u64 = 100_000_000;
/// Rounds in which a quorum must receive an acceptance.
const ACCEPT_ROUNDS: usize = 5;

/// Why a step was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum AcceptError {
    #[error(
        "the system clocks of a quorum are unknown or disagree; correct them, or start the missing voters"
    )]
    NoSystemTime,
    #[error("the step is {:+.1} s, which exceeds the given maximum", seconds(*.0))]
    TooLarge(i64),
    #[error("no quorum confirmed the step; run the command again")]
    Unconfirmed,
}

/// A problem with the voters' clocks as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Problem {
    /// Writes are refused.
    Disagreement,
    /// The cluster's time is approaching the system clocks.
    Following,
    /// The difference is too large to follow.
    Waiting,
}

/// The clocks of a node that starts in `dir`.
pub fn open(dir: &Path) -> Clocks {
    let clocks = Clocks::default();
    match saved::read(dir) {
        Ok(saved) => clocks.lock().own = OwnClock::Starting(saved),
        Err(error) => {
            tracing::error!(%error, "cannot read clock.meta; the time comes from the peers or the system clock")
        }
    }
    clocks
}

/// Runs until its runtime stops.
pub async fn run(handle: Handle, storage: Arc<dyn Store>, dir: PathBuf) {
    let mut reported = None;
    let mut written: Option<Saved> = None;
    loop {
        tokio::time::sleep(PERIOD).await;
        let ledger_ns = storage.applied().clock.timestamp;
        handle.clocks.lock().ledger_ns = ledger_ns;
        let (problem, text) = handle.clock_problem().unzip();
        if std::mem::replace(&mut reported, problem) != problem {
            match text {
                Some(text) if problem == Some(Problem::Following) => tracing::warn!("{text}"),
                Some(text) => tracing::error!("{text}"),
                None => tracing::info!("the clock alarm has cleared"),
            }
        }
        let Ok(time) = handle.time() else { continue };
        let Some(step_ns) = time.step_ns() else {
            continue;
        };
        let current = Saved {
            time_ns: time.agreed_ns,
            step_ns,
        };
        if written.is_some_and(|old| {
            old.time_ns.abs_diff(current.time_ns) < SAVED_AGE_MAX_NS
                && old.step_ns.abs_diff(step_ns) < SAVED_ERROR_MAX_NS
        }) {
            continue;
        }
        written = Some(current);
        let content = (step_ns.unsigned_abs() > nanoseconds(AHEAD_MAX)).then_some(current);
        let dir = dir.clone();
        if let Ok(Err(error)) = blocking::run(move || saved::write(&dir, content)).await {
            tracing::warn!(%error, "cannot write clock.meta; retrying");
        }
    }
}

impl Handle {
    /// The current problem, with its description and remedy.
    pub fn clock_problem(&self) -> Option<(Problem, String)> {
        let step_ns = match self.time() {
            Ok(time) => time.step_ns()?,
            Err(NoTime::TooFewClocks) => return None,
            Err(NoTime::Disagreement) => {
                return Some((Problem::Disagreement, self.describe_disagreement()));
            }
        };
        let (size_ns, size_s) = (step_ns.unsigned_abs(), seconds(step_ns).abs());
        if size_ns <= SPREAD_MAX_NS {
            return None;
        }
        let (direction, pace) = if step_ns > 0 {
            ("ahead of", "fast")
        } else {
            ("behind", "slow")
        };
        let fact =
            format!("the voters' system time is {size_s:.1} s {direction} the cluster's time");
        Some(if size_ns <= FOLLOWED_NS {
            let (percent, minutes) = (100 / SLEW, (size_ns * SLEW).div_ceil(60_000_000_000));
            (
                Problem::Following,
                format!("{fact}, which runs {percent}% {pace} for about {minutes} min to match it"),
            )
        } else {
            let limit_s = size_s + 10.0;
            (
                Problem::Waiting,
                format!(
                    "{fact} and is ignored; correct the clocks or, if they are right, run `farthing cluster accept-time --max-step {limit_s:.0}s`"
                ),
            )
        })
    }

    /// Names each reachable voter's clock.
    pub fn describe_disagreement(&self) -> String {
        let (voters, own) = (self.voters(), self.node_id);
        let (wall_ns, now) = (self.clock.wall_ns(), self.clock.monotonic());
        let offsets: Vec<String> = self
            .clocks
            .lock()
            .peers
            .iter()
            .filter(|(id, sample)| voters.contains(id) && sample.is_live(now))
            .map(|(id, sample)| {
                let offset_s = seconds(difference_ns(sample.at(now).system_ns, wall_ns));
                format!("node {id} is {offset_s:+.1} s from node {own}")
            })
            .collect();
        format!(
            "writes are refused because {DISAGREEMENT} ({}); correct the clocks, or start the missing voters",
            offsets.join(", ")
        )
    }

    /// Sets the cluster's time to the voters' system clocks, and returns the step in ns. Voters that miss it follow the quorum.
    pub async fn accept_time(&self, step_max: Duration) -> Result<i64, AcceptError> {
        let time = self.time().map_err(|_| AcceptError::NoSystemTime)?;
        let (system_ns, step_ns) = time
            .system_ns
            .zip(time.step_ns())
            .ok_or(AcceptError::NoSystemTime)?;
        if step_ns.unsigned_abs() > nanoseconds(step_max) {
            return Err(AcceptError::TooLarge(step_ns));
        }
        let peers: Vec<_> = self
            .status()
            .members
            .into_iter()
            .filter(|peer| peer.voter && peer.id != self.node_id)
            .map(|peer| (peer.id, peer.member))
            .collect();
        for _ in 0..ACCEPT_ROUNDS {
            let reached =
                exchange::accept_time(&self.network, &self.vitals, &peers, system_ns).await;
            if 2 * reached >= peers.len() {
                self.clocks.accept(system_ns, self.clock.monotonic());
                let _ = self.time();
                tracing::warn!(
                    step_s = seconds(step_ns),
                    "an operator accepted the system clocks as the cluster's time"
                );
                return Ok(step_ns);
            }
            tokio::time::sleep(PERIOD).await;
        }
        Err(AcceptError::Unconfirmed)
    }
}

fn seconds(time_ns: i64) -> f64 {
    time_ns as f64 / 1e9
}
