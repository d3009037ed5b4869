//! What the services of this crate tell scrapers: `farthing payout run` about payments, `farthing treasury run` about pools.
//!
//! What the ledger knows is looked at every few seconds, whoever scrapes; a page is what was last seen, and is answered at once.

mod calls;
mod payments;
mod treasury;
mod waiting;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use farthing_support::metrics::{Encoder, Labels, one, registry};
use prometheus_client::registry::Registry;

pub use self::calls::Calls;
pub use self::payments::of_payments;
pub use self::treasury::{Looks, of_treasury};

/// What was last seen of the ledger, and when.
#[derive(Debug)]
struct Last<T>(Arc<Mutex<(Instant, T)>>);

impl<T> Clone for Last<T> {
    fn clone(&self) -> Self {
        Last(Arc::clone(&self.0))
    }
}

impl<T> Last<T> {
    fn new(value: T) -> Self {
        Last(Arc::new(Mutex::new((Instant::now(), value))))
    }

    fn set(&self, value: T) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = (Instant::now(), value);
    }

    /// With the seconds since.
    fn read<R>(&self, read: impl FnOnce(&T, f64) -> R) -> R {
        let last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        read(&last.1, last.0.elapsed().as_secs_f64())
    }
}

#[cfg(test)]
mod tests;
