//! Access to the bank's directories.

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;

/// A regular file in a directory.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Listed {
    /// Its name, without the directory.
    pub name: String,
    /// Its size.
    pub bytes: u64,
    /// When it was modified, in seconds since 1970.
    pub modified_s: u64,
}

/// Blocking file operations. After an error, a change may or may not have happened.
pub trait Transport: Send + Sync {
    /// Lists the regular files. A missing directory is an error.
    fn list(&self, directory: &str) -> io::Result<Vec<Listed>>;
    /// Reads at most `bytes_max` bytes.
    fn read(&self, path: &str, bytes_max: u64) -> io::Result<Vec<u8>>;
    /// Creates a file. Succeeds only if the server has taken all of it, although it may then be gone.
    fn write(&self, path: &str, bytes: &[u8]) -> io::Result<()>;
    /// Moves a file. It need not be atomic.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    /// Deletes a file.
    fn remove(&self, path: &str) -> io::Result<()>;
}

/// Local directories that other software exchanges with the bank. All workers must see the same ones.
#[derive(Debug, Clone, Copy)]
pub struct Spool;

fn sync_parent(path: &str) -> io::Result<()> {
    File::open(Path::new(path).with_file_name("."))?.sync_all()
}

/// Lets a group that may take files out of a directory read this one. Files are otherwise private to the worker's user.
fn share_with_group(file: &str, directory: &Path) -> io::Result<()> {
    let directory = fs::metadata(directory)?;
    if directory.mode() & 0o020 != 0 {
        std::os::unix::fs::chown(file, None, Some(directory.gid()))?;
        fs::set_permissions(file, fs::Permissions::from_mode(0o640))?;
    }
    Ok(())
}

impl Transport for Spool {
    fn list(&self, directory: &str) -> io::Result<Vec<Listed>> {
        let mut files = Vec::new();
        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            match entry.metadata() {
                Ok(metadata) if metadata.is_file() => files.push(Listed {
                    name: entry.file_name().to_string_lossy().into_owned(),
                    bytes: metadata.len(),
                    modified_s: metadata.mtime().unsigned_abs(),
                }),
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        Ok(files)
    }

    fn read(&self, path: &str, bytes_max: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        File::open(path)?.take(bytes_max).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn write(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        let mut file = File::create_new(path)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        sync_parent(path)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        // Some network file systems have fixed owners and modes, which must not stop payments.
        if let Err(error) = share_with_group(from, &Path::new(to).with_file_name(".")) {
            tracing::warn!(file = to, %error, "cannot share the file with the outbox's group");
        }
        fs::rename(from, to)?;
        sync_parent(to)?;
        sync_parent(from)
    }

    fn remove(&self, path: &str) -> io::Result<()> {
        fs::remove_file(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_shared_only_with_a_group_that_can_write_the_outbox() -> io::Result<()> {
        let dir = tempfile::tempdir()?;
        let path = |name: &str| dir.path().join(name).display().to_string();
        let set_mode =
            |name, mode| fs::set_permissions(path(name), fs::Permissions::from_mode(mode));
        fs::create_dir(path("outbox"))?;
        for (outbox_mode, file_mode) in [(0o755, 0o600), (0o770, 0o640)] {
            set_mode("outbox", outbox_mode)?;
            Spool.write(&path("staged"), b"orders")?;
            set_mode("staged", 0o600)?;
            Spool.rename(&path("staged"), &path("outbox/file"))?;
            assert_eq!(fs::metadata(path("outbox/file"))?.mode() & 0o777, file_mode);
        }
        Ok(())
    }
}
