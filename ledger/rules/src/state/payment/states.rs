//! Freezes and closures. Each books a transfer of zero, so that it has its place in the account's history.

use farthing_ledger::billing::wallet::FROZEN_MARK;
use farthing_ledger::billing::{
    BillingStatus as Status, Close, Credit, Freeze, Route, Row, Shortfall,
};
use farthing_ledger::{Account, AccountFlags, AccountId};

use super::booking::{Booking, Step, decline};
use crate::state::billing::{holds, put};
use crate::state::policy::{Access, Funds, Limiting, Policy};
use crate::state::wallet::find;
use crate::state::{Overlay, View};

/// Freezing a frozen account again only changes who has frozen it.
pub(super) fn freeze<V: View>(booking: &mut Booking<'_, '_, V>, route: &Route) -> Step {
    let entry = route.transfer(0);
    let slot = find(booking.overlay, route.payee)
        .ok_or_else(|| decline(&entry, Status::AccountNotFound))?;
    if booking
        .overlay
        .account(slot)
        .flags
        .contains(AccountFlags::CLOSED)
    {
        return Err(decline(&entry, Status::AccountClosed));
    }
    booking.book(entry, of_entry(booking))?;

    let former = booking.overlay.freeze(route.payee);
    let freeze = Freeze {
        since: former.since.or(Some(booking.now)),
        by: booking.principal.to_owned(),
        ..former
    };
    store(booking.overlay, slot, &freeze, booking.now);
    Ok(())
}

pub(super) fn unfreeze<V: View>(booking: &mut Booking<'_, '_, V>, route: &Route) -> Step {
    let entry = route.transfer(0);
    let slot = find(booking.overlay, route.payer)
        .filter(|slot| booking.overlay.account(*slot).is_frozen())
        .ok_or_else(|| decline(&entry, Status::AccountNotFrozen))?;
    booking.book(entry, of_entry(booking))?;

    let former = booking.overlay.freeze(route.payer);
    assert!(former.since.is_some());
    let freeze = Freeze {
        since: None,
        earlier_ns: former.total_ns(booking.now),
        ..former
    };
    store(booking.overlay, slot, &freeze, booking.now);
    Ok(())
}

/// The closing hold closes the account until it is voided.
pub(super) fn close<V: View>(booking: &mut Booking<'_, '_, V>, route: &Route, leg: &Close) -> Step {
    if let Some(recipient) = leg.sweep_to {
        let mut policy = booking.policy(Credit::None, Shortfall::Decline);
        policy.wallet.limits = Limiting::Skip;
        booking.book(route.sweep(recipient), policy)?;
    }
    let hold = route.closing_hold();
    if let Some(status) = holds::obstacle_to_closing(booking.overlay, &hold, leg.planned_at) {
        return Err(decline(&hold, status));
    }
    let policy = Policy {
        credit_access: Access::Open,
        ..of_entry(booking)
    };
    booking.book(hold, policy).map(drop)
}

/// The terms of a transfer of zero with the closure account, which is closed.
fn of_entry<'b, V: View>(booking: &Booking<'b, '_, V>) -> Policy<'b> {
    let mut policy = booking.policy(Credit::None, Shortfall::Decline);
    (policy.debit_access, policy.credit_access) = (Access::ExceptEscrow, Access::ExceptEscrow);
    policy.funds = Funds::Unchecked;
    policy.wallet.limits = Limiting::Skip;
    policy
}

fn store<V: View>(overlay: &mut Overlay<'_, V>, slot: usize, freeze: &Freeze, now: u64) {
    let account = *overlay.account(slot);
    let reserved = match freeze.since {
        Some(_) => account.reserved | FROZEN_MARK,
        None => account.reserved & !FROZEN_MARK,
    };
    overlay.set_account(
        slot,
        Account {
            reserved,
            ..account
        },
    );
    put(overlay, Row::Freeze(account.id), freeze.to_bytes(), now);
}

impl<V: View> Overlay<'_, V> {
    pub(in crate::state) fn freeze(&mut self, account: AccountId) -> Freeze {
        let row = self.record(&Row::Freeze(account).key());
        row.and_then(|row| Freeze::from_bytes(&row.value))
            .unwrap_or_default()
    }
}
