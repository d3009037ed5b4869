//! The legs that grant credit and take it back.

use farthing_ledger::billing::wallet::{Notice, Sweep};
use farthing_ledger::billing::{Credit, Grant, Route, Shortfall};

use super::booking::{Booking, Step};
use crate::state::View;
use crate::state::wallet::{grants, payees, suspense};

pub(super) fn grant<V: View>(booking: &mut Booking<'_, '_, V>, route: &Route, leg: &Grant) -> Step {
    let policy = booking.policy(Credit::None, Shortfall::Decline);
    let (transfer, terms) = (leg.transfer(route), leg.terms());
    if let Some(account) = leg.suspense
        && let Some(diverted) = suspense::divert(
            booking.overlay,
            &transfer,
            Some(&terms),
            account,
            booking.now + 1,
        )
    {
        return booking.book(diverted, policy).map(drop);
    }
    let transfer = booking.number(transfer);
    booking.book_with(&transfer, policy, |overlay, policy, now| {
        grants::grant(overlay, &transfer, policy, terms, leg.starts_at, now)
    })?;
    payees::store(booking.overlay, transfer.id.0, &leg.payees, booking.now);
    Ok(())
}

pub(super) fn revoke<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    grant: u128,
) -> Step {
    let policy = booking.policy(Credit::None, Shortfall::Decline);
    let transfer = booking.number(route.transfer(0));
    let result = booking.book_with(&transfer, policy, |overlay, policy, now| {
        grants::revoke(overlay, &transfer, policy, grant, now)
    });
    result.map(drop)
}

pub(super) fn expire<V: View>(
    booking: &mut Booking<'_, '_, V>,
    route: &Route,
    sweep: Sweep,
) -> Step {
    let policy = booking.policy(Credit::None, Shortfall::Decline);
    let transfer = booking.number(route.transfer(0));
    let part = grants::lapse(booking.overlay, sweep)
        .unwrap_or_default()
        .part;
    let result = booking.book_with(&transfer, policy, |overlay, policy, now| {
        grants::book_return(overlay, &transfer, policy, part, Notice::Expired, now)
    });
    result.map(drop)
}
