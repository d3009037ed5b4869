//! A state under construction.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use farthing_ledger::{
    EntryBuilder, EntryError, RecordFlags, RecordItem, RecordKey, SectionKind, VERSION_ANY,
};
use farthing_proto::convert::id::format_id;

use super::directory::{Finished, begin_log, beside, check_free, make_empty};
use super::{Error, Identity, Report, Until};
use crate::config::Config;
use crate::consensus::{self, membership_of};
use crate::log;
use crate::log::archive::Mark;
use crate::server::{LAST_NODE_ID, RESTORED};
use crate::state::{Input, Offline};
use crate::storage::snapshot::Repair;
use crate::storage::{self, AppliedState, DurableLog, LogId, Manifest, Storage};
use crate::{meta, node};

/// Entries that are applied here stand in no log: what matters is durable before the directory gets its name.
struct NoLog;

impl DurableLog for NoLog {
    fn wait_durable(&self, _index: u64, _timeout: Duration) -> bool {
        true
    }
}

/// See the module.
pub(super) struct Rebuild {
    /// The directory until it is complete.
    dir: PathBuf,
    state: Offline,
    storage: storage::Handle,
    report: Report,
    /// What was asked for is there; nothing behind it was applied.
    ended: bool,
}

impl Rebuild {
    /// Begins beside the configured directory, which must be free, with the snapshot whose files lie in `base`.
    pub(super) fn begin(
        config: &Config,
        identity: &Identity,
        base: &Path,
        manifest: Manifest,
    ) -> Result<Self, Error> {
        check_free(&config.dir)?;
        Self::begin_in(
            beside(&config.dir, "restoring"),
            config,
            identity,
            base,
            manifest,
        )
    }

    /// Begins in `dir`; what an earlier attempt has left there goes.
    pub(super) fn begin_in(
        dir: PathBuf,
        config: &Config,
        identity: &Identity,
        base: &Path,
        manifest: Manifest,
    ) -> Result<Self, Error> {
        make_empty(&dir)?;
        let base_index = manifest.log_id.index;
        let manifest = Manifest {
            cluster_id: identity.cluster_id,
            ..manifest
        };
        let repair = Repair::open(settings(&dir, config, identity))?;
        let (incoming, manifest) = repair.take(base, manifest)?;
        repair.install(incoming, &manifest)?;
        Self::open(dir, config, identity, base_index)
    }

    /// Begins in `dir` with nothing, for a log that has everything from its first entry on.
    pub(super) fn empty_in(
        dir: PathBuf,
        config: &Config,
        identity: &Identity,
    ) -> Result<Self, Error> {
        make_empty(&dir)?;
        Self::open(dir, config, identity, 0)
    }

    /// Goes on with the state that is in `dir`.
    pub(super) fn open(
        dir: PathBuf,
        config: &Config,
        identity: &Identity,
        base_index: u64,
    ) -> Result<Self, Error> {
        let settings = settings(&dir, config, identity);
        let (writer, storage) = Storage::open(settings, Arc::new(NoLog))?;
        let state = Offline::new(writer);
        let mut rebuild = Self {
            dir,
            state,
            storage,
            report: Report {
                cluster_id: format_id(identity.cluster_id),
                node_id: identity.node_id,
                base_index,
                ..Report::default()
            },
            ended: false,
        };
        rebuild.note();
        Ok(rebuild)
    }

    /// How far it is.
    pub(super) fn report(&self) -> &Report {
        &self.report
    }

    fn applied(&self) -> &AppliedState {
        self.state.applied()
    }

    fn note(&mut self) {
        let applied = self.state.applied().clone();
        let report = &mut self.report;
        report.log_index = applied.log_id.map_or(0, |id| id.index);
        report.sequence = applied.clock.sequence;
        report.timestamp = applied.clock.timestamp;
        report.account_count = applied.clock.account_count;
        report.transfer_count = applied.clock.transfer_count;
        report.digest = format!("{:032x}", applied.comparable_digest());
    }

    pub(super) fn check_begins_before(&self, until: &Until) -> Result<(), Error> {
        if until.allows(self.applied()) {
            return Ok(());
        }
        let (sequence, time) = (self.report.sequence, self.last_time());
        Err(Error::OutOfReach(format!(
            "the snapshot is past the restore point: it includes changes up to {sequence}, at {time}"
        )))
    }

    pub(super) fn check_reaches(&self, until: &Until) -> Result<(), Error> {
        match until.sequence {
            // A chain is never cut, so that it may end a little before.
            Some(wanted) if !self.ended && self.report.sequence < wanted => {
                Err(Error::OutOfReach(format!(
                    "the backup ends with change {}, before {wanted}",
                    self.report.sequence
                )))
            }
            _ if !self.ended
                && until
                    .timestamp
                    .is_some_and(|wanted| self.report.timestamp < wanted) =>
            {
                Err(Error::OutOfReach(format!(
                    "the backup's last change is at {}, before the requested time, so changes may be missing; omit the time to restore the whole backup",
                    self.last_time()
                )))
            }
            _ => Ok(()),
        }
    }

    fn last_time(&self) -> String {
        let time = chrono::DateTime::from_timestamp_nanos(self.report.timestamp.cast_signed());
        time.to_rfc3339_opts(chrono::SecondsFormat::AutoSi, true)
    }

    /// Index of the entry that comes next.
    pub(super) fn next_index(&self) -> u64 {
        self.applied().log_id.map_or(0, |id| id.index + 1)
    }

