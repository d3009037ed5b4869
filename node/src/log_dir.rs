//! Keeps the log on another disk. `DIR/log` becomes a symbolic link, so offline tools find the log without the setting.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};

use crate::config::Config;

/// The link to a complete copy, before it replaces `log`.
const NEXT: &str = "log.next";
/// The former log or link, until it is deleted.
const FORMER: &str = "log.former";

/// Moves the log below `root` unless it is there. Without `root` it stays where it is. The caller holds the directory's lock.
pub(crate) fn place(config: &Config, root: Option<&Path>) -> anyhow::Result<()> {
    move_log(
        &config.dir,
        root,
        &format!("{:032x}-{}", config.cluster_id, config.node_id),
    )
}

fn move_log(dir: &Path, root: Option<&Path>, name: &str) -> anyhow::Result<()> {
    let log = dir.join("log");
    // With an empty log in its place, the node would have lost acknowledged entries.
    for target in [&log, &dir.join(NEXT)].into_iter().flat_map(fs::read_link) {
        let target = dir.join(target);
        ensure!(
            target.exists(),
            "the log is missing from {}: mount its disk, or replace this node if the disk is lost",
            target.display()
        );
        claim(dir, &target)?;
    }
    switch(dir).context("cannot finish moving the log")?;
    let Some(root) = root else { return Ok(()) };
    let root = root.canonicalize().with_context(|| {
        format!(
            "log.dir: cannot open {}; create or mount it",
            root.display()
        )
    })?;
    let target = root.join(name);
    if log.canonicalize().is_ok_and(|current| current == target) {
        return Ok(());
    }
    ensure!(
        !log.canonicalize()
            .is_ok_and(|current| root.starts_with(current)),
        "log.dir must not be inside the log"
    );
    ensure!(
        log.exists() || !target.exists(),
        "log.dir: {} holds a log of this node, but its data directory has none; mount the data directory or remove that log",
        target.display()
    );
    claim(dir, &target)?;
    tracing::info!(to = %target.display(), "moving the log");
    let moved = || {
        fs::create_dir_all(&log)?;
        if target.exists() {
            // An interrupted copy, or the log of a data directory that was replaced.
            crate::storage::put_aside(&root, name).map_err(io::Error::other)?;
        }
        copy(&log, &target)?;
        sync(&root)?;
        std::os::unix::fs::symlink(&target, dir.join(NEXT))?;
        sync(dir)?;
        switch(dir)
    };
    moved().with_context(|| format!("cannot move the log to {}", target.display()))
}

/// Records which data directory uses a log, because a copy of that directory has the same link. A moved directory takes over.
fn claim(dir: &Path, log: &Path) -> anyhow::Result<()> {
    let (dir, note) = (dir.canonicalize()?, log.with_extension("owner"));
    let owner = PathBuf::from(fs::read_to_string(&note).unwrap_or_default());
    // An operator's own link, whose parent may be read-only, has no note.
    if owner == dir || (!note.exists() && log.exists()) {
        return Ok(());
    }
    ensure!(
        fs::read_link(owner.join("log")).ok().as_deref() != Some(log),
        "the log in {} belongs to {}; a copy of a data directory needs its own copy of the log (cp -aL)",
        log.display(),
        owner.display()
    );
    fs::write(&note, dir.as_os_str().as_encoded_bytes())?;
    Ok(sync(&note)?)
}

/// Replaces `log` by the link to its copy. Safe to repeat after a crash at any step.
fn switch(dir: &Path) -> io::Result<()> {
    let (log, next, former) = (dir.join("log"), dir.join(NEXT), dir.join(FORMER));
    if next.is_symlink() {
        if log.exists() {
            fs::rename(&log, &former)?;
        }
        fs::rename(next, log)?;
        sync(dir)?;
    }
    if former.exists() {
        fs::remove_dir_all(former.canonicalize()?)?;
    }
    if former.is_symlink() {
        fs::remove_file(former)?;
    }
    Ok(())
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_dir() {
        fs::create_dir(to)?;
        fs::set_permissions(to, from.metadata()?.permissions())?;
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            copy(&from.join(&name), &to.join(name))?;
        }
    } else {
        fs::copy(from, to)?;
    }
    sync(to)
}

fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Quarantines the log on its own disk, and leaves an empty one.
pub(crate) fn quarantine(dir: &Path) -> anyhow::Result<PathBuf> {
    let log = dir.join("log").canonicalize()?;
    let (parent, name) = log
        .parent()
        .zip(log.file_name())
        .context("the log has no parent directory")?;
    let aside = crate::storage::put_aside(parent, &name.to_string_lossy())?;
    fs::create_dir(&log)?;
    sync(parent)?;
    Ok(aside)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[test]
    fn a_move_survives_a_crash_after_any_step() {
        for steps in 0..5 {
            let [dir, root, later] = [(); 3].map(|()| tempfile::tempdir().unwrap());
            let (dir, target) = (dir.path(), root.path().join("node"));
            fs::create_dir_all(dir.join("log/pool")).unwrap();
            fs::write(dir.join("log/1.log"), "entries").unwrap();
            let done: [&dyn Fn() -> io::Result<()>; 4] = [
                &|| copy(&dir.join("log"), &target),
                &|| std::os::unix::fs::symlink(&target, dir.join(NEXT)),
                &|| fs::rename(dir.join("log"), dir.join(FORMER)),
                &|| fs::rename(dir.join(NEXT), dir.join("log")),
            ];
            done[..steps].iter().for_each(|step| step().unwrap());
            for root in [root.path(), root.path(), later.path()] {
                move_log(dir, Some(root), "node").unwrap();
                assert_eq!(
                    fs::read_link(dir.join("log")).unwrap(),
                    root.canonicalize().unwrap().join("node")
                );
                assert_eq!(fs::read(dir.join("log/1.log")).unwrap(), b"entries");
                assert_eq!(fs::read_dir(dir).unwrap().count(), 1);
            }
            assert!(!target.exists());
            let twin = tempfile::tempdir().unwrap();
            std::os::unix::fs::symlink(
                fs::read_link(dir.join("log")).unwrap(),
                twin.path().join("log"),
            )
            .unwrap();
            for root in [None, Some(root.path())] {
                assert!(
                    move_log(twin.path(), root, "node")
                        .unwrap_err()
                        .to_string()
                        .contains("belongs to")
                );
            }
            assert!(quarantine(dir).unwrap().join("1.log").exists());
            assert_eq!(fs::read_dir(dir.join("log")).unwrap().count(), 0);
            drop(later);
            assert!(
                move_log(dir, None, "node")
                    .unwrap_err()
                    .to_string()
                    .contains("mount its disk")
            );
        }
    }
}
