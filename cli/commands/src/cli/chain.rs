//! `farthing transfer chain`: several transfers that happen together or not at all.

use std::process::ExitCode;

use clap::{Args, Parser};
use farthing_client::{ChainOutcome, Client};

use super::keyed::write_failure;
use super::leg::parse;
use super::transfer::{Create, show};
use super::wallet::cause;
use crate::cli::new_id::chosen_id;
use crate::failure::{Code, Failure};
use crate::output::Printer;

#[derive(Debug, Args)]
pub(super) struct Chain {
    /// A quoted transfer: the `transfer create` flags without dashes, such as "debit=1 credit=2 amount=5 ledger=840
    /// code=1".
    #[arg(required = true, num_args = 2.., value_name = "TRANSFER")]
    transfers: Vec<String>,
}

/// One transfer of the chain.
#[derive(Debug, Parser)]
#[command(name = "transfer", no_binary_name = true, disable_help_flag = true)]
struct Link {
    #[command(flatten)]
    create: Create,
}

impl Chain {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let links = self.transfers.iter().enumerate();
        let links: Vec<Create> = links
            .map(|(place, text)| parse::<Link>(place, text).map(|link| link.create))
            .collect::<Result<_, _>>()?;
        let (mut transfers, mut ids) = (Vec::new(), Vec::new());
        for link in &links {
            let id = chosen_id(client, "transfer", link.id).await?;
            ids.push(id);
            transfers.push(link.transfer(client, id).await?);
        }
        match client
            .create_chain(transfers.clone())
            .await
            .map_err(write_failure)?
        {
            ChainOutcome::Created => {}
            ChainOutcome::AlreadyApplied => {
                printer.say("The chain was already applied, so nothing was done.")?
            }
            ChainOutcome::Differs { index, field } => {
                let what = format!(
                    "the chain conflicts with an earlier one: it reuses an id, but transfer {} has a different {field}",
                    index + 1
                );
                return Err(Failure::new(Code::ItemRefused, what).advise(
                    "nothing was booked now; `farthing transfer get` shows what was booked before",
                ));
            }
            ChainOutcome::Refused { index, status } => {
                let (number, name, code) = (index + 1, status.name(), status.code());
                let what = format!(
                    "the chain was declined at transfer {number}: {name} ({code}); nothing was applied"
                );
                let advice = format!("see `farthing explain {name}`");
                transfers.truncate(number);
                let cause = cause::of_transfers(client, &transfers, status).await;
                return Err(cause::add(
                    Failure::new(Code::ItemRefused, what).advise(advice),
                    cause,
                ));
            }
        }
        show(client, printer, &ids).await
    }
}
