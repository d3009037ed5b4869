//! `farthing account update`.

use std::process::ExitCode;

use clap::{ArgGroup, Args};
use farthing_client::Client;
use farthing_client::billing::wire;

use super::account::print_result;
use super::account_ref::AccountRef;
use super::keyed::{Keyed, keyed_failure};
use crate::failure::Failure;
use crate::output::Printer;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true)
    .args(["name", "description", "metadata", "remove_metadata", "overdraft_limit"]))]
pub(super) struct Update {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    /// Name an account that has no name. Names are permanent.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// How far debits may exceed credits. The account must have been created with a debit limit.
    #[arg(long, value_name = "AMOUNT")]
    overdraft_limit: Option<String>,
    #[command(flatten)]
    keyed: Keyed,
    /// Remove a metadata key; repeatable.
    #[arg(long, value_name = "KEY")]
    remove_metadata: Vec<String>,
    /// Apply only at this version, which `-o json account get` shows.
    #[arg(long, value_name = "NUMBER")]
    expected_version: Option<u64>,
}

impl Update {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let metadata = self.keyed.notes.metadata()?;
        let key = self.keyed.chosen_key();
        let update = wire::AccountUpdate {
            key: key.clone(),
            account: self.account.to_string(),
            name: self.name,
            description: self.keyed.notes.description,
            metadata,
            remove_metadata: self.remove_metadata,
            overdraft_limit: self.overdraft_limit,
            expected_version: self.expected_version,
        };
        let sent = client.billing().update_account(update).await;
        let result = sent
            .map_err(|error| keyed_failure("update", &key, error))?
            .result;
        if result.replayed {
            printer.say("The update was already applied, so nothing was done.")?;
        }
        print_result(printer, result)
    }
}
