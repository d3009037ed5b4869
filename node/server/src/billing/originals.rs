//! Finds what a capture, void or refund follows up on, by its id or by the key of its transaction.
//!
//! An unknown key is refused and not declined. Its transaction may still be in flight, and a decline would use up the follow-up's key.

use farthing_ledger::billing::{LegKind, STREAM_CODE, TransactionDetails};
use farthing_ledger::custody::TRANSIT_CODE;
use farthing_ledger::{Record, Transfer, TransferFlags, TransferId, TransferRow};
use farthing_proto::services::{DEPOSIT_CODE, PAYOUT_ACCOUNT_CODES};
use farthing_proto::v1;

use super::hashes::Secret;
use super::input::{self, invalid};
use super::{Call, Failure, Views, edges, payments};
use crate::storage::Error;

/// A stored transfer with the details of its transaction.
pub(super) struct Original {
    pub(super) row: TransferRow,
    /// Empty for a plain transfer.
    record: Record,
    /// Among the transfers of its transaction.
    pub(super) position: usize,
}

impl Original {
    pub(super) fn of(views: &Views<'_>, row: TransferRow) -> Result<Self, Error> {
        let found = views.reader.transaction_of(row.transfer.id, row.sequence)?;
        let (record, position) = found.unwrap_or_default();
        Ok(Self {
            row,
            record,
            position,
        })
    }

    /// A transfer that another one names, so that it must exist.
    pub(super) fn with_id(views: &Views<'_>, id: u128) -> Result<Self, Error> {
        let mut rows = views.reader.legs(id, 1)?;
        Self::of(views, rows.swap_remove(0))
    }

    pub(super) fn details(&self) -> TransactionDetails<'_> {
        TransactionDetails::from_bytes(&self.record.value).unwrap_or_default()
    }

    pub(super) fn kind(&self) -> LegKind {
        self.details().kind(self.position, &self.row.transfer)
    }

    pub(super) fn transaction_id(&self) -> u128 {
        self.row.transfer.id.0 - self.position as u128
    }

    pub(super) fn is_plain(&self) -> bool {
        self.record.value.is_empty()
    }

    /// Whether the caller is known to control this hold: it has sent it under today's role, or may debit any account.
    pub(super) fn is_controlled_by(&self, call: &Call) -> bool {
        let (hold, rights) = (&self.row.transfer, &call.rights);
        rights.debits_all_of(hold.ledger)
            || (!self.is_plain()
                && self.details().principal == call.principal
                && rights.is_unchanged_since(hold.timestamp)
                && rights.may_pay_payee_of(hold))
    }

    /// All transfers of its transaction, or itself if it is plain.
    pub(super) fn siblings(&self, views: &Views<'_>) -> Result<Vec<Self>, Error> {
        let count = self.details().refunds.len().max(1);
        let rows = views.reader.legs(self.transaction_id(), count)?;
        let sibling = |(position, row)| Self {
            row,
            record: self.record.clone(),
            position,
        };
        Ok(rows.into_iter().enumerate().map(sibling).collect())
    }

    /// The transfers that paid its shares.
    pub(super) fn shares(&self, views: &Views<'_>) -> Result<Vec<Transfer>, Error> {
        let count = self.details().shares(self.position).len();
        let rows = views.reader.legs(self.row.transfer.id.0 + 1, count)?;
        Ok(rows.into_iter().map(|row| row.transfer).collect())
    }
}

/// The first transfer of the transaction with this key in the caller's key space; `None` if it was declined.
pub(super) fn by_key(
    views: &mut Views<'_>,
    secret: Secret,
    key: &str,
    original_id: &str,
) -> Result<Option<Original>, Failure> {
    if !original_id.is_empty() {
        return Err(invalid(
            "original_key",
            "cannot be combined with original_id",
        ));
    }
    let key =
        input::key(key).map_err(|failure| input::renamed(failure, |_| "original_key".into()))?;
    let id = edges::id_of_key(views, secret, &views.call.key_space, key)?;
    let row = match views.reader.transfer_of_key(TransferId(id))? {
        Some(lead) => lead.row(),
        None => {
            views.has_missed = true;
            let row = edges::by_key(views, "original_key", key)?.ok_or_else(|| {
                invalid(
                    "original_key",
                    "this client has no transaction with that key; if it is in flight, wait for its result, then send this request again. \
                     Another client's transaction needs its id",
                )
            })?;
            Some(row)
        }
    };
    row.iter()
        .try_for_each(|row| edges::check_rivals(views, row))?;
    Ok(row.map(|row| Original::of(views, row)).transpose()?)
}

pub(super) fn by_id(views: &mut Views<'_>, id: &str) -> Result<Option<Original>, Failure> {
    let row = edges::original(views, id)?;
    Ok(row.map(|row| Original::of(views, row)).transpose()?)
}

