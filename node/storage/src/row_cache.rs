//! Rows that entries read again and again, such as wallets and settings, for the thread that applies.
//!
//! Every change of a cached row is written through, so the cache stays valid across flushes. It also remembers that a row is absent.

use quick_cache::Weighter;
use quick_cache::unsync::Cache;

use super::rows::current::{TAG_LEDGER, TAG_NAMESPACE, TAG_RECORD, TAG_SETTING};
use super::window::chunk::Chunk;

/// An entry without its key and value.
const ENTRY_BYTES: usize = 96;

type Value = Option<Box<[u8]>>;

#[derive(Clone)]
struct Bytes;

impl Weighter<Box<[u8]>, Value> for Bytes {
    fn weight(&self, key: &Box<[u8]>, value: &Value) -> u64 {
        (ENTRY_BYTES + key.len() + value.as_ref().map_or(0, |value| value.len())) as u64
    }
}

pub(crate) struct RowCache(Cache<Box<[u8]>, Value, Bytes>);

/// The rows of one transfer or key are read once, and pruning deletes some of them without an entry.
fn is_kept(key: &[u8]) -> bool {
    matches!(
        key,
        [TAG_LEDGER | TAG_NAMESPACE | TAG_SETTING, ..]
            | [
                TAG_RECORD,
                0,
                0,
                0,
                0,
                b'a' | b'b' | b'c' | b'o' | b'p' | b'w' | b'y',
                ..
            ]
    )
}

impl RowCache {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self(Cache::with_weighter(bytes_max as u64, Bytes))
    }

    /// `Some(None)` if the row is known to be absent.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Option<&[u8]>> {
        is_kept(key).then(|| self.0.get(key))?.map(Option::as_deref)
    }

    pub(crate) fn put(&mut self, key: &[u8], value: Option<&[u8]>) {
        if is_kept(key) {
            self.0.insert(key.into(), value.map(Box::from));
        }
    }

    /// Takes the changes of an entry.
    pub(crate) fn update(&mut self, chunk: &Chunk) {
        for position in chunk.positions(TAG_LEDGER).start..chunk.row_count() {
            let (key, value) = chunk.row(position);
            if is_kept(key)
                && let Some(mut cached) = self.0.get_mut(key)
            {
                match &mut *cached {
                    Some(old) if old.len() == value.len() => old.copy_from_slice(value),
                    other => *other = Some(value.into()),
                }
            }
        }
    }
}
