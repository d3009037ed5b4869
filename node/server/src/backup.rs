//! What a backup takes from a node: its state as files, and its log as it grows.
//!
//! The files are those of a snapshot made for the call, hard links to what is there, and stay until they were sent or nobody
//! takes them any more. The log is given up to what is applied, so that every entry is one that counts.

mod pages;

use std::io::Read as _;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::v1;
use farthing_proto::v1::backup_reply::Part;
use futures::StreamExt as _;
use futures::stream::BoxStream;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::access::Access;
use super::context::{Context, storage_failed};
use crate::log::archive::{BlockBuilder, Mark};
use crate::storage::{AppliedState, Checkpoint, ManifestFile};

/// Bytes in one message.
const CHUNK_BYTES: usize = 1 << 20;
/// Messages on their way.
const CHUNKS_AHEAD: usize = 4;
/// A caller that takes nothing for so long has gone: its snapshot must not fill the disk.
const TAKEN_WITHIN: Duration = Duration::from_secs(60);
/// Bytes of entries gathered in one block.
const BLOCK_BYTES: u64 = 4 << 20;
/// Pause after a block when there is nothing more yet: what comes meanwhile travels together.
const GATHER: Duration = Duration::from_millis(50);
/// Longest wait for a new entry before the caller's rights, and whether this node still hears of new ones, are looked at again.
const LOOK: Duration = Duration::from_secs(1);
/// A node that hears no leader for so long gives no log: others go on without it.
const LEADERLESS_MAX: Duration = Duration::from_secs(5);

type Replies<T> = BoxStream<'static, Result<T, Status>>;

/// Sends answers to one caller.
struct Way<T> {
    replies: mpsc::Sender<Result<T, Status>>,
}

impl<T: Send + 'static> Way<T> {
    /// Runs `work` beside the call; what goes wrong is its last answer.
    fn open<F: Future<Output = Result<(), Refused>> + Send + 'static>(
        context: Context,
        work: impl FnOnce(Self) -> F,
    ) -> Replies<T> {
        let (replies, receiver) = mpsc::channel(CHUNKS_AHEAD);
        let work = work(Self {
            replies: replies.clone(),
        });
        tokio::spawn(async move {
            let ended = tokio::select! {
                ended = work => ended,
                () = replies.closed() => return,
                () = context.stopping() => {
                    Err(Refused::new(Reason::ShuttingDown, "the node is stopping; resume on another node"))
                }
            };
            if let Err(refused) = ended {
                let _ = tokio::time::timeout(TAKEN_WITHIN, replies.send(Err(refused.into()))).await;
            }
        });
        ReceiverStream::new(receiver).boxed()
    }

    async fn send(&self, reply: T) -> Result<(), Refused> {
        let sent = tokio::time::timeout(TAKEN_WITHIN, self.replies.send(Ok(reply))).await;
        match sent {
            Ok(Ok(())) => Ok(()),
            _ => Err(Refused::new(
                Reason::Deadline,
                "the client is not reading responses",
            )),
        }
    }
}

fn failed(error: impl std::fmt::Display) -> Refused {
    Refused::new(Reason::Internal, error.to_string())
}

/// The state now, as files.
pub(super) async fn take(
    access: Access,
    context: &Context,
    place: OwnedSemaphorePermit,
    held: tonic::Streaming<v1::BackupRequest>,
    until: std::time::Instant,
) -> Result<Replies<v1::BackupReply>, Refused> {
    if context.consensus().vitals().level() >= crate::vitals::Level::Reserve {
        return Err(Refused::new(
            Reason::DiskFull,
            "this node has no disk space for the flush that a base backup needs",
        ));
    }
    // What was answered before the call must be in it, and a suspect node gives nothing.
    context.reader(Consistency::Linearizable, until).await?;
    let known = context.clone();
    // Answered at once: summing up files may take minutes, and a connection whose message is held so long counts as stuck.
    Ok(Way::open(context.clone(), |way| async move {
        let _place = place;
        let held = pages::Held::read(held).await?;
        let ticket = known.consensus().state().seal().await.map_err(failed)?;
        let applied = ticket.applied().clone();
        let storage = known.storage().clone();
        let built = tokio::task::spawn_blocking(move || storage.build_checkpoint(&ticket)).await;
        let built = built.map_err(failed)?;
        let checkpoint = built.map_err(|error| storage_failed(known.storage(), &error))?;
        let source = format!(
            "{}-{:08}",
            known.identity().node_id,
            checkpoint.manifest().generation
        );
        let header = header(source, &checkpoint, &applied)?;
        let wanted = held.missing(&header);
        tracing::info!(log_id = ?checkpoint.manifest().log_id, files = wanted.len(), "sending backup files");
        for page in pages::split(header) {
            way.send(reply(Part::Header(page))).await?;
        }
        for position in wanted {
            send_file(&access, &way, &checkpoint, position).await?;
        }
        Ok(())
    }))
}

fn reply(part: Part) -> v1::BackupReply {
    v1::BackupReply { part: Some(part) }
}

