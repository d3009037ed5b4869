//! The process's log on standard error. Logging never waits for its reader.

mod lines;

use std::io::{IsTerminal as _, Write as _};
use std::sync::OnceLock;
use std::time::Duration;

use tracing_subscriber::EnvFilter;

use self::lines::{Line, Lines};

static FORMAT: OnceLock<Format> = OnceLock::new();

/// The form of a log line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, clap::ValueEnum)]
pub enum Format {
    /// Human-readable text.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

/// Starts logging. `RUST_LOG` overrides `filter`. A second call changes nothing.
pub fn start(format: Format, filter: &str) {
    if FORMAT.set(format).is_err() {
        return;
    }
    Lines::of_process();
    let builder = tracing_subscriber::fmt()
        .with_env_filter(
            EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(filter)),
        )
        .with_writer(Line::new)
        // The report of a failed write would go to the same file, and panic on a full disk.
        .log_internal_errors(false)
        .with_ansi(std::io::stderr().is_terminal());
    let _ = match format {
        Format::Text => builder.try_init(),
        Format::Json => builder.json().flatten_event(true).try_init(),
    };
}

/// Whether standard error carries JSON lines.
pub fn is_json() -> bool {
    FORMAT.get() == Some(&Format::Json)
}

/// Writes a line regardless of the filter.
pub fn tell(line: impl std::fmt::Display) {
    match Lines::begun() {
        Some(lines) => lines.take(format!("{line}\n").as_bytes()),
        None => _ = writeln!(std::io::stderr(), "{line}"),
    }
}

/// Waits up to a second for the queued lines. Call it before the process exits.
pub fn flush() {
    if let Some(lines) = Lines::begun() {
        lines.flush(Duration::from_secs(1));
    }
}

/// Lines dropped because the queue was full.
pub fn dropped_lines() -> u64 {
    Lines::begun().map_or(0, Lines::dropped)
}
