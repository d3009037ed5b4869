//! Reading one cut of the state: the windows first, then the disk.
//!
//! Equal keys: the window wins. Immutable rows on disk whose log index is above the cut do not exist; they are what
//! an unfinished run left behind and a later one will overwrite with the same bytes. The apply thread and all readers
//! go through here; they differ only in the RocksDB snapshot of their read options.

use std::sync::Arc;

use farthing_ledger::{Account, Pending, TransferId, TransferRow};
use rocksdb::{DBPinnableSlice, DBRawIterator, ReadOptions};

use super::blocks::{BlockCache, Blocks, Stored};
use super::database::Database;
use super::error::Error;
use super::id_lists::IdLists;
use super::id_ranges::IdRanges;
use super::rows::ids;
use super::rows::{current, family, log_index};
use super::window::chunk::IdEntry;
use super::window::{KeyHash, WindowView};

/// The windows of a cut, oldest first, and what else is known without a disk.
pub struct Lookup {
    pub(crate) windows: Vec<WindowView>,
    pub hash: KeyHash,
    /// Highest log index that is part of the cut.
    pub index: u64,
    /// Sequence of its last change.
    pub sequence: u64,
    pub(crate) id_ranges: Arc<IdRanges>,
    /// The blocks up to this sequence may be gone, and are not read.
    pub floor: u64,
    pub blocks: BlockCache,
}

/// A row of the family `current`, from a window or from disk.
pub enum RowBytes<'a> {
    Window(&'a [u8]),
    Disk(DBPinnableSlice<'a>),
}

impl std::ops::Deref for RowBytes<'_> {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Self::Window(bytes) => bytes,
            Self::Disk(bytes) => bytes,
        }
    }
}

/// What a transfer id leads to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(clippy::large_enum_variant)] // by value from lookups that mostly find nothing
pub enum Lead {
    /// It was refused and is taken for ever.
    Refused,
    /// It is this transfer's.
    Transfer(TransferRow),
}

impl Lead {
    pub fn row(self) -> Option<TransferRow> {
        match self {
            Self::Transfer(row) => Some(row),
            Self::Refused => None,
        }
    }
}

/// What the id index says about a used id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(clippy::large_enum_variant)] // as `Lead`
pub enum Found {
    Lead(Lead),
    /// The sequence of a transfer whose row is not at hand; 0 for an expired dated id that the node has forgotten.
    Old(u64),
}

impl From<IdEntry> for Lead {
    fn from(entry: IdEntry) -> Self {
        match entry {
            IdEntry::Refused => Self::Refused,
            IdEntry::Transfer(found) => {
                Self::Transfer(TransferRow::from_bytes(found.sequence, &found.row))
            }
        }
    }
}

impl Lookup {
    /// A mutable row from the windows.
    pub(crate) fn window_row(&self, key: &[u8]) -> Option<&[u8]> {
        let hash = self.hash.key(key);
        self.windows
            .iter()
            .rev()
            .find_map(|window| window.row(key, hash))
    }

    /// Whether the disk may have a mutable row. It has none of a transfer that is still in a window, such as a hold that is settled at once.
    pub(crate) fn may_be_on_disk(&self, key: &[u8]) -> bool {
        current::transfer_of_key(key)
            .is_none_or(|id| self.window_id(id).and_then(Lead::row).is_none())
    }

