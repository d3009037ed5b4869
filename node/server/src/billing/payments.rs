//! What a transaction or hold has paid.

use farthing_ledger::billing::LegKind;
use farthing_ledger::{Pending, PendingStatus, Transfer, TransferId};

use super::input::invalid;
use super::originals::Original;
use super::{Failure, Views};
use crate::storage::Error;

/// The transfers that collected one payment, in order. Only a settlement from below feature level 5 has several.
pub(super) type Payment = Vec<Original>;

/// The payments of these transfers, in order. A hold counts as its settlement. `None` if a hold is still open.
pub(super) fn of(
    views: &mut Views<'_>,
    transfers: &[Original],
) -> Result<Option<Vec<Payment>>, Error> {
    let mut payments: Vec<Payment> = Vec::new();
    for original in transfers {
        let transfer = &original.row.transfer;
        let is_listed = |last: &Payment| last.iter().any(|part| part.row == original.row);
        match original.kind() {
            LegKind::Hold | LegKind::Close => {
                let hold = views.reader.pending(transfer.id)?;
                let hold = hold.ok_or_else(|| Error::damaged("holds", "a hold has no row"))?;
                // Any other state can still change.
                views.has_missed |= hold.status != PendingStatus::Posted;
                if hold.status == PendingStatus::Pending {
                    return Ok(None);
                }
                payments.push(settlement(views, &hold)?);
            }
            LegKind::Void | LegKind::Share | LegKind::Freeze | LegKind::Unfreeze => {}
            _ if payments.last().is_some_and(is_listed) => {}
            _ => {
                let hold = views.draw(transfer)?.settlement;
                let hold = hold.map_or(transfer.pending_id, TransferId);
                payments.push(with_overrun(views, hold, transfer)?);
            }
        }
    }
    Ok(Some(payments))
}

/// Like [`of`], for an original that was named by key. Its settlement may be in flight, so an open hold is refused.
pub(super) fn of_settled(
    views: &mut Views<'_>,
    transfers: &[Original],
) -> Result<Vec<Payment>, Failure> {
    of(views, transfers)?.ok_or_else(|| {
        invalid(
            "original_key",
            "that hold is still open: void it, or send this request again after its settlement",
        )
    })
}

/// Empty if nothing has settled the hold.
pub(super) fn settlement(views: &Views<'_>, hold: &Pending) -> Result<Payment, Error> {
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
    let mut payment = with_overrun(views, id, &first)?;
    if let Some(supplement) = reader.supplement(id)? {
        payment.push(Original::with_id(views, supplement.id.0)?);
    }
    Ok(payment)
}

/// Below feature level 5, the cost above a hold was a second transfer.
fn with_overrun(views: &Views<'_>, hold: TransferId, first: &Transfer) -> Result<Payment, Error> {
    let mut payment = vec![Original::with_id(views, first.id.0)?];
    if payment[0].details().kinds.is_empty()
        && let Some(overrun) = views.reader.overrun(hold, first.id)?
    {
        payment.push(Original::with_id(views, overrun.id.0)?);
    }
    Ok(payment)
}
