//! A hash table from keys that stand in a window's chunks to where they stand; one writer, any readers, no lock.
//!
//! It grows by a table for what comes next; what was added stays where it is.

use std::sync::Arc;

use arc_swap::ArcSwap;

use super::tables::{Table, Tables};

const CHUNK_BITS: u32 = 20;
const POSITION_BITS: u32 = 22;
/// Chunks an index can tell apart.
pub(crate) const CHUNKS_MAX: usize = (1 << CHUNK_BITS) - 1;
/// Keys of one kind in a chunk.
pub(crate) const POSITIONS_MAX: usize = 1 << POSITION_BITS;

const LOCATOR_BITS: u32 = CHUNK_BITS + POSITION_BITS;
pub(super) const LOCATOR_MASK: u64 = (1 << LOCATOR_BITS) - 1;

/// Where a key stands: a chunk of the window and a position in it. Never zero inside, so that zero is an empty slot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Locator(pub(super) u64);

impl Locator {
    #[inline]
    pub(crate) fn new(chunk: usize, position: usize) -> Self {
        debug_assert!(chunk < CHUNKS_MAX && position < POSITIONS_MAX);
        Self((chunk as u64 + 1) << POSITION_BITS | position as u64)
    }

    #[inline]
    pub(crate) fn chunk(self) -> usize {
        (self.0 >> POSITION_BITS) as usize - 1
    }

    #[inline]
    pub(crate) fn position(self) -> usize {
        (self.0 & ((1 << POSITION_BITS) - 1)) as usize
    }

    /// As stored in a chunk, where zero means none.
    #[inline]
    pub(crate) fn to_word(locator: Option<Self>) -> u64 {
        locator.map_or(0, |locator| locator.0)
    }

    /// Reads [`Locator::to_word`].
    #[inline]
    pub(crate) fn from_word(word: u64) -> Option<Self> {
        (word != 0).then_some(Self(word))
    }
}

/// Keys that an index has room for from the start: one page of slots. Windows of tests are small, and shall have
/// several tables too.
const KEYS_MIN: usize = if cfg!(test) { 1 << 4 } else { 1 << 8 };

/// An index that grows by another table. Readers take the tables once and keep them: what they may see is in them.
pub(crate) struct Index {
    tables: ArcSwap<Tables>,
}

impl Index {
    pub(crate) fn with_capacity(keys: usize) -> Self {
        let tables = vec![Arc::new(Table::of(keys.max(KEYS_MIN)))];
        Self {
            tables: ArcSwap::from_pointee(Tables { tables }),
        }
    }

    pub(crate) fn tables(&self) -> Arc<Tables> {
        self.tables.load_full()
    }

    /// The tables, with room for `keys` in all. What is in a table stays there: moving a million keys would keep
    /// payments waiting. Writer only.
    ///
    /// A table that was left with room makes the next one fuller than half, but never than two thirds: it is for four
    /// times as many.
    pub(crate) fn with_room(&self, keys: usize) -> Arc<Tables> {
        let tables = self.tables();
        let room = tables.room();
        if keys <= room {
            return tables;
        }
        let last = tables.tables.last().map_or(0, |table| table.room());
        let mut tables = Tables::clone(&tables);
        let more = (keys - room).max(4 * last);
        tables.tables.push(Arc::new(Table::of(more)));
        let tables = Arc::new(tables);
        self.tables.store(Arc::clone(&tables));
        tables
    }
}

#[cfg(test)]
mod tests {
    use super::super::tables::Place;
    use super::*;
    use std::collections::HashMap;

    #[test]
    fn behaves_like_a_map_while_it_grows() {
        let mut keys: Vec<u64> = vec![];
        let mut heads: HashMap<u64, Locator> = HashMap::new();
        let mut places: HashMap<u64, Place> = HashMap::new();
        let index = Index::with_capacity(1);
        let hash = |key: u64| key.wrapping_mul(0x9e37_79b9_7f4a_7c15) & 0xffff_fc00_0000_00ff;
        for step in 0..5_000_u64 {
            let key = step * step % 12_377;
            keys.push(key);
            let locator = Locator::new(keys.len() - 1, step as usize % POSITIONS_MAX);
            let tables = index.with_room(heads.len() + 1);
            let same = |locator: Locator| keys[locator.chunk()] == key;
            let (place, found) = tables.place(hash(key), same);
            assert_eq!(found, heads.insert(key, locator));
            assert_eq!(tables.find(hash(key), same), found);
            let place = match found {
                Some(_) => {
                    tables.replace(place, hash(key), locator);
                    place
                }
                None => tables.add_from(place, hash(key), locator),
            };
            assert_eq!(tables.locator(place), Some(locator));
            places.insert(key, place);
        }
        let tables = index.tables();
        assert!(tables.tables.len() > 2, "it has grown");
        for (key, place) in places {
            assert_eq!(tables.locator(place), heads.get(&key).copied());
        }
        let mut all: Vec<u64> = tables.locators().map(|locator| locator.0).collect();
        let mut expected: Vec<u64> = heads.values().map(|locator| locator.0).collect();
        all.sort_unstable();
        expected.sort_unstable();
        assert_eq!(all, expected);
    }

    #[test]
    fn locators_survive_their_word() {
        for locator in [
            Locator::new(0, 0),
            Locator::new(CHUNKS_MAX - 1, POSITIONS_MAX - 1),
        ] {
            assert_eq!(
                Locator::from_word(Locator::to_word(Some(locator))),
                Some(locator)
            );
        }
        assert_eq!(Locator::new(CHUNKS_MAX - 1, 5).chunk(), CHUNKS_MAX - 1);
        assert_eq!(
            Locator::new(3, POSITIONS_MAX - 1).position(),
            POSITIONS_MAX - 1
        );
        assert_eq!(Locator::from_word(0), None);
    }
}
