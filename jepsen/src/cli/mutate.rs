//! `jepsen mutate`.

use std::fs::File;
use std::io::BufWriter;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, bail};
use clap::Args;

use crate::history::{Event, Reader, Writer};
use crate::synthetic::Mutation;

/// Inject one anomaly into a history to test the checkers.
///
/// The same history, mutation and seed give identical output.
#[derive(Debug, Args)]
pub(super) struct Mutate {
    /// Input history; not modified.
    history: PathBuf,
    /// Output file; overwritten if it exists.
    out: PathBuf,
    /// Anomaly to inject, such as `stale-read`. An unknown name lists them all.
    #[arg(long)]
    mutation: String,
    /// Seed that selects where to inject it.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

impl Mutate {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let Some(mutation) = Mutation::ALL.iter().find(|m| m.name == self.mutation) else {
            let names: Vec<_> = Mutation::ALL.iter().map(|m| m.name).collect();
            bail!(
                "unknown mutation {:?}; expected one of: {}",
                self.mutation,
                names.join(", ")
            );
        };
        let reader =
            Reader::open(&self.history).with_context(|| self.history.display().to_string())?;
        let mut events = reader
            .collect::<Result<Vec<Event>, _>>()
            .with_context(|| self.history.display().to_string())?;
        if !mutation.apply(&mut events, self.seed) {
            bail!("mutation {} does not apply to this history", mutation.name);
        }
        let file = File::create(&self.out).with_context(|| self.out.display().to_string())?;
        let mut writer = Writer::new(BufWriter::with_capacity(1 << 20, file));
        for event in &events {
            writer.write_lazily(event)?;
        }
        writer.flush()?;
        Ok(ExitCode::SUCCESS)
    }
}
