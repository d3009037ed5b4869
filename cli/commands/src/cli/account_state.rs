//! `farthing account freeze`, `unfreeze`, `close` and `reopen`.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use farthing_client::billing::wire::{AccountAction, AccountStateChange};
use farthing_client::{Client, Error};
use farthing_views::is_zero;

use super::account_ref::{AccountRef, expand_bank};
use super::account_rows::Accounts;
use super::keyed::{Keyed, keyed_failure};
use crate::failure::Failure;
use crate::output::{Printer, tell};

#[derive(Debug, Subcommand)]
pub(super) enum StateCommand {
    /// Stop money from leaving an account, and pause its streams and unsent payouts. Money still arrives.
    Freeze(Target),
    /// Lift a freeze.
    Unfreeze(Target),
    /// Close an account that has no funds, outgoing holds or unfinished streams. A debt stays on it.
    Close {
        #[command(flatten)]
        target: Target,
        /// Move a positive balance to this account first.
        #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        sweep_to: Option<AccountRef>,
    },
    /// Open a closed account again.
    Reopen(Target),
}

#[derive(Debug, Args)]
pub(super) struct Target {
    /// The account's name or id.
    #[arg(value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: AccountRef,
    #[command(flatten)]
    keyed: Keyed,
}

impl StateCommand {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let (action, Target { account, keyed }, sweep_to) = match self {
            Self::Freeze(target) => (AccountAction::Freeze, target, None),
            Self::Unfreeze(target) => (AccountAction::Unfreeze, target, None),
            Self::Close { target, sweep_to } => (AccountAction::Close, target, sweep_to),
            Self::Reopen(target) => (AccountAction::Reopen, target, None),
        };
        let mut change = AccountStateChange {
            metadata: keyed.notes.metadata()?,
            key: keyed.chosen_key(),
            account: account.to_string(),
            action: action.into(),
            sweep_to: sweep_to
                .map(|account| account.to_string())
                .unwrap_or_default(),
            description: keyed.notes.description.unwrap_or_default(),
        };
        for account in [&mut change.account, &mut change.sweep_to] {
            expand_bank(client, account).await?;
        }
        let sent = client.billing().change_account_state(change.clone()).await;
        let applied = match sent {
            Ok(applied) => applied,
            Err(error) => return Err(explain(client, &change, error).await),
        };
        if applied.replayed {
            printer.say("The change was already applied, so nothing was done.")?;
        }
        // The change is made, so a failed or forbidden lookup must not fail the command.
        let view = client
            .billing()
            .account(&change.account)
            .await
            .unwrap_or_default();
        if view.is_none() {
            tell(format!(
                "Account {account} was changed, but could not be read."
            ));
        }
        printer.print(&Accounts::from_views(view)?)?;
        Ok(ExitCode::SUCCESS)
    }
}

/// A sweep moves only cash, so granted credit keeps an account from being empty.
async fn explain(client: &Client, change: &AccountStateChange, error: Error) -> Failure {
    // The account as it is now does not explain an earlier decline.
    let has_funds = matches!(&error, Error::Declined { status, replayed: false, .. } if status == "account_not_empty");
    let failure = keyed_failure("change", &change.key, error);
    if !has_funds {
        return failure;
    }
    let account = client.billing().account(&change.account).await;
    match account.unwrap_or_default() {
        Some(view) if !view.credit.is_empty() && !is_zero(&view.credit) => failure
            .because(format!(
                "the account has {} of granted credit, which --sweep-to does not move",
                view.credit
            ))
            .advise(
                "revoke the grants that `farthing credit list` shows, then close it with a new key",
            ),
        _ => failure,
    }
}
