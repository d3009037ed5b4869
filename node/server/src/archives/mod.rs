//! `farthing.v1.Archives`: the two steps by which history leaves the nodes. A node never contacts the object store.

mod erasure;
mod errors;

use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_ledger::archive::{
    SETTING_ARCHIVED, SETTING_RETENTION, SETTING_SEALED, SETTING_SEALED_TIME,
};
use farthing_ledger::{NS_PER_S, RecordItem, SectionKind, Setting, VERSION_ANY};
use farthing_proto::access::Verb;
use farthing_proto::archive::READ_ONLY_FILE;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{FieldError, Refused};
use farthing_proto::v1::{self, archives_server::Archives};
use tonic::{Request, Response, Status};

pub(super) use self::erasure::keep_freeing;
pub(super) use self::errors::{check_results, of_original, of_read, of_repeat};
use super::access::{Access, CURSORS};
use super::context::{Context, deadline, storage_failed};
use super::{forward, own_records};
use crate::storage::archive::{
    Archive, KEY_PREFIX, LOCATION_BYTES_MAX, NAMESPACE, public_location,
};
use crate::storage::{self, Error, Reader};

/// Whether the node's directory is marked as a restored archive, whose books must not change.
pub fn is_read_only(storage: &storage::Handle) -> bool {
    storage.dir().join(READ_ONLY_FILE).exists()
}

/// Keeps a response within a message.
const LISTED_MAX: usize = 4_096;
/// How long archiving may be overdue before a node raises an alarm.
const GRACE: Duration = Duration::from_secs(86_400);

#[derive(Clone)]
pub(super) struct Service {
    context: Context,
    /// Keeps the retention from changing between a step's check and its write.
    steps: Arc<tokio::sync::Mutex<()>>,
}

/// The archiving settings of one read view.
struct Settings {
    retention_ns: u64,
    sealed: u64,
    sealed_time: u64,
    archived: u64,
}

impl Settings {
    fn read(reader: &Reader) -> Result<Self, Error> {
        let value = |setting| reader.setting(setting).map(Option::unwrap_or_default);
        Ok(Self {
            retention_ns: value(SETTING_RETENTION)?.saturating_mul(NS_PER_S),
            sealed: value(SETTING_SEALED)?,
            sealed_time: value(SETTING_SEALED_TIME)?,
            archived: value(SETTING_ARCHIVED)?,
        })
    }

    /// Where the history that is older than the retention ends, up to the sequence `last`, if no archive has that yet.
    fn cut(&self, reader: &Reader, now: u64, last: u64) -> Result<Option<(u64, u64)>, Error> {
        if self.retention_ns == 0 {
            return Ok(None);
        }
        Ok(reader
            .cut_before(now.saturating_sub(self.retention_ns), last)?
            .filter(|(sequence, _)| *sequence > self.archived))
    }

    /// The retention may have been raised since the seal, and a new cursor may need the sealed history.
    fn seal_is_due(&self, reader: &Reader, now: u64) -> Result<bool, Error> {
        Ok(self.retention_ns != 0
            && self.sealed > self.archived
            && reader.end_time(self.sealed)? <= now.saturating_sub(self.retention_ns)
            && slowest_cursor(reader, self.archived)?
                .is_none_or(|(sequence, _)| sequence >= self.sealed))
    }
}

/// How long the history spans that follows the newest archive and ends at `until`.
fn span(reader: &Reader, until: u64) -> Result<Duration, Error> {
    let start = match reader.archives()?.last() {
        Some(archive) => archive.until,
        None => reader.first_transfer_time()?.unwrap_or(until),
    };
    Ok(Duration::from_nanos(until.saturating_sub(start)))
}

