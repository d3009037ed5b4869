//! Long work that nobody waits for gives its processor to whoever else wants it, several times a millisecond.
//!
//! A low priority makes a thread's turns rarer, not shorter: whoever wakes up during one may wait for its end, a millisecond or
//! three, and a payment wakes a dozen threads one after another.

use std::io;
use std::time::{Duration, Instant};

/// Bytes between two offers: about 100 us of hashing rows.
const TURN_BYTES: u64 = 16 << 10;
/// Offers may cost so many times what the work itself took: on a machine that is always busy it still ends.
const GIVEN_TIMES_MAX: u32 = 2;

/// Does work on a thread that comes after everybody else on this machine, and waits for it. `deference` knows the thread by its name;
/// where the lower priority is refused, it merely competes.
///
/// # Errors
/// When the system starts no thread.
pub(super) fn behind_others<T: Send>(name: &str, work: impl FnOnce() -> T + Send) -> io::Result<T> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name(name.into());
        let thread = thread.spawn_scoped(scope, || {
            let _ = rustix::process::nice(10);
            work()
        })?;
        let ended = thread.join();
        Ok(ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

/// See the module.
pub(super) struct Courtesy {
    began: Instant,
    /// Time that others had after offers.
    given: Duration,
    bytes: u64,
}

impl Courtesy {
    pub(super) fn new() -> Self {
        Self {
            began: Instant::now(),
            given: Duration::ZERO,
            bytes: 0,
        }
    }

    /// So many bytes were worked through.
    #[inline]
    pub(super) fn after(&mut self, bytes: u64) {
        self.bytes += bytes;
        if self.bytes < TURN_BYTES {
            return;
        }
        self.bytes = 0;
        let now = Instant::now();
        let worked = (now - self.began).saturating_sub(self.given);
        if self.given < GIVEN_TIMES_MAX * worked {
            std::thread::yield_now();
            self.given += now.elapsed();
        }
    }
}
