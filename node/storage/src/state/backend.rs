//! What keeps the state that entries are applied to.

use std::path::PathBuf;

use bytes::Bytes;
use farthing_ledger::billing::{BillingStatus, has_unknown_command};
use farthing_ledger::{EntryBuilder, EntryReader};
use farthing_rules::{Applied, Applier, DecodedEntry};

use super::Error;
use super::fatal::catch_bugs;
use crate::{AppliedState, LogId, Manifest, Reach, SealTicket, Writer};

/// A state that takes entries in order: RocksDB and its window in a node, memory in a simulator. An error stops the
/// node.
pub trait Backend: Send + 'static {
    /// Index of the last entry; `None` before the first.
    fn applied_index(&self) -> Option<u64>;

    /// Applies a decoded entry, `bytes` of the log; readers see what it changed when this returns.
    ///
    /// # Errors
    /// See [`Error`].
    fn apply(
        &mut self,
        log_id: LogId,
        bytes: &Bytes,
        entry: &EntryReader<'_>,
    ) -> Result<Applied, Error>;

    /// The same if it needs nothing but memory. `None` leaves the entry, and any error, to [`Backend::apply`].
    fn apply_in_memory(&mut self, _log_id: LogId, _entry: &EntryReader<'_>) -> Option<Applied> {
        None
    }

    /// Takes an entry without changes: a blank one, or a membership.
    ///
    /// # Errors
    /// When storage failed, or the entry does not follow the last one.
    fn push_empty(&mut self, log_id: LogId, membership: Option<Bytes>) -> Result<(), crate::Error>;

    /// Ends what is gathered for the disk, so that a snapshot can contain exactly what is applied now.
    ///
    /// # Errors
    /// When storage failed, or nothing was applied yet.
    fn seal(&mut self) -> Result<SealTicket, crate::Error>;

    /// Replaces everything by a received snapshot.
    ///
    /// # Errors
    /// When it is not what its manifest says, or storage failed.
    fn install(&mut self, dir: PathBuf, manifest: &Manifest) -> Result<(), crate::Error>;

    /// Called about once a second while no entries come.
    ///
    /// # Errors
    /// When storage failed.
    fn tick(&mut self) -> Result<(), crate::Error>;
}

/// The state of a node: in storage.
pub(super) struct Stored {
    writer: Writer,
    applier: Applier,
    /// Why [`Backend::apply_in_memory`] could not store an entry.
    failure: Option<Error>,
}

impl Stored {
    pub(super) fn new(writer: Writer) -> Self {
        Self {
            writer,
            applier: Applier::new(),
            failure: None,
        }
    }

    /// What is applied.
    pub(super) fn applied(&self) -> &AppliedState {
        self.writer.applied()
    }

    /// What an entry does, which is not done yet.
    pub(super) fn work_out(
        &mut self,
        index: u64,
        entry: &EntryReader<'_>,
        reach: Reach,
    ) -> Result<Applied, Error> {
        catch_bugs(index, || self.evaluate(index, entry, reach))
    }

    fn evaluate(
        &mut self,
        index: u64,
        entry: &EntryReader<'_>,
        reach: Reach,
    ) -> Result<Applied, Error> {
        let decoded = DecodedEntry::new(entry);
        let view = self.writer.prefetch_decoded(&decoded, reach)?;
        fail::fail_point!("state.before_apply");
        let applied = self.applier.apply(&view, decoded);
        #[cfg(feature = "failpoints")]
        if let Ok(applied) = &applied {
            super::fatal::plant(index, &view, applied)?;
        }
        // First of all: a rule that asked for what was not gathered may have been answered wrongly.
        view.check()?;
        let applied = applied.map_err(|broken| Error::Broken {
            index,
            why: broken.to_string(),
        })?;
        for (request, results) in entry.requests().zip(&applied.results) {
            let mut statuses = results
                .sections
                .iter()
                .flatten()
                .map(|result| result.status);
            if request.is_billing()
                && statuses.any(|status| status == BillingStatus::Malformed.code())
                && has_unknown_command(&request)
            {
                return Err(Error::Entry {
                    index,
                    why: "unknown billing command; upgrade this node".into(),
                });
            }
        }
        Ok(applied)
    }

    fn store(&mut self, log_id: LogId, applied: Applied) -> Result<Applied, Error> {
        catch_bugs(log_id.index, || {
            Ok(self.writer.push(log_id, &applied.changes, None)?)
        })?;
        Ok(applied)
    }

    /// Names the request at which an entry fails, so that the operator can stop its client. Changes no state.
    fn failing_request(&mut self, index: u64, entry: &EntryReader<'_>) -> Option<String> {
        let lengths: Vec<usize> = (1..=entry.request_count()).collect();
        let position = lengths.partition_point(|&length| {
            let mut prefix = EntryBuilder::new(entry.proposed_time());
            let mut requests = entry.requests().take(length);
            // The failure may have left the applier's buffers in use.
            self.applier = Applier::new();
            requests.all(|request| prefix.push(request.bytes()).is_ok())
                && EntryReader::new(&prefix.finish())
                    .is_ok_and(|prefix| self.work_out(index, &prefix, Reach::Disk).is_ok())
        });
        let request = entry.requests().nth(position)?;
        let source = match request.pulse_count() {
            0 => format!(
                "principal {:?}",
                String::from_utf8_lossy(request.principal())
            ),
            _ => "the expiry of pending transfers".to_owned(),
        };
        Some(format!(
            " (request {} of {}, {source})",
            position + 1,
            lengths.len()
        ))
    }
}

impl Backend for Stored {
    fn applied_index(&self) -> Option<u64> {
        self.writer.applied().log_id.map(|id| id.index)
    }

    fn apply(
        &mut self,
        log_id: LogId,
        _bytes: &Bytes,
        entry: &EntryReader<'_>,
    ) -> Result<Applied, Error> {
        if let Some(error) = self.failure.take() {
            return Err(error);
        }
        let index = log_id.index;
        let mut applied = self.work_out(index, entry, Reach::Disk);
        if let Err(Error::Broken { why, .. }) = &mut applied {
            why.extend(self.failing_request(index, entry));
        }
        self.store(log_id, applied?)
    }

    fn apply_in_memory(&mut self, log_id: LogId, entry: &EntryReader<'_>) -> Option<Applied> {
        let applied = self.work_out(log_id.index, entry, Reach::Memory).ok()?;
        let stored = self.store(log_id, applied);
        stored.map_err(|error| self.failure = Some(error)).ok()
    }

    fn push_empty(&mut self, log_id: LogId, membership: Option<Bytes>) -> Result<(), crate::Error> {
        self.writer.push_empty(log_id, membership)
    }

    fn seal(&mut self) -> Result<SealTicket, crate::Error> {
        self.writer.seal()
    }

    fn install(&mut self, dir: PathBuf, manifest: &Manifest) -> Result<(), crate::Error> {
        self.writer.install(dir, manifest)
    }

    fn tick(&mut self) -> Result<(), crate::Error> {
        self.writer.tick()
    }
}
