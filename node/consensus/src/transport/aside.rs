//! Threads on which snapshots travel. Reading, encrypting and writing a gigabyte takes many seconds of a processor: on Raft's thread every
//! payment would wait for a piece of it.
//!
//! They outlive Raft's runtime, so nothing that keeps the state open for long may run here.

use std::io;
use std::sync::LazyLock;

use tokio::runtime::{Builder, EnterGuard, Runtime};

use crate::adapter::blocking;

/// Made when it is first needed: most nodes never send a snapshot. A simulation has one thread, and everything stays there.
static RUNTIME: LazyLock<Option<Runtime>> = LazyLock::new(|| {
    if blocking::is_simulated() {
        return None;
    }
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(1).thread_name("snapshots");
    let built = builder.enable_all().build();
    built
        .inspect_err(
            |error| tracing::warn!(%error, "snapshot transfers fall back to the Raft thread"),
        )
        .ok()
});

/// Until the guard is dropped, tasks that this thread starts go to those threads, and so does all that they start in their turn. It must
/// not be kept across an await.
pub(crate) fn enter() -> Option<EnterGuard<'static>> {
    RUNTIME.as_ref().map(Runtime::enter)
}

/// Starts a task there.
pub(crate) fn spawn(task: impl Future<Output = ()> + Send + 'static) {
    let _entered = enter();
    tokio::spawn(task);
}

/// [`blocking::run`] there.
pub(crate) async fn run<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    match RUNTIME.as_ref() {
        Some(runtime) => runtime.spawn_blocking(work).await.map_err(io::Error::other),
        None => blocking::run(work).await,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    #[tokio::test]
    async fn what_a_task_starts_stays_aside_and_its_caller_does_not() {
        let name = || std::thread::current().name().map(str::to_owned);
        let (tell, told) = tokio::sync::oneshot::channel();
        spawn(async move { tell.send(blocking::run(name).await).unwrap() });
        assert_eq!(told.await.unwrap().unwrap().unwrap(), "snapshots");
        assert_eq!(run(name).await.unwrap().unwrap(), "snapshots");
        assert_eq!(tokio::spawn(async move { name() }).await.unwrap(), name());
    }
}
