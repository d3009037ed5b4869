//! Batches, repeated ids and progress records, all of which read the spool.

use crate::import::batches::{self, Batch};
use crate::import::progress::{Fingerprinter, Progress};
use crate::import::spool::{BATCH_ITEMS, Payment, Spool, Writer};
use crate::import::{Plan, repeats};

/// A spool of (id, amount) rows among twelve accounts.
fn spool(rows: impl Iterator<Item = (u128, u128)>) -> Spool {
    let mut writer = Writer::new().unwrap();
    for (line, (id, amount)) in (2..).zip(rows) {
        let (debit, credit) = (id % 7, 10 + id % 5);
        writer
            .push(Payment {
                id,
                debit,
                credit,
                amount,
                line,
                ..Payment::default()
            })
            .unwrap();
    }
    writer.finish().unwrap()
}

fn sent(spool: &Spool, prefix: Fingerprinter) -> Vec<Batch> {
    let (sender, mut receiver) = tokio::sync::mpsc::channel(10);
    batches::read(spool, &Plan::default(), prefix, &sender).unwrap();
    std::iter::from_fn(|| receiver.try_recv().ok()).collect()
}

#[test]
fn batches_are_full_and_name_accounts_once() {
    let batches = sent(
        &spool((0..10_000).map(|id| (id, 1))),
        Fingerprinter::default(),
    );
    let sizes: Vec<_> = batches
        .iter()
        .map(|it| (it.transfers.len(), it.new_accounts.len()))
        .collect();
    assert_eq!(sizes, [(BATCH_ITEMS, 12), (10_000 - BATCH_ITEMS, 0)]);
    assert_eq!(batches[1].lines.last(), Some(&10_001));
}

#[test]
fn only_the_first_row_of_an_id_is_sent_however_many_partitions_there_are() {
    for partition_rows in [7, 1_000] {
        let spool = spool((0..100).map(|id| (id, 1)).chain([(3, 1), (50, 2), (3, 1)]));
        let counts = repeats::mark(&spool, &Plan::default(), 0, partition_rows).unwrap();
        assert_eq!(
            (
                counts.repeated,
                counts.changes.count,
                counts.repeated_amount
            ),
            (2, 1, 4)
        );
        assert_eq!(counts.changes.rows[0].line, 103);
        assert_eq!(
            sent(&spool, Fingerprinter::default())[0].lines,
            (2..102).collect::<Vec<u64>>()
        );
    }
}

#[test]
fn progress_is_believed_only_for_the_same_rows_without_refusals() {
    let whole = spool((0..9_000).map(|id| (id, 1)));
    let batches = sent(&whole, Fingerprinter::default());
    let booked = |spool: &Spool, refused| {
        let value =
            Progress::new(batches[0].rows_after, batches[0].fingerprint_after, refused).to_value();
        Progress::from_value(&value)
            .unwrap()
            .booked(spool, &Plan::default())
            .unwrap()
    };
    let rest = sent(&whole, booked(&whole, 0));
    assert_eq!(rest[0].transfers, batches[1].transfers);
    assert_eq!(rest[0].fingerprint_after, batches[1].fingerprint_after);

    assert_eq!(booked(&whole, 1).rows, 0);
    assert_eq!(booked(&spool((0..10).map(|id| (id, 1))), 0).rows, 0);
    assert_eq!(
        booked(&spool((0..9_000).rev().map(|id| (id, 1))), 0).rows,
        0
    );
    assert_eq!(
        booked(&spool((0..9_000).map(|id| (id, u128::from(id != 5)))), 0).rows,
        0
    );
}
