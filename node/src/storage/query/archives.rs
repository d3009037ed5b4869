//! The list of archives, and where history can be cut for the next one.

use farthing_ledger::archive::{Holds, keeps_history};
use farthing_ledger::billing::wallet::SERVICE_CODES_FROM;
use farthing_ledger::{AccountId, Order, Pending, TransferId};

use super::list::List;
use crate::storage::rows::archive::{self, Archive};
use crate::storage::rows::transfers::Block;
use crate::storage::rows::user_data::{Field, Of};
use crate::storage::rows::{family, log_index, u64_key};
use crate::storage::window::ListKey;
use crate::storage::{Error, Reader};

impl Reader {
    /// Oldest first.
    pub(crate) fn archives(&self) -> Result<Vec<Archive>, Error> {
        let rows = self.records_with_prefix(archive::NAMESPACE, archive::KEY_PREFIX)?;
        rows.map(|row| {
            Archive::from_bytes(&row?.1.value)
                .ok_or_else(|| Error::damaged("record", "malformed archive"))
        })
        .collect()
    }

    /// The accounts whose changes are never deleted, ascending.
    pub(in crate::storage) fn accounts_with_whole_history(&self) -> Result<Vec<AccountId>, Error> {
        let mut ids = self.accounts_with_codes(
            (SERVICE_CODES_FROM..=u16::MAX).filter(|code| keeps_history(*code)),
        )?;
        ids.sort_unstable();
        Ok(ids)
    }

    /// The first and the last pruned sequence that a change at `time` can have.
    pub(super) fn archived_around(&self, time: u64) -> Result<(u64, u64), Error> {
        let (mut first, pruned) = (1, self.pruned_sequence());
        for archive in self.archives()? {
            if time < archive.until || archive.last_sequence >= pruned {
                return Ok((first, archive.last_sequence.min(pruned)));
            }
            first = archive.last_sequence + 1;
        }
        Ok((1, pruned))
    }

    /// The last sequence of the newest log entry that ends by `last`, and by the last transfer before `time`; and a time after its
    /// transfers and expiries. `None` if there is no such entry with a transfer that is not pruned.
    pub(crate) fn cut_before(&self, time: u64, last: u64) -> Result<Option<(u64, u64)>, Error> {
        // The right edge of the Merkle tree is computed from the changes after its last stored subtree.
        let stored = self.applied().clock.sequence.saturating_sub(1) >> 8 << 8;
        let last = last
            .min(stored)
            .min(self.transfer_span(time, None)?.low - 1);
        if last <= self.pruned_sequence() {
            return Ok(None);
        }
        let sequence = self.entry_start(last + 1)? - 1;
        let Some(transfer) = self
            .last_transfer_up_to(sequence)?
            .filter(|transfer| *transfer > self.pruned_sequence())
        else {
            return Ok(None);
        };
        let timestamp = |sequence| {
            Ok::<_, Error>(
                self.change(sequence)?
                    .map_or(0, |change| change.timestamp()),
            )
        };
        Ok(Some((
            sequence,
            timestamp(transfer)?.max(timestamp(sequence)?) + 1,
        )))
    }

    /// The first sequence of the log entry that made this change, which is not pruned.
    pub(in crate::storage) fn entry_start(&self, sequence: u64) -> Result<u64, Error> {
        let missing = || Error::damaged("changes", format!("sequence {sequence} is missing"));
        if sequence > self.committed_sequence() {
            for view in &self.lookup().windows {
                if let Some(chunk) = view.chunk_of(sequence)?
                    && chunk.last_sequence() >= Some(sequence)
                    && let Some(first) = chunk.first_sequence().filter(|first| *first <= sequence)
                {
                    return Ok(first);
                }
            }
            return Err(missing());
        }
        // The entry and the start of its rows in each family. The later entry has the change.
        let mut starts = Vec::new();
        for name in [family::TRANSFERS, family::EVENTS] {
            let (mut rows, mut start) = (self.iterator(name, false)?, None);
            rows.seek_for_prev(sequence.to_be_bytes());
            while let Some((key, value)) = rows.item() {
                let index = match name {
                    family::TRANSFERS => Block::read(value).map(|block| block.log_index),
                    _ => log_index(value),
                };
                let (index, first) = index.zip(u64_key(key)).ok_or_else(missing)?;
                if start.is_some_and(|(entry, _)| entry != index) {
                    break;
                }
                start = Some((index, first));
                rows.prev();
            }
            rows.status()
                .map_err(Error::database("search a log entry's changes"))?;
            starts.extend(start);
        }
        let start = starts
            .into_iter()
            .min_by_key(|&(entry, first)| (std::cmp::Reverse(entry), first));
        start.map(|(_, first)| first).ok_or_else(missing)
    }
}

impl Holds for Reader {
    fn find_hold(&self, id: TransferId) -> Result<Option<Pending>, Error> {
        self.pending(id)
    }

    fn is_resolved_after(&self, hold: TransferId, sequence: u64) -> Result<bool, Error> {
        let mut ends = List::open(self, ListKey::UserData(Field::Bits128, Of::Holds, hold.0))?;
        Ok(ends.seek(Order::Forward, sequence + 1)?.is_some())
    }
}
