//! The command line: one file for each command.

mod check;
mod export;
mod matrix;
mod mutate;
mod planted;
mod replay;
mod run;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};

/// Inject faults into clusters and check the client histories.
#[derive(Debug, Parser)]
#[command(name = "jepsen", version, max_term_width = 100)]
pub struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Run(run::Run),
    Matrix(matrix::Matrix),
    Replay(replay::Replay),
    Check(check::Check),
    Export(export::Export),
    Mutate(mutate::Mutate),
    Payouts(crate::payouts::Payouts),
    Planted(planted::Planted),
}

/// A default output path under the build directory, so that runs leave the source tree clean.
fn output_path(name: &str) -> PathBuf {
    std::env::var_os("CARGO_TARGET_DIR")
        .filter(|dir| !dir.is_empty())
        .map_or_else(|| PathBuf::from("target"), PathBuf::from)
        .join("jepsen")
        .join(name)
}

impl Cli {
    /// Carries the command out.
    ///
    /// # Errors
    /// When it could not do its work; a verdict other than `ok` is an exit code, not an error.
    pub fn run(self) -> anyhow::Result<ExitCode> {
        match self.command {
            Command::Run(command) => command.run(),
            Command::Matrix(command) => command.run(),
            Command::Replay(command) => command.run(),
            Command::Check(command) => command.run(),
            Command::Export(command) => command.run(),
            Command::Mutate(command) => command.run(),
            Command::Payouts(command) => command.run(),
            Command::Planted(command) => command.run(),
        }
    }
}
