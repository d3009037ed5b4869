//! Separates the heartbeat period from its timeout, which openraft takes from one setting.
//! See `docs/internals/decisions.md`.

use std::time::Duration;

use super::types::Raft;

/// openraft's `heartbeat_interval`. A period and two round trips of this length fit the default leader lease.
pub(crate) fn timeout(election_timeout_min: Duration) -> Duration {
    election_timeout_min * 3 / 5
}

/// Runs until Raft stops. Only a leader acts on the trigger.
pub(crate) async fn run(raft: Raft, period: Duration) {
    while raft.trigger().heartbeat().await.is_ok() {
        tokio::time::sleep(period).await;
    }
}
