//! A node detects each kind of corruption that the nemeses apply to its manifest.
#![allow(clippy::unwrap_used)]

use crate::common;

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use farthing_jepsen::nemesis::{Edit, Zone};
use rand::SeedableRng;
use rand::rngs::StdRng;

/// Whether the node program finds nothing wrong.
fn is_sound(dir: &Path) -> bool {
    let mut command = Command::new(common::node_program());
    command.args(["inspect", "--verify"]).arg(dir);
    command.output().unwrap().status.success()
}

#[test]
fn a_corrupt_manifest_is_detected() {
    for edit in [Edit::BitFlip, Edit::Truncate, Edit::Misplace] {
        let top = tempfile::tempdir().unwrap();
        // The names above a node's directory say nothing of zones.
        let dir = top.path().join("snapshots/node");
        std::fs::create_dir_all(&dir).unwrap();

        let mut node = Command::new(common::node_program());
        node.arg("--dir").arg(&dir);
        node.args(["--node-id", "1", "--insecure", "--cluster-id"]);
        node.arg(format!("{:032x}", 1));
        node.args(["--client-address", "127.0.0.1:0"]);
        node.args(["--peer-address", "127.0.0.1:0"]);
        node.stdout(Stdio::piped()).stderr(Stdio::null());
        let mut node = node.spawn().unwrap();
        let ready = BufReader::new(node.stdout.as_mut().unwrap()).lines().next();
        node.kill().unwrap();
        node.wait().unwrap();
        assert!(ready.unwrap().unwrap().contains("ready"));
        assert!(is_sound(&dir));

        let mut random = StdRng::seed_from_u64(1);
        assert_eq!(Zone::Snapshot.file(&dir, &mut random), None);
        let path = Zone::Manifest.file(&dir, &mut random).unwrap();
        let how = edit.apply(Zone::Manifest, &path, &mut random).unwrap();
        assert!(!is_sound(&dir), "{}: {how}", path.display());
    }
}
