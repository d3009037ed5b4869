//! Snapshots: checkpoints of the state, sent to nodes that are too far behind, and their installation.
//!
//! A checkpoint is a directory of hard links taken by the run writer between two runs, so it is the state of exactly
//! one commit record. `MANIFEST.farthing` with every file's checksum makes it a snapshot. A received one is checked
//! file by file, then as a state, and becomes a new generation by one synced rename.

mod checkpoint;
pub mod held;
mod incoming;
mod install;
mod ticket;

pub use super::types::checkpoint::Checkpoint;
pub use super::types::manifest::{MANIFEST_NAME, Manifest, ManifestFile};
pub use super::types::ticket::SealTicket;
pub use held::HeldFile;
pub use incoming::Incoming;
pub use install::Repair;

pub(crate) use checkpoint::{BUILDING, build, newest, take};
pub use install::install;