    /// Mutable rows; `keys` in ascending order.
    pub fn rows<'a, K: AsRef<[u8]>>(
        &'a self,
        database: &'a Database,
        options: &ReadOptions,
        keys: &[K],
    ) -> Result<Vec<Option<RowBytes<'a>>>, Error> {
        let mut rows: Vec<Option<RowBytes<'a>>> = keys
            .iter()
            .map(|key| self.window_row(key.as_ref()).map(RowBytes::Window))
            .collect();
        let missing: Vec<usize> = (0..keys.len()).filter(|&at| rows[at].is_none()).collect();
        if !missing.is_empty() {
            let found = database.multi_get(
                family::CURRENT,
                missing.iter().map(|&at| &keys[at]),
                options,
            )?;
            for (at, row) in missing.into_iter().zip(found) {
                rows[at] = row.map(RowBytes::Disk);
            }
        }
        Ok(rows)
    }

    /// Accounts by id, ascending.
    pub fn accounts(
        &self,
        database: &Database,
        options: &ReadOptions,
        ids: &[u128],
    ) -> Result<Vec<Option<Account>>, Error> {
        let keys: Vec<_> = ids
            .iter()
            .map(|&id| current::id_key(current::TAG_ACCOUNT, id))
            .collect();
        let rows = self.rows(database, options, &keys)?;
        decode(&rows, "account", current::read_account)
    }

    /// Open holds by id, ascending. It finds only some of the ended ones.
    pub fn pendings(
        &self,
        database: &Database,
        options: &ReadOptions,
        ids: &[u128],
    ) -> Result<Vec<Option<Pending>>, Error> {
        let keys: Vec<_> = ids
            .iter()
            .map(|&id| current::id_key(current::TAG_PENDING, id))
            .collect();
        let rows = self.rows(database, options, &keys)?;
        decode(&rows, "pending", current::read_pending)
    }

    /// Those of the ids that the windows know, in no order, and what they lead to. For many ids of which few are known.
    pub(crate) fn window_ids(&self, ids: &[TransferId]) -> Vec<(u128, Lead)> {
        let mut leads = vec![];
        for window in &self.windows {
            window.each_of(ids, |id, entry| leads.push((id, entry.into())));
        }
        leads
    }

    /// What the windows know of an id.
    #[inline]
    pub(crate) fn window_id(&self, id: u128) -> Option<Lead> {
        let hash = self.hash.id(id);
        let mut newest_first = self.windows.iter().rev();
        newest_first.find_map(|window| window.id(id, hash).map(Lead::from))
    }

    /// Those of ascending ids that the disk knows, ascending, and what they lead to. `may_have_row` is false of ids that are known to
    /// have no row of their own. A dated id is found through its first leg, which must be among them and gives all legs.
    pub(crate) fn disk_ids(
        &self,
        database: &Database,
        options: &dyn Fn() -> ReadOptions,
        ids: &[u128],
        mut may_have_row: impl FnMut(u128) -> bool,
    ) -> Result<Vec<(u128, Found)>, Error> {
        let mut leads = vec![];
        if ids.is_empty() {
            return Ok(leads);
        }
        let (mut places, mut unlisted) = (vec![], vec![]);
        let mut lists = IdLists::new(database)?;
        for &id in ids {
            match lists.reaching(id)?.and_then(|list| list.find(id)) {
                Some(place) if place.sequence <= self.sequence => {
                    places.push((place.sequence, id));
                }
                None if may_have_row(id) => unlisted.push(id),
                _ => {}
            }
        }
        let keys: Vec<[u8; 16]> = unlisted.iter().map(|id| id.to_be_bytes()).collect();
        let found = database.multi_get(family::IDS, &keys, &options())?;
        for (id, row) in unlisted.into_iter().zip(found) {
            let Some(row) = row else { continue };
            let (index, place) =
                ids::read_value(&row).ok_or_else(|| Error::damaged("ids", "malformed row"))?;
            if index > self.index || place.sequence > self.sequence {
                continue;
            }
            if place.refused() {
                leads.push((id, Found::Lead(Lead::Refused)));
            } else {
                places.extend(place.legs(id).map(|(id, place)| (place.sequence, id)));
            }
        }
        let old = places.extract_if(.., |(sequence, ..)| *sequence <= self.floor);
        leads.extend(old.map(|(sequence, id)| (id, Found::Old(sequence))));
        places.sort_unstable();
        let mut blocks = Blocks::new(database, &self.blocks, options());
        for (sequence, id) in places {
            leads.push((id, Found::Lead(Lead::Transfer(blocks.transfer(sequence)?))));
        }
        leads.sort_unstable_by_key(|&(id, _)| id);
        Ok(leads)
    }

    /// What ids lead to, in any order and with repetitions.
    pub fn ids(
        &self,
        database: &Database,
        options: &dyn Fn() -> ReadOptions,
        ids: &[u128],
    ) -> Result<Vec<Option<Found>>, Error> {
        let mut leads: Vec<Option<Found>> = ids
            .iter()
            .map(|&id| self.window_id(id).map(Found::Lead))
            .collect();
        let mut missing: Vec<u128> = ids
            .iter()
            .zip(&leads)
            .filter(|(_, lead)| lead.is_none())
            .map(|(&id, _)| id)
            .collect();
        missing.sort_unstable();
        missing.dedup();
        self.id_ranges.keep_possible(&mut missing);
        ids::add_first_legs(&mut missing);
        let found = self.disk_ids(database, options, &missing, |_| true)?;
        for (lead, id) in leads.iter_mut().zip(ids).filter(|(lead, _)| lead.is_none()) {
            let at = found.binary_search_by_key(id, |&(id, _)| id);
            *lead = at.ok().map(|at| found[at].1);
        }
        Ok(leads)
    }

    /// True for each timestamp (ascending) that is an account's on disk.
    pub(crate) fn disk_account_times(
        &self,
        database: &Database,
        options: &ReadOptions,
        timestamps: &[u64],
    ) -> Result<Vec<bool>, Error> {
        let keys: Vec<_> = timestamps
            .iter()
            .map(|timestamp| timestamp.to_be_bytes())
            .collect();
        let rows = database.multi_get(family::ACCOUNT_TIMES, &keys, options)?;
        let index = self.index;
        Ok(rows
            .iter()
            .map(|row| {
                row.as_ref()
                    .and_then(|row| log_index(row))
                    .is_some_and(|at| at <= index)
            })
            .collect())
    }

    /// True for each timestamp that is a transfer's on disk. Timestamps rise with the sequence, so each is a binary
    /// search over the blocks: some thirty seeks, and only imports of accounts ask.
    pub(crate) fn disk_transfer_times(
        &self,
        database: &Database,
        options: ReadOptions,
        timestamps: &[u64],
        last_sequence: u64,
    ) -> Result<Vec<bool>, Error> {
        let mut blocks = database
            .db()?
            .raw_iterator_cf_opt(database.family(family::TRANSFERS)?, options);
        timestamps
            .iter()
            .map(|&timestamp| self.has_transfer_at(&mut blocks, timestamp, last_sequence))
            .collect()
    }

    fn has_transfer_at(
        &self,
        blocks: &mut DBRawIterator<'_>,
        timestamp: u64,
        last_sequence: u64,
    ) -> Result<bool, Error> {
        // A block that holds the timestamp begins at a sequence from `low` on and before `high`.
        let (mut low, mut high) = (1_u64, last_sequence.saturating_add(1));
        while low < high {
            let middle = low + (high - low) / 2;
            blocks.seek_for_prev(middle.to_be_bytes());
            let Some(block) = Stored::at(blocks)? else {
                low = middle + 1;
                continue;
            };
            let rows = block.rows()?.into_iter();
            let times: Vec<u64> = rows.map(|row| row.transfer.timestamp).collect();
            if block.log_index() > self.index
                || times.first().is_none_or(|&oldest| timestamp < oldest)
            {
                high = block.first_sequence();
            } else if times.last().is_some_and(|&newest| timestamp <= newest) {
                return Ok(times.binary_search(&timestamp).is_ok());
            } else {
                low = middle.max(block.last_sequence()) + 1;
            }
        }
        Ok(false)
    }
}

pub(super) fn decode<T>(
    rows: &[Option<impl std::ops::Deref<Target = [u8]>>],
    what: &'static str,
    read: impl Fn(&[u8]) -> Option<T>,
) -> Result<Vec<Option<T>>, Error> {
    let malformed = || Error::damaged(what, "malformed row");
    rows.iter()
        .map(|row| {
            row.as_ref()
                .map(|row| read(row).ok_or_else(malformed))
                .transpose()
        })
        .collect()
}
