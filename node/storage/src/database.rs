//! One generation of the state: a RocksDB directory and the operations storage needs of it.
//!
//! Nothing is ever written through RocksDB's log or memtables: rows arrive as finished files.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use rocksdb::checkpoint::Checkpoint;
use rocksdb::{ColumnFamily, DB, DBPinnableSlice, IngestExternalFileOptions, Options, ReadOptions};

use super::disk_view::{DiskView, DiskViews};
use super::error::Error;
use super::families::Resources;
use super::files;
use super::id_filter::IdFilter;
use super::mutex::lock;
use super::rows::family;

/// An open generation. The last holder of a doomed one removes its directory.
pub struct Database {
    // An option only so that it can be closed before the directory goes.
    db: Option<Arc<DB>>,
    dir: PathBuf,
    doomed: AtomicBool,
    merges: AtomicBool,
    compresses_old_files: AtomicBool,
    views: DiskViews,
    last_listed_id: Mutex<u128>,
    /// Of this generation's rows, once there is a use for one.
    pub(crate) id_filter: OnceLock<IdFilter>,
}

impl Database {
    /// Opens a generation; `create` makes one that is not there.
    pub fn open(dir: &Path, resources: &Resources, create: bool) -> Result<Self, Error> {
        Self::open_merging(dir, resources, create, true)
    }

    /// Opens a generation in which no files are merged before [`Database::begin_merging`].
    pub(crate) fn open_unmerged(dir: &Path, resources: &Resources) -> Result<Self, Error> {
        Self::open_merging(dir, resources, false, false)
    }

    fn open_merging(
        dir: &Path,
        resources: &Resources,
        create: bool,
        merges: bool,
    ) -> Result<Self, Error> {
        let options = |name| {
            let mut options = resources.family(name);
            options.set_disable_auto_compactions(!merges);
            (name, options)
        };
        let families = families(dir).map(options);
        let mut db = DB::open_cf_with_opts(&resources.database(create), dir, families)
            .map_err(Error::database("open the state"))?;
        if db.cf_handle(family::ID_LISTS).is_none() {
            let (name, options) = options(family::ID_LISTS);
            db.create_cf(name, &options)
                .map_err(Error::database("add a column family"))?;
        }
        Ok(Self {
            db: Some(Arc::new(db)),
            views: DiskViews::default(),
            last_listed_id: Mutex::new(u128::MAX),
            dir: dir.to_owned(),
            doomed: AtomicBool::new(false),
            merges: AtomicBool::new(merges),
            compresses_old_files: AtomicBool::new(false),
            id_filter: OnceLock::new(),
        })
    }

    /// Opens files that nobody changes, without a thread of its own at work on them.
    pub(crate) fn open_to_read(dir: &Path, resources: &Resources) -> Result<Self, Error> {
        let families = families(dir).map(|name| (name, resources.family(name)));
        let db =
            DB::open_cf_with_opts_for_read_only(&resources.database(false), dir, families, false)
                .map_err(Error::database("open a copy of the state"))?;
        Ok(Self {
            db: Some(Arc::new(db)),
            views: DiskViews::default(),
            last_listed_id: Mutex::new(u128::MAX),
            dir: dir.to_owned(),
            doomed: AtomicBool::new(false),
            merges: AtomicBool::new(false),
            compresses_old_files: AtomicBool::new(false),
            id_filter: OnceLock::new(),
        })
    }

    /// Whether files are merged whenever there are too many.
    pub(crate) fn is_merging(&self) -> bool {
        self.merges.load(Ordering::Acquire)
    }

    /// From now on they are.
    pub(crate) fn begin_merging(&self) -> Result<(), Error> {
        for name in family::ALL {
            self.db()?
                .set_options_cf(self.family(name)?, &[("disable_auto_compactions", "false")])
                .map_err(Error::database("start compaction"))?;
        }
        self.merges.store(true, Ordering::Release);
        Ok(())
    }

