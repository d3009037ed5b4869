//! `jepsen export`.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::Args;

use crate::export::export;
use crate::history::read_all;

/// Export a history of the `append` workload for Porcupine, as JSON lines.
#[derive(Debug, Args)]
pub(super) struct Export {
    /// History file of a run (JSON Lines).
    history: PathBuf,
    /// Output file [default: standard output].
    #[arg(long, short)]
    out: Option<PathBuf>,
}

impl Export {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let out: Box<dyn Write> = match &self.out {
            Some(path) => Box::new(File::create(path).with_context(|| path.display().to_string())?),
            None => Box::new(io::stdout().lock()),
        };
        let mut out = BufWriter::with_capacity(1 << 18, out);
        let history =
            read_all(&self.history).with_context(|| self.history.display().to_string())?;
        export(&history, &mut out)?;
        out.flush()?;
        Ok(ExitCode::SUCCESS)
    }
}
