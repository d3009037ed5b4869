//! The rate limit for background I/O that RocksDB's limiter does not see: flushes and snapshots.

use std::time::{Duration, Instant};

/// Unused time that may be spent later as a burst.
const BURST: Duration = Duration::from_millis(100);

pub(crate) struct Throttle {
    bytes_per_s: u64,
    /// When the bytes so far are within the rate.
    due: Instant,
}

impl Throttle {
    pub(crate) fn new(bytes_per_s: u64) -> Self {
        Self {
            bytes_per_s: bytes_per_s.max(1),
            due: Instant::now(),
        }
    }

    /// Counts `bytes`, and sleeps while they exceed the rate.
    pub(crate) fn wait(&mut self, bytes: u64) {
        std::thread::sleep(self.delay(bytes, Instant::now()));
    }

    fn delay(&mut self, bytes: u64, now: Instant) -> Duration {
        let cost = Duration::from_secs_f64(bytes as f64 / self.bytes_per_s as f64);
        self.due = self.due.max(now.checked_sub(BURST).unwrap_or(now)) + cost;
        self.due.saturating_duration_since(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_allows_only_a_short_burst() {
        let mut throttle = Throttle::new(1_000);
        let start = throttle.due;
        let mut delay_ms = |bytes, at_ms| {
            throttle
                .delay(bytes, start + Duration::from_millis(at_ms))
                .as_millis()
        };
        assert_eq!(delay_ms(500, 0), 500);
        assert_eq!(delay_ms(500, 550), 450);
        assert_eq!(delay_ms(500, 60_000), 400);
    }
}
