//! Changes by their places.

use std::collections::HashMap;

use farthing_ledger::{Event, TransferRow};
use rocksdb::DBRawIterator;

use super::list::EVENT;
use crate::storage::error::Error;
use crate::storage::reader::{Change, Reader};
use crate::storage::rows::postings::Posting;
use crate::storage::rows::transfers::Block;
use crate::storage::rows::{events, family, u64_key};

impl Reader {
    /// The changes at places that lists gave, in the same order.
    pub(super) fn changes_at(&self, postings: &[Posting]) -> Result<Vec<Change>, Error> {
        self.examine(postings.len());
        let on_disk = |posting: &&Posting| {
            (self.pruned_sequence() + 1..=self.committed_sequence()).contains(&posting.sequence)
        };
        let mut transfers = HashMap::new();
        let mut others = HashMap::new();
        let (of_events, of_transfers): (Vec<&Posting>, Vec<&Posting>) = postings
            .iter()
            .filter(on_disk)
            .partition(|posting| posting.side & EVENT != 0);
        self.read_transfers(&of_transfers, &mut transfers)?;
        self.read_events(&of_events, &mut others)?;
        let lacks =
            |sequence| Error::damaged("lists of changes", format!("there is no change {sequence}"));
        let change = |posting: &Posting| {
            let sequence = posting.sequence;
            if sequence > self.committed_sequence() {
                return self.recent_change(sequence)?.ok_or_else(|| lacks(sequence));
            }
            if sequence <= self.pruned_sequence() {
                return self.old_change(sequence)?.ok_or(Error::Archived(sequence));
            }
            let transfer = transfers.remove(&sequence).map(Change::Transfer);
            let change = transfer.or_else(|| others.remove(&sequence).map(Change::Event));
            change.ok_or_else(|| lacks(sequence))
        };
        postings.iter().map(change).collect()
    }

    /// One change, by its place.
    pub(super) fn change_at(&self, posting: Posting) -> Result<Change, Error> {
        let mut changes = self.changes_at(&[posting])?;
        changes
            .pop()
            .ok_or_else(|| Error::Broken("a requested change is missing".into()))
    }

    fn read_transfers(
        &self,
        postings: &[&Posting],
        out: &mut HashMap<u64, TransferRow>,
    ) -> Result<(), Error> {
        let malformed = || Error::damaged("transfers", "malformed block");
        let block_of = |posting: &Posting| posting.sequence.saturating_sub(posting.offset.into());
        let mut keys: Vec<_> = postings
            .iter()
            .map(|posting| block_of(posting).to_be_bytes())
            .collect();
        keys.sort_unstable();
        keys.dedup();
        let blocks = self.multi_get(family::TRANSFERS, &keys)?;
        for posting in postings {
            let at = keys.binary_search(&block_of(posting).to_be_bytes());
            let bytes = at.ok().and_then(|at| blocks[at].as_deref());
            let block = bytes.and_then(Block::read).ok_or_else(malformed)?;
            let row = block.row(posting.offset.into()).ok_or_else(malformed)?;
            out.insert(
                posting.sequence,
                TransferRow::from_bytes(posting.sequence, &row),
            );
        }
        Ok(())
    }

    fn read_events(
        &self,
        postings: &[&Posting],
        out: &mut HashMap<u64, Event>,
    ) -> Result<(), Error> {
        let mut sequences: Vec<u64> = postings.iter().map(|posting| posting.sequence).collect();
        sequences.sort_unstable();
        for (sequence, change) in sequences.iter().zip(self.changes_on_disk(&sequences)?) {
            let Change::Event(event) = change else {
                return Err(Error::damaged(
                    "events",
                    format!("there is no event {sequence}"),
                ));
            };
            out.insert(*sequence, event);
        }
        Ok(())
    }

    /// The change with a sequence, unless it is archived.
    pub(crate) fn change(&self, sequence: u64) -> Result<Option<Change>, Error> {
        self.examine(1);
        match sequence {
            0 => Ok(None),
            _ if sequence <= self.pruned_sequence() => self.old_change(sequence),
            _ if sequence > self.committed_sequence() => self.recent_change(sequence),
            _ => Ok(self.changes_on_disk(&[sequence])?.pop()),
        }
    }

    /// Committed changes by ascending sequence. One that has no row in `events` is in the block that spans it.
    pub(super) fn changes_on_disk(&self, sequences: &[u64]) -> Result<Vec<Change>, Error> {
        let keys: Vec<_> = sequences
            .iter()
            .map(|sequence| sequence.to_be_bytes())
            .collect();
        let (mut changes, mut blocks) = (Vec::with_capacity(keys.len()), None);
        for (&sequence, row) in sequences.iter().zip(self.multi_get(family::EVENTS, &keys)?) {
            let change = match (row, &mut blocks) {
                (Some(row), _) => events::read_value(sequence, &row).map(Change::Event),
                (None, Some(blocks)) => seek_change(blocks, sequence)?,
                (None, blocks) => seek_change(
                    blocks.insert(self.iterator(family::TRANSFERS, true)?),
                    sequence,
                )?,
            };
            changes.push(change.ok_or_else(|| {
                Error::damaged(
                    "events",
                    format!("change {sequence} is missing or malformed"),
                )
            })?);
        }
        Ok(changes)
    }

    /// A change that is in a window.
    pub(super) fn recent_change(&self, sequence: u64) -> Result<Option<Change>, Error> {
        for view in self.lookup().windows.iter().rev() {
            let Some(chunk) = view.chunk_of(sequence)? else {
                continue;
            };
            if let Some(item) = chunk.item(sequence) {
                return Ok(item.change(sequence));
            }
            if let Some(value) = chunk.event(sequence) {
                // Not `ok_or_else(..)?`: Rust 1.95 can compile that into a misaligned store here, which crashes the node.
                return match events::read_value(sequence, value) {
                    Some(event) => Ok(Some(Change::Event(event))),
                    None => Err(Error::Broken(format!(
                        "event {sequence} cannot be read back"
                    ))),
                };
            }
        }
        Ok(None)
    }
}

/// Looks in the iterator's current block first.
fn seek_change(blocks: &mut DBRawIterator<'_>, sequence: u64) -> Result<Option<Change>, Error> {
    let find = |blocks: &DBRawIterator<'_>| {
        let (key, value) = blocks.item()?;
        Block::read(value)?
            .item(usize::try_from(sequence.checked_sub(u64_key(key)?)?).ok()?)?
            .change(sequence)
    };
    if let Some(change) = find(blocks) {
        return Ok(Some(change));
    }
    blocks.seek_for_prev(sequence.to_be_bytes());
    blocks
        .status()
        .map_err(Error::database("search transfers"))?;
    Ok(find(blocks))
}
