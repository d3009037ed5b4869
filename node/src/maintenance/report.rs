//! What one member tells the others before an entry is discarded.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::Error;
use super::last_run::LastRun;

/// The member's own report. The node does not start while this file exists, so the report stays true.
pub(super) const PREPARED: &str = "discard-prepared.json";
/// Enough for the reports of a thousand members.
const REPORTS_BYTES_MAX: u64 = 16 << 20;

/// The output of `discard-entry prepare`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) cluster_id: String,
    pub(super) node_id: u64,
    /// The first entry to discard.
    pub(super) index: u64,
    /// The term of the member's vote.
    pub(super) term: u64,
    pub(super) last_run: LastRun,
    /// The highest start counter that it has seen from each node.
    pub(super) starts_seen: BTreeMap<u64, u64>,
    /// The voters of the last membership that it has before the entry.
    pub(super) voters: BTreeSet<u64>,
    /// The voters and learners of that membership.
    pub(super) members: BTreeSet<u64>,
    /// The nodes in memberships that will be discarded.
    pub(super) later_members: BTreeSet<u64>,
}

impl Report {
    /// `None` if there is no such file.
    pub(super) fn read(path: &Path) -> Result<Option<Self>, Error> {
        match std::fs::read(path) {
            Ok(bytes) => serde_json::from_slice(&bytes)
                .map(Some)
                .map_err(Error::at(path)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(Error::at(path)(error)),
        }
    }
}

/// Reads the collected reports from a file, or from standard input for `-`.
pub(super) fn read_all(path: &Path) -> Result<Vec<Report>, Error> {
    let source: Box<dyn Read> = match path.to_str() {
        Some("-") => Box::new(io::stdin()),
        _ => Box::new(File::open(path).map_err(Error::at(path))?),
    };
    let text = io::read_to_string(source.take(REPORTS_BYTES_MAX)).map_err(Error::at(path))?;
    let reports = serde_json::Deserializer::from_str(&text).into_iter();
    reports.collect::<Result<_, _>>().map_err(|error| {
        Error::Refused(format!("expected one report from `discard-entry prepare` per line; did it fail on a member? {error}"))
    })
}

/// Why a prepared node does not start.
#[derive(Debug, thiserror::Error)]
#[error(
    "discarding log entry {index} is unfinished: repeat `farthing cluster discard-entry {index}`, or run `farthing-node discard-entry commit`. If the index is wrong or the discard was refused, run `farthing-node discard-entry cancel DIR`"
)]
pub(crate) struct DiscardPending {
    pub(super) index: u64,
}

impl DiscardPending {
    pub(crate) fn find(dir: &Path) -> Result<Option<Self>, Error> {
        Ok(Report::read(&dir.join(PREPARED))?.map(|report| Self {
            index: report.index,
        }))
    }
}
