//! Refunds a whole transaction with one ordinary refund leg for each payment that has something left.

use farthing_ledger::billing::{BillingStatus, Command, TransactionDetails};
use farthing_ledger::{PendingStatus, Transfer, TransferFlags};
use farthing_proto::convert::id::format_id;
use farthing_proto::v1;

use super::super::hashes::Fingerprint;
use super::super::input::{self, invalid};
use super::super::results::{Parts, finish};
use super::super::transactions::prepare;
use super::super::{Call, Failure, Views};
use super::{replay, response};

pub(super) async fn create(
    call: &Call,
    request: &v1::TransactionRefund,
) -> Result<v1::TransactionResults, Failure> {
    let key = input::key(&request.key)?;
    let notes = input::notes(&request.description, &request.metadata)?;
    let secret = call.secret().await?;
    let id = secret.transaction_id(&call.principal, key);
    let fingerprint = Fingerprint::new(&notes)
        .text(Some("whole refund"))
        .reference(&request.original_id)
        .finish();
    let (replayed, plan) = call
        .read(None, |views| {
            Ok((
                replay(views, id, fingerprint)?,
                plan(call, views, &request.original_id)?,
            ))
        })
        .await?;
    if let Some(reply) = replayed {
        call.access.pay(1)?;
        return Ok(reply);
    }
    let declined = plan.as_ref().err().map(|status| (0, status.code()));
    // A decline still needs the permission to refund the named transfer.
    let originals = plan.unwrap_or_else(|_| vec![request.original_id.clone()]);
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
    call: &Call,
    views: &mut Views<'_>,
    original_id: &str,
) -> Result<Result<Vec<String>, BillingStatus>, Failure> {
    let Some(named) = views.find_transfer("original_id", original_id)? else {
        return Ok(Err(BillingStatus::OriginalNotFound));
    };
    let reader = views.reader;
    let (row, position) = reader
        .transaction_of(named.transfer.id, named.sequence)?
        .ok_or_else(|| {
            invalid(
                "original_id",
                "this transfer is not part of a keyed transaction; refund it as a single transfer",
            )
        })?;
    let count =
        TransactionDetails::from_bytes(&row.value).map_or(0, |details| details.refunds.len());
    let mut payments: Vec<Transfer> = Vec::new();
    for leg in reader
        .legs(named.transfer.id.0 - position as u128, count)?
        .into_iter()
        .rev()
    {
        match reader.pending(leg.transfer.id)? {
            None if leg
                .transfer
                .flags
                .contains(TransferFlags::VOID_PENDING_TRANSFER) => {}
            None => payments.push(leg.transfer),
            Some(hold) => {
                let timed_out =
                    crate::storage::Error::Cancelled("the search for a capture timed out");
                let payment = match hold.status {
                    PendingStatus::Pending => return Ok(Err(BillingStatus::NotRefundable)),
                    PendingStatus::Posted => {
                        Some(reader.resolver(&hold, call.until)?.ok_or(timed_out)?)
                    }
                    PendingStatus::Voided | PendingStatus::Expired => {
                        reader.late_settlement(&hold)?
                    }
                };
                if let Some(payment) = payment {
                    payments.extend(reader.overrun(hold.transfer.id, payment.id)?);
                    payments.push(payment);
                }
            }
        }
    }
    if payments.is_empty() {
        return Ok(Err(BillingStatus::NotRefundable));
    }
    let mut ids = Vec::new();
    for payment in payments {
        if reader.refunded(payment.id)? < payment.amount {
            ids.push(format_id(payment.id.0));
        }
    }
    Ok(if ids.is_empty() {
        Err(BillingStatus::ExceedsRefundable)
    } else {
        Ok(ids)
    })
}
