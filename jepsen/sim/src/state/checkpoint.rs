//! Snapshots: as they are given, and as they arrive.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use farthing_node_storage::{Error, Manifest, ManifestFile, SnapshotSink, SnapshotSource};

use super::machine::Machine;
use super::{Durable, lock};
use crate::trace;

/// Bytes in one file of a snapshot.
const PART_BYTES: usize = 8 << 10;

/// A snapshot: its files are parts of the history.
#[derive(Debug)]
pub(super) struct Checkpoint {
    manifest: Manifest,
    parts: Vec<Bytes>,
}

impl Checkpoint {
    pub(super) fn new(cluster_id: u128, machine: &Machine) -> Self {
        let bytes = Bytes::from(machine.encode());
        let parts: Vec<Bytes> = bytes
            .chunks(PART_BYTES)
            .map(Bytes::copy_from_slice)
            .collect();
        let file = |(number, part): (usize, &Bytes)| ManifestFile {
            name: format!("{number:06}.part"),
            length: part.len() as u64,
            crc32c: crc32c::crc32c(part),
        };
        let manifest = Manifest {
            cluster_id,
            log_id: machine.applied.log_id.unwrap_or_default(),
            membership: machine.applied.membership.clone(),
            digest: machine.applied.digest,
            generation: 1,
            files: parts.iter().enumerate().map(file).collect(),
        };
        Self { manifest, parts }
    }
}

impl SnapshotSource for Checkpoint {
    fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    fn open(&self, position: usize) -> Result<Box<dyn Read + Send>, Error> {
        let part = self.parts.get(position).cloned();
        let part = part.ok_or_else(|| Error::Snapshot("no such file".into()))?;
        Ok(Box::new(std::io::Cursor::new(part)))
    }
}

/// The files of earlier transfers and the bytes that have arrived of each. They survive the node.
pub(super) type Held = Vec<(ManifestFile, Vec<u8>)>;

/// A snapshot as it arrives.
pub(super) struct Incoming {
    manifest: Manifest,
    files: Vec<Vec<u8>>,
    durable: Durable,
    /// Where it is put when it is complete.
    incoming: Arc<Mutex<BTreeMap<PathBuf, Vec<u8>>>>,
}

impl Incoming {
    /// Takes the skipped bytes from what earlier transfers left.
    pub(super) fn new(
        manifest: Manifest,
        skipped: &[u64],
        durable: Durable,
        incoming: Arc<Mutex<BTreeMap<PathBuf, Vec<u8>>>>,
    ) -> Result<Self, Error> {
        let mut files = vec![vec![]; manifest.files.len()];
        let saved = lock(&durable.0);
        for ((file, bytes), &count) in manifest.files.iter().zip(&mut files).zip(skipped) {
            let held = saved.held.iter().find(|(held, _)| held == file);
            let held = held
                .map_or(&[][..], |(_, bytes)| bytes)
                .get(..count as usize);
            *bytes = held
                .ok_or_else(|| Error::Snapshot("it is not held".into()))?
                .to_vec();
        }
        drop(saved);
        if !skipped.is_empty() {
            trace::reached("snapshot resumed");
        }
        Ok(Self {
            manifest,
            files,
            durable,
            incoming,
        })
    }

    fn next(&self) -> Option<usize> {
        let mut files = self.manifest.files.iter().zip(&self.files);
        files.position(|(file, bytes)| (bytes.len() as u64) < file.length)
    }
}

impl SnapshotSink for Incoming {
    fn write(&mut self, position: usize, offset: u64, bytes: &[u8]) -> Result<(), Error> {
        if self.next() != Some(position) || offset != self.files[position].len() as u64 {
            return Err(Error::Snapshot("these bytes do not come next".into()));
        }
        let (file, received) = (&self.manifest.files[position], &mut self.files[position]);
        received.extend_from_slice(bytes);
        if received.len() as u64 >= file.length && crc32c::crc32c(received) != file.crc32c {
            return Err(Error::Snapshot("damaged on the way".into()));
        }
        let mut saved = lock(&self.durable.0);
        saved.held.retain(|(held, _)| held.name != file.name);
        // As if it ended in the middle of every other file.
        let kept = received.len() >> (position % 2);
        saved.held.push((file.clone(), received[..kept].to_vec()));
        Ok(())
    }

    fn finish(self: Box<Self>) -> Result<(PathBuf, Manifest), Error> {
        if self.next().is_some() {
            return Err(Error::Snapshot("it is not complete".into()));
        }
        let id = self.manifest.log_id;
        let dir = PathBuf::from(format!("{}-{}", id.term, id.index));
        lock(&self.incoming).insert(dir.clone(), self.files.concat());
        Ok((dir, self.manifest))
    }
}
