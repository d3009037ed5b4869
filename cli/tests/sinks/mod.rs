//! Sinks under kills: payments are imported into three nodes whose leader is killed three times, while the sinks are killed
//! as often, and afterwards what lies in each place is read by somebody else and held against the ledger.
#![allow(clippy::unwrap_used)]

mod decoded;
mod file;
mod kafka;
mod kills;
mod nats;
mod running;
mod webhook;

use farthing_testkit::servers;
