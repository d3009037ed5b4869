//! Writes with an idempotency key.

use std::process::ExitCode;

use clap::Args;
use farthing_client::billing::{Decision, DeclineCause, ItemResult, TransactionResult, wire};
use farthing_client::{Client, Error, Reason, ids};
use farthing_views::{Draw, Plain};

use super::account_ref::expand_bank;
use super::metered::Metered;
use super::notes::Notes;
use super::support::NOT_FOUND_ADVICE;
use super::transfer_rows::Transfers;
use super::wallet::{cause, draw_text, print_balances};
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{self, Printer, uuid};

#[derive(Debug, Args)]
pub(super) struct Keyed {
    /// Idempotency key, at most 255 bytes. A repeat returns the first result, even a decline [default: generated, and
    /// printed before sending].
    #[arg(long, display_order = 0, value_name = "KEY")]
    key: Option<String>,
    #[command(flatten)]
    pub(super) notes: Notes,
}

impl Keyed {
    pub(super) fn chosen_key(&self) -> String {
        key_or_new(self.key.clone())
    }

    /// Sends the legs as one transaction and prints its transfers.
    pub(super) async fn transact(
        &self,
        client: &Client,
        printer: Printer,
        legs: Vec<wire::Leg>,
        metered: &Metered,
    ) -> Result<ExitCode, Failure> {
        self.send(client, printer, legs, metered, false).await
    }

    async fn send(
        &self,
        client: &Client,
        printer: Printer,
        mut legs: Vec<wire::Leg>,
        metered: &Metered,
        shows_balances: bool,
    ) -> Result<ExitCode, Failure> {
        for leg in &mut legs {
            for account in [
                &mut leg.debit_account,
                &mut leg.credit_account,
                &mut leg.controlling_payee,
            ] {
                expand_bank(client, account).await?;
            }
            for share in &mut leg.shares {
                expand_bank(client, &mut share.account).await?;
            }
        }
        let metadata = self.notes.metadata()?;
        let first_amount = legs.first().and_then(|leg| leg.amount.clone());
        let transaction = metered.transaction(legs)?;
        let key = self.chosen_key();
        let transaction = wire::Transaction {
            key: key.clone(),
            description: self.notes.description.clone().unwrap_or_default(),
            metadata,
            ..transaction
        };
        let sent = client.billing().with_transfers().decide(transaction).await;
        let cause = match &sent {
            Ok(Decision::Declined(result)) => {
                cause::of_transaction(result, first_amount.as_deref())
            }
            Ok(Decision::Applied(applied)) if shows_balances => {
                warn_of_suspense(applied);
                return print_balances(printer, applied);
            }
            _ => None,
        };
        conclude(
            client,
            printer,
            &key,
            sent.and_then(Decision::into_result),
            cause,
        )
        .await
    }
}

/// The flags of a transaction that spends money.
#[derive(Debug, Args)]
pub(super) struct Charge {
    #[command(flatten)]
    keyed: Keyed,
    /// Print the resulting balances instead of the transfers. A repeat prints the same.
    #[arg(long, requires = "key")]
    balances: bool,
}

impl Charge {
    pub(super) async fn transact(
        &self,
        client: &Client,
        printer: Printer,
        legs: Vec<wire::Leg>,
        metered: &Metered,
    ) -> Result<ExitCode, Failure> {
        self.keyed
            .send(client, printer, legs, metered, self.balances)
            .await
    }
}

/// Prints the transfers of a transaction that was just sent.
pub(super) async fn report(
    client: &Client,
    printer: Printer,
    key: &str,
    sent: ItemResult<TransactionResult>,
) -> Result<ExitCode, Failure> {
    // The error lacks the details that the key's stored result has.
    let stored = match sent.as_ref().err().and_then(Error::declined) {
        Some("exceeds_credits") => client.billing().transaction(key).await.unwrap_or_default(),
        _ => None,
    };
    let cause = stored.and_then(|result| cause::of_transaction(&result, None));
    conclude(client, printer, key, sent, cause).await
}

async fn conclude(
    client: &Client,
    printer: Printer,
    key: &str,
    sent: ItemResult<TransactionResult>,
    cause: Option<String>,
) -> Result<ExitCode, Failure> {
    let result = sent
        .map_err(|error| cause::add(keyed_failure("transaction", key, error), cause))?
        .result;
    if result.replayed {
        printer.say("The transaction was already applied, so nothing was done.")?;
    }
    print(client, printer, &result).await
}

