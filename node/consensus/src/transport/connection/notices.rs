//! Appends without entries, which only tell a follower what is committed, wait a moment for one that has entries.
//!
//! Raft sends such a notice after every commit. It costs both sides as much as an append does, at the very moment when the leader
//! applies and answers, and the next append says the same. No acknowledgement waits for a notice; readers on a follower do.

use std::time::Duration;

use futures::{Stream, StreamExt};
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::adapter::types::TypeConfig;

type Append = AppendEntriesRequest<TypeConfig>;

/// Longest that a notice waits; the runtime's timers add up to a millisecond.
const WAIT: Duration = Duration::from_millis(2);
/// Between two streams that begin with a notice.
const STREAMS_APART: Duration = Duration::from_millis(50);

/// To a node that is being sent a snapshot, Raft opens a stream for the notice of each commit. That costs both sides several appends,
/// and the node has no entry that the notice could be about. Commits that come while one waits make one notice more, not one each.
#[derive(Default)]
pub(super) struct Streams {
    /// When the last one began with a notice.
    noticed: Option<Instant>,
}

impl Streams {
    /// Returns when a stream may begin with this append.
    pub(super) async fn before(&mut self, first: &Append) {
        if let Some(at) = self.noticed.filter(|_| first.entries.is_empty()) {
            sleep_until(at + STREAMS_APART).await;
        }
        self.noticed = first.entries.is_empty().then(Instant::now);
    }
}

/// The same appends, without the notices that another append followed in time. Raft misses no answer by that: it takes the answer
/// to an append for that to all before it.
pub(super) fn merged(appends: impl Stream<Item = Append> + Unpin) -> impl Stream<Item = Append> {
    futures::stream::unfold(appends.fuse(), |mut appends| async move {
        let mut append = appends.next().await?;
        let until = Instant::now() + WAIT;
        while append.entries.is_empty()
            && let Ok(Some(next)) = timeout_at(until, appends.next()).await
        {
            append = next;
        }
        Some((append, appends))
    })
}

#[cfg(test)]
mod tests {
    use openraft::entry::RaftEntry as _;

    use super::*;
    use crate::adapter::types::{RaftEntry, RaftVote, from_log_id};
    use crate::log::LogId;

    fn append(index: u64, has_entries: bool) -> Append {
        let (term, node) = (1, 0);
        let id = from_log_id(&LogId { term, node, index });
        Append {
            vote: RaftVote::new(1, 1),
            prev_log_id: None,
            leader_commit: Some(id),
            entries: Vec::from_iter(has_entries.then(|| RaftEntry::new_blank(id))),
        }
    }

    /// Of appends that come after so many ms each, with entries or without: which of them leave, from 0, and at which ms.
    async fn leave(appends: &[(u64, bool)]) -> Vec<(u64, u128)> {
        let began = Instant::now();
        let appends = futures::stream::iter((0..).zip(appends));
        let appends = appends.then(|(index, &(after_ms, has_entries))| async move {
            tokio::time::sleep(Duration::from_millis(after_ms)).await;
            append(index, has_entries)
        });
        let number = |append: Append| append.leader_commit.map_or(0, |id| id.index);
        let left = merged(Box::pin(appends)).map(|it| (number(it), began.elapsed().as_millis()));
        left.collect().await
    }

    #[tokio::test(start_paused = true)]
    async fn entries_never_wait_and_take_the_place_of_notices() {
        let left = leave(&[(0, true), (0, true), (5, false), (0, false), (0, true)]).await;
        assert_eq!(left, [(0, 0), (1, 0), (4, 5)]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_newest_notice_leaves_when_nothing_follows_or_the_stream_ends() {
        let left = leave(&[(0, false), (0, false), (50, false)]).await;
        assert_eq!(left, [(1, WAIT.as_millis()), (2, 50)]);
    }

    #[tokio::test(start_paused = true)]
    async fn of_streams_only_one_of_a_notice_behind_one_of_a_notice_waits() {
        let (mut streams, mut waited) = (Streams::default(), vec![]);
        for has_entries in [false, false, false, true, true, false] {
            let began = Instant::now();
            streams.before(&append(1, has_entries)).await;
            waited.push(began.elapsed().as_millis());
        }
        assert_eq!(waited, [0, 50, 50, 0, 0, 0]);
    }

    #[tokio::test(start_paused = true)]
    async fn further_notices_do_not_prolong_the_wait() {
        let left = leave(&[(1, false); 20]).await;
        assert_eq!(left[0].1, 1 + WAIT.as_millis());
    }
}
