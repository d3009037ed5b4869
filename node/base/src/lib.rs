//! What every layer of a node may use: the door to the file system, small durable files, telemetry and planted bugs.
#![allow(missing_docs)] // its public items serve only the other crates of the node

pub mod cold;
pub mod disk;
pub mod meta;
#[doc(hidden)]
pub mod planted;
pub mod telemetry;
