//! Edge payments as originals and as results of keys. An edge books a payment some time after it has issued the receipt.

use farthing_ledger::{Transfer, TransferRow, edge};
use farthing_proto::access::Verb;
use farthing_proto::convert::id::parse_id;

use super::input::invalid;
use super::{Failure, Views};
use crate::server::access::visible_transfer;

/// The caller's edge payment with this key.
pub(super) fn by_key(
    views: &Views<'_>,
    field: &str,
    key: &str,
) -> Result<Option<TransferRow>, Failure> {
    let call = views.call;
    let sees = |payment: &Transfer| {
        visible_transfer(&call.rights, payment)
            || [payment.debit_account_id, payment.credit_account_id]
                .iter()
                .any(|account| {
                    call.rights
                        .may_with(Verb::Transfer, payment.ledger, account.0)
                })
    };
    let mut found = views
        .reader
        .edge_payments(&call.principal, key, call.until, sees)?;
    if found.len() > 1 {
        return Err(invalid(
            field,
            "several edge payments have that key; use the id in the receipt",
        ));
    }
    Ok(found.pop())
}

/// The original with this id. A missing edge payment is refused, because a decline would use up the refund's key.
pub(super) fn original(views: &mut Views<'_>, id: &str) -> Result<Option<TransferRow>, Failure> {
    let found = views.find_transfer("original_id", id)?;
    if found.is_none() && parse_id(id).is_ok_and(edge::is_keyed) {
        return Err(invalid(
            "original_id",
            "that edge payment is not booked yet; send this request again in a second, or see `farthing edge unpaid`",
        ));
    }
    found.iter().try_for_each(|row| check_rivals(views, row))?;
    Ok(found)
}

pub(super) fn check_rivals(views: &Views<'_>, row: &TransferRow) -> Result<(), Failure> {
    if edge::is_keyed(row.transfer.id.0)
        && views.reader.has_rival(&row.transfer, views.call.until)?
    {
        return Err(invalid(
            "original_id",
            "two edges accepted that key for different payments; resolve the conflict in `farthing edge unpaid` first",
        ));
    }
    Ok(())
}
