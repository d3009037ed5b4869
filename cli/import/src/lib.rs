//! Imports payments from files.
//!
//! `farthing-commands` holds the command line, and re-exports the public modules under the same paths.

pub mod import;

use farthing_common::{connect, display, failure, latency, output, source};
