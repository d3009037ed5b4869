//! The dense forms of feature level 3, and the catalog.

use std::time::Instant;

use farthing_ledger::{Order, TransferFilter};

use super::compare::assert_equal;
use super::workload::{Ids, log, with_billing};
use super::*;
use crate::query::Paging;
use crate::reader::Change;
use crate::rows::{current, family};

pub(super) fn rows(handle: &Handle, name: &'static str) -> Vec<(Vec<u8>, Vec<u8>)> {
    let reader = handle.reader().unwrap();
    let (mut rows, mut found) = (reader.iterator(name, false).unwrap(), vec![]);
    rows.seek_to_first();
    while let Some((key, value)) = rows.item() {
        found.push((key.to_vec(), value.to_vec()));
        rows.next();
    }
    found
}

/// A file names its compression in its properties.
fn has_zstandard(handle: &Handle, name: &str) -> bool {
    let reader = handle.reader().unwrap();
    let db = reader.database().db().unwrap();
    let mut files = db.live_files().unwrap();
    files.retain(|file| file.column_family_name == name);
    files.iter().any(|file| {
        let bytes = std::fs::read(db.path().join(file.name.trim_start_matches('/'))).unwrap();
        bytes.windows(4).any(|word| word == b"ZSTD")
    })
}

#[test]
fn dense_rows_begin_at_level_3_and_read_like_the_others() {
    let dir = tempfile::tempdir().unwrap();
    let log = with_billing(log(7, 120, 10, Ids::Random), 7);
    for (end, is_dense) in [(40, false), (80, true), (120, true)] {
        let (mut writer, handle) = open(config(dir.path(), 200));
        replay(&mut writer, &log[..end - 10]).unwrap();
        writer.seal().unwrap();
        replay(&mut writer, &log[..end]).unwrap();
        wait_for_runs(&handle);
        handle.compact().unwrap();
        let blocks = rows(&handle, family::TRANSFERS);
        assert_eq!(
            blocks.iter().rev().take(40).any(|(_, block)| block[0] == 2),
            is_dense
        );
        assert_eq!(
            rows(&handle, family::IDS)
                .iter()
                .any(|(_, value)| value.len() == 7),
            is_dense
        );

        for name in [family::IDS, family::HISTORY] {
            assert_eq!(has_zstandard(&handle, name), is_dense, "{name} at {end}");
        }

        let reader = handle.reader().unwrap();
        assert_equal(&reader, &reference(&log, end));
        assert_eq!(handle.verify().unwrap().findings, Vec::<String>::new());
        let paging = Paging {
            order: Order::Reversed,
            after: None,
            limit: 2,
            until: Instant::now() + Duration::from_secs(600),
        };
        for change in reader.changes(1).unwrap().map(Result::unwrap) {
            assert_eq!(
                reader.change(change.sequence()).unwrap().as_ref(),
                Some(&change)
            );
            if let Change::Transfer(row) = change {
                let time = row.transfer.timestamp;
                let filter = TransferFilter {
                    timestamp_min: time,
                    timestamp_max: Some(time),
                    ..Default::default()
                };
                assert_eq!(
                    reader
                        .transfers_within(&filter, &[], &paging, |_| true)
                        .unwrap()
                        .rows,
                    [row]
                );
            }
        }
        handle.shutdown();
    }
}

#[test]
fn verify_notices_a_gap_in_the_catalog_and_a_start_builds_a_missing_one() {
    let dir = tempfile::tempdir().unwrap();
    let (mut writer, handle) = open(config(dir.path(), 200));
    replay(&mut writer, &with_billing(log(8, 60, 10, Ids::Random), 8)).unwrap();
    writer.seal().unwrap();
    wait_for_runs(&handle);
    for (tag, findings) in [(current::TAG_CATALOG, 1), (current::TAG_CATALOG_END, 0)] {
        let reader = handle.reader().unwrap();
        let (db, current) = (
            reader.database().db().unwrap(),
            reader.database().family(family::CURRENT).unwrap(),
        );
        db.delete_range_cf(current, [tag], [tag + 1]).unwrap();
        db.flush_cf(current).unwrap();
        reader.database().forget_view();
        assert_eq!(handle.verify().unwrap().findings.len(), findings);
    }
    drop((writer, handle));
    let (_writer, handle) = open(config(dir.path(), 200));
    assert_eq!(handle.verify().unwrap().findings, Vec::<String>::new());
    let reader = handle.reader().unwrap();
    let codes = reader
        .all_accounts()
        .unwrap()
        .map(|account| account.unwrap().code);
    assert_eq!(
        reader.accounts_with_codes(codes).unwrap().len() as u64,
        reader.applied().clock.account_count
    );
}
