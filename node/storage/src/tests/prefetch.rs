//! The prefetch brings every row that apply reads, and its guard notices any other read.

use farthing_ledger::{EntryBuilder, EntryReader, TransferId};
use farthing_models::commands;
use farthing_rules::View as _;
use farthing_testkit::sized;

use super::{Entry, config, open, replay};
use crate::Prefetched;
use crate::verify::verify;

#[test]
fn an_unannounced_read_of_any_kind_is_an_error() {
    let reads: [fn(&Prefetched<'_>) -> bool; 5] = [
        |view| view.transfer(TransferId(1)).is_some(),
        |view| view.pending(TransferId(1)).is_some(),
        |view| !view.due(1, 1).is_empty(),
        |view| view.account_at(1),
        |view| view.transfer_at(1),
    ];
    let dir = tempfile::tempdir().unwrap();
    let (mut writer, handle) = open(config(dir.path(), 100));
    let entry = EntryBuilder::new(1).finish();
    for (number, read) in reads.iter().enumerate() {
        let view = writer.prefetch(&EntryReader::new(&entry).unwrap()).unwrap();
        view.check().unwrap();
        assert!(!read(&view));
        assert!(view.check().is_err(), "read {number} went unnoticed");
    }
    handle.shutdown();
}

#[test]
fn arbitrary_commands_pass_the_guard_and_verify() {
    // Seed 80 is too short for a flush, so all of it is read from memory.
    for seed in (0..sized(12, 300)).chain([80]) {
        let (entries, state) = commands::run(&commands::seeded(seed));
        // As in Raft, entry 0 has no commands. Storage relies on that: index 0 also means that nothing is flushed.
        let mut log = vec![Entry::Blank];
        log.extend(entries.into_iter().map(Entry::Normal));
        let dir = tempfile::tempdir().unwrap();
        let (mut writer, handle) = open(config(dir.path(), 60));
        replay(&mut writer, &log).unwrap();
        super::wait_for_runs(&handle);
        let reader = handle.reader().unwrap();
        for account in state.accounts() {
            assert_eq!(
                reader.account(account.id).unwrap(),
                Some(*account),
                "seed {seed}"
            );
        }
        let report = verify(&reader, &mut |_| Ok(())).unwrap();
        assert!(report.is_sound(), "seed {seed}: {:?}", report.findings);
        handle.shutdown();
    }
}
