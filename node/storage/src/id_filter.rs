//! A Bloom filter in memory over the ids that have a row of their own, for nodes whose clients make random ids.
//!
//! Asking the files' filters costs twice as much as applying a transfer. This filter is created by the first run with keyed transactions or many such ids,
//! and is never stored. After a start, each run loads a part of the older rows, and it answers only for the range loaded so far.
//! It grows by adding larger layers. At its size limit false positives increase, which costs reads but never correctness.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use rocksdb::ReadOptions;

use super::database::Database;
use super::error::Error;
use super::mutex::lock;
use super::rows::family;
use super::window::KeyHash;

/// A layer is full at this load, where 0.5 % of new ids pass it.
const IDS_PER_WORD: usize = 4;
/// At this load most bits are set, so loading more rows is useless.
const IDS_PER_WORD_MAX: usize = 32;
/// The first layer is sized by the first run, so that a quiet node has a small one.
const FIRST_WORDS_PER_ID: usize = 64;
/// Size of a layer relative to the one before.
const GROWTH: usize = 4;
/// Rows loaded between two checks for cancellation.
const BATCH_ROWS: usize = 1_024;

/// See the module. Only the run writer adds; a thread that has seen a run committed sees the bits of its ids.
pub(crate) struct IdFilter {
    hash: KeyHash,
    /// Rows loaded by one run.
    step: usize,
    first_words: usize,
    words_max: usize,
    state: Mutex<State>,
}

#[derive(Clone, Default)]
struct State {
    layers: Vec<Arc<[AtomicU64]>>,
    ids: usize,
    /// Rows older than the filter are loaded up to this id, exclusive.
    loaded_below: u128,
}

/// The word of a hash in a layer, and four bits in it.
#[inline]
fn bits(layer: &[AtomicU64], hash: u64) -> (&AtomicU64, u64) {
    let bit = |shift: u32| 1 << (hash >> shift & 63);
    let at = (u128::from(hash) * layer.len() as u128) >> 64;
    (&layer[at as usize], bit(0) | bit(6) | bit(12) | bit(18))
}

impl IdFilter {
    pub(crate) fn new(
        hash: KeyHash,
        run_transfers_max: usize,
        first_ids: usize,
        bytes_max: usize,
    ) -> Self {
        let words_max = (bytes_max / size_of::<AtomicU64>()).max(1);
        let step = run_transfers_max.saturating_mul(4).clamp(1, words_max);
        Self {
            hash,
            step,
            first_words: first_ids
                .saturating_mul(FIRST_WORDS_PER_ID)
                .clamp(step.div_ceil(64), step),
            words_max,
            state: Mutex::default(),
        }
    }

    /// Adds ids that are about to get rows.
    pub(crate) fn add(&self, ids: &[u128]) {
        // A copy, so that apply does not wait while a layer is allocated.
        let mut state = lock(&self.state).clone();
        let words: usize = state.layers.iter().map(|layer| layer.len()).sum();
        let left = self.words_max - words;
        if state.ids >= words * IDS_PER_WORD && left > 0 {
            let next = state
                .layers
                .last()
                .map_or(self.first_words, |last| last.len() * GROWTH);
            // The last layer takes every later id, so it must be the largest.
            let next = if left < 3 * next { left } else { next };
            state
                .layers
                .push((0..next).map(|_| AtomicU64::new(0)).collect());
        }
        let layer = &state.layers[state.layers.len() - 1];
        for &id in ids {
            let (word, bits) = bits(layer, self.hash.id(id));
            word.store(word.load(Ordering::Relaxed) | bits, Ordering::Relaxed);
        }
        state.ids += ids.len();
        *lock(&self.state) = state;
    }

    /// Loads the next part of the stored rows, unless `check` ends it.
    pub(crate) fn read_on(
        &self,
        database: &Database,
        check: impl Fn() -> Result<(), Error>,
    ) -> Result<(), Error> {
        let state = lock(&self.state).clone();
        if state.loaded_below == u128::MAX || state.ids / IDS_PER_WORD_MAX >= self.words_max {
            return Ok(());
        }
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        let family = database.family(family::IDS)?;
        let mut rows = database.db()?.raw_iterator_cf_opt(family, options);
        rows.seek(state.loaded_below.to_be_bytes());
        let (mut batch, mut count) = (vec![], 0);
        let loaded_below = loop {
            let Some(key) = rows.key() else {
                rows.status().map_err(Error::database("read ids"))?;
                break u128::MAX;
            };
            let key = key.try_into();
            let id = u128::from_be_bytes(key.map_err(|_| Error::damaged("ids", "malformed key"))?);
            if count == self.step {
                break id;
            }
            batch.push(id);
            count += 1;
            if batch.len() == BATCH_ROWS {
                self.add(&batch);
                batch.clear();
                check()?;
            }
            rows.next();
        };
        self.add(&batch);
        lock(&self.state).loaded_below = loaded_below;
        Ok(())
    }

    /// Keeps those of the ids that may have a row.
    pub(crate) fn keep_possible(&self, ids: &mut Vec<u128>) {
        let state = lock(&self.state).clone();
        let mut possible: Vec<bool> = ids.iter().map(|&id| id >= state.loaded_below).collect();
        // Without a branch on the loaded words, so that their cache misses overlap.
        for layer in &state.layers {
            for (&id, possible) in ids.iter().zip(&mut possible) {
                let (word, bits) = bits(layer, self.hash.id(id));
                *possible |= word.load(Ordering::Relaxed) & bits == bits;
            }
        }
        let mut possible = possible.into_iter();
        ids.retain(|_| possible.next().unwrap_or(true));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_grows_to_its_limit_and_never_hides_an_id() {
        let id = |number: u64| xxhash_rust::xxh3::xxh3_128(&number.to_le_bytes());
        for (bytes_max, passing) in [(1 << 20, 0..400), (8 << 10, 5_000..10_001)] {
            let filter = IdFilter::new(KeyHash::fixed(1), 100, 100, bytes_max);
            let mut used: Vec<u128> = (0..100_000).map(id).collect();
            used.chunks(100).for_each(|run| filter.add(run));
            lock(&filter.state).loaded_below = u128::MAX;
            let mut new = (100_000..110_000).map(id).collect();
            filter.keep_possible(&mut used);
            filter.keep_possible(&mut new);
            assert_eq!(used.len(), 100_000);
            assert!(passing.contains(&new.len()), "{}", new.len());
            let bytes: usize = lock(&filter.state)
                .layers
                .iter()
                .map(|it| size_of_val(&**it))
                .sum();
            assert!(bytes <= bytes_max);
        }
    }
}
