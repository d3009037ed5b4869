//! Turns keyed transactions into commands.

use farthing_ledger::archive::ORIGINAL_ARCHIVED;
use farthing_ledger::billing::{Command, LEGS_MAX, Leg, Transaction, dated};
use farthing_ledger::{Pending, PendingStatus, TransferFlags, TransferId};
use farthing_proto::{keys, v1};

use super::super::transfers::check_count;
use super::commit::Prepared;
use super::draft::{Draft, unbooked_leg};
use super::hashes::{Secret, is_expired};
use super::input::{self, invalid};
use super::originals::Original;
use super::results::{Parts, finish};
use super::{Call, Failure, Views, edges, inherit, refunded_quantities, usage};
use crate::storage::{Found, Lead};

pub(super) const PATH: &str = "/farthing.v1.Billing/CreateTransactions";

pub(super) async fn create(
    call: &Call,
    request: &v1::CreateTransactionsRequest,
) -> Result<v1::TransactionResults, Failure> {
    let transactions = &request.transactions;
    check_count("transactions", transactions.len())?;
    check_count(
        "transactions and legs",
        transactions.iter().map(|it| 1 + it.transfers_max()).sum(),
    )?;
    let secret = call.secret().await?;
    let mut sent = transactions.iter();
    let committed = call.commit(
        transactions,
        |views, transaction| prepare(views, secret, transaction, None),
        |views, done| {
            let parts = sent
                .next()
                .map(|sent| Parts::of(sent, request.include_transfers));
            Ok(finish(views, done, parts.unwrap_or(Parts::ALL))?)
        },
    );
    let (results, log_index) = committed.await?;
    Ok(v1::TransactionResults { results, log_index })
}

/// `fingerprint` replaces that of the message.
pub(super) fn prepare<'a>(
    views: &mut Views<'_>,
    secret: Secret,
    message: &'a v1::Transaction,
    fingerprint: Option<u128>,
) -> Result<Prepared<'a>, Failure> {
    let key = input::key(&message.key)?;
    let notes = input::notes(&message.description, &message.metadata)?;
    if !(1..=LEGS_MAX).contains(&message.transfers_max()) {
        return Err(invalid("legs", "a transaction must have 1 to 64 legs"));
    }
    let (spenders, usage) = (usage::spenders(message)?, usage::read(message)?);
    let (mut draft, mut archived) = (Draft::new(), None);
    for (number, leg) in message.legs.iter().enumerate() {
        let (leg, risk) = super::risk::split(leg)?;
        let leg = leg.as_ref();
        let added = match leg.spender.is_empty() || leg.spender == message.spender() {
            true => draft.add(views, secret, leg, risk),
            false => Err(invalid(
                "spender",
                "the legs must agree; give the transaction spenders to count it under several labels",
            )),
        };
        match added {
            Err(failure) if failure.archived_sequence().is_some() => archived = Some(failure),
            added => {
                added.map_err(|it| input::renamed(it, |field| format!("legs[{number}].{field}")))?
            }
        }
    }
    let transaction = Transaction {
        id: id_of(views, secret, key, &draft)?,
        fingerprint: fingerprint.unwrap_or_else(|| keys::fingerprint(message, &notes)),
        spenders,
        key,
        notes,
        usage,
        ..Transaction::default()
    };
    // A repeat gets its first result, however old its time of use has become.
    if message.used_at != 0
        && let Err(failure) = usage::backdate(&mut draft, message.used_at, views.now())
    {
        return repeat_or(views, transaction, failure);
    }
    let is_refund = message.legs[0].kind() == v1::LegKind::Refund;
    if is_refund
        && !message.quantities.is_empty()
        && draft.declined.is_none()
        && archived.is_none()
        && let Err(failure) = refunded_quantities::check(views, &transaction, &draft.originals)
    {
        return repeat_or(views, transaction, failure);
    }
    match archived {
        // A repeat must get its first result. Otherwise the caller would book that refund again as a transfer.
        Some(failure) => {
            let failure = failure.of_original(&views.call.context);
            repeat_or(views, transaction, failure)
        }
        None => complete(views, transaction, draft),
    }
}

/// An expired key is refused, unless every leg ends a hold that is still open. No earlier attempt can have done that.
fn id_of(views: &mut Views<'_>, secret: Secret, key: &str, draft: &Draft) -> Result<u128, Failure> {
    let (reader, key_space) = (views.reader, &views.call.key_space);
    // A repeated settlement of a call that an edge has booked gets that payment as its result.
    let is_of_edge = |it: &Original| !it.row.transfer.flags.contains(TransferFlags::PENDING);
    let id = match draft.originals.first().is_some_and(is_of_edge) {
        true => edges::id_of_key(views, secret, key_space, key)?,
        false => secret.booked_id(reader, key_space, key)?,
    };
    if !is_expired(reader, id)? {
        return Ok(id);
    }
    // A stale read could miss such an attempt.
    views.has_missed = true;
    if draft.legs.is_empty() || !draft.legs.iter().all(Leg::ends_hold) {
        return Ok(id);
    }
    let holds = Vec::from_iter(draft.legs.iter().filter_map(Leg::original));
    let is_open =
        |hold: &Option<Pending>| hold.is_some_and(|it| it.status == PendingStatus::Pending);
    let are_open = reader.pendings(&holds)?.iter().all(is_open);
    let is_retained = matches!(
        reader.find_ids(&[TransferId(id)])?[..],
        [Some(Found::Lead(Lead::Transfer(_)))]
    );
    Ok(match are_open && !is_retained {
        true => dated::late_id(id),
        false => id,
    })
}

/// Gives a transaction the legs of its draft, and what it inherits.
pub(super) fn complete<'a>(
    views: &mut Views<'_>,
    transaction: Transaction<'a>,
    draft: Draft,
) -> Result<Prepared<'a>, Failure> {
    let Transaction {
        id, fingerprint, ..
    } = transaction;
    let transfers_max = transaction.transfers_max();
    let transaction = Transaction {
        declined: draft.declined,
        legs: draft.legs,
        notes: inherit::notes(transaction.notes, &draft.originals),
        ..transaction
    };
    let transfer_count = transaction.transfer_count();
    if transfer_count > LEGS_MAX {
        let why = "these refunds book several transfers each, and a transaction has at most 64";
        return Err(invalid("legs", why));
    }
    if transfer_count > transfers_max {
        let why = format!("a transaction with quantities has at most {transfers_max} legs");
        return Err(invalid("legs", why));
    }
    // The result needs no text, which the draft owns.
    let prepared = Prepared::keyed(views, transaction, draft.needs)?;
    Ok(prepared.map(|command| {
        let legs = match command {
            Command::Transaction(transaction) => transaction.legs,
            _ => Vec::new(),
        };
        Command::Transaction(Transaction {
            id,
            fingerprint,
            legs,
            ..Transaction::default()
        })
    }))
}

/// Refuses a transaction with `failure`, unless its key is used. Then it only gets its first result, and books nothing.
pub(super) fn repeat_or<'a>(
    views: &mut Views<'_>,
    transaction: Transaction<'a>,
    failure: Failure,
) -> Result<Prepared<'a>, Failure> {
    if views.reader.find_ids(&[TransferId(transaction.id)])? == [None]
        && !is_expired(views.reader, transaction.id)?
    {
        views.has_missed = true;
        return Err(failure);
    }
    let mut draft = Draft::new();
    draft.decline(ORIGINAL_ARCHIVED);
    draft.legs.push(unbooked_leg());
    complete(views, transaction, draft)
}
