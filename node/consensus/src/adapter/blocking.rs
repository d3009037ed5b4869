//! Work that blocks, off the Raft thread.

use std::io;

/// Runs `work` on a thread that may block, and resolves with what it gives.
///
/// # Errors
/// When the runtime is ending, or `work` panicked.
pub(crate) async fn run<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    if is_simulated() {
        return Ok(work());
    }
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(io::Error::other)
}

/// Whether this thread runs a simulation. Everything then stays on it, and what would block takes no time.
pub(crate) fn is_simulated() -> bool {
    #[cfg(feature = "simulation")]
    return super::runtime::is_seeded();
    #[cfg(not(feature = "simulation"))]
    false
}
