//! The runbook for a fatal log entry, with the commands for nodes on separate hosts.

use std::process::Command;
use std::time::Duration;

use farthing_ledger::Transfer;
use farthing_proto::packed::transfers_section;
use serde_json::Value;

use crate::support::{Cluster, Node, PATIENCE, account, binary, eventually, packed_transfer, uuid};

/// The amount that triggers the planted bug.
const POISON: u128 = 666;

fn spawn_with_bug(node: &Node, kind: &str) {
    node.spawn_with(&[(
        "--failpoint",
        &format!("state.poison=return({kind}:{POISON})"),
    )]);
}

/// Runs an offline command on the node's directory. A refusal gives its reason.
fn offline(node: &Node, command: &str, arguments: &[&str]) -> Result<Value, String> {
    let output = Command::new(binary())
        .args(command.split(' '))
        .arg(&node.dir)
        .args(arguments)
        .output()
        .unwrap();
    match output.status.code() {
        Some(0) => Ok(serde_json::from_slice(&output.stdout).unwrap()),
        Some(2) => Err(String::from_utf8(output.stderr).unwrap()),
        _ => panic!("{output:?}"),
    }
}

fn prepare(node: &Node, index: u64) -> Result<Value, String> {
    offline(node, "discard-entry prepare", &[&index.to_string()])
}

fn commit(node: &Node, reports: &[Value], flags: &[&str]) -> Result<Value, String> {
    let file = node.dir.with_extension("reports");
    let lines: Vec<String> = reports.iter().map(Value::to_string).collect();
    std::fs::write(&file, lines.join("\n")).unwrap();
    offline(
        node,
        "discard-entry commit",
        &[&[file.to_str().unwrap()], flags].concat(),
    )
}

#[track_caller]
fn assert_refused(result: Result<Value, String>, expected: &str) {
    let reason = result.unwrap_err();
    assert!(reason.contains(expected), "{reason}");
}

#[track_caller]
fn assert_exits(node: &Node, status: i32) {
    assert_eq!(node.wait_exit(PATIENCE).unwrap().code, Some(status));
}

/// The index that both `inspect` and the node's log name.
fn fatal_index(node: &Node, reason: &str) -> u64 {
    let fatal = &offline(node, "inspect", &[]).unwrap()["fatal_entry"];
    assert!(
        fatal["reason"].as_str().unwrap().contains(reason),
        "{fatal}"
    );
    let line = format!(
        "log entry {} (term {}) cannot be applied",
        fatal["index"], fatal["term"]
    );
    assert!(node.log_text().contains(&line));
    fatal["index"].as_u64().unwrap()
}

async fn open_accounts(cluster: &Cluster) {
    cluster
        .until_answered(|client| async move {
            client
                .create_accounts(&[account(1, 1), account(2, 1)])
                .await
        })
        .await;
}

fn payment(amount: u128) -> Transfer {
    packed_transfer(1, 2, amount, 1)
}

async fn pay(cluster: &Cluster, transfer: Transfer) {
    cluster
        .until_answered(|client| async move {
            client.submit(vec![transfers_section(&[transfer])]).await
        })
        .await;
}

async fn paid(cluster: &Cluster) -> u128 {
    let accounts = cluster
        .until_answered(|client| async move { client.lookup_accounts(&[1]).await })
        .await;
    accounts[0].unwrap().debits_posted
}

/// Retries the request until a node exits, stops the others, and returns that node.
async fn stop_with<'a>(cluster: &'a Cluster, transfers: &[Transfer]) -> &'a Node {
    let running = || cluster.nodes().iter().filter(|node| node.is_running());
    let failed = eventually("a node exits", || async {
        for node in running() {
            if let Some(exit) = node.wait_exit(Duration::ZERO) {
                assert_eq!(exit.code, Some(9));
                return Some(node);
            }
            let client = node.client().with_deadline(Duration::from_millis(500));
            assert!(
                client
                    .submit(vec![transfers_section(transfers)])
                    .await
                    .is_err()
            );
        }
        None
    })
    .await;
    for node in running() {
        node.stop();
    }
    failed
}

