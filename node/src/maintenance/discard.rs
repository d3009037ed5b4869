//! `farthing-node discard-entry`: truncates every member's log before an entry that none of them applied.
//!
//! It is a two-phase commit, with the operator as coordinator. No member truncates until all have promised not to
//! start, so one member cannot apply the entry with a fixed binary while another discards it. Each step is idempotent.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use farthing_proto::convert::id::format_id;
use serde_json::{Value, json};

use super::last_run::LastRun;
use super::plan::{self, Plan, Waivers};
use super::report::{PREPARED, Report};
use super::{Error, export};
use crate::consensus::inspect::{Members, membership};
use crate::disk::RealDisk;
use crate::log::{self, EntryKind, Log};
use crate::meta::{self, DirLock, NodeMeta};
use crate::{consensus, inspect};

/// In the archive: the discarded entries.
const ENTRIES: &str = "entries.jsonl";
/// In the archive: the member's report, moved there by the last step of a commit.
const COMMITTED: &str = "report.json";

/// An index is discarded at most once: the next leader's blank entry takes its place.
fn archive(dir: &Path, index: u64) -> PathBuf {
    dir.join("discarded").join(index.to_string())
}

pub(super) fn prepare(dir: &Path, index: u64) -> Result<Value, Error> {
    if let Some(report) = Report::read(&archive(dir, index).join(COMMITTED))? {
        return Ok(json!(report));
    }
    let _lock = lock(dir)?;
    match Report::read(&dir.join(PREPARED))? {
        Some(report) if report.index == index => Ok(json!(report)),
        Some(other) => Err(Error::Refused(format!(
            "this node is prepared to discard entry {}: commit or cancel that first",
            other.index
        ))),
        None => {
            let report = json!(examine(dir, index)?);
            meta::replace(dir, PREPARED, report.to_string().as_bytes()).map_err(Error::at(dir))?;
            Ok(report)
        }
    }
}

fn examine(dir: &Path, index: u64) -> Result<Report, Error> {
    let node = identity(dir)?;
    let found = inspect::inspect_locked(dir, false).map_err(Error::at(dir))?;
    let mut last_run = LastRun::read(dir);
    let flushed = found
        .state
        .commit
        .as_ref()
        .map(|commit| commit.applied.index);
    let purged = found.log.purged.map(|purged| purged.index);
    last_run.applied = last_run.applied.max(flushed).max(purged);
    plan::check_unapplied(node.node_id, last_run.applied, index).map_err(Error::Refused)?;
    if let Some(problem) = found.problems.first() {
        return Err(Error::at(dir)(problem));
    }
    let log = open_log(dir, node)?;
    last_run.cover(node.incarnation, node.node_id, &log);
    let mut report = Report {
        cluster_id: format_id(node.cluster_id),
        node_id: node.node_id,
        index,
        term: log.vote().map_or(0, |vote| vote.term),
        last_run,
        starts_seen: found
            .claims
            .iter()
            .map(|claim| (claim.node, claim.incarnation))
            .collect(),
        ..Report::default()
    };
    if let Some(members) = found.state.commit.and_then(|commit| commit.members) {
        add_members(&mut report, &members);
    }
    export::each_entry(&log, flushed.map_or(0, |flushed| flushed + 1), |entry| {
        if entry.kind == EntryKind::Membership {
            let members = membership(entry.log_id.index, &entry.payload);
            add_members(&mut report, &members.map_err(io::Error::other)?);
        }
        Ok(())
    })
    .map_err(Error::at(dir))?;
    Ok(report)
}

fn add_members(report: &mut Report, Members { index, members }: &Members) {
    let ids = members.iter().map(|member| member.id);
    if *index < report.index {
        let voters = members.iter().filter(|member| member.voter);
        report.voters = voters.map(|member| member.id).collect();
        report.members = ids.collect();
    } else {
        report.later_members.extend(ids);
    }
}

