//! The bytes of requests that a node holds at once. A [`Quota`] divides them among the callers.

use std::sync::Arc;
use std::time::Duration;

pub use farthing_support::quota::Portion as Permit;
use farthing_support::quota::Quota;

use super::Refusal;

/// Overhead of a request in the queue, so that empty ones are not free.
pub const REQUEST_OVERHEAD_BYTES: usize = 256;
/// What to tell a refused caller: about what it takes to apply a quarter of the door's bytes.
pub(super) const RETRY_AFTER: Duration = Duration::from_millis(50);

/// What a request keeps until it is applied or dropped, even if its caller has left.
pub struct Admitted {
    pub(crate) permit: Permit,
    pub(crate) _locks: Option<Arc<dyn Send + Sync>>,
}

impl From<Permit> for Admitted {
    fn from(permit: Permit) -> Self {
        Self {
            permit,
            _locks: None,
        }
    }
}

/// A bounded number of bytes. Cheap to clone; clones share the room.
#[derive(Debug, Clone)]
pub struct Room(Quota);

impl Room {
    /// Room for so many bytes.
    #[must_use]
    pub fn new(bytes_max: usize) -> Self {
        Self(Quota::new(bytes_max))
    }

    /// Takes room for a request of `bytes` and its overhead, or refuses at once.
    ///
    /// # Errors
    /// [`Refusal::Overloaded`] when there is no room for this one, [`Refusal::TooLarge`] when there never will be.
    pub fn permit(&self, who: &str, bytes: usize) -> Result<Permit, Refusal> {
        let wanted = bytes.saturating_add(REQUEST_OVERHEAD_BYTES);
        if wanted > self.0.max() {
            let why = format!("{bytes} bytes; the admission limit is {}", self.0.max());
            return Err(Refusal::TooLarge(why));
        }
        self.0.take(who, wanted).ok_or(Refusal::Overloaded {
            retry_after: RETRY_AFTER,
        })
    }

    pub(super) fn bytes_in_use(&self) -> usize {
        self.0.used()
    }
}
