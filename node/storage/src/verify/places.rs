//! The rows by time: the expiry queue and the accounts in the order in which they were created. What is in windows is
//! found by other means, so both are compared as they are on disk.

use farthing_ledger::{EventBody, Pending, PendingStatus, TransferFlags};
use rocksdb::DBRawIterator;

use super::Report;
use super::sets::SetSum;
use crate::error::Error;
use crate::reader::{Change, Reader, chunk_changes};
use crate::rows::compact::Final;
use crate::rows::{account_times, billing, current, family, transfers, u64_key};
use crate::scrub::Pace;

/// Where transfers stand in their blocks, which is what ids and lists lead to. In windows and compact blocks it is 0.
pub(super) struct Offsets<'a> {
    reader: &'a Reader,
    blocks: DBRawIterator<'a>,
    /// First sequence of the block that the last transfer was in.
    first: u64,
    /// Whether that block is compact.
    pub(super) is_compact: bool,
}

impl<'a> Offsets<'a> {
    pub(super) fn new(reader: &'a Reader) -> Result<Self, Error> {
        Ok(Self {
            reader,
            blocks: reader.blocks_from(reader.pruned_sequence() + 1)?,
            first: 0,
            is_compact: false,
        })
    }

    /// Of a change, by sequence ascending; 0 for what is no transfer.
    pub(super) fn of(&mut self, change: &Change) -> Result<u8, Error> {
        let malformed = || Error::damaged(family::TRANSFERS, "malformed row");
        let Change::Transfer(row) = change else {
            return Ok(0);
        };
        if row.sequence > self.reader.committed_sequence() {
            return Ok(0);
        }
        while let Some((key, value)) = self.blocks.item() {
            let first = u64_key(key).ok_or_else(malformed)?;
            if first > row.sequence {
                break;
            }
            (self.first, self.is_compact) = (first, transfers::is_compact(value));
            self.blocks.next();
        }
        self.blocks
            .status()
            .map_err(Error::database("scan blocks"))?;
        if self.is_compact {
            return Ok(0);
        }
        u8::try_from(row.sequence - self.first).map_err(|_| malformed())
    }
}

/// The timestamps of all accounts, for a caller that asks about ascending ones.
pub(super) struct AccountTimes<'a> {
    disk: DBRawIterator<'a>,
    /// Of the accounts in the windows, ascending.
    recent: Vec<u64>,
}

impl<'a> AccountTimes<'a> {
    pub(super) fn new(reader: &'a Reader) -> Result<Self, Error> {
        let mut disk = reader.iterator(family::ACCOUNT_TIMES, false)?;
        disk.seek_to_first();
        let mut recent = vec![];
        for change in reader.changes(reader.committed_sequence() + 1)? {
            if let Change::Event(event) = change?
                && let EventBody::AccountCreated(account) = event.body
            {
                recent.push(account.timestamp);
            }
        }
        Ok(Self { disk, recent })
    }

    pub(super) fn contain(&mut self, timestamp: u64) -> Result<bool, Error> {
        let key = timestamp.to_be_bytes();
        while self.disk.key().is_some_and(|found| found < &key[..]) {
            self.disk.next();
        }
        let status = self.disk.status();
        status.map_err(Error::database("scan the accounts by time"))?;
        Ok(self.disk.key() == Some(&key[..]) || self.recent.binary_search(&timestamp).is_ok())
    }
}

/// The expiry queue is exactly the pending transfers that can expire.
pub(super) fn check_queue(
    reader: &Reader,
    pace: Pace<'_>,
    report: &mut Report,
) -> Result<(), Error> {
    let malformed = || Error::damaged("expiry queue", "malformed row");
    let (mut expected, mut found) = (SetSum::default(), SetSum::default());
    let mut rows = reader.iterator(family::CURRENT, false)?;
    rows.seek([current::TAG_PENDING]);
    while let Some((key, value)) = rows.item() {
        match key.first() {
            Some(&current::TAG_PENDING) => {
                let pending = current::read_pending(value).ok_or_else(malformed)?;
                if let Some(expires_at) = pending.transfer.expires_at()
                    && pending.status == PendingStatus::Pending
                {
                    let place = (expires_at, pending.transfer.timestamp);
                    expected.add_place(place, pending.transfer.id.0);
                }
            }
            Some(&current::TAG_DUE) => {
                let place = current::split_due_key(key).ok_or_else(malformed)?;
                let id = value.try_into().map_err(|_| malformed())?;
                found.add_place(place, u128::from_le_bytes(id));
            }
            _ => break,
        }
        pace(value.len() as u64)?;
        rows.next();
    }
    rows.status()
        .map_err(Error::database("scan the expiry queue"))?;
    report.expect(found == expected, || {
        format!(
            "the expiry queue has {} entries, expected {}",
            found.count(),
            expected.count()
        )
    });
    Ok(())
}