fn header(
    source: String,
    checkpoint: &Checkpoint,
    applied: &AppliedState,
) -> Result<v1::BackupHeader, Refused> {
    let manifest = checkpoint.manifest();
    let file = |file: &ManifestFile| v1::BackupFile {
        name: file.name.clone(),
        length: file.length,
        crc32c: file.crc32c,
    };
    Ok(v1::BackupHeader {
        source,
        manifest: manifest.to_bytes().map_err(failed)?.into(),
        files: manifest.files.iter().map(file).collect(),
        log_index: manifest.log_id.index,
        sequence: applied.clock.sequence,
        timestamp: applied.clock.timestamp,
        digest: Bytes::copy_from_slice(&applied.comparable_digest().to_be_bytes()),
        account_count: applied.clock.account_count,
        transfer_count: applied.clock.transfer_count,
    })
}

async fn send_file(
    access: &Access,
    way: &Way<v1::BackupReply>,
    checkpoint: &Arc<Checkpoint>,
    position: usize,
) -> Result<(), Refused> {
    let opened = checkpoint.open(position).map_err(failed)?;
    let Some(file) = checkpoint.manifest().files.get(position) else {
        return Ok(());
    };
    let number = u32::try_from(position).map_err(failed)?;
    let (mut opened, mut offset) = (Some(opened), 0);
    while offset < file.length {
        // A file may take minutes. Rights are kept for a moment, so that asking costs nothing.
        access.still().await?;
        let Some(mut source) = opened.take() else {
            return Ok(());
        };
        let wanted = (file.length - offset).min(CHUNK_BYTES as u64);
        let read = tokio::task::spawn_blocking(move || {
            let mut data = vec![0; usize::try_from(wanted).unwrap_or(CHUNK_BYTES)];
            source.read_exact(&mut data).map(|()| (source, data))
        });
        // The caller compares the checksum of the whole file; damage is found by whoever scrubs this node.
        let (source, data) = read.await.map_err(failed)?.map_err(failed)?;
        opened = Some(source);
        way.send(reply(Part::Chunk(v1::BackupChunk {
            file: number,
            offset,
            data: data.into(),
        })))
        .await?;
        offset += wanted;
    }
    Ok(())
}

/// The log from `next` on.
pub(super) fn follow(
    access: Access,
    context: &Context,
    place: OwnedSemaphorePermit,
    request: v1::ArchiveRequest,
) -> Replies<v1::ArchiveReply> {
    let known = context.clone();
    Way::open(context.clone(), |way| async move {
        let _place = place;
        let mut next = request.from_index;
        let mut look_at = Instant::now();
        loop {
            if Instant::now() >= look_at {
                access.still().await?;
                let until = Instant::now() + LEADERLESS_MAX;
                known.reader(Consistency::Linearizable, until).await?;
                look_at = Instant::now() + LOOK;
            }
            let applied = known.storage().applied();
            let last = applied.log_id.map_or(0, |id| id.index);
            if last < next {
                if !request.follow {
                    return Ok(());
                }
                let state = known.consensus().state();
                let _ = tokio::time::timeout(LOOK, state.wait_applied(next)).await;
                tokio::time::sleep(GATHER).await;
                continue;
            }
            next = send_block(&known, &way, next, &applied).await? + 1;
        }
    })
}

/// Sends the entries from `next` up to what is applied, or as many as a block takes; the last one's index.
async fn send_block(
    context: &Context,
    way: &Way<v1::ArchiveReply>,
    next: u64,
    applied: &AppliedState,
) -> Result<u64, Refused> {
    let last = applied.log_id.map_or(0, |id| id.index);
    let log = context.log().clone();
    let read = tokio::task::spawn_blocking(move || log.read(next..last + 1, BLOCK_BYTES));
    let entries = read.await.map_err(failed)?.map_err(failed)?;
    let (Some(first), Some(end)) = (entries.first(), entries.last()) else {
        return Err(not_kept(next));
    };
    if first.log_id.index != next {
        return Err(not_kept(next));
    }
    let mut block = BlockBuilder::new(context.identity().cluster_id);
    entries.iter().for_each(|entry| block.entry(entry));
    let end = end.log_id.index;
    // The state is known as it was read, and not after the entries before.
    let known = (end == last).then(|| Mark {
        index: last,
        digest: applied.comparable_digest(),
        sequence: applied.clock.sequence,
        timestamp: applied.clock.timestamp,
    });
    if let Some(mark) = &known {
        block.mark(mark);
    }
    let mut block = Bytes::from(block.finish());
    while !block.is_empty() {
        let data = block.split_to(block.len().min(CHUNK_BYTES));
        let told = known.filter(|_| block.is_empty());
        way.send(v1::ArchiveReply {
            data,
            last_index: if block.is_empty() { end } else { 0 },
            sequence: told.map_or(0, |mark| mark.sequence),
            timestamp: told.map_or(0, |mark| mark.timestamp),
        })
        .await?;
    }
    Ok(end)
}

fn not_kept(index: u64) -> Refused {
    let message = format!("log entry {index} was purged: start with a base backup");
    Refused::new(Reason::LogNotKept, message)
}
