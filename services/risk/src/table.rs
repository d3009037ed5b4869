//! Profiles by account, in bounded memory.

use farthing_ledger::AccountId;
use hashbrown::HashTable;

use crate::math::mix;
use crate::rows::Rows;

/// Rows that are looked at when one must go.
const LOOKED_AT: usize = 16;

/// What a table keeps.
pub(crate) trait Row: Copy {
    /// Of those that are looked at, the one that is worth least goes: as a rule the one that was not of use for longest.
    fn worth(&self) -> u64;
}

/// At most so many rows. When it is full, a new one takes the place of the one that was not of use for longest among
/// the next few, always the same for the same history.
#[derive(Clone)]
pub(crate) struct Table<R> {
    capacity: usize,
    hand: usize,
    seed: u64,
    rows: Rows<(AccountId, R)>,
    index: HashTable<u32>,
}

impl<R: Row> Table<R> {
    /// The seed decides where keys land and nothing else.
    pub(crate) fn new(capacity: u32, seed: u64) -> Self {
        Self {
            capacity: capacity.max(1) as usize,
            hand: 0,
            seed,
            rows: Rows::new(),
            index: HashTable::new(),
        }
    }

    /// A copy to be written away and not to look anything up in.
    pub(crate) fn to_store(&self) -> Self {
        Self {
            rows: self.rows.clone(),
            index: HashTable::new(),
            ..*self
        }
    }

    pub(crate) fn capacity(&self) -> u32 {
        self.capacity as u32
    }

    /// Rows there are.
    pub(crate) fn count(&self) -> u32 {
        self.rows.len() as u32
    }

    /// Which row is looked at next when one must go.
    pub(crate) fn hand(&self) -> u32 {
        self.hand as u32
    }

    /// False when there is no such row.
    pub(crate) fn set_hand(&mut self, hand: u32) -> bool {
        self.hand = hand as usize;
        self.hand < self.rows.len().max(1)
    }

    /// Every row, in the order in which [`Table::append`] must get them.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &(AccountId, R)> {
        self.rows.iter()
    }

    /// Adds a row; false when the table is full or has one of this account.
    pub(crate) fn append(&mut self, id: AccountId, row: R) -> bool {
        let fits = self.rows.len() < self.capacity && self.find(id).is_none();
        if fits {
            self.insert(id, row);
        }
        fits
    }

    /// The slot of an account's row. It stays the same until the row is evicted.
    pub(crate) fn find(&self, id: AccountId) -> Option<usize> {
        let found = self.index.find(mix(id.0, self.seed), |slot| {
            self.rows.get(*slot as usize).0 == id
        });
        found.map(|slot| *slot as usize)
    }

    pub(crate) fn get(&self, id: AccountId) -> Option<&R> {
        self.find(id).map(|slot| &self.rows.get(slot).1)
    }

    pub(crate) fn get_mut(&mut self, id: AccountId) -> Option<&mut R> {
        self.find(id).map(|slot| &mut self.rows.get_mut(slot).1)
    }

    pub(crate) fn at(&self, slot: usize) -> &R {
        &self.rows.get(slot).1
    }

    /// The slot and row of an account, made when there is none.
    pub(crate) fn entry(&mut self, id: AccountId, new: impl FnOnce() -> R) -> (usize, &mut R) {
        let slot = self.find(id).unwrap_or_else(|| self.insert(id, new()));
        (slot, &mut self.rows.get_mut(slot).1)
    }

    fn insert(&mut self, id: AccountId, row: R) -> usize {
        let slot = if self.rows.len() < self.capacity {
            self.rows.push((id, row));
            self.rows.len() - 1
        } else {
            let slot = self.oldest();
            let (gone, _) = std::mem::replace(self.rows.get_mut(slot), (id, row));
            let found = self
                .index
                .find_entry(mix(gone.0, self.seed), |at| *at as usize == slot);
            if let Ok(found) = found {
                found.remove();
            }
            slot
        };
        let (seed, rows) = (self.seed, &self.rows);
        let hash = |slot: &u32| mix(rows.get(*slot as usize).0.0, seed);
        self.index.insert_unique(mix(id.0, seed), slot as u32, hash);
        slot
    }

    /// Which of the next few rows was not of use for longest.
    fn oldest(&mut self) -> usize {
        let first = self.hand;
        self.hand = (first + LOOKED_AT) % self.rows.len();
        let looked_at = (0..LOOKED_AT).map(|step| (first + step) % self.rows.len());
        looked_at
            .min_by_key(|slot| self.rows.get(*slot).1.worth())
            .unwrap_or(first)
    }
}
