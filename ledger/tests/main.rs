//! The integration tests of this crate, in one binary so that they link once.
#![allow(clippy::unwrap_used)] // a panic is how a test fails

mod amounts;
mod golden;