/// The transfers that a leg may mean: one by id or by index, or else all of the key's transaction.
fn candidates(
    views: &mut Views<'_>,
    secret: Secret,
    leg: &v1::Leg,
) -> Result<Vec<Original>, Failure> {
    if leg.original_key.is_empty() {
        return Ok(by_id(views, &leg.original_id)?.into_iter().collect());
    }
    let mut all = match by_key(views, secret, &leg.original_key, &leg.original_id)? {
        Some(first) if first.row.transfer.flags.contains(TransferFlags::LINKED) => {
            first.siblings(views)?
        }
        Some(only) => vec![only],
        None => return Ok(Vec::new()),
    };
    match leg.original_index.map(|index| index as usize) {
        Some(index) if index < all.len() => Ok(vec![all.swap_remove(index)]),
        Some(_) => Err(invalid(
            "original_index",
            format!("expected less than {}", all.len()),
        )),
        None => Ok(all),
    }
}

/// The hold that a leg ends. If the leg names none, the state machine declines the transfer that this returns.
pub(super) fn hold(
    views: &mut Views<'_>,
    secret: Secret,
    leg: &v1::Leg,
) -> Result<Option<Original>, Failure> {
    let mut all = candidates(views, secret, leg)?;
    let is_hold = |it: &Original| it.row.transfer.flags.contains(TransferFlags::PENDING);
    if all.iter().filter(|original| is_hold(original)).count() > 1 {
        let advice = "that transaction has several holds: choose one with original_index";
        return Err(invalid("original_key", advice));
    }
    let position = all.iter().position(is_hold).unwrap_or(0);
    Ok((!all.is_empty()).then(|| all.swap_remove(position)))
}

/// The transfers of the payment that a leg refunds. If the leg names none, the state machine declines what this returns.
pub(super) fn payment(
    views: &mut Views<'_>,
    secret: Secret,
    leg: &v1::Leg,
) -> Result<Vec<Original>, Failure> {
    let mut all = candidates(views, secret, leg)?;
    let payments = match leg.original_key.is_empty() {
        true => payments::of(views, &all)?.unwrap_or_default(),
        false => payments::of_settled(views, &all)?,
    };
    let mut fitting = Vec::new();
    for mut payment in payments {
        payment.retain(|part| part.row.transfer.amount > 0 && part.kind() != LegKind::Refund);
        fitting.extend((!payment.is_empty()).then_some(payment));
    }
    if fitting.len() > 1 {
        let advice = "that transaction has several payments: choose one with original_index, or refund the whole transaction";
        return Err(invalid("original_key", advice));
    }
    all.truncate(1);
    Ok(fitting.pop().unwrap_or(all))
}

/// Divides a refund among a payment's transfers, last first. The first transfer takes any excess, and declines or reports it.
pub(super) fn spread(
    views: &Views<'_>,
    mut payment: Vec<Original>,
    mut rest: Option<u128>,
) -> Result<Vec<(Original, Option<u128>)>, Error> {
    let mut parts = Vec::new();
    while let Some(original) = payment.pop() {
        let transfer = original.row.transfer;
        if payment.is_empty() && parts.is_empty() {
            return Ok(vec![(original, rest)]);
        }
        let refundable = transfer
            .amount
            .saturating_sub(views.reader.refunded(transfer.id)?);
        let amount = match payment.is_empty() {
            true => rest.unwrap_or(refundable),
            false => refundable.min(rest.unwrap_or(u128::MAX)),
        };
        parts.extend((amount > 0).then_some((original, rest.and(Some(amount)))));
        rest = rest.map(|rest| rest - amount);
    }
    Ok(parts)
}

/// Whether this transfer pays into or out of a stream's escrow. Such money comes back only when the stream closes.
pub(super) fn is_streamed(views: &Views<'_>, transfer: &Transfer) -> Result<bool, Error> {
    if transfer.code != STREAM_CODE {
        return Ok(false);
    }
    let ids = [transfer.debit_account_id, transfer.credit_account_id];
    let mut accounts = views.reader.accounts(&ids)?.into_iter().flatten();
    Ok(accounts.any(|account| account.code == STREAM_CODE))
}

/// Whether this transfer is part of a payout. It mirrors a movement at a bank, which a refund would not undo.
pub(super) fn moved_bank_money(
    views: &mut Views<'_>,
    original: &Transfer,
) -> Result<bool, Failure> {
    if original.user_data_128 == 0 {
        return Ok(false);
    }
    for id in [original.debit_account_id, original.credit_account_id] {
        let code = views
            .account_by_id(Some(id))?
            .map_or(0, |account| account.code);
        if code == TRANSIT_CODE
            || (PAYOUT_ACCOUNT_CODES.contains(&code) && original.code != DEPOSIT_CODE)
        {
            return Ok(true);
        }
    }
    Ok(false)
}
