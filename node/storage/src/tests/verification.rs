//! Verification in little memory, from a saved point, and of states that a faulty state machine wrote with a matching digest.

use farthing_ledger::{Changes, PendingStatus};

use super::workload::{Ids, log};
use super::*;
use crate::verify::{self, PointFile, Progress, Verification, Verified, Watch};

/// Verifies with room for three accounts, and gives up at the first row for which `stops` is true.
fn run_until(
    handle: &Handle,
    continues: bool,
    mut stops: impl FnMut(&Progress) -> bool,
) -> Result<Verified, Error> {
    let verification = Verification {
        file: Some(PointFile::of(handle)),
        continues,
        accounts_in_memory_max: 3,
        save_interval: 100,
    };
    let mut observe = |progress: &Progress, _| match stops(progress) {
        true => Err(Error::Cancelled("a test")),
        false => Ok(()),
    };
    verification.run(&handle.reader()?, &mut Watch::new(&mut observe))
}

fn run(handle: &Handle, continues: bool) -> Verified {
    run_until(handle, continues, |_| false).unwrap()
}

#[test]
fn a_continued_verification_reads_only_new_changes_and_counts_all() {
    for ids in [Ids::Random, Ids::TimeOrdered] {
        let dir = tempfile::tempdir().unwrap();
        let log = log(81, 200, 30, ids);
        let mut verified_through = 0;
        for end in [10, 11, 60, 130, 200] {
            let (mut writer, handle) = open(config(dir.path(), 300));
            replay(&mut writer, &log[..end]).unwrap();
            let (mut replayed, mut has_scanned) = (0, false);
            let continued = run_until(&handle, true, |progress| {
                replayed += u64::from(progress.phase == "history");
                has_scanned |= progress.phase == "stored changes";
                false
            });
            let Verified {
                report,
                continued_after,
            } = continued.unwrap();
            let sequence = handle.applied().clock.sequence;
            assert_eq!(continued_after, verified_through);
            assert_eq!(replayed, sequence - verified_through);
            assert_eq!(has_scanned, verified_through == 0);
            let expected = verify::Report {
                complete: verified_through == 0,
                findings: vec![],
                ..handle.verify().unwrap()
            };
            assert_eq!(report, expected);
            verified_through = sequence;
            handle.shutdown();
        }
    }
}

#[test]
fn an_interrupted_verification_continues_and_still_scans() {
    let dir = tempfile::tempdir().unwrap();
    let (mut writer, handle) = open(config(dir.path(), 300));
    replay(&mut writer, &log(82, 200, 30, Ids::Random)).unwrap();
    let at_500 = |progress: &Progress| progress.phase == "history" && progress.rows_checked == 500;
    assert!(run_until(&handle, false, at_500).is_err());

    let is_scanning = |progress: &Progress| progress.phase == "indexes";
    let mut first = None;
    let second = run_until(&handle, true, |progress| {
        first.get_or_insert(progress.rows_checked);
        is_scanning(progress)
    });
    assert!(second.is_err());
    assert_eq!(
        first,
        Some(385),
        "three saves, each after two batches of 64"
    );
    assert!(
        run_until(&handle, true, is_scanning).is_err(),
        "the scan is still due"
    );
    assert!(run(&handle, true).report.is_sound());

    // A full verification that ends early leaves the later point.
    assert!(run_until(&handle, false, at_500).is_err());
    let last = run_until(&handle, true, is_scanning).unwrap();
    assert_eq!(last.continued_after, handle.applied().clock.sequence);
}

#[test]
fn a_point_of_another_history_or_a_corrupt_one_is_ignored() {
    let dirs = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let files = dirs.each_ref().map(|dir| dir.path().join("state/VERIFIED"));
    let (mut writer, handle) = open(config(dirs[0].path(), 300));
    replay(&mut writer, &log(83, 60, 30, Ids::Random)).unwrap();
    run(&handle, false);
    let (mut writer, other) = open(config(dirs[1].path(), 300));
    replay(&mut writer, &log(84, 120, 30, Ids::Random)).unwrap();
    std::fs::copy(&files[0], &files[1]).unwrap();
    let mut bytes = std::fs::read(&files[0]).unwrap();
    bytes[30] ^= 1;
    std::fs::write(&files[0], bytes).unwrap();
    for handle in [handle, other] {
        let verified = run(&handle, true);
        assert_eq!(
            (verified.continued_after, verified.report.findings),
            (0, vec![])
        );
    }
}

