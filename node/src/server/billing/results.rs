//! The results of transactions. They are built from stored rows that never change, so a replay gets the same.

use farthing_ledger::archive::ORIGINAL_ARCHIVED;
use farthing_ledger::billing::wallet::{Decline, SUSPENSE_CODE};
use farthing_ledger::billing::{BillingStatus, Command, TransactionDetails};
use farthing_ledger::{AccountId, Balances, CreateTransferStatus, TransferId};
use farthing_proto::convert::{self, id::format_id};
use farthing_proto::error::Refused;
use farthing_proto::v1;

use super::super::transfers::check_count;
use super::commit::{Done, REFUSED, of_item};
use super::hashes::Secret;
use super::wallets::details::WalletDetails;
use super::wallets::view;
use super::{Call, Failure, Views, input};
use crate::server::archives;
use crate::storage::{Error, Lead, unless_archived};

pub(super) const KEY_CONFLICT: &str = "key_conflict";

/// The optional parts of a result.
#[derive(Clone, Copy)]
pub(super) struct Parts {
    transfers: bool,
    balances: bool,
    movements: bool,
}

impl Parts {
    pub(super) const ALL: Self = Self {
        transfers: true,
        balances: true,
        movements: true,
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
        }
    }
}

pub(super) fn finish(
    views: &mut Views<'_>,
    done: Done<'_, '_>,
    parts: Parts,
) -> Result<v1::TransactionResult, Error> {
    let Ok((Command::Transaction(sent), [first, ..])) = &done else {
        return Ok(v1::TransactionResult {
            refusal: done.err(),
            ..status(REFUSED)
        });
    };
    let storage = views.call.context.storage();
    if first.status == ORIGINAL_ARCHIVED {
        return Ok(refused(archives::of_original(storage, None)));
    }
    let found = match BillingStatus::from_code(first.status) {
        Some(BillingStatus::Ok) => {
            let refunds = sent.legs.iter().map(|leg| leg.refund_of.map(|id| id.0));
            return applied(views, sent.id, refunds, first.timestamp, parts);
        }
        Some(BillingStatus::Repeated) => match stored(views, sent.id, parts) {
            Err(error) => return refuse_if_archived(views, error),
            Ok(found) => found,
        },
        Some(BillingStatus::Malformed) => return Ok(status(status_name(first.status))),
        _ => declined(views, sent.id, parts)?,
    };
    Ok(match found {
        Some((fingerprint, result)) if fingerprint == sent.fingerprint => result,
        _ => status(KEY_CONFLICT),
    })
}

fn refused(refusal: Refused) -> v1::TransactionResult {
    v1::TransactionResult {
        refusal: Some(refusal.into()),
        ..status(REFUSED)
    }
}

/// One archived key must not fail the others in its request.
fn refuse_if_archived(views: &Views<'_>, error: Error) -> Result<v1::TransactionResult, Error> {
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
    let secret = views.reader.setup()?.map(|setup| Secret(setup.secret));
    let (mut results, mut items) = (Vec::new(), 0);
    // Balances would take a large response beyond the message limit of released clients.
    let is_small = request.references.len() <= 32;
    let parts = Parts {
        transfers: true,
        balances: is_small,
        movements: is_small,
    };
    for key in &request.references {
        let id = secret.map(|secret| secret.transaction_id(&call.principal, key));
        let found = id
            .map(|id| stored(views, id, parts))
            .transpose()
            .map_err(Failure::from);
        let result = found.and_then(|found| match found.flatten() {
            Some((_, result)) => Ok(result),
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

/// The fingerprint and result of a used key.
pub(super) fn stored(
    views: &mut Views<'_>,
    id: u128,
    parts: Parts,
) -> Result<Option<(u128, v1::TransactionResult)>, Error> {
    let found = match views.reader.transfer(TransferId(id))? {
        None => None,
        Some(Lead::Refused) => declined(views, id, parts)?,
        Some(Lead::Transfer(first)) => {
            let (row, _) = views
                .reader
                .transaction_of(TransferId(id), first.sequence)?
                .unwrap_or_default();
            match TransactionDetails::from_bytes(&row.value) {
                Some(details) => Some((
                    details.fingerprint,
                    applied(views, id, details.refunds.into_iter(), row.timestamp, parts)?,
                )),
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
    if (parts.balances || exceeded.is_some())
        && let Some(account) = views.reader.account(AccountId(*account))?
        && account.timestamp < timestamp
    {
        result.exceeded_limit =
            view::exceeded(views, account.ledger, account.id, exceeded.as_ref())?;
        if parts.balances
            && let Some(balances) = unless_archived(views.reader.balances_at_decline(&decline))?
        {
            set_balance(views, &mut result, account.ledger, account.id, &balances)?;
        }
    }
    Ok(Some((outcome.fingerprint, result)))
}

/// `refunds` has an item for each transfer: the one that it refunds, if any.
fn applied(
    views: &mut Views<'_>,
    id: u128,
    refunds: impl ExactSizeIterator<Item = Option<u128>>,
    timestamp: u64,
    parts: Parts,
) -> Result<v1::TransactionResult, Error> {
    let legs = refunds.len();
    let mut result = v1::TransactionResult {
        timestamp,
        transfer_ids: (0..legs as u128).map(|leg| format_id(id + leg)).collect(),
        ..status(BillingStatus::Ok.name())
    };
    if !parts.transfers && !parts.movements {
        return Ok(result);
    }
    for (row, refund_of) in views.reader.legs(id, legs)?.iter().zip(refunds) {
        let (transfer, scale) = (&row.transfer, views.scale(row.transfer.ledger)?);
        if parts.transfers {
            result
                .transfers
                .push(convert::transfer::to_wire(transfer, scale));
        }
        if parts.movements {
            let wallet = WalletDetails::of(views, transfer, refund_of)?;
            result.movements.push(v1::Movement {
                transfer_id: format_id(transfer.id.0),
                amount: view::fixed(transfer.amount, scale),
                draw: wallet.to_wire(scale),
                spender: wallet.spender.unwrap_or_default(),
                suspended: transfer.code == SUSPENSE_CODE && refund_of.is_none(),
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
