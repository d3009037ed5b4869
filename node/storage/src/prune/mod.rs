//! The pruner: one thread that deletes history once the log says that a verified archive has it.
//!
//! It works in steps of whole log entries. A step replays its changes as `verify` does, and deletes nothing if one is wrong. `plan`
//! then decides what stays, and one file in `current` commits that together with the new boundary. Readers ignore what the other
//! families still have below it, and `sweep` deletes that. Deletions are ingested like any rows, so older readers keep their view.

mod expired;
mod plan;
mod sweep;
mod units;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use farthing_ledger::archive::{SETTING_ARCHIVED, Seal};
use rocksdb::{BottommostLevelCompaction, CompactOptions};

use super::database::Database;
use super::error::{Error, step};
use super::files;
use super::mutex::lock;
use super::reader::{Change, Reader};
use super::rows::{current, family, merkle};
use super::run::file::{RunFile, ingest};
use super::run::pace::Pace;
use super::shared::Shared;

pub(super) use self::sweep::moved;

pub(super) const THREAD: &str = "pruner";
const POLL: Duration = Duration::from_millis(if cfg!(test) { 5 } else { 500 });
const RETRY: Duration = Duration::from_secs(60);
/// A step holds this part of a run's transfers in memory.
const RUN_PARTS: usize = 8;

/// Exists in the node's directory while deleted rows may remain in files that have not been compacted.
const COMPACTION_DUE_FILE: &str = "compaction-due";
/// The families whose deleted rows are spread over all their keys.
const INDEXES: [&str; 5] = [
    family::CURRENT,
    family::HISTORY,
    family::BY_USER_DATA_128,
    family::BY_USER_DATA_64,
    family::BY_USER_DATA_32,
];

/// Rows of one family by key. `None` deletes.
type Edits = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// Starts the thread. It ends when storage stops.
pub(super) fn start(shared: Arc<Shared>) -> Result<JoinHandle<()>, Error> {
    let dir = shared.config.dir.clone();
    let thread = std::thread::Builder::new().name(THREAD.into());
    thread
        .spawn(move || work(&shared))
        .map_err(|error| Error::io("start a thread for", &dir, error))
}

fn work(shared: &Shared) {
    let _ = rustix::process::nice(10);
    let (mut seen, mut swept, mut retry_at) = (None, None, Instant::now());
    let mut uncompacted = Vec::new();
    while !shared.is_stopping() {
        let state = {
            let published = shared.published();
            Some((published.generation, published.committed))
        };
        if state != seen && Instant::now() >= retry_at {
            let generation = state.map(|(generation, _)| generation);
            let mut pruner = Pruner {
                shared,
                pace: Pace::new(shared),
                uncompacted: &mut uncompacted,
            };
            match pruner.catch_up(swept != generation) {
                Ok(()) => {
                    (seen, swept) = (state, generation);
                    lock(&shared.pruning).failure = None;
                }
                Err(Error::Cancelled(_)) => swept = None,
                Err(error @ Error::Failpoint(_)) => return shared.fail(&error),
                // The disk only grows as it would without an archive, so the node keeps serving.
                Err(error) => {
                    tracing::error!(%error, "cannot prune archived history");
                    shared.damage.note(&error);
                    lock(&shared.pruning).failure = Some(error.to_string());
                    (swept, retry_at) = (None, Instant::now() + RETRY);
                }
            }
        }
        std::thread::park_timeout(POLL);
    }
}

/// A setting as of the last flush. After a crash the entries since then are applied again, and must find the rows that they found before.
fn flushed_setting(reader: &Reader, setting: u32) -> Result<Option<u64>, Error> {
    let row = reader
        .multi_get(
            family::CURRENT,
            &[current::number_key(current::TAG_SETTING, setting)],
        )?
        .pop()
        .flatten();
    row.map(|row| {
        current::read_setting(&row).ok_or_else(|| Error::damaged("setting", "malformed row"))
    })
    .transpose()
}

fn changes(reader: &Reader, after: u64, last: u64) -> Result<Vec<Change>, Error> {
    let changes = reader.stored_changes(after + 1)?;
    changes
        .take_while(|change| !change.as_ref().is_ok_and(|change| change.sequence() > last))
        .collect()
}

struct Pruner<'a> {
    shared: &'a Shared,
    pace: Pace<'a>,
    /// Those of [`INDEXES`] that an earlier attempt had no space to compact.
    uncompacted: &'a mut Vec<&'static str>,
}

