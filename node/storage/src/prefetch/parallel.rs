//! Spreads an entry's lookups over threads when they take long enough to repay starting them.
//!
//! A young node reads from memory, so only large entries need threads. An old one waits for the disk on each new id, and the waits
//! overlap even on one CPU.

use std::time::{Duration, Instant};

use crate::error::Error;

/// Less work does not repay starting a thread. Tests have small entries and must use threads too.
const THREAD_WORK_MIN: Duration = Duration::from_micros(if cfg!(test) { 5 } else { 300 });
/// A lookup that takes longer has mostly waited for the disk.
const DISK_LOOKUP_MIN: Duration = Duration::from_micros(50);
/// Reads in flight on the disk.
const DISK_THREADS_MAX: usize = 16;
/// Results pin their blocks in the block cache, so a batch must be small beside it.
const BATCH_READS: usize = 256;

/// Runs the lookups of one kind of row, and learns what they cost.
#[derive(Default)]
pub(crate) struct Reads {
    /// A moving average of the time for one key.
    cost: Duration,
}

impl Reads {
    fn threads(&self, keys: usize, cpus: usize) -> usize {
        let most = match self.cost >= DISK_LOOKUP_MIN {
            true => cpus.max(DISK_THREADS_MAX),
            false => cpus,
        };
        let worthwhile = self.cost.as_nanos() * keys as u128 / THREAD_WORK_MIN.as_nanos();
        usize::try_from(worthwhile).map_or(most, |count| count.min(most).min(keys).max(1))
    }

    /// Joins the results of `read` for consecutive parts of `keys`.
    pub(super) fn run<K: Sync, T: Send>(
        &mut self,
        keys: &[K],
        cpus: usize,
        read: impl Fn(&[K]) -> Result<Vec<T>, Error> + Sync,
    ) -> Result<Vec<T>, Error> {
        let read = |keys: &[K]| {
            let mut found = vec![];
            for batch in keys.chunks(BATCH_READS) {
                found.extend(read(batch)?);
            }
            Ok::<_, Error>(found)
        };
        let mut parts = keys.chunks(keys.len().div_ceil(self.threads(keys.len(), cpus)).max(1));
        let Some(own) = parts.next() else {
            return Ok(vec![]);
        };
        std::thread::scope(|scope| {
            let spawn = |part| {
                let thread = std::thread::Builder::new().name("prefetch".into());
                (part, thread.spawn_scoped(scope, move || read(part)))
            };
            let others: Vec<_> = parts.map(spawn).collect();
            let began = Instant::now();
            let mut found = read(own)?;
            let cost = began.elapsed() / u32::try_from(own.len()).unwrap_or(u32::MAX);
            self.cost = (self.cost * 3 + cost) / 4;
            for (part, thread) in others {
                found.extend(match thread {
                    Ok(thread) => thread
                        .join()
                        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))?,
                    Err(_) => read(part)?,
                });
            }
            Ok(found)
        })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn slow_lookups_overlap_on_one_cpu_and_keep_their_order() {
        let keys: Vec<u32> = (0..64).collect();
        let threads_at = |cost| {
            let read = |keys: &[u32]| {
                let thread = std::thread::current().id();
                Ok(keys.iter().map(|key| (*key, thread)).collect())
            };
            let found = Reads { cost }.run(&keys, 1, read).unwrap();
            let (found, threads): (Vec<u32>, HashSet<_>) = found.into_iter().unzip();
            assert_eq!(found, keys);
            threads.len()
        };
        assert_eq!(threads_at(Duration::from_micros(2)), 1);
        assert_eq!(threads_at(Duration::from_micros(400)), DISK_THREADS_MAX);
    }
}
