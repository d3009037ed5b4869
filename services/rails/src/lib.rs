//! Settlement rails: how money reaches places outside the ledger.
//!
//! A rail is data in a [`registry`] (currencies, limits, fees, hours) and an [`adapter::Adapter`] that speaks to it. A [`route::Router`] chooses among
//! rails by expected value; a [`workflow`] carries one payment to its end, whatever fails on the way.
//! [`files`] exchanges files with a bank, and [`cash`] accounts for every entry on its statements. Payouts and the cash book share
//! this crate because they change in one atomic write.
//!
//! Start at [`adapter`]: what an order is, and what can come back.

pub mod ach;
pub mod adapter;
pub mod batching;
pub mod calendar;
pub mod cash;
pub mod failure;
pub mod files;
pub mod http;
pub mod iso20022;
pub mod order;
pub mod payee;
pub mod private;
pub mod reasons;
pub mod registry;
pub mod route;
pub mod simulator;
#[path = "payouts/mod.rs"]
pub mod workflow;
