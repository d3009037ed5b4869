//! Keyed transactions.
//!
//! The id of the first leg stands for the key: it is used up whatever the result, so the index of transfer ids finds repeats.

use farthing_ledger::archive::ORIGINAL_ARCHIVED;
use farthing_ledger::billing::legacy::{Leg, Options, Transaction};
use farthing_ledger::billing::wallet::{Decline, Exceeded};
use farthing_ledger::billing::{
    BillingStatus as Status, DeclinedPayment, Outcome, Row, TransactionDetails,
};
use farthing_ledger::{AccountId, EventBody, ItemResult, TransferFlags, TransferId};

use super::leg::Legs;
use crate::state::billing::{declines, holds, put, record};
use crate::state::policy::LegResult;
use crate::state::{Broken, Overlay, View, wallet};

pub(super) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    mut transaction: Transaction<'_>,
    options: &Options,
    principal: &str,
    now: u64,
    legs: &mut [ItemResult],
) -> Result<u32, Broken> {
    let Transaction {
        id, fingerprint, ..
    } = transaction;
    if overlay.seen(TransferId(id)).is_some() {
        return Ok(Status::Repeated.code());
    }
    if follows_archived(overlay, &transaction) {
        return Ok(ORIGINAL_ARCHIVED);
    }
    let description = transaction.notes.description;
    overlay.begin_chain();
    let Some((
        leg,
        LegResult {
            status, exceeded, ..
        },
    )) = attempt(overlay, &mut transaction, options, principal, now)?
    else {
        overlay.keep_chain();
        return Ok(Status::Ok.code());
    };
    overlay.undo_chain();
    if overlay.seen(TransferId(id)).is_none() {
        overlay.refuse(TransferId(id))?;
    }
    let mut row = Outcome {
        fingerprint,
        status,
        leg,
    }
    .to_bytes();
    if holds::is_enabled(overlay) {
        let tried = &transaction.legs[..=usize::from(leg)];
        row.extend(decline(overlay, tried, options, exceeded).to_bytes());
    }
    put(overlay, Row::Declined(id), row, now);
    if options.sweep.is_none() {
        let listed = DeclinedPayment {
            principal,
            key: transaction.key,
            spender: &options.spender,
            description,
            ..declines::entry(id, status, &transaction.legs[usize::from(leg)].transfer)
        };
        declines::list(
            overlay,
            listed,
            transaction.legs[0].transfer.debit_account_id,
            now,
        );
    }
    legs[usize::from(leg)].status = status;
    Ok(status)
}

/// Whether a leg captures, voids or refunds an archived transfer. That is no decline, so the key stays unused.
fn follows_archived<V: View>(overlay: &Overlay<'_, V>, transaction: &Transaction<'_>) -> bool {
    let is_archived =
        |leg: &Leg| overlay.is_archived(leg.refund_of.unwrap_or(leg.transfer.pending_id));
    matches!(transaction.declined, Some((_, ORIGINAL_ARCHIVED)))
        || transaction.legs.iter().any(is_archived)
}

/// Returns the first declined leg and its result.
fn attempt<V: View>(
    overlay: &mut Overlay<'_, V>,
    transaction: &mut Transaction<'_>,
    options: &Options,
    principal: &str,
    now: u64,
) -> Result<Option<(u8, LegResult)>, Broken> {
    let Transaction {
        id,
        fingerprint,
        key,
        declined,
        ref legs,
        ref mut notes,
    } = *transaction;
    if let Some((leg, status)) = declined {
        return Ok(Some((
            leg,
            LegResult {
                status,
                ..LegResult::default()
            },
        )));
    }
    let refunds = legs
        .iter()
        .map(|leg| leg.refund_of.map(|id| id.0))
        .collect();
    let details = TransactionDetails {
        fingerprint,
        principal,
        key,
        refunds,
        notes: std::mem::take(notes),
        ..TransactionDetails::default()
    };
    overlay.add_event(
        now,
        EventBody::RecordWritten {
            key: Row::Transaction(id).key(),
            record: record(details.to_bytes(), now),
        },
    )?;
    let mut booking = Legs::new(options, principal);
    for (
        number,
        &Leg {
            mut transfer,
            refund_of,
        },
    ) in (0_u8..).zip(legs)
    {
        let now = now + 1 + u64::from(number);
        transfer.id = TransferId(id + u128::from(number));
        transfer.flags = match usize::from(number) + 1 < legs.len() {
            true => transfer.flags.with(TransferFlags::LINKED),
            false => transfer.flags.without(TransferFlags::LINKED),
        };
        let result = booking.book(
            overlay,
            Leg {
                transfer,
                refund_of,
            },
            number,
            now,
        )?;
        if !result.is_booked() {
            return Ok(Some((number, result)));
        }
    }
    Ok(None)
}

/// What to store with a decline, once its transaction is undone. `legs` ends with the declined one.
fn decline<V: View>(
    overlay: &mut Overlay<'_, V>,
    legs: &[Leg],
    options: &Options,
    exceeded: Option<Box<Exceeded>>,
) -> Decline {
    let account = legs
        .last()
        .map_or(AccountId::ZERO, |leg| leg.transfer.debit_account_id);
    let is_added = |(number, leg): (u8, &Leg)| {
        let previous = legs[..usize::from(number)].last();
        let is_supplement = (options.incurred >> number) & 1 == 1
            && leg.refund_of.is_none()
            && previous.is_none_or(|post| post.transfer.pending_id != leg.transfer.pending_id);
        let overruns = if leg.transfer.flags.resolves_pending() || is_supplement {
            0
        } else {
            options.settles
        };
        u8::from(((options.takes_rest | overruns) >> number) & 1 == 1)
    };
    let exceeded =
        exceeded.and_then(|exceeded| wallet::limits::after_decline(overlay, account, *exceeded));
    Decline {
        account: account.0,
        sequence: overlay.clock.sequence,
        added_legs: (0..).zip(legs).map(is_added).sum(),
        exceeded,
        cause: None,
    }
}
