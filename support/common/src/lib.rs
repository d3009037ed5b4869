//! Errors, output and connections shared by the parts of the `farthing` tool.
//!
//! `farthing-commands` holds the command line, and re-exports the public modules under the same paths.

pub mod connect;
pub mod display;
pub mod failure;
pub mod latency;
pub mod output;
pub mod roles;
pub mod source;
