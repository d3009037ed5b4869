//! How a file becomes a spare: filled with zeros, or taken back from the log.

use std::io;
use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use super::{Pool, Spare};
use crate::disk::OpenMode;
use crate::segment::SegmentFile;

/// Bytes filled between two syncs, so that a sync of the log waits behind little.
const FILL_BYTES: u64 = 1 << 20;
/// Rest after each of them, in times that it took, with a spare at hand and without. The nodes of a cluster come to need a segment
/// at the same entry: filled without rest, it would take processors and disks from all of them at once, for hundreds of
/// milliseconds.
const RESTS: [u32; 2] = [4, 1];

impl Pool {
    pub(super) fn fill(&self, name: u64, at_leisure: bool) -> io::Result<Spare> {
        fail::fail_point!("log.pool.before_fill");
        let temporary = self.pool_dir.join(format!("{name:016x}.tmp"));
        let path = self.pool_dir.join(format!("{name:016x}.spare"));
        let filled = (|| {
            let file = self.disk.open(&temporary, OpenMode::CreateNew)?;
            for offset in (0..self.segment_bytes).step_by(FILL_BYTES as usize) {
                let began = Instant::now();
                file.write_zeros(offset, FILL_BYTES.min(self.segment_bytes - offset))?;
                file.sync_data()?;
                file.forget_before(offset + FILL_BYTES);
                if at_leisure {
                    self.forget_now();
                    self.rest(began.elapsed());
                }
            }
            self.disk.rename(&temporary, &path)?;
            self.disk.sync_dir(&self.pool_dir)?;
            Ok(Spare {
                path: path.clone(),
                file,
                is_used: false,
            })
        })();
        if let Err(error) = &filled {
            tracing::warn!(%error, path = %path.display(), "cannot create a spare log segment");
            // Gives back what was taken of a full disk. If that fails too, the next start removes it.
            let _ = self.disk.remove(&temporary);
        }
        filled
    }

    /// Lets others at the processor and the disk after so much work, unless the log waits for it.
    fn rest(&self, worked: Duration) {
        let mut state = self.lock();
        let rests = RESTS[usize::from(state.spares.is_empty())];
        let until = Instant::now() + rests * worked;
        while !state.hurried && !state.closing {
            let Some(left) = until.checked_duration_since(Instant::now()) else {
                return;
            };
            let waited = self.changed.wait_timeout(state, left);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// Moves a purged segment to the pool, or removes it. The names must be durable before the file is used again:
    /// otherwise a crash could bring the old name back with the new contents.
    pub(super) fn recycle(
        &self,
        segment: &SegmentFile,
        name: u64,
        room: bool,
    ) -> io::Result<Option<Spare>> {
        fail::fail_point!("log.purge.before_recycle");
        if !room || segment.file.length()? != self.segment_bytes {
            self.disk.remove(&segment.path)?;
            self.disk.sync_dir(&self.log_dir)?;
            return Ok(None);
        }
        let path = self.pool_dir.join(format!("{name:016x}.spare"));
        self.disk.rename(&segment.path, &path)?;
        self.disk.sync_dir(&self.log_dir)?;
        self.disk.sync_dir(&self.pool_dir)?;
        Ok(Some(Spare {
            path,
            file: Arc::clone(&segment.file),
            is_used: true,
        }))
    }
}
