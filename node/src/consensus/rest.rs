//! Rests of a node that has no vote yet and is far behind: nobody waits for it, but nodes and clients beside it do, and what it
//! writes delays the syncs of their logs.
//!
//! It takes an append when it has applied the one before and rested. That one brake holds back all that follows from an append: the
//! leader's reading and sending, this node's log, its applying and its runs.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::types::decode_membership;
use crate::storage::Store;

/// With fewer entries to come it goes at full speed: it is about to be counted on.
const BEHIND_MIN: u64 = 100;
/// Longest wait for an append to be applied, and longest work that is rested for, should the disk have stood still.
const REST_MAX: Duration = Duration::from_millis(250);
/// How often it looks whether an append is applied.
const APPLIED_LOOK: Duration = Duration::from_millis(1);
/// Time after which it is looked at again whether the node catches up in spite of its rests; longer than a run or a merge holds it up.
const LOOK: Duration = Duration::from_secs(3);

/// How appends are taken. Whoever loses ground goes one step up, whoever gains one down: without a brake the leader sends all that is
/// missing at once, and payments take three times as long for seconds.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pace {
    /// When the one before is applied, and after a rest.
    Resting,
    /// When the one before is applied.
    Steady,
    /// As they come.
    Unbraked,
}

/// What rests depend on.
pub(super) trait Progress {
    /// Index of the last entry that was applied.
    fn applied_index(&self) -> u64;
    /// Whether a node votes, by the last membership that was applied.
    fn has_vote(&self, node_id: u64) -> bool;
}

impl Progress for Arc<dyn Store> {
    fn applied_index(&self) -> u64 {
        self.applied().log_id.map_or(0, |id| id.index)
    }

    fn has_vote(&self, node_id: u64) -> bool {
        let Some((_, bytes)) = self.applied().membership else {
            return false;
        };
        decode_membership(&bytes).is_ok_and(|it| it.voter_ids().any(|id| id == node_id))
    }
}

/// The rests between the appends of one stream.
pub(super) struct Rest<P = Arc<dyn Store>> {
    progress: P,
    node_id: u64,
    /// When the last append was let in, and what could be applied with it.
    taken: Option<(Instant, u64)>,
    /// When it was last decided whether to rest, and how many entries were to come.
    looked: Option<(Instant, u64)>,
    pace: Pace,
}

impl<P: Progress> Rest<P> {
    pub(super) fn new(progress: P, node_id: u64) -> Self {
        Self {
            progress,
            node_id,
            taken: None,
            looked: None,
            pace: Pace::Resting,
        }
    }

    /// Returns when an append that ends with entry `last` may be taken; the leader has committed up to `committed`.
    pub(super) async fn before(&mut self, last: u64, committed: u64) {
        let pace = self.pace(committed.saturating_sub(last));
        if pace != Pace::Unbraked
            && let Some((at, index)) = self.taken
        {
            while self.progress.applied_index() < index && at.elapsed() < REST_MAX {
                sleep(APPLIED_LOOK).await;
            }
            if pace == Pace::Resting {
                after(at.elapsed()).await;
            }
        }
        self.taken = Some((Instant::now(), last.min(committed)));
    }

    /// The pace with so many entries to come.
    fn pace(&mut self, behind: u64) -> Pace {
        if behind < BEHIND_MIN {
            return Pace::Unbraked;
        }
        if self.looked.is_none_or(|(at, _)| at.elapsed() >= LOOK) {
            let gains = self.looked.is_none_or(|(_, before)| behind < before);
            self.pace = match (gains, self.pace) {
                _ if self.progress.has_vote(self.node_id) => Pace::Unbraked,
                (true, Pace::Unbraked) | (false, Pace::Resting) => Pace::Steady,
                (true, _) => Pace::Resting,
                (false, _) => Pace::Unbraked,
            };
            self.looked = Some((Instant::now(), behind));
        }
        self.pace
    }
}

/// Rests half as long as the work before it took.
pub(super) async fn after(worked: Duration) {
    sleep(worked.min(REST_MAX) / 2).await;
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    const WORK: Duration = Duration::from_millis(10);

    /// A node that has applied everything from some moment on.
    struct Node {
        done_at: Cell<Instant>,
        votes: Cell<bool>,
    }

    impl Progress for Node {
        fn applied_index(&self) -> u64 {
            u64::from(Instant::now() >= self.done_at.get())
        }

        fn has_vote(&self, _: u64) -> bool {
            self.votes.get()
        }
    }

    /// How long an append waits behind one that takes `work`, a while after the last.
    async fn waits(rest: &mut Rest<Node>, behind: u64, work: Duration) -> Duration {
        sleep(LOOK).await;
        rest.before(1, 1 + behind).await;
        let began = Instant::now();
        rest.progress.done_at.set(began + work);
        rest.before(1, 1 + behind).await;
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn who_is_far_behind_without_a_vote_works_two_thirds_of_the_time_as_long_as_it_gains() {
        let node = Node {
            done_at: Cell::new(Instant::now()),
            votes: Cell::new(false),
        };
        let rest = &mut Rest::new(node, 4);
        assert!(waits(rest, BEHIND_MIN - 1, WORK).await.is_zero(), "close");
        assert_eq!(waits(rest, 9_000, WORK).await, WORK * 3 / 2);
        assert_eq!(waits(rest, 9_500, WORK).await, WORK, "it loses ground");
        assert!(waits(rest, 9_600, WORK).await.is_zero(), "and more");
        assert_eq!(waits(rest, 8_500, WORK).await, WORK, "it gains again");
        assert_eq!(waits(rest, 8_000, WORK).await, WORK * 3 / 2);
        assert_eq!(waits(rest, 7_000, LOOK).await, REST_MAX * 3 / 2, "a stall");
        rest.progress.votes.set(true);
        assert!(waits(rest, 6_000, WORK).await.is_zero(), "it is counted on");
    }
}