#[tokio::test(flavor = "multi_thread")]
async fn discarding_keeps_every_acknowledged_write() {
    let cluster = Cluster::prepare(3, &[]);
    let nodes = cluster.nodes();
    nodes.iter().for_each(|node| spawn_with_bug(node, "panic"));
    open_accounts(&cluster).await;
    pay(&cluster, payment(1)).await;
    cluster.converge().await;
    let lagging = cluster.others(cluster.leader().await.id).next().unwrap();
    lagging.kill();
    pay(&cluster, payment(10)).await;
    let innocent = payment(100);
    let failed = stop_with(&cluster, &[innocent, payment(POISON)]).await;
    let index = fatal_index(failed, "panic: planted bug (request ");

    let reports: Vec<Value> = nodes
        .iter()
        .map(|node| prepare(node, index).unwrap())
        .collect();
    assert_refused(
        commit(&nodes[0], &reports[..2], &[]),
        "node 3 has no report",
    );
    let result = commit(failed, &reports, &[]).unwrap();
    let saved = || std::fs::read_to_string(result["saved"].as_str().unwrap()).unwrap();
    // The operator is interrupted. A fixed binary must not apply the entry on the other nodes.
    for node in cluster.others(failed.id) {
        node.spawn_with(&[]);
        assert_exits(node, 9);
    }
    // This is the directory as a crash before the last step of a commit leaves it.
    std::fs::rename(
        failed.dir.join(format!("discarded/{index}/report.json")),
        failed.dir.join("discard-prepared.json"),
    )
    .unwrap();
    assert_refused(
        offline(failed, "discard-entry cancel", &[]),
        "has begun to commit",
    );
    for (node, report) in nodes.iter().zip(&reports) {
        assert_eq!(&prepare(node, index).unwrap(), report);
        commit(node, &reports, &[]).unwrap();
        let log = &offline(node, "inspect", &[]).unwrap()["log"];
        assert!(log["committed_index"].as_u64() < Some(index), "{log}");
    }
    assert!(saved().contains(&uuid(innocent.id.0)) && saved().contains(r#""amount_minor":"666""#));

    nodes.iter().for_each(|node| spawn_with_bug(node, "panic"));
    assert_eq!(paid(&cluster).await, 11);
    pay(&cluster, innocent).await;
    cluster.converge().await;

    // Neither repeating the runbook nor fixing the bug changes the ledger.
    nodes.iter().for_each(Node::kill);
    for node in nodes {
        prepare(node, index).unwrap();
        assert_eq!(commit(node, &reports, &[]).unwrap()["changed"], false);
        node.start();
    }
    assert_eq!(paid(&cluster).await, 111);
    cluster.converge().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_node_cannot_return_with_the_entry() {
    let cluster = Cluster::prepare(3, &[]);
    cluster
        .nodes()
        .iter()
        .for_each(|node| spawn_with_bug(node, "unannounced"));
    open_accounts(&cluster).await;
    cluster.converge().await;
    let failed = stop_with(&cluster, &[payment(POISON)]).await;
    let index = fatal_index(failed, "prefetch");
    let lost = cluster.others(failed.id).next().unwrap();
    let reports: Vec<Value> = cluster
        .others(lost.id)
        .map(|node| prepare(node, index).unwrap())
        .collect();
    for node in cluster.others(lost.id) {
        commit(node, &reports, &["--lost", &lost.id.to_string()]).unwrap();
        node.start();
    }
    lost.spawn_with(&[]);
    assert_exits(lost, 6);
    pay(&cluster, payment(1)).await;
    assert_eq!(paid(&cluster).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_entry_that_fails_on_one_node_only_is_kept() {
    let cluster = Cluster::prepare(3, &[]);
    let [first, second, third] = [1, 2, 3].map(|id| cluster.node(id));
    first.start();
    second.start();
    spawn_with_bug(third, "broken");
    open_accounts(&cluster).await;
    pay(&cluster, payment(POISON)).await;
    assert_exits(third, 9);
    let index = fatal_index(third, "planted bug");
    cluster.converge().await;
    assert_refused(prepare(first, index), "in use");

    // Neither has flushed the entry.
    second.kill();
    first.stop();
    assert_refused(prepare(first, index), "node 1 has applied");
    let reports = [second, third].map(|node| prepare(node, index).unwrap());
    assert_refused(
        commit(third, &reports, &["--lost", "1"]),
        "node 2 may have applied",
    );
    for node in cluster.nodes() {
        offline(node, "discard-entry cancel", &[]).unwrap();
        node.start();
    }
    assert_eq!(paid(&cluster).await, POISON);
    cluster.converge().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_acknowledged_entry_that_fails_in_replay_is_kept() {
    let cluster = Cluster::start(1);
    let node = cluster.node(1);
    open_accounts(&cluster).await;
    pay(&cluster, payment(POISON)).await;
    node.kill();
    spawn_with_bug(node, "broken");
    assert_exits(node, 9);
    let index = fatal_index(node, "planted bug");
    let report = prepare(node, index).unwrap();
    assert_refused(commit(node, &[report], &[]), "node 1 may have applied");
    offline(node, "discard-entry cancel", &[]).unwrap();

    node.start();
    assert_eq!(paid(&cluster).await, POISON);
    node.stop();
    assert!(offline(node, "inspect", &[]).unwrap()["fatal_entry"].is_null());
    spawn_with_bug(node, "broken");
    assert_exits(node, 9);
    assert_refused(prepare(node, index), "node 1 has applied");
}
