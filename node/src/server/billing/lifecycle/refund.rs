//! Refunds a whole transaction with one ordinary refund leg for each payment that has something left.

use std::ops::ControlFlow;

use farthing_ledger::Transfer;
use farthing_ledger::billing::{BillingStatus, Command};
use farthing_proto::convert::id::format_id;
use farthing_proto::v1;

use super::super::hashes::Fingerprint;
use super::super::input::{self, invalid};
use super::super::results::{Parts, finish};
use super::super::transactions::prepare;
use super::super::{Call, Failure, Views};
use super::super::{edges, originals, payments};
use super::{replay, response};

pub(super) async fn create(
    call: &Call,
    request: &v1::TransactionRefund,
) -> Result<v1::TransactionResults, Failure> {
    let key = input::key(&request.key)?;
    let notes = input::notes(&request.description, &request.metadata)?;
    let secret = call.secret().await?;
    let id = secret.transaction_id(&call.principal, key);
    let mut content = Fingerprint::new(&notes);
    content
        .text(Some("whole refund"))
        .reference(&request.original_id);
    if !request.original_key.is_empty() {
        content.text(Some(&request.original_key));
    }
    let fingerprint = content.finish();
    let planned = call
        .read(None, |views| {
            // First, because the original may have been archived since.
            if let Some(reply) = replay(views, id, fingerprint)? {
                return Ok(ControlFlow::Break(reply));
            }
            let mut planned = || {
                let original_id = match request.original_key.as_str() {
                    "" => request.original_id.clone(),
                    key => {
                        format_id(originals::by_key(views, secret, key, &request.original_id)?.0)
                    }
                };
                Ok(ControlFlow::Continue((
                    plan(views, &original_id, !request.original_key.is_empty())?,
                    original_id,
                )))
            };
            planned().map_err(|failure: Failure| failure.of_original(&call.context))
        })
        .await?;
    let (plan, original_id) = match planned {
        ControlFlow::Continue(planned) => planned,
        ControlFlow::Break(reply) => {
            call.access.pay(1)?;
            return Ok(reply);
        }
    };
    let declined = plan.as_ref().err().map(|status| (0, status.code()));
    // A decline still needs the permission to refund the named transfer.
    let originals = plan.unwrap_or_else(|_| vec![original_id]);
    let leg = |original_id| v1::Leg {
        kind: v1::LegKind::Refund.into(),
        original_id,
        ..Default::default()
    };
    let transaction = [v1::Transaction {
        key: request.key.clone(),
        legs: originals.into_iter().map(leg).collect(),
        description: request.description.clone(),
        metadata: request.metadata.clone(),
    }];
    let committed = call.commit(
        &transaction,
        |views, transaction| {
            let mut prepared = prepare(views, secret, &call.principal, transaction)?;
            if let Command::Transaction(command) = &mut prepared.command {
                command.fingerprint = fingerprint;
                command.declined = declined.or(command.declined);
            }
            Ok(prepared)
        },
        |views, done| Ok(finish(views, done, Parts::ALL)?),
    );
    committed.await.map(response)
}

/// The transfers to refund, last first: a later leg may have spent what an earlier one paid.
fn plan(
    views: &mut Views<'_>,
    original_id: &str,
    is_by_key: bool,
) -> Result<Result<Vec<String>, BillingStatus>, Failure> {
    let Some(named) = edges::original(views, original_id)? else {
        return Ok(Err(BillingStatus::OriginalNotFound));
    };
    let why = "this transfer is not part of a keyed transaction; refund it as a single transfer";
    let transfers =
        payments::siblings(views, &named)?.ok_or_else(|| invalid("original_id", why))?;
    let payments = if is_by_key {
        complete_payments(views, &transfers)?
    } else {
        payments::of(views, &transfers)?
            .unwrap_or_default()
            .concat()
    };
    if payments.is_empty() {
        return Ok(Err(BillingStatus::NotRefundable));
    }
    let mut ids = Vec::new();
    for payment in payments.iter().rev() {
        if views.reader.refunded(payment.id)? < payment.amount {
            ids.push(format_id(payment.id.0));
        }
    }
    Ok(if ids.is_empty() {
        Err(BillingStatus::ExceedsRefundable)
    } else {
        Ok(ids)
    })
}

/// Refuses to refund a hold's settlement without what was booked with it, such as a fee split.
fn complete_payments(
    views: &mut Views<'_>,
    transfers: &[Transfer],
) -> Result<Vec<Transfer>, Failure> {
    let paid = payments::of_settled(views, transfers)?.concat();
    for settlement in paid.iter().filter(|payment| !transfers.contains(payment)) {
        let Some(row) = views
            .reader
            .transfer(settlement.id)?
            .and_then(|lead| lead.row())
        else {
            continue;
        };
        if payments::siblings(views, &row)?
            .iter()
            .flatten()
            .any(|leg| !paid.contains(leg))
        {
            return Err(invalid(
                "original_key",
                "that hold was settled together with other legs; use the key of its settlement",
            ));
        }
    }
    Ok(paid)
}
