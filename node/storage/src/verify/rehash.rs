//! Recomputes the digest from the rows. It is a sum, so threads can take its parts in any order.

use std::ops::RangeInclusive;
use std::sync::Mutex;

use farthing_ledger::billing::NAMESPACE;
use farthing_ledger::{Account, KIND_TRANSFER, Pending, TransferRow, packed};

use super::tree::Regrown;
use crate::digest::{self, Digest};
use crate::error::Error;
use crate::mutex::lock;
use crate::reader::{Change, Reader};
use crate::rows::{current, pruned};
use crate::scrub::Pace;

/// Parts of each kind of row that grows with the history. Most of their ids are random, so equal ranges are equal work.
const SLICES: u8 = 16;
/// Bytes that a thread reads between two reports.
const REPORT_BYTES: u64 = 1 << 20;

/// Rows whose terms can be summed without the others.
enum Part {
    Changes(RangeInclusive<u64>),
    /// Keys of `current`, from the first up to but excluding the second.
    Current(Vec<u8>, Vec<u8>),
    /// The final rows that are stored with the transfers of these sequences.
    Finals(RangeInclusive<u64>),
    /// Refused ids on disk.
    Refused(RangeInclusive<u128>),
    /// Refused ids in the windows.
    RecentRefused,
    /// What the pruning record carries, and the permanent events before it.
    Pruned,
}

fn parts(reader: &Reader) -> Vec<Part> {
    let pruned = reader.pruned_sequence();
    let length = (reader.applied().clock.sequence - pruned) / u64::from(SLICES);
    let mut parts = vec![Part::RecentRefused];
    for slice in 0..SLICES {
        // A change beyond the clock must not go unseen.
        let end = match slice + 1 {
            SLICES => u64::MAX,
            next => pruned + u64::from(next) * length,
        };
        let first = u128::from(slice) << 124;
        parts.push(Part::Changes(pruned + u64::from(slice) * length + 1..=end));
        parts.push(Part::Refused(first..=first | u128::MAX >> 4));
    }
    parts.extend(current_parts(reader));
    parts
}

fn current_parts(reader: &Reader) -> Vec<Part> {
    let draws = [
        &current::number_key(current::TAG_RECORD, NAMESPACE)[..],
        b"u",
    ]
    .concat();
    let mut parts = vec![Part::Pruned];
    let (first, last) = reader.span_of_finals().into_inner();
    let length = (last + 1).saturating_sub(first) / u64::from(SLICES) + 1;
    let starts = (0..SLICES).map(|slice| first + u64::from(slice) * length);
    parts.extend(starts.map(|start| Part::Finals(start..=last.min(start + length - 1))));
    for tag in [
        current::TAG_ACCOUNT,
        current::TAG_PENDING,
        current::TAG_LEDGER,
        current::TAG_RECORD,
        current::TAG_NAMESPACE,
        current::TAG_SETTING,
        current::TAG_KEPT,
        current::TAG_OPENING,
    ] {
        let (prefix, slices) = match tag {
            current::TAG_ACCOUNT | current::TAG_PENDING => (vec![tag], SLICES),
            current::TAG_RECORD => (draws.clone(), SLICES),
            _ => (vec![tag], 1),
        };
        let mut from = vec![tag];
        for slice in 1..slices {
            let end = [&prefix[..], &[slice << 4]].concat();
            parts.push(Part::Current(
                std::mem::replace(&mut from, end.clone()),
                end,
            ));
        }
        parts.push(Part::Current(from, vec![tag + 1]));
    }
    parts
}

/// The term and the size of a row of `current`.
fn current_term(key: &[u8], value: &[u8]) -> Option<(u128, usize)> {
    let number = || Some(u32::from_be_bytes(*key.get(1..)?.first_chunk()?));
    let term = match *key.first()? {
        current::TAG_ACCOUNT => {
            let account = current::read_account(value)?;
            let is_in_place = current::account_key(account.id) == key;
            return is_in_place.then(|| (digest::account(&account), Account::BYTES));
        }
        current::TAG_PENDING => {
            let hold = current::read_pending(value)?;
            let is_in_place = current::pending_key(hold.transfer.id) == key;
            return is_in_place.then(|| (digest::pending(&hold), Pending::BYTES));
        }
        current::TAG_LEDGER => {
            let ledger = current::read_ledger(value)?;
            let is_in_place = current::number_key(current::TAG_LEDGER, ledger.ledger) == key;
            is_in_place.then(|| digest::ledger(&ledger))?
        }
        current::TAG_RECORD => {
            let record = farthing_ledger::Record::from_bytes(value)?;
            digest::record(&current::split_record_key(key)?, &record)
        }
        current::TAG_NAMESPACE => digest::namespace(number()?, &current::read_namespace(value)?),
        current::TAG_SETTING => digest::setting(number()?, current::read_setting(value)?),
        current::TAG_KEPT | current::TAG_OPENING => pruned::term(key, value),
        _ => return None,
    };
    Some((term, key.len() + value.len()))
}

