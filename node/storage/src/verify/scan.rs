//! Reads every stored row: recomputes the digest, and checks that the indexes are exactly what the changes say.

use farthing_ledger::TransferRow;

use super::catalog::Catalog;
use super::places::{self, AccountTimes, Offsets};
use super::sets::{self, SetSum};
use super::{Report, Watch, rehash};
use crate::digest::{self, Digest};
use crate::error::Error;
use crate::reader::{Change, Reader};

pub(super) fn check(
    reader: &Reader,
    report: &mut Report,
    watch: &mut Watch<'_>,
) -> Result<(), Error> {
    let clock = reader.applied().clock;
    watch.begin("stored changes", reader.pruned_sequence(), clock.sequence);
    let mut digest = Digest::default();
    let (mut ids, mut touches) = (SetSum::from(reader.pruned().ids), SetSum::default());
    let (mut values, mut created) = (SetSum::default(), SetSum::default());
    let mut offsets = Offsets::new(reader)?;
    let mut account_times = AccountTimes::new(reader)?;
    let mut catalog = Catalog::new(reader)?;
    let holds_after = reader.holds_indexed_after()?;
    if reader.pruned_sequence() != 0 {
        let whole = reader.accounts_with_whole_history()?;
        for change in reader.old_changes()? {
            let change = change?;
            watch.pace(TransferRow::BYTES as u64)?;
            values.add_old(&mut touches, &change, &whole);
            places::add_created(reader, &change, &mut created);
            if let Change::Event(event) = &change {
                catalog.add(event);
            }
        }
    }
    for change in reader.changes(reader.pruned_sequence() + 1)? {
        let change = change?;
        watch.row(TransferRow::BYTES as u64)?;
        let offset = offsets.of(&change)?;
        values.add_values(&change, offset, holds_after);
        places::add_created(reader, &change, &mut created);
        match change {
            Change::Transfer(row) => {
                digest.add(digest::transfer(row.sequence, &row.to_bytes()));
                ids.add_id(row.transfer.id.0, row.sequence, offset);
                touches.add_transfer(&row, offset);
                let timestamp = row.transfer.timestamp;
                report.require(!account_times.contain(timestamp)?, 7, || {
                    format!("timestamp {timestamp} belongs to an account and a transfer")
                });
            }
            Change::Event(event) => {
                digest.add(digest::event(&event));
                touches.add_event(&event);
                catalog.add(&event);
            }
        }
    }

    watch.begin("stored rows", 0, 0);
    let pace = &mut |bytes| watch.row(bytes);
    digest.add(rehash::current_rows(reader, pace)?);
    let mut refused = reader.pruned().expired.refused;
    reader.each_refused(pace, |id| {
        digest.add(digest::refused(id));
        refused += 1;
    })?;
    report.refused = refused;
    report.expect(refused == clock.refused_count, || {
        format!(
            "{refused} refused ids, the clock counted {}",
            clock.refused_count
        )
    });
    report.expect(digest == reader.applied().digest, || {
        "the rows do not match the digest of the state".into()
    });

    watch.begin("indexes", 0, 0);
    let pace = &mut |bytes| watch.row(bytes);
    sets::check_ids(reader, pace, report, &ids)?;
    sets::check_history(reader, pace, report, touches)?;
    sets::check_values(reader, pace, report, &values)?;
    catalog.check(reader, report)?;
    places::check_queue(reader, pace, report)?;
    places::check_holds(reader, pace, report)?;
    places::check_account_times(reader, report, &created)
}
