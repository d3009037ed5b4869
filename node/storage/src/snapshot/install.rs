//! A received snapshot becomes the state.
//!
//! First it is opened where it lies and must be the state its manifest speaks of; until then nothing is given up.
//! Then the run writer is stopped, the windows are dropped, the directory becomes the next generation, and a synced
//! rename of `CURRENT` switches to it. Killed before the rename, the old state starts; after it, the new one.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use super::incoming::Incoming;
use super::{checkpoint, held};
use crate::config::Config;
use crate::database::Database;
use crate::digest::Digest;
use crate::error::{Error, step};
use crate::families::Resources;
use crate::files;
use crate::generation::Layout;
use crate::reader::Reader;
use crate::run::Job;
use crate::shared::{Published, Shared};
use crate::types::manifest::Manifest;
use crate::window::KeyHash;
use crate::{AppliedState, load, uncached, verify};

/// Bytes of rows after which a check lets the system forget what it has read.
const CACHED_BYTES_MAX: u64 = 64 << 20;

/// Replaces the running state. Apply thread only.
pub fn install(
    shared: &Shared,
    incoming: &Path,
    manifest: &Manifest,
) -> Result<AppliedState, Error> {
    // Clients are served by half of the CPUs, and this node serves none until it has caught up.
    let threads = 2 * shared.config.read_threads;
    let checked = check(
        &shared.config,
        &shared.resources,
        incoming,
        manifest,
        threads,
    );
    // Its files are now either the state's own or corrupt.
    held::unmark(incoming)?;
    checked?;
    step("storage.install.checked")?;
    // From here on the windows are given up: without the new state there is none to go on with.
    let replaced = replace(shared, incoming, manifest);
    if let Err(error) = &replaced {
        shared.fail(error);
    }
    replaced
}

fn replace(shared: &Shared, incoming: &Path, manifest: &Manifest) -> Result<AppliedState, Error> {
    stop_runs(shared)?;
    step("storage.install.runs_stopped")?;
    let old = shared.published();
    let generation = adopt(&shared.layout, old.generation, incoming)?;
    // The node has to catch up now, and others on its machine work: merging comes later.
    let dir = shared.layout.generation(generation);
    let database = Arc::new(Database::open_unmerged(&dir, &shared.resources)?);
    let new = load(database, generation)?;
    let applied = new.applied.clone();
    crate::run::catalog::catch_up(shared, &new.database, applied.clock.sequence)?;
    shared.abort_compaction();
    shared.publish(|published| *published = new);
    old.database.doom();
    step("storage.install.published")?;

    // Whoever asks for the current snapshot from here on shall get this one.
    let dir = shared.layout.snapshots().join("building-installed");
    files::remove_dir(&dir)?;
    shared.published().database.checkpoint(&dir)?;
    checkpoint::finish(shared, &dir, &applied, &manifest.files)?;
    Ok(applied)
}

/// Opens a received snapshot where it lies and compares it with its manifest.
fn check(
    config: &Config,
    resources: &Resources,
    incoming: &Path,
    manifest: &Manifest,
    threads: usize,
) -> Result<(), Error> {
    if manifest.cluster_id != config.cluster_id {
        return Err(Error::Snapshot("it belongs to another cluster".into()));
    }
    // To read only: what RocksDB would begin to merge here would have to be read and written again.
    let database = Arc::new(Database::open_to_read(incoming, resources)?);
    let published = load(database, manifest.generation)?;
    if !manifest.describes(&published.applied) {
        return Err(Error::Snapshot(
            "its commit record does not match its manifest".into(),
        ));
    }
    if config.verify_snapshots && recomputed(published, incoming, threads)? != manifest.digest {
        return Err(Error::Snapshot(
            "its rows do not match the digest of its manifest".into(),
        ));
    }
    Ok(())
}

/// The digest of all rows.
fn recomputed(published: Published, dir: &Path, threads: usize) -> Result<Digest, Error> {
    // Each eviction opens every file.
    let cached_max = CACHED_BYTES_MAX.max(published.database.file_count()? << 20);
    let reader = Reader::of(Arc::new(published), KeyHash::random())?;
    let read = AtomicU64::new(0);
    verify::digest_in_parallel(&reader, threads, &|bytes| {
        let before = read.fetch_add(bytes, Ordering::Relaxed);
        if before / cached_max != (before + bytes) / cached_max {
            uncached::forget_all(dir);
        }
    })
}

/// Makes a checked directory the generation in use and returns its number.
fn adopt(layout: &Layout, current: u32, incoming: &Path) -> Result<u32, Error> {
    let next = current
        .checked_add(1)
        .ok_or_else(|| Error::Broken("generation numbers are exhausted".into()))?;
    let target = layout.generation(next);
    files::remove_dir(&target)?;
    files::rename(incoming, &target)?;
    step("storage.install.moved")?;
    layout.switch_to(next)?;
    Ok(next)
}

/// Forgets what the run writer was to do and waits until it does nothing.
fn stop_runs(shared: &Shared) -> Result<(), Error> {
    shared.cancel();
    shared.wait(|queue| {
        for job in queue.jobs.drain(..) {
            match job {
                Job::Run(_) => queue.unwritten -= 1,
                Job::Checkpoint(ticket) => ticket.cancel("a snapshot was installed meanwhile"),
            }
        }
        !queue.busy
    })
}

/// Repairs a state that cannot be opened: before consensus starts, a peer's snapshot takes its place. The log and
/// the vote are not touched; the caller replays the log from the snapshot on, or resets it to the snapshot first.
pub struct Repair {
    config: Config,
    layout: Layout,
    generation: u32,
}

impl Repair {
    /// Looks at the directories only, not at the state. No storage may be open in them.
    ///
    /// # Errors
    /// When the disk refuses or it is unclear which generation is in use.
    pub fn open(config: Config) -> Result<Self, Error> {
        let (layout, generation, _) = Layout::open(&config.dir)?;
        Ok(Self {
            config,
            layout,
            generation,
        })
    }

    /// Begins to receive a snapshot.
    ///
    /// # Errors
    /// When it is of another cluster or the disk refuses.
    pub fn receive(&self, manifest: Manifest) -> Result<Incoming, Error> {
        Incoming::create(&self.layout.incoming(), self.config.cluster_id, manifest)
    }

    /// Takes the files of a snapshot that lie in a directory of this machine, checks them, and says where they are now.
    /// Sorted files are linked where that can be done: they never change.
    ///
    /// # Errors
    /// When it is of another cluster, a file is not what the manifest says, or the disk refuses.
    pub fn take(&self, from: &Path, manifest: Manifest) -> Result<(PathBuf, Manifest), Error> {
        let mut incoming = self.receive(manifest)?;
        while let Some((position, _)) = incoming.next() {
            incoming.take(position, from)?;
        }
        incoming.finish()
    }

    /// Checks what [`Incoming::finish`] returned and puts it in the place of the state.
    ///
    /// # Errors
    /// When it is not what its manifest says, or the disk refuses. The old state is untouched then.
    pub fn install(self, incoming: PathBuf, manifest: &Manifest) -> Result<(), Error> {
        let resources = Resources::new(&self.config)?;
        let threads = farthing_support::machine::cpus();
        check(&self.config, &resources, &incoming, manifest, threads)?;
        adopt(&self.layout, self.generation, &incoming)?;
        files::remove_dir(&self.layout.generation(self.generation))
    }
}
