//! Refunds a whole transaction with one refund leg for each payment that has something left.

use farthing_ledger::billing::{BillingStatus, LegKind, Route, Transaction};
use farthing_proto::v1;

use super::super::commit::Prepared;
use super::super::draft::{Draft, unbooked_leg};
use super::super::hashes::{Fingerprint, Secret};
use super::super::input::{self, invalid};
use super::super::originals::{self, Original};
use super::super::payments::{self, Payment};
use super::super::results::{Parts, finish};
use super::super::transactions::complete;
use super::super::{Call, Failure, Views};
use super::{replay, response};

pub(super) async fn create(
    call: &Call,
    request: &v1::TransactionRefund,
) -> Result<v1::TransactionResults, Failure> {
    let key = input::key(&request.key)?;
    let notes = input::notes(&request.description, &request.metadata)?;
    let secret = call.secret().await?;
    let mut content = Fingerprint::new(&notes);
    content
        .text(Some("whole refund"))
        .reference(&request.original_id);
    if !request.original_key.is_empty() {
        content.text(Some(&request.original_key));
    }
    if request.incurred {
        content.text(None).text(Some("incurred"));
    }
    let transaction = Transaction {
        id: call.transaction_id(secret, key)?,
        fingerprint: content.finish(),
        key,
        notes,
        ..Transaction::default()
    };
    let replayed = call.read(None, |views| {
        // First, because the original may have been archived since.
        let reply = replay(views, transaction.id, transaction.fingerprint)?;
        // A request that names no valid original fails as a whole. An archived one is refused in the result.
        if reply.is_none()
            && let Err(failure) = plan(views, secret, request)
            && failure.archived_sequence().is_none()
        {
            return Err(failure);
        }
        Ok(reply)
    });
    if let Some(reply) = replayed.await? {
        call.access.pay(1)?;
        return Ok(reply);
    }
    let transactions = [transaction];
    let committed = call.commit(
        &transactions,
        |views, transaction| {
            let prepared = prepare(views, secret, request, transaction.clone());
            prepared.map_err(|failure| failure.of_original(&call.context))
        },
        |views, done| Ok(finish(views, done, Parts::ALL)?),
    );
    committed.await.map(response)
}

fn prepare<'a>(
    views: &mut Views<'_>,
    secret: Secret,
    request: &v1::TransactionRefund,
    transaction: Transaction<'a>,
) -> Result<Prepared<'a>, Failure> {
    let leg = v1::Leg {
        kind: v1::LegKind::Refund.into(),
        incurred: request.incurred,
        ..Default::default()
    };
    let (payments, declined) = plan(views, secret, request)?;
    let mut draft = Draft::new();
    if let Some(status) = declined {
        draft.decline(status.code());
    }
    for payment in payments {
        if let Err(status) = draft.add_refund(views, &leg, Route::default(), payment)? {
            draft.decline(status);
            draft.legs.push(unbooked_leg());
        }
    }
    complete(views, transaction, draft)
}

/// The payments to refund, last first: a later leg may have spent what an earlier one paid.
///
/// A decline has the named transfer instead, because it still needs the permission to refund that.
fn plan(
    views: &mut Views<'_>,
    secret: Secret,
    request: &v1::TransactionRefund,
) -> Result<(Vec<Payment>, Option<BillingStatus>), Failure> {
    let named = match request.original_key.as_str() {
        "" => originals::by_id(views, &request.original_id)?,
        key => originals::by_key(views, secret, key, &request.original_id)?,
    };
    let Some(named) = named else {
        return Ok((vec![Vec::new()], Some(BillingStatus::OriginalNotFound)));
    };
    if named.is_plain() {
        let why =
            "this transfer is not part of a keyed transaction; refund it as a single transfer";
        return Err(invalid("original_id", why));
    }
    let transfers = named.siblings(views)?;
    let payments = match request.original_key.is_empty() {
        true => payments::of(views, &transfers)?.unwrap_or_default(),
        false => complete_payments(views, &transfers)?,
    };
    if payments.iter().all(Vec::is_empty) {
        return Ok((vec![vec![named]], Some(BillingStatus::NotRefundable)));
    }
    let mut left = Vec::new();
    for payment in payments.into_iter().rev() {
        let mut has_rest = false;
        for transfer in payment.iter().map(|part| &part.row.transfer) {
            has_rest |= views.reader.refunded(transfer.id)? < transfer.amount;
        }
        left.extend(has_rest.then_some(payment));
    }
    Ok(match left.is_empty() {
        true => (vec![vec![named]], Some(BillingStatus::ExceedsRefundable)),
        false => (left, None),
    })
}

/// Refuses to refund a hold's settlement without the other legs that were booked with it.
fn complete_payments(
    views: &mut Views<'_>,
    transfers: &[Original],
) -> Result<Vec<Payment>, Failure> {
    let payments = payments::of_settled(views, transfers)?;
    let paid = || payments.iter().flatten();
    let is_named = |part: &&Original| transfers.iter().any(|named| named.row == part.row);
    for settlement in paid().filter(|part| !is_named(part)) {
        let is_covered =
            |leg: &Original| leg.kind() == LegKind::Share || paid().any(|part| part.row == leg.row);
        if !settlement.siblings(views)?.iter().all(is_covered) {
            return Err(invalid(
                "original_key",
                "that hold was settled together with other legs; use the key of its settlement",
            ));
        }
    }
    Ok(payments)
}
