//! Replays the transactions and options of feature levels 2 to 4. Their results are frozen.

mod leg;
mod settle;
mod transaction;

use super::billing::import;
use super::wallet::{self, settings};
use super::{Broken, Overlay, View};
use farthing_ledger::billing::BillingStatus;
use farthing_ledger::billing::legacy::{Options, Transaction};
use farthing_ledger::billing::wallet::{LimitEdit, WalletSetting};
use farthing_ledger::{AccountId, ItemResult};

pub(super) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut transaction: Transaction<'_>,
    options: &Options,
    principal: &str,
    now: u64,
    legs: &mut [ItemResult],
) -> Result<u32, Broken> {
    if options.imported {
        return match transaction.imported() {
            Some(imported) => import::apply(overlay, imported, principal, now),
            None => Ok(BillingStatus::Malformed.code()),
        };
    }
    let Some(sweep) = &options.sweep else {
        return transaction::apply(overlay, transaction, options, principal, now, legs);
    };
    let account = transaction.legs[0].transfer.debit_account_id;
    wallet::grants::sweep(overlay, account, **sweep, now, |overlay, amount| {
        transaction.legs[0].transfer.amount = amount;
        transaction::apply(overlay, transaction, options, principal, now, legs)
    })
}

/// Applies the options of an update.
pub(super) fn change_wallet<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    options: &Options,
    now: u64,
) -> Result<BillingStatus, Broken> {
    let setting = match (&options.limit, &options.alert) {
        (Some(change), _) => WalletSetting::Limit(&options.spender, **change, LimitEdit::default()),
        (None, Some(alert)) => WalletSetting::Alert(**alert),
        (None, None) if wallet::find(overlay, account).is_none() => {
            return Ok(BillingStatus::AccountNotFound);
        }
        (None, None) => return Ok(BillingStatus::Malformed),
    };
    settings::change(overlay, account, setting, Some(options), now)
}
