//! Whoever may make namespaces gives every node a network of its own, without asking for it; others get the proxy.
#![allow(clippy::unwrap_used)]

use crate::common;

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use farthing_jepsen::hosts::Namespaces;
use farthing_testkit::sized;

/// Networks of the node processes that were started with a word that contains this.
fn networks(word: &str) -> BTreeSet<PathBuf> {
    let processes = fs::read_dir("/proc").unwrap().flatten();
    let processes = processes.map(|process| process.path());
    let is_node = |process: &PathBuf| {
        let command = fs::read_to_string(process.join("cmdline")).unwrap_or_default();
        command.contains("--node-id") && command.contains(word)
    };
    let networks = processes.filter(is_node);
    let networks = networks.filter_map(|process| fs::read_link(process.join("ns/net")).ok());
    networks.collect()
}

/// A run under these nemeses is ok, and its nodes were in so many networks that are not ours.
fn assert_networks(nemeses: &str, least: usize) {
    let program = common::node_program();
    drop(Namespaces::make(1).expect("this test needs network namespaces"));
    let dir = tempfile::tempdir().unwrap();
    let mut run = Command::new(env!("CARGO_BIN_EXE_jepsen"));
    run.args(["run", "--nemesis", nemeses, "--disks"]);
    run.args(["--rate", sized("100", "300")]);
    run.args(["--time", "10", "--seed", "5", "--node-bin"]);
    run.arg(program).arg("--dir").arg(dir.path().join("run"));
    let mut run = run.spawn().unwrap();
    let mut seen = BTreeSet::new();
    let began = Instant::now();
    let status = loop {
        assert!(began.elapsed().as_secs() < 180, "the run does not end");
        seen.extend(networks(&dir.path().to_string_lossy()));
        if let Some(status) = run.try_wait().unwrap() {
            break status;
        }
        std::thread::sleep(Duration::from_millis(100));
    };
    seen.remove(&fs::read_link("/proc/self/ns/net").unwrap());
    assert!(seen.len() >= least, "{seen:?}");
    assert_eq!(status.code(), Some(0));
}

// One test: the names of namespaces go by the process.
#[test]
fn each_node_has_a_network_of_its_own_also_one_that_comes_later() {
    assert_networks("partition,net", 3);
    assert_networks("members", 4);
}

#[test]
fn without_namespaces_the_proxy_is_used_unless_they_were_asked_for() {
    let dir = tempfile::tempdir().unwrap();
    let run = |flags: &[&str]| {
        let mut run = Command::new(env!("CARGO_BIN_EXE_jepsen"));
        run.args(["run", "--time", "5", "--node-bin"]);
        run.arg(common::node_program().canonicalize().unwrap());
        // No `ip` is found there.
        run.args(flags).env("PATH", dir.path()).current_dir(&dir);
        run.output().unwrap()
    };
    let refused = run(&["--hosts", "netns"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("try --hosts proxy"));
    let done = run(&[]);
    assert_eq!(done.status.code(), Some(0), "{done:?}");
    assert!(String::from_utf8_lossy(&done.stdout).contains("--hosts proxy"));
}

#[test]
fn a_cluster_across_regions_works_with_default_settings() {
    let dir = tempfile::tempdir().unwrap();
    let mut run = Command::new(env!("CARGO_BIN_EXE_jepsen"));
    run.args([
        "run",
        "--hosts",
        "proxy",
        "--round-trip",
        "200",
        "--secure",
        "--time",
        sized("5", "8"),
        "--seed",
        "1",
    ]);
    run.arg("--node-bin")
        .arg(common::node_program())
        .arg("--dir")
        .arg(dir.path());
    let done = run.output().unwrap();
    assert_eq!(done.status.code(), Some(0), "{done:?}");
}
