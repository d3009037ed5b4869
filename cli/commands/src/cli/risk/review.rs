//! `farthing risk advice` and `farthing risk approve`: the review of a booked payment.

use clap::Args;
use farthing_client::{TransferId, format_id};
use serde::Serialize;

use super::payment::ContextFlags;
use super::score::Scored;
use crate::cli::globals::Globals;
use crate::cli::values::id;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Printer, Report, Table};

#[derive(Debug, Args)]
pub(in crate::cli) struct Advice {
    /// The transfer or hold. For a split payment, the customer's largest transfer.
    #[arg(value_parser = id, value_name = "TRANSFER")]
    transfer: u128,
    /// Any scorer, HOST:PORT.
    #[arg(long, default_value = "127.0.0.1:4001", value_name = "ADDRESS")]
    edge: String,
}

impl Advice {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let edge = globals.connect().await?.edge(&self.edge).map_err(failure)?;
        let reply = edge
            .advice(TransferId(self.transfer))
            .await
            .map_err(failure)?;
        let score = reply.and_then(|reply| reply.score).ok_or_else(|| {
            Failure::new(Code::NotFound, "no advice is recorded for this transfer")
                .advise("top-ups, fees and payments without a risk context are not scored")
        })?;
        printer.print(&Scored::from(score))
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Approve {
    #[command(flatten)]
    payment: Advice,
    #[command(flatten)]
    context: ContextFlags,
}

impl Approve {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let edge = globals
            .connect()
            .await?
            .edge(&self.payment.edge)
            .map_err(failure)?;
        let approved = edge
            .approve(
                TransferId(self.payment.transfer),
                Some(self.context.context()),
            )
            .await
            .map_err(failure)?;
        let id = approved.ok_or_else(|| Failure::new(Code::NotFound, "payment not found"))?;
        printer.print(&Approved {
            transfer_id: format_id(id.0),
        })
    }
}

#[derive(Serialize)]
struct Approved {
    transfer_id: String,
}

impl Report for Approved {
    fn table(&self) -> Table {
        Table::pairs([("approved", self.transfer_id.clone())])
    }
}
