//! A sealed window becomes a run. Immutable rows go in first, family by family; then everything mutable and the
//! commit record enter `current` by one manifest edit, the commit point. A crash anywhere before it leaves rows that
//! do not exist (their log index is above the commit record's) and that the replay overwrites with the same bytes,
//! or deletes: see `leftovers`.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use farthing_ledger::{EventBody, Pending, PendingStatus};

use super::super::database::Database;
use super::super::error::{Error, step};
use super::super::id_ranges::IdRanges;
use super::super::recent::queue_place;
use super::super::rows::compact::FinalName;
use super::super::rows::{account_times, commit, current, events, family, merkle};
use super::super::shared::Shared;
use super::super::window::WindowView;
use super::Sealed;
use super::file::{RunFile, ingest, warm};
use super::leftovers::Leftovers;
use super::pace::Pace;
use super::transfers::Finals;
use super::{history, ids, transfers, user_data};

/// Files of families in log order, which never overlap, are cut at this size, so that each is synced soon.
pub(super) const ORDERED_FILE_BYTES: usize = 32 << 20;

/// A place in the expiry queue, as its key, and the id that is there from now on.
type QueueChange = ([u8; 17], Option<u128>);

/// What a run is written from and to.
pub(super) struct Run<'a> {
    pub(super) shared: &'a Shared,
    pub(super) database: Arc<Database>,
    pub(super) sealed: &'a Sealed,
    /// The whole window.
    pub(super) view: WindowView,
    pub(super) pace: Pace<'a>,
    /// Holds are indexed after this sequence; `u64::MAX` below feature level 2.
    pub(super) holds_after: u64,
    /// Whether the feature level allows the dense forms.
    pub(super) is_dense: bool,
    /// Whether it has compact blocks, and so may use the compact form of lists.
    pub(super) is_compact: bool,
    /// Whether they have most of its transfers. Its indexes are then worth compressing at once.
    pub(super) is_mostly_compact: bool,
}

/// Writes and commits a run.
pub(super) fn write(shared: &Shared, sealed: &Sealed) -> Result<(), Error> {
    let published = shared.published();
    let view = sealed.window.view(sealed.window.chunk_count());
    let pace = Pace::new(shared);
    let is_dense = view.chunks().any(|chunk| chunk.is_dense);
    let compact = view.chunks().filter(|chunk| chunk.is_compact);
    let compact_transfers: usize = compact.map(|chunk| chunk.transfer_count()).sum();
    let mut run = Run {
        is_dense,
        is_compact: compact_transfers != 0,
        is_mostly_compact: 2 * compact_transfers > sealed.window.transfer_count(),
        holds_after: super::holds::indexed_after(shared, &published.database, &view)?,
        shared,
        database: Arc::clone(&published.database),
        sealed,
        view,
        pace,
    };
    wait_for_log(&run)?;
    wait_for_compaction(&run)?;
    wait_for_space(&run)?;
    if is_dense {
        run.database.compress_old_files()?;
    }
    let began = Instant::now();
    step("storage.run.begin")?;
    let leftovers = Leftovers::behind(&published.database, sealed.began.clock.sequence)?;
    let finals = transfers::write(&mut run)?;
    step("storage.run.transfers")?;
    let id_ranges = ids::write(&mut run, &published.id_ranges, leftovers.may_exist())?;
    step("storage.run.ids")?;
    run.events()?;
    step("storage.run.events")?;
    history::write(&mut run, leftovers)?;
    step("storage.run.history")?;
    user_data::write(&mut run)?;
    step("storage.run.user_data")?;
    run.account_times()?;
    step("storage.run.account_times")?;
    run.merkle(published.generation)?;
    step("storage.run.merkle")?;
    run.current(&id_ranges, finals)?;
    step("storage.run.committed")?;

    let committed = sealed.end.log_id;
    shared.publish(|published| {
        published
            .windows
            .retain(|(window, _)| window.number > sealed.window.number);
        published.committed = committed;
        published.id_ranges = Arc::new(id_ranges);
    });
    shared.tree.forget(sealed.end.clock.sequence);
    let counters = &shared.counters;
    counters.runs.fetch_add(1, Ordering::Relaxed);
    counters
        .run_us
        .fetch_add(began.elapsed().as_micros() as u64, Ordering::Relaxed);
    counters
        .run_bytes
        .fetch_add(run.pace.bytes(), Ordering::Relaxed);
    Ok(())
}

