//! What the layers above may ask of Raft.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{ClientWriteError, RaftError};
use tokio::sync::watch;

use super::adapter::clocks::{Clock, Clocks, NoTime, Time};
use super::adapter::read_index::{self, ReadIndexes};
use super::adapter::types::{Command, Raft};
use super::{Ended, Error, Status, Suspicion, status};
use crate::state::{self, Outcome};
use crate::vitals::{self, Level, Verdict};

/// How long a leader asks for the voters' clocks before it gives up on what waits for a time.
const CLOCKS_MAX: Duration = Duration::from_secs(2);
/// Pause between two rounds of asking; only followed when the first round was confirmed by other calls than its own.
const CLOCKS_PAUSE: Duration = Duration::from_millis(5);

/// A proposal that was applied.
#[derive(Debug)]
pub struct Committed {
    /// Term in which it was proposed.
    pub term: u64,
    /// What applying it answered.
    pub outcome: Arc<Outcome>,
}

/// What exists once Raft runs, which may be a while after the node serves.
pub(super) struct Begun {
    pub(super) raft: Raft,
    pub(super) reads: ReadIndexes,
}

/// Everything the layers above may ask of Raft. Cheap to clone; works from any runtime.
#[derive(Clone)]
pub struct Handle {
    pub(super) begun: Arc<OnceLock<Begun>>,
    /// What to say before Raft runs.
    pub(super) waiting: Arc<Status>,
    pub(super) ending: watch::Receiver<Option<Ended>>,
    pub(super) state: state::Handle,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) clocks: Arc<Clocks>,
    pub(super) node_id: u64,
    pub(super) network: super::transport::network::Network,
    pub(super) vitals: vitals::Handle,
    pub(super) suspicion: Suspicion,
    /// The state began anew at this start and shows itself from this index on.
    pub(super) rebuild_to: Option<u64>,
}

impl Handle {
    /// Raft, or that nobody leads as far as this node knows: it still asks the others what they know of it.
    pub(super) fn begun(&self) -> Result<&Begun, Error> {
        self.begun.get().ok_or(Error::NotLeader { leader: None })
    }

