//! `farthing transfer chain`: several transfers that happen together or not at all.

use std::process::ExitCode;

use clap::{Args, Parser};
use farthing_client::billing::wire;
use farthing_client::{ChainOutcome, Client};
use farthing_ledger::billing::LEGS_MAX;

use super::keyed::{Charge, write_failure};
use super::original::Original;
use super::prompt::words;
use super::refund::RefundTerms;
use super::transfer::{Create, show};
use super::wallet::{SettleTerms, cause};
use crate::cli::new_id::chosen_id;
use crate::failure::{Code, Failure};
use crate::output::Printer;

#[derive(Debug, Args)]
pub(super) struct Chain {
    /// A quoted transfer: the `transfer create` flags without dashes, such as "debit=1 credit=2 amount=5 ledger=840
    /// code=1". A refund is "refund=ID" or "refund=key:KEY", with an optional amount.
    #[arg(required = true, num_args = 2.., value_name = "TRANSFER")]
    transfers: Vec<String>,
    #[command(flatten)]
    keyed: Charge,
}

/// One transfer of the chain.
#[derive(Debug, Parser)]
#[command(name = "transfer", no_binary_name = true, disable_help_flag = true)]
struct Link {
    #[command(flatten)]
    create: Create,
}

/// One refund of the chain.
#[derive(Debug, Parser)]
#[command(name = "refund", no_binary_name = true, disable_help_flag = true)]
struct RefundLink {
    #[arg(long, value_parser = Original::parse)]
    refund: Original,
    #[command(flatten)]
    terms: RefundTerms,
}

/// One settlement of a transaction.
#[derive(Debug, Parser)]
#[command(name = "settle", no_binary_name = true, disable_help_flag = true)]
struct SettleLink {
    #[arg(long, value_parser = Original::parse)]
    settle: Original,
    #[command(flatten)]
    terms: SettleTerms,
}

fn has_word(text: &str, prefix: &str) -> bool {
    text.split_whitespace().any(|word| word.starts_with(prefix))
}

/// Plain transfers cannot refund or settle.
fn is_plain(text: &str) -> bool {
    !has_word(text, "refund=") && !has_word(text, "settle=")
}

/// The leg at `place`, from 0, of a transaction.
pub(super) async fn parse_leg(
    client: &Client,
    place: usize,
    text: &str,
) -> Result<wire::Leg, Failure> {
    if has_word(text, "refund=") {
        let link: RefundLink = parse(place, text)?;
        Ok(link.terms.leg(&link.refund))
    } else if has_word(text, "settle=") {
        let link: SettleLink = parse(place, text)?;
        Ok(link.terms.leg(&link.settle))
    } else {
        parse::<Link>(place, text)?.create.leg(client).await
    }
}

fn parse<T: Parser>(place: usize, text: &str) -> Result<T, Failure> {
    let words = words::split(text).map_err(|why| wrong(place, &why))?;
    let words = words.iter().map(|word| format!("--{word}"));
    T::try_parse_from(words).map_err(|error| wrong(place, &error.to_string()))
}

fn wrong(place: usize, why: &str) -> Failure {
    // What clap says of usage would be that of another command.
    let why = why.split("\n\nUsage").next().unwrap_or(why).trim();
    let why = why.strip_prefix("error: ").unwrap_or(why);
    Failure::new(Code::Usage, format!("transfer {}: {why}", place + 1))
        .advise(
            "quote each transfer, and write its flags without dashes: \"debit=users:42 credit=revenue amount=5\"",
        )
}

impl Chain {
    async fn transact(&self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let mut legs = Vec::new();
        for (place, text) in self.transfers.iter().enumerate() {
            legs.push(parse_leg(client, place, text).await?);
        }
        self.keyed.transact(client, printer, legs).await
    }

    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        if self.keyed.is_used() || !self.transfers.iter().all(|text| is_plain(text)) {
            return self.transact(client, printer).await;
        }
        let links = self.transfers.iter().enumerate();
        let links: Vec<Create> = links
            .map(|(place, text)| parse::<Link>(place, text).map(|link| link.create))
            .collect::<Result<_, _>>()?;
        let fits_transaction = links.len() <= LEGS_MAX && links.iter().all(Create::is_leg);
        for link in &links {
            if link.has_keyed_options() || (fits_transaction && link.needs_key(client).await?) {
                return self.transact(client, printer).await;
            }
        }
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
