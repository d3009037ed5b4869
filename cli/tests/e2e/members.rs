//! Members that come and go while payments are being imported.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use farthing_testkit::Process;
use serde_json::Value;

use super::payments::{assert_books, write_file};
use super::support::{
    Cluster, fault_payments, finished, leader, node_environment, nodes, succeeded,
};

fn ids(status: &Value) -> Vec<u64> {
    nodes(status)
        .filter_map(|node| node["id"].as_u64())
        .collect()
}

/// All nodes hold all payments, and agree to the last bit.
fn assert_all_is_well(cluster: &Cluster, file: &std::path::Path, members: &[u64]) {
    let status = cluster.wait_until_level();
    assert_eq!(ids(&status), members);
    for node in nodes(&status) {
        assert_eq!(node["transfer_count"], fault_payments(), "{status:#}");
        assert_ne!(node["role"], "learner", "{status:#}");
    }
    assert_books(&cluster.way(), file);
    let report = cluster.json(["verify"]);
    assert_eq!(report["ok"], true, "{report:#}");
    assert_eq!(report["nodes"].as_array().unwrap().len(), members.len());
}

#[test]
fn nodes_are_added_and_removed_under_load_and_no_id_comes_twice() {
    let cluster = Cluster::start_for_faults();
    let file = write_file(cluster.path(), fault_payments());
    let import = cluster.begin_import(&file);
    cluster.wait_for_transfers(fault_payments() / 5);
    let added = cluster.json(["cluster", "add"]);
    assert_eq!(added["nodes"][1]["did"], "votes", "{added:#}");
    cluster.ok(["cluster", "add"]);
    assert_eq!(ids(&cluster.status()), [1, 2, 3, 4, 5]);

    // The leader goes, and one that never led; both ids are gone for good, the highest one too.
    let gone = cluster.wait_for_leader();
    cluster.ok(["cluster", "remove", "leader"]);
    let report = finished(import);
    assert_eq!(report["refused"], 0, "{report:#}");
    cluster.wait_for("another leader", |status| {
        leader(status).is_some_and(|id| id != gone)
    });
    let last = if gone == 5 { 4 } else { 5 };
    cluster.ok(["cluster", "remove", last.to_string().as_str()]);
    let again = cluster.run(["cluster", "remove", last.to_string().as_str()]);
    assert!(String::from_utf8_lossy(&again.stderr).contains("[NOT_FOUND]"));
    cluster.ok(["cluster", "add"]);
    let left: Vec<u64> = (1..=6).filter(|id| ![gone, last].contains(id)).collect();
    assert_all_is_well(&cluster, &file, &left);

    // They come back as they were after a restart of everything.
    cluster.ok(["cluster", "kill", "all"]);
    cluster.ok(["cluster", "up"]);
    assert_all_is_well(&cluster, &file, &left);
}

#[test]
fn a_lost_node_is_replaced_under_a_new_id() {
    let cluster = Cluster::start_for_faults();
    let file = write_file(cluster.path(), fault_payments());
    let import = cluster.begin_import(&file);
    cluster.wait_for_transfers(fault_payments() / 5);
    cluster.ok(["cluster", "kill", "follower"]);
    let status = cluster.status();
    let lost = nodes(&status)
        .find(|node| node["process"] == "stopped")
        .unwrap();
    let lost = lost["id"].as_u64().unwrap();
    std::fs::remove_dir_all(cluster.path().join(format!("cluster/node-{lost}/data"))).unwrap();
    cluster.ok(["cluster", "replace", lost.to_string().as_str()]);
    let report = finished(import);
    assert_eq!(report["refused"], 0, "{report:#}");
    let left: Vec<u64> = (1..=4).filter(|id| *id != lost).collect();
    assert_all_is_well(&cluster, &file, &left);
}

#[test]
fn the_only_node_is_replaced() {
    let cluster = Cluster::start_nodes(1, &[]);
    cluster.open_ledger("1", "USD");
    let ledgers = cluster.ok(["ledger", "list"]);
    cluster.ok(["cluster", "replace", "1"]);
    let status = cluster.wait_until_level();
    assert_eq!((ids(&status), leader(&status)), (vec![2], Some(2)));
    assert_eq!(cluster.ok(["ledger", "list"]), ledgers);
    cluster.open_ledger("2", "EUR");
}

#[test]
fn what_would_leave_no_majority_is_refused() {
    let cluster = Cluster::start();
    cluster.ok(["cluster", "kill", "follower"]);
    // Of the two that would be left, one is down.
    let refused = cluster.run(["cluster", "remove", "follower", "--wait", "3s"]);
    assert!(!refused.status.success());
    let text = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(
        text.contains("no quorum") && text.contains("cluster up"),
        "{text}"
    );
    assert_eq!(ids(&cluster.status()).len(), 3);
    cluster.ok(["cluster", "up"]);
    cluster.wait_until_level();

    // The highest of the founding ids was never given out, and still does not come twice.
    cluster.ok(["cluster", "remove", "3"]);
    cluster.ok(["cluster", "add"]);
    assert_eq!(ids(&cluster.status()), [1, 2, 4]);
}

