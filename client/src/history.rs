//! Remembers the cluster's history, so that nodes refuse a client that has seen another. See [`farthing_proto::history`].

mod file;

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use farthing_proto::history::{LAST_SEEN, METADATA, Position};
use tokio::task::JoinSet;
use tonic::metadata::MetadataMap;

use self::file::Store;
use crate::{Builder, Client, Reason};

const WATCH_PERIOD: Duration = Duration::from_secs(1);
const SYNC_PERIOD: Duration = Duration::from_secs(1);

/// The latest position that a client has seen. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct Seen {
    /// The metadata key that carries it.
    key: &'static str,
    position: Arc<Mutex<Position>>,
    saved: Option<Saved>,
}

/// How a client uses the file of positions.
#[derive(Debug, Clone)]
enum Saved {
    /// A service read the file when it started, and saves every position.
    Service(Arc<Store>),
    /// A command can idle while others advance the file, so it reads the file for each call. It may call any cluster, and
    /// saves only the positions of the cluster that owns the directory.
    Command {
        store: Arc<Store>,
        owner: Option<u128>,
    },
}

/// A position of another cluster, as after a restore, replaces any earlier one.
fn supersedes(new: Position, old: Position) -> bool {
    new.cluster_id != old.cluster_id || new.sequence > old.sequence
}

impl Seen {
    /// What every client starts with.
    pub(crate) fn nothing() -> Self {
        Self {
            key: LAST_SEEN,
            position: Arc::default(),
            saved: None,
        }
    }

    /// A position that followers too must confirm before they serve a read.
    fn strict(position: Position) -> Self {
        Self {
            key: METADATA,
            position: Arc::new(Mutex::new(position)),
            saved: None,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Position> {
        self.position.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn stamp(&self, request: &mut MetadataMap) {
        let mut position = *self.lock();
        if let Some(Saved::Command { store, .. }) = &self.saved
            && let Ok(stored) = store.read()
            && (position == Position::default() || !supersedes(position, stored))
        {
            position = stored;
        }
        if let Ok(value) = position.to_string().try_into() {
            request.append(self.key, value);
        }
    }

    /// Takes the position of a response, which has one only if the node confirmed those of the request.
    /// It is saved before the caller gets the response.
    pub(crate) fn advance(&self, text: &str) {
        let Some(position) = Position::parse(text) else {
            return;
        };
        let mut seen = self.lock();
        if supersedes(position, *seen) {
            *seen = position;
        }
        drop(seen);
        match &self.saved {
            Some(Saved::Service(store)) => store.save(position),
            Some(Saved::Command { store, owner }) if *owner == Some(position.cluster_id) => {
                store.save(position);
            }
            _ => {}
        }
    }
}

impl Builder {
    /// For the command line: the client counts the position in `dir` as seen. It saves its own there if it calls the cluster
    /// `owner`, and leaves syncing to the operating system.
    ///
    /// # Errors
    /// If the file exists and is unreadable, empty or corrupt.
    #[doc(hidden)]
    pub fn last_seen_in(mut self, dir: &Path, owner: Option<u128>) -> io::Result<Self> {
        let store = Arc::new(Store::new(dir));
        store.read()?;
        self.history = vec![Seen {
            saved: Some(Saved::Command { store, owner }),
            ..Seen::nothing()
        }];
        Ok(self)
    }
}

impl Client {
    /// A client whose calls fail with [`Reason::HistoryMismatch`] unless the cluster's history has the event with this sequence
    /// and timestamp (nanoseconds). A consumer passes the last event that it stored, or zeros. Every client checks what it has
    /// seen since it was built; this also covers an earlier run, and stale reads.
    ///
    /// This client must know its [cluster id](Client::cluster_id), as it does once connected. The new one has its own
    /// connections. Must be called within a Tokio runtime.
    #[must_use]
    pub fn with_history(&self, sequence: u64, timestamp: u64) -> Client {
        self.bound_to(Seen::strict(Position::new(
            self.cluster_id().unwrap_or_default(),
            sequence,
            timestamp,
        )))
    }

    /// Like [`Client::with_history`], for a service that stores no events. The position is kept in the file
    /// `history-position` in `dir`, which the services of one cluster may share. A new cluster id, as after a restore, resets it.
    ///
    /// The position of a response is written to the file before the call returns, and synced within a second.
    ///
    /// # Errors
    /// If the file cannot be opened for writing, or is empty or corrupt.
    pub fn with_history_in(&self, dir: &Path) -> io::Result<(Client, HistoryFile)> {
        std::fs::create_dir_all(dir)
            .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", dir.display())))?;
        let store = Arc::new(Store::new(dir));
        let client = self.bound_to(Seen {
            saved: Some(Saved::Service(Arc::clone(&store))),
            ..Seen::strict(store.read_or_create()?)
        });
        let mut task = JoinSet::new();
        task.spawn(watch(client.clone(), Arc::clone(&store)));
        task.spawn(keep_synced(Arc::clone(&store)));
        Ok((client, HistoryFile { store, _task: task }))
    }

    fn bound_to(&self, seen: Seen) -> Client {
        let mut config = self.router().config.clone();
        (config.cluster_id, config.deadline) = (self.cluster_id(), self.deadline());
        // The strict position replaces the default one, which may come from a history that the service is going to refuse.
        config.history.retain(|earlier| earlier.key == METADATA);
        config.history.push(seen);
        Client::start(
            self.router().derived(config),
            None,
            self.metering_edge().cloned(),
        )
    }
}

/// Syncs a client's saved position every second, and when it is dropped. See [`Client::with_history_in`].
#[derive(Debug)]
#[must_use]
pub struct HistoryFile {
    store: Arc<Store>,
    _task: JoinSet<()>,
}

impl Drop for HistoryFile {
    fn drop(&mut self) {
        self.store.sync();
    }
}

async fn keep_synced(store: Arc<Store>) {
    loop {
        tokio::time::sleep(SYNC_PERIOD).await;
        let store = Arc::clone(&store);
        let _ = tokio::task::spawn_blocking(move || store.sync()).await;
    }
}

async fn watch(client: Client, store: Arc<Store>) {
    let mut was_refused = false;
    loop {
        // An idle service must notice another history too. This call needs no permission.
        match client.lookup_ledgers(&[1]).await {
            Err(error) if !was_refused && error.reason() == Some(Reason::HistoryMismatch) => {
                tracing::error!(%error, position = %store.path().display(), "refusing to work on this cluster");
                was_refused = true;
            }
            Ok(_) if was_refused => {
                tracing::warn!("the cluster has its history again; resuming");
                was_refused = false;
            }
            _ => {}
        }
        tokio::time::sleep(WATCH_PERIOD).await;
    }
}
