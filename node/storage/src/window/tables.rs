//! The slots of an [`super::index::Index`].
//!
//! A slot is one atomic word: 22 bits of the hash, 20 of the chunk number, 22 of the position in it. The keys
//! themselves are compared in the chunks, so a key costs 16 to 32 bytes less than in a map of its own.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use super::index::{LOCATOR_MASK, Locator};

/// Slots, of which a third or more is always empty.
pub(super) struct Table {
    slots: Box<[AtomicU64]>,
}

impl Table {
    /// With room for this many keys.
    pub(super) fn of(keys: usize) -> Self {
        let slots = (2 * keys).next_power_of_two();
        Self {
            slots: (0..slots).map(|_| AtomicU64::new(0)).collect(),
        }
    }

    /// Keys it has room for.
    pub(super) fn room(&self) -> usize {
        self.slots.len() / 2
    }

    #[inline]
    fn home(&self, hash: u64) -> usize {
        hash as usize & (self.slots.len() - 1)
    }

    #[inline]
    fn next(&self, at: usize) -> usize {
        (at + 1) & (self.slots.len() - 1)
    }

    /// The slot that holds a key, or the empty one where the search for it ended.
    #[inline]
    fn find(&self, hash: u64, same: &mut impl FnMut(Locator) -> bool) -> (usize, Option<Locator>) {
        let tag = hash & !LOCATOR_MASK;
        let mut at = self.home(hash);
        loop {
            let slot = self.slots[at].load(Ordering::Acquire);
            if slot == 0 {
                return (at, None);
            }
            if slot & !LOCATOR_MASK == tag {
                let locator = Locator(slot & LOCATOR_MASK);
                if same(locator) {
                    return (at, Some(locator));
                }
            }
            at = self.next(at);
        }
    }
}

/// A slot: in which table, and which of it. It is a key's for as long as the index lives.
#[derive(Clone, Copy, Default)]
pub(crate) struct Place {
    table: u32,
    slot: u32,
}

/// The tables of an index, each for four times as many keys as the one before. A key stands in one of them; new ones
/// go into the last.
#[derive(Clone)]
pub(crate) struct Tables {
    pub(super) tables: Vec<Arc<Table>>,
}

impl Tables {
    /// Where a key stands.
    #[inline]
    pub(crate) fn find(&self, hash: u64, mut same: impl FnMut(Locator) -> bool) -> Option<Locator> {
        let newest_first = self.tables.iter().rev();
        newest_first
            .map(|table| table.find(hash, &mut same).1)
            .find_map(|found| found)
    }

    /// The slot that holds a key, or the empty one of the last table where the search for it ended.
    #[inline]
    pub(crate) fn place(
        &self,
        hash: u64,
        mut same: impl FnMut(Locator) -> bool,
    ) -> (Place, Option<Locator>) {
        let mut free = Place::default();
        for (number, table) in self.tables.iter().enumerate().rev() {
            let (slot, found) = table.find(hash, &mut same);
            let place = Place {
                table: number as u32,
                slot: slot as u32,
            };
            if found.is_some() {
                return (place, found);
            }
            if number + 1 == self.tables.len() {
                free = place;
            }
        }
        (free, None)
    }

    #[inline]
    fn slot(&self, place: Place) -> &AtomicU64 {
        &self.tables[place.table as usize].slots[place.slot as usize]
    }

    /// Where the key of a slot stands.
    #[inline]
    pub(crate) fn locator(&self, place: Place) -> Option<Locator> {
        Locator::from_word(self.slot(place).load(Ordering::Relaxed) & LOCATOR_MASK)
    }

    /// What a slot keeps of its key's hash: all that [`Tables::replace`] needs of it.
    #[inline]
    pub(crate) fn hash_bits(&self, place: Place) -> u64 {
        self.slot(place).load(Ordering::Relaxed) & !LOCATOR_MASK
    }

    /// Lets the key of a slot lead to `locator` from now on.
    #[inline]
    pub(crate) fn replace(&self, place: Place, hash: u64, locator: Locator) {
        let word = hash & !LOCATOR_MASK | locator.0;
        self.slot(place).store(word, Ordering::Release);
    }

    /// Adds a key that is not there, searching for an empty slot from `place`, an end of [`Tables::place`]. Returns its
    /// slot.
    #[inline]
    pub(crate) fn add_from(&self, mut place: Place, hash: u64, locator: Locator) -> Place {
        let table = &self.tables[place.table as usize];
        while table.slots[place.slot as usize].load(Ordering::Relaxed) != 0 {
            place.slot = table.next(place.slot as usize) as u32;
        }
        self.replace(place, hash, locator);
        place
    }

    /// Where the search for an empty slot begins for a key that is not there.
    #[inline]
    pub(crate) fn home(&self, hash: u64) -> Place {
        let last = self.tables.len() - 1;
        Place {
            table: last as u32,
            slot: self.tables[last].home(hash) as u32,
        }
    }

    /// Brings slots into the processor's cache, all at a time instead of each when its turn has come.
    #[inline]
    pub(crate) fn warm(&self, places: impl Iterator<Item = Place>) {
        let words = places.map(|place| self.slot(place).load(Ordering::Relaxed));
        std::hint::black_box(words.fold(0, |all, word| all | word));
    }

    /// The same for the slots at which [`Tables::find`] begins.
    pub(crate) fn warm_homes(&self, hashes: &[u64]) {
        for table in &self.tables {
            let slots = hashes.iter().map(|&hash| &table.slots[table.home(hash)]);
            std::hint::black_box(slots.fold(0, |all, slot| all | slot.load(Ordering::Relaxed)));
        }
    }

    /// Every key's locator, in no order.
    pub(crate) fn locators(&self) -> impl Iterator<Item = Locator> + '_ {
        let slots = self.tables.iter().flat_map(|table| &table.slots);
        slots.filter_map(|slot| Locator::from_word(slot.load(Ordering::Acquire) & LOCATOR_MASK))
    }

    pub(crate) fn bytes(&self) -> usize {
        let tables = self.tables.iter();
        tables.map(|table| size_of_val(&*table.slots)).sum()
    }

    pub(super) fn room(&self) -> usize {
        self.tables.iter().map(|table| table.room()).sum()
    }
}