/// Corrupts an entry's changes, and returns whether it found something to corrupt.
type Fault = fn(&mut Changes) -> bool;

/// The findings of a continued verification and of the next one, if `fault` hits one entry after the point.
fn findings_after(fault: Fault) -> [String; 2] {
    let dir = tempfile::tempdir().unwrap();
    let log = log(85, 200, 30, Ids::Random);
    let (mut writer, handle) = open(config(dir.path(), 300));
    replay(&mut writer, &log[..100]).unwrap();
    assert!(run(&handle, false).report.is_sound());
    let is_planted = (100..200).any(|index| {
        let Entry::Normal(bytes) = &log[index as usize] else {
            apply_entry(&mut writer, index, &log[index as usize]).unwrap();
            return false;
        };
        let entry = EntryReader::new(bytes).unwrap();
        let mut changes = apply(&writer.prefetch(&entry).unwrap(), &entry)
            .unwrap()
            .changes;
        let is_planted = fault(&mut changes);
        writer.push(log_id(index), &changes, None).unwrap();
        is_planted
    });
    assert!(is_planted);
    let (continued, next) = (run(&handle, true), run(&handle, true));
    assert!(continued.continued_after > 0);
    assert_eq!(next.continued_after, 0, "a failure deletes the point");
    [continued, next].map(|verified| verified.report.findings.join("; "))
}

#[test]
fn faults_that_keep_the_digest_and_the_totals_are_found() {
    let faults: [(&str, Fault); 5] = [
        ("balances stored with transfer", |changes| {
            let mut transfers = changes.transfers.iter_mut().map(|row| &mut row.transfer);
            let plain = transfers.find(|transfer| !transfer.flags.resolves_pending());
            plain.map(|transfer| transfer.amount ^= 1).is_some()
        }),
        ("balances of account", |changes| {
            let account = changes.accounts.first_mut().map(|change| &mut change.after);
            let inflated = account.map(|account| {
                account.debits_posted = account.debits_posted.wrapping_add(1);
                account.credits_posted = account.credits_posted.wrapping_add(1);
            });
            inflated.is_some()
        }),
        ("is Voided, should be Posted", |changes| {
            let mut holds = changes.pendings.iter_mut().map(|change| &mut change.after);
            let posted = holds.find(|hold| hold.status == PendingStatus::Posted);
            posted
                .map(|hold| hold.status = PendingStatus::Voided)
                .is_some()
        }),
        ("the open holds differ", |changes| {
            let mut holds = changes.pendings.iter_mut().map(|change| &mut change.after);
            let open = holds.find(|hold| hold.status == PendingStatus::Pending);
            open.map(|hold| hold.status = PendingStatus::Voided)
                .is_some()
        }),
        ("invariant 4", |changes| {
            let [first, .., last] = &mut changes.transfers[..] else {
                return false;
            };
            last.transfer.id = first.transfer.id;
            true
        }),
    ];
    for (expected, fault) in faults {
        for findings in findings_after(fault) {
            assert!(findings.contains(expected), "{expected}: {findings}");
        }
    }
}

#[test]
fn threads_recompute_the_same_digest() {
    let dir = tempfile::tempdir().unwrap();
    let (mut writer, handle) = open(config(dir.path(), 300));
    let log = log(86, 400, 60, Ids::Random);
    for end in [3, 40, 400] {
        replay(&mut writer, &log[..end]).unwrap();
        let reader = handle.reader().unwrap();
        let digest = verify::digest_in_parallel(&reader, 4, &|_| ()).unwrap();
        assert_eq!(digest, reader.applied().digest);
    }
}