impl Part {
    fn add_to(self, digest: &mut Digest, reader: &Reader, pace: Pace<'_>) -> Result<(), Error> {
        match self {
            Self::Changes(sequences) if sequences.is_empty() => Ok(()),
            Self::Changes(sequences) => add_changes(digest, reader, sequences, pace),
            Self::Current(from, end) => {
                for row in reader.current_rows_between(&from, end, current_term)? {
                    let (term, bytes) = row?;
                    digest.add(term);
                    pace(bytes as u64)?;
                }
                Ok(())
            }
            Self::Finals(sequences) => reader.each_final(sequences, |row| {
                digest.add(row.term());
                pace(Pending::BYTES as u64)
            }),
            Self::Refused(ids) => reader.each_unlisted_id(ids, pace, |id, place| {
                if place.refused() {
                    digest.add(digest::refused(id));
                }
                Ok(())
            }),
            Self::Pruned => {
                digest.add(reader.pruned().digest);
                for event in reader.permanent_events()? {
                    digest.add(pruned::event_term(event?));
                    pace(TransferRow::BYTES as u64)?;
                }
                Ok(())
            }
            Self::RecentRefused => {
                let ids = reader.recent_chunks().flat_map(|chunk| chunk.refused());
                ids.for_each(|&id| digest.add(digest::refused(id)));
                Ok(())
            }
        }
    }
}

/// Also checks the Merkle tree over these changes.
fn add_changes(
    digest: &mut Digest,
    reader: &Reader,
    sequences: RangeInclusive<u64>,
    pace: Pace<'_>,
) -> Result<(), Error> {
    let mut tree = Regrown::after(reader, sequences.start() - 1)?;
    // As they are stored: to read each change and write it again for the tree takes as long as all the hashing.
    let mut add = |sequence, kind, body: &[u8]| {
        let malformed = || Error::damaged("state", format!("change {sequence} is malformed"));
        if kind == KIND_TRANSFER {
            let row = packed::unpack_all(body).ok_or_else(malformed)?;
            digest.add(digest::transfer(sequence, &row));
        } else if let Change::Event(event) =
            Change::from_body(sequence, kind, body).ok_or_else(malformed)?
        {
            digest.add(digest::event(&event));
        }
        tree.add_stored(sequence, kind, body)?;
        pace(TransferRow::BYTES as u64)
    };
    let mut added = Ok(());
    reader.each_body(*sequences.start(), &mut |sequence, kind, body| {
        if sequence > *sequences.end() {
            return false;
        }
        added = add(sequence, kind, body);
        added.is_ok()
    })?;
    added?;
    match tree.finding()? {
        Some(finding) => Err(Error::damaged("state", finding)),
        None => Ok(()),
    }
}

fn sum(
    parts: impl IntoIterator<Item = Part>,
    reader: &Reader,
    pace: Pace<'_>,
) -> Result<Digest, Error> {
    let mut digest = Digest::default();
    for part in parts {
        part.add_to(&mut digest, reader, pace)?;
    }
    Ok(digest)
}

/// The sum of the terms of all mutable rows and of the pruned history.
pub(super) fn current_rows(reader: &Reader, pace: Pace<'_>) -> Result<u128, Error> {
    sum(current_parts(reader), reader, pace).map(Digest::sum)
}

/// The digest as recomputed from every row, after a look at the tree over the changes; `pace` is told of what is read.
pub(crate) fn digest(reader: &Reader, pace: Pace<'_>) -> Result<Digest, Error> {
    sum(parts(reader), reader, pace)
}

/// The same on several threads, which tell `note_bytes` how much they have read.
pub(crate) fn digest_in_parallel(
    reader: &Reader,
    threads: usize,
    note_bytes: &(dyn Fn(u64) + Sync),
) -> Result<Digest, Error> {
    let queue = Mutex::new(parts(reader).into_iter());
    let work = || {
        let mut unreported = 0;
        let mut pace = |bytes| {
            unreported += bytes;
            if unreported >= REPORT_BYTES {
                note_bytes(std::mem::take(&mut unreported));
            }
            Ok(())
        };
        let parts = std::iter::from_fn(|| lock(&queue).next());
        sum(parts, reader, &mut pace).inspect_err(|_| *lock(&queue) = Vec::new().into_iter())
    };
    std::thread::scope(|scope| {
        let spawn = |_| {
            let thread = std::thread::Builder::new().name("snapshot-check".into());
            thread.spawn_scoped(scope, work).ok()
        };
        let others: Vec<_> = (1..threads).filter_map(spawn).collect();
        let mut digest = work()?;
        for thread in others {
            let joined = thread.join();
            let part = joined.unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
            digest.add(part.sum());
        }
        Ok(digest)
    })
}
