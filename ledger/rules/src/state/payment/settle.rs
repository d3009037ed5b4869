//! The three ways to end a hold.

use farthing_ledger::billing::{Capture, Credit, Route, Settle, Shortfall, is_closing};
use farthing_ledger::{
    CreateTransferStatus as Status, PendingStatus, Transfer, TransferFlags, TransferId,
};

use super::booking::{Booking, Step, decline};
use super::pay::pay_shares;
use crate::state::create_transfer::post_amount;
use crate::state::movement_rules::check_access;
use crate::state::policy::{Access, Funds, Policy};
use crate::state::resolve_pending::{check_terms, end_hold, find_accounts, find_hold, inherit};
use crate::state::wallet::{debit, holds};
use crate::state::{View, custody};

/// Bills delivered work as one transfer: first from the hold, then from free funds.
///
/// The hold was only an estimate. Whether it was too low, too high or has expired changes neither the bill nor the shares.
pub(super) fn settle<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    leg: &Settle,
) -> Step {
    let asked = booking.number(route.post(leg.hold, leg.cost));
    let mut policy = booking.policy(leg.credit, leg.shortfall);
    // The hold came first, so no later freeze or closure lets the payer escape.
    policy.debit_access = Access::ExceptServices;
    let (overlay, now) = (&mut *booking.overlay, booking.now);
    let declined = |status: Status| decline(&asked, status);

    if overlay.seen(asked.id).is_some() || asked.id == TransferId::MAX {
        return Err(declined(Status::IdAlreadyFailed));
    }
    let (hold_slot, hold) = find_hold(overlay, leg.hold).map_err(declined)?;
    check_terms(&asked, &hold.transfer).map_err(declined)?;
    let (payer, payee) = find_accounts(overlay, &hold.transfer)?;
    if is_closing(&hold.transfer)
        || custody::is_protected(overlay, &hold.transfer, [payer, payee], &policy)
    {
        return Err(declined(Status::PendingTransferNotPending));
    }
    let is_open = hold.status == PendingStatus::Pending;
    if hold.status == PendingStatus::Posted || holds::is_settled_late(overlay, leg.hold) {
        return Err(declined(Status::PendingTransferAlreadyPosted));
    }
    if hold.status == PendingStatus::Voided && leg.shortfall != Shortfall::Incurred {
        return Err(declined(Status::PendingTransferAlreadyVoided));
    }
    check_access(overlay.account(payer), overlay.account(payee), &policy).map_err(declined)?;
    let posted_before = overlay.account(payer).debits_posted;

    // The hold pays what it covers. One that is due but not yet expired still has its funds.
    let from_hold = Transfer {
        amount: if is_open {
            leg.cost.min(hold.transfer.amount)
        } else {
            0
        },
        ..inherit(&asked, &hold.transfer)
    };
    if is_open {
        end_hold(overlay, &hold, hold_slot, &from_hold, &policy, now)?;
    } else {
        holds::settle_late(overlay, leg.hold, asked.id, now);
    }

    // Free funds pay the rest, as far as they and the limits reach.
    let mut rest = Transfer {
        amount: leg.cost - from_hold.amount,
        flags: asked.flags.without(TransferFlags::POST_PENDING_TRANSFER),
        pending_id: TransferId::ZERO,
        ..from_hold
    };
    if rest.amount > 0 || !is_open {
        // It may spend the funds of a hold that an earlier leg has voided.
        booking.voided.take_if(|voided| voided.slot == payer);
        let carry = holds::Carry::of_settlement(overlay, payer, leg.hold, asked.id);
        let mut policy = Policy {
            settles: (!is_open).then_some(leg.hold),
            carry: Some(&carry),
            ..policy
        };
        policy.funds = match overlay.account(payer).is_frozen() && !leg.despite_freeze {
            true => Funds::Frozen,
            false => policy.funds.of_debit(overlay, &rest, [payer, payee]),
        };
        (rest.amount, _) = debit::admit(overlay, &rest, [payer, payee], &policy, now, now)
            .map_err(|result| decline(&asked, result))?;
        post_amount(overlay, &policy, [payer, payee], rest.amount)?;
    }

    let collected = from_hold.amount + rest.amount;
    assert!(collected <= leg.cost);
    assert!(collected == leg.cost || policy.wallet.up_to);
    assert_eq!(
        overlay.account(payer).debits_posted,
        posted_before + collected
    );
    assert_ne!(overlay.pending(hold_slot).status, PendingStatus::Pending);
    // A hold ends once, so only the settlement of an open one posts it.
    let settlement = Transfer {
        amount: collected,
        timestamp: now,
        ..if is_open { from_hold } else { rest }
    };
    overlay.add_transfer(settlement, payer, payee)?;
    pay_shares(booking, route, &leg.shares, collected, leg.shortfall)
}

/// Charges part of an open hold. The hold came first, so no later freeze or closure lets the payer escape.
pub(super) fn capture<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    leg: &Capture,
) -> Step {
    let mut policy = booking.policy(leg.credit, Shortfall::Decline);
    policy.debit_access = Access::ExceptServices;
    let post = route.post(leg.hold, leg.amount);
    booking.book(post, policy)?;
    // The largest amount stands for the whole hold.
    let (_, hold) =
        find_hold(booking.overlay, leg.hold).map_err(|status| decline(&post, status))?;
    let collected = leg.amount.min(hold.transfer.amount);
    pay_shares(booking, route, &leg.shares, collected, Shortfall::Decline)
}

pub(super) fn void<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    hold: TransferId,
) -> Step {
    let policy = booking.policy(Credit::None, Shortfall::Decline);
    booking.book(route.void(hold), policy).map(drop)
}
