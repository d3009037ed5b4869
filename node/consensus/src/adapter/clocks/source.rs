//! Where a node reads its system clock and its monotonic clock.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Source of time; a trait so that tests and the simulator can jump, freeze or strobe it.
pub trait Clock: Send + Sync + 'static {
    /// Nanoseconds since 1970 by the machine's wall clock.
    fn wall_ns(&self) -> u64;
    /// A clock that never goes back.
    fn monotonic(&self) -> Instant;
}

/// The machine's own clocks.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn wall_ns(&self) -> u64 {
        let since = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        u64::try_from(since.as_nanos()).unwrap_or(u64::MAX)
    }

    /// Includes suspended time, which would otherwise look like a step of the wall clock.
    #[cfg(target_os = "linux")]
    fn monotonic(&self) -> Instant {
        fn since_boot() -> Duration {
            Duration::try_from(rustix::time::clock_gettime(rustix::time::ClockId::Boottime))
                .unwrap_or_default()
        }
        static START: std::sync::LazyLock<(Instant, Duration)> =
            std::sync::LazyLock::new(|| (Instant::now(), since_boot()));
        let (start, offset) = *START;
        start + since_boot().saturating_sub(offset)
    }

    #[cfg(not(target_os = "linux"))]
    fn monotonic(&self) -> Instant {
        Instant::now()
    }
}

/// A system clock moved by a fixed amount: for tests of clock faults and for demonstrations.
#[derive(Debug, Clone, Copy)]
pub struct SkewedClock {
    /// Nanoseconds added to the wall clock; negative for a clock that is behind.
    pub offset_ns: i64,
}

impl Clock for SkewedClock {
    fn wall_ns(&self) -> u64 {
        SystemClock.wall_ns().saturating_add_signed(self.offset_ns)
    }

    fn monotonic(&self) -> Instant {
        Instant::now()
    }
}
