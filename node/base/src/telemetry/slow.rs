//! Which requests are slow enough to be told of in the log.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// ms; 0 for none.
static SLOW_MS: AtomicU64 = AtomicU64::new(0);

/// Sets from when on a request is slow; zero for never.
pub(super) fn set(slow: Duration) {
    SLOW_MS.store(
        u64::try_from(slow.as_millis()).unwrap_or(u64::MAX),
        Ordering::Relaxed,
    );
}

/// Whether a request that took so long is worth a line.
pub fn is(took: Duration) -> bool {
    let slow = SLOW_MS.load(Ordering::Relaxed);
    slow != 0 && took.as_millis() >= u128::from(slow)
}