    /// From now on, compactions of the growing families write Zstandard, which older releases cannot read.
    pub(crate) fn compress_old_files(&self) -> Result<(), Error> {
        if !self.compresses_old_files.swap(true, Ordering::AcqRel) {
            let indexes = [
                family::IDS,
                family::BY_USER_DATA_128,
                family::BY_USER_DATA_64,
            ];
            let every_file = family::ORDERED.into_iter().chain(indexes);
            // Plain transfers rewrite the newer history too often. `current` is read by key, one block for each row.
            let oldest_files = [(family::HISTORY, "bottommost_compression")];
            for (name, option) in every_file
                .map(|name| (name, "compression"))
                .chain(oldest_files)
            {
                self.db()?
                    .set_options_cf(self.family(name)?, &[(option, "kZSTD")])
                    .map_err(Error::database("select Zstandard"))?;
            }
        }
        Ok(())
    }

    pub fn view(&self) -> Result<Arc<DiskView>, Error> {
        self.views.get(self)
    }

    /// For tests that write rows without an ingestion.
    #[cfg(test)]
    pub(crate) fn forget_view(&self) {
        self.views.during_ingestion(|| ());
    }

    /// No committed list of ids has a higher one.
    pub(crate) fn last_listed_id(&self) -> u128 {
        *lock(&self.last_listed_id)
    }

    pub(crate) fn find_last_listed_id(&self) -> Result<(), Error> {
        let mut lists = self.db()?.raw_iterator_cf(self.family(family::ID_LISTS)?);
        lists.seek_to_last();
        lists.status().map_err(Error::database("search ids"))?;
        let last = lists.key().map_or(0, |key| {
            key.try_into().map_or(u128::MAX, u128::from_be_bytes)
        });
        *lock(&self.last_listed_id) = last;
        Ok(())
    }

    /// The directory goes when the last reader does.
    pub(crate) fn doom(&self) {
        self.doomed.store(true, Ordering::Release);
    }

    pub(crate) fn db(&self) -> Result<&DB, Error> {
        self.db.as_deref().ok_or_else(closed)
    }

    /// The caller must drop it before its own `Arc` of this.
    pub(crate) fn shared_db(&self) -> Result<Arc<DB>, Error> {
        self.db.clone().ok_or_else(closed)
    }

    pub fn family(&self, name: &'static str) -> Result<&ColumnFamily, Error> {
        let db = self.db()?;
        // An older state that is only read has no lists, and nothing is ever in the default family.
        let empty = || db.cf_handle("default").filter(|_| name == family::ID_LISTS);
        db.cf_handle(name)
            .or_else(empty)
            .ok_or_else(|| Error::damaged("state", format!("column family {name} is missing")))
    }

