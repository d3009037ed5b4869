//! Bounds how old this node's state may be when it authenticates a caller or tells a subscriber that nothing is new.
//!
//! The node repeats a linearizable read in the background. Heartbeats would not do: a node can receive them and apply nothing.

use std::time::{Duration, Instant};

use farthing_proto::error::{Reason, Refused};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::context::Context;

/// Longer than an election.
const STALE: Duration = Duration::from_secs(5);
const PERIOD: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_millis(100);
/// How long a call waits for a node that has just started or reconnected.
const WAIT: Duration = Duration::from_secs(1);

/// When the last successful read began. The state holds everything that was acknowledged before then.
#[derive(Default)]
pub(super) struct Freshness(watch::Sender<Option<Instant>>);

/// Never returns.
pub(super) async fn keep_checked(context: Context) {
    let consensus = context.consensus();
    loop {
        let began = Instant::now();
        let read = async {
            consensus
                .state()
                .wait_applied(consensus.read_index().await.ok()?)
                .await
                .ok()
        };
        if timeout(STALE, read).await.is_ok_and(|read| read.is_some()) {
            context.freshness().0.send_replace(Some(began));
            sleep(PERIOD.saturating_sub(began.elapsed())).await;
        } else {
            sleep(RETRY).await;
        }
    }
}

impl Context {
    /// An upper bound on the age of the state, or the uptime before the first check.
    pub(super) fn staleness(&self) -> Duration {
        self.freshness()
            .0
            .borrow()
            .map_or_else(|| self.uptime(), |checked| checked.elapsed())
    }

    pub(super) fn stale_alarm(&self) -> Option<String> {
        let age = self.staleness();
        (age > STALE).then(|| format!(
            "this node has been out of date for {} s and refuses clients: it is cut off from the leader, or catching up", age.as_secs()))
    }

    pub(super) async fn require_fresh(&self) -> Result<(), Refused> {
        let is_fresh =
            |checked: &Option<Instant>| checked.is_some_and(|checked| checked.elapsed() <= STALE);
        if is_fresh(&self.freshness().0.borrow()) {
            return Ok(());
        }
        let mut checks = self.freshness().0.subscribe();
        if Box::pin(timeout(WAIT, checks.wait_for(is_fresh)))
            .await
            .is_ok()
        {
            return Ok(());
        }
        // Every released SDK moves to another node for this reason.
        let message =
            "this node cannot confirm with a quorum that its state is current; try another node";
        Err(Refused::new(Reason::NoLeader, message).with_retry_after(RETRY))
    }
}
