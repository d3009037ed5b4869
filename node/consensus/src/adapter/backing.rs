//! For the time of a heartbeat a node backs one candidate only, be it itself.
//!
//! A pre-vote binds nobody, so two nodes whose timeouts end together say yes to each other, both stand, and each votes for itself. That
//! costs one more election timeout. Saying no to a pre-vote is always safe, and with timeouts that are random and three heartbeats long
//! at least, nobody is turned away for ever. See `docs/internals/openraft.md`.

use std::cmp::Reverse;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::types::RaftLogId;

/// Of two that ask each other, the greater goes on: the longer log, as Raft demands, then the lower id.
type Rank = (Option<RaftLogId>, Reverse<u64>);

/// Shared by the way in and the way out.
#[derive(Clone)]
pub struct Backing {
    node_id: u64,
    lasts: Duration,
    /// Who is backed, and since when.
    backed: Arc<Mutex<Option<(Rank, Instant)>>>,
}

impl Backing {
    pub fn new(node_id: u64, lasts: Duration) -> Self {
        Self {
            node_id,
            lasts,
            backed: Arc::default(),
        }
    }

    /// Whether this node may ask for pre-votes now.
    pub(crate) fn backs_itself(&self, last: Option<RaftLogId>) -> bool {
        self.backs(self.node_id, last)
    }

    /// Whether a candidate whose log ends with `last`, and to whom Raft would say yes, gets that answer.
    pub(crate) fn backs(&self, candidate: u64, last: Option<RaftLogId>) -> bool {
        let rank = (last, Reverse(candidate));
        let mut backed = self.backed.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((former, since)) = *backed
            && since.elapsed() < self.lasts
        {
            let Reverse(node_id) = former.1;
            // Only a candidate gives way: if others did too, both might have a quorum.
            if node_id != self.node_id || rank <= former {
                return node_id == candidate;
            }
        }
        *backed = Some((rank, Instant::now()));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::super::types::from_log_id;
    use super::*;

    const LASTS: Duration = Duration::from_millis(100);

    fn log(index: u64) -> Option<RaftLogId> {
        let (term, node) = (1, 0);
        Some(from_log_id(&crate::log::LogId { term, node, index }))
    }

    #[tokio::test(start_paused = true)]
    async fn of_two_that_ask_each_other_exactly_one_goes_on() {
        for (logs, winner) in [((7, 7), 1), ((8, 7), 1), ((7, 8), 2)] {
            let (one, two) = (Backing::new(1, LASTS), Backing::new(2, LASTS));
            assert!(one.backs_itself(log(logs.0)) && two.backs_itself(log(logs.1)));
            assert_eq!(two.backs(1, log(logs.0)), winner == 1);
            assert_eq!(one.backs(2, log(logs.1)), winner == 2);
            // Its questions to further voters are not sent.
            assert_eq!(one.backs_itself(log(logs.0)), winner == 1);
            assert_eq!(two.backs_itself(log(logs.1)), winner == 2);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn who_has_said_yes_neither_asks_nor_says_yes_to_another_for_a_while() {
        let node = Backing::new(1, LASTS);
        assert!(node.backs(3, log(7)));
        tokio::time::advance(LASTS / 2).await;
        assert!(!node.backs_itself(log(7)));
        assert!(!node.backs(2, log(8)));
        assert!(node.backs(3, log(7)), "which does not make it last longer");
        tokio::time::advance(LASTS / 2).await;
        assert!(node.backs(2, log(8)));
    }
}
