//! Creates, operates and verifies clusters and their certificates.
//!
//! `farthing-commands` holds the command line, and re-exports the public modules under the same paths.

pub mod certificates;
pub mod inspect;
pub mod local;
pub mod node_program;
pub mod verify;

use farthing_common::{connect, failure, output};
