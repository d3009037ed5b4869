//! Killed between any two steps, storage opens again as exactly the state of a commit record, and the log repeats the
//! rest to the same rows and the same digest, whatever the run boundaries were before and after.
//!
//! The victim is this test program again, as a child that runs one test and aborts at a failpoint. Needs the feature
//! `failpoints`.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};

use super::compare::assert_equal;
use super::install::{receive, snapshot_of};
use super::workload::{Ids, log, with_billing, with_payments};
use super::*;
use crate::FAILPOINTS;

const ENTRIES: usize = 130;
const VARIABLE: &str = "FARTHING_STORAGE_VICTIM";

/// Its blocks are compact from the entry that a file in the state's directory names, or else never.
fn the_log(dir: &Path) -> Vec<Entry> {
    let log = with_billing(log(11, ENTRIES, 30, Ids::TimeOrdered), 11);
    let raised_at = std::fs::read_to_string(dir.join("raised-at"));
    with_payments(log, 11, raised_at.map_or(ENTRIES, |at| at.parse().unwrap()))
}

#[test]
#[ignore = "a child process of other tests"]
fn victim() {
    let orders = std::env::var(VARIABLE).expect("set by the parent test");
    let [dir, source, point, nth, transfers_max] = orders.split('\n').collect::<Vec<_>>()[..]
    else {
        panic!("orders: {orders}")
    };
    #[cfg(feature = "planted")]
    if let Ok(bug) = std::fs::read_to_string(Path::new(dir).with_extension("planted")) {
        farthing_ledger::plant(&bug);
    }
    let log = the_log(Path::new(dir));
    let (mut writer, handle) = open(config(Path::new(dir), transfers_max.parse().unwrap()));
    let (nth, hits) = (nth.parse::<u64>().unwrap(), AtomicU64::new(0));
    let die = move || {
        if hits.fetch_add(1, Ordering::Relaxed) + 1 == nth {
            std::process::abort();
        }
    };
    fail::cfg_callback(point, die).unwrap();
    if !source.is_empty() {
        let (path, manifest) = receive(&handle, Path::new(source));
        writer.install(path, &manifest).unwrap();
    }
    let next = writer.applied().log_id.map_or(0, |id| id.index + 1);
    for index in next..log.len() as u64 {
        apply_entry(&mut writer, index, &log[index as usize]).unwrap();
        if index % 30 == 29 {
            let ticket = writer.seal().unwrap();
            handle.build_checkpoint(&ticket).unwrap();
        }
    }
    handle.shutdown();
}

/// Runs the victim until it dies; false when it never reached the point.
fn kill_at(dir: &Path, source: Option<&Path>, point: &str, nth: u64, transfers_max: usize) -> bool {
    let source = source.map_or(String::new(), |source| source.display().to_string());
    let orders = format!(
        "{}\n{source}\n{point}\n{nth}\n{transfers_max}",
        dir.display()
    );
    let status = Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "--exact", "tests::kill::victim", "--nocapture"])
        .env(VARIABLE, orders)
        .env("RUST_BACKTRACE", "0")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .unwrap();
    assert_ne!(
        status.code(),
        Some(101),
        "the victim failed before it died at {point}"
    );
    status.code().is_none()
}

/// The state is that of some commit, and the log repeats the rest.
fn assert_recovers(dir: &Path, transfers_max: usize, what: &str) {
    let log = the_log(dir);
    // Most of the time goes to the files of each run, so the short form writes fewer and larger ones.
    let transfers_max = transfers_max * farthing_testkit::sized(5, 1);
    let (mut writer, handle) = open(config(dir, transfers_max));
    let at = writer
        .applied()
        .log_id
        .map_or(0, |id| id.index as usize + 1);
    eprintln!("{what}: found {at} entries");
    assert_equal(&handle.reader().unwrap(), &reference(&log, at));
    assert_eq!(
        handle.verify().unwrap().findings,
        Vec::<String>::new(),
        "{what}"
    );
    if let Some(checkpoint) = handle.current_checkpoint() {
        let index = checkpoint.manifest().log_id.index;
        assert!(index < at as u64, "a snapshot of what is not there");
    }
    replay(&mut writer, &log).unwrap();
    wait_for_runs(&handle);
    assert_equal(&handle.reader().unwrap(), &reference(&log, log.len()));
    assert_eq!(
        handle.verify().unwrap().findings,
        Vec::<String>::new(),
        "{what}"
    );
    handle.shutdown();
}

