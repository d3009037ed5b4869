//! A complete snapshot on disk.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use super::manifest::Manifest;
use crate::error::Error;
use crate::files;

/// A complete snapshot on disk. Its directory goes when a newer one has replaced it and nobody holds this any more.
#[derive(Debug)]
pub struct Checkpoint {
    pub dir: PathBuf,
    pub manifest: Manifest,
    pub(crate) doomed: AtomicBool,
    /// Position of the file that was found damaged.
    pub(crate) condemned: OnceLock<usize>,
    /// Rate limit for sending it.
    pub bytes_per_s: u64,
}

impl Checkpoint {
    pub fn new(dir: PathBuf, manifest: Manifest, bytes_per_s: u64) -> Self {
        Self {
            dir,
            manifest,
            doomed: AtomicBool::new(false),
            condemned: OnceLock::new(),
            bytes_per_s,
        }
    }

    /// Its directory.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// What it is.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// The file at a position of [`Manifest::files`] is not what the manifest says: a new snapshot takes this one's place.
    pub fn condemn(&self, position: usize) {
        // The first one is enough.
        let _ = self.condemned.set(position);
    }

    pub(crate) fn is_condemned(&self) -> bool {
        self.condemned.get().is_some()
    }

    /// Opens the file at a position of [`Manifest::files`], for sending it.
    ///
    /// # Errors
    /// When there is no such position or the disk refuses.
    pub fn open(&self, position: usize) -> Result<File, Error> {
        let file = self.manifest.files.get(position);
        let file =
            file.ok_or_else(|| Error::Snapshot(format!("no file {position} in this snapshot")))?;
        let path = self.dir.join(&file.name);
        File::open(&path).map_err(|error| Error::io("open", &path, error))
    }
}

impl Drop for Checkpoint {
    fn drop(&mut self) {
        if self.doomed.load(Ordering::Acquire)
            && let Err(error) = files::remove_dir(&self.dir)
        {
            tracing::warn!(%error, "cannot remove an old snapshot until restart");
        }
    }
}
