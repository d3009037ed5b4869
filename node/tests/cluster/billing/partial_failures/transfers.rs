//! Leadership is not transferred to a node that cannot serve.

use super::*;
use crate::support::Refusal;

/// Asserts that a transfer to node 3 is refused without an election.
async fn assert_refused(cluster: &Cluster, cause: &str) {
    let leader = cluster.leader_other_than(3).await.client();
    let term = leader.status().await.unwrap().term;
    let refused = leader.transfer_leader(3).await.unwrap_err();
    Refusal::expect(&refused, Code::Aborted, "LEADER_TRANSFER_FAILED");
    assert!(refused.message().contains(cause), "{refused:?}");
    let status = leader.status().await.unwrap();
    assert_eq!((status.role(), status.term), (v1::Role::Leader, term));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_to_a_dead_node_is_refused() {
    let cluster = Cluster::start(3);
    cluster.converge().await;
    cluster.node(3).kill();
    assert_refused(&cluster, "node 3 is unreachable").await;
    let leader = cluster.leader().await;
    let moved = leader.client().transfer_leader(0).await.unwrap();
    assert_eq!(moved.leader_id, 3 - leader.id);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_to_a_stalled_node_is_refused() {
    let cluster = Cluster::prepare(3, &[]);
    cluster
        .node(3)
        .spawn_with(&[("--failpoint", "log.sync.slow=30*off->pause")]);
    cluster.others(3).for_each(|node| node.start());
    cluster.converge().await;
    cluster.make_leader(cluster.node(1)).await;
    crate::bank::Bank::open(&cluster)
        .await
        .pay(&cluster, 200)
        .await;
    assert_refused(&cluster, "node 3 is stalled").await;
    alarmed(&cluster.node(3).client(), "the disk is stalled").await;
    assert_refused(&cluster, "node 3 is stalled, starting").await;
}
