//! Connects payout workflows, bank adapters and the treasury, and serves their metrics.
//!
//! `farthing-commands` holds the command line, and re-exports the public modules under the same paths.

pub mod settle;

use farthing_common::{connect, failure, output};
