//! Leadership transfer. Raft stops taking writes as soon as a transfer starts, so the target is checked first.

use std::time::Duration;

use futures::future::select_ok;
use tokio::time::{Instant, sleep, timeout_at};

use super::monitor;
use crate::{Error, Handle, MemberStatus, Role};

/// How long a target may take to respond and to catch up.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);
const CHECK_PERIOD: Duration = Duration::from_millis(5);

impl Handle {
    /// Gives leadership to `to`, or to any voter that can take it. Returns the new leader.
    ///
    /// # Errors
    /// When this node does not lead, the target is unreachable, stalled or behind, or the transfer did not finish within `timeout`.
    pub async fn hand_over(&self, to: Option<u64>, timeout: Duration) -> Result<u64, Error> {
        let candidates = to.map_or_else(|| self.voters(), |id| vec![id]);
        self.hand_over_to_any(&candidates, timeout).await
    }

    /// Gives leadership to the first of `candidates` that proves able to take it.
    pub(super) async fn hand_over_to_any(
        &self,
        candidates: &[u64],
        timeout: Duration,
    ) -> Result<u64, Error> {
        let (status, began) = (self.status(), Instant::now());
        if status.role != Role::Leader {
            let leader = status.leader.and_then(|id| Some((id, status.member(id)?)));
            return Err(Error::NotLeader { leader });
        }
        let until = began + CHECK_TIMEOUT.min(timeout / 2);
        let checks: Vec<_> = status
            .members
            .iter()
            .filter(|peer| peer.voter && peer.id != self.node_id && candidates.contains(&peer.id))
            .map(|peer| Box::pin(self.check_target(peer, status.committed_index, until)))
            .collect();
        if checks.is_empty() {
            return Err(Error::NoQuorum("no other voter can become leader".into()));
        }
        let (target, _) = select_ok(checks)
            .await
            .map_err(|cause| Error::NoQuorum(format!("leadership transfer refused: {cause}")))?;

        let raft = &self.begun()?.raft;
        raft.trigger()
            .transfer_leader(target)
            .await
            .map_err(|fatal| Error::Stopped(fatal.to_string()))?;
        let moved = raft
            .wait(Some(timeout.saturating_sub(began.elapsed())))
            .metrics(
                |metrics| {
                    metrics
                        .current_leader
                        .is_some_and(|leader| leader != self.node_id)
                },
                "leadership moved",
            )
            .await;
        match moved {
            Ok(metrics) => Ok(metrics.current_leader.unwrap_or(target)),
            Err(error) => Err(Error::NoQuorum(format!(
                "leadership transfer timed out after {timeout:?}: {error}"
            ))),
        }
    }

    /// The target's id, once it has declared itself fit and stored the log up to `committed`.
    async fn check_target(
        &self,
        target: &MemberStatus,
        committed: Option<u64>,
        until: Instant,
    ) -> Result<u64, String> {
        let id = target.id;
        let reply = timeout_at(
            until,
            monitor::ask(&self.network, id, &target.member.peer_address),
        )
        .await
        .unwrap_or_else(|_| Err("timed out".to_owned()))
        .map_err(|cause| format!("node {id} is unreachable ({cause})"))?;
        if reply.cannot_lead {
            return Err(format!("node {id} is stalled, starting or being repaired"));
        }
        // This also finds a disk that hung too recently to count as stalled.
        let has_caught_up = |peer: &MemberStatus| peer.id == id && peer.matched_index >= committed;
        while !self.status().members.iter().any(has_caught_up) {
            if Instant::now() >= until {
                return Err(format!("node {id} is stalled or still catching up"));
            }
            sleep(CHECK_PERIOD).await;
        }
        Ok(id)
    }

    /// Whether this node could serve as the leader now.
    pub(crate) fn may_take_over(&self) -> bool {
        self.may_lead() && !self.is_rebuilding() && !self.health().is_apply_stalled
    }
}
