//! The recent window: what was applied but is not yet in a committed run.
//!
//! A window is a list of chunks, one an entry, and two indexes into them: transfer ids, and the keys of mutable rows
//! (whose older versions hang on the newest one, so that a reader at an earlier cut finds its own). The apply thread
//! appends; any number of readers look on without locks, each up to the chunk its cut allows. It knows nothing of
//! disks: the run writer reads a sealed window like any reader does.

pub(crate) mod append;
pub(crate) mod chunk;
mod found;
pub(crate) mod index;
mod key_hash;
mod lists;
mod prefixes;
mod sorted;
mod tables;
mod view;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

pub(crate) use found::Found;
pub(crate) use key_hash::KeyHash;
pub(crate) use lists::ListKey;
pub(crate) use view::WindowView;

use append::AppendList;
use chunk::Chunk;
use index::{CHUNKS_MAX, Index, Locator};
use lists::Lists;
use prefixes::Prefixes;
use tables::Place;

use super::error::Error;

/// Where the newest version of a mutable row stands: in which window, in which slot of its index. The default is
/// nowhere: windows count from 1.
#[derive(Clone, Copy, Default)]
pub(crate) struct KnownRow {
    window: u32,
    place: Place,
}

impl KnownRow {
    /// The slot, if it is of this window.
    #[inline]
    fn place_in(self, window: u64) -> Option<Place> {
        (u64::from(self.window) == window).then_some(self.place)
    }
}

/// A window; see the module.
pub(crate) struct Window {
    /// Counts up, over the life of the process.
    pub number: u64,
    hash: KeyHash,
    chunks: AppendList<Chunk>,
    ids: Index,
    prefixes: Prefixes,
    rows: Index,
    id_count: AtomicUsize,
    row_count: AtomicUsize,
    transfer_count: AtomicUsize,
    chunk_bytes: AtomicUsize,
    lists: Lists,
    sorted: sorted::SortedKeys,
}

impl Window {
    /// An empty window with room for about as many keys as the one before it held.
    pub(crate) fn new(number: u64, hash: KeyHash, like: Option<&Self>) -> Self {
        let room = |count: fn(&Self) -> &AtomicUsize| {
            like.map_or(0, |like| count(like).load(Ordering::Relaxed))
        };
        Self {
            number,
            hash,
            chunks: AppendList::new(),
            ids: Index::with_capacity(room(|window| &window.id_count)),
            prefixes: Prefixes::new(hash),
            rows: Index::with_capacity(room(|window| &window.row_count)),
            id_count: AtomicUsize::new(0),
            row_count: AtomicUsize::new(0),
            transfer_count: AtomicUsize::new(0),
            chunk_bytes: AtomicUsize::new(0),
            lists: Lists::new(),
            sorted: sorted::SortedKeys::default(),
        }
    }

    /// Adds the chunk of the next entry; `new_ids` are those of its transfers, then the refused ones. `memos` may know
    /// where the first mutable rows stood before, and know afterwards where they stand. One thread at a time.
    pub(crate) fn push(
        &self,
        mut chunk: Chunk,
        new_ids: impl Iterator<Item = u128>,
        memos: &mut [KnownRow],
    ) -> Result<(), Error> {
        let number = self.chunks.len();
        if number >= CHUNKS_MAX.min(append::ITEMS_MAX) {
            return Err(Error::Broken("a window exceeded its entry limit".into()));
        }
        let row_count = self.row_count.load(Ordering::Relaxed);
        let rows = self.rows.with_room(row_count + chunk.row_count());
        let known = |position: usize| memos.get(position)?.place_in(self.number);
        rows.warm((0..memos.len()).filter_map(known));
        let unknown = (0..chunk.row_count()).filter(|&position| known(position).is_none());
        let hashes: Vec<u64> = unknown
            .map(|position| self.hash.key(chunk.row_key(position)))
            .collect();
        rows.warm_homes(&hashes);
        let mut found = Vec::with_capacity(chunk.row_count());
        let mut added = 0;
        for position in 0..chunk.row_count() {
            let place = match known(position) {
                Some(place) => (place, rows.hash_bits(place), rows.locator(place)),
                None => {
                    let key = chunk.row_key(position);
                    let hash = self.hash.key(key);
                    let same = |locator| self.row_key_is(locator, key);
                    let (place, previous) = rows.place(hash, same);
                    added += usize::from(previous.is_none());
                    (place, hash, previous)
                }
            };
            chunk.set_previous(position, place.2);
            found.push(place);
        }
        let id_count = self.id_count.load(Ordering::Relaxed) + chunk.id_count();
        let ids = self.ids.with_room(id_count);

        self.chunk_bytes
            .fetch_add(chunk.memory_bytes(), Ordering::Relaxed);
        self.transfer_count
            .fetch_add(chunk.transfer_count(), Ordering::Relaxed);
        self.id_count.store(id_count, Ordering::Relaxed);
        self.row_count.store(row_count + added, Ordering::Relaxed);
        if self.chunks.push(chunk).is_err() {
            return Err(Error::Broken("a window exceeded its entry limit".into()));
        }
        // From here on the chunk can be found, though no reader's cut reaches it yet.
        for (position, (mut place, hash, previous)) in found.into_iter().enumerate() {
            let locator = Locator::new(number, position);
            match previous {
                Some(_) => rows.replace(place, hash, locator),
                None => place = rows.add_from(place, hash, locator),
            }
            if let Some(memo) = memos.get_mut(position) {
                *memo = KnownRow {
                    window: self.number as u32,
                    place,
                };
            }
        }
        let new_ids = new_ids.inspect(|&id| self.prefixes.add(id));
        let hashes: Vec<u64> = new_ids.map(|id| self.hash.id(id)).collect();
        ids.warm(hashes.iter().map(|&hash| ids.home(hash)));
        for (position, hash) in hashes.into_iter().enumerate() {
            ids.add_from(ids.home(hash), hash, Locator::new(number, position));
        }
        Ok(())
    }

    // Called for each candidate of a search, also from `view`.
    #[inline]
    fn row_key_is(&self, locator: Locator, key: &[u8]) -> bool {
        self.chunks
            .get(locator.chunk())
            .is_some_and(|chunk| chunk.row_key(locator.position()) == key)
    }

    pub(crate) fn chunk_count(&self) -> usize {
        self.chunks.len()
    }

    pub(crate) fn chunk(&self, number: usize) -> Option<&Chunk> {
        self.chunks.get(number)
    }

    pub(crate) fn transfer_count(&self) -> usize {
        self.transfer_count.load(Ordering::Relaxed)
    }

    /// Keys of mutable rows in it.
    pub(crate) fn row_count(&self) -> usize {
        self.row_count.load(Ordering::Relaxed)
    }

    pub(crate) fn id_count(&self) -> usize {
        self.id_count.load(Ordering::Relaxed)
    }

    /// Whether anybody has asked for a list of its changes.
    pub(crate) fn was_listed(&self) -> bool {
        self.lists.memory_bytes() > 0
    }

    /// Memory it takes.
    pub(crate) fn memory_bytes(&self) -> usize {
        self.chunk_bytes.load(Ordering::Relaxed)
            + self.ids.tables().bytes()
            + self.rows.tables().bytes()
            + self.lists.memory_bytes()
            + self.sorted.memory_bytes()
    }

    /// The window up to and without chunk `chunk_count`.
    pub(crate) fn view(self: &Arc<Self>, chunk_count: usize) -> WindowView {
        WindowView {
            chunk_count,
            ids: self.ids.tables(),
            rows: self.rows.tables(),
            window: Arc::clone(self),
        }
    }
}
