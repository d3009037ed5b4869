//! Calls between nodes: connections, the peer service, snapshots and forwarded writes.

pub(super) mod appends;
pub(super) mod aside;
pub mod channel;
pub(super) mod connection;
pub(super) mod convert;
pub(super) mod exchange;
pub mod forwarding;
pub(super) mod identity;
mod names;
pub(super) mod network;
pub(super) mod peer;
pub(crate) mod resume;
pub(super) mod snapshot;