/// The cursor that is furthest behind, and the last sequence that it has handled.
fn slowest_cursor(reader: &Reader, archived: u64) -> Result<Option<(u64, String)>, Error> {
    const PREFIX: &[u8] = b"cursor/";
    let mut slowest: Option<(u64, String)> = None;
    for row in reader.records_with_prefix(CURSORS, PREFIX)? {
        let (key, record) = row?;
        let sequence = record
            .value
            .get(8..)
            .and_then(|bytes| bytes.try_into().ok())
            .map(u64::from_le_bytes);
        // A cursor that was saved below the archives cannot continue anyway.
        if let Some(sequence) = sequence.filter(|sequence| !record.deleted && *sequence >= archived)
            && slowest
                .as_ref()
                .is_none_or(|(lowest, _)| sequence < *lowest)
        {
            slowest = Some((
                sequence,
                String::from_utf8_lossy(&key.key()[PREFIX.len()..]).into_owned(),
            ));
        }
    }
    Ok(slowest)
}

fn state(reader: &Reader, now: u64) -> Result<v1::ArchiveState, Error> {
    let (settings, mut first_sequence) = (Settings::read(reader)?, 1);
    let mut archives = Vec::new();
    for Archive {
        last_sequence,
        until,
        location,
        root,
        archived_at,
    } in reader.archives()?
    {
        archives.push(v1::ArchivedRange {
            first_sequence,
            last_sequence,
            until,
            location,
            archived_at,
            root,
        });
        first_sequence = last_sequence + 1;
    }
    archives.drain(..archives.len().saturating_sub(LISTED_MAX));
    let due = settings
        .cut(reader, now, u64::MAX)?
        .map_or(0, |(sequence, _)| sequence);
    let blocking =
        slowest_cursor(reader, settings.archived)?.filter(|(sequence, _)| *sequence < due);
    Ok(v1::ArchiveState {
        retention_s: settings.retention_ns / NS_PER_S,
        sealed_sequence: settings.sealed,
        archived_sequence: settings.archived,
        pruned_sequence: reader.pruned_sequence(),
        archives,
        blocking_cursor: blocking.map(|(_, name)| name).unwrap_or_default(),
        seal_is_due: settings.seal_is_due(reader, now)?,
    })
}

/// What an operator must know about archiving on this node. The time is that of the log, so an idle cluster has no alarm.
pub(super) fn alarms(storage: &storage::Handle) -> Result<Vec<String>, Error> {
    let mut alarms = Vec::from_iter(
        storage
            .pruning_failure()
            .map(|why| format!("this node cannot prune archived history: {why}")),
    );
    let reader = storage.reader()?;
    let (settings, now) = (Settings::read(&reader)?, reader.applied().clock.timestamp);
    if !is_read_only(storage)
        && let Some((_, until)) = settings.cut(&reader, now, u64::MAX)?
        && span(&reader, until)? > Duration::from_nanos(settings.retention_ns) + GRACE
    {
        alarms.push("archiving is overdue: see `farthing archive list`, and the log of `farthing backup follow --archive`".to_owned());
    }
    Ok(alarms)
}

fn invalid(field: &'static str, why: &str) -> Refused {
    Refused::invalid(vec![FieldError::new(field, why)])
}

/// Whether a node's own request is one of archiving, which is the remedy for a disk that is nearly full.
pub(super) fn is_step(sections: &[(SectionKind, usize, &[u8])]) -> bool {
    match sections {
        [(SectionKind::Configuration, ..)] => true,
        [(SectionKind::Records, 1, item)] => {
            RecordItem::split_from(item).is_some_and(|(item, _)| {
                item.namespace == NAMESPACE && item.key.starts_with(KEY_PREFIX)
            })
        }
        _ => false,
    }
}

impl Service {
    pub(super) fn new(context: Context) -> Self {
        Self {
            context,
            steps: Arc::default(),
        }
    }

    /// The earlier of the cluster's time and the voters' system clocks. A clock that is ahead would make young history look old.
    fn now(&self) -> u64 {
        let consensus = self.context.consensus();
        let system_ns = consensus.time().ok().and_then(|time| time.system_ns);
        let system_ns = system_ns.unwrap_or_else(|| consensus.system_time_ns());
        consensus.estimated_time_ns().min(system_ns)
    }

