//! What interrupted transfers have left in `incoming`, and how the next one takes it over.
//!
//! SST files never change, so a later snapshot of the same sender shares most of them. Each transfer has its own directory and links
//! or copies from the others, because an abandoned transfer may still be writing. A file gets its name only when it is checked and
//! synced. Until then `~` follows the name, which no manifest allows.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

use crate::cold;
use crate::error::Error;
use crate::files;
use crate::mutex::lock;
use crate::types::manifest::{Manifest, ManifestFile};

/// The manifest of a transfer that the next one may remove.
const UNFINISHED: &str = "~manifest";
/// The manifest of a transfer that is being installed.
const FINISHED: &str = "~installing";

/// The leading bytes of a snapshot file, which need not be sent again.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct HeldFile {
    /// The file, as its manifest describes it.
    pub file: ManifestFile,
    /// How many of its bytes are held.
    pub bytes: u64,
}

impl HeldFile {
    /// The first `bytes` of `file`.
    pub fn new(file: ManifestFile, bytes: u64) -> Self {
        Self { file, bytes }
    }
}

/// Held while a transfer takes over from the others or is marked, so that two of them cannot remove each other.
pub(super) fn exclusive() -> MutexGuard<'static, ()> {
    static CHANGING: Mutex<()> = Mutex::new(());
    lock(&CHANGING)
}

pub(super) fn partial_path(dir: &Path, file: &ManifestFile) -> PathBuf {
    dir.join(format!("{}~", file.name))
}

fn read_manifest(path: &Path) -> Option<Manifest> {
    let bytes_max = (cold::HEADER_BYTES + cold::MANIFEST_BYTES_MAX) as u64;
    Manifest::from_bytes(&files::read_small(path, bytes_max).ok()??).ok()
}

fn transfers(root: &Path) -> impl Iterator<Item = PathBuf> {
    let listed = files::list(root).unwrap_or_default();
    listed.into_iter().map(|(_, dir)| dir)
}

/// Name, length and checksum.
type Identity = (String, u64, u32);

/// The longest copy of each file that some transfer holds.
pub(super) struct Holdings(HashMap<Identity, (u64, PathBuf)>);

impl Holdings {
    /// What cannot be read is not held.
    pub(super) fn find(root: &Path) -> Self {
        let mut found: HashMap<Identity, (u64, PathBuf)> = HashMap::new();
        for dir in transfers(root) {
            let manifest =
                read_manifest(&dir.join(UNFINISHED)).or_else(|| read_manifest(&dir.join(FINISHED)));
            let files = manifest.into_iter().flat_map(|manifest| manifest.files);
            for file in files.filter(|file| file.name.ends_with(".sst")) {
                let length = |path: &Path| std::fs::metadata(path).map_or(0, |meta| meta.len());
                let (whole, partial) = (dir.join(&file.name), partial_path(&dir, &file));
                let copy = match length(&whole) == file.length {
                    true => (file.length, whole),
                    // Its last byte is sent again, which leads to its check.
                    false => (length(&partial).min(file.length.saturating_sub(1)), partial),
                };
                let identity = (file.name, file.length, file.crc32c);
                if copy.0 > found.get(&identity).map_or(0, |(bytes, _)| *bytes) {
                    found.insert(identity, copy);
                }
            }
        }
        Self(found)
    }

    /// A file that has at least the first `bytes` of `file`.
    pub(super) fn source(&self, file: &ManifestFile, bytes: u64) -> Result<&Path, Error> {
        match self.0.get(&(file.name.clone(), file.length, file.crc32c)) {
            Some((held, path)) if *held >= bytes => Ok(path),
            _ => Err(Error::Snapshot(format!(
                "{} was skipped, but this node does not hold it",
                file.name
            ))),
        }
    }
}

pub fn list(root: &Path) -> Vec<HeldFile> {
    let _exclusive = exclusive();
    let held = |((name, length, crc32c), (bytes, _))| {
        let file = ManifestFile {
            name,
            length,
            crc32c,
        };
        HeldFile::new(file, bytes)
    };
    Holdings::find(root).0.into_iter().map(held).collect()
}

/// From now on the directory outlasts its transfer and the process.
pub(super) fn mark(dir: &Path, manifest: &Manifest) -> Result<(), Error> {
    files::replace(&dir.join(UNFINISHED), &manifest.to_bytes()?)
}

/// Later transfers leave the directory alone, but can still take its files.
pub(super) fn mark_finished(dir: &Path) -> Result<(), Error> {
    let _exclusive = exclusive();
    files::rename(&dir.join(UNFINISHED), &dir.join(FINISHED))
}

/// No later transfer will take files from this finished one.
pub(super) fn unmark(dir: &Path) -> Result<(), Error> {
    let (_exclusive, path) = (exclusive(), dir.join(FINISHED));
    match std::fs::remove_file(&path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(Error::io("remove", &path, error))
        }
        _ => Ok(()),
    }
}

/// Removes the unfinished transfers that `is_obsolete` selects. The caller holds [`exclusive`].
pub(super) fn remove(root: &Path, is_obsolete: impl Fn(&Path, &Manifest) -> bool) {
    for dir in transfers(root) {
        if read_manifest(&dir.join(UNFINISHED)).is_some_and(|manifest| is_obsolete(&dir, &manifest))
            && let Err(error) = files::remove_dir(&dir)
        {
            tracing::warn!(%error, "cannot remove a partial snapshot");
        }
    }
}

/// Removes the unfinished transfers of snapshots up to the log index `index`.
pub fn discard(root: &Path, index: u64) {
    let _exclusive = exclusive();
    remove(root, |_, manifest| manifest.log_id.index <= index);
}

/// At start nothing is being installed, and what has no manifest is of no use.
pub fn recover(root: &Path) -> Result<(), Error> {
    for dir in transfers(root) {
        if dir.join(FINISHED).exists() {
            files::rename(&dir.join(FINISHED), &dir.join(UNFINISHED))?;
        }
        if dir.is_dir() && read_manifest(&dir.join(UNFINISHED)).is_none() {
            files::remove_dir(&dir)?;
        }
    }
    Ok(())
}
