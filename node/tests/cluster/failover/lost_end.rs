//! A log that has lost its end, and with it the proof that the end was durable: only the others know.

use std::time::Duration;

use super::amnesia::log_file;
use crate::bank::Bank;
use crate::support::{Cluster, Node, eventually};

/// What disks lose at once.
const BLOCK: usize = 4_096;

/// Where the records of a node's log end, nearly: zeros follow them.
fn log_end(node: &Node) -> usize {
    let bytes = std::fs::read(log_file(node)).unwrap();
    bytes.iter().rposition(|byte| *byte != 0).unwrap()
}

/// Pays until the last block of a node's log holds entries, not only their mark.
async fn fill_last_block(cluster: &Cluster, bank: &mut Bank, node: &Node) {
    bank.pay(cluster, 20).await;
    while !(BLOCK / 4..BLOCK * 3 / 4).contains(&(log_end(node) % BLOCK)) {
        bank.pay(cluster, 1).await;
    }
}

/// Puts zeros, or the block before it, in the place of the last block that was written.
fn lose_last_block(node: &Node, is_zeroed: bool) {
    let at = log_end(node) / BLOCK * BLOCK;
    let mut bytes = std::fs::read(log_file(node)).unwrap();
    if is_zeroed {
        bytes[at..at + BLOCK].fill(0);
    } else {
        bytes.copy_within(at - BLOCK..at, at);
    }
    std::fs::write(log_file(node), bytes).unwrap();
}

/// It says what it lacks, and follows nobody for some election timeouts.
async fn waits(node: &Node) {
    let lost = eventually("it says what it has lost", || async {
        let status = node.client().status().await.ok()?;
        (!status.suspect.is_empty()).then_some(status.suspect)
    })
    .await;
    assert!(lost.contains("it acknowledged the log"), "{lost}");
    tokio::time::sleep(Duration::from_secs(3)).await;
    let status = node.client().status().await.unwrap();
    assert_eq!((status.leader_id, &status.suspect), (0, &lost));
    let log = node.log_text();
    let last_start = log.rsplit("opened").next().unwrap();
    assert!(!last_start.contains("peers reported"), "{log}");
}

/// It has every payment again, and the others elect it.
async fn heals(cluster: &Cluster, bank: &mut Bank, node: &Node) {
    cluster.make_leader(node).await;
    bank.pay(cluster, 2).await;
    cluster.converge().await;
    bank.check(&node.client()).await;
    assert!(
        node.log_text()
            .contains("log repaired: this node recovered all")
    );
    assert!(!node.dir.join("suspect.meta").exists());
}

/// The third node is away, so the leader has heard of every entry, and might be the only one that knows of a lost vote.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_lost_its_last_block_hears_every_voter_and_is_refilled() {
    // The leader's test below has the misplaced block.
    for is_zeroed in farthing_testkit::sized(vec![true], vec![true, false]) {
        let cluster = Cluster::start(3);
        let mut bank = Bank::open(&cluster).await;
        let leader = cluster.leader().await;
        let [node, third] = cluster.others(leader.id).collect::<Vec<_>>()[..] else {
            panic!("three nodes");
        };
        third.kill();
        fill_last_block(&cluster, &mut bank, node).await;
        node.kill();
        lose_last_block(node, is_zeroed);
        node.start();
        waits(node).await;
        node.kill();
        // Nothing in its log tells of the damage now, and the only node that answers has never heard of those entries.
        leader.kill();
        third.start();
        node.start();
        waits(node).await;
        leader.start();
        heals(&cluster, &mut bank, node).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_lost_its_last_block_is_refilled() {
    let cluster = Cluster::start(3);
    let mut bank = Bank::open(&cluster).await;
    let node = cluster.leader().await;
    fill_last_block(&cluster, &mut bank, node).await;
    // A leader tells what is durable on its own disk twice a second.
    tokio::time::sleep(Duration::from_secs(2)).await;
    node.kill();
    lose_last_block(node, false);
    bank.pay(&cluster, 5).await;
    node.start();
    heals(&cluster, &mut bank, node).await;
}

/// A disk that goes back to a moment after the node's last start: whole records are missing, and nothing looks torn.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_that_ends_too_early_is_refilled() {
    let cluster = Cluster::start(3);
    let mut bank = Bank::open(&cluster).await;
    let leader = cluster.leader().await;
    let [node, third] = cluster.others(leader.id).collect::<Vec<_>>()[..] else {
        panic!("three nodes");
    };
    bank.pay(&cluster, 5).await;
    cluster.converge().await;
    // Only the segment: the running node creates and renames spare files beside it.
    let segment = log_file(node);
    let older = std::fs::read(&segment).unwrap();
    bank.pay(&cluster, 5).await;
    cluster.converge().await;
    // What a node knows of the others is written within a second.
    tokio::time::sleep(Duration::from_secs(2)).await;
    cluster.nodes().iter().for_each(Node::kill);
    assert_eq!(log_file(node), segment);
    std::fs::write(segment, older).unwrap();
    for node in [node, leader, third] {
        node.start();
    }
    heals(&cluster, &mut bank, node).await;
}
