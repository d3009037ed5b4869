//! Finds the consecutive changes that form one event. Each member of a group leads to the same group.

use std::ops::RangeInclusive;

use farthing_ledger::billing::{BillingEvent, LEGS_MAX, STREAM_CODE};
use farthing_ledger::{AccountId, EventBody, TransferFlags};
use farthing_proofs::Change;
use farthing_proto::services::DEPOSIT_CODE;

use super::super::changes::{Log, involves, missing};
use crate::storage::Error;

type Group = RangeInclusive<u64>;

pub(super) fn around(log: &mut Log<'_>, sequence: u64) -> Result<Group, Error> {
    let event = match log.get(sequence)?.ok_or_else(|| missing(sequence))? {
        Change::Event(event) => event,
        Change::Transfer(row) => {
            if row.transfer.code == STREAM_CODE
                && let Some(group) = stream_ahead(log, sequence)?
            {
                return Ok(group);
            }
            return chain(log, sequence);
        }
    };
    if let EventBody::AccountCreated(account) = event.body {
        if account.code == STREAM_CODE
            && let Some(group) = stream_ahead(log, sequence)?
        {
            return Ok(group);
        }
        let has_details = log.opening_details(account.id, sequence + 1)?.is_some();
        return Ok(sequence..=sequence + u64::from(has_details));
    }
    match BillingEvent::of(event) {
        Some(BillingEvent::Transaction(_, details)) => {
            Ok(sequence..=sequence + details.refunds.len() as u64)
        }
        Some(BillingEvent::Stream(escrow, _)) => stream(log, escrow, sequence),
        Some(BillingEvent::Account(id, _)) => {
            let is_opening = log.opening_details(id, sequence)?.is_some();
            Ok(sequence - u64::from(is_opening)..=sequence)
        }
        _ => Ok(sequence..=sequence),
    }
}

/// A stream's record follows at most two changes of its escrow account, which no other command can touch.
fn stream(log: &mut Log<'_>, escrow: AccountId, record: u64) -> Result<Group, Error> {
    let is_member = |change: &Change| match change {
        Change::Transfer(row) => involves(&row.transfer, escrow),
        Change::Event(event) => {
            matches!(event.body, EventBody::AccountCreated(account) if account.id == escrow)
        }
    };
    let mut first = record;
    while log.get(first - 1)?.is_some_and(is_member) {
        first -= 1;
    }
    Ok(first..=record)
}

fn stream_ahead(log: &mut Log<'_>, sequence: u64) -> Result<Option<Group>, Error> {
    for record in sequence + 1..=sequence + 2 {
        if let Some(BillingEvent::Stream(escrow, _)) = log.billing(record)? {
            return Ok(Some(stream(log, escrow, record)?).filter(|group| group.contains(&sequence)));
        }
    }
    Ok(None)
}

/// The linked transfers around one, with their details if they are a keyed transaction.
fn chain(log: &mut Log<'_>, sequence: u64) -> Result<Group, Error> {
    let fits = |first: u64, last: u64| last - first < LEGS_MAX as u64;
    let (mut first, mut last) = (sequence, sequence);
    while fits(first, last) && is_linked(log, first - 1)? {
        first -= 1;
    }
    while fits(first, last) && is_linked(log, last)? && log.transfer(last + 1)?.is_some() {
        last += 1;
    }
    // A plain chain can have 8,189 transfers, which would exceed the message limits of brokers.
    if !fits(first, last) {
        return Ok(sequence..=sequence);
    }
    if let Some(BillingEvent::Transaction(..)) = log.billing(first - 1)? {
        return Ok(first - 1..=last);
    }
    for member in first..=last {
        // One chain books the unrelated deposits of a bank report.
        if log
            .transfer(member)?
            .is_some_and(|transfer| transfer.code == DEPOSIT_CODE)
        {
            return Ok(sequence..=sequence);
        }
    }
    Ok(first..=last)
}

fn is_linked(log: &mut Log<'_>, sequence: u64) -> Result<bool, Error> {
    Ok(log
        .transfer(sequence)?
        .is_some_and(|transfer| transfer.flags.contains(TransferFlags::LINKED)))
}
