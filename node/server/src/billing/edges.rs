//! The keys of edge payments. An edge books a payment some time after it has issued the receipt.

use farthing_ledger::billing::{BillingStatus, COST_SUFFIX, EdgeKind, dated};
use farthing_ledger::{
    AccountId, CreateTransferStatus, Transfer, TransferFlags, TransferId, TransferRow, edge,
};
use farthing_proto::access::{NAMESPACE as ROLES, Verb};
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::error::Refused;
use farthing_proto::{keys, v1};

use super::hashes::Secret;
use super::input::{self, invalid};
use super::originals::Original;
use super::results::{KEY_CONFLICT, Parts, finish};
use super::wallets::view::fixed;
use super::{Call, Failure, Views, transactions};
use crate::access::visible_transfer;
use crate::storage::{Error, Lead, unless_archived};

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

/// How an edge has decided the transaction that starts with this transfer, if one has.
fn kind(views: &Views<'_>, row: TransferRow) -> Result<Option<EdgeKind>, Error> {
    Ok(EdgeKind::of(
        Original::of(views, row)?.details().fingerprint,
    ))
}

/// The id that a lookup of this key means. An edge books a metered call under `KEY` alone, so `KEY:cost` then stands for that.
pub(super) fn id_of_key(
    views: &Views<'_>,
    secret: Secret,
    key_space: &str,
    key: &str,
) -> Result<u128, Error> {
    if let Some(call) = key.strip_suffix(COST_SUFFIX)
        && let id = TransferId(secret.transaction_id(key_space, call))
        && let Some(Lead::Transfer(row)) =
            unless_archived(views.reader.transfer_of_key(id))?.flatten()
        && kind(views, row)? == Some(EdgeKind::Call)
    {
        return Ok(row.transfer.id.0);
    }
    secret.booked_id(views.reader, key_space, key)
}

/// Whether an edge may have issued a receipt with this unused id.
fn may_be_receipt(views: &Views<'_>, id: u128) -> Result<bool, Error> {
    Ok(edge::is_keyed(id)
        || dated::first_leg(id) == id
            && views.reader.transfer(TransferId(id))?.is_none()
            && views
                .reader
                .records_with_prefix(ROLES, b"edge/")?
                .next()
                .is_some())
}

/// The original with this id. A missing edge payment is refused, because a decline would use up the refund's key.
pub(super) fn original(views: &mut Views<'_>, id: &str) -> Result<Option<TransferRow>, Failure> {
    let found = views.find_transfer("original_id", id)?;
    if found.is_none() && parse_id(id).map_or(Ok(false), |id| may_be_receipt(views, id))? {
        return Err(invalid(
            "original_id",
            "no transfer has that id; if an edge has accepted it, it is not booked yet: send this request again in a second, or see `farthing edge unpaid`",
        ));
    }
    found.iter().try_for_each(|row| check_rivals(views, row))?;
    Ok(found)
}

pub(super) fn check_rivals(views: &Views<'_>, row: &TransferRow) -> Result<(), Failure> {
    let is_payment = row.transfer.flags.without(TransferFlags::LINKED) == TransferFlags::default();
    if (edge::is_keyed(row.transfer.id.0) || is_payment && kind(views, *row)?.is_some())
        && views.reader.has_rival(&row.transfer, views.call.until)?
    {
        return Err(invalid(
            "original_id",
            "two edges accepted that key for different payments; resolve the conflict in `farthing edge unpaid` first",
        ));
    }
    Ok(())
}

/// Books a keyed payment that an edge has left to the ledger, as the transaction that the edge would have booked.
pub(super) async fn fall_back(
    call: &Call,
    secret: Secret,
    key: &str,
    item: &v1::ImportedTransfer,
    transfer: Transfer,
) -> Result<v1::ImportTransfersReply, Failure> {
    let (payer, payee) = (transfer.debit_account_id, transfer.credit_account_id);
    let (amount, fingerprint) = call
        .read(None, |views| {
            let amount = fixed(transfer.amount, views.scale(transfer.ledger)?);
            let reference = |id: AccountId| {
                let name = call.context.names().name_in(views.reader, id)?;
                Ok::<_, Failure>(match name.is_empty() {
                    true => format_id(id.0),
                    false => name.to_string(),
                })
            };
            let named = keys::edge_payment(
                &reference(payer)?,
                &reference(payee)?,
                &amount,
                transfer.code,
            );
            let fingerprint = keys::fingerprint(&named, &input::notes("", &item.metadata)?);
            Ok((amount, fingerprint))
        })
        .await?;
    // The caller may be allowed to pay an account whose name it must not use.
    let sent = [v1::Transaction {
        key: key.to_owned(),
        metadata: item.metadata.clone(),
        ..keys::edge_payment(
            &format_id(payer.0),
            &format_id(payee.0),
            &amount,
            transfer.code,
        )
    }];
    let committed = call.commit(
        &sent,
        |views, sent| {
            transactions::prepare(
                views,
                secret,
                sent,
                Some(EdgeKind::Charge.mark(fingerprint)),
            )
        },
        |views, done| Ok(finish(views, done, Parts::of(&sent[0], false))?),
    );
    let (mut results, log_index) = committed.await?;
    let result = results.swap_remove(0);
    if let Some(refusal) = result.refusal {
        return Err(Refused::from(refusal).into());
    }
    let is_paid = result.status == BillingStatus::Ok.name();
    let mut statuses = CreateTransferStatus::all().iter().copied();
    let status = match statuses.find(|status| status.name() == result.status) {
        _ if is_paid && result.replayed => CreateTransferStatus::Exists,
        _ if is_paid => CreateTransferStatus::Created,
        _ if result.status == KEY_CONFLICT => CreateTransferStatus::ExistsWithDifferentAmount,
        Some(status) if !result.replayed => status,
        _ => CreateTransferStatus::IdAlreadyFailed,
    };
    Ok(v1::ImportTransfersReply {
        statuses: vec![status.code()],
        log_index,
        timestamp: result.timestamp + u64::from(is_paid),
    })
}

pub(super) async fn key_space(call: &Call, principal: &str) -> Result<v1::KeySpace, Failure> {
    let secret = call.secret().await?;
    let found = call
        .read(None, |views| Ok(super::books::key_space(views, principal)?))
        .await?;
    let rights = call.access.rights().await?;
    let client = call.access.rights_of(principal).await?;
    let payees = client.and_then(|client| client.payees_known_to(&rights));
    let mut reply = v1::KeySpace {
        has_payees: payees.is_some(),
        payees: payees.unwrap_or_default(),
        ..Default::default()
    };
    if let Some((key_space, dated_from)) = found.zip(secret.dated_from)
        && rights.acts_for_clients()
    {
        reply.key_space = key_space;
        reply.secret = secret.value.to_le_bytes().to_vec().into();
        reply.dated_from = dated_from;
    }
    Ok(reply)
}
