//! Taking a checkpoint and making a snapshot of it.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::cold;
use crate::config::Config;
use crate::error::{Error, step};
use crate::files;
use crate::generation::Layout;
use crate::mutex::lock;
use crate::shared::Shared;
use crate::types::checkpoint::Checkpoint;
use crate::types::manifest::{MANIFEST_NAME, Manifest, ManifestFile};
use crate::types::ticket::{SealTicket, TicketState};
use crate::{AppliedState, LogId};

pub(crate) const BUILDING: &str = "building-";

fn name(id: LogId) -> String {
    format!("{}-{}", id.term, id.index)
}

/// Links the state as it is after the last commit. Run writer only, so no run is half in.
pub(crate) fn take(shared: &Shared, ticket: &SealTicket) -> Result<(), Error> {
    if ticket.is_unwanted() {
        return Ok(());
    }
    let published = shared.published();
    let Some(log_id) = ticket
        .applied()
        .log_id
        .filter(|id| published.committed == Some(*id))
    else {
        ticket.cancel("its run was abandoned");
        return Ok(());
    };
    // A name of its own: another ticket for the same entry may be dropped meanwhile, and takes its directory along.
    static TAKEN: AtomicU64 = AtomicU64::new(0);
    let number = TAKEN.fetch_add(1, Ordering::Relaxed);
    let dir = shared
        .layout
        .snapshots()
        .join(format!("{BUILDING}{}-{number}", name(log_id)));
    files::remove_dir(&dir)?;
    step("storage.checkpoint.begin")?;
    published.database.checkpoint(&dir)?;
    step("storage.checkpoint.linked")?;
    ticket.settle(TicketState::Taken(dir));
    Ok(())
}

/// Waits for the checkpoint of `ticket` and makes it the current snapshot. The caller waits while the files that
/// are new since the last one are read, for their checksums.
pub(crate) fn build(shared: &Shared, ticket: &SealTicket) -> Result<Arc<Checkpoint>, Error> {
    let dir = ticket.wait(shared)?;
    finish(shared, &dir, ticket.applied(), &[]).inspect_err(|error| shared.damage.note(error))
}

/// Gives a linked directory its manifest and its name.
pub(super) fn finish(
    shared: &Shared,
    dir: &Path,
    applied: &AppliedState,
    known: &[ManifestFile],
) -> Result<Arc<Checkpoint>, Error> {
    let _one_at_a_time = lock(&shared.building);
    // Not held while files are read: others ask for the current snapshot meanwhile.
    let current = lock(&shared.checkpoint).clone();
    let log_id = applied
        .log_id
        .ok_or_else(|| Error::Broken("empty snapshot".into()))?;
    if let Some(current) = current
        .as_ref()
        .filter(|current| current.manifest.log_id == log_id && !current.is_condemned())
    {
        files::remove_dir(dir)?;
        return Ok(Arc::clone(current));
    }
    let generation = shared.published().generation;
    let mut checksums: HashMap<&str, &ManifestFile> = known
        .iter()
        .map(|file| (file.name.as_str(), file))
        .collect();
    // Sorted files never change within a generation, so what the last snapshot found still holds.
    if let Some(last) = current
        .as_ref()
        .filter(|last| last.manifest.generation == generation)
    {
        checksums.extend(
            last.manifest
                .files
                .iter()
                .map(|file| (file.name.as_str(), file)),
        );
    }
    let rotten = current
        .as_ref()
        .and_then(|last| last.manifest.files.get(*last.condemned.get()?));
    let mut list = vec![];
    for (name, path) in files::list(dir)? {
        let length = std::fs::metadata(&path)
            .map_err(|error| Error::io("stat", &path, error))?
            .len();
        let known = checksums
            .get(name.as_str())
            .filter(|file| name.ends_with(".sst") && file.length == length);
        // The state shares its files with its snapshots: when it still has the damaged one, another snapshot is no help.
        if let Some(file) = known
            && rotten.is_some_and(|rotten| rotten.name == file.name)
            && files::checksum(&path).ok() != Some((file.length, file.crc32c))
        {
            return Err(Error::damaged(
                "state",
                format!("{name}: checksum mismatch"),
            ));
        }
        let (length, crc32c) = match known {
            Some(file) => (file.length, file.crc32c),
            None => files::checksum_throttled(&path, shared.config.background_write_bytes_per_s)?,
        };
        list.push(ManifestFile {
            name,
            length,
            crc32c,
        });
    }
    let manifest = Manifest {
        cluster_id: shared.config.cluster_id,
        log_id,
        membership: applied.membership.clone(),
        digest: applied.digest,
        generation,
        files: list,
    };
    step("storage.checkpoint.summed")?;
    files::replace(&dir.join(MANIFEST_NAME), &manifest.to_bytes()?)?;
    step("storage.checkpoint.manifest")?;
    let place = shared.layout.snapshots().join(name(log_id));
    files::remove_dir(&place)?;
    files::rename(dir, &place)?;
    step("storage.checkpoint.named")?;
    let checkpoint = Arc::new(Checkpoint::new(
        place,
        manifest,
        shared.config.background_write_bytes_per_s,
    ));
    let old = lock(&shared.checkpoint).replace(Arc::clone(&checkpoint));
    // A condemned one may have had the same name.
    if let Some(old) = old.filter(|old| old.dir != checkpoint.dir) {
        old.doomed.store(true, Ordering::Release);
    }
    super::held::discard(&shared.layout.incoming(), log_id.index);
    Ok(checkpoint)
}

/// The newest complete snapshot on disk; the others and unfinished ones go.
pub(crate) fn newest(layout: &Layout, config: &Config) -> Result<Option<Checkpoint>, Error> {
    let mut found: Vec<Checkpoint> = vec![];
    for (name, path) in files::list(&layout.snapshots())? {
        let bytes_max = (cold::HEADER_BYTES + cold::MANIFEST_BYTES_MAX) as u64;
        let bytes = match name.starts_with(BUILDING) {
            true => None,
            false => files::read_small(&path.join(MANIFEST_NAME), bytes_max).transpose(),
        };
        match bytes.map(|bytes| bytes.and_then(|bytes| Manifest::from_bytes(&bytes))) {
            Some(Ok(manifest)) if manifest.cluster_id == config.cluster_id => {
                found.push(Checkpoint::new(
                    path,
                    manifest,
                    config.background_write_bytes_per_s,
                ));
            }
            Some(Err(error)) => {
                tracing::warn!(%error, snapshot = name, "removed an invalid snapshot");
                files::remove_dir(&path)?;
            }
            _ => files::remove_dir(&path)?,
        }
    }
    found.sort_by_key(|checkpoint| checkpoint.manifest.log_id.index);
    let newest = found.pop();
    for old in found {
        old.doomed.store(true, Ordering::Release);
    }
    Ok(newest)
}
