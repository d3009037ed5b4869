//! `farthing risk report`: tells an edge that a payment was fraud.

use clap::Args;
use farthing_client::billing::LegKind;
use farthing_client::{Client, Error, TransferId, parse_id};
use serde::Serialize;

use crate::cli::account_ref::AccountRef;
use crate::cli::globals::Globals;
use crate::cli::values::id;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, Printer, Table};

#[derive(Debug, Args)]
pub(in crate::cli) struct Report {
    /// The transfer or hold. A capture or void stands for its hold.
    #[arg(value_parser = id, value_name = "TRANSFER", required_unless_present = "key", conflicts_with_all = ["key", "debit"])]
    transfer: Option<u128>,
    /// Your idempotency key of a transaction. Reports every leg except refunds.
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// The payer, if the key is that of `farthing edge pay`.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    debit: Option<AccountRef>,
    /// The edge, HOST:PORT.
    #[arg(long, default_value = "127.0.0.1:4001", value_name = "ADDRESS")]
    edge: String,
}

impl Report {
    pub(super) async fn run(self, globals: &Globals, printer: Printer) -> Result<(), Failure> {
        let client = globals.connect().await?;
        let edge = client.edge(&self.edge).map_err(failure)?;
        let mut replies = Vec::new();
        if let (Some(key), Some(debit)) = (&self.key, &self.debit) {
            replies.extend(
                edge.report_keyed(key, &debit.to_string())
                    .await
                    .map_err(failure)?,
            );
        } else {
            for id in self.transfers(&client).await.map_err(failure)? {
                replies.extend(edge.report(TransferId(id)).await.map_err(failure)?);
            }
        }
        if replies.is_empty() {
            return Err(Failure::new(Code::NotFound, "payment not found").advise("an edge's payment reaches the ledger within about a second, and its --key needs --debit"));
        }
        printer.print(&Reported {
            replayed: replies.iter().all(|reply| reply.replayed),
            transfer_ids: replies.into_iter().map(|reply| reply.transfer_id).collect(),
        })
    }

    async fn transfers(&self, client: &Client) -> Result<Vec<u128>, Error> {
        let Some(key) = &self.key else {
            return Ok(Vec::from_iter(self.transfer));
        };
        let billing = client.billing();
        let Some(booked) = billing
            .transaction(key)
            .await?
            .filter(|result| result.status == "ok")
        else {
            return Ok(Vec::new());
        };
        let legs = billing
            .transfers(&booked.transfer_ids)
            .await?
            .into_iter()
            .flatten();
        Ok(legs
            .filter(|leg| leg.kind() != LegKind::Refund)
            .filter_map(|leg| parse_id(&leg.transfer?.id).ok())
            .collect())
    }
}

#[derive(Serialize)]
struct Reported {
    transfer_ids: Vec<String>,
    replayed: bool,
}

impl output::Report for Reported {
    fn table(&self) -> Table {
        let label = if self.replayed {
            "already reported"
        } else {
            "reported"
        };
        Table::pairs(self.transfer_ids.iter().map(|id| (label, id.clone())))
    }
}
