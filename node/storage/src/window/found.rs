//! A list of changes in one window, as an asker got it.

use std::ops::Range;
use std::sync::Arc;

/// A sorted array of words. Not an `Arc` of the words themselves, to make which they would be copied once more.
pub(super) type Words = Arc<Vec<u64>>;

/// A list in one window, up to where the window was when it was asked for, or further.
pub(crate) struct Found {
    pub(super) first: u64,
    /// Stretches of arrays that are not empty, by sequence.
    pub(super) parts: Vec<(Words, Range<usize>)>,
}

impl Found {
    fn sequence(&self, word: u64) -> u64 {
        self.first + (word & u64::from(u32::MAX))
    }

    fn words(&self, part: usize) -> Option<&[u64]> {
        let (array, range) = self.parts.get(part)?;
        array.get(range.clone())
    }

    /// The first sequence from `from` on.
    pub(crate) fn at_or_after(&self, from: u64) -> Option<u64> {
        let is_before = |word: u64| self.sequence(word) < from;
        let part = self
            .parts
            .partition_point(|(array, range)| is_before(array[range.end - 1]));
        let words = self.words(part)?;
        let at = words.partition_point(|&word| is_before(word));
        words.get(at).map(|&word| self.sequence(word))
    }

    /// The last sequence up to `from`.
    pub(crate) fn at_or_before(&self, from: u64) -> Option<u64> {
        let is_within = |word: u64| self.sequence(word) <= from;
        let parts = self
            .parts
            .partition_point(|(array, range)| is_within(array[range.start]));
        let words = self.words(parts.checked_sub(1)?)?;
        let at = words.partition_point(|&word| is_within(word));
        words
            .get(at.checked_sub(1)?)
            .map(|&word| self.sequence(word))
    }
}
