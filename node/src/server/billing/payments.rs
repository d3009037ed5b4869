//! What a transaction or hold has paid. A settlement is one payment, however many transfers its estimate caused.

use farthing_ledger::billing::TransactionDetails;
use farthing_ledger::{Pending, PendingStatus, Transfer, TransferFlags, TransferId, TransferRow};

use super::input::invalid;
use super::{Failure, Views};
use crate::storage::Error;

/// Its transfers, in order.
pub(super) type Payment = Vec<Transfer>;

/// All transfers of the keyed transaction that has this one; `None` for a plain transfer.
pub(super) fn siblings(
    views: &Views<'_>,
    named: &TransferRow,
) -> Result<Option<Vec<Transfer>>, Error> {
    let Some((row, position)) = views
        .reader
        .transaction_of(named.transfer.id, named.sequence)?
    else {
        return Ok(None);
    };
    let count =
        TransactionDetails::from_bytes(&row.value).map_or(0, |details| details.refunds.len());
    let rows = views
        .reader
        .legs(named.transfer.id.0 - position as u128, count)?;
    Ok(Some(rows.into_iter().map(|row| row.transfer).collect()))
}

/// The payments of these transfers, in order. A hold counts as its settlement. `None` if a hold is still open.
pub(super) fn of(
    views: &mut Views<'_>,
    transfers: &[Transfer],
) -> Result<Option<Vec<Payment>>, Error> {
    let mut payments: Vec<Payment> = Vec::new();
    for transfer in transfers {
        let is_overrun = payments.last().is_some_and(|last| last.contains(transfer));
        if let Some(hold) = views.reader.pending(transfer.id)? {
            // Any other state can still change.
            views.has_missed |= hold.status != PendingStatus::Posted;
            if hold.status == PendingStatus::Pending {
                return Ok(None);
            }
            payments.push(settlement(views, &hold)?);
        } else if !is_overrun
            && !transfer
                .flags
                .contains(TransferFlags::VOID_PENDING_TRANSFER)
        {
            let hold = views
                .draw(transfer)?
                .settlement
                .map_or(transfer.pending_id, TransferId);
            let overrun = views.reader.overrun(hold, transfer.id)?;
            payments.push(std::iter::once(*transfer).chain(overrun).collect());
        }
    }
    Ok(Some(payments))
}

/// Like [`of`], for an original that was named by key. Its settlement may be in flight, so an open hold is refused.
pub(super) fn of_settled(
    views: &mut Views<'_>,
    transfers: &[Transfer],
) -> Result<Vec<Payment>, Failure> {
    of(views, transfers)?.ok_or_else(|| {
        invalid(
            "original_key",
            "that hold is still open: void it, or send this request again after its settlement",
        )
    })
}

/// Empty if nothing has settled the hold.
fn settlement(views: &Views<'_>, hold: &Pending) -> Result<Payment, Error> {
    let (reader, id) = (views.reader, hold.transfer.id);
    let timed_out = Error::Cancelled("the search for a capture timed out");
    let first = match hold.status {
        PendingStatus::Pending => None,
        PendingStatus::Posted => Some(reader.resolver(hold, views.call.until)?.ok_or(timed_out)?),
        PendingStatus::Voided | PendingStatus::Expired => reader.late_settlement(hold)?,
    };
    let Some(first) = first else {
        return Ok(Vec::new());
    };
    Ok([
        Some(first),
        reader.overrun(id, first.id)?,
        reader.supplement(id)?,
    ]
    .into_iter()
    .flatten()
    .collect())
}

/// What another client has captured of a hold that the caller placed, if one did.
pub(super) fn captured_by_another(
    views: &Views<'_>,
    hold: TransferId,
) -> Result<Option<u128>, Error> {
    let Some(hold) = views.reader.pending(hold)? else {
        return Ok(None);
    };
    let paid = settlement(views, &hold)?;
    Ok(match paid.first() {
        Some(first) if is_own(views, hold.transfer.id)? && !is_own(views, first.id)? => {
            Some(paid.iter().map(|transfer| transfer.amount).sum())
        }
        _ => None,
    })
}

fn is_own(views: &Views<'_>, id: TransferId) -> Result<bool, Error> {
    let Some(row) = views.reader.transfer(id)?.and_then(|lead| lead.row()) else {
        return Ok(false);
    };
    let (details, _) = views
        .reader
        .transaction_of(id, row.sequence)?
        .unwrap_or_default();
    Ok(TransactionDetails::from_bytes(&details.value)
        .is_some_and(|details| details.principal == views.call.principal))
}
