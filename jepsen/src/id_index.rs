//! From an id to the number of its row, among millions of them.
//!
//! No cache holds such a table, so what counts is how many places of memory a search touches. Here it is one: a cell has
//! half of the id's hash beside the number, and a new id goes where the search for it ended. A general table touches three,
//! and reads every row again when it grows; that was a quarter of the time of a check.
//!
//! The ledger has a table of this kind too. It is not used here: a mistake in it would be the model's as well, and go unseen.

use std::hint::black_box;

use crate::hash::hash_id;

const CELLS_MIN: usize = 16;

/// Open addressing with linear probing. The ids stay with the caller, who says whether a row is the one that is sought.
#[derive(Debug)]
pub(crate) struct IdIndex {
    /// Never more than two thirds are taken.
    cells: Vec<Cell>,
    len: usize,
}

#[derive(Clone, Copy, Default, Debug)]
struct Cell {
    /// 0 in a free cell only.
    tag: u32,
    row: u32,
}

fn tag(id: u128) -> u32 {
    (hash_id(id) >> 32) as u32 | 1
}

impl Default for IdIndex {
    fn default() -> Self {
        Self {
            cells: vec![Cell::default(); CELLS_MIN],
            len: 0,
        }
    }
}

impl IdIndex {
    /// The row of an id. `is_it` is asked about rows whose ids have a similar hash.
    pub(crate) fn find(&self, id: u128, is_it: impl Fn(u32) -> bool) -> Option<u32> {
        self.place_of(id, is_it).map(|place| self.cells[place].row)
    }

    /// Adds an id that is not there.
    pub(crate) fn insert(&mut self, id: u128, row: u32) {
        if (self.len + 1) * 3 > self.cells.len() * 2 {
            self.reserve(self.len);
        }
        self.put(Cell { tag: tag(id), row });
        self.len += 1;
    }

    /// Takes an id with this row out, if it is there.
    pub(crate) fn remove(&mut self, id: u128, row: u32) {
        let Some(mut hole) = self.place_of(id, |found| found == row) else {
            return;
        };
        // A search ends at a free cell, so whatever was pushed past the hole moves back into it.
        let count = self.cells.len();
        let mut place = self.next(hole);
        while self.cells[place].tag != 0 {
            let behind = |from: usize| (place + count - from) % count;
            if behind(self.home(self.cells[place].tag)) >= behind(hole) {
                self.cells[hole] = self.cells[place];
                hole = place;
            }
            place = self.next(place);
        }
        self.cells[hole] = Cell::default();
        self.len -= 1;
    }

    /// Makes room for so many more ids.
    pub(crate) fn reserve(&mut self, more: usize) {
        let count = (self.len + more) * 3 / 2 + CELLS_MIN;
        if count > self.cells.len() {
            let former = std::mem::replace(&mut self.cells, vec![Cell::default(); count]);
            for cell in former.into_iter().filter(|cell| cell.tag != 0) {
                self.put(cell);
            }
        }
    }

    /// Brings the cells of these ids into the cache: the processor waits for many loads at once when nothing depends on them.
    pub(crate) fn prefetch(&self, ids: &[u128]) {
        let tags = ids.iter().map(|id| self.cells[self.home(tag(*id))].tag);
        black_box(tags.fold(0, |all, tag| all ^ tag));
    }

    fn place_of(&self, id: u128, is_it: impl Fn(u32) -> bool) -> Option<usize> {
        let tag = tag(id);
        let mut place = self.home(tag);
        loop {
            let cell = self.cells[place];
            if cell.tag == 0 {
                return None;
            }
            if cell.tag == tag && is_it(cell.row) {
                return Some(place);
            }
            place = self.next(place);
        }
    }

    fn put(&mut self, cell: Cell) {
        let mut place = self.home(cell.tag);
        while self.cells[place].tag != 0 {
            place = self.next(place);
        }
        self.cells[place] = cell;
    }

    /// Where a search begins. It rises with the tag, so a table that grows is written from front to back.
    fn home(&self, tag: u32) -> usize {
        ((u128::from(tag) * self.cells.len() as u128) >> 32) as usize
    }

    fn next(&self, place: usize) -> usize {
        if place + 1 == self.cells.len() {
            0
        } else {
            place + 1
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use rand::rngs::StdRng;
    use rand::{Rng, SeedableRng};

    use super::*;

    #[test]
    fn it_finds_what_a_map_finds_while_ids_come_and_go() {
        // In the smallest tables searches run over the end; the largest grows many times.
        for (seed, ids) in (0..200)
            .map(|seed| (seed, 12))
            .chain([(0, 300), (0, 5_000)])
        {
            let mut random = StdRng::seed_from_u64(seed);
            let ids: Vec<u128> = (0..ids).map(|_| random.random()).collect();
            let (mut index, mut map) = (IdIndex::default(), HashMap::new());
            for _ in 0..ids.len() * 20 {
                let row = random.random_range(0..ids.len() as u32);
                let id = ids[row as usize];
                let found = index.find(id, |row| ids[row as usize] == id);
                assert_eq!(found, map.get(&id).copied(), "seed {seed}");
                if found.is_some() {
                    index.remove(id, row);
                    map.remove(&id);
                } else {
                    index.insert(id, row);
                    map.insert(id, row);
                }
            }
            assert_eq!(index.len, map.len());
        }
    }

    #[test]
    fn ids_with_one_tag_are_told_apart() {
        let mut seen = HashMap::new();
        let mut random = StdRng::seed_from_u64(1);
        let ids = loop {
            let id: u128 = random.random();
            if let Some(other) = seen.insert(tag(id), id) {
                break [other, id];
            }
        };
        let find = |index: &IdIndex| ids.map(|id| index.find(id, |row| ids[row as usize] == id));
        let mut index = IdIndex::default();
        index.insert(ids[0], 0);
        assert_eq!(find(&index), [Some(0), None]);
        index.insert(ids[1], 1);
        assert_eq!(find(&index), [Some(0), Some(1)]);
        index.remove(ids[0], 0);
        assert_eq!(find(&index), [None, Some(1)]);
    }
}
