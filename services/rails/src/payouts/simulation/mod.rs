//! The real workers, adapters and ledger rules against the test bank, in simulated time.
#![allow(clippy::unwrap_used)]

mod cases;
mod files;
mod frozen;
mod ledger;
mod schedules;
mod treasurer;
mod world;
