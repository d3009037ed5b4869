//! Applies billing commands. Each is atomic and independent of the others in its request.

mod accounts;
mod declines;
pub(super) mod holds;
mod import;
mod leg;
pub(super) mod reads;
mod stream;
mod transaction;

use std::collections::VecDeque;

use super::overlay::{WARM_TRANSFERS, next};
use super::{Broken, Overlay, View, wallet};
use crate::billing::{BillingStatus, Command, Row, Setup, decode};
use crate::entry::Request;
use crate::record::Record;
use crate::result::RequestResults;

pub(super) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    request: &Request<'_>,
    principal: &str,
) -> Result<RequestResults, Broken> {
    let mut results = Vec::with_capacity(request.item_count());
    overlay.reserve(request.item_count() / 2);
    let (mut rest, mut ahead) = (decode(request), VecDeque::new());
    loop {
        if ahead.is_empty() {
            ahead.extend(rest.by_ref().take(WARM_TRANSFERS));
            overlay.warm(
                &mut ahead.iter().filter_map(|decoded| match &decoded.command {
                    Some(Command::Transaction(it)) => it.legs.first().map(|leg| leg.transfer),
                    _ => None,
                }),
            );
        }
        let Some(decoded) = ahead.pop_front() else {
            break;
        };
        let first = results.len();
        for _ in 0..decoded.item_count {
            overlay.clock.timestamp = next(overlay.clock.timestamp)?;
            results.push(BillingStatus::Ok.at(overlay.clock.timestamp));
        }
        let now = results[first].timestamp;
        results[first].status = match decoded.command {
            None => BillingStatus::Malformed.code(),
            Some(Command::Setup(secret)) => set_up(overlay, secret, now).code(),
            Some(Command::Open(it)) => accounts::open(overlay, it, now)?,
            Some(Command::Update(it)) => {
                accounts::update(overlay, &it, &decoded.options, now)?.code()
            }
            Some(Command::Stream(it)) => stream::apply(overlay, &it, principal, now)?,
            Some(Command::Transaction(it)) if decoded.options.imported => {
                import::apply(overlay, it, principal, now)?
            }
            Some(Command::Transaction(transaction)) => {
                let mut book = |overlay: &mut Overlay<'_, V>, transaction| {
                    transaction::apply(
                        overlay,
                        transaction,
                        &decoded.options,
                        principal,
                        now,
                        &mut results[first + 1..],
                    )
                };
                match &decoded.options.sweep {
                    Some(sweep) => wallet::grants::sweep(overlay, transaction, **sweep, now, book)?,
                    None => book(overlay, transaction)?,
                }
            }
        };
        wallet::finish(overlay)?;
    }
    Ok(RequestResults {
        sections: vec![results],
    })
}

fn set_up<V: View>(overlay: &mut Overlay<'_, V>, secret: u128, now: u64) -> BillingStatus {
    if overlay.record(&Row::Setup.key()).is_some() {
        return BillingStatus::Repeated;
    }
    let setup = Setup {
        secret,
        sequence: overlay.clock.sequence,
    };
    put(overlay, Row::Setup, setup.to_bytes(), now);
    BillingStatus::Ok
}

pub(super) fn record(value: Vec<u8>, now: u64) -> Record {
    Record {
        version: 1,
        timestamp: now,
        value,
        ..Record::default()
    }
}

/// Writes a row without an event. The caller has read the row, or knows that it is new.
pub(super) fn put<V: View>(overlay: &mut Overlay<'_, V>, row: Row<'_>, value: Vec<u8>, now: u64) {
    overlay.set_record(row.key(), record(value, now));
}
