//! The announced keys of a kind that an entry has thousands of, nearly all without a row.

use std::cell::{Cell, OnceCell};
use std::collections::HashMap;
use std::hash::Hash;

/// How far from the last match to search before using the index.
const NEARBY: usize = 8;

/// Apply mostly reads keys in the order of their announcement, so most entries need no hashing.
#[derive(Default)]
pub(super) struct Announced<K> {
    keys: Vec<K>,
    last: Cell<usize>,
    index: OnceCell<HashMap<K, usize>>,
}

impl<K: Copy + Eq + Hash> Announced<K> {
    pub(super) fn extend(&mut self, keys: &[K]) {
        self.keys.extend_from_slice(keys);
        self.index.take();
    }

    #[inline]
    pub(super) fn contains(&self, key: K) -> bool {
        let last = self.last.get();
        let mut nearby = (last..self.keys.len())
            .take(NEARBY)
            .chain(last.saturating_sub(NEARBY)..last);
        let found = nearby
            .find(|position| self.keys[*position] == key)
            .or_else(|| {
                let index = self
                    .index
                    .get_or_init(|| self.keys.iter().copied().zip(0..).collect());
                index.get(&key).copied()
            });
        self.last.set(found.unwrap_or(last));
        found.is_some()
    }
}
