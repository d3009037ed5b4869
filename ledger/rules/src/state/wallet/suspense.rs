//! Money that has arrived for a wallet that cannot take it waits in a suspense account.

use farthing_ledger::billing::wallet::{NewGrant, SUSPENSE_CODE};
use farthing_ledger::{AccountFlags, AccountId, Transfer, TransferFlags};

use super::{capacity, find, load};
use crate::state::{Overlay, View};

/// The transfer to book instead, if the credit account cannot take this top-up or grant.
pub(in crate::state) fn divert<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    grant: Option<&NewGrant>,
    suspense: AccountId,
    now: u64,
) -> Option<Transfer> {
    if !TransferFlags::LINKED.contains(transfer.flags) || can_take(overlay, transfer, grant, now) {
        return None;
    }
    Some(Transfer {
        credit_account_id: suspense,
        code: SUSPENSE_CODE,
        // A grant's is its remainder account.
        user_data_128: if grant.is_some() {
            0
        } else {
            transfer.user_data_128
        },
        ..*transfer
    })
}

fn can_take<V: View>(
    overlay: &mut Overlay<'_, V>,
    transfer: &Transfer,
    grant: Option<&NewGrant>,
    now: u64,
) -> bool {
    let Some(slot) = find(overlay, transfer.credit_account_id) else {
        return false;
    };
    let account = *overlay.account(slot);
    let has = |flag| account.flags.contains(flag);
    let room = account
        .debits_posted
        .saturating_sub(account.credits_posted)
        .saturating_sub(account.credits_pending);
    account.ledger == transfer.ledger
        && !has(AccountFlags::CLOSED)
        && (!has(AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS) || transfer.amount <= room)
        && grant.is_none_or(|terms| {
            now < terms.expires_at(now)
                && has(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
                && capacity::has_room(&load(overlay, slot), now)
        })
}