/// State is never ahead of the node's own log.
fn wait_for_log(run: &Run<'_>) -> Result<(), Error> {
    while !run
        .shared
        .durable
        .wait_durable(run.sealed.end.index(), Duration::from_millis(50))
    {
        run.pace.check()?;
    }
    Ok(())
}

/// Compaction shall keep up: every file of the first level is one more place to look for a row. In a state that was installed it
/// begins half way, when the node had time to catch up.
fn wait_for_compaction(run: &Run<'_>) -> Result<(), Error> {
    let files_max = run.shared.config.first_level_files_max;
    loop {
        let files = run.database.first_level_files()?;
        if files >= files_max / 2 && !run.database.is_merging() {
            // It writes at once, and RocksDB must never meet a full disk.
            wait_for_space(run)?;
            run.database.begin_merging()?;
        }
        if files < files_max {
            return Ok(());
        }
        run.pace.check()?;
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// The disk shall hold the run, and what a compaction makes of it, before anything is written.
fn wait_for_space(run: &Run<'_>) -> Result<(), Error> {
    let needed = run.shared.config.free_bytes_min + 3 * run.sealed.window.memory_bytes() as u64;
    let waiting = &run.shared.counters.waiting_for_space;
    while run.shared.free_bytes()? < needed {
        if !waiting.swap(true, Ordering::Relaxed) {
            tracing::error!(
                needed,
                "the disk is nearly full: flushes and apply are stalled"
            );
        }
        run.pace.check()?;
        std::thread::sleep(Duration::from_millis(100));
    }
    waiting.store(false, Ordering::Relaxed);
    Ok(())
}

impl Run<'_> {
    /// Where the files of a family are written.
    pub(super) fn path(&self, family: &'static str) -> impl Fn(usize) -> PathBuf + use<> {
        let dir = self.shared.layout.runs();
        let number = self.sealed.window.number;
        move |part| dir.join(format!("{number:08}-{family}-{part}.sst"))
    }

    fn events(&mut self) -> Result<(), Error> {
        let options = self.shared.resources.family(family::EVENTS);
        let mut file = RunFile::new(&options, ORDERED_FILE_BYTES, self.path(family::EVENTS));
        for (sequence, value) in self.view.chunks().flat_map(|chunk| chunk.events()) {
            file.put(&sequence.to_be_bytes(), value, &mut self.pace)?;
        }
        let files = file.finish()?;
        step("storage.run.events.written")?;
        ingest(&self.database, family::EVENTS, &files)
    }

    fn account_times(&mut self) -> Result<(), Error> {
        let options = self.shared.resources.family(family::ACCOUNT_TIMES);
        let mut file = RunFile::new(
            &options,
            ORDERED_FILE_BYTES,
            self.path(family::ACCOUNT_TIMES),
        );
        for chunk in self.view.chunks() {
            for (sequence, value) in chunk
                .events()
                .filter(|(_, value)| !events::is_record(value))
            {
                let event = events::read_value(sequence, value);
                let event = event.ok_or_else(|| {
                    Error::Broken(format!("event {sequence} cannot be read back"))
                })?;
                if let EventBody::AccountCreated(account) = event.body {
                    let value = account_times::value(chunk.log_index, account.id.0, sequence);
                    file.put(&account.timestamp.to_be_bytes(), &value, &mut self.pace)?;
                }
            }
        }
        let files = file.finish()?;
        step("storage.run.account_times.written")?;
        ingest(&self.database, family::ACCOUNT_TIMES, &files)
    }

    /// What is complete of the tree, which may have to catch up first.
    fn merkle(&mut self, generation: u32) -> Result<(), Error> {
        let last = self.sealed.end.clock.sequence;
        let go_on = || self.pace.check();
        let complete = self.shared.tree.complete(generation, last, go_on)?;
        let options = self.shared.resources.family(family::MERKLE);
        let mut file = RunFile::new(&options, usize::MAX, self.path(family::MERKLE));
        for subtree in complete {
            let key = merkle::key(subtree.level, subtree.index);
            let value = merkle::value(subtree.log_index, &subtree.hash);
            file.put(&key, &value, &mut self.pace)?;
        }
        let files = file.finish()?;
        step("storage.run.merkle.written")?;
        ingest(&self.database, family::MERKLE, &files)
    }

    /// Every mutable row and the commit record, in one file and one manifest edit.
    fn current(&mut self, id_ranges: &IdRanges, finals: Finals) -> Result<(), Error> {
        let is_final =
            |key: &[u8]| FinalName::of(key).is_some_and(|row| finals.names.contains(&row));
        let mut rows = self.view.rows(|key| !is_final(key));
        let start = |tag| rows.partition_point(|(key, _)| key.first() < Some(&tag));
        let mut holds = finals.older_holds;
        for (_, value) in &rows[start(current::TAG_PENDING)..start(current::TAG_PENDING + 1)] {
            let broken = || Error::Broken("a pending row cannot be read back".into());
            holds.push(current::read_pending(value).ok_or_else(broken)?);
        }
        let (queue, holds) = (self.queue(&holds), super::holds::changes(self, &holds));
        if !finals.older_keys.is_empty() {
            // No row is empty, so that stands for a deletion.
            rows.extend(finals.older_keys.iter().map(|key| (&key[..], &[][..])));
            rows.sort_by_key(|&(key, _)| key);
        }
        let put =
            |file: &mut RunFile<'_>, key: &[u8], value: &[u8], pace: &mut Pace<'_>| match value {
                [] => file.delete(key, pace),
                _ => file.put(key, value, pace),
            };
        let mut catalog = super::catalog::Additions::default();
        for (sequence, value) in self.view.chunks().flat_map(|chunk| chunk.events()) {
            catalog.add(sequence, value)?;
        }
        let commit = commit::to_bytes(&self.sealed.end)?;
        let options = self.shared.resources.family(family::CURRENT);
        let mut file = RunFile::new(&options, usize::MAX, self.path(family::CURRENT));
        let pace = &mut self.pace;
        file.put(&[current::TAG_COMMIT], &commit, pace)?;
        file.put(&[current::TAG_ID_RANGES], &id_ranges.to_bytes(), pace)?;
        file.put(
            &[current::TAG_CATALOG_END],
            &self.sealed.end.clock.sequence.to_le_bytes(),
            pace,
        )?;
        let queue_at = rows.partition_point(|(key, _)| key.first() < Some(&current::TAG_DUE));
        for group in rows[..queue_at].chunks(64) {
            // In key order the rows are scattered in memory. Loading a group first overlaps the cache misses.
            for (key, value) in group {
                std::hint::black_box((key.first().copied(), value.last().copied()));
            }
            for (key, value) in group {
                put(&mut file, key, value, pace)?;
            }
        }
        for (key, id) in queue {
            match id {
                Some(id) => file.put(&key, &id.to_le_bytes(), pace)?,
                None => file.delete(&key, pace)?,
            }
        }
        for (key, value) in &rows[queue_at..] {
            put(&mut file, key, value, pace)?;
        }
        for (key, id) in holds {
            match id {
                Some(id) => file.put(&key, &id.to_le_bytes(), pace)?,
                None => file.delete(&key, pace)?,
            }
        }
        catalog.write(&mut file, pace)?;
        let files = file.finish()?;
        step("storage.run.current.written")?;
        warm(&files, pace)?;
        pace.check()?;
        ingest(&self.database, family::CURRENT, &files)
    }

    /// What the run changes in the expiry queue, by place: ids that enter it, and places that leave it.
    fn queue(&self, holds: &[Pending]) -> Vec<QueueChange> {
        let mut queue = vec![];
        for pending in holds {
            let Some((expires_at, timestamp)) = queue_place(pending) else {
                continue;
            };
            let key = current::due_key(expires_at, timestamp);
            if pending.status == PendingStatus::Pending {
                queue.push((key, Some(pending.transfer.id.0)));
            } else if pending.sequence <= self.sealed.began.clock.sequence {
                // Younger ones never were on disk.
                queue.push((key, None));
            }
        }
        queue.sort_unstable_by_key(|&(key, _)| key);
        queue
    }
}
