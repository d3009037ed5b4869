//! A new cluster out of a backup.
//!
//! The backup is brought into the cluster's directory, the node program makes the directory of node 1 out of it, and only then the
//! cluster has a description: whatever ends this before leaves nothing that could be started. The other nodes get the state from
//! node 1 when they are started.

use std::fs;
use std::path::{Path, PathBuf};

use farthing_backup::{Error, Place, Wanted, fetch};

use super::create;
use super::layout::Layout;
use crate::connect;
use crate::failure::{Code, Failure};
use crate::node_program::{Made, NodeProgram};

/// What [`restore`] is asked for.
#[derive(Clone, Debug)]
pub struct RestoreOptions {
    /// The moment that is wanted.
    pub wanted: Wanted,
    /// Nodes of the new cluster.
    pub nodes: u64,
    /// Make it without certificates.
    pub insecure: bool,
    /// The node program; found by itself when `None`.
    pub node_bin: Option<PathBuf>,
}

/// How far it is.
#[derive(Debug)]
pub enum Step<'a> {
    /// Bytes of the backup that have come, and bytes there are.
    Fetching(u64, u64),
    /// The log is applied.
    Applying(&'a Made),
}

/// Makes a new cluster in an empty directory; nothing is started.
///
/// # Errors
/// [`Code::Usage`] when there is a cluster already or the moment is not in the backup, [`Code::CheckFailed`] when the backup is damaged.
pub async fn restore(
    layout: &Layout,
    place: &Place,
    options: &RestoreOptions,
    told: impl Fn(Step<'_>) + Send + Sync,
) -> Result<Made, Failure> {
    let program = NodeProgram::find(options.node_bin.as_deref())?;
    let _lock = layout.lock()?;
    if layout.description()?.is_some() {
        let what = format!("a cluster already exists in {}", layout.dir().display());
        return Err(Failure::new(Code::Usage, what)
            .advise("choose an empty directory with --dir: a restore creates a new cluster"));
    }
    let description = create::describe(options.nodes, options.insecure)?;
    let Some(first) = description.nodes.first() else {
        return Err(Failure::new(Code::Internal, "the cluster has no nodes"));
    };
    let folder = layout.node_dir(first.id);
    let staged = layout.dir().join("restoring");
    // Beside a backup that is being restored it is what an earlier attempt has left. Otherwise it is somebody's money.
    if folder.exists() && !staged.exists() {
        let what = format!("{} exists, but no cluster.toml lists it", folder.display());
        return Err(Failure::new(Code::Usage, what)
            .advise("restore cluster.toml, or choose an empty directory with --dir"));
    }
    if folder.exists() {
        fs::remove_dir_all(&folder).map_err(|error| Failure::io("remove", &folder, &error))?;
    }
    let fetching = |come, all| told(Step::Fetching(come, all));
    let fetched = fetch(place, &options.wanted, &staged, fetching).await;
    fetched.map_err(failure)?;
    create::write_config(layout, &description, first)?;
    let made = apply(
        &program,
        Some(&folder),
        Path::new("../restoring"),
        &options.wanted,
        told,
    )?;
    layout.write(&description)?;
    fs::remove_dir_all(&staged).map_err(|error| Failure::io("remove", &staged, &error))?;
    Ok(made)
}

/// Has the node binary create its data directory from a downloaded backup. `folder` is as for [`NodeProgram::make`].
///
/// # Errors
/// As [`restore`].
pub fn apply(
    program: &NodeProgram,
    folder: Option<&Path>,
    download: &Path,
    wanted: &Wanted,
    told: impl Fn(Step<'_>),
) -> Result<Made, Failure> {
    let mut arguments = vec!["restore".into(), download.as_os_str().to_owned()];
    for (flag, value) in [
        ("--until-sequence", wanted.sequence),
        ("--until-time", wanted.timestamp),
    ] {
        arguments.extend(value.map(|value| format!("{flag}={value}").into()));
    }
    tokio::task::block_in_place(|| {
        program.make(folder, arguments, |made| told(Step::Applying(made)))
    })
}

/// An error of a backup as a failure for a person.
#[must_use]
pub fn failure(error: Error) -> Failure {
    let text = error.to_string();
    match error {
        Error::Cluster(error) => connect::failure(error),
        Error::Place { ref place, .. } if place.contains("://") && !error.is_denied() => Failure::new(Code::Io, text)
            .advise("check the URL, the network and the storage service, then repeat the command: it resumes"),
        Error::Place { ref place, .. } if !place.contains("://") => Failure::new(Code::Io, text)
            .advise("check the directory's name, its permissions and its volume"),
        Error::Place { .. } => Failure::new(Code::Io, text)
            .advise("check the bucket's name and permissions; credentials come from the environment, such as AWS_ACCESS_KEY_ID"),
        Error::NoNode(_) => Failure::new(Code::NotReachable, text).advise("see `farthing cluster status`"),
        Error::Damaged(_) => Failure::new(Code::CheckFailed, text)
            .advise("keep the files; run `farthing backup verify`, which says how to repair a backup or an archive"),
        Error::Cold { .. } => Failure::new(Code::Io, text)
            .advise("retrieve the objects with the provider's tools (S3 RestoreObject, Azure rehydration), then repeat the command"),
        Error::Foreign { .. } | Error::Invalid(_) => Failure::new(Code::Usage, text),
        Error::OutOfReach(_) => Failure::new(Code::NotFound, text).advise("see `farthing backup list`"),
        Error::Io { .. } => Failure::new(Code::Io, text),
    }
}
