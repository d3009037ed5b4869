//! A Bloom filter of fixed size, which rules out most keys without a request to the cluster.

use xxhash_rust::xxh3::xxh3_64;

/// 16 MiB. With ten million keys, about one absent key in a hundred passes.
const WORDS: usize = 1 << 21;

/// Never misses an inserted key. Callers verify each hit, so a full filter costs only time.
pub(super) struct Bloom(Vec<u64>);

impl Bloom {
    pub(super) fn new() -> Self {
        Self(vec![0; WORDS])
    }

    pub(super) fn insert(&mut self, key: u128) {
        let (word, bits) = position(key);
        self.0[word] |= bits;
    }

    pub(super) fn may_contain(&self, key: u128) -> bool {
        let (word, bits) = position(key);
        self.0[word] & bits == bits
    }
}

fn position(key: u128) -> (usize, u64) {
    let hash = xxh3_64(&key.to_le_bytes());
    let bit = |shift: u32| 1_u64 << ((hash >> shift) & 63);
    (hash as usize % WORDS, bit(40) | bit(46) | bit(52) | bit(58))
}
