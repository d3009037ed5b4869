//! What a run cost each node: memory, processor, disk, elections.

use std::collections::BTreeMap;

use serde::Serialize;

use super::usage::{self, Usage};
use crate::local::{ClusterHealth, NodeHealth};

/// One node after a run, or after a phase of it.
#[derive(Clone, Debug, Serialize)]
pub struct NodeCost {
    /// Node id.
    pub id: u64,
    /// Whether it leads: a leader has more to do.
    pub is_leader: bool,
    /// Resident memory, in bytes.
    pub rss_bytes: u64,
    /// Processor time of its process meanwhile, in microseconds; `None` when it does not run on this machine.
    pub cpu_us: Option<u64>,
    /// Of it, that of each kind of thread: where the time goes. Threads that ended meanwhile are left out.
    pub cpu_us_by_thread: BTreeMap<String, u64>,
    /// Bytes its process wrote to disks meanwhile; `None` when it does not run on this machine.
    pub written_bytes: Option<u64>,
    /// All of its directory, in bytes.
    pub disk_bytes: u64,
    /// The live files of its state, in bytes.
    pub state_bytes: u64,
    /// Its log, in bytes; bounded by the node's settings, however much was written.
    pub log_bytes: u64,
    /// Transfers it holds, of this run and all before.
    pub transfer_count: u64,
    /// Its directory without the log, for each transfer it holds.
    pub disk_bytes_per_transfer: f64,
    /// Elections during the run, as this node saw them. Above zero when a leader was lost or thought to be.
    pub elections: u64,
}

/// The nodes at one moment.
#[derive(Debug)]
pub(super) struct Look {
    health: ClusterHealth,
    /// What their processes have used, by node id; of those on this machine.
    used: BTreeMap<u64, Usage>,
    /// What this process has used.
    own: Option<Usage>,
}

impl Look {
    /// What the nodes said, and what the system says of their processes now.
    pub(super) fn new(health: ClusterHealth) -> Self {
        let used = health.nodes.iter().filter_map(|node| {
            let usage = usage::of(node.pid?)?;
            Some((node.id, usage))
        });
        Self {
            used: used.collect(),
            own: i32::try_from(std::process::id()).ok().and_then(usage::of),
            health,
        }
    }

    /// What the run has cost each node that answered now and at an earlier look.
    pub(super) fn costs_since(&self, earlier: &Self) -> Vec<NodeCost> {
        let answered = self.health.nodes.iter().filter(|node| node.reachable);
        answered
            .filter_map(|node| {
                let before = earlier.health.node(node.id)?;
                let used = self.used.get(&node.id).zip(earlier.used.get(&node.id));
                let used = used.map(|(now, before)| now.since(before));
                Some(cost(before, node, used))
            })
            .collect()
    }

    /// Processor time of this process since an earlier look, in microseconds.
    pub(super) fn own_cpu_us_since(&self, earlier: &Self) -> Option<u64> {
        let (now, before) = self.own.as_ref().zip(earlier.own.as_ref())?;
        Some(now.since(before).cpu_us)
    }
}

/// Elections are counted from the terms, so one that nobody won counts too.
fn cost(before: &NodeHealth, after: &NodeHealth, used: Option<Usage>) -> NodeCost {
    let kept = after.disk_bytes.saturating_sub(after.log_bytes);
    NodeCost {
        id: after.id,
        is_leader: after.is_leader(),
        rss_bytes: after.rss_bytes,
        cpu_us: used.as_ref().map(|used| used.cpu_us),
        written_bytes: used.as_ref().map(|used| used.written_bytes),
        cpu_us_by_thread: used.map(|used| used.threads).unwrap_or_default(),
        disk_bytes: after.disk_bytes,
        state_bytes: after.state_bytes,
        log_bytes: after.log_bytes,
        transfer_count: after.transfer_count,
        disk_bytes_per_transfer: tenths(kept, after.transfer_count),
        elections: after.term.saturating_sub(before.term),
    }
}

/// A quotient to one decimal place; 0 when there is nothing to divide by.
#[allow(
    clippy::cast_precision_loss,
    reason = "a figure for people: thousands of tenths at most"
)]
pub(super) fn tenths(amount: u64, count: u64) -> f64 {
    let tenths = amount.saturating_mul(10).checked_div(count).unwrap_or(0);
    tenths as f64 / 10.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_for_a_transfer_leaves_out_the_log() {
        assert!((tenths(1_000, 16) - 62.5).abs() < f64::EPSILON);
        assert!(tenths(1_000, 0).abs() < f64::EPSILON);
    }
}
