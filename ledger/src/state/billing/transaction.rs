//! Keyed transactions and refunds.
//!
//! The id of the first leg stands for the key: it is used up whatever the result, so the index of transfer ids finds repeats.

use super::{holds, put, record};
use crate::AMOUNT_MAX;
use crate::billing::{
    BillingStatus as Status, Leg, Options, Outcome, Refunds, Row, Transaction, TransactionDetails,
};
use crate::event::EventBody;
use crate::ids::TransferId;
use crate::result::ItemResult;
use crate::state::{Broken, Overlay, Seen, View, wallet};
use crate::transfer::{Transfer, TransferFlags};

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
    overlay.wallets.exceeded = None;
    overlay.begin_chain();
    let Some((leg, status)) = attempt(overlay, &mut transaction, options, principal, now)? else {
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
        row.extend(
            wallet::legs::decline(overlay, tried, options, status, overlay.clock.timestamp)
                .to_bytes(),
        );
    }
    put(overlay, Row::Declined(id), row, now);
    legs[usize::from(leg)].status = status;
    Ok(status)
}

/// Returns the first declined leg and its status.
fn attempt<V: View>(
    overlay: &mut Overlay<'_, V>,
    transaction: &mut Transaction<'_>,
    options: &Options,
    principal: &str,
    now: u64,
) -> Result<Option<(u8, u32)>, Broken> {
    let Transaction {
        id,
        fingerprint,
        key,
        declined,
        ref legs,
        ref mut notes,
    } = *transaction;
    if declined.is_some() {
        return Ok(declined);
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
    };
    overlay.add_event(
        now,
        EventBody::RecordWritten {
            key: Row::Transaction(id).key(),
            record: record(details.to_bytes(), now),
        },
    )?;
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
        let status =
            match refund_of.map(|original| count_refund(overlay, &mut transfer, original, now)) {
                Some(Err(status)) => status.code(),
                _ => holds::with_options(overlay, &transfer, number, options, |overlay| {
                    wallet::legs::execute(
                        overlay,
                        Leg {
                            transfer,
                            refund_of,
                        },
                        number,
                        options,
                        now,
                    )
                })?,
            };
        if status != 0 {
            return Ok(Some((number, status)));
        }
        if refund_of.is_some() {
            put(
                overlay,
                Row::Refunds(transfer.id),
                Refunds { total: None }.to_bytes(),
                now,
            );
        }
    }
    Ok(None)
}

/// Fixes the amount of a refund and adds it to the original's total.
fn count_refund<V: View>(
    overlay: &mut Overlay<'_, V>,
    refund: &mut Transfer,
    id: TransferId,
    now: u64,
) -> Result<(), Status> {
    let Some(Seen::Applied {
        transfer: original, ..
    }) = overlay.seen(id)
    else {
        return Err(Status::OriginalNotFound);
    };
    let moved_nothing = original
        .flags
        .intersects(TransferFlags::PENDING.with(TransferFlags::VOID_PENDING_TRANSFER));
    let reverses = refund.debit_account_id == original.credit_account_id
        && refund.credit_account_id == original.debit_account_id
        && TransferFlags::LINKED.contains(refund.flags);
    if moved_nothing || !reverses {
        return Err(Status::NotRefundable);
    }
    let refunded = match overlay.record(&Row::Refunds(id).key()) {
        Some(row) => Refunds::from_bytes(&row.value)
            .and_then(|it| it.total)
            .ok_or(Status::NotRefundable)?,
        None => 0,
    };
    let rest = original.amount.saturating_sub(refunded);
    if refund.amount == AMOUNT_MAX && rest > 0 {
        refund.amount = rest;
    }
    if refund.amount > rest {
        return Err(Status::ExceedsRefundable);
    }
    let refunded = if crate::planted("refund-total-overwritten") {
        0
    } else {
        refunded
    };
    put(
        overlay,
        Row::Refunds(id),
        Refunds {
            total: Some(refunded + refund.amount),
        }
        .to_bytes(),
        now,
    );
    Ok(())
}
