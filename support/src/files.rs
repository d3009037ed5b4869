//! Atomic, durable file replacement: a crash leaves either the old or the new contents.
//!
//! The temporary file is always `PATH.new`, so crashes do not accumulate files. Callers must serialise writes to one path.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

/// Replaces a file with `bytes`. `mode` restricts its permissions, such as `0o600` for a secret.
///
/// # Errors
/// Any I/O error. The file then has either its old or its new contents.
pub fn replace(path: &Path, mode: Option<u32>, bytes: &[u8]) -> io::Result<()> {
    replace_with(path, mode, |file| file.write_all(bytes))
}

/// Like [`replace`], for streamed contents.
///
/// # Errors
/// Any I/O error, including that of `write`.
pub fn replace_with(
    path: &Path,
    mode: Option<u32>,
    write: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
) -> io::Result<()> {
    let temporary = path.with_added_extension("new");
    let mut file = BufWriter::new(match mode {
        Some(mode) => {
            // A leftover file may have wider permissions. If it cannot be removed, `create_new` fails.
            let _ = fs::remove_file(&temporary);
            File::options()
                .write(true)
                .create_new(true)
                .mode(mode)
                .open(&temporary)?
        }
        None => File::create(&temporary)?,
    });
    if let Err(error) = write(&mut file).and_then(|()| file.into_inner()?.sync_all()) {
        // A partial file would take up the last space on a full disk.
        let _ = fs::remove_file(&temporary);
        return Err(error);
    }
    fs::rename(&temporary, path)?;
    // The rename is durable only once the directory is synced.
    File::open(path.with_file_name("."))?.sync_all()
}
