//! Keeps ledger data and secrets from the machine's other users.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use rustix::fs::Mode;

/// Makes every file and directory that this process or its children create private to their owner. Call it first in `main`.
pub fn restrict_new_files() {
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
}

/// Makes an existing data directory private if everyone has access to it, which also protects the files in it.
///
/// It leaves alone a directory that is shared only with a group, and a sticky one such as `/tmp`. A failure is only logged, because
/// the root of a mounted volume may belong to another user.
pub fn restrict_directory(dir: &Path) {
    let Ok(metadata) = fs::metadata(dir) else {
        return;
    };
    let mode = metadata.permissions().mode() & 0o7777;
    let (is_public, is_sticky) = (mode & 0o007 != 0, mode & 0o1000 != 0);
    if is_public
        && !is_sticky
        && let Err(error) = fs::set_permissions(dir, Permissions::from_mode(mode & !0o077))
    {
        tracing::warn!(dir = %dir.display(), %error, "cannot make the directory private");
    }
}