    /// The same with the caller's clock, which is the only one that does not belong to the cluster.
    fn now_with(&self, caller_ns: u64) -> Result<u64, Refused> {
        match caller_ns {
            0 => Err(invalid("now", "is required: upgrade the `farthing` binary")),
            _ => Ok(self.now().min(caller_ns)),
        }
    }

    async fn read<T>(
        &self,
        until: Instant,
        read: impl FnOnce(&Reader) -> Result<T, Error>,
    ) -> Result<T, Refused> {
        let reader = self
            .context
            .reader(Consistency::Linearizable, until)
            .await?;
        tokio::task::block_in_place(|| read(&reader))
            .map_err(|error| storage_failed(self.context.storage(), &error))
    }

    async fn reply(&self, now: u64, until: Instant) -> Result<Response<v1::ArchiveState>, Status> {
        Ok(self
            .context
            .reply(self.read(until, |reader| state(reader, now)).await?))
    }

    /// Refuses unless the restored archive holds every sealed change that has no archive yet.
    fn check_copy(
        &self,
        settings: &Settings,
        copy: &v1::PruneHistoryRequest,
    ) -> Result<(), Refused> {
        if copy.last_sequence != settings.sealed {
            let why = format!("the sealed history ends with change {}", settings.sealed);
            return Err(invalid("last_sequence", &why));
        }
        if !(1..=settings.archived + 1).contains(&copy.first_sequence) {
            let why = format!("the archive must hold change {}", settings.archived + 1);
            return Err(invalid("first_sequence", &why));
        }
        let storage = self.context.storage();
        let root = tokio::task::block_in_place(|| storage.tree()?.sealed_root(settings.sealed))
            .map_err(|error| storage_failed(storage, &error))?;
        match root {
            Some(root) if root.to_string() == copy.root => Ok(()),
            Some(_) => Err(invalid(
                "root",
                "the archive holds another history than this cluster",
            )),
            None => Err(invalid(
                "root",
                "this node is still hashing the sealed history; try again",
            )),
        }
    }

    async fn record(&self, archive: &Archive, until: Instant) -> Result<(), Refused> {
        let (key, value) = (archive.key(), archive.to_bytes());
        own_records::write(&self.context, (NAMESPACE, &key), VERSION_ANY, &value, until)
            .await
            .map(drop)
    }

    /// Updates the location of a listed archive. The repeat of a call changes nothing.
    async fn record_move(
        &self,
        copy: v1::PruneHistoryRequest,
        until: Instant,
    ) -> Result<(), Refused> {
        let listed = self
            .read(until, Reader::archives)
            .await?
            .into_iter()
            .find(|archive| {
                archive.last_sequence == copy.last_sequence
                    && (archive.root.is_empty() || archive.root == copy.root)
            });
        match listed {
            None => Err(invalid(
                "root",
                "the cluster lists no archive with this last change and root",
            )),
            Some(archive) if archive.location == copy.location => Ok(()),
            Some(archive) => {
                self.record(
                    &Archive {
                        location: copy.location,
                        ..archive
                    },
                    until,
                )
                .await
            }
        }
    }

    /// The state machine ignores a value that a concurrent call has overtaken.
    async fn set(&self, values: &[(u32, u64)], until: Instant) -> Result<(), Refused> {
        let items: Vec<u8> = values
            .iter()
            .flat_map(|&(setting, value)| {
                Setting {
                    setting,
                    reserved: 0,
                    value,
                }
                .to_bytes()
            })
            .collect();
        self.context
            .submit(
                &Access::own(&self.context),
                &[(SectionKind::Configuration, values.len(), &items)],
                until,
            )
            .await
            .map(drop)
    }
}

#[tonic::async_trait]
impl Archives for Service {
    async fn get_archives(
        &self,
        request: Request<v1::GetArchivesRequest>,
    ) -> Result<Response<v1::ArchiveState>, Status> {
        let access = Access::of(&request)?;
        access
            .require(|rights| {
                (!rights.may(Verb::Read) && !rights.may(Verb::Backup))
                    .then(|| "it needs `read` or `backup`".to_owned())
            })
            .await?;
        let _place = self.context.question(&access.principal())?;
        let mut reply = self.reply(self.now(), deadline(request.metadata())).await?;
        // It can be another tenant's.
        if !access.rights().await?.may(Verb::Backup) {
            reply.get_mut().blocking_cursor.clear();
        }
        Ok(reply)
    }

