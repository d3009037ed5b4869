//! Whose directory this is: a node that is pointed at another node's files must not start.

use std::path::{Path, PathBuf};

use bincode::{Decode, Encode};

use crate::cold;

const FILE: &str = "node.meta";
/// The same once more, written after it: one damaged file must not take a node out.
const COPY: &str = "node.meta.copy";

/// Contents of `node.meta`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct NodeMeta {
    /// Cluster the files belong to.
    pub cluster_id: u128,
    /// Node the files belong to.
    pub node_id: u64,
    /// Counts the starts of this directory.
    pub incarnation: u64,
}

/// Why a directory was refused.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The files belong to somebody else.
    #[error(
        "{dir} belongs to node {found_node} of cluster {found_cluster:032x}, not to node {node} of cluster {cluster:032x}; check dir, node_id and cluster_id"
    )]
    Foreign {
        /// The directory.
        dir: PathBuf,
        /// Node of the files.
        found_node: u64,
        /// Cluster of the files.
        found_cluster: u128,
        /// This node.
        node: u64,
        /// This cluster.
        cluster: u128,
    },
    /// Another process uses the directory.
    #[error("{0} is in use by another process")]
    InUse(PathBuf),
    /// The file is damaged.
    #[error("{path}: {why}; restore it from a backup or replace the node")]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What the decoder said.
        why: String,
    },
    /// The file system failed.
    #[error("{path}: {source}")]
    Io {
        /// The file.
        path: PathBuf,
        /// What happened.
        source: std::io::Error,
    },
}

/// The locked file of a directory, until it is dropped.
#[derive(Debug)]
pub struct DirLock(std::fs::File);

impl DirLock {
    pub fn take(file: std::fs::File) -> Result<Self, std::fs::TryLockError> {
        file.try_lock().map(|()| Self(file))
    }
}

impl Drop for DirLock {
    fn drop(&mut self) {
        // Closing is not enough: a child that another thread is starting shares the open file, and with it the lock,
        // until it runs its program.
        let _ = self.0.unlock();
    }
}

/// Holds the directory for this process until it is dropped.
#[derive(Debug)]
pub struct Claim {
    lock: DirLock,
    /// What the directory says of itself.
    pub meta: NodeMeta,
}

impl Claim {
    /// Resolves when the directory has been deleted, moved or replaced. Writes to open files still succeed then, and are lost.
    pub async fn lost(&self, dir: &Path) {
        use std::os::unix::fs::MetadataExt as _;
        let identity = |file: std::fs::Metadata| (file.dev(), file.ino());
        let own = self.lock.0.metadata().map(identity).ok();
        loop {
            tokio::time::sleep(std::time::Duration::from_millis(500)).await;
            match tokio::fs::metadata(dir.join("LOCK")).await.map(identity) {
                Ok(found) if own.is_some_and(|own| own != found) => return,
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => return,
                _ => {}
            }
        }
    }

    /// Uncounts a start that the others have refused. Otherwise an old copy that is started often enough would catch up
    /// with the starts that they know of, and pass for a directory that has only lost the end of its log.
    pub fn take_back(&self, dir: &Path) -> Result<(), Error> {
        let meta = NodeMeta {
            incarnation: self.meta.incarnation - 1,
            ..self.meta
        };
        write(dir, FILE, &meta)?;
        write(dir, COPY, &meta)
    }
}

/// Locks the directory, checks whose it is and counts the start.
///
/// # Errors
/// See [`Error`]; nothing is changed then.
pub fn claim(dir: &Path, cluster_id: u128, node_id: u64) -> Result<Claim, Error> {
    let io = |path: &Path| {
        let path = path.to_owned();
        move |source| Error::Io { path, source }
    };
    std::fs::create_dir_all(dir).map_err(io(dir))?;
    farthing_support::private::restrict_directory(dir);
    // The log may be a link to another disk.
    farthing_support::private::restrict_directory(&dir.join("log"));
    let lock_path = dir.join("LOCK");
    let lock = std::fs::OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&lock_path)
        .map_err(io(&lock_path))?;
    let lock = match DirLock::take(lock) {
        Ok(lock) => lock,
        Err(std::fs::TryLockError::WouldBlock) => return Err(Error::InUse(dir.to_owned())),
        Err(std::fs::TryLockError::Error(source)) => {
            return Err(Error::Io {
                path: lock_path,
                source,
            });
        }
    };
    let found = match (read(dir, FILE), read(dir, COPY)) {
        (Ok(first), Ok(copy)) => first.max_by_starts(copy),
        (Ok(found), Err(error)) | (Err(error), Ok(found)) if found.0.is_some() => {
            tracing::error!(%error, "one of two copies is corrupt; rewriting both from the intact one");
            found
        }
        (Err(error), _) | (_, Err(error)) => return Err(error),
    };
    if let Some(found) = found.0
        && (found.cluster_id, found.node_id) != (cluster_id, node_id)
    {
        return Err(Error::Foreign {
            dir: dir.to_owned(),
            found_node: found.node_id,
            found_cluster: found.cluster_id,
            node: node_id,
            cluster: cluster_id,
        });
    }
    let incarnation = found.0.map_or(1, |found| found.incarnation + 1);
    let meta = NodeMeta {
        cluster_id,
        node_id,
        incarnation,
    };
    write(dir, FILE, &meta)?;
    write(dir, COPY, &meta)?;
    Ok(Claim { lock, meta })
}

