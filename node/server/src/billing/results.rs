//! The results of transactions. They are built from stored rows that never change, so a replay gets the same.

use std::borrow::Cow;

use farthing_ledger::archive::ORIGINAL_ARCHIVED;
use farthing_ledger::billing::dated::{KEY_AHEAD, KEY_EXPIRED};
use farthing_ledger::billing::wallet::{Cause, Decline, SUSPENSE_CODE};
use farthing_ledger::billing::{
    ACCOUNT_UNUSABLE, BillingStatus, Command, DeclinedPayment, EdgeKind, Intent, LegKind, Row,
    TransactionDetails,
};
use farthing_ledger::{AccountId, Balances, CreateTransferStatus, ItemResult, TransferId};
use farthing_proto::access::Verb;
use farthing_proto::convert::{self, id::format_id};
use farthing_proto::error::{FieldError, Refused};
use farthing_proto::v1;

use super::super::transfers::check_count;
use super::commit::{Done, REFUSED, of_item};
use super::hashes::{Secret, short};
use super::wallets::details::WalletDetails;
use super::wallets::view;
use super::{Call, Failure, Views, input};
use crate::archives;
use crate::storage::{Error, Lead, unless_archived};

pub(super) const KEY_CONFLICT: &str = "key_conflict";

/// The optional parts of a result.
#[derive(Clone, Copy)]
pub(super) struct Parts {
    transfers: bool,
    balances: bool,
    movements: bool,
    /// The caller was just allowed to send the transaction. Otherwise it gets only the legs that its role reaches.
    is_authorised: bool,
}

impl Parts {
    pub(super) const ALL: Self = Self {
        transfers: true,
        balances: true,
        movements: true,
        is_authorised: false,
    };

    pub(super) fn of(sent: &v1::Transaction, transfers: bool) -> Self {
        let balances = sent.legs.iter().any(|leg| leg.include_balances);
        Self {
            transfers,
            balances,
            movements: balances
                || sent
                    .legs
                    .iter()
                    .any(|leg| leg.is_flexible() || !leg.suspense_account.is_empty()),
            is_authorised: false,
        }
    }
}

pub(super) fn finish(
    views: &mut Views<'_>,
    done: Done<'_, '_>,
    parts: Parts,
) -> Result<v1::TransactionResult, Error> {
    let Ok((Command::Transaction(sent), [first, legs @ ..])) = &done else {
        return Ok(v1::TransactionResult {
            refusal: done.err(),
            ..status(REFUSED)
        });
    };
    let storage = views.call.context.storage();
    if first.status == ORIGINAL_ARCHIVED {
        return Ok(refused(archives::of_original(storage, None)));
    }
    if first.status == KEY_EXPIRED {
        return Ok(refused(archives::of_repeat(storage, 0)));
    }
    if first.status == KEY_AHEAD {
        let why = "its date is more than five minutes ahead of the cluster's clock; correct the sender's clock, or the nodes'";
        return Ok(refused(Refused::invalid(vec![FieldError::new("key", why)])));
    }
    if first.status == ACCOUNT_UNUSABLE {
        let number = legs.iter().position(|leg| leg.status != 0).unwrap_or(0);
        let is_further = |leg: &&farthing_ledger::billing::Leg| matches!(&leg.intent, Intent::Refund(refund) if refund.is_further);
        let sent_number = number - sent.legs[..=number].iter().filter(is_further).count();
        return Ok(refused(unusable_account(
            &format!("legs[{sent_number}]"),
            legs,
        )));
    }
    let is_new = first.status != BillingStatus::Repeated.code();
    // A leg without a payer was not resolved, and so needed no permission.
    let is_resolved = || sent.legs.iter().all(|leg| leg.route.payer.0 != 0);
    let parts = Parts {
        is_authorised: is_new || is_resolved(),
        ..parts
    };
    let found = match BillingStatus::from_code(first.status) {
        Some(BillingStatus::Ok) if sent.transfer_count() == legs.len() => {
            let mut details = TransactionDetails::default();
            sent.plan(|planned| {
                details.refunds.push(planned.refund_of.map(|id| id.0));
                details.kinds.push(planned.kind);
            });
            return applied(views, sent.id, &details, first.timestamp, parts);
        }
        // Below feature level 5, a settlement can book a further transfer.
        Some(BillingStatus::Ok) => stored(views, sent.id, parts)?.map(|(fingerprint, result)| {
            (
                fingerprint,
                v1::TransactionResult {
                    replayed: false,
                    ..result
                },
            )
        }),
        Some(BillingStatus::Repeated) => match stored(views, sent.id, parts) {
            Err(error) => return refuse_if_archived(views, error),
            Ok(found) => found,
        },
        Some(BillingStatus::Malformed) => return Ok(status(status_name(first.status))),
        _ => declined(views, sent.id, parts)?,
    };
    Ok(match found {
        Some((fingerprint, result)) if short(fingerprint) == short(sent.fingerprint) => result,
        _ => status(KEY_CONFLICT),
    })
}

