//! The door: how requests become log entries.
//!
//! A request takes a permit for its bytes before it queues, so what waits is bounded in the unit that is scarce, and nobody takes
//! it all. One
//! task turns whatever is waiting into the next entry; each request keeps its own chains, mode and results. The proposed
//! time of an entry is this node's clock, held to what the cluster's clocks allow. Nothing is decided about money here.

mod batcher;
mod offset;
mod pulse;
mod queue;
mod room;
mod share;
mod work;

#[cfg(test)]
mod tests;

use std::time::{Duration, Instant};

use farthing_ledger::RequestResults;
use tokio::sync::oneshot;

pub use self::room::{Admitted, Permit, REQUEST_OVERHEAD_BYTES, Room};
pub use self::work::Priority;
use crate::consensus;
use crate::consensus::Member;
use crate::vitals::{Level, Verdict};

/// What to tell a caller refused for want of disk: making room takes people, or at least a compaction.
const DISK_RETRY_AFTER: Duration = Duration::from_secs(1);

/// Limits of the door.
#[derive(Debug, Clone)]
pub struct Config {
    /// Bytes of requests admitted and not yet answered.
    pub bytes_max: usize,
    /// Requests admitted and not yet answered.
    pub requests_max: usize,
    /// How often to look for pending transfers that are due.
    pub pulse_interval: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            bytes_max: 64 << 20,
            requests_max: 65_536,
            pulse_interval: Duration::from_millis(100),
        }
    }
}

/// Why a request was not carried out, or why nobody knows.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Refusal {
    /// The door is full; it did not happen.
    #[error("the node is overloaded; retry in {retry_after:?}")]
    Overloaded {
        /// A time after which room is likely.
        retry_after: Duration,
    },
    /// A disk has no room for it; it did not happen.
    #[error("the disks are nearly full and {} refused until space is freed; reads are served", .level.refused())]
    DiskFull {
        /// How full, by the marks of the nodes' disks.
        level: Level,
        /// When to look again.
        retry_after: Duration,
    },
    /// This node's state or time cannot be trusted; it did not happen.
    #[error("{0}")]
    Suspect(&'static str),
    /// It did not happen; the leader may do it.
    #[error("this node is not the leader")]
    NotLeader {
        /// The leader as far as this node knows.
        leader: Option<(u64, Member)>,
    },
    /// The deadline passed; the request may still be carried out.
    #[error("timed out before the outcome was known")]
    Deadline,
    /// No majority, or the node stops; the request may have been carried out.
    #[error("the outcome is unknown: {0}")]
    Unknown(String),
    /// The request is larger than an entry may be; it did not happen.
    #[error("the request does not fit an entry: {0}")]
    TooLarge(String),
}

/// The answer to a request that was carried out.
#[derive(Debug, Clone)]
pub struct Answer {
    /// Index of the entry it became part of.
    pub log_index: u64,
    /// Its results.
    pub results: RequestResults,
    /// That of the whole entry.
    pub outcome: std::sync::Arc<crate::state::Outcome>,
    /// How long it waited for that entry to be made.
    pub queued: Duration,
    /// How long the entry took to be on a majority and applied here.
    pub committed: Duration,
}

struct Waiting {
    request: Vec<u8>,
    answer: oneshot::Sender<Result<Answer, Refusal>>,
    deadline: Instant,
    /// When it was let in.
    since: Instant,
    // Held until the answer is on its way: what is being applied counts as much as what waits.
    admitted: Admitted,
}

/// Admits requests. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    consensus: consensus::Handle,
    room: Room,
    queue: queue::Sender,
}

/// Starts the task that makes entries and the one that looks for expired transfers.
pub fn start(config: &Config, consensus: consensus::Handle) -> Handle {
    tokio::spawn(pulse::run(config.pulse_interval, consensus.clone()));
    start_without_expiry(config, consensus)
}

/// The same for an archive, whose holds stay as they were.
pub fn start_without_expiry(config: &Config, consensus: consensus::Handle) -> Handle {
    let (queue, waiting) = queue::channel(config.requests_max.max(1));
    tokio::spawn(batcher::run(waiting, consensus.clone()));
    Handle {
        consensus,
        room: Room::new(config.bytes_max),
        queue,
    }
}

impl Handle {
    /// Takes room for a request of `bytes` that `who` has sent, without waiting: a full door refuses at once, because a queue in
    /// front of it would only hide the overload.
    ///
    /// # Errors
    /// [`Refusal::Overloaded`] when there is no room for this one, [`Refusal::TooLarge`] when there never will be.
    pub fn permit(&self, who: &str, bytes: usize) -> Result<Permit, Refusal> {
        self.room.permit(who, bytes)
    }

    /// Carries out an encoded request; resolves when it is durable on a quorum and applied.
    ///
    /// # Errors
    /// See [`Refusal`]: which of them say that it did not happen.
    pub async fn submit(
        &self,
        admitted: impl Into<Admitted>,
        request: Vec<u8>,
        priority: Priority,
        deadline: Instant,
    ) -> Result<Answer, Refusal> {
        self.check(priority)?;
        let (answer, result) = oneshot::channel();
        let waiting = Waiting {
            request,
            answer,
            deadline,
            since: tokio::time::Instant::now().into_std(),
            admitted: admitted.into(),
        };
        if !self.queue.send(waiting) {
            return Err(Refusal::Overloaded {
                retry_after: room::RETRY_AFTER,
            });
        }
        match tokio::time::timeout_at(deadline.into(), result).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(Refusal::Unknown("the node is stopping".into())),
            Err(_) => Err(Refusal::Deadline),
        }
    }

    /// Refuses what the disks have no room for, and everything where this node does not lead or it is open whose state is right.
    ///
    /// # Errors
    /// Why it would be refused; nothing happened.
    pub fn check(&self, priority: Priority) -> Result<(), Refusal> {
        if !self.consensus.is_leader() {
            return Err(self.not_leader());
        }
        if self.consensus.vitals().is_stalled() {
            return Err(Refusal::Suspect(
                "this node's disk is stalled; try another node",
            ));
        }
        match self.consensus.verdict() {
            Verdict::Sound => {}
            Verdict::Undecided => {
                return Err(Refusal::Suspect(
                    "the nodes' states diverge and no majority agrees: writes are refused until this is resolved",
                ));
            }
            Verdict::Damaged => {
                return Err(Refusal::Suspect(
                    "this node's data is corrupt; try another node",
                ));
            }
            Verdict::Outvoted => {
                return Err(Refusal::Suspect(
                    "this node's state differs from the majority's; try another node",
                ));
            }
        }
        let level = self.consensus.disk_level();
        if level >= priority.refused_from() {
            return Err(Refusal::DiskFull {
                level,
                retry_after: DISK_RETRY_AFTER,
            });
        }
        Ok(())
    }

    /// Bytes admitted and not yet answered.
    pub fn bytes_in_use(&self) -> usize {
        self.room.bytes_in_use()
    }

    /// Requests waiting for an entry.
    pub fn requests_in_flight(&self) -> usize {
        self.queue.count()
    }

    fn not_leader(&self) -> Refusal {
        let status = self.consensus.status();
        Refusal::NotLeader {
            leader: status.leader.and_then(|id| Some((id, status.member(id)?))),
        }
    }
}
