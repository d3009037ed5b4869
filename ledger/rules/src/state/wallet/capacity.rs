//! The bound on the grants in a wallet's row. A spent grant makes room without ending, so a refund can still restore its credit.

use farthing_ledger::AccountId;
use farthing_ledger::billing::wallet::{GRANTS_MAX, Grant, Part, RULES_FEATURE_LEVEL, Wallet};
use farthing_ledger::billing::{BillingStatus, PAYMENTS_FEATURE_LEVEL};

use super::grants::give_back;
use super::{WalletRow, edit_grant_state, grant_state};
use crate::state::{Overlay, View};

/// With the grants that refunds have put back. The row then still fits one record, with start times and thresholds.
pub(super) const LISTED_MAX: usize = 30;

fn listed_max<V: View>(overlay: &mut Overlay<'_, V>) -> usize {
    match overlay.has_level(PAYMENTS_FEATURE_LEVEL) {
        true => LISTED_MAX,
        false => 2 * GRANTS_MAX,
    }
}

/// Whether the wallet can take a new grant.
pub(super) fn has_room(wallet: &Wallet, now: u64) -> bool {
    let live = wallet
        .grants
        .iter()
        .filter(|grant| now < grant.expires_at && !grant.is_spent());
    live.count() < GRANTS_MAX
}

/// Lists a new grant in a wallet that [has room](has_room).
pub(super) fn add<V: View>(
    overlay: &mut Overlay<'_, V>,
    account: AccountId,
    wallet: &mut WalletRow,
    grant: Grant,
    now: u64,
) {
    wallet.is_irregular = true;
    while wallet.grants.len() >= GRANTS_MAX
        && let Some(expired) = remove_first(wallet, |grant| grant.expires_at <= now)
    {
        wallet.note_end(&expired);
        give_back(
            overlay,
            account,
            wallet,
            expired.part(expired.remaining),
            now,
        );
    }
    list(overlay, wallet, grant, now);
    debug_assert!(wallet.grants.len() <= GRANTS_MAX);
}

/// Lists the grant of refunded credit again if it only made room for another.
pub(super) fn revive<V: View>(
    overlay: &mut Overlay<'_, V>,
    wallet: &mut Wallet,
    part: Part,
    now: u64,
) -> Result<(), BillingStatus> {
    if now < part.expires_at
        && let Some(grant) = take_parked(overlay, part.grant, now)
    {
        // It has been spent, so it has started.
        list(
            overlay,
            wallet,
            Grant {
                starts_at: 0,
                ..grant
            },
            now,
        );
        if wallet.grants.len() > listed_max(overlay) {
            return Err(BillingStatus::TooManyGrants);
        }
    }
    Ok(())
}

/// Like [`revive`], but leaves the grant out of a wallet that is full.
pub(super) fn revive_if_room<V: View>(
    overlay: &mut Overlay<'_, V>,
    wallet: &mut Wallet,
    part: Part,
    now: u64,
) {
    if wallet.grants.len() < listed_max(overlay) {
        let revived = revive(overlay, wallet, part, now);
        debug_assert!(revived.is_ok());
    }
}

/// Removes a grant from wherever it is.
pub(super) fn take<V: View>(
    overlay: &mut Overlay<'_, V>,
    wallet: &mut Wallet,
    id: u128,
    now: u64,
) -> Option<Grant> {
    remove_first(wallet, |grant| grant.id == id).or_else(|| take_parked(overlay, id, now))
}

fn take_parked<V: View>(overlay: &mut Overlay<'_, V>, id: u128, now: u64) -> Option<Grant> {
    let grant = grant_state(overlay, id).parked?;
    edit_grant_state(overlay, id, now, |state| state.parked = None);
    Some(grant)
}

pub(super) fn remove_first(wallet: &mut Wallet, matches: impl Fn(&Grant) -> bool) -> Option<Grant> {
    wallet.grants.extract_if(.., |grant| matches(grant)).next()
}

fn list<V: View>(overlay: &mut Overlay<'_, V>, wallet: &mut Wallet, grant: Grant, now: u64) {
    while wallet.grants.len() >= GRANTS_MAX
        && let Some(spent) = remove_first(wallet, Grant::is_spent)
    {
        if overlay.has_level(RULES_FEATURE_LEVEL) {
            edit_grant_state(overlay, spent.id, now, |state| state.parked = Some(spent));
        }
    }
    wallet.grants.push(grant);
    wallet
        .grants
        .sort_by_key(|grant| (grant.priority, grant.expires_at));
}
