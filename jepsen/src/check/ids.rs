//! Ids as small numbers: every table of the checker is a list indexed by them.

use crate::hash::FastMap;

/// Ids in the order in which they were first seen.
#[derive(Debug, Default)]
pub(super) struct IdTable {
    ids: Vec<u128>,
    slots: FastMap<u128, u32>,
}

impl IdTable {
    /// The slot of an id; a new one if it is new.
    pub(super) fn slot(&mut self, id: u128) -> u32 {
        *self.slots.entry(id).or_insert_with(|| {
            self.ids.push(id);
            (self.ids.len() - 1) as u32
        })
    }

    /// The slot of each id that has one.
    pub(super) fn find_all(&self, ids: impl Iterator<Item = u128>) -> Vec<Option<u32>> {
        ids.map(|id| self.slots.get(&id).copied()).collect()
    }

    pub(super) fn id(&self, slot: u32) -> u128 {
        self.ids[slot as usize]
    }

    pub(super) fn len(&self) -> usize {
        self.ids.len()
    }
}
