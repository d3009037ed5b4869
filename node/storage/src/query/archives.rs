//! The list of archives, and where history can be cut for the next one.

use farthing_ledger::archive::{Holds, keeps_history};
use farthing_ledger::billing::wallet::SERVICE_CODES_FROM;
use farthing_ledger::{AccountId, Order, Pending, TransferId};

use super::list::List;
use crate::blocks::Stored;
use crate::prune::moved;
use crate::rows::archive::{self, Archive};
use crate::rows::user_data::{Field, Of};
use crate::rows::{family, log_index, u64_key};
use crate::window::ListKey;
use crate::{Error, Reader};

impl Reader {
    /// Oldest first.
    pub fn archives(&self) -> Result<Vec<Archive>, Error> {
        let rows = self.records_with_prefix(archive::NAMESPACE, archive::KEY_PREFIX)?;
        rows.map(|row| {
            let mut archive = Archive::from_record(&row?.1)
                .ok_or_else(|| Error::damaged("record", "malformed archive"))?;
            // Release 0.4.0 could store the time of the import for imported history.
            if archive.last_sequence <= self.pruned_sequence() {
                archive.until = archive.until.min(self.pruned().time + 1);
            }
            Ok(archive)
        })
        .collect()
    }

    /// The sequence of a hold's post or void, if that is higher than this one, which is not below the pruned sequence.
    pub(crate) fn end_after(&self, hold: TransferId, sequence: u64) -> Result<Option<u64>, Error> {
        let mut ends = List::open(self, ListKey::UserData(Field::Bits128, Of::Holds, hold.0))?;
        let end = ends.seek(Order::Forward, sequence + 1)?;
        Ok(end.map(|end| end.sequence))
    }

    /// The accounts whose changes are never deleted, ascending.
    pub(crate) fn accounts_with_whole_history(&self) -> Result<Vec<AccountId>, Error> {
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

    /// The last sequence of the newest log entry that has a transfer and ends by `last`, and by the last transfer before `time`; and
    /// its [end time](Reader::end_time). `None` if there is no such entry that is not pruned.
    pub fn cut_before(&self, time: u64, last: u64) -> Result<Option<(u64, u64)>, Error> {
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
        // Binary search for the end of that transfer's entry.
        let (mut end, mut end_max) = (transfer, sequence);
        while end < end_max {
            let middle = end + (end_max - end).div_ceil(2);
            match self.entry_start(middle)? <= transfer {
                true => end = middle,
                false => end_max = middle - 1,
            }
        }
        Ok(Some((end, self.end_time(end)?)))
    }

    /// A time just after the last transfer up to `sequence`, and after the expiries that follow it. Other changes do not count,
    /// because they have today's time even between imported transfers.
    pub fn end_time(&self, sequence: u64) -> Result<u64, Error> {
        let first = self.last_transfer_up_to(sequence)?.unwrap_or(0);
        let mut time = 0;
        for change in self.changes(first.max(self.pruned_sequence() + 1))? {
            let change = change?;
            if change.sequence() > sequence {
                break;
            }
            if moved(&change).is_some() {
                time = time.max(change.timestamp());
            }
        }
        Ok(time + 1)
    }

    /// The first sequence of the log entry that made this change, which is not pruned.
    pub(crate) fn entry_start(&self, sequence: u64) -> Result<u64, Error> {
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
            'rows: while let Some((key, value)) = rows.item() {
                let entries = match name {
                    family::TRANSFERS => Stored::at(&rows)?.ok_or_else(missing)?.entries(),
                    _ => vec![log_index(value).zip(u64_key(key)).ok_or_else(missing)?],
                };
                for (index, first) in entries.into_iter().rev() {
                    if start.is_some_and(|(entry, _)| entry != index) {
                        break 'rows;
                    }
                    start = (first <= sequence).then_some((index, first));
                }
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
        Ok(self.end_after(hold, sequence)?.is_some())
    }
}
