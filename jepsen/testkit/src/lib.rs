//! Helpers shared by tests, benchmarks and the fault-injection harness. This crate uses only
//! `farthing-process`, so any test can use it. Start reading at [`golden`], [`Random`] and [`Process`].
#![allow(clippy::unwrap_used)] // a panic is how a test fails

pub mod bank_files;
mod environment;
pub mod golden;
pub mod port;
pub mod python;
mod random;
pub mod servers;

pub use farthing_process::Process;
pub use random::{Random, mix};

/// The size of a test that has two forms: `short` in `make test` and `make test-rest`, and `long` in `make test-full`.
pub fn sized<T>(short: T, long: T) -> T {
    match std::env::var("NEXTEST_PROFILE").as_deref() {
        Ok("full") => long,
        _ => short,
    }
}