/// Whose directory it is, as far as one of the two files verifies, and what is wrong with them. Nothing is changed.
pub fn look(dir: &Path) -> (Option<NodeMeta>, Vec<String>) {
    let mut wrong = Vec::new();
    let mut found = Found(None);
    for name in [FILE, COPY] {
        match read(dir, name) {
            Ok(Found(None)) => wrong.push(format!("{name}: it is missing")),
            Ok(other) => found = found.max_by_starts(other),
            Err(error) => wrong.push(error.to_string()),
        }
    }
    if found.0.is_none() && !dir.join(FILE).exists() && !dir.join(COPY).exists() {
        wrong.clear();
    }
    (found.0, wrong)
}

/// What one of the two files says; nothing when it is not there.
struct Found(Option<NodeMeta>);

impl Found {
    fn max_by_starts(self, other: Self) -> Self {
        let starts = |found: &NodeMeta| found.incarnation;
        Self(self.0.into_iter().chain(other.0).max_by_key(starts))
    }
}

fn read(dir: &Path, name: &str) -> Result<Found, Error> {
    let path = dir.join(name);
    match std::fs::read(&path) {
        Ok(bytes) => match cold::decode(cold::Kind::Node, &bytes) {
            Ok(found) => Ok(Found(Some(found))),
            Err(error) => Err(Error::Damaged {
                path,
                why: error.to_string(),
            }),
        },
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Found(None)),
        Err(source) => Err(Error::Io { path, source }),
    }
}

fn write(dir: &Path, name: &str, meta: &NodeMeta) -> Result<(), Error> {
    let path = dir.join(name);
    let bytes = match cold::encode(cold::Kind::Node, meta) {
        Ok(bytes) => bytes,
        Err(error) => {
            return Err(Error::Damaged {
                path,
                why: error.to_string(),
            });
        }
    };
    replace(dir, name, &bytes).map_err(|source| Error::Io { path, source })
}

/// Replaces a small file by a synced rename: a crash leaves the old or the new one.
pub fn replace(dir: &Path, name: &str, bytes: &[u8]) -> std::io::Result<()> {
    farthing_support::files::replace(&dir.join(name), None, bytes)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_stays_with_its_node_and_counts_its_starts() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(claim(dir.path(), 7, 1).unwrap().meta.incarnation, 1);
        assert_eq!(claim(dir.path(), 7, 1).unwrap().meta.incarnation, 2);
        assert!(matches!(
            claim(dir.path(), 8, 1),
            Err(Error::Foreign { .. })
        ));
        assert!(matches!(
            claim(dir.path(), 7, 2),
            Err(Error::Foreign { .. })
        ));
        let held = claim(dir.path(), 7, 1).unwrap();
        assert_eq!(held.meta.incarnation, 3);
        assert!(matches!(claim(dir.path(), 7, 1), Err(Error::InUse(_))));
    }

    #[test]
    fn a_child_being_started_does_not_keep_the_lock() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let held = DirLock::take(file.reopen().unwrap()).unwrap();
        let _of_the_child = held.0.try_clone().unwrap();
        assert!(DirLock::take(file.reopen().unwrap()).is_err());
        drop(held);
        assert!(DirLock::take(file.reopen().unwrap()).is_ok());
    }

    fn flip(path: &Path) -> Vec<u8> {
        let mut bytes = std::fs::read(path).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::write(path, &bytes).unwrap();
        bytes
    }

    #[test]
    fn version_1_is_written_as_ever() {
        let meta = NodeMeta {
            cluster_id: 7,
            node_id: 1,
            incarnation: 300,
        };
        let bytes = cold::encode(cold::Kind::Node, &meta).unwrap();
        assert_eq!(&bytes[16..], b"\x07\x01\xfb\x2c\x01");
    }

    #[test]
    fn one_damaged_file_is_mended_from_the_other() {
        let dir = tempfile::tempdir().unwrap();
        drop(claim(dir.path(), 7, 1).unwrap());
        for (starts, name) in [(2, FILE), (3, COPY)] {
            flip(&dir.path().join(name));
            assert_eq!(claim(dir.path(), 7, 1).unwrap().meta.incarnation, starts);
        }
        std::fs::remove_file(dir.path().join(FILE)).unwrap();
        assert_eq!(claim(dir.path(), 7, 1).unwrap().meta.incarnation, 4);
        assert!(read(dir.path(), FILE).is_ok_and(|found| found.0.is_some()));
    }

    #[test]
    fn damaged_files_are_not_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        drop(claim(dir.path(), 7, 1).unwrap());
        let path = dir.path().join(FILE);
        let bytes = flip(&path);
        flip(&dir.path().join(COPY));
        assert!(matches!(
            claim(dir.path(), 7, 1),
            Err(Error::Damaged { .. })
        ));
        assert_eq!(std::fs::read(&path).unwrap(), bytes);
    }
}
