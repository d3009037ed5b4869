//! The SDK against real gRPC servers in the same process, which break in every way. One program: each would build the servers anew.

#![allow(clippy::unwrap_used)] // a failure is a panic here

mod batching;
mod billing;
mod calls;
mod common;
mod events;
mod faults;
mod lost_answers;
mod meter;
mod services;
mod settlement;
