//! `farthing risk`: fraud scores, and backtests on a file of labelled payments.

mod dataset;
mod evaluate;
mod export;
mod features;
pub(super) mod payment;
mod report;
mod review;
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
    /// Show what a scorer advised for a booked payment.
    Advice(Box<review::Advice>),
    /// Record that a booked payment is genuine, which makes its device familiar.
    Approve(Box<review::Approve>),
    /// Print the ledger's scored payments as CSV for training, with labels and features.
    Export(Box<export::Export>),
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
            Self::Advice(args) => args.run(globals, printer).await?,
            Self::Approve(args) => args.run(globals, printer).await?,
            Self::Export(args) => args.run(globals).await?,
            Self::Report(args) => args.run(globals, printer).await?,
            Self::Score(args) => args.run(globals, printer).await?,
        }
        Ok(ExitCode::SUCCESS)
    }
}
