//! Decoded events in brokers, which must resume across the gaps between sequences.

use serde_json::Value;

use super::servers::{Program, free_port, read};
use super::webhook::with_a_ledger;
use crate::e2e::support::Cluster;

/// Delivers a history in three runs, and compares the broker's messages with `events tail`.
pub(super) fn check(
    cluster: &Cluster,
    destination: &str,
    messages: impl Fn() -> String,
) -> Vec<Value> {
    cluster.ok("bench --mix keyed --account-count 10 --transfer-count 300".split(' '));
    let end = cluster.json(["report", "totals"])["sequence"]
        .as_u64()
        .unwrap();
    let filter = "--decoded --kind transaction";
    let sink = format!("sink run {destination} --create --patience 120s");
    for until in [end / 2, end / 2 + 11, end] {
        cluster.ok(format!("{sink} {filter} --until {until}").split(' '));
    }
    let raw = cluster.run(format!("{sink} --until {end}").split(' '));
    assert!(
        String::from_utf8_lossy(&raw.stderr).contains("separate destination"),
        "{raw:?}"
    );

    let expected = cluster.ok(format!("-o json events tail {filter} --until {end}").split(' '));
    let messages: Vec<Value> = messages()
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let found: Vec<_> = messages
        .iter()
        .map(|message| message["data"].as_str().unwrap())
        .collect();
    assert_eq!(found.len(), 300);
    assert_eq!(found, expected.lines().collect::<Vec<_>>());
    messages
}

#[test]
fn nats_has_each_decoded_event_once() {
    let (cluster, port) = (with_a_ledger(), free_port());
    let _nats = Program::nats(port, &cluster.path().join("nats"));
    let url = format!("nats://127.0.0.1:{port}");
    let messages = check(&cluster, &format!("nats --server {url}"), || {
        read("read_nats.py", &[&url, "FARTHING"])
    });
    assert_eq!(messages[0]["subject"], "farthing.transaction.created");
}
