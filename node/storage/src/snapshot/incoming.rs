//! A snapshot on its way in: files are written as they come and checked against the manifest before anything is
//! installed.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use super::held::{self, Holdings};
use crate::error::Error;
use crate::types::manifest::{Manifest, ManifestFile};
use crate::{files, uncached};

/// Bytes of a file after which they are synced: one burst at its end would make every log on the same disk wait.
const SYNC_BYTES: u64 = 256 << 10;
/// Bytes of a held file that are copied at a time.
const COPY_BYTES: u64 = 4 << 20;
/// Snapshots that this process began to receive. The same one may come again while the first is still being installed: none takes the
/// directory of another.
static BEGUN: AtomicU64 = AtomicU64::new(0);

/// A snapshot being received. Dropping it removes what was received, unless it was begun as resumable.
pub struct Incoming {
    dir: PathBuf,
    manifest: Manifest,
    /// Position of the first file that is not complete.
    complete: usize,
    /// The bytes of each file that an earlier transfer supplied.
    skipped: Vec<u64>,
    /// Files that are begun, by position.
    open: BTreeMap<usize, Open>,
    is_resumable: bool,
    finished: bool,
}

struct Open {
    path: PathBuf,
    file: File,
    length: u64,
    crc32c: u32,
}

impl Open {
    fn create(path: PathBuf) -> Result<Self, Error> {
        Ok(Self {
            file: File::create(&path).map_err(|error| Error::io("create", &path, error))?,
            path,
            length: 0,
            crc32c: 0,
        })
    }

    fn append(&mut self, bytes: &[u8]) -> Result<(), Error> {
        let written = self.file.write_all(bytes);
        written.map_err(|error| Error::io("write", &self.path, error))?;
        let before = self.length;
        self.length += bytes.len() as u64;
        self.crc32c = crc32c::crc32c_append(self.crc32c, bytes);
        if before / SYNC_BYTES != self.length / SYNC_BYTES {
            let synced = self.file.sync_data();
            synced.map_err(|error| Error::io("sync", &self.path, error))?;
            uncached::forget(&self.file);
        }
        Ok(())
    }

    /// Appends the start of `source`, up to the length `end`.
    fn copy(&mut self, source: &Path, end: u64) -> Result<(), Error> {
        let mut from = File::open(source).map_err(|error| Error::io("open", source, error))?;
        while self.length < end {
            let mut bytes = vec![0; (end - self.length).min(COPY_BYTES) as usize];
            let read = from.read_exact(&mut bytes);
            read.map_err(|error| Error::io("read", source, error))?;
            self.append(&bytes)?;
        }
        Ok(())
    }
}

impl Incoming {
    pub fn create(root: &Path, cluster_id: u128, manifest: Manifest) -> Result<Self, Error> {
        let mut incoming = Self::empty(root, cluster_id, manifest)?;
        incoming.skip_complete()?;
        Ok(incoming)
    }

    /// Takes the first `skipped[n]` bytes of file n from interrupted transfers, and removes those.
    pub fn resume(
        root: &Path,
        cluster_id: u128,
        manifest: Manifest,
        skipped: &[u64],
    ) -> Result<Self, Error> {
        if !skipped.is_empty() && skipped.len() != manifest.files.len() {
            return Err(Error::Snapshot(
                "its skipped bytes do not fit its manifest".into(),
            ));
        }
        let mut incoming = Self::empty(root, cluster_id, manifest)?;
        let _exclusive = held::exclusive();
        let holdings = Holdings::find(root);
        for (position, (file, &bytes)) in incoming.manifest.files.iter().zip(skipped).enumerate() {
            if bytes == 0 {
                continue;
            }
            let source = holdings.source(file, bytes)?;
            if bytes == file.length {
                std::fs::hard_link(source, incoming.dir.join(&file.name))
                    .map_err(|error| Error::io("link", source, error))?;
            } else {
                let mut open = Open::create(held::partial_path(&incoming.dir, file))?;
                open.copy(source, bytes)?;
                incoming.open.insert(position, open);
            }
        }
        incoming.skipped = skipped.to_vec();
        incoming.skip_complete()?;
        held::mark(&incoming.dir, &incoming.manifest)?;
        incoming.is_resumable = true;
        held::remove(root, |dir, _| dir != incoming.dir);
        Ok(incoming)
    }

    fn empty(root: &Path, cluster_id: u128, manifest: Manifest) -> Result<Self, Error> {
        if manifest.cluster_id != cluster_id {
            return Err(Error::Snapshot(format!(
                "it belongs to cluster {:032x}, this node to {cluster_id:032x}",
                manifest.cluster_id
            )));
        }
        let (term, index) = (manifest.log_id.term, manifest.log_id.index);
        let dir = loop {
            let number = BEGUN.fetch_add(1, Ordering::Relaxed);
            let dir = root.join(format!("{term}-{index}.{number}"));
            // An earlier process may have used the number.
            if !dir.exists() {
                break dir;
            }
        };
        files::create_dir(&dir)?;
        Ok(Self {
            dir,
            manifest,
            complete: 0,
            skipped: vec![],
            open: BTreeMap::new(),
            is_resumable: false,
            finished: false,
        })
    }

