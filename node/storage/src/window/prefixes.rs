//! Which beginnings the ids of a window have: a bit for each, by its hash.
//!
//! The index of ids has megabytes, and a search in it waits for memory. Ids made by time begin with their millisecond, so those of an entry
//! have a few beginnings, and nearly all of them are new. Of other ids this says nothing, and costs little: it stays in a processor's cache.

use std::sync::atomic::{AtomicU64, Ordering};

use super::KeyHash;

/// Bits of an id behind its beginning: what follows 48 bits of milliseconds.
const REST_BITS: u32 = 80;
/// 32 KiB, of which a window filled in ten seconds, with 1 % random ids, sets a thirteenth.
const WORDS: usize = 1 << 12;

/// See the module. One thread adds; whoever has seen the chunk of an id published sees its bit.
pub(super) struct Prefixes {
    hash: KeyHash,
    words: Box<[AtomicU64]>,
}

impl Prefixes {
    pub(super) fn new(hash: KeyHash) -> Self {
        Self {
            hash,
            words: (0..WORDS).map(|_| AtomicU64::new(0)).collect(),
        }
    }

    #[inline]
    fn bit(&self, id: u128) -> (&AtomicU64, u64) {
        let hash = self.hash.id(id >> REST_BITS);
        (&self.words[(hash >> 6) as usize % WORDS], 1 << (hash % 64))
    }

    #[inline]
    pub(super) fn add(&self, id: u128) {
        let (word, bit) = self.bit(id);
        word.store(word.load(Ordering::Relaxed) | bit, Ordering::Relaxed);
    }

    /// Those of the ids that may have been added.
    pub(super) fn possible(&self, ids: impl Iterator<Item = u128>) -> impl Iterator<Item = u128> {
        ids.filter(|&id| {
            let (word, bit) = self.bit(id);
            word.load(Ordering::Relaxed) & bit != 0
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_that_were_added_are_possible_and_few_of_later_milliseconds() {
        let made =
            |millisecond: u128| (0..8).map(move |step| millisecond << REST_BITS | step << 30);
        let prefixes = Prefixes::new(KeyHash::fixed(7));
        (0..10_000).flat_map(made).for_each(|id| prefixes.add(id));
        let possible = |from, to| prefixes.possible((from..to).flat_map(made)).count();
        assert_eq!(possible(0, 10_000), 80_000);
        assert!(possible(10_000, 20_000) < 4_000);
    }
}
