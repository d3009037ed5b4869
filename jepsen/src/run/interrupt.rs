//! Ctrl-C, or a polite kill. It is remembered: one that comes while a history is judged, or between two runs, ends the series too.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use signal_hook::consts::{SIGINT, SIGTERM};

static HAS_COME: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
    let flag = Arc::default();
    for signal in [SIGINT, SIGTERM] {
        // Where this is refused the signal ends the process.
        let _ = signal_hook::flag::register(signal, Arc::clone(&flag));
    }
    flag
});

/// Whether one has come since this was first asked.
pub(crate) fn is_interrupted() -> bool {
    HAS_COME.load(Ordering::Relaxed)
}

/// Returns when one has come.
pub(crate) async fn interrupted() {
    while !is_interrupted() {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
