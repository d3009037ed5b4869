//! Measures how much the nodes' state grows. Recent rows are in memory and in the log, so each node flushes first.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use farthing_client::Client;
use tokio::task::JoinSet;

use crate::local::ClusterHealth;
use crate::output;

/// How long followers may take to apply what is committed.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(30);
/// A node gives up on a snapshot after a minute.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(70);

/// The size of each node's state files, by node id. Nodes that could not flush are left out.
#[derive(Debug, Default)]
pub(in crate::bench) struct Flushed(BTreeMap<u64, u64>);

impl Flushed {
    /// Takes a snapshot on every node that has applied all committed writes. This needs the `operate` permission.
    pub(in crate::bench) async fn take(
        client: &Client,
        health: &impl AsyncFn() -> ClusterHealth,
    ) -> Self {
        let mut nodes = health().await.nodes;
        let committed = nodes.iter().map(|node| node.committed_index).max();
        let committed = committed.unwrap_or_default();
        let began = Instant::now();
        while began.elapsed() < CATCH_UP_TIMEOUT
            && nodes
                .iter()
                .any(|node| node.reachable && node.applied_index < committed)
        {
            tokio::time::sleep(Duration::from_millis(50)).await;
            nodes = health().await.nodes;
        }
        let mut snapshots = JoinSet::new();
        for node in nodes {
            if node.reachable && node.applied_index >= committed {
                let client = client.with_deadline(SNAPSHOT_TIMEOUT);
                snapshots.spawn(async move {
                    let taken = client.snapshot(&node.client_address).await;
                    (node.id, taken)
                });
            }
        }
        let mut flushed = Vec::new();
        for (id, taken) in snapshots.join_all().await {
            match taken {
                Ok(_) => flushed.push(id),
                Err(error) => output::tell(format!(
                    "bench: cannot flush node {id}, so its stored bytes are not measured: {error}"
                )),
            }
        }
        let nodes = health().await.nodes.into_iter();
        let nodes = nodes.filter(|node| node.reachable && flushed.contains(&node.id));
        Self(nodes.map(|node| (node.id, node.state_bytes)).collect())
    }

    /// The largest growth of a node that flushed both times. `None` also if compaction freed more than was written.
    pub(in crate::bench) fn growth_since(&self, earlier: &Self) -> Option<u64> {
        let growth = |(id, bytes): (&u64, &u64)| bytes.checked_sub(*earlier.0.get(id)?);
        self.0.iter().filter_map(growth).max()
    }
}