    /// Removes what was received, even if it is resumable.
    pub fn discard(mut self) {
        self.is_resumable = false;
    }

    /// What is being received.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Position in [`Manifest::files`] and offset in bytes of what is to come next; `None` when all is here.
    pub fn next(&self) -> Option<(usize, u64)> {
        self.manifest.files.get(self.complete)?;
        Some((
            self.complete,
            self.open.get(&self.complete).map_or(0, |open| open.length),
        ))
    }

    /// Takes the next bytes: of file `position`, from `offset` on. Files come in the order of the manifest.
    ///
    /// # Errors
    /// [`Error::Snapshot`] when the bytes are not what must come next or a file's checksum is wrong; this
    /// transfer cannot continue then.
    pub fn write(&mut self, position: usize, offset: u64, bytes: &[u8]) -> Result<(), Error> {
        let expected = self.next();
        if expected != Some((position, offset)) {
            return Err(Error::Snapshot(format!(
                "got file {position} at {offset}, expected {expected:?}"
            )));
        }
        let file = self.current()?;
        if bytes.len() as u64 > file.length - offset {
            return Err(Error::Snapshot(format!(
                "{} is longer than its manifest says",
                file.name
            )));
        }
        // A full or failing disk must get its space back.
        let written = self.append(&file, bytes);
        self.is_resumable &= !matches!(written, Err(Error::Io { .. }));
        written
    }

    fn append(&mut self, file: &ManifestFile, bytes: &[u8]) -> Result<(), Error> {
        let mut open = match self.open.remove(&self.complete) {
            Some(open) => open,
            None => Open::create(held::partial_path(&self.dir, file))?,
        };
        open.append(bytes)?;
        if open.length < file.length {
            self.open.insert(self.complete, open);
            return Ok(());
        }
        let path = &open.path;
        if open.crc32c != file.crc32c {
            std::fs::remove_file(path).map_err(|error| Error::io("remove", path, error))?;
            return Err(Error::Snapshot(format!(
                "{} was corrupted in transit",
                file.name
            )));
        }
        let synced = open.file.sync_all();
        synced.map_err(|error| Error::io("sync", path, error))?;
        std::fs::rename(path, self.dir.join(&file.name))
            .map_err(|error| Error::io("rename", path, error))?;
        self.complete += 1;
        self.skip_complete()
    }

    /// Takes a whole file that lies in a directory of this machine; it must be the next one.
    pub(super) fn take(&mut self, position: usize, from: &Path) -> Result<(), Error> {
        if self.next() != Some((position, 0)) {
            return Err(Error::Snapshot(format!("file {position} is out of order")));
        }
        let file = self.current()?;
        let (source, target) = (from.join(&file.name), self.dir.join(&file.name));
        let linked = file.name.ends_with(".sst") && std::fs::hard_link(&source, &target).is_ok();
        if !linked {
            std::fs::copy(&source, &target).map_err(|error| Error::io("copy", &source, error))?;
        }
        if files::checksum(&target)? != (file.length, file.crc32c) {
            return Err(Error::Snapshot(format!(
                "{} does not match the manifest: corrupt or wrong file",
                file.name
            )));
        }
        let sync = File::open(&target).and_then(|file| file.sync_all());
        sync.map_err(|error| Error::io("sync", &target, error))?;
        self.complete += 1;
        self.skip_complete()
    }

    fn current(&self) -> Result<ManifestFile, Error> {
        self.manifest
            .files
            .get(self.complete)
            .cloned()
            .ok_or_else(|| Error::Snapshot("all files were already received".into()))
    }

    /// Files without bytes and linked files have nothing to come.
    fn skip_complete(&mut self) -> Result<(), Error> {
        while let Some(file) = self.manifest.files.get(self.complete)
            && file.length == self.skipped.get(self.complete).copied().unwrap_or(0)
        {
            if file.length == 0 {
                if file.crc32c != 0 {
                    return Err(Error::Snapshot(format!(
                        "{} is empty and has a checksum",
                        file.name
                    )));
                }
                let path = self.dir.join(&file.name);
                let sync = File::create(&path).and_then(|file| file.sync_all());
                sync.map_err(|error| Error::io("create", &path, error))?;
            }
            self.complete += 1;
        }
        Ok(())
    }

    /// Everything is here, checked and synced: what [`crate::Writer::install`] takes.
    ///
    /// # Errors
    /// [`Error::Snapshot`] when something is missing.
    pub fn finish(mut self) -> Result<(PathBuf, Manifest), Error> {
        if let Some((position, offset)) = self.next() {
            return Err(Error::Snapshot(format!(
                "it ends at file {position}, byte {offset}"
            )));
        }
        files::sync_dir(&self.dir)?;
        if self.is_resumable {
            held::mark_finished(&self.dir)?;
        }
        self.finished = true;
        Ok((self.dir.clone(), self.manifest.clone()))
    }
}

impl Drop for Incoming {
    fn drop(&mut self) {
        if !self.finished
            && !self.is_resumable
            && let Err(error) = files::remove_dir(&self.dir)
        {
            tracing::warn!(%error, "cannot remove a partial snapshot until restart");
        }
    }
}
