//! `farthing events`: every change of the ledger, as it happens, and the proofs that none was changed or left out.

mod billing;
mod cursors;
mod decoded;
mod export;
mod line;
mod prove;
mod tail;
pub(super) mod until;

use std::process::ExitCode;

use clap::Subcommand;

use super::globals::Globals;
use crate::failure::Failure;
use crate::output::Printer;

#[derive(Debug, Subcommand)]
pub(super) enum EventsCommand {
    /// Print past events and follow new ones until Ctrl-C.
    Tail(tail::Tail),
    /// Export events to a file that can be verified offline.
    Export(export::Export),
    /// Show the position and lag of consumer cursors.
    Cursors(cursors::Cursors),
    /// Show the newest checkpoint that a node has signed.
    Checkpoint,
    /// Print an inclusion proof for an event, or a consistency proof between checkpoints.
    Prove(prove::Prove),
}

impl EventsCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let client = globals.connect().await?;
        match self {
            Self::Tail(tail) => tail.run(&client, printer).await,
            Self::Export(export) => export.run(&client, printer).await,
            Self::Cursors(cursors) => cursors.run(&client, printer).await,
            Self::Checkpoint => prove::checkpoint(&client, printer).await,
            Self::Prove(prove) => prove.run(&client, printer).await,
        }
    }
}
