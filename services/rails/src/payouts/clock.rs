//! The cluster's time, as a client can know it: what the last answers said, and what has passed since.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use farthing_client::{Client, Error, RecordFlags, RecordItem, VERSION_ABSENT, ids};
use tokio::time::Instant;

use super::directory::DIRECTORY_NAMESPACE;
use crate::adapter::Now;

/// A record that there never is.
const KEY: &[u8] = b"clock";

/// Tells the time by which payments are due and rails open.
#[derive(Debug)]
pub struct Clock {
    last: Mutex<(Now, Instant)>,
    speed: u32,
    /// Whether it is the cluster's time, which answers make more exact.
    follows: bool,
}

impl Clock {
    /// The cluster's time; until its first answer, this machine's. See [`Clock::set`].
    #[must_use]
    pub fn of_cluster() -> Self {
        let since = SystemTime::now().duration_since(UNIX_EPOCH);
        let now = since.unwrap_or_default().as_nanos();
        Clock {
            last: Mutex::new((u64::try_from(now).unwrap_or(u64::MAX), Instant::now())),
            speed: 1,
            follows: true,
        }
    }

    /// A time that begins at `start` and runs `speed` times as fast: a day of payments in minutes, for demonstrations. All who work on the
    /// same payments must share it.
    #[must_use]
    pub fn of_another_day(start: Now, speed: u32) -> Self {
        Clock {
            last: Mutex::new((start, Instant::now())),
            speed: speed.max(1),
            follows: false,
        }
    }

    /// Now, in ns since 1970.
    #[must_use]
    pub fn now(&self) -> Now {
        let (at, since) = *self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let passed = since
            .elapsed()
            .as_nanos()
            .saturating_mul(u128::from(self.speed));
        at.saturating_add(u64::try_from(passed).unwrap_or(u64::MAX))
    }

    /// How long to sleep for so much of this time.
    #[must_use]
    pub fn real(&self, ns: u64) -> Duration {
        Duration::from_nanos(ns / u64::from(self.speed))
    }

    /// Asks the cluster for its time. Deadlines and cut-offs must not depend on the clock of one machine.
    ///
    /// # Errors
    /// See [`Error`]; the clock is what it was.
    pub async fn set(&self, client: &Client) -> Result<(), Error> {
        if !self.follows {
            return Ok(());
        }
        // To delete what is not there is refused, and the refusal has its time.
        let item = RecordItem {
            operation_id: ids::new(),
            expected_version: VERSION_ABSENT,
            namespace: DIRECTORY_NAMESPACE,
            flags: RecordFlags::DELETE,
            reserved: 0,
            key: KEY,
            value: &[],
        };
        let asked = Instant::now();
        for outcome in client.write_records(&[item]).await? {
            self.heard(outcome.timestamp, asked);
        }
        Ok(())
    }

    /// The cluster has answered with this time what was asked at that moment. It was this time at some point in between, which leaves so
    /// much room as the answer took.
    pub(crate) fn heard(&self, timestamp: u64, asked: Instant) {
        if !self.follows {
            return;
        }
        let took = u64::try_from(asked.elapsed().as_nanos()).unwrap_or(u64::MAX);
        let now = self.now();
        let right = now.clamp(timestamp, timestamp.saturating_add(took));
        if right != now {
            *self.last.lock().unwrap_or_else(PoisonError::into_inner) = (right, Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000_000_000;

    #[test]
    fn a_machine_that_is_ahead_or_behind_is_put_right_by_the_first_answer() {
        let clock = Clock::of_cluster();
        let begun = clock.now();
        for right in [begun - HOUR, begun + HOUR] {
            clock.heard(right, Instant::now());
            assert!((right..right + 60_000_000_000).contains(&clock.now()));
        }
    }

    #[test]
    fn an_answer_that_took_long_says_no_more_than_it_knows() {
        let clock = Clock::of_cluster();
        let before = clock.now();
        let Some(asked) = Instant::now().checked_sub(Duration::from_secs(10)) else {
            return;
        };
        clock.heard(before - 5_000_000_000, asked);
        assert!(clock.now() >= before, "it may well be right");
        clock.heard(before - HOUR, asked);
        assert!(clock.now() < before, "it cannot be right");
    }

    #[test]
    fn another_day_is_not_that_of_the_cluster() {
        let clock = Clock::of_another_day(HOUR, 60);
        clock.heard(5 * HOUR, Instant::now());
        assert!(clock.now() < 2 * HOUR);
    }
}
