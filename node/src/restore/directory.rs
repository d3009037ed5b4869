//! The directory around a state: its log, its place, its name.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::{Error, Identity, Report};
use crate::config::Config;
use crate::disk::RealDisk;
use crate::log::{self, Log, Vote};

/// A complete directory without its name.
pub(super) struct Finished {
    dir: PathBuf,
    report: Report,
}

impl Finished {
    pub(super) fn new(dir: PathBuf, report: Report) -> Self {
        Self { dir, report }
    }

    /// Gives the directory its name, and says what is in it.
    pub(super) fn name(self, dir: &Path) -> Result<Report, Error> {
        if dir.exists() {
            std::fs::remove_dir(dir).map_err(Error::io(dir))?;
        }
        std::fs::rename(&self.dir, dir).map_err(Error::io(dir))?;
        sync_parent(dir)?;
        Ok(self.report)
    }

    /// What is in it, for whoever names it himself.
    pub(super) fn into_report(self) -> Report {
        self.report
    }
}

/// Makes a new name durable.
pub(super) fn sync_parent(dir: &Path) -> Result<(), Error> {
    let parent = dir.parent().filter(|parent| *parent != Path::new(""));
    let parent = parent.unwrap_or(Path::new("."));
    let synced = std::fs::File::open(parent).and_then(|parent| parent.sync_all());
    synced.map_err(Error::io(parent))
}

pub(super) fn make_empty(dir: &Path) -> Result<(), Error> {
    if dir.exists() {
        std::fs::remove_dir_all(dir).map_err(Error::io(dir))?;
    }
    std::fs::create_dir_all(dir).map_err(Error::io(dir))
}

/// `DIR.restoring` for `DIR`.
pub(super) fn beside(dir: &Path, what: &str) -> PathBuf {
    let mut name = dir.file_name().unwrap_or_default().to_owned();
    name.push(format!(".{what}"));
    dir.with_file_name(name)
}

pub(super) fn check_free(dir: &Path) -> Result<(), Error> {
    match std::fs::read_dir(dir) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        entries => match entries.map_err(Error::io(dir))?.next() {
            None => Ok(()),
            Some(_) => Err(Error::Taken(dir.to_owned())),
        },
    }
}

/// An empty log that goes on behind `end`, with a vote of that term, so that the next leader's is higher.
pub(super) fn begin_log(
    dir: &Path,
    config: &Config,
    identity: &Identity,
    end: log::LogId,
) -> Result<(), Error> {
    let path = dir.join("log");
    let mut settings = log::Config::new(&path, identity.cluster_id, identity.node_id);
    settings.segment_bytes = u32::try_from(config.log_segment_bytes).unwrap_or(1 << 30);
    let log = Log::open(Arc::new(RealDisk), settings)?;
    let vote = Vote {
        term: end.term,
        node: identity.node_id,
        committed: false,
    };
    log::wait(|done| log.purge(end, done)).map_err(Error::io(&path))?;
    log::wait(|done| log.save_vote(vote, done)).map_err(Error::io(&path))?;
    log.close();
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_is_made_beside_its_place() {
        assert_eq!(
            beside(Path::new("/a/data"), "restoring"),
            Path::new("/a/data.restoring")
        );
    }
}
