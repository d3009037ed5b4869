//! The logs of feature level 5 give the state digests, event roots and blocks that release d05f435b computed for them.
//!
//! `released.txt` has one line for each run. Never rewrite it: a node of that release must agree with this one.

use farthing_models::released;
use xxhash_rust::xxh3::Xxh3;

use super::dense::rows;
use super::tree::tree;
use super::*;
use crate::rows::family;

/// A block ends with its run, so the runs are part of what is recorded.
const RUN_ENTRIES: usize = 25;

/// The number of a family's rows, and a hash of their keys and values.
fn summary(handle: &Handle, name: &'static str) -> String {
    let (rows, mut hash) = (rows(handle, name), Xxh3::new());
    for (key, value) in &rows {
        for part in [key, value] {
            hash.update(&(part.len() as u64).to_le_bytes());
            hash.update(part);
        }
    }
    format!("{name}={}:{:016x}", rows.len(), hash.digest())
}

/// Applies a log, and describes the state after each run.
fn describe(log: &released::Log) -> Vec<String> {
    let dir = tempfile::tempdir().unwrap();
    let (mut writer, handle) = open(config(dir.path(), 1 << 20));
    apply_entry(&mut writer, 0, &Entry::Blank).unwrap();
    let (mut index, mut lines) = (0, Vec::new());
    for run in log.entries.chunks(RUN_ENTRIES) {
        for entry in run {
            index += 1;
            apply_entry(&mut writer, index, &Entry::Normal(entry.bytes.clone())).unwrap();
        }
        drop(writer.seal().unwrap());
        wait_for_runs(&handle);
        lines.push(format!(
            "{} entry={index} digest={:032x} root={} {} {}",
            log.name,
            handle.applied().digest.sum(),
            tree(&handle).edge().root(),
            summary(&handle, family::TRANSFERS),
            summary(&handle, family::EVENTS),
        ));
    }
    assert_eq!(handle.verify().unwrap().findings, Vec::<String>::new());
    lines
}

#[test]
fn released_logs_give_the_same_digests_roots_and_blocks() {
    let found = Vec::from_iter(released::logs("d05f435b").iter().flat_map(describe));
    let expected = Vec::from_iter(include_str!("released.txt").lines());
    for (found, expected) in found.iter().zip(&expected) {
        assert_eq!(found, expected);
    }
    assert_eq!(found.len(), expected.len());
}