/// Each hold has one row, and the index of open holds lists exactly those since feature level 2.
pub(super) fn check_holds(
    reader: &Reader,
    pace: Pace<'_>,
    report: &mut Report,
) -> Result<(), Error> {
    let malformed = || Error::damaged("open holds", "malformed row");
    let place = |key: &[u8]| (xxhash_rust::xxh3::xxh3_64(key), 0);
    let (mut expected, mut found) = (SetSum::default(), SetSum::default());
    let after = reader.holds_indexed_after()?;
    let mut hold_rows = 0;
    for chunk in reader.recent_chunks() {
        let is_hold = |change: &&Change| matches!(change, Change::Transfer(row) if row.transfer.flags.contains(TransferFlags::PENDING));
        hold_rows += chunk_changes(chunk)?.iter().filter(is_hold).count() as u64;
    }
    let on_disk = reader.pruned_sequence() + 1..=reader.committed_sequence();
    reader.each_final(on_disk, |row| {
        hold_rows += u64::from(matches!(row, Final::Hold(_)));
        pace(Pending::BYTES as u64)
    })?;
    let mut rows = reader.iterator(family::CURRENT, false)?;
    for tag in [current::TAG_PENDING, current::TAG_OPEN_HOLD] {
        rows.seek([tag]);
        while let Some((key, value)) = rows.item().filter(|(key, _)| key.starts_with(&[tag])) {
            if tag == current::TAG_OPEN_HOLD {
                found.add_place(
                    place(key),
                    u128::from_le_bytes(value.try_into().map_err(|_| malformed())?),
                );
            } else {
                let hold = current::read_pending(value).ok_or_else(malformed)?;
                hold_rows += 1;
                if hold.status == PendingStatus::Pending && hold.sequence > after {
                    for key in billing::open_hold_keys(&hold) {
                        expected.add_place(place(&key), hold.transfer.id.0);
                    }
                }
            }
            pace(value.len() as u64)?;
            rows.next();
        }
        rows.status().map_err(Error::database("scan open holds"))?;
    }
    let holds = report
        .pendings
        .saturating_sub(reader.pruned().deleted_holds);
    report.require(hold_rows == holds, 5, || {
        format!("{hold_rows} rows of pending transfers, expected {holds}")
    });
    report.expect(found == expected, || {
        format!(
            "the index of open holds has {} rows, expected {}",
            found.count(),
            expected.count()
        )
    });
    Ok(())
}

/// Adds an account that was created, as far as that is on disk.
pub(super) fn add_created(reader: &Reader, change: &Change, created: &mut SetSum) {
    if let Change::Event(event) = change
        && let EventBody::AccountCreated(account) = &event.body
        && event.sequence <= reader.committed_sequence()
    {
        created.add_place((account.timestamp, event.sequence), account.id.0);
    }
}

/// The accounts by time are exactly those that were created.
pub(super) fn check_account_times(
    reader: &Reader,
    report: &mut Report,
    expected: &SetSum,
) -> Result<(), Error> {
    let malformed = || Error::damaged(family::ACCOUNT_TIMES, "malformed row");
    let mut found = SetSum::default();
    let mut rows = reader.iterator(family::ACCOUNT_TIMES, false)?;
    rows.seek_to_first();
    while let Some((key, value)) = rows.item() {
        let time = u64_key(key).ok_or_else(malformed)?;
        let (id, sequence) = account_times::read_value(value).ok_or_else(malformed)?;
        // Behind the commit record stands what an unfinished run left.
        if sequence <= reader.committed_sequence() {
            found.add_place((time, sequence), id);
        }
        rows.next();
    }
    rows.status()
        .map_err(Error::database("scan the accounts by time"))?;
    report.expect(&found == expected, || {
        format!(
            "the index of accounts by time has {} rows, expected {}",
            found.count(),
            expected.count()
        )
    });
    Ok(())
}
