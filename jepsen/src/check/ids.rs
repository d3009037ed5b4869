//! Ids as small numbers: every table of the checker is a list indexed by them.

use crate::id_index::IdIndex;

/// Ids whose cells are asked for at once: enough to keep the memory busy, and few enough to stay in the nearest cache.
const PREFETCH_IDS: usize = 64;

/// Ids in the order in which they were first seen.
#[derive(Debug, Default)]
pub(super) struct IdTable {
    ids: Vec<u128>,
    slots: IdIndex,
}

impl IdTable {
    /// The slot of an id; a new one if it is new.
    pub(super) fn slot(&mut self, id: u128) -> u32 {
        self.find(id).unwrap_or_else(|| {
            let slot = self.ids.len() as u32;
            self.ids.push(id);
            self.slots.insert(id, slot);
            slot
        })
    }

    /// The slots of many ids, faster than one by one.
    pub(super) fn find_all(&self, mut ids: impl Iterator<Item = u128>) -> Vec<Option<u32>> {
        let mut slots = Vec::with_capacity(ids.size_hint().0);
        let mut some = Vec::with_capacity(PREFETCH_IDS);
        loop {
            some.extend(ids.by_ref().take(PREFETCH_IDS));
            if some.is_empty() {
                return slots;
            }
            self.prefetch(&some);
            slots.extend(some.drain(..).map(|id| self.find(id)));
        }
    }

    pub(super) fn prefetch(&self, ids: &[u128]) {
        self.slots.prefetch(ids);
    }

    fn find(&self, id: u128) -> Option<u32> {
        self.slots.find(id, |slot| self.id(slot) == id)
    }

    pub(super) fn id(&self, slot: u32) -> u128 {
        self.ids[slot as usize]
    }

    pub(super) fn len(&self) -> usize {
        self.ids.len()
    }
}
