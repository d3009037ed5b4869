//! What the tests of the rules, of storage and of the simulator share: random [`commands`], an independent model of [`wallets`],
//! and the logs that were [`released`].
#![allow(clippy::unwrap_used)] // a panic is how a test fails

pub mod billing;
pub mod commands;
pub mod released;
pub mod wallets;
