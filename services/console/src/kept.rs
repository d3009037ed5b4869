//! What is read when a page wants it, and then kept for a while: many who look cost the cluster as much as one.

use std::time::{Duration, Instant};

use tokio::sync::Mutex;

/// Nothing is read more often.
pub(super) const FRESH: Duration = Duration::from_secs(3);

/// A value with the moment at which it was read.
#[derive(Debug)]
pub(super) struct Kept<T>(Mutex<Option<(Instant, T)>>);

impl<T> Default for Kept<T> {
    fn default() -> Self {
        Kept(Mutex::new(None))
    }
}

impl<T: Clone> Kept<T> {
    /// What was read in the last three seconds, or what `read` says now. Those who come meanwhile wait for the same answer; a failure is
    /// kept too, so that they do not all wait for another one.
    pub(super) async fn get(&self, read: impl AsyncFnOnce() -> T) -> T {
        let mut kept = self.0.lock().await;
        if let Some((at, value)) = &*kept
            && at.elapsed() < FRESH
        {
            return value.clone();
        }
        let value = read().await;
        *kept = Some((Instant::now(), value.clone()));
        value
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test]
    async fn many_who_look_at_once_read_once() {
        let (kept, reads) = (Kept::default(), AtomicU32::new(0));
        let look = || {
            kept.get(async || {
                tokio::task::yield_now().await;
                reads.fetch_add(1, Ordering::Relaxed)
            })
        };
        let seen = futures::future::join_all((0..50).map(|_| look())).await;
        assert!(seen.iter().all(|it| *it == 0), "{seen:?}");
        assert_eq!(reads.load(Ordering::Relaxed), 1);
    }
}
