//! Refunds.

use farthing_ledger::billing::{Credit, PaidShare, Refund, Route, Shortfall, proportion};
use farthing_ledger::{AMOUNT_MAX, Transfer, TransferId};

use super::booking::{Booking, Step, decline};
use crate::state::View;
use crate::state::policy::{Access, Funds, LegResult, Limiting, Policy};
use crate::state::wallet::refunds::{self, Refundable};

/// Takes the shares back first, so that the payee has that money when it pays.
pub(super) fn refund<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    leg: &Refund,
) -> Step {
    let is_incurred = leg.shortfall == Shortfall::Incurred;
    let mut asked = route.transfer(leg.amount.unwrap_or(AMOUNT_MAX));
    let before =
        Refundable::of(booking.overlay, leg.original).map_err(|status| decline(&asked, status))?;
    // The total gets the tick of the first transfer, which pruning compares it with.
    let now = booking.now + 1;
    let excess = refunds::count(
        booking.overlay,
        &mut asked,
        leg.original,
        None,
        is_incurred,
        now,
    )
    .map_err(|status| decline(&asked, status))?;
    assert!(asked.amount <= before.rest);

    for share in &leg.shares {
        take_back(booking, route, leg, share, &before, asked.amount)?;
    }

    let mut policy = booking.policy(Credit::None, leg.shortfall);
    if is_incurred || leg.skips_limits {
        policy.wallet.limits = Limiting::Skip;
    }
    let result = book(booking, asked, policy, leg.original, excess)?;

    // What has expired of sold credit comes from the account that received it.
    let Some(remainder) = leg.remainder else {
        return Ok(());
    };
    let mut reclaimed = route.between(remainder, route.payee).transfer(0);
    let (reclaim, now) = (result.reclaim.as_deref(), booking.now + 1);
    refunds::count(
        booking.overlay,
        &mut reclaimed,
        leg.original,
        reclaim,
        is_incurred,
        now,
    )
    .map_err(|status| decline(&reclaimed, status))?;
    if !is_incurred {
        policy = booking.policy(Credit::None, Shortfall::Decline);
    }
    book(booking, reclaimed, policy, leg.original, 0).map(drop)
}

/// Lowers a share to its proportion of what remains of the payment, rounded down.
///
/// That depends only on the total refunded, so the parts of a refund add up to the whole exactly.
fn take_back<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    leg: &Refund,
    share: &PaidShare,
    payment: &Refundable,
    refunded: u128,
) -> Step {
    let mut transfer = route.between(share.recipient, route.payer).transfer(0);
    let paid = Refundable::of(booking.overlay, share.transfer)
        .map_err(|status| decline(&transfer, status))?;
    let kept = |rest: u128| proportion(paid.original.amount, rest, payment.original.amount);
    // The recipient may have refunded some of it by itself.
    transfer.amount = (kept(payment.rest) - kept(payment.rest - refunded))
        .min(paid.rest)
        .min(refunded.saturating_add(1));
    let now = booking.now + 1;
    refunds::count(
        booking.overlay,
        &mut transfer,
        share.transfer,
        None,
        false,
        now,
    )
    .map_err(|status| decline(&transfer, status))?;

    let mut policy = booking.policy(Credit::None, leg.shortfall);
    policy.wallet.limits = Limiting::Skip;
    if transfer.amount == 0 {
        (policy.debit_access, policy.funds) = (Access::ExceptServices, Funds::Unchecked);
    }
    book(booking, transfer, policy, share.transfer, 0).map(drop)
}

fn book<V: View>(
    booking: &mut Booking<'_, '_, V>,
    transfer: Transfer,
    policy: Policy<'_>,
    original: TransferId,
    excess: u128,
) -> Step<LegResult> {
    let transfer = booking.number(transfer);
    let result = booking.book_with(&transfer, policy, |overlay, policy, now| {
        refunds::refund(overlay, &transfer, policy, original, now)
    })?;
    refunds::mark(booking.overlay, transfer.id, excess, booking.now);
    Ok(result)
}
