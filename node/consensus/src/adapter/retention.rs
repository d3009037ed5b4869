//! Keeps the log at its configured size: a snapshot first, then a purge up to what it contains.
//!
//! Under a steady stream of writes the wanted purge is always a little ahead of the newest snapshot, so each round
//! purges what the snapshot allows and asks for the next one only when the last has arrived.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::time::Instant;

use super::types::{Raft, RaftLogId};
use crate::log::Log;
use crate::storage;
use crate::vitals;

const PAUSE: Duration = Duration::from_millis(500);
/// A snapshot that has not arrived by then was refused or lost: ask again.
const SNAPSHOT_MAX: Duration = Duration::from_secs(60);

/// A learner gets the stale snapshot when the new one takes longer.
const RENEW_MAX: Duration = Duration::from_secs(30);
/// A snapshot is stale with more than this part of the log's size behind it.
const STALE_PART: u64 = 8;

/// Indexes that decide; `None` before the first.
#[derive(Debug, Clone, Copy)]
struct Progress {
    applied: Option<u64>,
    snapshot: Option<u64>,
    purged: Option<u64>,
}

/// What to do in one round.
#[derive(Debug, PartialEq, Eq)]
struct Plan {
    /// Purge up to this index.
    purge: Option<u64>,
    /// Build a snapshot.
    snapshot: bool,
}

/// `first_kept` is the first entry that the log has room to keep; `None` when everything fits.
fn plan(first_kept: Option<u64>, progress: Progress, building: bool) -> Plan {
    let wanted = first_kept
        .and_then(|index| index.checked_sub(1))
        .map(|index| index.min(progress.applied.unwrap_or(0)))
        .filter(|index| Some(*index) > progress.purged);
    let Some(wanted) = wanted else {
        return Plan {
            purge: None,
            snapshot: false,
        };
    };
    let allowed = progress.snapshot.map(|snapshot| snapshot.min(wanted));
    Plan {
        purge: allowed.filter(|index| Some(*index) > progress.purged),
        snapshot: allowed != Some(wanted) && !building,
    }
}

/// Last entries of the snapshots that others are receiving. They need the log behind it next: were that gone, they would need another
/// snapshot, and under a steady stream of writes another one after that, for ever.
#[derive(Clone, Debug, Default)]
pub struct Holds(Arc<Mutex<Vec<u64>>>);

/// Holds the log behind one snapshot until it is dropped.
pub struct Hold(Holds, u64);

impl Holds {
    pub fn hold(&self, index: u64) -> Hold {
        self.lock().push(index);
        Hold(self.clone(), index)
    }

    /// Without those whose log is gone already: keeping what came later would help nobody.
    fn lowest(&self, purged: Option<u64>) -> Option<u64> {
        let is_there = |index: &u64| Some(*index) >= purged;
        self.lock().iter().copied().filter(is_there).min()
    }

    fn lock(&self) -> MutexGuard<'_, Vec<u64>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        let mut held = self.0.lock();
        if let Some(at) = held.iter().position(|index| *index == self.1) {
            held.swap_remove(at);
        }
    }
}

/// The index before which a snapshot is stale. One is built only when the log needs room, so the newest may have the whole log behind
/// it, and replaying a transfer costs several times as much as receiving it in a file.
#[derive(Clone, Debug, Default)]
pub struct Staleness(Arc<AtomicU64>);

impl Staleness {
    /// Has another snapshot built when the one up to `index` is stale and `target` is a learner; a voter is missed, and gets what is
    /// there. True when there is a newer one now.
    pub(crate) async fn renew(&self, raft: &Raft, target: u64, index: u64) -> bool {
        let members = raft.metrics().borrow_watched().membership_config.clone();
        if index >= self.0.load(Ordering::Relaxed) || members.voter_ids().any(|id| id == target) {
            return false;
        }
        tracing::info!(
            node = target,
            index,
            "the snapshot is stale: building one for a learner"
        );
        if raft.trigger().snapshot().await.is_err() {
            return false;
        }
        let wait = raft.wait(Some(RENEW_MAX));
        let newer = wait.metrics(
            |now| now.snapshot.is_some_and(|id| id.index > index),
            "a snapshot",
        );
        newer.await.is_ok()
    }
}

/// The first entry to keep: as the size allows, and all behind `held`.
fn first_kept(within: Option<u64>, held: Option<u64>) -> Option<u64> {
    within.map(|first| held.map_or(first, |held| first.min(held.saturating_add(1))))
}