/// The refusal of a command that names a missing or closed account. One of `results` has the status that says which.
pub(super) fn unusable_account(field: &str, results: &[ItemResult]) -> Refused {
    let status = results
        .iter()
        .map(|result| result.status)
        .find(|status| *status != 0);
    let name = status_name(status.unwrap_or(0));
    let advice = match name.ends_with("closed") {
        true => "the account is closed; reopen it",
        false => "the account does not exist; open it",
    };
    let why = format!("{name}: {advice}, then send this request again with the same key");
    Refused::invalid(vec![FieldError::new(field, why)])
}

fn refused(refusal: Refused) -> v1::TransactionResult {
    v1::TransactionResult {
        refusal: Some(refusal.into()),
        ..status(REFUSED)
    }
}

/// One archived key must not fail the others in its request.
pub(super) fn refuse_if_archived(
    views: &Views<'_>,
    error: Error,
) -> Result<v1::TransactionResult, Error> {
    let sequence = error.archived_sequence().ok_or(error)?;
    Ok(refused(archives::of_repeat(
        views.call.context.storage(),
        sequence,
    )))
}

pub(super) fn get(
    call: &Call,
    views: &mut Views<'_>,
    request: v1::GetRequest,
) -> Result<v1::TransactionResults, Failure> {
    input::count("references", request.references.len().max(1))?;
    call.access.pay(request.references.len())?;
    let secret = Secret::read(views.reader)?;
    let (mut results, mut items) = (Vec::new(), 0);
    // Balances would take a large response beyond the message limit of released clients.
    let is_small = request.references.len() <= 32;
    let parts = Parts {
        transfers: true,
        balances: is_small,
        movements: is_small,
        is_authorised: false,
    };
    for key in &request.references {
        let id = secret.map(|secret| super::edges::id_of_key(views, secret, &call.key_space, key));
        let found = id
            .map(|id| stored(views, id?, parts))
            .transpose()
            .map_err(Failure::from);
        let result = found.and_then(|found| match found.flatten() {
            Some((fingerprint, result)) => Ok(v1::TransactionResult {
                is_edge_payment: EdgeKind::of(fingerprint).is_some(),
                ..result
            }),
            None => of_edge_key(views, key, parts),
        });
        let result = match result {
            Err(Failure::Storage(error)) => refuse_if_archived(views, error)?,
            result => result?,
        };
        items += 1 + result.transfers.len();
        check_count("transactions and legs", items)?;
        results.push(result);
    }
    Ok(v1::TransactionResults {
        results,
        log_index: views.reader.applied_index(),
    })
}

fn of_edge_key(
    views: &mut Views<'_>,
    key: &str,
    parts: Parts,
) -> Result<v1::TransactionResult, Failure> {
    let found = match of_item(super::edges::by_key(views, "references", key))? {
        Ok(Some(row)) => stored(views, row.transfer.id.0, parts)?,
        Ok(None) => None,
        Err(refusal) => {
            return Ok(v1::TransactionResult {
                refusal: Some(refusal),
                ..status(REFUSED)
            });
        }
    };
    Ok(found.map_or_else(
        || status("key_not_found"),
        |(_, result)| v1::TransactionResult {
            is_edge_payment: true,
            ..result
        },
    ))
}

