//! A bounded cache that many threads read at once.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Instant;

const SHARDS: usize = 64;

/// A hit takes a shared lock on one shard. An insertion into a full shard evicts the least recently used eighth of it.
pub(crate) struct Cache<T> {
    shards: [Shard<T>; SHARDS],
    shard_capacity: usize,
    /// Keyed at random, so that callers cannot choose a shard.
    hasher: RandomState,
    created: Instant,
}

/// Aligned so that two locks never share a cache line.
#[repr(align(128))]
struct Shard<T>(RwLock<HashMap<String, Entry<T>>>);

struct Entry<T> {
    value: Arc<T>,
    /// Since the cache was created.
    used_us: AtomicU64,
}

impl<T> Cache<T> {
    /// Values that are in use are never evicted, and can take the cache beyond `capacity`.
    pub(crate) fn new(capacity: usize) -> Self {
        Self {
            shards: std::array::from_fn(|_| Shard(RwLock::default())),
            shard_capacity: capacity.div_ceil(SHARDS).max(1),
            hasher: RandomState::new(),
            created: Instant::now(),
        }
    }

    pub(crate) fn get(&self, key: &str) -> Option<Arc<T>> {
        let shard = self.shard(key).read();
        let entries = shard.unwrap_or_else(PoisonError::into_inner);
        let entry = entries.get(key)?;
        entry.used_us.store(self.now_us(), Ordering::Relaxed);
        Some(Arc::clone(&entry.value))
    }

    /// Returns the cached value, which is an earlier one if another thread inserted first.
    pub(crate) fn insert(&self, key: &str, value: T) -> Arc<T> {
        let shard = self.shard(key).write();
        let mut entries = shard.unwrap_or_else(PoisonError::into_inner);
        if entries.len() >= self.shard_capacity && !entries.contains_key(key) {
            let used = |entry: &Entry<T>| entry.used_us.load(Ordering::Relaxed);
            let mut times: Vec<u64> = entries.values().map(used).collect();
            let cutoff = *times.select_nth_unstable(entries.len() / 8).1;
            entries.retain(|_, entry| used(entry) > cutoff || Arc::strong_count(&entry.value) > 1);
        }
        let entry = entries.entry(key.to_owned()).or_insert_with(|| Entry {
            value: Arc::new(value),
            used_us: AtomicU64::new(self.now_us()),
        });
        Arc::clone(&entry.value)
    }

    #[cfg(test)]
    pub(crate) fn count(&self) -> usize {
        let shards = self.shards.iter();
        shards.map(|shard| shard.0.read().unwrap().len()).sum()
    }

    fn shard(&self, key: &str) -> &RwLock<HashMap<String, Entry<T>>> {
        &self.shards[self.hasher.hash_one(key) as usize % SHARDS].0
    }

    fn now_us(&self) -> u64 {
        self.created.elapsed().as_micros() as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_that_race_to_insert_get_the_same_value() {
        let cache = Cache::new(SHARDS * 1_000);
        let fill = |thread: usize| -> Vec<usize> {
            let keys = (0..1_000).map(|key| key.to_string());
            keys.map(|key| *cache.insert(&key, thread)).collect()
        };
        let seen = std::thread::scope(|scope| {
            let threads = [0, 1, 2, 3].map(|thread| scope.spawn(move || fill(thread)));
            threads.map(|thread| thread.join().unwrap())
        });
        assert!(seen.iter().all(|values| *values == seen[0]));
        assert_eq!(cache.count(), 1_000);
    }

    #[test]
    fn readers_of_one_key_do_not_exclude_each_other() {
        let cache = Cache::new(1);
        cache.insert("key", 7);
        let _reading = cache.shard("key").read().unwrap();
        let found = std::thread::scope(|scope| scope.spawn(|| cache.get("key")).join().unwrap());
        assert_eq!(found.as_deref(), Some(&7));
    }
}
