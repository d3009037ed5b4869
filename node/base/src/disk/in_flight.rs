//! The disk operations of this process that have not returned. Latency metrics count only those that did.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// At most one for each thread that writes.
static STARTS: Mutex<Vec<Instant>> = Mutex::new(Vec::new());

fn starts() -> MutexGuard<'static, Vec<Instant>> {
    STARTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// An operation, until this is dropped.
pub struct InFlight(Instant);

impl InFlight {
    pub fn begin() -> Self {
        let now = Instant::now();
        starts().push(now);
        Self(now)
    }

    /// The age of the oldest operation; zero without one.
    pub fn longest() -> Duration {
        starts()
            .iter()
            .min()
            .map(Instant::elapsed)
            .unwrap_or_default()
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        let mut starts = starts();
        if let Some(at) = starts.iter().position(|start| *start == self.0) {
            starts.swap_remove(at);
        }
    }
}
