//! Money that a stream or payout gives back frees the limits that counted it.

use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::{Counted, CountedDebit, RULES_FEATURE_LEVEL, Wallet};
use farthing_ledger::{AccountId, RECORD_VALUE_BYTES_MAX};

use super::{limits, load, put, read, store};
use crate::state::{Overlay, View};

/// Older deposits of a stream are merged or forgotten, which can only free less.
const DEBITS_MAX: usize = 48;

fn counted<V: View>(overlay: &mut Overlay<'_, V>, row: Row<'_>) -> Option<Counted> {
    read(overlay, row, |bytes| Counted::from_bytes(bytes))
}

/// Records a debit for the stream or payout `source`, if the wallet has limits.
pub(super) fn remember<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    wallet: &Wallet,
    source: u128,
    debit: CountedDebit,
    now: u64,
) {
    let has_limits = !wallet.limits.is_empty() || wallet.spender_count > 0;
    if !has_limits || !overlay.has_level(RULES_FEATURE_LEVEL) {
        return;
    }
    let row = Row::Counted(account, source);
    let mut counted = counted(overlay, row).unwrap_or_default();
    counted.debits.push(debit);
    while counted.debits.len() > DEBITS_MAX || counted.to_bytes().len() > RECORD_VALUE_BYTES_MAX {
        let oldest = counted.debits.remove(0);
        if let Some(next) = counted
            .debits
            .first_mut()
            .filter(|next| next.spenders == oldest.spenders)
        {
            next.amount = next.amount.saturating_add(oldest.amount);
            next.admitted_at = oldest.admitted_at;
        }
    }
    put(overlay, row, counted.to_bytes(), now);
}

/// Gives `amount` back to the windows that admitted it. A stream spends its oldest deposit first, so the newest comes back first.
pub(super) fn free<V: View>(
    overlay: &mut Overlay<'_, V>,
    slot: usize,
    source: u128,
    mut amount: u128,
    now: u64,
) {
    let account = *overlay.account(slot);
    let row = Row::Counted(account.id, source);
    let Some(mut counted) = account
        .has_wallet()
        .then(|| counted(overlay, row))
        .flatten()
    else {
        return;
    };
    let mut wallet = load(overlay, slot);
    while amount > 0
        && let Some(mut debit) = counted.debits.pop()
    {
        debit.amount = debit.amount.min(amount);
        amount -= debit.amount;
        limits::restore(
            overlay,
            account.id,
            &mut wallet,
            (&debit, limits::Unspent::Posted),
            now,
        );
    }
    store(overlay, slot, &wallet, now);
    // A stream or payout gives money back only once.
    put(overlay, row, Counted::default().to_bytes(), now);
}
