//! What a process tells of itself: its log, called by every layer through `tracing`, and [`times`], which are measured while things
//! happen.

pub mod slow;
pub mod times;
pub mod traces;

use std::time::Duration;

use farthing_support::logs;
use tracing_subscriber::EnvFilter;

/// Form of a log line.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    Default,
    clap::ValueEnum,
    serde::Deserialize,
    serde::Serialize,
)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Human-readable text.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

/// What is logged when `RUST_LOG` and the configuration say nothing. openraft reports every step at `info`; its
/// warnings are what a person may act on.
pub const FILTER_DEFAULT: &str =
    "info,openraft=warn,openraft::core::heartbeat=error,h2=warn,hyper=warn,tower=warn";

/// Sends logs to stderr, without ever waiting for whoever reads them; requests that take as long as `slow` are told of, none when it
/// is zero. A second call changes nothing but that.
pub fn start(format: LogFormat, filter: &str, slow: Duration) {
    slow::set(slow);
    let format = match format {
        LogFormat::Text => logs::Format::Text,
        LogFormat::Json => logs::Format::Json,
    };
    logs::start(
        format,
        EnvFilter::try_new(filter).map_or(FILTER_DEFAULT, |_| filter),
    );
}

/// Writes a line to stderr that must not depend on the log's filter. Without anyone to read it, it is lost.
pub fn tell(line: impl std::fmt::Display) {
    logs::tell(line);
}

/// Waits a moment until the lines taken so far are written: call it before the process ends.
pub fn flush() {
    logs::flush();
}

/// Log lines dropped since the start because nobody took them.
pub fn dropped_lines() -> u64 {
    logs::dropped_lines()
}
