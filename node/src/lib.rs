//! One replica of Farthing.
//!
//! From the outside in: [`server`] speaks gRPC and turns requests into log entries, [`consensus`] makes them the same on every
//! node, [`storage`] applies them by the rules of `farthing-rules` and keeps the result, and [`log`] keeps the entries. Each is a
//! crate that depends only on those after it. [`run`] puts them together.
//!
//! It deliberately does not know the SDK, the operator's tool or any payment system: those are its clients.

use farthing_listener as listener;
use farthing_node_base::{cold, disk, meta};
pub use farthing_node_base::{planted, telemetry};
use farthing_node_consensus::{self as consensus, vitals};
use farthing_node_log as log;
use farthing_node_server::{self as server, admission, query};
pub use farthing_node_storage::state;
use farthing_node_storage::{self as storage, events};

#[cfg(feature = "failpoints")]
mod clock_file;
pub mod config;
#[doc(hidden)]
pub mod fuzzing;
pub mod inspect;
mod log_dir;
#[doc(hidden)]
pub mod maintenance;
mod node;
#[cfg(test)]
mod reference;
mod repair;
pub mod restore;

pub use node::{Error, run};
