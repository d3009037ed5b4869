//! `DIR/clock.meta`, which exists while the cluster's time differs from the system clocks. Without it, restarting a quorum
//! would take the whole difference at once.

use std::io;
use std::path::Path;

const FILE: &str = "clock.meta";
const VERSION: u32 = 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Saved {
    /// The cluster's time.
    pub(super) time_ns: u64,
    /// How far the voters' system clocks were ahead of it.
    pub(super) step_ns: i64,
}

impl Saved {
    /// The cluster's time after a restart. The step may have been undone while the node was down, so there are two candidates.
    /// The one that implies the shorter downtime cannot overcharge a stream.
    pub(super) fn resume(self, wall_ns: u64) -> u64 {
        [
            wall_ns,
            wall_ns.saturating_add_signed(self.step_ns.saturating_neg()),
        ]
        .into_iter()
        .filter(|time_ns| *time_ns >= self.time_ns)
        .min()
        .unwrap_or(self.time_ns)
    }

    fn encode(self) -> Vec<u8> {
        let mut bytes = VERSION.to_le_bytes().to_vec();
        bytes.extend(self.time_ns.to_le_bytes());
        bytes.extend(self.step_ns.to_le_bytes());
        bytes.extend(crc32c::crc32c(&bytes).to_le_bytes());
        bytes
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let saved = Self {
            time_ns: u64::from_le_bytes(bytes.get(4..12)?.try_into().ok()?),
            step_ns: i64::from_le_bytes(bytes.get(12..20)?.try_into().ok()?),
        };
        (saved.encode() == bytes).then_some(saved)
    }
}

pub(super) fn read(dir: &Path) -> io::Result<Option<Saved>> {
    match std::fs::read(dir.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => Saved::decode(&bytes?)
            .map(Some)
            .ok_or_else(|| io::Error::other("the file is corrupt")),
    }
}

/// `None` removes the file.
pub(super) fn write(dir: &Path, saved: Option<Saved>) -> io::Result<()> {
    match saved {
        Some(saved) => crate::meta::replace(dir, FILE, &saved.encode()),
        None => match std::fs::remove_file(dir.join(FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        },
    }
}
