//! How a node rejoins safely after a restart or data loss.

pub(super) mod claims;
pub mod inspect;
pub(super) mod refill;
pub(super) mod remember;
pub mod reread;
pub(super) mod suspect;
