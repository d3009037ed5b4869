//! The rows that options make a command read.

use crate::billing::legacy::{Options, Transaction};
use crate::billing::{Command, Decoded, Row};
use crate::state::billing::reads::transfer;
use crate::state::wallet::movement;
use crate::state::{Keys, View, WalletReads};
use crate::{AccountId, Transfer, TransferId};

/// Round one of a command with wallet options. [`Row::Swept`] also tells [`WalletReads::are_needed`].
pub(in crate::state) fn announce(decoded: &Decoded<'_>, keys: &mut Keys) {
    let options = &decoded.options;
    keys.accounts
        .extend(options.suspense.iter().map(|(_, id)| AccountId(*id)));
    if !options.needs_wallets() {
        return;
    }
    keys.records.push(Row::Swept.key());
    if let Some(sweep) = &options.sweep {
        keys.records
            .extend([Row::Lapse(**sweep), Row::Grant(sweep.grant)].map(Row::key));
    }
    keys.records
        .extend(options.revoke.as_deref().map(|id| Row::Grant(*id).key()));
    match &decoded.command {
        Some(Command::Legacy(transaction)) if options.grant.is_some() => {
            keys.records.push(Row::Grant(transaction.id).key())
        }
        Some(Command::Update(_)) => keys.settings.push(crate::SETTING_FEATURE_LEVEL),
        _ => {}
    }
}

/// Round one of a transaction.
pub(in crate::state) fn transaction(
    transaction: &Transaction<'_>,
    options: &Options,
    keys: &mut Keys,
) {
    for (number, leg) in (0..).zip(&transaction.legs) {
        transfer(
            TransferId(transaction.id + number),
            &leg.transfer,
            leg.refund_of,
            keys,
        );
        if options.closure_planned_at != 0 {
            keys.records
                .push(Row::LastStream(leg.transfer.credit_account_id).key());
        }
        if ((options.incurred & options.settles) >> number) & 1 == 1 {
            keys.transfers.push(leg.transfer.pending_id);
            keys.pendings.push(leg.transfer.pending_id);
        }
    }
}

/// The later rounds of a transaction.
pub(in crate::state) fn wallets(
    reads: &mut WalletReads,
    view: &impl View,
    transaction: &Transaction<'_>,
    options: &Options,
) {
    for (number, leg) in (0_u8..).zip(&transaction.legs) {
        let moved = movement(view, &leg.transfer).unwrap_or(leg.transfer);
        if options.debt | options.incurred != 0 {
            reads.may_get_wallet(moved.debit_account_id);
        }
        if ((options.incurred & options.settles) >> number) & 1 == 1
            && !leg.transfer.flags.resolves_pending()
        {
            reads.supplemented.push(leg.transfer.pending_id);
            reads.add_hold(moved.debit_account_id, leg.transfer.pending_id);
        }
        if options.grant.is_some() {
            reads.add_grant(moved.credit_account_id);
        }
        if let Some(credit_account_id) = options.suspense_of(number) {
            let diverted = Transfer {
                credit_account_id,
                ..leg.transfer
            };
            reads.add(view, &diverted, &[], false);
        }
        let spenders = [options.spender.as_str()];
        if reads.add(view, &leg.transfer, &spenders, options.needs_wallets())
            && let Some(original) = leg.refund_of
        {
            let id = TransferId(transaction.id + u128::from(number));
            reads.add_refund(moved.credit_account_id, original, id);
        }
    }
}
