//! Clients that refuse another history under the same cluster id. See [`farthing_proto::history`].

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use farthing_proto::history::{METADATA, Position};
use tokio::task::JoinSet;
use tonic::metadata::MetadataMap;

use crate::{Client, Reason};

const FILE: &str = "history-position";
const SAVE_PERIOD: Duration = Duration::from_secs(1);

/// The latest position that a client has seen. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct Seen(Arc<Mutex<Position>>);

impl Seen {
    fn new(position: Position) -> Self {
        Self(Arc::new(Mutex::new(position)))
    }

    fn lock(&self) -> MutexGuard<'_, Position> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn stamp(&self, request: &mut MetadataMap) {
        if let Ok(value) = self.lock().to_string().try_into() {
            request.append(METADATA, value);
        }
    }

    /// A response has a position only if the node confirmed those of the request.
    pub(crate) fn advance(&self, response: &MetadataMap) {
        let text = response.get(METADATA).and_then(|value| value.to_str().ok());
        let mut seen = self.lock();
        if let Some(position) = text.and_then(Position::parse)
            && (position.cluster_id != seen.cluster_id || position.sequence > seen.sequence)
        {
            *seen = position;
        }
    }
}

impl Client {
    /// A client whose calls fail with [`Reason::HistoryMismatch`] unless the cluster's history has the event with this sequence
    /// and timestamp (nanoseconds). A consumer passes the last event that it stored, or zeros.
    ///
    /// This client must know its [cluster id](Client::cluster_id), as it does once connected. The new one has its own
    /// connections. Nodes before version 0.4.0 check nothing. Must be called within a Tokio runtime.
    #[must_use]
    pub fn with_history(&self, sequence: u64, timestamp: u64) -> Client {
        self.bound_to(Seen::new(Position::new(
            self.cluster_id().unwrap_or_default(),
            sequence,
            timestamp,
        )))
    }

    /// Like [`Client::with_history`], for a service that stores no events. The position is kept in the file
    /// `history-position` in `dir`, which the services of one cluster may share. A new cluster id, as after a restore, resets it.
    ///
    /// # Errors
    /// If the file cannot be opened for writing, or is corrupt.
    pub fn with_history_in(&self, dir: &Path) -> io::Result<(Client, HistoryFile)> {
        let path = dir.join(FILE);
        let position = std::fs::create_dir_all(dir)
            .and_then(|()| load(&path))
            .map_err(|error| {
                io::Error::new(error.kind(), format!("{}: {error}", path.display()))
            })?;
        let seen = Seen::new(position);
        let client = self.bound_to(seen.clone());
        let store = Arc::new(Store {
            path,
            seen,
            saved: Mutex::new(position),
        });
        let mut task = JoinSet::new();
        task.spawn(keep_saved(client.clone(), Arc::clone(&store)));
        Ok((client, HistoryFile { store, _task: task }))
    }

    fn bound_to(&self, seen: Seen) -> Client {
        let mut config = self.router().config.clone();
        (config.cluster_id, config.deadline) = (self.cluster_id(), self.deadline());
        config.history.push(seen);
        Client::start(self.router().derived(config), None)
    }
}

/// Saves a client's position every second, and when it is dropped. See [`Client::with_history_in`].
#[derive(Debug)]
#[must_use]
pub struct HistoryFile {
    store: Arc<Store>,
    _task: JoinSet<()>,
}

impl Drop for HistoryFile {
    fn drop(&mut self) {
        self.store.save();
    }
}

#[derive(Debug)]
struct Store {
    path: PathBuf,
    seen: Seen,
    saved: Mutex<Position>,
}

impl Store {
    /// The text has a fixed length within one sector, so it is overwritten in place. A failure leaves an earlier position
    /// of the same history, which is no reason to stop the service.
    fn save(&self) {
        let mut saved = self.saved.lock().unwrap_or_else(PoisonError::into_inner);
        let position = *self.seen.lock();
        if position == *saved {
            return;
        }
        let written = open(&self.path).and_then(|mut file| {
            file.write_all(format!("{position}\n").as_bytes())?;
            file.sync_data()
        });
        match written {
            Ok(()) => *saved = position,
            Err(error) => {
                tracing::warn!(%error, path = %self.path.display(), "cannot save the history position")
            }
        }
    }
}

fn open(path: &Path) -> io::Result<File> {
    File::options()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)
}

fn load(path: &Path) -> io::Result<Position> {
    let mut text = String::new();
    open(path)?.take(256).read_to_string(&mut text)?;
    // A crash during the first write can leave zeros.
    match text.trim_matches(['\0', '\r', '\n']) {
        "" => Ok(Position::default()),
        text => Position::parse(text).ok_or_else(|| {
            io::Error::new(
                io::ErrorKind::InvalidData,
                "the file is corrupt; delete it to accept the cluster's current history",
            )
        }),
    }
}

async fn keep_saved(client: Client, store: Arc<Store>) {
    let mut was_refused = false;
    loop {
        // Streams carry a position only when they open. This call needs no permission.
        match client.lookup_ledgers(&[1]).await {
            Err(error) if !was_refused && error.reason() == Some(Reason::HistoryMismatch) => {
                tracing::error!(%error, position = %store.path.display(), "refusing to work on this cluster");
                was_refused = true;
            }
            Ok(_) if was_refused => {
                tracing::warn!("the cluster has its history again; resuming");
                was_refused = false;
            }
            _ => {}
        }
        let store = Arc::clone(&store);
        let _ = tokio::task::spawn_blocking(move || store.save()).await;
        tokio::time::sleep(SAVE_PERIOD).await;
    }
}
