//! The rules of feature level 3 for closing holds and for holds that their payee controls.

use super::put;
use crate::billing::{
    BillingStatus, CLOSE_CODE, HoldControl, OPTIONS_FEATURE_LEVEL, Row, is_closing,
};
use crate::state::policy::Access;
use crate::state::wallet::find;
use crate::state::{Overlay, View};
use crate::{AccountFlags, PendingStatus, Transfer, TransferFlags, TransferId};

pub(super) fn is_enabled<V: View>(overlay: &mut Overlay<'_, V>) -> bool {
    overlay.has_level(OPTIONS_FEATURE_LEVEL)
}

/// Whether a transfer may debit an account that is beyond its limit. Closing or sweeping a debtor adds no debt.
#[cold]
pub(in crate::state) fn ignores_limit<V: View>(
    overlay: &mut Overlay<'_, V>,
    item: &Transfer,
    amount: u128,
) -> bool {
    amount == 0
        && (is_closing(item) || item.flags.contains(TransferFlags::BALANCING_DEBIT))
        && is_enabled(overlay)
}

/// Records who placed the closing holds after sequence `after`.
pub(in crate::state) fn record_closers<V: View>(
    overlay: &mut Overlay<'_, V>,
    after: u64,
    principal: &str,
) {
    let closing: Vec<Transfer> = overlay.holds_after(after).filter(is_closing).collect();
    if closing.is_empty() || !is_enabled(overlay) {
        return;
    }
    let control = HoldControl {
        closed_by: Some(principal),
    };
    for hold in closing {
        put(
            overlay,
            Row::HoldControl(hold.id),
            control.to_bytes(),
            hold.timestamp,
        );
    }
}

/// Records that the payee controls a new hold.
pub(super) fn give_to_payee<V: View>(overlay: &mut Overlay<'_, V>, hold: TransferId, now: u64) {
    let control = HoldControl { closed_by: None };
    put(overlay, Row::HoldControl(hold), control.to_bytes(), now);
}

fn is_closure(leg: &Transfer) -> bool {
    leg.amount == 0
        && leg.flags.without(TransferFlags::LINKED)
            == TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT)
}

/// The access of a leg that asks to debit a closed account. It may do so only if it takes no unreserved funds.
pub(super) fn debit_access<V: View>(
    overlay: &mut Overlay<'_, V>,
    leg: &Transfer,
    planned_at: u64,
) -> Result<Access, BillingStatus> {
    if let Some(status) = obstacle_to_closing(overlay, leg, planned_at) {
        return Err(status);
    }
    let is_capture = leg.flags.contains(TransferFlags::POST_PENDING_TRANSFER)
        && leg.pending_id != TransferId::ZERO
        && overlay.find_pending(leg.pending_id).is_some_and(|slot| {
            let hold = overlay.pending(slot);
            hold.status == PendingStatus::Pending && !is_closing(&hold.transfer)
        });
    Ok(if is_capture || is_closure(leg) {
        Access::Any
    } else {
        Access::Open
    })
}

/// A debt is no obstacle, and neither is an incoming hold, which any payer could place.
fn obstacle_to_closing<V: View>(
    overlay: &mut Overlay<'_, V>,
    leg: &Transfer,
    planned_at: u64,
) -> Option<BillingStatus> {
    if !is_closure(leg) || leg.code != CLOSE_CODE {
        return None;
    }
    // The leader has checked the streams that were opened before it planned the closure.
    let last_stream = Row::LastStream(leg.credit_account_id).key();
    if planned_at != 0
        && overlay
            .record(&last_stream)
            .is_some_and(|row| row.timestamp > planned_at)
    {
        return Some(BillingStatus::AccountHasStreams);
    }
    let slot = find(overlay, leg.credit_account_id)?;
    let account = overlay.account(slot);
    if account.debits_pending > 0 {
        return Some(BillingStatus::AccountHasHolds);
    }
    let has_funds = match account
        .flags
        .contains(AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS)
    {
        true => account.debits_posted > account.credits_posted,
        false => account.credits_posted > account.debits_posted,
    };
    has_funds.then_some(BillingStatus::AccountNotEmpty)
}
