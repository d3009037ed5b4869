//! Compact blocks against a twin that keeps the older layout, and against the reference.

use std::time::Instant;

use farthing_ledger::{Order, PendingStatus, TransferFilter};
use farthing_models::commands;
use farthing_rules::View;

use super::compare::assert_equal;
use super::prune::pages;
use super::tree::tree;
use super::workload::{Ids, with_billing, with_payments};
use super::*;
use crate::Reader;
use crate::rows::compact::Final;

/// The answers that depend on blocks, indexes or final rows.
fn answers(reader: &Reader, state: &MemoryState) -> Vec<String> {
    let mut answers = Vec::new();
    let until = Instant::now() + Duration::from_secs(600);
    for account in state.accounts() {
        let filter = TransferFilter {
            account_id: Some(account.id),
            ..TransferFilter::default()
        };
        let history = pages(Order::Forward, 7, |paging| {
            reader.transfers_within(&filter, &[], paging, |_| true)
        });
        let holds = pages(Order::Reversed, 3, |paging| {
            reader.open_holds(account.id, paging)
        });
        answers.push(format!("{history:?} {holds:?}"));
    }
    for hold in state.pendings() {
        answers.push(format!("{:?}", reader.resolver(hold, until).unwrap()));
    }
    for row in state.transfers() {
        let (transfer, sequence) = (&row.transfer, row.sequence);
        let filter = TransferFilter {
            timestamp_max: Some(transfer.timestamp),
            ..TransferFilter::default()
        };
        let paging = crate::query::Paging {
            order: Order::Reversed,
            after: None,
            limit: 2,
            until,
        };
        let before = reader.transfers_within(&filter, &[], &paging, |_| true);
        answers.push(format!(
            "{:?} {:?} {}",
            before.unwrap().rows,
            reader.transaction_of(transfer.id, sequence).unwrap(),
            reader.entry_start(sequence).unwrap(),
        ));
    }
    answers
}

/// The final rows that are with their own transfers, and those that are with the ends of their holds.
fn count_finals(reader: &Reader) -> [usize; 2] {
    let mut counts = [0; 2];
    for sequence in 1..=reader.committed_sequence() {
        let count = |row: &Final| {
            let Some(crate::Lead::Transfer(own)) = reader.transfer(row.name().transfer())? else {
                panic!("{row:?} has no transfer")
            };
            counts[usize::from(own.sequence != sequence)] += 1;
            Ok(())
        };
        reader.each_final(sequence..=sequence, count).unwrap();
    }
    counts
}

#[test]
fn both_layouts_apply_and_read_alike_on_random_histories() {
    let mut finals = [0; 2];
    for seed in 0..farthing_testkit::sized(24, 400) {
        let (entries, state) = commands::run(&commands::seeded(seed));
        let log = Vec::from_iter(
            std::iter::once(Entry::Blank).chain(entries.into_iter().map(Entry::Normal)),
        );
        let dirs = [0; 2].map(|_| tempfile::tempdir().unwrap());
        let older = Config {
            layout_level_max: 4,
            ..config(dirs[0].path(), 60)
        };
        let compact = config(dirs[1].path(), 10 + seed as usize % 5 * 15);
        let [older, compact] = [older, compact].map(|config| {
            let (mut writer, handle) = open(config);
            for (index, entry) in log.iter().enumerate() {
                apply_entry(&mut writer, index as u64, entry).unwrap();
                // So that the next entry finds its rows on disk.
                wait_for_runs(&handle);
            }
            drop(writer.seal().unwrap());
            wait_for_runs(&handle);
            let reader = handle.reader().unwrap();
            assert_equal(&reader, &state);
            assert_eq!(handle.verify().unwrap().findings, Vec::<String>::new());
            handle.scrub(&mut |_| Ok(())).unwrap();
            let found = (answers(&reader, &state), tree(&handle).edge().root());
            (found, count_finals(&reader))
        });
        assert_eq!(older.0, compact.0, "seed {seed}");
        assert_eq!(older.1, [0; 2]);
        finals = [0, 1].map(|kind| finals[kind] + compact.1[kind]);
    }
    assert!(finals[0] > 100 && finals[1] > 10, "{finals:?}");
}

#[test]
fn a_hold_that_is_posted_or_voided_leaves_the_mutable_state() {
    let dir = tempfile::tempdir().unwrap();
    let log = with_billing(workload::log(5, 150, 10, Ids::Random), 5);
    let log = with_payments(log, 5, 0);
    let (mut writer, handle) = open(config(dir.path(), 120));
    replay(&mut writer, &log).unwrap();
    drop(writer.seal().unwrap());
    wait_for_runs(&handle);
    let (reader, state) = (handle.reader().unwrap(), reference(&log, log.len()));
    let is_resolved = |hold: &farthing_ledger::Pending| {
        matches!(hold.status, PendingStatus::Posted | PendingStatus::Voided)
            && hold.sequence > reader.holds_indexed_after().unwrap()
    };
    assert!(state.pendings().iter().filter(|it| is_resolved(it)).count() > 20);
    let mut mutable = reader.all_pendings().unwrap().map(Result::unwrap);
    assert_eq!(mutable.find(is_resolved), None);
    assert_eq!(reader.applied().clock, state.clock());
}
