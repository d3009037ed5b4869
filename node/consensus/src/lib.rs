//! Raft: how entries become the same on every node.
//!
//! This is the only crate that names openraft. Outside it there is a [`Handle`]: propose an entry, get a read index,
//! watch who leads. It knows nothing of accounts or clients; entries are bytes. Start reading at [`start`].
//!
//! Raft and the peers' listener run on one thread with a runtime of their own, so that a flood of clients cannot
//! delay a heartbeat.

#![allow(missing_docs)] // its public items serve only the other crates of the node

use farthing_listener as listener;
use farthing_node_base::{cold, disk, meta, planted};
use farthing_node_log as log;
use farthing_node_storage::{self as storage, state};

mod adapter;
mod begin;
mod handle;
mod membership;
mod recovery;
mod start;
mod status;
mod transport;
pub mod vitals;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

pub use self::adapter::clocks;
#[cfg(feature = "simulation")]
pub use self::adapter::runtime;
pub use self::adapter::types::{Member, membership_of};
pub use self::handle::{Committed, Handle};
pub use self::membership::founding::INIT_PERMIT;
pub use self::membership::members::ChangeError;
pub use self::membership::monitor;
pub use self::membership::roster::has_others;
pub use self::recovery::claims::require_starts;
pub use self::recovery::inspect;
pub use self::recovery::reread;
pub use self::recovery::suspect::Suspicion;
#[cfg(feature = "simulation")]
pub use self::start::start_here;
pub use self::start::{HELD_MAX, LIMITS, Parts, Running, start};
pub use self::status::{MemberStatus, Role, Status};
pub use self::transport::channel;
pub use self::transport::forwarding;

/// How this node takes part in Raft.
#[derive(Debug, Clone)]
pub struct Config {
    /// Cluster this node belongs to; calls from another one are refused.
    pub cluster_id: u128,
    /// This node's number, unique for ever in its cluster.
    pub node_id: u64,
    /// The node's directory, for what it knows of the others.
    pub dir: PathBuf,
    /// Starts of that directory, this one included.
    pub incarnation: u64,
    /// Members to found a new cluster with; not consulted once a log exists.
    pub initial_members: BTreeMap<u64, Member>,
    /// Time between heartbeats.
    pub heartbeat: Duration,
    /// A follower that hears nothing for a random time in this range stands for election.
    pub election_timeout: (Duration, Duration),
    /// Bytes of log to keep for followers that fall behind; beyond it they get a snapshot.
    pub log_keep_bytes: u64,
}

/// Why Raft has ended by itself, or never began.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ended {
    /// Storage failed or an invariant is broken.
    Failed(String),
    /// The node's directory is older than what it has promised to others: it must not go on.
    Forgot(String),
}

/// Why a proposal, a read or a transfer of leadership did not happen.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Error {
    /// Another node leads, or none does for the moment.
    #[error("this node is not the leader{}", leader.as_ref().map(|(id, _)| format!("; node {id} is")).unwrap_or_default())]
    NotLeader {
        /// The leader as far as this node knows.
        leader: Option<(u64, Member)>,
    },
    /// This node dropped the entry for another leader's log; whether it was or will be committed is not known.
    #[error("another leader overwrote the entry")]
    Discarded,
    /// No majority answers; for a proposal the outcome is unknown.
    #[error("no quorum: {0}")]
    NoQuorum(String),
    /// Raft has stopped or the node is stopping; for a proposal the outcome is unknown.
    #[error("raft has stopped: {0}")]
    Stopped(String),
}
