//! The load generator.
//!
//! `farthing-commands` holds the command line, and re-exports the public modules under the same paths.

pub mod bench;

use farthing_common::{connect, failure, latency, output};
use farthing_manage::local;
