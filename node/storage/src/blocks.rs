//! Reads the blocks of `transfers`, in any of their versions.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use farthing_ledger::{TransferId, TransferRow};
use farthing_proofs::Change;
use rocksdb::{DBRawIterator, ReadOptions};

use super::database::Database;
use super::error::Error;
use super::mutex::lock;
use super::rows::compact::{CompactBlock, SEQUENCES};
use super::rows::transfers::{self, Block};
use super::rows::{family, u64_key};

/// Decoded rows that one cut remembers, about 500 bytes each.
const CACHED_MAX: usize = if cfg!(test) { 64 } else { 16_384 };
/// Parts of a compact block that are decoded alone. Decoding all of it costs about as much as ten.
const PARTS_MAX: usize = 4;

pub(super) fn malformed() -> Error {
    Error::damaged(family::TRANSFERS, "malformed block")
}

/// A block as read.
pub enum Stored<'a> {
    /// Version 1 or 2, with its first sequence.
    Packed(u64, Block<'a>),
    Compact(Arc<CompactBlock>),
}

impl<'a> Stored<'a> {
    /// The block at an iterator; `None` if that is at none.
    pub fn at(rows: &'a DBRawIterator<'_>) -> Result<Option<Self>, Error> {
        rows.status().map_err(Error::database("read transfers"))?;
        let Some((key, value)) = rows.item() else {
            return Ok(None);
        };
        let first = u64_key(key).ok_or_else(malformed)?;
        let block = match transfers::is_compact(value) {
            true => CompactBlock::read(first, value).map(|block| Self::Compact(Arc::new(block))),
            false => Block::read(value).map(|block| Self::Packed(first, block)),
        };
        block.map(Some).ok_or_else(malformed)
    }

    pub fn first_sequence(&self) -> u64 {
        match self {
            Self::Packed(first, _) => *first,
            Self::Compact(block) => block.rows[0].first_sequence(),
        }
    }

    pub fn last_sequence(&self) -> u64 {
        match self {
            Self::Packed(first, block) => first + block.count as u64 - 1,
            Self::Compact(block) => block.rows[block.rows.len() - 1].row.sequence,
        }
    }

    /// That of its first entry. A block never spans two runs, so this tells whether all of it is committed.
    pub fn log_index(&self) -> u64 {
        match self {
            Self::Packed(_, block) => block.log_index,
            Self::Compact(block) => block.rows[0].log_index,
        }
    }

    /// Log indexes with sequences of theirs, ascending. The first sequence of each entry within the block is among them.
    pub fn entries(&self) -> Vec<(u64, u64)> {
        match self {
            Self::Packed(first, block) => vec![(block.log_index, *first)],
            Self::Compact(block) => {
                let rows = block.rows.iter();
                rows.map(|row| (row.log_index, row.first_sequence()))
                    .collect()
            }
        }
    }

    pub fn rows(&self) -> Result<Vec<TransferRow>, Error> {
        match self {
            Self::Packed(first, block) => block.rows(*first).ok_or_else(malformed),
            Self::Compact(block) => Ok(block.rows.iter().map(|row| row.row).collect()),
        }
    }

    pub fn changes(&self) -> Result<Vec<Change>, Error> {
        match self {
            Self::Packed(first, block) => block.changes(*first).ok_or_else(malformed),
            Self::Compact(block) => Ok(block.changes().collect()),
        }
    }

    pub fn change(&self, sequence: u64) -> Option<Change> {
        match self {
            Self::Packed(first, block) => block
                .item(usize::try_from(sequence.checked_sub(*first)?).ok()?)?
                .change(sequence),
            Self::Compact(block) => block.change(sequence),
        }
    }

    /// The sequence of its last transfer up to one that is not below its first.
    pub(crate) fn last_transfer_up_to(&self, sequence: u64) -> Option<u64> {
        match self {
            Self::Packed(first, block) => {
                Some(first + block.last_transfer_up_to(sequence - first)?)
            }
            Self::Compact(block) => {
                let mut sequences = block.rows.iter().map(|row| row.row.sequence);
                sequences.rfind(|own| *own <= sequence)
            }
        }
    }
}

/// The compact blocks that a cut has decoded, whole or in part. Whoever reads a transfer soon asks for its details, its other legs and their draws.
#[derive(Default)]
pub struct BlockCache(Mutex<Cached>);

#[derive(Default)]
struct Cached {
    by_last_sequence: BTreeMap<u64, Arc<CompactBlock>>,
    sequences: HashMap<TransferId, u64>,
}

