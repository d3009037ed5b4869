//! Forgets the dated keys that the seal has expired: their declines, and the ids of their pruned transfers.
//!
//! The state machine refuses such a key whether or not a node still knows it. `Pruned::expired` says which declines are gone, and
//! rises in the same file that deletes them. Readers ignore the refused ids below it, which are deleted afterwards.

use std::ops::Range;

use farthing_ledger::archive::Seal;
use farthing_ledger::billing::{DeclinedPayment, NAMESPACE, Row, dated};
use farthing_ledger::{Record, RecordKey};

use super::{Edits, Pruner, flushed_setting};
use crate::error::step;
use crate::rows::pruned::Pruned;
use crate::rows::{current, family, ids, u128_key};
use crate::{Error, Reader, digest};

/// Deletions in one file.
const BATCH: usize = if cfg!(test) { 16 } else { 1 << 17 };

impl Pruner<'_> {
    /// Returns whether it deleted anything.
    pub(super) fn forget_expired_keys(&mut self) -> Result<bool, Error> {
        let reader = Reader::new(self.shared)?;
        let seconds = Seal::read(|setting| flushed_setting(&reader, setting))?.expired_seconds();
        if seconds.is_empty() || reader.pruned_sequence() == 0 {
            return Ok(false);
        }
        let mut pruned = reader.pruned().clone();
        let mut has_deleted = false;
        if pruned.expired.seconds.1 < seconds.end {
            has_deleted |= self.forget_listed_declines(&reader, &mut pruned, &seconds)?;
            has_deleted |= self.forget_declines(&reader, &mut pruned, &seconds)?;
        }
        step("storage.prune.declines")?;
        Ok(self.forget_ids(&reader, seconds)? || has_deleted)
    }

    /// The rows that list declines under their accounts.
    fn forget_listed_declines(
        &mut self,
        reader: &Reader,
        pruned: &mut Pruned,
        seconds: &Range<u64>,
    ) -> Result<bool, Error> {
        let (ids, mut edits, mut has_deleted) = (dated::ids(seconds.clone()), Edits::new(), false);
        for row in reader.records_with_prefix(NAMESPACE, b"z")? {
            let (key, record) = row?;
            self.pace.check()?;
            if DeclinedPayment::from_bytes(&record.value).is_some_and(|row| ids.contains(&row.id)) {
                delete(pruned, &mut edits, &key, &record);
                has_deleted = true;
            }
            if edits.len() >= BATCH {
                self.commit(reader, pruned, &mut edits)?;
            }
        }
        if !edits.is_empty() {
            self.commit(reader, pruned, &mut edits)?;
        }
        Ok(has_deleted)
    }

    fn forget_declines(
        &mut self,
        reader: &Reader,
        pruned: &mut Pruned,
        seconds: &Range<u64>,
    ) -> Result<bool, Error> {
        let ids = dated::ids(pruned.expired.seconds.1.max(seconds.start)..seconds.end);
        let (mut edits, mut last_second, before) = (Edits::new(), 0, pruned.expired.refused);
        let shared = self.shared;
        reader.each_unlisted_id(
            ids.start..=ids.end - 1,
            &mut |_| shared.check(),
            |id, place| {
                if !place.refused() {
                    return Ok(());
                }
                let second = dated::id_second(id).unwrap_or_default();
                if edits.len() >= BATCH && second > last_second {
                    pruned.expired.seconds = (seconds.start, second);
                    self.commit(reader, pruned, &mut edits)?;
                }
                last_second = second;
                let key = Row::Declined(id).key();
                if let Some(record) = reader.record(&key)? {
                    delete(pruned, &mut edits, &key, &record);
                }
                pruned.digest = pruned.digest.wrapping_add(digest::refused(id));
                pruned.expired.refused += 1;
                Ok(())
            },
        )?;
        pruned.expired.seconds = (seconds.start, seconds.end);
        self.commit(reader, pruned, &mut edits)?;
        Ok(pruned.expired.refused != before)
    }

    fn commit(&mut self, reader: &Reader, pruned: &Pruned, edits: &mut Edits) -> Result<(), Error> {
        edits.insert(vec![current::TAG_PRUNED], Some(pruned.to_bytes()?));
        self.write(reader.database(), family::CURRENT, &std::mem::take(edits))
    }

    /// The ids that are left among these seconds are those of retained or kept transfers, and a later pass deletes them.
    fn forget_ids(&mut self, reader: &Reader, seconds: Range<u64>) -> Result<bool, Error> {
        let malformed = || Error::damaged(family::IDS, "malformed row");
        let (ids, mut edits, mut has_deleted) = (dated::ids(seconds), Edits::new(), false);
        let kept = reader.current_rows(&[current::TAG_KEPT], |key, _| {
            key.get(1..).and_then(crate::rows::u64_key)
        })?;
        let kept: Vec<u64> = kept.collect::<Result<_, _>>()?;
        let mut rows = reader.iterator(family::IDS, false)?;
        rows.seek(ids.start.to_be_bytes());
        while let Some((key, value)) = rows.item()
            && u128_key(key).ok_or_else(malformed)? < ids.end
        {
            let (_, place) = ids::read_value(value).ok_or_else(malformed)?;
            let is_pruned = place.dated_legs != 0
                && place.sequence <= reader.pruned_sequence()
                && kept.binary_search(&place.sequence).is_err();
            if place.refused() || is_pruned {
                edits.insert(key.to_vec(), None);
                has_deleted = true;
            }
            if edits.len() >= BATCH {
                self.write(reader.database(), family::IDS, &std::mem::take(&mut edits))?;
            }
            rows.next();
        }
        rows.status().map_err(Error::database("scan ids"))?;
        self.write(reader.database(), family::IDS, &edits)?;
        Ok(has_deleted)
    }
}

fn delete(pruned: &mut Pruned, edits: &mut Edits, key: &RecordKey, record: &Record) {
    pruned.digest = pruned.digest.wrapping_add(digest::record(key, record));
    edits.insert(current::record_key(key), None);
}
