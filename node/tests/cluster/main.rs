//! Nodes as processes, and clients that know nothing but the wire. One program: each would build the wire's code anew.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::print_stdout)] // a failure is a panic here

mod abuse;
mod ageing;
mod bad_requests;
mod bank;
mod billing;
mod certificates;
mod events;
mod failover;
#[cfg(feature = "failpoints")]
mod failpoints;
mod forwarding;
mod linearizability;
#[cfg(feature = "failpoints")]
mod log_failpoints;
mod members;
mod protection;
mod queries;
mod records;
mod reflection;
mod statuses;
mod support;
mod two_phase;
mod wrong_identity;
