//! `DIR/last-run`: how far this directory has ever applied the log.
//!
//! The stored state cannot tell, because a node acknowledges entries long before it flushes them. A failure during
//! replay therefore does not prove that the entry was never applied. The node writes this record when it exits, which
//! costs the write path nothing. After a run that left no record, every entry that the run held may have been applied.

use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::log::Log;
use crate::meta::{self, NodeMeta};
use crate::state::FatalEntry;

const FILE: &str = "last-run";

/// A log id, in Raft's order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) term: u64,
    pub(super) index: u64,
}

/// What is known of all runs up to one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LastRun {
    /// The directory's start counter during that run.
    pub(super) incarnation: u64,
    /// The highest index known to have been applied.
    pub(super) applied: Option<u64>,
    /// Entries up to this one may have been applied by a run that left no record.
    pub(super) unknown_through: Option<Position>,
    /// The entry that last stopped the node, unless it is known to have been applied since.
    pub(super) fatal_entry: Option<FatalEntry>,
}

impl LastRun {
    /// A missing or corrupt file covers no run.
    pub(super) fn read(dir: &Path) -> Self {
        let text = std::fs::read_to_string(dir.join(FILE)).unwrap_or_default();
        text.split_once('\n')
            .filter(|(json, _)| with_checksum(json) == text)
            .and_then(|(json, _)| serde_json::from_str(json).ok())
            .unwrap_or_default()
    }

    pub(super) fn write(&self, dir: &Path) -> io::Result<()> {
        meta::replace(
            dir,
            FILE,
            with_checksum(&serde_json::to_string(self)?).as_bytes(),
        )
    }

    /// Extends the record to run `incarnation`, given the log as that run left it.
    pub(super) fn cover(&mut self, incarnation: u64, node_id: u64, log: &Log) {
        if self.incarnation == incarnation {
            return;
        }
        let last = log.state().last.map(|id| Position {
            term: id.term,
            index: id.index,
        });
        // A leader can acknowledge an entry that is durable only on its followers.
        let led = log
            .vote()
            .filter(|vote| vote.committed && vote.node == node_id);
        let proposed = led.map(|vote| Position {
            term: vote.term,
            index: u64::MAX,
        });
        self.unknown_through = self.unknown_through.max(last).max(proposed);
        self.incarnation = incarnation;
    }
}

fn with_checksum(json: &str) -> String {
    format!("{json}\n{:08x}\n", crc32c::crc32c(json.as_bytes()))
}

/// The current run of a node. Drop it before the directory's lock.
pub(crate) struct Run<'a> {
    dir: &'a Path,
    node: NodeMeta,
    earlier: LastRun,
    is_applying: bool,
}

impl<'a> Run<'a> {
    pub(crate) fn begin(dir: &'a Path, node: NodeMeta) -> Self {
        Self {
            dir,
            node,
            earlier: LastRun::read(dir),
            is_applying: false,
        }
    }

    /// Call it before Raft changes the log or applies an entry.
    pub(crate) fn begin_applying(&mut self, log: &Log) {
        self.earlier
            .cover(self.node.incarnation - 1, self.node.node_id, log);
        self.is_applying = true;
    }

    /// Records this run. Call it only when no further entry can be applied.
    pub(crate) fn end(&self, applied: Option<u64>, fatal: Option<&FatalEntry>) {
        let fatal = fatal.or(self.earlier.fatal_entry.as_ref());
        let record = LastRun {
            incarnation: self.node.incarnation,
            applied: applied.max(self.earlier.applied),
            unknown_through: self.earlier.unknown_through,
            fatal_entry: fatal.filter(|fatal| applied < Some(fatal.index)).cloned(),
        };
        if let Err(error) = record.write(self.dir) {
            tracing::warn!(%error, "cannot record the applied index");
        }
    }
}

impl Drop for Run<'_> {
    /// A start that fails early, for example on a port in use, keeps a complete record complete.
    fn drop(&mut self) {
        let is_complete = self.earlier.incarnation == self.node.incarnation - 1;
        if !self.is_applying && is_complete {
            self.end(None, None);
        }
    }
}
