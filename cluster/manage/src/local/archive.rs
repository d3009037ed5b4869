//! Archives old history, and serves an archive from a local read-only cluster.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use farthing_backup::{Archive, Base, Catalog, Place, Wanted, take};
use farthing_client::Client;
use farthing_client::archives::{ArchivedRange, READ_ONLY_FILE};

use super::actions::Actions;
use super::layout::{Layout, write_whole};
use super::operate::{UpOptions, up};
use super::restore::{RestoreOptions, Step, failure, restore};
use crate::connect;
use crate::failure::{Code, Failure};
use crate::inspect::Inspection;
use crate::node_program::NodeProgram;

/// Names the archive that a directory serves.
const SOURCE_FILE: &str = "archive";
const SCRATCH_PREFIX: &str = "farthing-archive-";
/// A restored cluster has one node, with this id.
const NODE: u64 = 1;

/// How [`create`] works.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct CreateOptions {
    /// Do nothing until this much history is older than the retention.
    pub span_min: Duration,
    /// Where the archive is restored for its check; the system's temporary directory when `None`.
    pub scratch: Option<PathBuf>,
    /// The node program; found by itself when `None`.
    pub node_bin: Option<PathBuf>,
}

/// Seals the history that is older than the retention, copies it to `destination`, restores and verifies that copy, and only then
/// lets the nodes prune. It continues an interrupted run. Returns `None` if nothing is due.
///
/// # Errors
/// When a step fails. Nothing is pruned then.
pub async fn create(
    client: &Client,
    destination: &Place,
    options: &CreateOptions,
) -> Result<Option<ArchivedRange>, Failure> {
    // Whatever can fail at once does so before the seal.
    let program = NodeProgram::find(options.node_bin.as_deref())?;
    let client = Archive::bind(client, destination).await.map_err(failure)?;
    let scratch = Scratch::new(options.scratch.clone().unwrap_or_else(std::env::temp_dir))?;
    let state = client
        .seal_history(options.span_min)
        .await
        .map_err(connect::failure)?;
    let last = state.sealed_sequence;
    if last == state.archived_sequence || state.retention_s == 0 {
        return Ok(None);
    }
    let folder = Archive::folder(destination, last).map_err(failure)?;
    let client = Archive::bind(&client, &folder).await.map_err(failure)?;
    let mut earlier = Catalog::read(&folder).await.map_err(failure)?.bases.pop();
    let base = loop {
        let is_new = earlier.is_none();
        let base = match earlier.take() {
            Some(base) => base,
            None => Base::clone(&*take(&client, &folder, |_, _| ()).await.map_err(failure)?),
        };
        // If a rival has finished meanwhile, this base may already lack the rows.
        if client
            .archives()
            .await
            .map_err(connect::failure)?
            .archived_sequence
            >= last
        {
            return Ok(None);
        }
        match check(
            &folder,
            &base,
            &scratch.path.path().join("restored"),
            &program,
            options,
        )
        .await
        {
            // A new base uploads corrupt files again.
            Err(error) if !is_new && error.code == Code::CheckFailed => {}
            checked => break checked.map(|()| base)?,
        }
    };
    Archive::new(state.archived_sequence + 1..=last, &base)
        .write(&folder)
        .await
        .map_err(failure)?;
    let mut state = client
        .prune_history(last, folder.name())
        .await
        .map_err(connect::failure)?;
    Ok(state.archives.pop())
}

fn options_for(base_sequence: u64, insecure: bool, node_bin: Option<PathBuf>) -> RestoreOptions {
    RestoreOptions {
        wanted: Wanted {
            sequence: Some(base_sequence),
            timestamp: None,
        },
        nodes: 1,
        insecure,
        node_bin,
    }
}

