//! The types that `shared` holds for `run`, `snapshot` and `tree`. Nothing here imports those four modules.

pub(super) mod checkpoint;
pub(super) mod job;
pub(super) mod manifest;
pub(super) mod ticket;
pub(super) mod tree;
