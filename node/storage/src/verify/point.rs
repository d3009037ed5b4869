//! The verified point: what a replay carries from the changes that it has checked to the next ones.
//!
//! The file only saves work. If it is missing, corrupt, or about other files or another history, verification starts at the first change.

use std::path::PathBuf;
use std::sync::Mutex;

use bincode::{Decode, Encode};

use xxhash_rust::xxh3::{xxh3_128, xxh3_128_with_seed};

use crate::error::Error;
use crate::mutex::lock;
use crate::reader::Reader;
use crate::rows::pruned::Replayed;
use crate::{Handle, files};

const FILE_BYTES_MAX: u64 = 4 << 10;
/// Verifications can run at the same time.
static WRITING: Mutex<()> = Mutex::new(());

/// How far a verification has come.
#[derive(Clone, Default, Debug, Encode, Decode)]
pub(super) struct Point {
    pub(super) replayed: Replayed,
    /// Whether the digest and the indexes were checked too.
    pub(super) is_scanned: bool,
}

/// `state/VERIFIED`.
pub struct PointFile(PathBuf);

impl PointFile {
    pub fn of(storage: &Handle) -> Self {
        Self(storage.shared().layout.state().join("VERIFIED"))
    }

    pub(super) fn load(&self, reader: &Reader) -> Option<Point> {
        let bytes = files::read_small(&self.0, FILE_BYTES_MAX).ok()??;
        let (stored, payload) = bytes.split_first_chunk::<16>()?;
        let (point, _) = bincode::decode_from_slice(payload, bincode::config::standard()).ok()?;
        let expected = checksum(reader, &point, payload).ok()?;
        (u128::from_le_bytes(*stored) == expected).then_some(point)
    }

    /// Keeps the further of the two points, so that an interrupted full verification loses nothing.
    pub(super) fn save(&self, reader: &Reader, point: &Point) {
        let _writing = lock(&WRITING);
        let reach = |point: &Point| (point.replayed.sequence, point.is_scanned);
        if self
            .load(reader)
            .is_some_and(|old| reach(&old) >= reach(point))
        {
            return;
        }
        if let Err(error) = self.write(reader, point) {
            tracing::warn!(%error, "cannot save the verified point");
        }
    }

    fn write(&self, reader: &Reader, point: &Point) -> Result<(), Error> {
        let payload = bincode::encode_to_vec(point, bincode::config::standard())
            .map_err(|error| Error::Broken(error.to_string()))?;
        let checksum = checksum(reader, point, &payload)?;
        files::replace(&self.0, &[&checksum.to_le_bytes()[..], &payload].concat())
    }

    pub(super) fn delete(&self) {
        let _writing = lock(&WRITING);
        match std::fs::remove_file(&self.0) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                tracing::error!(%error, "cannot delete the verified point");
            }
            _ => {}
        }
    }
}

/// Fails if the point's last change is pruned. It covers everything that the point depends on: the checks of this release, the generation of the files, and the point's last change.
fn checksum(reader: &Reader, point: &Point, payload: &[u8]) -> Result<u128, Error> {
    let mut last_change = 0;
    reader.each_body(point.replayed.sequence, &mut |sequence, _, body| {
        last_change = xxh3_128_with_seed(body, sequence);
        false
    })?;
    let parts = [
        env!("CARGO_PKG_VERSION").as_bytes(),
        &reader.generation().to_le_bytes(),
        &last_change.to_le_bytes(),
        payload,
    ];
    Ok(xxh3_128(&parts.concat()))
}
