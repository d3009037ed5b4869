//! `farthing sink run file`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use farthing_sinks::file::{Config, Files};

use super::flags::RunFlags;
use super::{With, sink_failure};
use crate::failure::Failure;

/// Writes every event into files of a directory: one CloudEvent a line as JSON, each file named after its first sequence.
///
/// Events count once they are on the disk. Killed at any point it goes on behind the last whole line, so every event is
/// there once. Two sinks cannot write in one directory. Files that are complete may be moved away; keep the newest.
#[derive(Debug, Args)]
pub(in crate::cli) struct FileFlags {
    /// Output directory; created if missing.
    #[arg(long, value_name = "DIR")]
    to: PathBuf,
    /// Rotate files after this many bytes, exceeded by at most one batch.
    #[arg(long, default_value_t = 64 << 20, value_parser = clap::value_parser!(u64).range(1..), value_name = "BYTES")]
    file_bytes: u64,
    /// Rotate files after this many events, exceeded by at most one batch [default: no limit].
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..), value_name = "COUNT")]
    file_events: Option<u64>,
    /// Keep no cursor in the ledger, for a one-time export. Archiving then does not wait for this sink.
    #[arg(long)]
    no_cursor: bool,
    #[command(flatten)]
    pub(super) run: RunFlags,
}

impl FileFlags {
    pub(super) async fn run(self, with: With) -> Result<ExitCode, Failure> {
        let config = Config {
            dir: self.to,
            file_bytes_max: self.file_bytes,
            file_events_max: self.file_events,
        };
        let mut sink = Files::open(config, with.origin.clone()).map_err(sink_failure)?;
        if !self.no_cursor {
            sink = sink.with_cursor(&with.client);
        }
        with.run(&mut sink, &self.run).await
    }
}
