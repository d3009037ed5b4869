//! The search for duplicates, where it skips stretches of ids and where ids stand in lists.

use std::collections::BTreeSet;

use farthing_ledger::{
    Account, AccountId, EntryBuilder, EntryReader, RequestBuilder, Transfer, TransferId,
};
use farthing_rules::View as _;

use super::compare::assert_equal;
use super::workload::{Entry, Ids, Random, log};
use super::{Handle, apply_entry, config, open, reference, replay, wait_for_runs};
use crate::rows::family;

/// Transfers with these ids. Every seventh is to an account that does not exist, which uses its id up as well.
fn entry_of(ids: &[u128]) -> Vec<u8> {
    let account = |id| Account {
        id: AccountId(id),
        ledger: 1,
        code: 1,
        ..Account::default()
    };
    let transfer = |&id: &u128| Transfer {
        id: TransferId(id),
        debit_account_id: AccountId(1),
        credit_account_id: AccountId(if id % 7 == 0 { 3 } else { 2 }),
        amount: 1,
        ledger: 1,
        code: 1,
        ..Transfer::default()
    };
    let transfers: Vec<Transfer> = ids.iter().map(transfer).collect();
    let request = RequestBuilder::new(b"test").accounts(&[account(1), account(2)]);
    let request = request.transfers(&transfers);
    let mut entry = EntryBuilder::new(1);
    entry.push(&request.finish().unwrap()).unwrap();
    entry.finish()
}

/// Rows of single ids, and lists.
fn rows(handle: &Handle) -> [u64; 2] {
    let published = handle.shared().published();
    [family::IDS, family::ID_LISTS].map(|name| published.database.rows(name).unwrap())
}

/// The rows after a run of 7,000 ids.
fn rows_of(id: impl FnMut(u128) -> u128) -> [u64; 2] {
    let dir = tempfile::tempdir().unwrap();
    let (mut writer, handle) = open(config(dir.path(), 1_000_000));
    let ids: Vec<u128> = (1..=7_000).map(id).collect();
    apply_entry(&mut writer, 0, &Entry::Normal(entry_of(&ids))).unwrap();
    drop(writer.seal().unwrap());
    wait_for_runs(&handle);
    let rows = rows(&handle);
    handle.shutdown();
    rows
}

#[test]
fn ids_made_in_order_stand_in_lists_and_random_ones_do_not() {
    assert_eq!(rows_of(|at| at), [1_000, 6_000_u64.div_ceil(64)]);
    let mut random = Random::new(3);
    let wide = rows_of(|_| u128::from(random.number()) << 64 | 1);
    assert_eq!(wide, [7_000, 0]);
    // Close together, and arriving in no order: later ones would fall into every list.
    let narrow = rows_of(|at| 1 + at * 2_677 % 7_001);
    assert!(narrow[0] > 6_000, "{narrow:?}");
}

#[test]
fn a_state_of_before_there_were_lists_is_read_and_gets_them() {
    let dir = tempfile::tempdir().unwrap();
    let log = log(9, 60, 30, Ids::Random);
    let (mut writer, handle) = open(config(dir.path(), 200));
    replay(&mut writer, &log).unwrap();
    drop(writer.seal().unwrap());
    wait_for_runs(&handle);
    handle.shutdown();
    drop((writer, handle));
    let (path, options) = (dir.path().join("state/00000001"), Default::default());
    let families = rocksdb::DB::list_cf(&options, &path).unwrap();
    let mut older = rocksdb::DB::open_cf(&options, &path, families).unwrap();
    older.drop_cf(family::ID_LISTS).unwrap();
    drop(older);

    let resources = crate::families::Resources::new(&config(dir.path(), 200)).unwrap();
    let read = crate::database::Database::open_to_read(&path, &resources).unwrap();
    assert_eq!(read.rows(family::ID_LISTS).unwrap(), 0);
    drop(read);
    let (mut writer, handle) = open(config(dir.path(), 200));
    assert_equal(&handle.reader().unwrap(), &reference(&log, log.len()));
    let ids: Vec<u128> = (1..150).collect();
    apply_entry(&mut writer, 60, &Entry::Normal(entry_of(&ids))).unwrap();
    drop(writer.seal().unwrap());
    wait_for_runs(&handle);
    assert!(handle.verify().unwrap().is_sound());
    let published = handle.shared().published();
    assert!(
        published
            .database
            .db()
            .unwrap()
            .cf_handle(family::ID_LISTS)
            .is_some()
    );
    handle.shutdown();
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
        let mut ids = vec![u128::from(random.number()) << 64 | 1];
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
    assert!(
        rows(&handle).iter().all(|&rows| rows > 20),
        "{:?}",
        rows(&handle)
    );
    assert_eq!(handle.verify().unwrap().findings, Vec::<String>::new());
    handle.shutdown();
}

/// After a start the filter knows the rows part by part, and is never wrong meanwhile.
#[test]
fn the_filter_hides_no_used_id_and_spares_the_disk_most_new_ones() {
    let dir = tempfile::tempdir().unwrap();
    let mut random = Random::new(11);
    let mut new_ids = |count| -> Vec<u128> {
        let id = |_| u128::from(random.number()) << 64 | u128::from(random.number());
        (0..count).map(id).collect()
    };
    let (mut used, mut index) = (vec![], 0);
    // The second filter has 512 words, so that it takes four runs to read what the first start left.
    for (transfers_max, runs, count) in [(10_000, 1, 1_600), (128, 5, 60)] {
        let (mut writer, handle) = open(config(dir.path(), transfers_max));
        let mut passed = vec![];
        for _ in 0..runs {
            let ids = new_ids(count);
            apply_entry(&mut writer, index, &Entry::Normal(entry_of(&ids))).unwrap();
            drop(writer.seal().unwrap());
            wait_for_runs(&handle);
            used.extend(ids);
            index += 1;

            let entry = entry_of(&used);
            let view = writer.prefetch(&EntryReader::new(&entry).unwrap()).unwrap();
            let is_found = |id: &u128| view.transfer(TransferId(*id)).is_some();
            assert!(used.iter().all(is_found), "after entry {index}");
            let (published, mut new) = (handle.shared().published(), new_ids(1_000));
            let filter = published.database.id_filter.get().unwrap();
            filter.keep_possible(&mut new);
            passed.push(new.len());
        }
        assert!(passed[runs - 1] < 30, "{passed:?}");
        assert!(runs == 1 || passed[0] > 500, "{passed:?}");
        handle.shutdown();
    }
}
