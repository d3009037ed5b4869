//! Payments, holds and shares.

use farthing_ledger::billing::{Credit, Hold, Pay, Route, Share, Shortfall};

use super::booking::{Booking, Step};
use crate::state::View;
use crate::state::billing::holds::give_to_payee;
use crate::state::create_transfer::create_transfer;
use crate::state::policy::{Access, Funds, Limiting};
use crate::state::wallet::suspense;

/// Takes what it can from the payer, and the rest from each fallback in turn.
pub(super) fn pay<V: View>(booking: &mut Booking<'_, '_, V>, route: &Route, leg: &Pay) -> Step {
    let (mut payer, mut rest) = (route.payer, leg.amount);
    for fallback in &leg.fallbacks {
        let mut policy = booking.policy(leg.credit, Shortfall::Collect);
        policy.wallet.has_fallback = true;
        rest = booking.book(route.between(payer, route.payee).transfer(rest), policy)?;
        payer = *fallback;
    }

    let mut transfer = route.between(payer, route.payee).transfer(rest);
    if let Some(account) = leg.suspense {
        transfer = suspense::divert(booking.overlay, &transfer, None, account, booking.now)
            .unwrap_or(transfer);
    }
    let shortfall = booking.book(transfer, booking.policy(leg.credit, leg.shortfall))?;
    assert!(shortfall <= leg.amount);
    pay_shares(
        booking,
        route,
        &leg.shares,
        leg.amount - shortfall,
        leg.shortfall,
    )
}

pub(super) fn hold<V: View>(booking: &mut Booking<'_, '_, V>, route: &Route, leg: &Hold) -> Step {
    let shortfall = match leg.collects {
        true => Shortfall::Collect,
        false => Shortfall::Decline,
    };
    let mut policy = booking.policy(leg.credit, shortfall);
    policy.wallet.cash_only = leg.credit == Credit::None;
    let hold = booking.number(leg.transfer(route));
    booking.book_with(&hold, policy, |overlay, policy, now| {
        create_transfer(overlay, &hold, policy, now)
    })?;
    if leg.payee_controls {
        give_to_payee(booking.overlay, hold.id, booking.now);
    }
    Ok(())
}

/// Passes on parts of what the payee has just collected.
///
/// That money was never the payee's to keep, so its debts, limits and freeze do not hold it back.
pub(super) fn pay_shares<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    shares: &[Share],
    collected: u128,
    shortfall: Shortfall,
) -> Step {
    let mut kept = collected;
    for share in shares {
        let mut policy = booking.policy(Credit::None, Shortfall::Decline);
        policy.debit_access = Access::ExceptServices;
        policy.funds = Funds::Unchecked;
        policy.wallet.limits = Limiting::Skip;
        if shortfall == Shortfall::Incurred {
            policy.credit_access = Access::ExceptServices;
        }
        let amount = share.of(collected).min(kept);
        kept -= amount;
        let transfer = route.between(route.payee, share.recipient).transfer(amount);
        let unpaid = booking.book(transfer, policy)?;
        assert_eq!(unpaid, 0);
    }
    Ok(())
}
