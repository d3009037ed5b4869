//! Who belongs to the cluster, how that changes, and how each member is doing.

pub(super) mod founding;
pub(super) mod guard;
pub(super) mod members;
pub mod monitor;
pub(super) mod roster;
mod transfer;
