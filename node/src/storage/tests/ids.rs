//! The search for duplicates, where it skips stretches of ids.

use std::collections::BTreeSet;

use farthing_ledger::{
    AccountId, EntryBuilder, EntryReader, RequestBuilder, Transfer, TransferId, View as _,
};

use super::workload::{Entry, Random};
use super::{apply_entry, config, open, wait_for_runs};

/// Transfers between accounts that do not exist, which uses their ids up.
fn entry_of(ids: &[u128]) -> Vec<u8> {
    let transfer = |&id: &u128| Transfer {
        id: TransferId(id),
        debit_account_id: AccountId(1),
        credit_account_id: AccountId(2),
        ledger: 1,
        code: 1,
        ..Transfer::default()
    };
    let transfers: Vec<Transfer> = ids.iter().map(transfer).collect();
    let request = RequestBuilder::new(b"test").transfers(&transfers);
    let mut entry = EntryBuilder::new(1);
    entry.push(&request.finish().unwrap()).unwrap();
    entry.finish()
}

#[test]
fn a_used_id_is_found_wherever_it_stands_among_new_neighbours() {
    let dir = tempfile::tempdir().unwrap();
    let mut config = config(dir.path(), 1_000_000);
    // As after many random ids: the ranges spare the disk nothing.
    config.id_ranges_max = 1;
    let (mut writer, handle) = open(config);
    let (mut random, mut used) = (Random::new(7), BTreeSet::new());
    for index in 0..60 {
        let mut ids = vec![u128::from(random.next()) << 64 | 1];
        // Stretches of three clients, each before, across, within or behind its earlier ones.
        for client in 0..3_u128 {
            let first = (client << 120) + u128::from(1 + random.below(8_000));
            let step = u128::from(1 + random.below(3));
            ids.extend((0..=random.below(150)).map(|at| first + step * u128::from(at)));
        }
        let entry = entry_of(&ids);
        let view = writer.prefetch(&EntryReader::new(&entry).unwrap()).unwrap();
        for id in &ids {
            let is_found = view.transfer(TransferId(*id)).is_some();
            assert_eq!(is_found, used.contains(id), "id {id:x} in entry {index}");
        }
        apply_entry(&mut writer, index, &Entry::Normal(entry)).unwrap();
        used.extend(ids);
        if index % 4 == 3 {
            drop(writer.seal().unwrap());
            wait_for_runs(&handle);
        }
    }
    handle.shutdown();
}
