//! The state machine at work: one thread that takes committed entries in order, gathers what the ledger's rules need,
//! applies them and hands the changes to storage.
//!
//! It knows nothing of Raft: entries come in as bytes with a log id, outcomes leave through callbacks. It holds no clock
//! and starts no background change; whatever alters the state is an entry. Start reading at `Worker::apply` in `worker`.

mod backend;
#[cfg(test)]
mod billing_tests;
mod fatal;
mod offline;
#[cfg(test)]
mod tests;
mod worker;

use std::path::PathBuf;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::Instant;

use bytes::Bytes;
use farthing_ledger::{Changes, RequestResults};
use tokio::sync::{oneshot, watch};

pub use backend::Backend;
use backend::Stored;
pub use fatal::FatalEntry;
pub use fatal::is_applying;
pub use offline::{Offline, Until};
use worker::{Slot, Worker, lock};

use crate::{LogId, Manifest, SealTicket, Store, Writer};

/// Jobs waiting for the thread. Each holds a few megabytes of entries at most, and the caller waits for its answer, so
/// a handful keeps the thread busy.
const JOBS_MAX: usize = 8;
/// Applying this much takes about as long as waking the apply thread and being woken by it.
const SMALL_ENTRIES_BYTES: usize = 4 << 10;

/// What applying one entry answered.
#[derive(Debug)]
pub struct Outcome {
    /// Index of the entry.
    pub log_index: u64,
    /// Results in the order of the entry's requests.
    pub results: Vec<RequestResults>,
    /// What it changed, if it has a billing request. The response is built from this.
    pub changes: Changes,
    /// When its turn came: a majority had it by then.
    pub begun: Instant,
}

/// The content of a committed entry.
#[derive(Debug, Clone)]
pub enum Input {
    /// An entry envelope.
    Command(Bytes),
    /// Nothing: a new leader's first entry.
    Blank,
    /// A membership as cold metadata; the state keeps the bytes and does not look inside.
    Membership(Bytes),
}

/// Called with the outcome; `None` for blank and membership entries.
pub type Respond = Box<dyn FnOnce(Option<Arc<Outcome>>) + Send>;

/// One committed entry and whoever waits for it.
pub struct Item {
    /// Its position.
    pub log_id: LogId,
    /// Its content.
    pub input: Input,
    /// Who waits; absent on followers and in replay.
    pub respond: Option<Respond>,
}

/// Why the state machine stopped. Each of these stops the node: going on would make it differ from the others.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An entry does not decode: written by a newer version, or damaged behind its checksum.
    #[error("cannot decode entry {index}: {why}; a newer version may have written it")]
    Entry {
        /// Its log index.
        index: u64,
        /// What the decoder said.
        why: String,
    },
    /// An invariant of the ledger does not hold.
    #[error(
        "entry {index} breaks an invariant of the ledger: {why}; this is a bug, the node stops"
    )]
    Broken {
        /// Its log index.
        index: u64,
        /// Which invariant.
        why: String,
    },
    /// Storage failed.
    #[error(transparent)]
    Storage(#[from] crate::Error),
    /// The thread has ended.
    #[error("the state machine has stopped")]
    Stopped,
}

type Done<T> = oneshot::Sender<Result<T, Error>>;

enum Job {
    Apply {
        items: Vec<Item>,
        done: Done<()>,
    },
    Seal {
        done: Done<SealTicket>,
    },
    Install {
        dir: PathBuf,
        manifest: Manifest,
        done: Done<()>,
    },
    Stop,
}

/// Gives work to the thread and says how far it is. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    worker: Arc<Slot>,
    /// Without an apply thread, whoever brings a job does it.
    jobs: Option<SyncSender<Job>>,
    applied: watch::Receiver<Option<u64>>,
    failure: watch::Receiver<Option<String>>,
    store: Arc<dyn Store>,
    newer: Arc<OnceLock<u16>>,
    fatal: Arc<OnceLock<FatalEntry>>,
}

/// Starts the apply thread on an opened state. The join handle ends after [`Handle::stop`].
pub fn start(writer: Writer, storage: crate::Handle) -> std::io::Result<(Handle, JoinHandle<()>)> {
    let (jobs, receiver) = sync_channel(JOBS_MAX);
    let mut handle = start_inline(Box::new(Stored::new(writer)), Arc::new(storage));
    handle.jobs = Some(jobs);
    let slot = Arc::clone(&handle.worker);
    let thread = std::thread::Builder::new()
        .name("apply".into())
        .spawn(move || worker::run(&slot, &receiver))?;
    Ok((handle, thread))
}

/// The same without a thread, for a simulator: whoever brings a job does it, and it takes no time.
pub fn start_inline(backend: Box<dyn Backend>, store: Arc<dyn Store>) -> Handle {
    let (worker, applied) = Worker::new(backend, Arc::clone(&store));
    Handle {
        newer: Arc::clone(&worker.newer),
        fatal: Arc::clone(&worker.fatal),
        failure: worker.failure.subscribe(),
        worker: Arc::new(Slot::new(Some(worker))),
        jobs: None,
        applied,
        store,
    }
}

