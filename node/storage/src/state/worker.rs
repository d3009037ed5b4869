//! Does the jobs of the state machine, on the apply thread or on that of their sender.

use std::path::PathBuf;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use farthing_ledger::{EntryError, EntryReader};
use farthing_rules::Applied;
use tokio::sync::watch;

use super::{Backend, Done, Error, FatalEntry, Input, Item, Job, Outcome, Respond};
use crate::telemetry::times::{self, Stage};
use crate::{LogId, Manifest, Store};

/// How often an idle state lets storage seal a window that has become old.
const TICK: Duration = Duration::from_secs(1);

/// Empty after an error or a stop.
pub(super) type Slot = Mutex<Option<Worker>>;

pub(super) fn lock(slot: &Slot) -> MutexGuard<'_, Option<Worker>> {
    slot.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The apply thread.
pub(super) fn run(slot: &Slot, jobs: &Receiver<Job>) {
    loop {
        let job = jobs.recv_timeout(TICK);
        let ends = |worker: &mut Worker| match job {
            Ok(job) => !worker.perform(job),
            Err(RecvTimeoutError::Timeout) => !worker.tick(),
            Err(RecvTimeoutError::Disconnected) => true,
        };
        if lock(slot).take_if(ends).is_some() {
            return;
        }
    }
}

pub(super) struct Worker {
    backend: Box<dyn Backend>,
    applied: watch::Sender<Option<u64>>,
    pub(super) failure: watch::Sender<Option<String>>,
    store: Arc<dyn Store>,
    pub(super) newer: Arc<OnceLock<u16>>,
    pub(super) fatal: Arc<OnceLock<FatalEntry>>,
}

impl Worker {
    pub(super) fn new(
        backend: Box<dyn Backend>,
        store: Arc<dyn Store>,
    ) -> (Self, watch::Receiver<Option<u64>>) {
        let (applied, receiver) = watch::channel(backend.applied_index());
        let worker = Self {
            backend,
            applied,
            failure: watch::Sender::new(None),
            store,
            newer: Arc::default(),
            fatal: Arc::default(),
        };
        (worker, receiver)
    }

    /// False if storage has failed.
    fn tick(&mut self) -> bool {
        let Err(error) = self.backend.tick() else {
            return true;
        };
        tracing::error!(%error, "storage is stopping");
        // Raft would notice only by its next job, and without a leader there is none.
        self.failure.send_replace(Some(error.to_string()));
        false
    }

    /// Does one job; false after the last, which is also one that fails.
    pub(super) fn perform(&mut self, job: Job) -> bool {
        match job {
            Job::Apply { items, done } => {
                let applied = items.into_iter().try_for_each(|item| {
                    let log_id = item.log_id;
                    self.apply(item)
                        .inspect_err(|error| self.note_fatal(log_id, error))
                });
                if let Err(Error::Storage(error)) = &applied {
                    self.store.note_damage(error);
                }
                answer(done, applied)
            }
            Job::Seal { done } => answer(done, self.backend.seal().map_err(Error::from)),
            Job::Install {
                dir,
                manifest,
                done,
            } => answer(done, self.install(dir, manifest)),
            Job::Stop => false,
        }
    }

    fn note_fatal(&self, log_id: LogId, error: &Error) {
        let is_next = self.backend.applied_index() == log_id.index.checked_sub(1);
        if is_next
            && self.newer.get().is_none()
            && let Some(fatal) = FatalEntry::new(log_id, error)
        {
            let _ = self.fatal.set(fatal);
        }
    }

    /// One entry: decode, gather, apply, store, publish, answer. Nothing is answered before it is visible to readers.
    fn apply(&mut self, item: Item) -> Result<(), Error> {
        let index = item.log_id.index;
        let outcome = match item.input {
            Input::Blank => {
                self.backend.push_empty(item.log_id, None)?;
                None
            }
            Input::Membership(bytes) => {
                self.backend.push_empty(item.log_id, Some(bytes))?;
                None
            }
            Input::Command(bytes) => {
                let entry = EntryReader::new(&bytes).map_err(|error| {
                    if let EntryError::UnknownFeatureLevel(level) = error {
                        let _ = self.newer.set(level);
                    }
                    Error::Entry {
                        index,
                        why: error.to_string(),
                    }
                })?;
                let begun = Instant::now();
                let applied = self.backend.apply(item.log_id, &bytes, &entry)?;
                Some(outcome(index, &entry, applied, begun))
            }
        };
        self.publish(index, outcome, item.respond);
        Ok(())
    }

    /// Like [`Worker::apply`], but it never waits. Returns false if it has not applied the entry.
    pub(super) fn apply_in_memory(&mut self, item: &mut Item) -> bool {
        let (index, begun) = (item.log_id.index, Instant::now());
        let Input::Command(bytes) = &item.input else {
            return false;
        };
        let Ok(entry) = EntryReader::new(bytes) else {
            return false;
        };
        let Some(applied) = self.backend.apply_in_memory(item.log_id, &entry) else {
            return false;
        };
        let outcome = outcome(index, &entry, applied, begun);
        self.publish(index, Some(outcome), item.respond.take());
        true
    }

    fn publish(&self, index: u64, outcome: Option<Outcome>, respond: Option<Respond>) {
        self.applied.send_replace(Some(index));
        fail::fail_point!("state.before_respond");
        if let Some(respond) = respond {
            respond(outcome.map(Arc::new));
        }
    }

    fn install(&mut self, dir: PathBuf, manifest: Manifest) -> Result<(), Error> {
        self.backend.install(dir, &manifest)?;
        self.applied.send_replace(self.backend.applied_index());
        Ok(())
    }
}

fn outcome(log_index: u64, entry: &EntryReader<'_>, applied: Applied, begun: Instant) -> Outcome {
    times::took(Stage::Apply, begun.elapsed());
    let has_billing = entry.requests().any(|request| request.is_billing());
    Outcome {
        log_index,
        results: applied.results,
        changes: if has_billing {
            applied.changes
        } else {
            Default::default()
        },
        begun,
    }
}

/// Sends an answer; false after an error, which ends the thread.
fn answer<T>(done: Done<T>, result: Result<T, Error>) -> bool {
    let alive = result.is_ok();
    if let Err(error) = &result {
        tracing::error!(%error, "the state machine is stopping");
    }
    let _ = done.send(result);
    alive
}
