//! The keys of a window's mutable rows in order, so that a range costs what it holds. Like the lists, it is built on demand.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::Window;
use super::index::Locator;
use crate::mutex::lock;

#[derive(Default)]
pub(super) struct SortedKeys {
    tags: Mutex<BTreeMap<u8, Keys>>,
    bytes: AtomicUsize,
}

/// The keys with one tag.
#[derive(Default)]
struct Keys {
    chunk_count: usize,
    /// Each key's first row, in sorted arrays of decreasing length.
    arrays: Vec<Vec<Locator>>,
}

impl SortedKeys {
    pub(super) fn memory_bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// The keys in a range of one tag, from at least the first `chunk_count` chunks, unordered. It may stop after the lowest `least`.
    pub(super) fn range<'a>(
        &self,
        window: &'a Window,
        chunk_count: usize,
        from: &[u8],
        end: &[u8],
        least: usize,
    ) -> Vec<&'a [u8]> {
        let key = |locator: &Locator| {
            window
                .chunk(locator.chunk())
                .map_or(&[][..], |chunk| chunk.row_key(locator.position()))
        };
        let tag = from.first().copied().unwrap_or_default();
        let mut tags = lock(&self.tags);
        let keys = tags.entry(tag).or_default();
        let mut added = Vec::new();
        for (number, chunk) in (keys.chunk_count..chunk_count)
            .filter_map(|number| Some((number, window.chunk(number)?)))
        {
            let new = chunk
                .positions(tag)
                .filter(|position| chunk.previous(*position).is_none());
            added.extend(new.map(|position| Locator::new(number, position)));
        }
        keys.chunk_count = keys.chunk_count.max(chunk_count);
        if !added.is_empty() {
            self.bytes
                .fetch_add(size_of_val(&*added), Ordering::Relaxed);
            while let Some(older) = keys.arrays.pop_if(|older| older.len() <= 2 * added.len()) {
                added.extend(older);
            }
            added.sort_by_cached_key(key);
            keys.arrays.push(added);
        }
        let mut found = Vec::new();
        for array in &keys.arrays {
            let start = array.partition_point(|locator| key(locator) < from);
            found.extend(
                array[start..]
                    .iter()
                    .map(key)
                    .take_while(|key| *key < end)
                    .take(least),
            );
        }
        found
    }
}