/// Runs until Raft ends.
pub(crate) async fn run(
    raft: Raft,
    log: Log,
    storage: Arc<dyn storage::Store>,
    vitals: vitals::Handle,
    holds: Holds,
    staleness: Staleness,
    keep_bytes: u64,
) {
    let mut held_before = None;
    // The snapshot that was there when the next one was asked for, and when that was.
    let mut asked: Option<(Option<u64>, Instant)> = None;
    loop {
        tokio::time::sleep(PAUSE).await;
        let (progress, ended) = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            let index = |id: &Option<RaftLogId>| id.as_ref().map(|id| id.index);
            let progress = Progress {
                applied: index(&metrics.last_applied),
                snapshot: index(&metrics.snapshot),
                purged: index(&metrics.purged),
            };
            (progress, metrics.running_state.is_err())
        };
        if ended {
            return;
        }
        let recent = log
            .first_index_within(keep_bytes / STALE_PART)
            .min(progress.applied);
        let recent = recent.filter(|_| vitals.has_ample_room());
        staleness.0.store(recent.unwrap_or(0), Ordering::Relaxed);
        let building = asked
            .is_some_and(|(before, at)| before == progress.snapshot && at.elapsed() < SNAPSHOT_MAX);
        // One round longer than the snapshot takes: by then Raft sends the log, and keeps what it sends.
        let now = holds.lowest(progress.purged);
        let held = now
            .into_iter()
            .chain(std::mem::replace(&mut held_before, now));
        // Long before new work is refused: nothing can be purged then until the next snapshot is built.
        let held = held.min().filter(|_| vitals.has_ample_room());
        let first = first_kept(log.first_index_within(keep_bytes), held);
        let plan = plan(first, progress, building);
        if let Some(index) = plan.purge {
            tracing::debug!(index, "purging the log");
            if raft.trigger().purge_log(index).await.is_err() {
                return;
            }
        }
        // A snapshot waits for a run, and a run for room on the disk: asking would only make applying wait too.
        if plan.snapshot && !storage.is_waiting_for_space() {
            let durable = storage.committed().map(|id| id.index);
            tracing::info!(
                ?progress,
                ?durable,
                "the log exceeds its size limit: building a snapshot"
            );
            asked = Some((progress.snapshot, Instant::now()));
            if raft.trigger().snapshot().await.is_err() {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn progress(
        applied: u64,
        snapshot: impl Into<Option<u64>>,
        purged: impl Into<Option<u64>>,
    ) -> Progress {
        Progress {
            applied: Some(applied),
            snapshot: snapshot.into(),
            purged: purged.into(),
        }
    }

    #[test]
    fn a_log_that_fits_is_left_alone() {
        let plan = plan(None, progress(100, 50, 10), false);
        assert_eq!((plan.purge, plan.snapshot), (None, false));
    }

    #[test]
    fn a_snapshot_comes_before_a_purge() {
        let plan = plan(Some(80), progress(100, None, None), false);
        assert_eq!((plan.purge, plan.snapshot), (None, true));
    }

    /// Writers that outrun every snapshot must not keep the log from shrinking.
    #[test]
    fn what_the_snapshot_allows_is_purged_at_once() {
        let plan = plan(Some(80), progress(100, 50, 10), true);
        assert_eq!((plan.purge, plan.snapshot), (Some(50), false));
    }

    #[test]
    fn the_next_snapshot_is_asked_for_when_the_last_has_arrived() {
        assert!(plan(Some(80), progress(100, 50, 50), false).snapshot);
        assert!(!plan(Some(80), progress(100, 50, 50), true).snapshot);
    }

    #[test]
    fn a_snapshot_that_is_ahead_serves_later_purges_too() {
        let plan = plan(Some(80), progress(100, 95, 50), false);
        assert_eq!((plan.purge, plan.snapshot), (Some(79), false));
    }

    /// However long a snapshot takes, the log behind it is there when it has arrived.
    #[test]
    fn the_log_behind_a_snapshot_on_its_way_stays() {
        let holds = Holds::default();
        let (older, newer) = (holds.hold(50), holds.hold(70));
        let purge = || {
            let first = first_kept(Some(80), holds.lowest(Some(10)));
            plan(first, progress(100, 95, 10), false).purge
        };
        assert_eq!(purge(), Some(50));
        assert_eq!(
            holds.lowest(Some(60)),
            Some(70),
            "the log behind 50 is gone"
        );
        drop(older);
        assert_eq!(purge(), Some(70));
        drop(newer);
        assert_eq!(purge(), Some(79));
    }

    #[test]
    fn nothing_is_purged_twice() {
        let plan = plan(Some(80), progress(100, 95, 79), false);
        assert_eq!((plan.purge, plan.snapshot), (None, false));
    }
}
