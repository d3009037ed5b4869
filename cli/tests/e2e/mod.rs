//! Real nodes, real crashes: a cluster of three processes is killed, paused and restarted while payments are being
//! imported, and afterwards every payment must exist once and every balance must equal a plain recomputation of the
//! file.
//!
//! The node program is `farthing-node` beside `farthing`, or what `FARTHING_NODE_BIN` names.
#![allow(clippy::unwrap_used)]

mod aliases;
mod backup;
mod balancer;
mod bank;
mod billing;
mod certificates;
mod commands;
mod console;
mod crowd;
mod edge;
mod events;
mod faults;
mod files;
mod health;
mod import;
mod members;
pub(crate) mod metrics;
mod money;
mod offline;
mod operating;
pub(crate) mod payments;
mod prompt;
mod queries;
mod recipes;
mod reconcile;
mod recovery;
mod resources;
mod roles;
mod samples;
mod sdk_billing;
mod settlement;
mod streams;
pub(crate) mod support;
mod surplus;
mod terminal;
mod treasury;
mod upgrade;
mod vocabulary;
mod workflows;