impl Pruner<'_> {
    /// Prunes everything that is archived. `may_be_unswept` if the last step may have been interrupted.
    fn catch_up(&mut self, may_be_unswept: bool) -> Result<(), Error> {
        let reader = Reader::new(self.shared)?;
        let (database, pruned) = (reader.database_shared(), reader.pruned().clone());
        let due_file = self.shared.config.dir.join(COMPACTION_DUE_FILE);
        // After a restart or an error, it is unknown which families were compacted.
        let was_interrupted = self.uncompacted.is_empty() && due_file.exists();
        let mut has_deleted = was_interrupted;
        if may_be_unswept && pruned.sequence() != 0 {
            let left = changes(&reader, pruned.previous, pruned.sequence())?;
            let has_blocks = left
                .iter()
                .any(|change| matches!(change, Change::Transfer(_)));
            self.sweep(
                &reader,
                &left,
                pruned.previous,
                pruned.sequence(),
                has_blocks,
            )?;
            has_deleted |= has_blocks;
        }
        drop(reader);
        let mut last = pruned.sequence();
        let mut deleted_at = database.db()?.latest_sequence_number();
        let (mut may_have_expired, mut has_deleted_ids) = (may_be_unswept, was_interrupted);
        loop {
            if let Some(reached) = self.step(&due_file)? {
                (last, has_deleted, may_have_expired) = (reached, true, true);
                deleted_at = database.db()?.latest_sequence_number();
            } else if std::mem::take(&mut may_have_expired) {
                if self.forget_expired_keys()? {
                    (has_deleted, has_deleted_ids) = (true, true);
                    deleted_at = database.db()?.latest_sequence_number();
                }
            } else if has_deleted && database.has_reader_before(deleted_at)? {
                // Compaction would keep the rows that it sees, and nothing would rewrite that file again.
                self.check()?;
                std::thread::park_timeout(POLL);
            } else {
                break;
            }
        }
        if last == 0 || !(has_deleted || may_be_unswept) {
            return Ok(());
        }
        step("storage.prune.swept")?;
        self.compact(&database, family::TRANSFERS, Some([0, last]))?;
        if has_deleted {
            let first = if was_interrupted { 0 } else { pruned.previous };
            self.compact(&database, family::EVENTS, Some([first, last]))?;
            has_deleted_ids |= self.uncompacted.contains(&family::IDS);
            *self.uncompacted = INDEXES.to_vec();
            self.uncompacted
                .extend(has_deleted_ids.then_some(family::IDS));
        }
        if self.uncompacted.is_empty() {
            return Ok(());
        }
        let due_count = self.uncompacted.len();
        for name in std::mem::take(self.uncompacted) {
            match self.shared.free_bytes()? < self.compaction_bytes(&database, name)? {
                true => self.uncompacted.push(name),
                false => self.compact(&database, name, None)?,
            }
        }
        // The next snapshot releases the old files, which may be the space that the other families need.
        lock(&self.shared.pruning).has_freed |= has_deleted || self.uncompacted.len() < due_count;
        if let Some(name) = self.uncompacted.first() {
            let needed = self.compaction_bytes(&database, name)?;
            let why = format!("freeing the deleted rows of {name} needs {needed} free bytes");
            let full = std::io::Error::new(std::io::ErrorKind::StorageFull, why);
            return Err(Error::io("compact", &self.shared.config.dir, full));
        }
        // If it stays, the next start compacts once more.
        let _ = std::fs::remove_file(&due_file);
        tracing::info!(sequence = last, "pruned archived history");
        Ok(())
    }

    /// The free space that compacting a whole family needs, because it writes a copy.
    fn compaction_bytes(&self, database: &Database, name: &'static str) -> Result<u64, Error> {
        let config = &self.shared.config;
        Ok(database.disk_bytes(name)? + config.free_bytes_min + 4 * config.run_bytes_max as u64)
    }

    /// Returns the new boundary; `None` if there is nothing to prune.
    fn step(&mut self, due_file: &Path) -> Result<Option<u64>, Error> {
        let reader = Reader::new(self.shared)?;
        let (after, archived) = (
            reader.pruned_sequence(),
            flushed_setting(&reader, SETTING_ARCHIVED)?.unwrap_or(0),
        );
        // The right edge of the Merkle tree needs the changes after the last stored subtree.
        if archived <= after
            || archived.next_multiple_of(1 << merkle::LEVELS_APART) > reader.committed_sequence()
        {
            return Ok(None);
        }
        let (mut length, mut last) = (
            (self.shared.config.run_transfers_max / RUN_PARTS).max(1) as u64,
            after,
        );
        while last == after {
            last = reader.entry_start((after + length).min(archived) + 1)? - 1;
            if last == after && after + length >= archived {
                return Ok(None);
            }
            length *= 2;
        }
        let changes = changes(&reader, after, last)?;
        let seal = Seal::read(|setting| flushed_setting(&reader, setting))?;
        let edits = plan::plan(&reader, &changes, seal, &mut |_| self.pace.check())?;
        if !due_file.exists() {
            files::replace(due_file, &[])?;
        }
        step("storage.prune.planned")?;
        self.write(reader.database(), family::CURRENT, &edits)?;
        drop(edits);
        step("storage.prune.committed")?;
        self.sweep(&reader, &changes, after, last, true)?;
        Ok(Some(last))
    }

    /// Deletes the rows of these changes, which follow `after` and end at `last`. The changes go last, so that it can be repeated.
    fn sweep(
        &mut self,
        reader: &Reader,
        changes: &[Change],
        after: u64,
        last: u64,
        has_blocks: bool,
    ) -> Result<(), Error> {
        let database = reader.database();
        self.write(
            database,
            family::HISTORY,
            &sweep::histories(reader, changes, after, last)?,
        )?;
        step("storage.prune.history")?;
        for (name, edits) in sweep::lists(changes) {
            self.write(database, name, &edits)?;
        }
        step("storage.prune.user_data")?;
        self.write(
            database,
            family::EVENTS,
            &sweep::events(reader, after, last)?,
        )?;
        step("storage.prune.events")?;
        if has_blocks {
            let rest = sweep::rest_of_block(reader, last)?;
            self.ingest(database, family::TRANSFERS, |file, pace| {
                file.delete_range(&(after + 1).to_be_bytes(), &(last + 1).to_be_bytes(), pace)?;
                rest.map_or(Ok(()), |(key, value)| file.put(&key, &value, pace))
            })?;
        }
        Ok(())
    }

    fn write(
        &mut self,
        database: &Database,
        name: &'static str,
        edits: &Edits,
    ) -> Result<(), Error> {
        if edits.is_empty() {
            return Ok(());
        }
        self.ingest(database, name, |file, pace| {
            edits.iter().try_for_each(|(key, value)| match value {
                Some(value) => file.put(key, value, pace),
                None => file.delete(key, pace),
            })
        })
    }

    fn ingest(
        &mut self,
        database: &Database,
        name: &'static str,
        fill: impl FnOnce(&mut RunFile<'_>, &mut Pace<'_>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let (shared, config) = (self.shared, &self.shared.config);
        if !database.is_merging() {
            database.begin_merging()?;
        }
        // Runs wait for compaction at `first_level_files_max`, and for space above `free_bytes_min`. Pruning must not cause the first,
        // and must go on during the second.
        while database.first_level_files()? > (config.first_level_files_max / 2).max(FILES_AT_REST)
            || shared.free_bytes()? < config.free_bytes_min
        {
            self.check()?;
            std::thread::park_timeout(POLL);
        }
        self.check()?;
        let options = shared.resources.family(name);
        let mut file = RunFile::new(&options, usize::MAX, |_| {
            shared.layout.runs().join(format!("prune-{name}.sst"))
        });
        fill(&mut file, &mut self.pace)?;
        ingest(database, name, &file.finish()?)
    }

    fn check(&self) -> Result<(), Error> {
        match self.shared.is_stopping() {
            true => Err(Error::Cancelled("storage is shutting down")),
            false => self.pace.check(),
        }
    }

    /// Frees the space of deleted rows in a range of sequences, or in a whole family.
    fn compact(
        &self,
        database: &Arc<Database>,
        name: &'static str,
        sequences: Option<[u64; 2]>,
    ) -> Result<(), Error> {
        let mut options = CompactOptions::default();
        options.set_exclusive_manual_compaction(false);
        if sequences.is_some() {
            // An automatic compaction during a step keeps the rows that the step's own reader can see, and moves them to the last level.
            options.set_bottommost_level_compaction(BottommostLevelCompaction::ForceOptimized);
        }
        let [from, to] = [0, 1].map(|end| sequences.map(|sequences| sequences[end].to_be_bytes()));
        let (db, handle) = (database.db()?, database.family(name)?);
        lock(&self.shared.pruning).compacting = Some(Arc::clone(database));
        let checked = self
            .check()
            .map(|()| db.compact_range_cf_opt(handle, from, to, &options));
        lock(&self.shared.pruning).compacting = None;
        checked
    }
}

/// The most first-level files that a family can have before RocksDB compacts it.
pub(super) const FILES_AT_REST: u64 = 10;
