//! Keyed transactions, with one function for each [`Intent`].
//!
//! The id of the first transfer stands for the key. A decline uses it up, so the index of transfer ids finds every repeat.

mod booking;
mod credit;
pub(super) mod edge;
mod pay;
mod refund;
mod settle;
mod states;

use self::booking::{Booking, Declined, Step, Stop};
use super::billing::{declines, record};
use super::policy::LegResult;
use super::wallet::holds::Carry;
use super::{Broken, Overlay, View, wallet};
use farthing_ledger::archive::ORIGINAL_ARCHIVED;
use farthing_ledger::billing::{
    ACCOUNT_UNUSABLE, BillingStatus as Status, DeclinedPayment, Intent, Leg, Refund, Row,
    Transaction, TransactionDetails, dated,
};
use farthing_ledger::{CreateTransferStatus, EventBody, ItemResult, Transfer, TransferId};

/// Returns the transaction's status. `results` has an item for each transfer, and that at a failed leg's number gets its status.
pub(super) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    transaction: Transaction<'_>,
    principal: &str,
    now: u64,
    results: &mut [ItemResult],
) -> Result<u32, Broken> {
    let Leg { route, intent } = &transaction.legs[0];
    if let Intent::Expire(sweep) = *intent {
        return wallet::grants::sweep(overlay, route.payer, sweep, now, |overlay, _| {
            decide(overlay, transaction, principal, now, results)
        });
    }
    decide(overlay, transaction, principal, now, results)
}

fn decide<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut transaction: Transaction<'_>,
    principal: &str,
    now: u64,
    results: &mut [ItemResult],
) -> Result<u32, Broken> {
    let id = TransferId(transaction.id);
    if overlay.seen(id).is_some() {
        return Ok(Status::Repeated.code());
    }
    let mut originals = transaction.legs.iter().filter_map(Leg::original);
    if matches!(transaction.declined, Some((_, ORIGINAL_ARCHIVED)))
        || originals.any(|original| overlay.is_archived(original))
    {
        return Ok(ORIGINAL_ARCHIVED);
    }
    let description = transaction.notes.description;
    overlay.begin_chain();
    let Err((number, declined)) = book(overlay, &mut transaction, principal, None, now)? else {
        overlay.keep_chain();
        return Ok(Status::Ok.code());
    };
    let Declined { transfer, result } = *declined;
    let status = result.status;
    let cause = declines::cause(overlay, &transfer, &result);
    overlay.undo_chain();
    results[usize::from(number)].status = status;
    if declines::names_unusable_account(status, cause) {
        return Ok(ACCOUNT_UNUSABLE);
    }

    overlay.refuse(id)?;
    let tried = &transaction.legs[..=usize::from(number)];
    let is_further = |leg: &Leg| {
        matches!(
            leg.intent,
            Intent::Refund(Refund {
                is_further: true,
                ..
            })
        )
    };
    let outcome = declines::Outcome {
        id: id.0,
        fingerprint: transaction.fingerprint,
        leg: number,
        added_legs: tried.iter().map(|leg| u8::from(is_further(leg))).sum(),
        payer: transfer.debit_account_id,
        cause,
    };
    // Such a key could end its holds after it has expired, so its decline is kept for ever. Nobody can guess the late id.
    if dated::id_second(id.0).is_some()
        && (status == CreateTransferStatus::PendingTransferNotFound.code()
            || transaction.legs.iter().all(Leg::ends_hold))
    {
        let id = dated::late_id(id.0);
        overlay.refuse(TransferId(id))?;
        let late = declines::Outcome { id, ..outcome };
        declines::store(overlay, &late, &result, now);
    }
    declines::store(overlay, &outcome, &result, now);
    if !matches!(tried[0].intent, Intent::Expire(_)) {
        let listed = DeclinedPayment {
            principal,
            key: transaction.key,
            spender: transaction.spenders.first().copied().unwrap_or_default(),
            description,
            ..declines::entry(id.0, status, &transfer)
        };
        declines::list(overlay, listed, tried[0].route.payer, now);
    }
    Ok(status)
}

/// The rest of the last hold that a transaction has voided, or the first leg that is declined.
type Booked = Result<Option<Box<Carry>>, (u8, Box<Declined>)>;

/// Books the details and every leg.
fn book<V: View>(
    overlay: &mut Overlay<'_, V>,
    transaction: &mut Transaction<'_>,
    principal: &str,
    cover: Option<edge::Cover<'_>>,
    now: u64,
) -> Result<Booked, Broken> {
    if let Some((number, status)) = transaction.declined {
        let mut first: Option<Transfer> = None;
        transaction.legs[usize::from(number)].plan(|planned| {
            first.get_or_insert(planned.transfer);
        });
        let result = LegResult {
            status,
            ..LegResult::default()
        };
        let transfer = first.unwrap_or_default();
        return Ok(Err((number, Box::new(Declined { transfer, result }))));
    }
    transaction.usage.bound(now);
    let mut details = TransactionDetails {
        usage: transaction.usage.clone(),
        fingerprint: transaction.fingerprint,
        principal,
        key: transaction.key,
        notes: std::mem::take(&mut transaction.notes),
        ..TransactionDetails::default()
    };
    transaction.plan(|planned| {
        details.refunds.push(planned.refund_of.map(|id| id.0));
        details.kinds.push(planned.kind);
    });
    let event = EventBody::RecordWritten {
        key: Row::Transaction(transaction.id).key(),
        record: record(details.to_bytes(), now),
    };
    overlay.add_event(now, event)?;

    let mut booking = Booking::new(overlay, transaction, details.kinds.len(), principal, now);
    if let Some((voided, reserved)) = cover {
        (booking.voided, booking.reserved) = (Some(Box::new(voided.clone())), Some(reserved));
    }
    for (number, leg) in (0..).zip(&transaction.legs) {
        match book_leg(&mut booking, leg) {
            Ok(()) => {}
            Err(Stop::Declined(declined)) => return Ok(Err((number, declined))),
            Err(Stop::Broken(broken)) => return Err(broken),
        }
    }
    assert!(booking.is_complete(), "the legs book what they planned");
    Ok(Ok(booking.voided))
}

fn book_leg<V: View>(booking: &mut Booking<'_, '_, V>, Leg { route, intent }: &Leg) -> Step {
    match intent {
        Intent::Pay(leg) => pay::pay(booking, route, leg),
        Intent::Hold(leg) => pay::hold(booking, route, leg),
        Intent::Settle(leg) => settle::settle(booking, route, leg),
        Intent::Capture(leg) => settle::capture(booking, route, leg),
        Intent::Void(hold) => settle::void(booking, route, *hold),
        Intent::Refund(leg) => refund::refund(booking, route, leg),
        Intent::Grant(leg) => credit::grant(booking, route, leg),
        Intent::Revoke(grant) => credit::revoke(booking, route, *grant),
        Intent::Expire(sweep) => credit::expire(booking, route, *sweep),
        Intent::Freeze => states::freeze(booking, route),
        Intent::Unfreeze => states::unfreeze(booking, route),
        Intent::Close(leg) => states::close(booking, route, leg),
    }
}
