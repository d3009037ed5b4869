//! How much of an account an edge can reserve.

use farthing_ledger::AccountFlags;
use farthing_ledger::billing::PAYMENTS_FEATURE_LEVEL;

use super::load;
use crate::state::{Overlay, View};

pub(in crate::state) struct Room {
    pub(in crate::state) cash: u128,
    /// The cash and credit that the account's own limits admit.
    pub(in crate::state) available: u128,
    /// The part of it that a hold can take without raising the alert.
    pub(in crate::state) spare: u128,
}

/// With the credit of these grants, and this much parked credit.
pub(in crate::state) fn of<V: View>(
    overlay: &mut Overlay<'_, V>,
    slot: usize,
    grants: &[u128],
    parked: u128,
    now: u64,
) -> Room {
    let (account, wallet) = (*overlay.account(slot), load(overlay, slot));
    let cash = if account
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
    {
        account
            .credits_posted
            .saturating_sub(wallet.committed(&account))
    } else {
        u128::MAX
    };
    let credit = wallet.free_credit(|grant| grants.contains(&grant.id) && grant.is_usable_at(now));
    let available = wallet
        .limits
        .iter()
        .map(|limit| limit.at(now).remaining())
        .fold(cash.saturating_add(credit + parked), u128::min);
    let above_alert = wallet
        .alert
        .filter(|_| {
            !wallet.extension.alert_ignores_holds && !overlay.has_level(PAYMENTS_FEATURE_LEVEL)
        })
        .and_then(|alert| wallet.funds(&account, now).checked_sub(alert.threshold));
    Room {
        cash,
        available,
        spare: available.min(above_alert.unwrap_or(u128::MAX)),
    }
}