/// The given key, or a new one that is printed first, so that an interrupted command can be repeated.
pub(super) fn key_or_new(key: Option<String>) -> String {
    key.unwrap_or_else(|| {
        let key = uuid(ids::new());
        output::tell(format!("idempotency key: {key}"));
        key
    })
}

/// Prints the result of one of the caller's keys, which needs no `read` permission.
pub(super) async fn show_key(
    client: &Client,
    printer: Printer,
    key: &str,
) -> Result<ExitCode, Failure> {
    match client.billing().transaction(key).await.map_err(failure)? {
        Some(result) if result.status == "ok" => print(client, printer, &result).await,
        Some(result) => Err(cause::add(
            declined("transaction", &result.status, result.failed_leg),
            cause::of_transaction(&result, None),
        )),
        None => Err(Failure::new(
            Code::NotFound,
            format!("key {key:?} not found in this client's key space"),
        )
        .advise(NOT_FOUND_ADVICE)),
    }
}

fn warn_of_suspense(result: &TransactionResult) {
    for movement in result
        .movements
        .iter()
        .filter(|movement| movement.suspended)
    {
        output::tell(format!(
            "warning: the wallet could not take {}, so it went to the suspense account. To release it, refund transfer {} and top up again.",
            movement.amount, movement.transfer_id
        ));
    }
}

async fn print(
    client: &Client,
    printer: Printer,
    result: &TransactionResult,
) -> Result<ExitCode, Failure> {
    warn_of_suspense(result);
    // The money has moved, so a failed or forbidden lookup must not fail the command.
    let views = client.billing().transfers(&result.transfer_ids).await;
    let views = views
        .ok()
        .and_then(|views| views.into_iter().collect::<Option<Vec<_>>>());
    printer.print(&match views {
        Some(views) => Transfers::from_views(views)?,
        None => {
            for draw in result
                .movements
                .iter()
                .filter_map(|movement| movement.draw.clone())
            {
                output::tell(draw_text(&Draw::new::<Plain>(Some(draw)), None));
            }
            Transfers::from_wire(&result.transfers)?
        }
    })?;
    Ok(ExitCode::SUCCESS)
}

pub(super) fn declined(what: &str, status: &str, failed_leg: Option<u32>) -> Failure {
    let leg = failed_leg
        .map(|leg| format!(" at leg {}", leg + 1))
        .unwrap_or_default();
    let what = match status {
        // The first use of the key may have paid, so this is no decline.
        "key_conflict" => format!("the {what} conflicts with an earlier one: {status}"),
        _ => format!("the {what} was declined{leg}: {status}"),
    };
    let failure = Failure::new(Code::ItemRefused, what);
    cause::add(failure, cause::meaning(status)).advise(format!("see `farthing explain {status}`"))
}

/// Says whether a retry needs the same key or a new one.
pub(super) fn keyed_failure(what: &str, key: &str, error: Error) -> Failure {
    match error {
        Error::Declined { status, .. } if status == "key_conflict" => declined(what, &status, None),
        Error::Declined { status, failed_leg, cause: name, .. } => {
            let stored = DeclineCause::stored(&name, None).map(|stored| stored.to_string());
            cause::add(declined(what, &status, failed_leg), stored).advise(format!(
                "see `farthing explain {status}`; the key keeps this result, so a new attempt needs a new key"
            ))
        }
        Error::UnknownOutcome { .. } => failure(error).advise(format!(
            "run the command again with --key='{}'; with any other key, or in another key space, it could be applied twice",
            output::printable(key).replace('\'', r"'\''")
        )),
        _ => write_failure(error),
    }
}

/// The failure of a write. One that met archived history fails in the same way whenever it is repeated.
pub(super) fn write_failure(error: Error) -> Failure {
    match error.reason() {
        Some(Reason::Archived) => Failure::new(
            Code::ArchivedRepeat,
            "an earlier request applied this key or id, and its result is archived",
        )
        .because(error)
        .advise(
            "treat it as done, and do not repeat it under a new key or id; `farthing archive serve` shows what it booked",
        ),
        Some(reason @ (Reason::OriginalArchived | Reason::KeyExpired)) => {
            failure(error).advise(format!("see `farthing explain {}`", reason.as_str()))
        }
        _ => failure(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_outcome_names_the_key_to_retry_with() {
        let lost = Error::UnknownOutcome {
            ids: Vec::new(),
            cause: "timed out".to_owned(),
        };
        let failure = keyed_failure("transaction", "it's 7", lost);
        assert_eq!(failure.code, Code::OutcomeUnknown);
        assert!(failure.advice.unwrap().contains(r"--key='it'\''s 7'"));
    }
}