/// Restores the base from the store, and checks every row as `farthing verify` does.
async fn check(
    folder: &Place,
    base: &Base,
    dir: &Path,
    program: &NodeProgram,
    options: &CreateOptions,
) -> Result<(), Failure> {
    if dir.exists() {
        fs::remove_dir_all(dir).map_err(|error| Failure::io("remove", dir, &error))?;
    }
    let layout = Layout::new(dir);
    let made = restore(
        &layout,
        folder,
        &options_for(base.sequence, true, options.node_bin.clone()),
        |_| (),
    )
    .await?;
    let failed = |why: &str| {
        Failure::new(
            Code::CheckFailed,
            format!(
                "the archive in {} failed its check; nothing was pruned",
                folder.name()
            ),
        )
        .because(why)
    };
    if made.digest != base.digest {
        return Err(failed("its restore has another digest"));
    }
    let data = layout.node_data(NODE);
    let arguments = ["inspect".as_ref(), data.as_os_str(), "--verify".as_ref()];
    let report: Inspection = tokio::task::block_in_place(|| program.ask(arguments))?;
    match report.ok {
        true => Ok(()),
        false => Err(failed(report.problems.first().map_or("", String::as_str))),
    }
}

/// A private directory that is removed at the end, or by the next run if this one is killed.
struct Scratch {
    path: tempfile::TempDir,
    _lock: File,
}

impl Scratch {
    fn new(parent: PathBuf) -> Result<Self, Failure> {
        let failed = |error| Failure::io("create a directory in", &parent, &error);
        for entry in fs::read_dir(&parent).map_err(failed)?.flatten() {
            let is_scratch = entry
                .file_name()
                .to_string_lossy()
                .starts_with(SCRATCH_PREFIX);
            if is_scratch
                && File::open(entry.path().join("lock")).is_ok_and(|lock| lock.try_lock().is_ok())
            {
                // It may be another user's.
                let _ = fs::remove_dir_all(entry.path());
            }
        }
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        let path = tempfile::Builder::new()
            .prefix(SCRATCH_PREFIX)
            .permissions(private)
            .tempdir_in(&parent)
            .map_err(failed)?;
        // It gets its name once it is locked.
        let new = path.path().join("new");
        let lock = File::create(&new).map_err(failed)?;
        lock.lock()
            .and_then(|()| fs::rename(&new, path.path().join("lock")))
            .map_err(failed)?;
        Ok(Self { path, _lock: lock })
    }
}

/// Restores an archive into `layout` unless it is there already, and starts its node read-only.
///
/// # Errors
/// [`Code::NotFound`] if the folder is no archive, [`Code::Usage`] if `layout` holds anything else; otherwise as [`restore`].
pub async fn serve(
    layout: &Layout,
    location: &str,
    options: &UpOptions,
    told: impl Fn(Step<'_>) + Send + Sync,
) -> Result<Actions, Failure> {
    let (source, location) = (
        layout.dir().join(SOURCE_FILE),
        location.trim_end_matches('/'),
    );
    if layout.description()?.is_none() {
        let folder = Place::open_existing(location).map_err(failure)?;
        let Some(archive) = Archive::read(&folder).await.map_err(failure)? else {
            let what = format!("there is no verified archive in {location}");
            return Err(Failure::new(Code::NotFound, what)
                .advise("take the location from `farthing archive list`"));
        };
        fs::create_dir_all(layout.dir())
            .map_err(|error| Failure::io("create the directory", layout.dir(), &error))?;
        write_whole(&source, location.as_bytes())?;
        restore(
            layout,
            &folder,
            &options_for(
                archive.base_sequence,
                options.insecure,
                options.node_bin.clone(),
            ),
            told,
        )
        .await?;
    } else if fs::read(&source).ok().as_deref() != Some(location.as_bytes()) {
        let what = format!(
            "{} holds another cluster or archive",
            layout.dir().display()
        );
        return Err(Failure::new(Code::Usage, what).advise("choose an empty directory with --dir"));
    }
    write_whole(&layout.node_data(NODE).join(READ_ONLY_FILE), b"")?;
    up(layout, options).await
}
