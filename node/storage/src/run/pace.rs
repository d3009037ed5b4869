//! Holds a run to the background I/O limit, and lets it end early.

use super::super::error::Error;
use super::super::shared::Shared;
use super::super::throttle::Throttle;

/// Bytes between two checks.
const CHECK_BYTES: u64 = 256 << 10;

/// See the module.
pub(crate) struct Pace<'a> {
    shared: &'a Shared,
    cancellations: u64,
    throttle: Throttle,
    bytes: u64,
    checked: u64,
}

impl<'a> Pace<'a> {
    pub(crate) fn new(shared: &'a Shared) -> Self {
        Self {
            shared,
            cancellations: shared.cancellations(),
            throttle: Throttle::new(shared.config.background_write_bytes_per_s),
            bytes: 0,
            checked: 0,
        }
    }

    /// An error when the run shall end early.
    pub(crate) fn check(&self) -> Result<(), Error> {
        // Storage can stop between the start of a job and the creation of its pace, which then misses that cancellation.
        match self.shared.cancellations() == self.cancellations && !self.shared.is_stopping() {
            true => Ok(()),
            false => Err(Error::Cancelled("the run was abandoned")),
        }
    }

    /// Bytes went on their way to a file.
    #[inline]
    pub(super) fn wrote(&mut self, bytes: usize) -> Result<(), Error> {
        self.bytes += bytes as u64;
        if self.bytes - self.checked < CHECK_BYTES {
            return Ok(());
        }
        self.throttle.wait(self.bytes - self.checked);
        self.checked = self.bytes;
        self.check()
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }
}
