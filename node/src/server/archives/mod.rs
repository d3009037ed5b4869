//! `farthing.v1.Archives`: the two steps by which history leaves the nodes. A node never contacts the object store.

mod errors;

use std::time::{Duration, Instant};

use farthing_ledger::archive::{
    FEATURE_LEVEL, SETTING_ARCHIVED, SETTING_RETENTION, SETTING_SEALED, SETTING_SEALED_TIME,
};
use farthing_ledger::{
    NS_PER_S, RecordItem, SETTING_FEATURE_LEVEL, SectionKind, Setting, VERSION_ANY,
};
use farthing_proto::access::Verb;
use farthing_proto::archive::READ_ONLY_FILE;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::{FieldError, Reason, Refused};
use farthing_proto::v1::{self, archives_server::Archives};
use tonic::{Request, Response, Status};

pub(super) use self::errors::{check_results, of_original, of_read, of_repeat};
use super::access::{Access, CURSORS};
use super::context::{Context, deadline, storage_failed};
use super::{forward, own_records};
use crate::storage::archive::{Archive, KEY_PREFIX, LOCATION_BYTES_MAX, NAMESPACE};
use crate::storage::{self, Error, Reader};

/// Whether the node's directory is marked as a restored archive, whose books must not change.
pub(crate) fn is_read_only(storage: &storage::Handle) -> bool {
    storage.dir().join(READ_ONLY_FILE).exists()
}

/// Keeps a response within a message.
const LISTED_MAX: usize = 4_096;
/// How long archiving may be overdue before a node raises an alarm.
const GRACE: Duration = Duration::from_secs(86_400);

#[derive(Clone)]
pub(super) struct Service(pub(super) Context);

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
    } in reader.archives()?
    {
        archives.push(v1::ArchivedRange {
            first_sequence,
            last_sequence,
            until,
            location,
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

/// Takes a snapshot after each pruning, because the previous one keeps the deleted files on disk. Never returns.
pub(super) async fn keep_freeing(context: Context) {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        if context.storage().take_pruning_end()
            && let Err(error) = context.consensus().snapshot().await
        {
            tracing::warn!(%error, "cannot take a snapshot after pruning");
        }
    }
}

/// Whether a node's own request is one of archiving, which is the remedy for a disk that is nearly full.
pub(super) fn is_step(sections: &[(SectionKind, usize, &[u8])]) -> bool {
    match sections {
        [(SectionKind::Configuration, _, items)] => items
            .as_chunks()
            .0
            .iter()
            .all(|item| Setting::from_bytes(item).setting != SETTING_FEATURE_LEVEL),
        [(SectionKind::Records, 1, item)] => {
            RecordItem::split_from(item).is_some_and(|(item, _)| {
                item.namespace == NAMESPACE && item.key.starts_with(KEY_PREFIX)
            })
        }
        _ => false,
    }
}

impl Service {
    fn now(&self) -> u64 {
        self.0.consensus().estimated_time_ns()
    }

    async fn read<T>(
        &self,
        until: Instant,
        read: impl FnOnce(&Reader) -> Result<T, Error>,
    ) -> Result<T, Refused> {
        let reader = self.0.reader(Consistency::Linearizable, until).await?;
        tokio::task::block_in_place(|| read(&reader))
            .map_err(|error| storage_failed(self.0.storage(), &error))
    }

    async fn reply(&self, until: Instant) -> Result<Response<v1::ArchiveState>, Status> {
        Ok(self
            .0
            .reply(self.read(until, |reader| state(reader, self.now())).await?))
    }

    /// An older node would stop at these settings.
    async fn require_level(&self, until: Instant) -> Result<(), Refused> {
        self.0.require_writable()?;
        if self
            .read(until, |reader| reader.setting(SETTING_FEATURE_LEVEL))
            .await?
            >= Some(FEATURE_LEVEL.into())
        {
            return Ok(());
        }
        let message = format!(
            "archiving needs feature level {FEATURE_LEVEL}: upgrade every node, then run `farthing cluster raise-level`"
        );
        Err(Refused::new(Reason::Unsupported, message))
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
        self.0
            .submit(
                &Access::own(&self.0),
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
                (!rights.may(Verb::Read) && !rights.may(Verb::Operate))
                    .then(|| "it needs `read` or `operate`".to_owned())
            })
            .await?;
        let _place = self.0.question(&access.principal())?;
        let mut reply = self.reply(deadline(request.metadata())).await?;
        // It can be another tenant's.
        if !access.rights().await?.may(Verb::Operate) {
            reply.get_mut().blocking_cursor.clear();
        }
        Ok(reply)
    }

    async fn set_retention(
        &self,
        request: Request<v1::SetRetentionRequest>,
    ) -> Result<Response<v1::ArchiveState>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (until, retention_s) = (deadline(request.metadata()), request.get_ref().retention_s);
        if retention_s.checked_mul(NS_PER_S).is_none() {
            return Err(Refused::invalid(vec![FieldError::new(
                "retention_s",
                "must be less than 584 years",
            )])
            .into());
        }
        self.require_level(until).await?;
        self.set(&[(SETTING_RETENTION, retention_s)], until).await?;
        Access::of(&request)?.note_allowed(&format!("it set the retention to {retention_s} s"));
        self.reply(until).await
    }

    async fn seal_history(
        &self,
        request: Request<v1::SealHistoryRequest>,
    ) -> Result<Response<v1::ArchiveState>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (until, span_min) = (
            deadline(request.metadata()),
            Duration::from_secs(request.get_ref().span_min_s),
        );
        self.require_level(until).await?;
        let next = |reader: &Reader| {
            let settings = Settings::read(reader)?;
            let last = slowest_cursor(reader, settings.archived)?
                .map_or(u64::MAX, |(sequence, _)| sequence);
            match settings.cut(reader, self.now(), last)? {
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
        self.reply(until).await
    }

    async fn prune_history(
        &self,
        request: Request<v1::PruneHistoryRequest>,
    ) -> Result<Response<v1::ArchiveState>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let until = deadline(request.metadata());
        let v1::PruneHistoryRequest {
            last_sequence,
            location,
        } = request.into_inner();
        let invalid =
            |field, why: &str| Err(Refused::invalid(vec![FieldError::new(field, why)]).into());
        if !(1..=LOCATION_BYTES_MAX).contains(&location.len())
            || location.contains(char::is_control)
        {
            return invalid(
                "location",
                "expected 1 to 512 bytes without control characters",
            );
        }
        self.require_level(until).await?;
        let settings = self.read(until, Settings::read).await?;
        if last_sequence > settings.archived {
            if last_sequence != settings.sealed {
                return invalid(
                    "last_sequence",
                    &format!("the sealed history ends with change {}", settings.sealed),
                );
            }
            if settings.retention_ns == 0 {
                return invalid(
                    "last_sequence",
                    "the retention is off, so nothing is pruned",
                );
            }
            // The record comes first, so that no row is gone without its location.
            let archive = Archive {
                last_sequence,
                until: settings.sealed_time,
                location,
            };
            own_records::write(
                &self.0,
                (NAMESPACE, &archive.key()),
                VERSION_ANY,
                &archive.to_bytes(),
                until,
            )
            .await?;
            self.set(&[(SETTING_ARCHIVED, last_sequence)], until)
                .await?;
        }
        self.reply(until).await
    }
}