    /// Applies the next entry; one that is applied already is passed over. False when nothing behind it is wanted.
    pub(super) fn take(&mut self, entry: log::Entry, until: &Until) -> Result<bool, Error> {
        let index = entry.log_id.index;
        let next = self.next_index();
        if index < next {
            return Ok(true);
        }
        if index > next {
            let why = format!("entries {next} to {} are missing", index - 1);
            return Err(Error::Unusable(why));
        }
        let input = match entry.kind {
            log::EntryKind::Normal => Input::Command(entry.payload),
            log::EntryKind::Blank => Input::Blank,
            log::EntryKind::Membership => Input::Membership(entry.payload),
        };
        let log_id = LogId {
            term: entry.log_id.term,
            node: entry.log_id.node,
            index,
        };
        self.ended = !self.state.take(log_id, input, until)?;
        self.note();
        let applied = self.report.log_index == index;
        self.report.entries += u64::from(applied);
        self.report.cut = self.ended && applied;
        Ok(!self.ended)
    }

    /// Compares the state with what the old cluster had after the same entry.
    pub(super) fn compare(&mut self, mark: &Mark) -> Result<bool, Error> {
        if mark.index != self.report.log_index {
            return Ok(true);
        }
        let applied = self.applied();
        if (applied.comparable_digest(), applied.clock.sequence) != (mark.digest, mark.sequence) {
            return Err(Error::Unusable(format!(
                "after entry {} the state differs from the original cluster's: digest {:032x}, expected {:032x}",
                mark.index,
                applied.comparable_digest(),
                mark.digest
            )));
        }
        self.report.digests_compared += 1;
        Ok(true)
    }

    /// Ends with the new cluster's own entries, makes everything durable, and gives the directory its other parts.
    pub(super) fn finish(
        mut self,
        config: &Config,
        identity: &Identity,
    ) -> Result<Finished, Error> {
        let last = self.applied().log_id.unwrap_or_default();
        let term = last.term + 1;
        let own = |index| LogId {
            term,
            node: 0,
            index,
        };
        let everything = Until::default();
        let ids = self.highest_node_id(identity)?;
        let ids = record(self.applied().clock.timestamp + 1, &ids.to_le_bytes());
        let ids = ids.map_err(|error| Error::Unusable(error.to_string()))?;
        self.state
            .take(own(last.index + 1), Input::Command(ids.into()), &everything)?;
        let members = membership_of(&identity.members).map_err(Error::io(&self.dir))?;
        let end = own(last.index + 2);
        self.state
            .take(end, Input::Membership(members), &everything)?;
        let ticket = self.state.seal()?;
        self.storage.build_checkpoint(&ticket)?;
        drop(self.state);
        self.storage.shutdown();
        let end = log::LogId {
            term,
            node: 0,
            index: end.index,
        };
        begin_log(&self.dir, config, identity, end)?;
        drop(meta::claim(
            &self.dir,
            identity.cluster_id,
            identity.node_id,
        )?);
        Ok(Finished::new(self.dir, self.report))
    }

    /// Ends with the state as it is.
    pub(super) fn close(self) -> Report {
        drop(self.state);
        self.storage.shutdown();
        self.report
    }

    /// The highest id that any node had: it is not given out again, for directories and certificates go by it.
    fn highest_node_id(&self, identity: &Identity) -> Result<u64, Error> {
        let (namespace, key) = LAST_NODE_ID;
        let record = match RecordKey::new(namespace, key) {
            Some(key) => self.storage.reader()?.record(&key)?,
            None => None,
        };
        let given = record.and_then(|record| record.value.as_slice().try_into().ok());
        let given = given.map(u64::from_le_bytes);
        let old = match &self.applied().membership {
            Some((id, bytes)) => {
                consensus::inspect::membership(id.index, bytes)
                    .map_err(Error::Unusable)?
                    .members
            }
            None => vec![],
        };
        let old = old.iter().map(|member| member.id);
        let all = identity.members.keys().copied().chain(old).chain(given);
        Ok(all.max().unwrap_or(0))
    }
}

fn settings(dir: &Path, config: &Config, identity: &Identity) -> storage::Config {
    storage::Config {
        dir: dir.to_owned(),
        cluster_id: identity.cluster_id,
        ..node::storage_config(config)
    }
}

/// An entry that writes the last node id, and the time of this restore so that payout workers hold what it rolled back.
fn record(time: u64, value: &[u8]) -> Result<Vec<u8>, EntryError> {
    let (namespace, key) = LAST_NODE_ID;
    let item = RecordItem {
        // The clock's next nanosecond belongs to this item alone.
        operation_id: u128::from(time) << 64 | 1,
        expected_version: VERSION_ANY,
        namespace,
        flags: RecordFlags::default(),
        reserved: 0,
        key,
        value,
    };
    let mut items = Vec::new();
    item.write_to(&mut items);
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    let restored = RecordItem {
        operation_id: item.operation_id + 1,
        namespace: RESTORED.0,
        key: RESTORED.1,
        value: &time.max(now.as_nanos() as u64).to_le_bytes(),
        ..item
    };
    restored.write_to(&mut items);
    let mut entry = EntryBuilder::new(time);
    entry.push_sections(b"", &[(SectionKind::Records, 2, &items)])?;
    Ok(entry.finish())
}

/// Bytes of an entry that is only read.
pub(super) const READ_BYTES_MAX: u64 = 4 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_node_id_is_an_entry() {
        let bytes = record(7, b"12345678").unwrap_or_default();
        assert!(farthing_ledger::EntryReader::new(&bytes).is_ok());
    }
}
