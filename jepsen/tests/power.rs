//! Lost power under real nodes: honest disks lose nothing that was acknowledged, and disks that lie are found out.
#![allow(clippy::unwrap_used)]

use crate::common;

use std::path::Path;
use std::process::Command;

use farthing_jepsen::disk;

/// The exit code of a run under loss of power of all nodes at once.
fn run(dir: &Path, seconds: &str, flags: &[&str]) -> i32 {
    let program = common::node_program();
    disk::available().expect("this test needs FUSE");
    let mut command = Command::new(env!("CARGO_BIN_EXE_jepsen"));
    command
        .args(["run", "--nemesis", "power-loss", "--target", "all"])
        .args(["--hosts", "proxy", "--seed", "31", "--time", seconds])
        .args(["--rate", farthing_testkit::sized("150", "300")])
        .args(flags)
        .arg("--node-bin")
        .arg(program)
        .arg("--dir")
        .arg(dir.join("run"));
    let status = command.status().unwrap();
    status
        .code()
        .unwrap_or_else(|| panic!("the harness was killed: {status}"))
}

#[test]
fn nothing_acknowledged_is_lost_when_all_nodes_lose_their_power_at_once() {
    let dir = tempfile::tempdir().unwrap();
    let code = run(dir.path(), "15", &["--faults-every", "1"]);
    assert_eq!(code, 0, "see the words above, and the same command by hand");
}

#[test]
fn disks_that_lie_are_found_out() {
    let dir = tempfile::tempdir().unwrap();
    let code = run(dir.path(), "12", &["--lying-disks"]);
    assert_eq!(code, 1, "fail");
}