/// The end of a job that has begun.
pub struct Running<T>(oneshot::Receiver<Result<T, Error>>);

impl<T> Running<T> {
    /// Resolves when the job is done.
    pub async fn finished(self) -> Result<T, Error> {
        self.0.await.unwrap_or(Err(Error::Stopped))
    }
}

impl Handle {
    /// Applies entries that follow the ones before; resolves when all are applied.
    pub async fn apply(&self, items: Vec<Item>) -> Result<(), Error> {
        self.begin_apply(items).await.finished().await
    }

    /// The same, resolving as soon as they have their turn.
    pub async fn begin_apply(&self, items: Vec<Item>) -> Running<()> {
        self.begin(|done| Job::Apply { items, done }).await
    }

    /// Applies and removes the first entries on this thread, while that is quick and cannot wait. All earlier entries must be applied.
    pub fn apply_small(&self, items: &mut Vec<Item>) {
        let bytes = items.iter().map(|item| match &item.input {
            Input::Command(bytes) => bytes.len(),
            Input::Blank | Input::Membership(_) => 0,
        });
        if bytes.sum::<usize>() > SMALL_ENTRIES_BYTES || may_pause() {
            return;
        }
        if let Ok(mut slot) = self.worker.try_lock()
            && let Some(worker) = slot.as_mut()
        {
            let left = items
                .iter_mut()
                .position(|item| !worker.apply_in_memory(item));
            items.drain(..left.unwrap_or(items.len()));
        }
    }

    /// Ends the current window, so that a checkpoint can contain everything applied so far.
    pub async fn seal(&self) -> Result<SealTicket, Error> {
        self.call(|done| Job::Seal { done }).await
    }

    /// Replaces the whole state by a received checkpoint.
    pub async fn install(&self, dir: PathBuf, manifest: Manifest) -> Result<(), Error> {
        self.call(|done| Job::Install {
            dir,
            manifest,
            done,
        })
        .await
    }

    /// Index of the last applied entry; `None` before the first.
    pub fn applied_index(&self) -> Option<u64> {
        *self.applied.borrow()
    }

    /// The feature level of an entry that this program does not know, after which nothing is applied any more.
    pub fn met_newer(&self) -> Option<u16> {
        self.newer.get().copied()
    }

    /// The entry that could not be applied. Neither it nor any later entry has changed the state.
    pub fn fatal_entry(&self) -> Option<&FatalEntry> {
        self.fatal.get()
    }

    /// Waits until the entry at `index` is applied.
    pub async fn wait_applied(&self, index: u64) -> Result<(), Error> {
        let mut applied = self.applied.clone();
        applied
            .wait_for(|at| at.is_some_and(|at| at >= index))
            .await
            .map(|_| ())
            .map_err(|_| Error::Stopped)
    }

    /// Resolves with the reason when storage fails between two jobs. The failure of a job goes to whoever brought it.
    pub async fn failed(&self) -> String {
        let mut failure = self.failure.clone();
        let said = failure.wait_for(Option::is_some).await.ok();
        match said.and_then(|why| why.clone()) {
            Some(why) => why,
            None => std::future::pending().await,
        }
    }

    /// No pending transfer expires before this time (ns); `None` when none can expire.
    pub fn next_expiry_ns(&self) -> Option<u64> {
        self.store.next_due()
    }

    /// The ledger's last timestamp.
    pub fn timestamp_ns(&self) -> u64 {
        self.store.applied().clock.timestamp
    }

    /// Ends the thread after the jobs before; what is not in a committed run is replayed from the log at the next start.
    pub async fn stop(&self) {
        match self.jobs.clone() {
            // The queue may be full for as long as a run takes: do not block the runtime.
            Some(jobs) => {
                let _ = tokio::task::spawn_blocking(move || jobs.send(Job::Stop).is_ok()).await;
            }
            None => *lock(&self.worker) = None,
        }
    }

    async fn call<T>(&self, job: impl FnOnce(Done<T>) -> Job) -> Result<T, Error> {
        self.begin(job).await.finished().await
    }

    async fn begin<T>(&self, job: impl FnOnce(Done<T>) -> Job) -> Running<T> {
        let (done, answer) = oneshot::channel();
        let mut job = job(done);
        let Some(jobs) = &self.jobs else {
            lock(&self.worker).take_if(|worker| !worker.perform(job));
            return Running(answer);
        };
        // Raft sends one job at a time and seals are rare, so the queue is practically never full.
        while let Err(std::sync::mpsc::TrySendError::Full(back)) = jobs.try_send(job) {
            job = back;
            tokio::time::sleep(std::time::Duration::from_millis(1)).await;
        }
        Running(answer)
    }
}

/// Whether a failpoint is set, which may pause the thread that applies.
fn may_pause() -> bool {
    #[cfg(feature = "failpoints")]
    return !fail::list().is_empty();
    #[cfg(not(feature = "failpoints"))]
    false
}
