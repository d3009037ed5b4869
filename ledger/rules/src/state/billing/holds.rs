//! Closing holds, and who controls a hold.

use farthing_ledger::billing::wallet::SERVICE_CODES_FROM;
use farthing_ledger::billing::{
    BillingStatus, CLOSE_CODE, HoldControl, OPTIONS_FEATURE_LEVEL, PAYMENTS_FEATURE_LEVEL, Row,
    is_closing,
};
use farthing_ledger::{AccountFlags, Transfer, TransferFlags, TransferId};

use super::put;
use crate::state::wallet::find;
use crate::state::{Overlay, View};

pub(in crate::state) fn is_enabled<V: View>(overlay: &mut Overlay<'_, V>) -> bool {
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

/// Records who placed the closing holds after sequence `after`, and a client's plain holds on wallets. A transaction has its sender.
pub(in crate::state) fn record_placers<V: View>(
    overlay: &mut Overlay<'_, V>,
    after: u64,
    principal: &str,
    is_billing: bool,
) {
    let is_plain_client = !is_billing && principal.starts_with("client/");
    let holds: Vec<Transfer> = overlay
        .holds_after(after)
        .filter(|hold| is_plain_client || is_closing(hold))
        .collect();
    if holds.is_empty() || !is_enabled(overlay) {
        return;
    }
    let control = HoldControl {
        placed_by: Some(principal),
    };
    for hold in holds {
        if is_closing(&hold) || is_wallet_hold(overlay, &hold) {
            put(
                overlay,
                Row::HoldControl(hold.id),
                control.to_bytes(),
                hold.timestamp,
            );
        }
    }
}

/// The holds of services have their own rules.
fn is_wallet_hold<V: View>(overlay: &mut Overlay<'_, V>, hold: &Transfer) -> bool {
    let [payer, payee] = [hold.debit_account_id, hold.credit_account_id].map(|id| {
        find(overlay, id)
            .map(|slot| *overlay.account(slot))
            .unwrap_or_default()
    });
    payer
        .flags
        .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS)
        && payee.code < SERVICE_CODES_FROM
        && overlay.has_level(PAYMENTS_FEATURE_LEVEL)
}

/// Records that the payee controls a new hold.
pub(in crate::state) fn give_to_payee<V: View>(
    overlay: &mut Overlay<'_, V>,
    hold: TransferId,
    now: u64,
) {
    let control = HoldControl { placed_by: None };
    put(overlay, Row::HoldControl(hold), control.to_bytes(), now);
}

pub(in crate::state) fn is_closure(leg: &Transfer) -> bool {
    leg.amount == 0
        && leg.flags.without(TransferFlags::LINKED)
            == TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT)
}

/// A debt is no obstacle, and neither is an incoming hold, which any payer could place.
pub(in crate::state) fn obstacle_to_closing<V: View>(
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