fn points(prefix: &str) -> impl Iterator<Item = &'static str> {
    FAILPOINTS
        .into_iter()
        .filter(move |point| point.starts_with(prefix))
}

#[test]
fn killed_at_every_step_of_a_run() {
    // Both layouts take the same steps, so the short form has only compact blocks.
    for raised_at in farthing_testkit::sized(vec![6], vec![6, ENTRIES]) {
        kill_at_every_step_of_a_run(raised_at);
    }
}

fn kill_at_every_step_of_a_run(raised_at: usize) {
    for (number, point) in points("storage.run.").enumerate() {
        for nth in farthing_testkit::sized(vec![1 + 3 * (number as u64 % 2)], vec![1, 4]) {
            let dir = tempfile::tempdir().unwrap();
            std::fs::write(dir.path().join("raised-at"), raised_at.to_string()).unwrap();
            let what = format!("{point} ({nth})");
            assert!(
                kill_at(dir.path(), None, point, nth, 150 + 31 * number),
                "{what} was not reached"
            );
            // Killed again while the leftovers of the first time are there, at another boundary.
            kill_at(dir.path(), None, point, 2, 90 + 17 * number);
            assert_recovers(dir.path(), 60 + 43 * number, &what);
        }
    }
}

#[test]
fn killed_at_every_step_of_a_checkpoint() {
    for (number, point) in points("storage.checkpoint.").enumerate() {
        for nth in farthing_testkit::sized(vec![2 - number as u64 % 2], vec![1, 2]) {
            let dir = tempfile::tempdir().unwrap();
            assert!(
                kill_at(dir.path(), None, point, nth, 200),
                "{point} was not reached"
            );
            assert_recovers(dir.path(), 170, point);
        }
    }
}

#[test]
fn killed_at_every_step_of_an_installation() {
    let source = tempfile::tempdir().unwrap();
    let log = the_log(source.path());
    let checkpoint = snapshot_of(source.path(), &log, 100);
    for point in points("storage.install.").chain(points("storage.generation.")) {
        let dir = tempfile::tempdir().unwrap();
        // A state of its own, committed up to somewhere below the snapshot.
        let (mut writer, handle) = open(config(dir.path(), 100));
        replay(&mut writer, &log[..40]).unwrap();
        drop(writer.seal().unwrap());
        wait_for_runs(&handle);
        let own = handle.committed().unwrap().index;
        handle.shutdown();
        drop((writer, handle));
        assert!(
            kill_at(dir.path(), Some(checkpoint.dir()), point, 1, 80),
            "{point} was not reached"
        );
        let (writer, handle) = open(config(dir.path(), 80));
        let found = writer.applied().log_id.unwrap().index;
        assert!(
            found == own || found == 99,
            "{point}: neither the old state ({own}) nor the new one: {found}"
        );
        let switched = matches!(
            point,
            "storage.generation.after_switch" | "storage.install.published"
        );
        assert_eq!(found == 99, switched, "{point}");
        handle.shutdown();
        drop((writer, handle));
        assert_recovers(dir.path(), 130, point);
    }
}

#[cfg(feature = "planted")]
#[test]
fn planted_billing_and_stream_bugs_are_found_after_a_kill() {
    for (bug, finding) in [
        ("refund-total-overwritten", "invariant 11"),
        ("stream-payment-forgotten", "invariant 13"),
    ] {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("state");
        std::fs::create_dir(&dir).unwrap();
        std::fs::write(dir.with_extension("planted"), bug).unwrap();
        let point = points("storage.checkpoint.").next().unwrap();
        assert!(kill_at(&dir, None, point, 4, 200));
        let (writer, handle) = open(config(&dir, 200));
        let applied = writer.applied().log_id.unwrap().index as usize + 1;
        let expected = super::compare::reference_digest(&reference(&the_log(&dir), applied));
        assert_ne!(writer.applied().digest, expected, "{bug}");
        let findings = handle.verify().unwrap().findings;
        assert!(findings.concat().contains(finding), "{bug}: {findings:?}");
        handle.shutdown();
    }
}
