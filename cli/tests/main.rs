//! The integration tests of this crate, in one binary so that they link once.
#![allow(clippy::unwrap_used)] // a panic is how a test fails

mod alerts;
mod arrows;
mod command_line;
mod e2e;
mod manual;
mod reference;
mod sample;
mod sinks;

use farthing_testkit::{port, python};
