//! `farthing risk`: fraud scores, and backtests on a file of labelled payments.

mod dataset;
mod evaluate;
mod features;
pub(super) mod payment;
mod report;
mod score;

use std::process::ExitCode;

use clap::Subcommand;

use super::globals::Globals;
use crate::failure::Failure;
use crate::output::Printer;

#[derive(Debug, Subcommand)]
pub(super) enum RiskCommand {
    /// Measure how well models find fraud in the last days of a file. Works offline.
    Evaluate(Box<evaluate::Evaluate>),
    /// Print the labels and features of a file's training period as CSV. Works offline.
    Features(Box<features::Features>),
    /// Ask an edge for a payment's fraud score, without making the payment.
    Score(Box<score::Score>),
    /// Report a payment to an edge as fraud. A repeated report counts once.
    Report(Box<report::Report>),
}

impl RiskCommand {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        match self {
            Self::Evaluate(args) => args.run(printer)?,
            Self::Features(args) => args.run()?,
            Self::Report(args) => args.run(globals, printer).await?,
            Self::Score(args) => args.run(globals, printer).await?,
        }
        Ok(ExitCode::SUCCESS)
    }
}
