//! Implements what openraft needs: types, log store, state machine, retention, heartbeats and read indexes.

pub(super) mod backing;
pub(super) mod blocking;
pub mod clocks;
pub(super) mod heartbeat;
pub(super) mod log_store;
pub(super) mod machine;
pub(super) mod planted;
pub(super) mod read_index;
pub(super) mod retention;
#[cfg(feature = "simulation")]
pub mod runtime;
pub(super) mod types;