impl BlockCache {
    /// Takes a committed block.
    pub fn add(&self, stored: &Stored<'_>) {
        let Stored::Compact(block) = stored else {
            return;
        };
        let mut cached = lock(&self.0);
        if cached.sequences.len() >= CACHED_MAX {
            cached.by_last_sequence.clear();
            cached.sequences.clear();
        }
        let rows = block.rows.iter().map(|row| &row.row);
        let sequences = rows.map(|row| (row.transfer.id, row.sequence));
        cached.sequences.extend(sequences);
        let (first, last) = (stored.first_sequence(), stored.last_sequence());
        let is_within = |_: &u64, part: &mut Arc<CompactBlock>| part.rows[0].row.sequence >= first;
        let parts = cached.by_last_sequence.extract_if(first..last, is_within);
        parts.for_each(drop);
        cached.by_last_sequence.insert(last, Arc::clone(block));
    }

    pub fn block(&self, sequence: u64) -> Option<Arc<CompactBlock>> {
        let cached = lock(&self.0);
        let (_, block) = cached.by_last_sequence.range(sequence..).next()?;
        (block.rows[0].first_sequence() <= sequence).then(|| Arc::clone(block))
    }

    /// How many parts it has of the block with this sequence.
    fn parts_near(&self, sequence: u64) -> usize {
        let first = sequence - sequence % SEQUENCES;
        let cached = lock(&self.0);
        let near = cached.by_last_sequence.range(first..first + SEQUENCES);
        near.count()
    }

    pub fn sequence(&self, id: TransferId) -> Option<u64> {
        lock(&self.0).sequences.get(&id).copied()
    }
}

/// Finds committed blocks by any of their sequences. Ascending ones are cheapest.
pub struct Blocks<'a> {
    database: &'a Database,
    cache: &'a BlockCache,
    options: Option<ReadOptions>,
    /// Opened at the first block that is not cached.
    rows: Option<DBRawIterator<'a>>,
    /// The sequences of the block that `rows` is at.
    spanned: std::ops::Range<u64>,
}

impl<'a> Blocks<'a> {
    pub fn new(database: &'a Database, cache: &'a BlockCache, options: ReadOptions) -> Self {
        Self {
            database,
            cache,
            options: Some(options),
            rows: None,
            spanned: 0..0,
        }
    }

    /// The last block that begins at or before a committed sequence.
    pub fn at(&mut self, sequence: u64) -> Result<Option<Stored<'_>>, Error> {
        self.read(sequence, false)
    }

    /// The same, or a part of it that has this sequence.
    ///
    /// One account's rows are far apart, so the first few reads of a compact block build only the rows around theirs.
    pub fn around(&mut self, sequence: u64) -> Result<Option<Stored<'_>>, Error> {
        match self.cache.block(sequence) {
            Some(block) => Ok(Some(Stored::Compact(block))),
            None => self.read(sequence, self.cache.parts_near(sequence) < PARTS_MAX),
        }
    }

    fn read(&mut self, sequence: u64, in_part: bool) -> Result<Option<Stored<'_>>, Error> {
        let (db, transfers) = (
            self.database.db()?,
            self.database.family(family::TRANSFERS)?,
        );
        let rows = self.rows.get_or_insert_with(|| {
            db.raw_iterator_cf_opt(transfers, self.options.take().unwrap_or_default())
        });
        if !self.spanned.contains(&sequence) {
            rows.seek_for_prev(sequence.to_be_bytes());
        }
        let part = rows.item().filter(|_| in_part).and_then(|(key, value)| {
            let wanted = sequence.saturating_sub(2)..=sequence + 1;
            CompactBlock::read_part(u64_key(key)?, value, wanted)
        });
        let block = match part.filter(|part| part.row(sequence).is_some()) {
            Some(part) => Some(Stored::Compact(Arc::new(part))),
            None => Stored::at(rows)?,
        };
        self.spanned = 0..0;
        if let Some(block) = &block {
            self.spanned = block.first_sequence()..block.last_sequence() + 1;
            self.cache.add(block);
        }
        Ok(block)
    }

    /// `None` if no block has this sequence.
    pub fn change(&mut self, sequence: u64) -> Result<Option<Change>, Error> {
        Ok(self
            .around(sequence)?
            .and_then(|block| block.change(sequence)))
    }

    /// The transfer that an index leads to.
    pub fn transfer(&mut self, sequence: u64) -> Result<TransferRow, Error> {
        match self.change(sequence)? {
            Some(Change::Transfer(row)) => Ok(row),
            _ => Err(Error::damaged(
                family::TRANSFERS,
                format!("no row of sequence {sequence}"),
            )),
        }
    }
}
