//! Raft's state machine on our apply thread: decodes, calls, answers.
//!
//! Towards openraft this is the *transient* mode: while running, the applied state is what is applied in memory; after a
//! restart it is the commit record of the last run, and the log replays the rest.

use std::io;
use std::sync::Arc;

use futures::{Stream, StreamExt};
use openraft::entry::RaftEntry as _;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};

use super::blocking;
use super::log_store::LogStore;
use super::types::{
    RaftLogId, Response, StoredMembership, TypeConfig, decode_membership, encode_membership,
    from_log_id,
};
use crate::log;
use crate::state::{self, Input, Item};
use crate::storage::{self, Store};
use crate::transport::snapshot::{RaftSnapshot, SnapshotFiles, describe};

/// Entries in one job of the apply thread: small ones travel together, and no more bytes than one read returns.
const ENTRIES_PER_JOB: usize = 256;

/// The state machine as openraft wants it.
#[derive(Clone)]
pub(crate) struct Machine {
    state: state::Handle,
    storage: Arc<dyn Store>,
    log: LogStore,
}

impl Machine {
    pub(crate) fn new(state: state::Handle, storage: Arc<dyn Store>, log: log::Log) -> Self {
        Self {
            state,
            storage,
            log: LogStore::new(log),
        }
    }
}

#[cfg(test)]
impl Machine {
    pub(crate) fn storage(&self) -> &dyn Store {
        &*self.storage
    }
}

fn stopped(error: &state::Error) -> io::Error {
    io::Error::other(error.to_string())
}

fn storage_id(id: &RaftLogId) -> storage::LogId {
    storage::LogId {
        term: id.leader_id.term,
        node: 0,
        index: id.index,
    }
}

fn raft_id(id: &storage::LogId) -> RaftLogId {
    from_log_id(&log::LogId {
        term: id.term,
        node: id.node,
        index: id.index,
    })
}

fn item((entry, responder): EntryResponder<TypeConfig>) -> io::Result<Item> {
    use openraft::EntryPayload::{Blank, Membership, Normal};
    let log_id = storage_id(&entry.log_id());
    let input = match entry.payload {
        Blank => Input::Blank,
        Normal(command) => Input::Command(command.0),
        Membership(membership) => Input::Membership(encode_membership(&membership)?),
    };
    let respond = responder.map(|responder| -> state::Respond {
        Box::new(move |outcome| responder.send(Response(outcome)))
    });
    Ok(Item {
        log_id,
        input,
        respond,
    })
}

impl RaftStateMachine<TypeConfig> for Machine {
    type SnapshotData = SnapshotFiles;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<RaftLogId>, StoredMembership)> {
        let applied = self.storage.applied();
        let membership = match &applied.membership {
            Some((log_id, bytes)) => {
                StoredMembership::new(Some(raft_id(log_id)), decode_membership(bytes)?)
            }
            None => StoredMembership::default(),
        };
        let mut applied = applied.log_id.as_ref().map(raft_id);
        if crate::planted::is("replay-skips-one")
            && let Some(applied) = &mut applied
        {
            applied.index += 1;
        }
        Ok((applied, membership))
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + Send,
    {
        // While one job is applied the next is read: two in flight, in order.
        let mut chunks = entries.ready_chunks(ENTRIES_PER_JOB);
        let mut running: Option<state::Running<()>> = None;
        while let Some(chunk) = chunks.next().await {
            let mut waiting = chunk.into_iter().collect::<io::Result<Vec<_>>>()?;
            while !waiting.is_empty() {
                let count = self.log.reload_commands(&mut waiting).await?;
                let items = waiting.drain(..count).map(item);
                let mut items = items.collect::<io::Result<Vec<_>>>()?;
                if let Some(before) = running.take() {
                    finished(before).await?;
                }
                self.state.apply_small(&mut items);
                if !items.is_empty() {
                    running = Some(self.state.begin_apply(items).await);
                }
            }
        }
        match running {
            Some(last) => finished(last).await,
            None => Ok(()),
        }
    }

    async fn try_create_snapshot_builder(&mut self, _force: bool) -> Option<Builder> {
        Some(self.get_snapshot_builder().await)
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        if self.storage.applied().log_id.is_none() {
            return Builder {
                sealed: None,
                storage: self.storage.clone(),
            };
        }
        // The seal belongs to this moment: entries applied later must not be in the snapshot's log id.
        Builder {
            sealed: Some(self.state.seal().await),
            storage: self.storage.clone(),
        }
    }

    async fn install_snapshot(
        &mut self,
        _meta: &openraft::alias::SnapshotMetaOf<TypeConfig>,
        snapshot: SnapshotFiles,
    ) -> io::Result<()> {
        match snapshot {
            SnapshotFiles::Received { dir, manifest } => {
                let index = manifest.log_id.index;
                tracing::info!(index, "snapshot received; verifying it");
                self.state
                    .install(dir, manifest)
                    .await
                    .map_err(|error| stopped(&error))?;
                tracing::info!(index, "the snapshot is installed");
                // Raft takes for granted that this node can now send what it has received.
                self.get_snapshot_builder()
                    .await
                    .build_snapshot()
                    .await
                    .map(|_| ())
            }
            SnapshotFiles::Nothing => Err(io::Error::other("cannot install an empty snapshot")),
            // Our own checkpoint is part of the state it was taken from: installing it would only go back.
            SnapshotFiles::Own(checkpoint) => {
                let applied = self.storage.applied().log_id.map(|id| id.index);
                if applied >= Some(checkpoint.manifest().log_id.index) {
                    Ok(())
                } else {
                    Err(io::Error::other("the state is behind its own checkpoint"))
                }
            }
        }
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<RaftSnapshot>> {
        let checkpoint = self.storage.current_checkpoint();
        if checkpoint.is_none() && self.storage.lacks_checkpoint() {
            // Raft asks for it to send it: without a right one the follower would wait for ever.
            let mut builder = self.get_snapshot_builder().await;
            return builder.build_snapshot().await.map(Some);
        }
        checkpoint
            .map(|found| describe(SnapshotFiles::Own(found)))
            .transpose()
    }
}

async fn finished(job: state::Running<()>) -> io::Result<()> {
    job.finished().await.map_err(|error| stopped(&error))
}

/// Builds one snapshot from the window sealed when it was made; of nothing when nothing was applied then.
pub(crate) struct Builder {
    sealed: Option<Result<storage::SealTicket, state::Error>>,
    storage: Arc<dyn Store>,
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = SnapshotFiles;

    async fn build_snapshot(&mut self) -> io::Result<RaftSnapshot> {
        let ticket = match self.sealed.take() {
            Some(Ok(ticket)) => ticket,
            Some(Err(error)) => return Err(stopped(&error)),
            None => return describe(SnapshotFiles::Nothing),
        };
        let storage = self.storage.clone();
        match blocking::run(move || storage.build_checkpoint(&ticket)).await? {
            Ok(checkpoint) => describe(SnapshotFiles::Own(checkpoint)),
            // The leader's came first and is newer. To Raft an error would be a failed disk, and the end of this node.
            Err(storage::Error::Snapshot(_)) => describe(SnapshotFiles::Nothing),
            Err(error) => Err(io::Error::other(error.to_string())),
        }
    }
}
