//! The files as of one moment, shared by all readers until the next ingestion. A reader then starts without calling RocksDB.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use rocksdb::{DB, ReadOptions, Snapshot};
use self_cell::self_cell;

use super::database::Database;
use super::error::Error;
use super::mutex::lock;
use super::rows::pruned::Pruned;
use super::rows::{commit, current, family};
use super::{AppliedState, LogId};

/// Shared rows that one view remembers.
const ROWS_MAX: usize = 16_384;

self_cell!(
    struct Pinned {
        owner: Arc<DB>,
        #[covariant]
        dependent: Snapshot,
    }
);

type Row = Option<Arc<[u8]>>;

/// One RocksDB snapshot, and what every reader needs of it.
pub struct DiskView {
    pinned: Pinned,
    /// The last entry of the commit record.
    pub committed: Option<LogId>,
    pub committed_sequence: u64,
    /// `None` if the history is whole.
    pub pruned: Option<Box<Pruned>>,
    rows: Mutex<HashMap<Box<[u8]>, Row>>,
}

impl DiskView {
    fn new(database: &Database) -> Result<Self, Error> {
        let pinned = Pinned::new(database.shared_db()?, |db| db.snapshot());
        let read = |tag: u8| {
            let found = database
                .multi_get(family::CURRENT, &[[tag]], &options(&pinned))?
                .pop();
            Ok::<_, Error>(found.flatten())
        };
        let applied = read(current::TAG_COMMIT)?.map(|row| commit::from_bytes(&row));
        let applied: AppliedState = applied.transpose()?.unwrap_or_default();
        let pruned = read(current::TAG_PRUNED)?.map(|row| {
            Pruned::from_bytes(&row)
                .ok_or_else(|| Error::damaged("pruning record", "malformed row"))
        });
        Ok(Self {
            committed: applied.log_id,
            committed_sequence: applied.clock.sequence,
            pruned: pruned.transpose()?.map(Box::new),
            rows: Mutex::default(),
            pinned,
        })
    }

    pub(crate) fn options(&self) -> ReadOptions {
        options(&self.pinned)
    }

    /// A row of `current` that many requests read. `read` is called once.
    pub(crate) fn shared_row(
        &self,
        key: &[u8],
        read: impl FnOnce() -> Result<Row, Error>,
    ) -> Result<Row, Error> {
        if let Some(row) = lock(&self.rows).get(key) {
            return Ok(row.clone());
        }
        let row = read()?;
        let mut rows = lock(&self.rows);
        if rows.len() >= ROWS_MAX {
            rows.clear();
        }
        rows.insert(key.into(), row.clone());
        Ok(row)
    }
}

fn options(pinned: &Pinned) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_snapshot(pinned.borrow_dependent());
    options
}

/// The newest view of a generation.
#[derive(Default)]
pub(crate) struct DiskViews(Mutex<Newest>);

#[derive(Default)]
struct Newest {
    view: Option<Arc<DiskView>>,
    ingestions_begun: u64,
    ingestions_ended: u64,
}

impl DiskViews {
    /// A view with every ingestion that has ended.
    pub(crate) fn get(&self, database: &Database) -> Result<Arc<DiskView>, Error> {
        let newest = lock(&self.0);
        if let Some(view) = &newest.view {
            return Ok(Arc::clone(view));
        }
        let ended = newest.ingestions_ended;
        drop(newest);
        let view = Arc::new(DiskView::new(database)?);
        let mut newest = lock(&self.0);
        if newest.ingestions_begun == ended {
            newest.view = Some(Arc::clone(&view));
        }
        Ok(view)
    }

    /// Keeps no view meanwhile. With a snapshot open, RocksDB gives ingested rows a sequence number, and later rewrites their files to remove it.
    pub(crate) fn during_ingestion<T>(&self, ingest: impl FnOnce() -> T) -> T {
        let old = {
            let mut newest = lock(&self.0);
            newest.ingestions_begun += 1;
            newest.view.take()
        };
        drop(old);
        let result = ingest();
        lock(&self.0).ingestions_ended += 1;
        result
    }
}
