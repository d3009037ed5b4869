//! Imports payments from files.
//!
//! `farthing-cluster` holds the command line, and re-exports the public modules under the same paths.

pub mod import;

use farthing_common::{connect, display, failure, latency, output, source};
