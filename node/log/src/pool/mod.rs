//! Segments ready for use: zero-filled ahead of need by a thread of their own, and taken back when purged.
//!
//! A recycled segment keeps its old bytes. They do no harm, because every record names the use of the segment it
//! belongs to; and overwriting blocks that were written before leaves the file's metadata alone, so that a sync costs
//! one write to the medium and not a commit of the file system's journal.
//!
//! The same thread takes what is synced out of the system's cache, a little at a time. Readers find the newest entries in the log's
//! own memory; a second copy would push out the state, and hide from a scrub what the medium holds.

mod spares;

use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::disk::{Disk, DiskFile, OpenMode};

use super::OpenError;
use super::segment::SegmentFile;

/// How long a reader may keep a purged segment before it is looked at again.
const RETRY_READER: Duration = Duration::from_millis(100);
/// How long after a failure, usually a full disk, the next attempt to fill a segment is made.
const RETRY_FILL: Duration = Duration::from_secs(1);
/// Recycled segments kept above the configured number before files are removed instead.
const SPARES_EXTRA: usize = 2;

/// A segment file that is in no use.
pub(super) struct Spare {
    pub(super) path: PathBuf,
    pub(super) file: Arc<dyn DiskFile>,
    /// Whether it may hold old records.
    is_used: bool,
}

/// The stages of deleting every file that holds old records.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Erasure {
    /// Purged segments are recycled.
    Idle,
    /// Used spares are being replaced.
    Replacing,
    /// Every spare is zero-filled.
    Ready,
    /// The segments below this number are deleted when they are purged.
    Below(u64),
}

pub(super) struct Pool {
    disk: Arc<dyn Disk>,
    log_dir: PathBuf,
    pool_dir: PathBuf,
    segment_bytes: u64,
    target: usize,
    state: Mutex<PoolState>,
    changed: Condvar,
}

/// What one round of the pool's work came to.
pub(super) enum Round {
    Worked,
    FillFailed,
    Nothing,
}

struct PoolState {
    spares: Vec<Spare>,
    /// Purged segments, oldest first. They leave in this order: a hole between segments would be damage.
    retired: VecDeque<Arc<SegmentFile>>,
    /// A segment, and the end of what the system may forget of it.
    synced: Option<(Arc<dyn DiskFile>, u64)>,
    filling: bool,
    /// The log waits for the one that is being filled.
    hurried: bool,
    failure: Option<String>,
    next_name: u64,
    erasure: Erasure,
    closing: bool,
}

impl Pool {
    pub(super) fn dir(log_dir: &Path) -> PathBuf {
        log_dir.join("pool")
    }

    /// Takes over the spares that an earlier process left, and removes what cannot be used.
    pub(super) fn open(
        disk: Arc<dyn Disk>,
        log_dir: &Path,
        segment_bytes: u32,
        target: usize,
    ) -> Result<Self, OpenError> {
        let pool_dir = Self::dir(log_dir);
        let segment_bytes = u64::from(segment_bytes);
        let mut spares = Vec::new();
        let mut next_name = 0;
        for name in disk
            .list(&pool_dir)
            .map_err(OpenError::io("list", &pool_dir))?
        {
            let path = pool_dir.join(&name);
            let number = name
                .strip_suffix(".spare")
                .and_then(|digits| u64::from_str_radix(digits, 16).ok());
            next_name = next_name.max(number.map_or(0, |number| number.saturating_add(1)));
            let file = disk
                .open(&path, OpenMode::Existing)
                .map_err(OpenError::io("open", &path))?;
            let bytes = file
                .length()
                .map_err(OpenError::io("read the length of", &path))?;
            if number.is_some() && bytes == segment_bytes && spares.len() < target + SPARES_EXTRA {
                spares.push(Spare {
                    path,
                    file,
                    is_used: true,
                });
            } else if number.is_some() || name.ends_with(".tmp") {
                disk.remove(&path).map_err(OpenError::io("remove", &path))?;
            }
        }
        let state = PoolState {
            spares,
            retired: VecDeque::new(),
            synced: None,
            filling: false,
            hurried: false,
            failure: None,
            next_name,
            erasure: Erasure::Idle,
            closing: false,
        };
        Ok(Self {
            disk,
            log_dir: log_dir.to_path_buf(),
            pool_dir,
            segment_bytes,
            target,
            state: Mutex::new(state),
            changed: Condvar::new(),
        })
    }

    fn lock(&self) -> MutexGuard<'_, PoolState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A spare; filled now if none is ready.
    pub(super) fn take(&self) -> io::Result<Spare> {
        let mut state = self.lock();
        loop {
            if let Some(spare) = state.spares.pop() {
                state.hurried = false;
                self.changed.notify_all();
                return Ok(spare);
            }
            if !state.filling {
                break;
            }
            state.hurried = true;
            self.changed.notify_all();
            state = self
                .changed
                .wait(state)
                .unwrap_or_else(PoisonError::into_inner);
        }
        let name = state.begin_filling();
        drop(state);
        let filled = self.fill(name, false);
        let mut state = self.lock();
        state.hurried = false;
        state.end_filling(filled.as_ref().err());
        self.changed.notify_all();
        filled
    }

