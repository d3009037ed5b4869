//! Changes by their places.

use std::collections::HashMap;

use farthing_ledger::{Event, TransferRow};

use super::list::EVENT;
use crate::error::Error;
use crate::reader::{Change, Reader};
use crate::rows::postings::Posting;
use crate::rows::{events, family};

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
        let mut sequences: Vec<u64> = postings.iter().map(|posting| posting.sequence).collect();
        sequences.sort_unstable();
        let mut blocks = self.blocks();
        for sequence in sequences {
            out.insert(sequence, blocks.transfer(sequence)?);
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
    pub fn change(&self, sequence: u64) -> Result<Option<Change>, Error> {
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
        let (mut changes, mut blocks) = (Vec::with_capacity(sequences.len()), self.blocks());
        for &sequence in sequences {
            let event = match self.lookup().blocks.block(sequence) {
                Some(_) => None,
                None => self
                    .multi_get(family::EVENTS, &[sequence.to_be_bytes()])?
                    .pop(),
            };
            let change = match event.flatten() {
                Some(row) => events::read_value(sequence, &row).map(Change::Event),
                None => blocks.change(sequence)?,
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
