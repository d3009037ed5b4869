//! Finds ended holds and draws, which are stored with their transfers once they can no longer change.
//!
//! Such a row is in exactly one place on disk: in `current`, with its own transfer, or with the transfer that ended its hold.

use std::ops::{ControlFlow, RangeInclusive};

use farthing_ledger::{TransferFlags, TransferId};

use super::{Change, Reader};
use crate::blocks::{Blocks, Stored};
use crate::error::Error;
use crate::lookup::{Found, Lead};
use crate::rows::compact::{Final, FinalName};
use crate::rows::family;

impl Reader {
    pub fn blocks(&self) -> Blocks<'_> {
        Blocks::new(self.database(), &self.lookup.blocks, self.options())
    }

    /// Rows of the state by ascending key, wherever they are stored.
    pub fn rows<K: AsRef<[u8]>>(&self, keys: &[K]) -> Result<Vec<Option<Vec<u8>>>, Error> {
        let (mut rows, mut unknown) = (vec![None; keys.len()], Vec::new());
        for (position, key) in keys.iter().map(AsRef::as_ref).enumerate() {
            if let Some(row) = self.lookup.window_row(key) {
                rows[position] = Some(row.to_vec());
            } else if let Some(row) = FinalName::of(key).and_then(|name| self.cached_final(name)) {
                rows[position] = row.as_ref().map(Final::value);
            } else if self.lookup.may_be_on_disk(key) {
                unknown.push((position, key));
            }
        }
        if unknown.is_empty() {
            return Ok(rows);
        }
        let unknown_keys = Vec::from_iter(unknown.iter().map(|(_, key)| *key));
        let (mut positions, mut names) = (Vec::new(), Vec::new());
        let stored = self.multi_get(family::CURRENT, &unknown_keys)?;
        for ((position, key), row) in unknown.into_iter().zip(stored) {
            if let Some(row) = row {
                rows[position] = Some(row.to_vec());
            } else if let Some(name) = FinalName::of(key) {
                positions.push(position);
                names.push(name);
            }
        }
        for (position, row) in positions.into_iter().zip(self.finals(&names)?) {
            rows[position] = row.as_ref().map(Final::value);
        }
        Ok(rows)
    }

    /// `Some(None)` if a cached block shows that there is no such row.
    fn cached_final(&self, name: FinalName) -> Option<Option<Final>> {
        let sequence = self.lookup.blocks.sequence(name.transfer())?;
        let block = self.lookup.blocks.block(sequence)?;
        let row = block.row(sequence)?;
        (sequence > self.pruned_sequence() && row.decides(name)).then(|| row.find(name).cloned())
    }

    /// Rows that neither a window nor `current` has.
    pub(crate) fn finals(&self, names: &[FinalName]) -> Result<Vec<Option<Final>>, Error> {
        let mut rows = vec![None; names.len()];
        if names.is_empty() || !self.has_finals()? {
            return Ok(rows);
        }
        let ids = Vec::from_iter(names.iter().map(|name| name.transfer().0));
        let found = self.lookup.ids(self.database(), &|| self.options(), &ids)?;
        let sequence = |(position, found)| match found {
            Some(Found::Lead(Lead::Transfer(row))) => Some((row.sequence, position)),
            Some(Found::Old(sequence)) => Some((sequence, position)),
            _ => None,
        };
        let mut places = Vec::from_iter(found.into_iter().enumerate().filter_map(sequence));
        places.sort_unstable();
        let mut blocks = self.blocks();
        for (sequence, position) in places {
            rows[position] = self.final_at(&mut blocks, names[position], sequence)?;
        }
        Ok(rows)
    }

    /// Whether the feature level allows them.
    pub(crate) fn has_finals(&self) -> Result<bool, Error> {
        let level = self.setting(farthing_ledger::SETTING_FEATURE_LEVEL)?;
        Ok(level >= Some(crate::rows::COMPACT_LEVEL))
    }

    /// The same for one row, whose transfer has this sequence.
    pub(crate) fn final_at(
        &self,
        blocks: &mut Blocks<'_>,
        name: FinalName,
        sequence: u64,
    ) -> Result<Option<Final>, Error> {
        let on_disk = self.pruned_sequence() + 1..=self.committed_sequence();
        if sequence > *on_disk.end() {
            return Ok(None);
        }
        if on_disk.contains(&sequence)
            && let ControlFlow::Break(row) =
                with_own_transfer(blocks.around(sequence)?, name, sequence)
        {
            return Ok(row);
        }
        let end = self.end_after(name.transfer(), self.pruned_sequence())?;
        let Some(end) = end.filter(|end| on_disk.contains(end)) else {
            return Ok(None);
        };
        Ok(match blocks.around(end)? {
            Some(Stored::Compact(block)) => block.row(end).and_then(|row| row.find(name).cloned()),
            _ => None,
        })
    }

    /// Calls `each` with the final rows that are stored with the transfers of these sequences.
    pub(crate) fn each_final(
        &self,
        sequences: RangeInclusive<u64>,
        mut each: impl FnMut(&Final) -> Result<(), Error>,
    ) -> Result<(), Error> {
        if sequences.is_empty() || !self.has_finals()? {
            return Ok(());
        }
        let mut rows = self.blocks_from(*sequences.start())?;
        while let Some(block) = Stored::at(&rows)?
            && block.first_sequence() <= *sequences.end()
        {
            if let Stored::Compact(block) = block {
                let rows = block.rows.iter();
                rows.filter(|row| sequences.contains(&row.row.sequence))
                    .flat_map(|row| &row.finals)
                    .try_for_each(&mut each)?;
            }
            rows.next();
        }
        Ok(())
    }

    /// The sequences whose final rows a scan of the windows and of `current` does not meet.
    pub(crate) fn span_of_finals(&self) -> RangeInclusive<u64> {
        // A window stays in a cut for a moment after its run is committed.
        let mut chunks = self.lookup.windows.iter().flat_map(|view| view.chunks());
        let first = chunks.find_map(|chunk| chunk.first_sequence());
        let last = first.map_or(u64::MAX, |first| first - 1);
        self.pruned_sequence() + 1..=last.min(self.committed_sequence())
    }

    /// Whether a transfer with this id is in a cached block, and then its row.
    pub(super) fn cached_transfer(&self, id: TransferId) -> Option<Lead> {
        let sequence = self.lookup.blocks.sequence(id)?;
        let row = self.lookup.blocks.block(sequence)?.row(sequence)?.row;
        (sequence > self.pruned_sequence()).then_some(Lead::Transfer(row))
    }
}

/// Continues if the row may be with the end of its hold.
fn with_own_transfer(
    block: Option<Stored<'_>>,
    name: FinalName,
    sequence: u64,
) -> ControlFlow<Option<Final>> {
    if let Some(Stored::Compact(block)) = &block
        && let Some(row) = block.row(sequence).filter(|row| row.decides(name))
    {
        return ControlFlow::Break(row.find(name).cloned());
    }
    match block.and_then(|block| block.change(sequence)) {
        Some(Change::Transfer(row)) if row.transfer.flags.contains(TransferFlags::PENDING) => {
            ControlFlow::Continue(())
        }
        _ => ControlFlow::Break(None),
    }
}