    async fn set_retention(
        &self,
        request: Request<v1::SetRetentionRequest>,
    ) -> Result<Response<v1::ArchiveState>, Status> {
        if let Some(reply) = forward::unary(&self.context, &request).await? {
            return Ok(reply);
        }
        let (until, retention_s) = (deadline(request.metadata()), request.get_ref().retention_s);
        if retention_s.checked_mul(NS_PER_S).is_none() {
            return Err(invalid("retention_s", "must be less than 584 years").into());
        }
        let _step = self.steps.lock().await;
        self.context.require_writable()?;
        self.set(&[(SETTING_RETENTION, retention_s)], until).await?;
        Access::of(&request)?.note_allowed(&format!("it set the retention to {retention_s} s"));
        self.reply(self.now(), until).await
    }

    async fn seal_history(
        &self,
        request: Request<v1::SealHistoryRequest>,
    ) -> Result<Response<v1::ArchiveState>, Status> {
        if let Some(reply) = forward::unary(&self.context, &request).await? {
            return Ok(reply);
        }
        let (until, span_min) = (
            deadline(request.metadata()),
            Duration::from_secs(request.get_ref().span_min_s),
        );
        let now = self.now_with(request.get_ref().now)?;
        let _step = self.steps.lock().await;
        self.context.require_writable()?;
        let next = |reader: &Reader| {
            let settings = Settings::read(reader)?;
            let last = slowest_cursor(reader, settings.archived)?
                .map_or(u64::MAX, |(sequence, _)| sequence);
            match settings.cut(reader, now, last)? {
                Some((sequence, time))
                    if settings.sealed == settings.archived && span(reader, time)? >= span_min =>
                {
                    Ok(Some((sequence, time.max(settings.sealed_time))))
                }
                _ => Ok(None),
            }
        };
        if let Some((sequence, time)) = self.read(until, next).await? {
            self.set(
                &[(SETTING_SEALED_TIME, time), (SETTING_SEALED, sequence)],
                until,
            )
            .await?;
        }
        self.reply(now, until).await
    }

    async fn prune_history(
        &self,
        request: Request<v1::PruneHistoryRequest>,
    ) -> Result<Response<v1::ArchiveState>, Status> {
        if let Some(reply) = forward::unary(&self.context, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let copy = request.into_inner();
        let now = self.now_with(copy.now)?;
        if !(1..=LOCATION_BYTES_MAX).contains(&copy.location.len())
            || copy.location.contains(char::is_control)
            || public_location(&copy.location) != copy.location
        {
            let why = "expected 1 to 512 bytes without control characters or credentials";
            return Err(invalid("location", why).into());
        }
        let _step = self.steps.lock().await;
        self.context.require_writable()?;
        let settings = self.read(until, Settings::read).await?;
        if copy.last_sequence > settings.archived {
            self.check_copy(&settings, &copy)?;
            let end_time = |reader: &Reader| {
                let is_due = settings.seal_is_due(reader, now)?;
                is_due.then(|| reader.end_time(settings.sealed)).transpose()
            };
            let Some(end_time) = self.read(until, end_time).await? else {
                let why = "the retention or a cursor still needs the sealed history, so nothing is pruned";
                return Err(invalid("last_sequence", why).into());
            };
            // The record comes first, so that no row is gone without its location.
            let archive = Archive {
                last_sequence: settings.sealed,
                until: end_time,
                location: copy.location,
                root: copy.root,
                archived_at: 0,
            };
            self.record(&archive, until).await?;
            self.set(&[(SETTING_ARCHIVED, settings.sealed)], until)
                .await?;
        } else {
            self.record_move(copy, until).await?;
        }
        self.reply(now, until).await
    }
}