/// The fingerprint and result of a used key. `None` also if the caller's role reaches none of its accounts.
pub(super) fn stored(
    views: &mut Views<'_>,
    id: u128,
    parts: Parts,
) -> Result<Option<(u128, v1::TransactionResult)>, Error> {
    let found = match views.reader.transfer_of_key(TransferId(id))? {
        None => None,
        Some(Lead::Refused) if parts.is_authorised || reaches_decline(views, id)? => {
            declined(views, id, parts)?
        }
        Some(Lead::Refused) => None,
        Some(Lead::Transfer(first)) => {
            let id = first.transfer.id.0;
            let (row, _) = views
                .reader
                .transaction_of(TransferId(id), first.sequence)?
                .unwrap_or_default();
            match TransactionDetails::from_bytes(&row.value) {
                Some(details) => {
                    let mut result = applied(views, id, &details, row.timestamp, parts)?;
                    if !parts.is_authorised {
                        retain_reached(views, id, &mut result)?;
                    }
                    (!result.transfer_ids.is_empty()).then_some((details.fingerprint, result))
                }
                None => None,
            }
        }
    };
    Ok(found.map(|(fingerprint, result)| {
        (
            fingerprint,
            v1::TransactionResult {
                replayed: true,
                ..result
            },
        )
    }))
}

/// Removes the legs that the caller's role does not reach.
fn retain_reached(
    views: &Views<'_>,
    id: u128,
    result: &mut v1::TransactionResult,
) -> Result<(), Error> {
    fn retain<T>(items: &mut Vec<T>, keeps: &[bool]) {
        let mut keeps = keeps.iter();
        items.retain(|_| keeps.next() == Some(&true));
    }
    let rights = &views.call.rights;
    if rights.may_anywhere(Verb::Read) {
        return Ok(());
    }
    let legs = views.reader.legs(id, result.transfer_ids.len())?;
    let keeps = Vec::from_iter(legs.iter().map(|leg| rights.reaches(&leg.transfer)));
    retain(&mut result.transfer_ids, &keeps);
    retain(&mut result.transfers, &keeps);
    retain(&mut result.movements, &keeps);
    Ok(())
}

/// Whether the caller's role reaches an account of the declined leg. A leg that was declined before it had a payer reveals nothing.
pub(super) fn reaches_decline(views: &Views<'_>, id: u128) -> Result<bool, Error> {
    let (reader, rights) = (views.reader, &views.call.rights);
    let Some((_, decline, timestamp)) = reader.decline(id)? else {
        return Ok(false);
    };
    let Some(payer) = reader.account(AccountId(decline.account))? else {
        return Ok(true);
    };
    let listed = reader.record(&Row::DeclineOf(payer.id, timestamp).key())?;
    let payee = listed.and_then(|row| Some(DeclinedPayment::from_bytes(&row.value)?.credit));
    Ok(rights.reaches_account(payer.ledger, payer.id)
        || payee.is_some_and(|payee| rights.may_with(Verb::Transfer, payer.ledger, payee)))
}

pub(super) fn status(name: &str) -> v1::TransactionResult {
    v1::TransactionResult {
        status: name.to_owned(),
        ..Default::default()
    }
}

pub(super) fn status_name(code: u32) -> &'static str {
    BillingStatus::from_code(code)
        .map(BillingStatus::name)
        .or(CreateTransferStatus::from_code(code).map(CreateTransferStatus::name))
        .unwrap_or_default()
}