    /// Takes back purged segments, oldest first.
    pub(super) fn retire(&self, segments: Vec<Arc<SegmentFile>>) {
        if !segments.is_empty() {
            self.lock().retired.extend(segments);
            self.changed.notify_all();
        }
    }

    /// Starts replacing the used spares. True once that is done and a spare is ready.
    pub(super) fn replace_used_spares(&self) -> bool {
        let mut state = self.lock();
        if state.erasure != Erasure::Ready {
            state.erasure = Erasure::Replacing;
            self.changed.notify_all();
        }
        state.erasure == Erasure::Ready && !state.spares.is_empty()
    }

    /// Resumes recycling with this segment.
    pub(super) fn recycle_from(&self, number: u64) {
        self.lock().erasure = Erasure::Below(number);
    }

    pub(super) fn is_erased(&self) -> bool {
        self.lock().erasure == Erasure::Idle
    }

    /// Has the system forget a segment up to `end`. Not on the log's thread: the system may wait for other processors meanwhile.
    pub(super) fn forget(&self, segment: &SegmentFile, end: u64) {
        self.lock().synced = Some((Arc::clone(&segment.file), end));
        self.changed.notify_all();
    }

    fn forget_now(&self) {
        let synced = self.lock().synced.take();
        if let Some((file, end)) = synced {
            file.forget_before(end);
        }
    }

    /// Bytes of spare and retired segments, number of spares, and why the last fill failed.
    pub(super) fn figures(&self) -> (u64, u64, Option<String>) {
        let state = self.lock();
        let retired: u64 = state.retired.iter().map(|segment| segment.bytes).sum();
        let spares = state.spares.len() as u64;
        (
            retired + spares * self.segment_bytes,
            spares,
            state.failure.clone(),
        )
    }

    pub(super) fn close(&self) {
        self.lock().closing = true;
        self.changed.notify_all();
    }

    /// The pool's thread: recycles, then fills, then waits. Ends when closed, or with an error that leaves unknown
    /// which names are durable.
    pub(super) fn run(&self) -> io::Result<()> {
        loop {
            self.forget_now();
            let after = self.round(true)?;
            let state = self.lock();
            match after {
                _ if state.closing => return Ok(()),
                Round::FillFailed => {
                    let is_idle = |state: &mut PoolState| !state.closing && !state.can_recycle();
                    drop(self.changed.wait_timeout_while(state, RETRY_FILL, is_idle));
                }
                // What was retired or taken since the round is for the next one, at once.
                _ if state.synced.is_some() || state.has_work(self.target) => {}
                _ if state.retired.is_empty() => drop(self.changed.wait(state)),
                _ => drop(self.changed.wait_timeout(state, RETRY_READER)),
            }
        }
    }

    /// Recycles one segment or fills one, if there is one to recycle or to fill; the latter at leisure or at once.
    pub(super) fn round(&self, at_leisure: bool) -> io::Result<Round> {
        let mut state = self.lock();
        // Nobody but readers can hold a retired segment, and they only let go.
        if let Some(segment) = state
            .retired
            .pop_front_if(|segment| Arc::strong_count(segment) == 1)
        {
            let room =
                state.erasure == Erasure::Idle && state.spares.len() < self.target + SPARES_EXTRA;
            let name = state.take_name();
            drop(state);
            let recycled = self.recycle(&segment, name, room)?;
            let mut state = self.lock();
            state.spares.extend(recycled);
            if state.erasure == Erasure::Below(segment.number + 1) {
                state.erasure = Erasure::Idle;
            }
        } else if state.spares.len() < self.target && !state.filling {
            let name = state.begin_filling();
            drop(state);
            let filled = self.fill(name, at_leisure);
            let mut state = self.lock();
            state.end_filling(filled.as_ref().err());
            self.changed.notify_all();
            match filled {
                Ok(spare) => state.spares.push(spare),
                Err(_) => return Ok(Round::FillFailed),
            }
        } else if state.erasure == Erasure::Replacing {
            // One at a time, so that the next round fills its replacement first.
            match state.spares.iter().position(|spare| spare.is_used) {
                Some(position) => {
                    let spare = state.spares.remove(position);
                    drop(state);
                    self.disk.remove(&spare.path)?;
                    self.disk.sync_dir(&self.pool_dir)?;
                }
                None => state.erasure = Erasure::Ready,
            }
        } else {
            return Ok(Round::Nothing);
        }
        self.changed.notify_all();
        Ok(Round::Worked)
    }
}

impl PoolState {
    fn can_recycle(&self) -> bool {
        let retired = self.retired.front();
        retired.is_some_and(|segment| Arc::strong_count(segment) == 1)
    }

    fn has_work(&self, target: usize) -> bool {
        self.can_recycle()
            || self.erasure == Erasure::Replacing
            || (self.spares.len() < target && !self.filling)
    }

    fn take_name(&mut self) -> u64 {
        self.next_name += 1;
        self.next_name - 1
    }

    fn begin_filling(&mut self) -> u64 {
        self.filling = true;
        self.take_name()
    }

    fn end_filling(&mut self, failure: Option<&io::Error>) {
        self.filling = false;
        self.failure = failure.map(ToString::to_string);
    }
}
