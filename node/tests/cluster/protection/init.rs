//! With `auto_init = false`, only `farthing-node init` creates a cluster.

use crate::support::{Cluster, Node, PATIENCE, eventually, run_to_exit};

fn init(node: &Node) -> Option<i32> {
    run_to_exit(&["init", node.dir.to_str().unwrap()], PATIENCE).code
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_without_their_disks_wait_for_init() {
    let cluster = Cluster::prepare(3, &[("--auto-init", "false")]);
    assert_eq!(init(cluster.node(1)), Some(0));
    cluster.nodes().iter().for_each(Node::start);
    cluster.leader().await;
    assert_eq!(init(cluster.node(1)), Some(2));
    eventually("the permit is used up", || async {
        (!cluster.node(1).dir.join("init").exists()).then_some(())
    })
    .await;

    let warnings = |node: &Node| node.log_text().matches("auto_init is false").count();
    let mut earlier = Vec::new();
    for node in cluster.nodes() {
        node.kill();
        std::fs::remove_dir_all(&node.dir).unwrap();
        earlier.push(warnings(node));
    }
    cluster.nodes().iter().for_each(Node::start);
    for (node, earlier) in cluster.nodes().iter().zip(earlier) {
        eventually("a warning", || async {
            (warnings(node) > earlier).then_some(())
        })
        .await;
        let status = node.client().status().await.unwrap();
        assert_eq!((status.leader_id, status.term), (0, 0));
    }
    assert_eq!(init(cluster.node(1)), Some(0));
    cluster.leader().await;
}