#[test]
fn a_node_comes_back_after_all_the_others_were_replaced() {
    let cluster = Cluster::start();
    let leads = cluster.wait_for_leader();
    let away = if leads == 3 { 2 } else { 3 };
    cluster.ok(["cluster", "kill", away.to_string().as_str()]);
    for gone in (1..=3).filter(|id| *id != away) {
        cluster.ok(["cluster", "replace", gone.to_string().as_str()]);
    }
    // Nobody it knows is left: who the members are now, it hears from them.
    cluster.ok(["cluster", "restart", away.to_string().as_str()]);
    let status = cluster.wait_until_level();
    assert_eq!(ids(&status), [away, 4, 5], "{status:#}");
    for node in nodes(&status) {
        assert_ne!(node["role"], "learner", "{status:#}");
    }
}

#[test]
fn a_replacement_that_was_interrupted_is_run_again() {
    let cluster = Cluster::start();
    let dir = cluster.path().join("cluster");
    let read = || std::fs::read_to_string(dir.join("cluster.toml")).unwrap();
    let before = read();
    cluster.ok(["cluster", "kill", "3"]);
    cluster.ok(["cluster", "replace", "3"]);
    // As if it had ended before it forgot node 3.
    let third = before.rsplit("[[nodes]]").next().unwrap();
    let both = format!("{}\n[[nodes]]{third}", read());
    std::fs::write(dir.join("cluster.toml"), both).unwrap();
    std::fs::rename(dir.join("removed-node-3"), dir.join("node-3")).unwrap();
    cluster.ok(["cluster", "replace", "3"]);
    assert_eq!(ids(&cluster.status()), [1, 2, 4]);
}

#[test]
fn a_node_that_runs_and_does_not_answer_is_replaced() {
    let cluster = Cluster::start();
    let status = cluster.status();
    let third = nodes(&status).find(|node| node["id"] == 3).unwrap();
    let address = third["client_address"].as_str().unwrap();
    let path = cluster.path().join("cluster/node-3/node.toml");
    let text = std::fs::read_to_string(&path).unwrap();
    // It must not come to lead: nobody would reach the leader.
    let patient = "election_timeout_min_ms = 60000\nelection_timeout_max_ms = 60001\n";
    let text = text.replacen(address, "127.0.0.1:0", 1);
    std::fs::write(&path, format!("{patient}{text}")).unwrap();
    let restarted = cluster.run(["cluster", "restart", "3", "--wait", "5s"]);
    assert!(!restarted.status.success());
    cluster.ok(["cluster", "replace", "3"]);
    assert_eq!(ids(&cluster.status()), [1, 2, 4]);
}

#[test]
fn a_node_on_another_machine_takes_the_place_of_one() {
    let cluster = Cluster::start();
    let way = cluster.way();
    cluster.ok(["cluster", "kill", "3"]);
    let addresses = [0; 3].map(|_| crate::port::free_address());
    let (host, clients) = addresses[0].split_once(':').unwrap();
    let (_, peers) = addresses[1].split_once(':').unwrap();
    let endpoints = way.endpoints.join(",");
    let mut replace = cluster.command_of(&[
        "--endpoints",
        &endpoints,
        "cluster",
        "replace",
        "3",
        "--host",
        host,
        "--client-port",
        clients,
        "--peer-port",
        peers,
    ]);
    let replacing = replace.stdout(Stdio::piped()).stderr(Stdio::piped());
    let replacing = replacing.spawn().unwrap();
    let config = cluster.path().join("cluster/node-4/node.toml");
    let begun = Instant::now();
    while !config.exists() {
        assert!(begun.elapsed() < Duration::from_secs(30));
        std::thread::sleep(Duration::from_millis(20));
    }
    // What somebody does on that machine.
    let program = Path::new(env!("CARGO_BIN_EXE_farthing")).with_file_name("farthing-node");
    let mut node = Command::new(program);
    node.arg("--config").arg(&config).envs(node_environment());
    node.env("FARTHING_NODE_DIR", cluster.path().join("elsewhere"));
    let certificates = cluster.path().join("cluster/certs/node-4");
    node.env("FARTHING_NODE_CERTIFICATES", certificates);
    node.env("FARTHING_NODE_ADMIN_ADDRESS", &addresses[2]);
    node.stdin(Stdio::null()).stdout(Stdio::null());
    let mut node = Process(node.stderr(Stdio::null()).spawn().unwrap());
    let said = succeeded(replacing.wait_with_output().unwrap());
    assert!(said.contains("votes") && said.contains("removed"), "{said}");
    let issued = cluster.path().join("cluster/certs/issued.toml");
    let before = fs::read(&issued).unwrap();
    let remove = |id: &str| {
        let arguments = ["--endpoints", &endpoints, "cluster", "remove", id];
        cluster.command_of(&arguments).output().unwrap()
    };
    let said = succeeded(remove("4"));
    assert!(said.contains("removed"), "{said}");
    assert!(node.0.try_wait().unwrap().is_none());
    // Interrupted right after the vote, the command is run again and ends the rest: nobody comes back with the node's key.
    let after = fs::read(&issued).unwrap();
    assert_ne!(before, after);
    fs::write(&issued, before).unwrap();
    succeeded(remove("4"));
    assert_eq!(fs::read(&issued).unwrap(), after);
    assert!(!remove("17").status.success());
}