fn declined(
    views: &mut Views<'_>,
    id: u128,
    parts: Parts,
) -> Result<Option<(u128, v1::TransactionResult)>, Error> {
    let Some((outcome, decline, timestamp)) = views.reader.decline(id)? else {
        return Ok(None);
    };
    let Decline {
        account,
        exceeded,
        added_legs,
        ..
    } = &decline;
    let mut result = v1::TransactionResult {
        failed_leg: Some(outcome.leg.saturating_sub(*added_legs).into()),
        timestamp,
        ..status(status_name(outcome.status))
    };
    if (parts.balances || exceeded.is_some() || decline.cause.is_some())
        && let Some(account) = views.reader.account(AccountId(*account))?
        && account.timestamp < timestamp
    {
        result.exceeded_limit =
            view::exceeded(views, account.ledger, account.id, exceeded.as_ref())?;
        // The cause tells the state of the account.
        if views.sees(account.ledger, account.id) || result.exceeded_limit.is_some() {
            result.cause = decline.cause.map_or("", Cause::name).to_owned();
        }
        if parts.balances
            && let Some(balances) = unless_archived(views.reader.balances_at_decline(&decline))?
        {
            set_balance(views, &mut result, account.ledger, account.id, &balances)?;
        }
    }
    Ok(Some((outcome.fingerprint, result)))
}

/// It reads only the refunds and kinds of `details`.
fn applied(
    views: &mut Views<'_>,
    id: u128,
    details: &TransactionDetails<'_>,
    timestamp: u64,
    mut parts: Parts,
) -> Result<v1::TransactionResult, Error> {
    let legs = details.refunds.len();
    let is_share = |kind: &LegKind| matches!(kind, LegKind::Share | LegKind::ShareRefund);
    parts.movements |= details.kinds.iter().any(is_share);
    let mut result = v1::TransactionResult {
        timestamp,
        transfer_ids: (0..legs as u128).map(|leg| format_id(id + leg)).collect(),
        ..status(BillingStatus::Ok.name())
    };
    if !parts.transfers && !parts.movements {
        return Ok(result);
    }
    let rows = match views
        .booked
        .and_then(|booked| booked.legs(id, timestamp, legs))
    {
        Some(rows) => Cow::Borrowed(rows),
        None => Cow::Owned(views.reader.legs(id, legs)?),
    };
    result
        .movements
        .reserve_exact(legs * usize::from(parts.movements));
    for (position, row) in rows.iter().enumerate() {
        let refund_of = details.refunds[position];
        let (transfer, scale) = (&row.transfer, views.scale(row.transfer.ledger)?);
        if parts.transfers {
            result
                .transfers
                .push(convert::transfer::to_wire(transfer, scale));
        }
        if parts.movements {
            let wallet = WalletDetails::of(views, transfer, refund_of)?;
            result.movements.push(v1::Movement {
                transfer_id: result.transfer_ids[position].clone(),
                amount: view::fixed(transfer.amount, scale),
                draw: wallet.to_wire(scale),
                spender: wallet.spender(""),
                suspended: transfer.code == SUSPENSE_CODE && refund_of.is_none(),
                is_share: details.kinds.get(position).is_some_and(is_share),
            });
        }
        if parts.balances {
            set_balance(
                views,
                &mut result,
                transfer.ledger,
                transfer.debit_account_id,
                &row.debit_after,
            )?;
            set_balance(
                views,
                &mut result,
                transfer.ledger,
                transfer.credit_account_id,
                &row.credit_after,
            )?;
        }
    }
    Ok(result)
}

fn set_balance(
    views: &mut Views<'_>,
    result: &mut v1::TransactionResult,
    ledger: u32,
    account: AccountId,
    after: &Balances,
) -> Result<(), Error> {
    if !views.sees(ledger, account) {
        return Ok(());
    }
    let balance = balance(views, ledger, account, after)?;
    match result
        .balances
        .iter_mut()
        .find(|earlier| earlier.account_id == balance.account_id)
    {
        Some(earlier) => *earlier = balance,
        None => result.balances.push(balance),
    }
    Ok(())
}

pub(super) fn balance(
    views: &mut Views<'_>,
    ledger: u32,
    account: AccountId,
    after: &Balances,
) -> Result<v1::AccountBalance, Error> {
    let scale = views.scale(ledger)?;
    Ok(v1::AccountBalance {
        account_id: format_id(account.0),
        name: views
            .call
            .context
            .names()
            .name_in(views.reader, account)?
            .to_string(),
        balance: view::difference(after.credits_posted, after.debits_posted, scale),
        held: view::fixed(after.debits_pending, scale),
    })
}
