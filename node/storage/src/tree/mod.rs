//! The tree over all changes, in the sense of RFC 9162: leaf `n` is the change with sequence `n + 1`.
//!
//! A thread of its own hashes what is applied, behind the apply thread and off it. What is complete of the levels that
//! are kept waits here until the run of its window takes it to disk; the run writer waits for the thread, so that no
//! window leaves memory before it is in the tree. After a start the right edge is computed from the rows and the last
//! changes.
//!
//! Where to start reading: `grow` for the thread, `keep` for where the hashes of a proof come from.

mod grow;
mod keep;

use super::mutex::lock;
use super::shared::Shared;
use super::types::tree::{Complete, Tree};

pub(crate) use grow::start;
pub use keep::Keeper;

impl Shared {
    /// Ends the tree's thread at its next look.
    pub(crate) fn is_stopping(&self) -> bool {
        let queue = lock(&self.queue);
        queue.stopping || queue.failure.is_some()
    }
}
