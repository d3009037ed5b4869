//! Time ranges become spans of sequences.

use rocksdb::DBRawIterator;

use super::Span;
use crate::blocks::Stored;
use crate::error::Error;
use crate::reader::Reader;
use crate::rows::family;
use crate::rows::transfers::row_time;

impl Reader {
    /// The sequences between the transfers around a time range, both its ends included: every transfer of the range is
    /// in it, and no other; events are where they stand. An end in the pruned history is widened to its archive.
    pub(super) fn transfer_span(&self, min: u64, max: Option<u64>) -> Result<Span, Error> {
        let last = self.applied().clock.sequence;
        let pruned = self.pruned();
        let low = match min {
            0 => 1,
            min if min <= pruned.time => self.archived_around(min)?.0,
            min => self.after_transfers_before(min)?.max(pruned.sequence() + 1),
        };
        let behind = max.and_then(|max| max.checked_add(1));
        let high = match behind {
            None => last,
            Some(behind) if self.is_among_pruned(behind) => self.archived_around(behind - 1)?.1,
            Some(behind) => self.first_transfer_at(behind)?.map_or(last, |it| it - 1),
        };
        Ok(Span { low, high })
    }

    /// Whether pruned transfers lie both before and from this time on.
    fn is_among_pruned(&self, time: u64) -> bool {
        let pruned = self.pruned();
        pruned.first_transfer.1 < time && time <= pruned.replayed.last_transfer_timestamp
    }

    /// The sequence behind the last transfer before `time`.
    fn after_transfers_before(&self, time: u64) -> Result<u64, Error> {
        let Some(first) = self.first_transfer_at(time)? else {
            // None is as late: what comes behind the very last transfer.
            let last = self.applied().clock.sequence;
            return Ok(self.last_transfer_up_to(last)?.map_or(1, |it| it + 1));
        };
        Ok(self.last_transfer_up_to(first - 1)?.map_or(1, |it| it + 1))
    }

    /// Sequence of the first transfer at `time` or later.
    pub(super) fn first_transfer_at(&self, time: u64) -> Result<Option<u64>, Error> {
        match self.pruned().first_transfer {
            (sequence @ 1.., first) if time <= first => return Ok(Some(sequence)),
            _ if self.is_among_pruned(time) => {
                return Err(Error::Archived(self.archived_around(time)?.0));
            }
            _ => {}
        }
        let mut blocks = self.iterator(family::TRANSFERS, true)?;
        if let Some(sequence) = self.first_on_disk_at(&mut blocks, time)? {
            return Ok(Some(sequence));
        }
        for view in &self.lookup().windows {
            let Some(chunk) = view.chunk_at(time)? else {
                continue;
            };
            let mut rows = chunk.transfers();
            if let Some((sequence, ..)) = rows.find(|(_, _, row)| row_time(row) >= time) {
                return Ok(Some(sequence));
            }
        }
        Ok(None)
    }

    /// A binary search over the blocks, whose times rise with their keys.
    fn first_on_disk_at(
        &self,
        blocks: &mut DBRawIterator<'_>,
        time: u64,
    ) -> Result<Option<u64>, Error> {
        // The block that is looked for, if it is not `found`, begins at a sequence from `low` on and before `high`.
        let (mut low, mut high) = (
            self.pruned_sequence() + 1,
            self.committed_sequence().saturating_add(1),
        );
        let mut found = None;
        while low < high {
            let middle = low + (high - low) / 2;
            blocks.seek_for_prev(middle.to_be_bytes());
            let Some(block) = Stored::at(blocks)? else {
                low = middle + 1;
                continue;
            };
            let rows = block.rows()?;
            let at = rows.partition_point(|row| row.transfer.timestamp < time);
            match at {
                0 => {
                    found = Some(rows[0].sequence);
                    high = block.first_sequence().min(middle);
                }
                at if at < rows.len() => return Ok(Some(rows[at].sequence)),
                _ => low = middle.max(block.last_sequence()) + 1,
            }
        }
        Ok(found)
    }

    /// Sequence of the last transfer up to a sequence. It may miss pruned ones.
    pub(super) fn last_transfer_up_to(&self, sequence: u64) -> Result<Option<u64>, Error> {
        let committed = self.committed_sequence();
        if sequence > committed {
            for view in self.lookup().windows.iter().rev() {
                let end = (view.chunks_before(sequence)? + 1).min(view.chunk_count());
                for number in (0..end).rev() {
                    let Some(chunk) = view.window().chunk(number) else {
                        continue;
                    };
                    if chunk.log_index <= self.committed() {
                        break;
                    }
                    if let Some(found) = chunk.last_transfer_up_to(sequence) {
                        return Ok(Some(found));
                    }
                }
            }
        }
        let from = sequence.min(committed);
        if from <= self.pruned_sequence() {
            return Ok(None);
        }
        let mut blocks = self.blocks();
        let Some(block) = blocks.around(from)? else {
            return Ok(None);
        };
        match block.last_transfer_up_to(from) {
            Some(sequence) => Ok(Some(sequence)),
            None => self.last_transfer_up_to(from - 1),
        }
    }
}
