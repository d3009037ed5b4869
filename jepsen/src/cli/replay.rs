//! `jepsen replay`.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::{Command, ExitCode};

use anyhow::{Context, bail};
use clap::Args;

use crate::check::check;
use crate::history::{Reader, Value};

/// Recheck a run, then repeat it with the same seed and flags.
///
/// The fault plan and each worker's requests are the same; their timing may differ.
#[derive(Debug, Args)]
pub(super) struct Replay {
    /// Directory of a run.
    folder: PathBuf,
    /// Output directory for the new run [default: next to the original].
    #[arg(short, long)]
    dir: Option<PathBuf>,
}

impl Replay {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let history = self.folder.join("history.jsonl");
        let report = check(&history).with_context(|| history.display().to_string())?;
        let mut out = io::stdout().lock();
        writeln!(out, "as recorded: {:?}: {}", report.verdict, report.reason)?;
        let first = Reader::open(&history)?
            .next()
            .context("the history is empty")??;
        let Value::Run(facts) = first.value else {
            bail!("the history has no run header");
        };
        let mut words = facts.command.split_whitespace();
        if words.next() != Some("jepsen") {
            bail!("the history has no command to replay");
        }
        let dir = match &self.dir {
            Some(dir) => dir.clone(),
            None => free_beside(&self.folder)?,
        };
        let mut command = Command::new(std::env::current_exe()?);
        command.args(words).arg("--dir").arg(dir);
        let status = command.status()?;
        let code = status.code().and_then(|code| u8::try_from(code).ok());
        Ok(ExitCode::from(code.unwrap_or(2)))
    }
}

fn free_beside(folder: &std::path::Path) -> anyhow::Result<PathBuf> {
    let name = folder.file_name().context("the directory has no name")?;
    let name = name.to_string_lossy();
    (2..1000)
        .map(|number| folder.with_file_name(format!("{name}.{number}")))
        .find(|path| !path.exists())
        .context("this run already has 1,000 replays")
}
