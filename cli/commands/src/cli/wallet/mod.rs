//! The commands and flags for prepaid wallets.

mod alert;
pub(super) mod cause;
mod command;
mod credit;
mod limit;
mod terms;

use farthing_client::Client;
use farthing_client::billing::WalletView;
use farthing_client::billing::wire::{WalletChange, wallet_change::Action};
use farthing_views::{Plain, Wallet};

use self::alert::Alert;
pub(super) use self::command::WalletCommand;
pub(super) use self::credit::CreditCommand;
pub(super) use self::limit::LimitCommand;
pub(super) use self::terms::{
    Policy, Settle, SettleTerms, Shortfall, Sources, draw_text, print_balances,
};
use super::account_ref::AccountRef;
use super::keyed::{key_or_new, keyed_failure};
use super::values::moment_text;
use crate::connect::failure;
use crate::failure::Failure;
use crate::output::{Printer, tell};

async fn get(
    client: &Client,
    account: &AccountRef,
    from_spender: &str,
) -> Result<Wallet<Plain>, Failure> {
    let found = client
        .billing()
        .wallet_page(&account.to_string(), from_spender)
        .await;
    let view = found.map_err(failure)?.ok_or_else(|| account.not_found())?;
    Ok(view.into())
}

/// Changes a limit or the alert, and reads the wallet back.
async fn set(
    client: &Client,
    printer: Printer,
    account: &AccountRef,
    key: Option<String>,
    action: Action,
) -> Result<Wallet<Plain>, Failure> {
    let spender = match &action {
        Action::Limit(limit) => limit.spender.clone(),
        _ => String::new(),
    };
    let key = key_or_new(key);
    let change = WalletChange {
        key: key.clone(),
        account: account.to_string(),
        action: Some(action),
        ..Default::default()
    };
    let sent = client.billing().change_wallet(change).await;
    if sent
        .map_err(|error| keyed_failure("change", &key, error))?
        .replayed
    {
        printer.say("The change was already applied, so nothing was done.")?;
    }
    // The change is made, so a failed or forbidden lookup must not fail the command.
    Ok(get(client, account, &spender).await.unwrap_or_else(|_| {
        tell(format!(
            "Account {account} was changed, but could not be read."
        ));
        WalletView::default().into()
    }))
}

fn time_text(time: Option<u64>) -> String {
    time.map_or_else(|| "never".to_owned(), moment_text)
}