    /// Proposes an entry envelope; resolves when it is durable on a quorum and applied here.
    ///
    /// # Errors
    /// [`Error::NotLeader`] means it did not happen; any other error leaves the outcome unknown.
    pub async fn propose(&self, entry: Bytes) -> Result<Committed, Error> {
        match self.begun()?.raft.client_write(Command(entry)).await {
            Ok(response) => match response.data.0 {
                Some(outcome) => Ok(Committed {
                    term: response.log_id.leader_id.term,
                    outcome,
                }),
                None => Err(Error::Stopped(
                    "an entry was applied without an outcome".into(),
                )),
            },
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) => {
                Err(Error::NotLeader {
                    leader: forward.leader_id.zip(forward.leader_node),
                })
            }
            Err(RaftError::APIError(ClientWriteError::LogEntryDiscarded(_))) => {
                Err(Error::Discarded)
            }
            Err(RaftError::APIError(other)) => Err(Error::Stopped(other.to_string())),
            Err(RaftError::Fatal(fatal)) => Err(Error::Stopped(fatal.to_string())),
        }
    }

    /// An index such that a state which has applied it is at least as new as everything acknowledged before this call;
    /// on a follower it is obtained from the leader.
    ///
    /// # Errors
    /// When no leader is known or no majority answers.
    pub async fn read_index(&self) -> Result<u64, Error> {
        self.begun()?.reads.get(None).await
    }

    /// The same. A leader tells `unconfirmed` the index that it is about to ask the voters for; nothing may be answered
    /// by it, since another node may lead by now, and the result may be another index.
    pub async fn read_index_telling(
        &self,
        unconfirmed: tokio::sync::oneshot::Sender<u64>,
    ) -> Result<u64, Error> {
        self.begun()?.reads.get(Some(unconfirmed)).await
    }

    /// The same, answered only while this node leads.
    pub(crate) async fn own_read_index(&self) -> Result<u64, Error> {
        self.begun()?.reads.own().await
    }

    /// Cluster time for display, in ns. A node that does not know the voters' clocks uses its own.
    pub fn estimated_time_ns(&self) -> u64 {
        self.proposal_time_ns()
            .unwrap_or_else(|| self.clocks.own(&*self.clock).time_ns)
    }

    /// The time to propose now, in ns since 1970; `None` while the voters' clocks do not determine it.
    pub fn proposal_time_ns(&self) -> Option<u64> {
        Some(self.time().ok()?.proposed_ns)
    }

    /// The system clock, in ns since 1970.
    pub fn system_time_ns(&self) -> u64 {
        self.clock.wall_ns()
    }

    /// Compares the voters' clocks.
    pub fn time(&self) -> Result<Time, NoTime> {
        // Cloned, because the borrow holds a lock that Raft waits for.
        let membership = self
            .begun()
            .map_err(|_| NoTime::TooFewClocks)?
            .raft
            .metrics()
            .borrow_watched()
            .membership_config
            .clone();
        let configs = membership.membership().get_joint_config();
        let (wall_ns, now) = (self.clock.wall_ns(), self.clock.monotonic());
        self.clocks.time(self.node_id, configs, wall_ns, now)
    }

    /// The same; a leader that knows too few of the clocks, because it has only begun to lead, asks for them first.
    ///
    /// # Errors
    /// When this node does not lead, or no majority answers in time.
    pub async fn wait_proposal_time_ns(&self) -> Result<u64, Error> {
        let asking = async {
            loop {
                if let Some(time_ns) = self.proposal_time_ns() {
                    return Ok(time_ns);
                }
                // A heartbeat to everybody, whose replies carry the clocks.
                read_index::heartbeat(&self.begun()?.raft).await?;
                if let Err(why @ NoTime::Disagreement) = self.time() {
                    return Err(Error::NoQuorum(why.to_string()));
                }
                tokio::time::sleep(CLOCKS_PAUSE).await;
            }
        };
        match tokio::time::timeout(CLOCKS_MAX, asking).await {
            Ok(result) => result,
            Err(_) => self
                .time()
                .map(|time| time.proposed_ns)
                .map_err(|why| Error::NoQuorum(why.to_string())),
        }
    }

    /// Whether this node believes that it leads.
    pub fn is_leader(&self) -> bool {
        self.begun.get().is_some_and(|begun| begun.raft.is_leader())
    }

    /// How this node and its peers are.
    pub fn vitals(&self) -> &vitals::Handle {
        &self.vitals
    }

    /// The voters by the last membership this node knows.
    pub(super) fn voters(&self) -> Vec<u64> {
        let Some(begun) = self.begun.get() else {
            return Vec::new();
        };
        let metrics = begun.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.membership().voter_ids().collect()
    }

    /// Whether this node is one of them.
    pub fn is_voter(&self) -> bool {
        self.voters().contains(&self.node_id)
    }

    /// Whether the voters' states agree, as far as this node knows.
    pub fn verdict(&self) -> Verdict {
        match crate::planted::is("digest-not-compared") {
            true => Verdict::Sound,
            false => self.vitals.verdict(),
        }
    }

    /// What of this node's log is lost and not refilled yet, in words; nothing when it has all.
    pub fn suspect(&self) -> Option<String> {
        self.suspicion.what()
    }

    /// Whether this node may stand for election: what it has is right and all of it is there.
    pub(super) fn may_lead(&self) -> bool {
        self.verdict().serves() && !self.suspicion.is_active() && !self.vitals.is_stalled()
    }

    /// Whether the state was lost and does not hold yet what this node had committed before.
    pub fn is_rebuilding(&self) -> bool {
        self.rebuild_to
            .is_some_and(|index| self.state.applied_index() < Some(index))
    }

    /// What the disks have room for: this node's, when it has less than the best majority, because it is this node
    /// that writes first.
    pub fn disk_level(&self) -> Level {
        self.vitals.quorum_level().max(self.vitals.level())
    }

    /// The apply thread's handle.
    pub fn state(&self) -> &state::Handle {
        &self.state
    }

    /// Where this node stands.
    pub fn status(&self) -> Status {
        match self.begun.get() {
            Some(begun) => status::read(&begun.raft, &self.clocks, &*self.clock),
            None => (*self.waiting).clone(),
        }
    }

    /// Resolves with the reason when Raft has ended by itself, or must not begin.
    pub async fn ended(&self) -> Ended {
        let mut ending = self.ending.clone();
        match ending.wait_for(Option::is_some).await.as_deref() {
            Ok(Some(why)) => why.clone(),
            _ => Ended::Failed("raft has stopped".into()),
        }
    }

    /// Builds a snapshot now.
    ///
    /// # Errors
    /// When Raft has stopped.
    pub async fn snapshot(&self) -> Result<(), Error> {
        self.begun()?
            .raft
            .trigger()
            .snapshot()
            .await
            .map_err(|fatal| Error::Stopped(fatal.to_string()))
    }

    /// Purges the log up to this entry, as far as the newest snapshot allows.
    pub async fn purge_log(&self, index: u64) -> Result<(), Error> {
        let purged = self.begun()?.raft.trigger().purge_log(index).await;
        purged.map_err(|fatal| Error::Stopped(fatal.to_string()))
    }

    /// Starts a flush of everything that is applied.
    pub async fn seal(&self) -> Result<crate::storage::SealTicket, state::Error> {
        self.state.seal().await
    }
}