pub(super) fn commit(dir: &Path, reports: &[Report], waivers: &Waivers) -> Result<Value, Error> {
    let Some(index) = reports.first().map(|report| report.index) else {
        return Err(Error::Refused("there are no reports".into()));
    };
    let archive = archive(dir, index);
    let result = |changed| json!({"index": index, "changed": changed, "saved": archive.join(ENTRIES).display().to_string()});
    if Report::read(&archive.join(COMMITTED))?.is_some() {
        return Ok(result(false));
    }
    let lock = lock(dir)?;
    let node = identity(dir)?;
    let Some(own) = Report::read(&dir.join(PREPARED))? else {
        return Err(Error::Refused(
            "this node is not prepared: run `discard-entry prepare` on every member".into(),
        ));
    };
    let plan = plan::decide(&own, reports, waivers).map_err(Error::Refused)?;
    // Older releases ignore the prepared report. An interrupted commit may have counted a start itself.
    if node.incarnation != own.last_run.incarnation && !archive.exists() {
        return Err(Error::Refused(
            "this node has run since it was prepared: cancel, and prepare again".into(),
        ));
    }
    let log = open_log(dir, node)?;

    // Nothing is refused from here on.
    save_entries(dir, &log, index).map_err(Error::at(&archive))?;
    truncate(dir, &log, &own, &plan).map_err(Error::at(dir))?;
    log.close();
    drop(lock);
    // Counting a start tells this directory from a copy that still holds the entry.
    let claim = meta::claim(dir, node.cluster_id, node.node_id).map_err(Error::at(dir))?;
    let last_run = LastRun {
        incarnation: claim.meta.incarnation,
        fatal_entry: None,
        ..own.last_run
    };
    last_run.write(dir).map_err(Error::at(dir))?;
    fs::rename(dir.join(PREPARED), archive.join(COMMITTED)).map_err(Error::at(dir))?;
    sync(&archive)
        .and_then(|()| sync(dir))
        .map_err(Error::at(dir))?;
    Ok(result(true))
}

fn save_entries(dir: &Path, log: &Log, index: u64) -> io::Result<()> {
    let archive = archive(dir, index);
    fs::create_dir_all(&archive)?;
    // After an interrupted commit, the log may no longer have what the file has.
    if !archive.join(ENTRIES).try_exists()? {
        export::write(log, index, &archive.join(ENTRIES))?;
    }
    archive.ancestors().take(3).try_for_each(sync)
}

fn truncate(dir: &Path, log: &Log, own: &Report, plan: &Plan) -> io::Result<()> {
    let is_discarded = |id: log::LogId| id.index >= own.index;
    let last = log.state().last;
    let kept = match last.is_some_and(is_discarded) {
        true => own
            .index
            .checked_sub(1)
            .and_then(|index| log.log_id_at(index)),
        false => last,
    };
    if log.committed().is_some_and(is_discarded) {
        // Durable with the vote. A stale hint would mark the next leader's entries as committed.
        log.save_committed(kept);
    }
    // A learner that has not yet heard from a leader stays empty.
    if log.vote().is_some() {
        let vote = log::Vote {
            term: plan.term,
            node: own.node_id,
            committed: false,
        };
        log::wait(|done| log.save_vote(vote, done))?;
    }
    log::wait(|done| log.truncate_after(kept, done))?;
    let roster = consensus::inspect::members(dir).map_err(io::Error::other)?;
    if roster.is_some_and(|roster| roster.index >= own.index) {
        // The node writes it again from its log.
        fs::remove_file(dir.join("members.meta"))?;
    }
    consensus::require_starts(dir, &plan.starts)
}

pub(super) fn cancel(dir: &Path) -> Result<Value, Error> {
    let _lock = lock(dir)?;
    let Some(own) = Report::read(&dir.join(PREPARED))? else {
        return Ok(json!({"changed": false}));
    };
    if archive(dir, own.index).exists() {
        return Err(Error::Refused(
            "this node has begun to commit: repeat `discard-entry commit` on every member".into(),
        ));
    }
    fs::remove_file(dir.join(PREPARED))
        .and_then(|()| sync(dir))
        .map_err(Error::at(dir))?;
    Ok(json!({"changed": true}))
}

/// Locks a stopped node's directory. Another user, such as root, would leave files that the node cannot write.
fn lock(dir: &Path) -> Result<Option<DirLock>, Error> {
    let path = dir.join("node.meta");
    let owner = fs::metadata(&path).map_err(Error::at(&path))?.uid();
    if owner != rustix::process::geteuid().as_raw() {
        return Err(Error::Refused(format!(
            "run this command as the node's user (uid {owner})"
        )));
    }
    inspect::lock(dir).map_err(|error| match error {
        inspect::Error::InUse(_) => Error::Refused(format!("{error}: stop it first")),
        _ => Error::Failed(error.to_string()),
    })
}

fn identity(dir: &Path) -> Result<NodeMeta, Error> {
    let (node, problems) = meta::look(dir);
    node.ok_or_else(|| Error::at(dir)(problems.join("; ")))
}

/// Opens the log with the segment size that it has, because another size would replace its spare segments.
fn open_log(dir: &Path, node: NodeMeta) -> Result<Log, Error> {
    let path = dir.join("log");
    let mut config = log::Config::new(&path, node.cluster_id, node.node_id);
    let files = fs::read_dir(&path)
        .map_err(Error::at(&path))?
        .flatten()
        .map(|file| file.path());
    if let Some(newest) = files
        .filter(|file| file.extension() == Some("log".as_ref()))
        .max()
    {
        let length = newest.metadata().map_err(Error::at(&newest))?.len();
        config.segment_bytes = u32::try_from(length).map_err(Error::at(&newest))?;
    }
    Log::open(Arc::new(RealDisk), config).map_err(Error::at(&path))
}

fn sync(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}
