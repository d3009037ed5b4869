//! Finds what a capture, void or refund follows up on, by the key of its transaction.
//!
//! An unknown key is refused and not declined. Its transaction may still be in flight, and a decline would use up the follow-up's key.

use std::borrow::Cow;

use farthing_ledger::{Transfer, TransferFlags, TransferId, TransferRow};
use farthing_proto::convert::amount::format_amount;
use farthing_proto::convert::id::format_id;
use farthing_proto::v1::{self, LegKind};

use super::hashes::Secret;
use super::input::{self, invalid};
use super::payments::{self, Payment};
use super::{Failure, Views};

/// The id of the caller's transaction with this key, and its first transfer unless it was declined.
pub(super) fn by_key(
    views: &mut Views<'_>,
    secret: Secret,
    key: &str,
    original_id: &str,
) -> Result<(u128, Option<TransferRow>), Failure> {
    if !original_id.is_empty() {
        return Err(invalid(
            "original_key",
            "cannot be combined with original_id",
        ));
    }
    let key =
        input::key(key).map_err(|failure| input::renamed(failure, |_| "original_key".into()))?;
    let id = secret.transaction_id(&views.call.principal, key);
    let Some(lead) = views.reader.transfer(TransferId(id))? else {
        views.has_missed = true;
        if let Some(row) = super::edges::by_key(views, "original_key", key)? {
            return Ok((row.transfer.id.0, Some(row)));
        }
        return Err(invalid(
            "original_key",
            "this client has no transaction with that key; if it is in flight, wait for its result, then send this request again. \
             Another client's transaction needs its id",
        ));
    };
    Ok((id, lead.row()))
}

/// The leg with its original's id in place of a key. The refund of a settlement with several transfers also has further legs.
pub(super) fn with_id<'a>(
    views: &mut Views<'_>,
    secret: Secret,
    leg: &'a v1::Leg,
) -> Result<(Cow<'a, v1::Leg>, Vec<v1::Leg>), Failure> {
    if leg.original_key.is_empty() {
        return match leg.original_index {
            Some(_) => Err(invalid("original_index", "needs original_key")),
            None => Ok((Cow::Borrowed(leg), Vec::new())),
        };
    }
    if matches!(leg.kind(), LegKind::Transfer | LegKind::Hold) {
        return Err(invalid(
            "original_key",
            "is only for a capture, void or refund",
        ));
    }
    let (id, first) = by_key(views, secret, &leg.original_key, &leg.original_id)?;
    let payment = first
        .map(|first| choose(views, &first, leg))
        .transpose()?
        .unwrap_or_default();
    let mut legs = spread(views, leg, &payment)?.into_iter();
    let first = legs.next().unwrap_or_else(|| v1::Leg {
        original_id: format_id(id),
        ..leg.clone()
    });
    Ok((Cow::Owned(first), legs.collect()))
}

/// The only hold or payment that fits the leg. If none does, the state machine declines the transfer that this returns.
fn choose(views: &mut Views<'_>, first: &TransferRow, leg: &v1::Leg) -> Result<Payment, Failure> {
    let mut transfers = match first.transfer.flags.contains(TransferFlags::LINKED) {
        true => payments::siblings(views, first)?.unwrap_or_default(),
        false => vec![first.transfer],
    };
    if let Some(index) = leg.original_index {
        let chosen = transfers.get(index as usize).ok_or_else(|| {
            invalid(
                "original_index",
                format!("expected less than {}", transfers.len()),
            )
        })?;
        transfers = vec![*chosen];
    }
    let mut fitting = Vec::new();
    let advice = if leg.kind() == LegKind::Refund {
        for mut payment in payments::of_settled(views, &transfers)? {
            payment.retain(|transfer| transfer.amount > 0);
            if let Some(first) = payment.first()
                && !views.reader.is_refund(first.id)?
            {
                fitting.push(payment);
            }
        }
        "that transaction has several payments: choose one with original_index, or refund the whole transaction"
    } else {
        let holds = transfers
            .iter()
            .filter(|transfer| transfer.flags.contains(TransferFlags::PENDING));
        fitting.extend(holds.map(|hold| vec![*hold]));
        "that transaction has several holds: choose one with original_index"
    };
    if fitting.len() > 1 {
        return Err(invalid("original_key", advice));
    }
    transfers.truncate(1);
    Ok(fitting.pop().unwrap_or(transfers))
}

/// Divides a refund among a payment's transfers, last first. The first transfer takes any excess, and declines or reports it.
fn spread(
    views: &mut Views<'_>,
    leg: &v1::Leg,
    payment: &[Transfer],
) -> Result<Vec<v1::Leg>, Failure> {
    let Some((first, later)) = payment.split_first() else {
        return Ok(Vec::new());
    };
    let scale = views.scale(first.ledger)?;
    let mut rest = leg
        .amount
        .as_deref()
        .map(|text| input::amount("amount", text, Some(scale)))
        .transpose()?;
    let part = |original: &Transfer, amount: Option<u128>| v1::Leg {
        original_id: format_id(original.id.0),
        amount: amount.map(|amount| format_amount(amount, scale)),
        ..leg.clone()
    };
    let refundable = |original: &Transfer| {
        views
            .reader
            .refunded(original.id)
            .map(|refunded| original.amount.saturating_sub(refunded))
    };
    let mut legs = Vec::new();
    for original in later.iter().rev() {
        let amount = refundable(original)?.min(rest.unwrap_or(u128::MAX));
        legs.extend((amount > 0).then(|| part(original, rest.and(Some(amount)))));
        rest = rest.map(|rest| rest - amount);
    }
    if legs.is_empty() || rest.map_or_else(|| refundable(first), Ok)? > 0 {
        legs.push(part(first, rest));
    }
    Ok(legs)
}