    /// One row, as it is now.
    pub fn get(
        &self,
        family: &'static str,
        key: &[u8],
    ) -> Result<Option<DBPinnableSlice<'_>>, Error> {
        self.db()?
            .get_pinned_cf(self.family(family)?, key)
            .map_err(Error::database("read a row"))
    }

    /// Many rows under one set of options; `keys` in ascending order. Answers are in the order of the keys.
    pub(crate) fn multi_get<'a, K: AsRef<[u8]> + 'a>(
        &self,
        family: &'static str,
        keys: impl IntoIterator<Item = &'a K>,
        options: &ReadOptions,
    ) -> Result<Vec<Option<DBPinnableSlice<'_>>>, Error> {
        let rows = self
            .db()?
            .batched_multi_get_cf_opt(self.family(family)?, keys, true, options);
        rows.into_iter()
            .collect::<Result<_, _>>()
            .map_err(Error::database("read rows"))
    }

    /// Lets finished files into a family. One manifest edit, synced: all of them or none.
    pub(crate) fn ingest(&self, family: &'static str, files: &[PathBuf]) -> Result<(), Error> {
        let mut options = IngestExternalFileOptions::default();
        options.set_move_files(true);
        options.set_snapshot_consistency(true);
        options.set_allow_global_seqno(true);
        options.set_allow_blocking_flush(true);
        let _in_flight = crate::disk::InFlight::begin();
        let db = self.db()?;
        // Compaction drops deleted rows that a snapshot at sequence number 0 can still see. With a snapshot open, the first commit
        // gets the number 1.
        let _snapshot =
            (family == family::CURRENT && db.latest_sequence_number() == 0).then(|| db.snapshot());
        let handle = self.family(family)?;
        let ingest = || db.ingest_external_file_cf_opts(handle, &options, files.to_vec());
        self.views
            .during_ingestion(ingest)
            .map_err(Error::database("ingest run files"))?;
        match family {
            family::ID_LISTS => self.find_last_listed_id(),
            _ => Ok(()),
        }
    }

    /// Hard-links the state of this moment into a new directory.
    pub fn checkpoint(&self, dir: &Path) -> Result<(), Error> {
        Checkpoint::new(self.db()?)
            .and_then(|checkpoint| checkpoint.create_checkpoint(dir))
            .map_err(Error::database("take a checkpoint"))
    }

    /// Files in the first level of the family that has most of them; each is one more place to look.
    pub fn first_level_files(&self) -> Result<u64, Error> {
        let mut most = 0;
        for name in family::ALL {
            let files = self
                .db()?
                .property_value_cf(self.family(name)?, "rocksdb.num-files-at-level0")
                .map_err(Error::database("read a property"))?;
            most = most.max(files.and_then(|files| files.parse().ok()).unwrap_or(0));
        }
        Ok(most)
    }

    /// Whether a read view from before this RocksDB sequence number is open.
    pub(crate) fn has_reader_before(&self, sequence: u64) -> Result<bool, Error> {
        let oldest = self
            .db()?
            .property_int_value("rocksdb.oldest-snapshot-sequence")
            .map_err(Error::database("read a property"))?;
        // It is 0 if none is open.
        Ok(oldest.is_some_and(|oldest| (1..sequence).contains(&oldest)))
    }

    pub fn file_count(&self) -> Result<u64, Error> {
        let mut count = 0;
        for name in family::ALL {
            for level in 0.. {
                let files = self.db()?.property_value_cf(
                    self.family(name)?,
                    &format!("rocksdb.num-files-at-level{level}"),
                );
                let Some(files) = files.map_err(Error::database("read a property"))? else {
                    break;
                };
                count += files.parse::<u64>().unwrap_or(0);
            }
        }
        Ok(count)
    }

    /// Merges all files of every family.
    pub fn compact(&self) -> Result<(), Error> {
        for name in family::ALL {
            self.db()?
                .compact_range_cf(self.family(name)?, None::<&[u8]>, None::<&[u8]>);
        }
        Ok(())
    }

    /// Rows in the files of a family, as the files say: ones that a later file replaces count as well.
    pub fn rows(&self, name: &'static str) -> Result<u64, Error> {
        let properties = self
            .db()?
            .property_value_cf(self.family(name)?, "rocksdb.aggregated-table-properties")
            .map_err(Error::database("read a property"))?
            .unwrap_or_default();
        // "# data blocks=17; # entries=4711; ..."
        let entries = properties
            .split(';')
            .find_map(|property| property.trim().strip_prefix("# entries="));
        Ok(entries
            .and_then(|entries| entries.parse().ok())
            .unwrap_or(0))
    }

    /// Bytes on disk of a family.
    pub fn disk_bytes(&self, name: &'static str) -> Result<u64, Error> {
        let bytes = self
            .db()?
            .property_int_value_cf(self.family(name)?, "rocksdb.live-sst-files-size")
            .map_err(Error::database("read a property"))?;
        Ok(bytes.unwrap_or(0))
    }
}

fn closed() -> Error {
    Error::Broken("a closed generation was read".into())
}

/// The families that a directory must have. States of before there were lists of ids lack theirs, and are whole without.
fn families(dir: &Path) -> impl Iterator<Item = &'static str> {
    let found = DB::list_cf(&Options::default(), dir);
    let is_older = found.is_ok_and(|found| !found.iter().any(|name| name == family::ID_LISTS));
    let all = ["default"].into_iter().chain(family::ALL);
    all.filter(move |&name| !(is_older && name == family::ID_LISTS))
}

impl Drop for Database {
    fn drop(&mut self) {
        self.views = DiskViews::default();
        drop(self.db.take());
        if self.doomed.load(Ordering::Acquire)
            && let Err(error) = files::remove_dir(&self.dir)
        {
            tracing::warn!(%error, "cannot remove an old state generation until restart");
        }
    }
}
