//! `jepsen export`.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::{Args, ValueEnum};

use crate::export::{self, View};
use crate::history::Reader;

/// Export a history for external checkers.
#[derive(Debug, Args)]
pub(super) struct Export {
    /// History file of a run (JSON Lines).
    history: PathBuf,
    /// Jepsen EDN, one operation map per line.
    #[arg(
        long,
        value_enum,
        value_name = "VIEW",
        required_unless_present = "porcupine"
    )]
    edn: Option<Edn>,
    /// The append view for Porcupine: JSON lines of calls with their times.
    #[arg(long, conflicts_with = "edn")]
    porcupine: bool,
    /// Output file [default: standard output].
    #[arg(long, short)]
    out: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Edn {
    /// All events, unchanged.
    Full,
    /// List-append for Elle: a transfer T from A to B is [[:append A T] [:append B T]].
    Append,
    /// The bank test: transfers, and reads of balances.
    Bank,
}

impl Export {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let view = match self.edn {
            Some(Edn::Full) => View::EdnFull,
            Some(Edn::Append) => View::EdnAppend,
            Some(Edn::Bank) => View::EdnBank,
            None => View::PorcupineAppend,
        };
        let out: Box<dyn Write> = match &self.out {
            Some(path) => Box::new(File::create(path).with_context(|| path.display().to_string())?),
            None => Box::new(io::stdout().lock()),
        };
        let mut out = BufWriter::with_capacity(1 << 18, out);
        let history =
            Reader::open(&self.history).with_context(|| self.history.display().to_string())?;
        export::export(history, view, &mut out)?;
        out.flush()?;
        Ok(ExitCode::SUCCESS)
    }
}
