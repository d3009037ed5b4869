//! The rules of feature level 3 for closing holds and for holds that their payee controls.

use super::put;
use crate::billing::{
    BillingStatus, CLOSE_CODE, HoldControl, OPTIONS_FEATURE_LEVEL, Options, Row, is_closing,
};
use crate::state::{Broken, Overlay, View};
use crate::{
    Account, AccountFlags, AccountId, PendingStatus, SETTING_FEATURE_LEVEL, Transfer,
    TransferFlags, TransferId,
};

pub(super) fn is_enabled<V: View>(overlay: &mut Overlay<'_, V>) -> bool {
    overlay.setting(SETTING_FEATURE_LEVEL) >= Some(OPTIONS_FEATURE_LEVEL.into())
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
    principal: &[u8],
) {
    let closing: Vec<Transfer> = overlay.holds_after(after).filter(is_closing).collect();
    if closing.is_empty() || !is_enabled(overlay) {
        return;
    }
    let control = HoldControl {
        closed_by: Some(str::from_utf8(principal).unwrap_or_default()),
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

/// Runs `execute` for leg `number` of a transaction as its options say, and returns the leg's status.
pub(super) fn with_options<V: View>(
    overlay: &mut Overlay<'_, V>,
    leg: &Transfer,
    number: u8,
    options: &Options,
    execute: impl FnOnce(&mut Overlay<'_, V>) -> Result<u32, Broken>,
) -> Result<u32, Broken> {
    let is_set = |mask: u64| (mask >> number) & 1 == 1;
    let mut lifted = None;
    if is_set(options.closed_debits) {
        if let Some(status) = obstacle_to_closing(overlay, leg) {
            return Ok(status.code());
        }
        lifted = closed_debit(overlay, leg);
    }
    change_closed(overlay, lifted, AccountFlags::without);
    let status = execute(overlay)?;
    change_closed(overlay, lifted, AccountFlags::with);
    if status == 0 && is_set(options.payee_holds) {
        let now = overlay.clock.transfer_timestamp;
        put(
            overlay,
            Row::HoldControl(leg.id),
            HoldControl { closed_by: None }.to_bytes(),
            now,
        );
    }
    Ok(status)
}

fn change_closed<V: View>(
    overlay: &mut Overlay<'_, V>,
    slot: Option<usize>,
    change: fn(AccountFlags, AccountFlags) -> AccountFlags,
) {
    if let Some(slot) = slot {
        let account = *overlay.account(slot);
        let flags = change(account.flags, AccountFlags::CLOSED);
        overlay.set_account(slot, Account { flags, ..account });
    }
}

fn find<V: View>(overlay: &mut Overlay<'_, V>, id: AccountId) -> Option<usize> {
    overlay.find_account(Some(id).filter(|id| *id != AccountId::ZERO)?)
}

fn is_closure(leg: &Transfer) -> bool {
    leg.amount == 0
        && leg.flags.without(TransferFlags::LINKED)
            == TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT)
}

/// The slot of the leg's debit account, if it is closed and the leg takes no unreserved funds from it.
fn closed_debit<V: View>(overlay: &mut Overlay<'_, V>, leg: &Transfer) -> Option<usize> {
    let debited = if leg.flags.contains(TransferFlags::POST_PENDING_TRANSFER)
        && leg.pending_id != TransferId::ZERO
    {
        let slot = overlay.find_pending(leg.pending_id)?;
        let hold = overlay.pending(slot);
        (hold.status == PendingStatus::Pending && !is_closing(&hold.transfer))
            .then_some(hold.transfer)?
    } else {
        Some(*leg).filter(is_closure)?
    };
    find(overlay, debited.debit_account_id)
        .filter(|slot| overlay.account(*slot).flags.contains(AccountFlags::CLOSED))
}

/// A debt is no obstacle, and neither is an incoming hold, which any payer could place.
fn obstacle_to_closing<V: View>(
    overlay: &mut Overlay<'_, V>,
    leg: &Transfer,
) -> Option<BillingStatus> {
    if !is_closure(leg) || leg.code != CLOSE_CODE {
        return None;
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
