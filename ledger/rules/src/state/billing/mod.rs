//! Applies billing commands. Each is atomic and independent of the others in its request.

mod accounts;
pub(super) mod declines;
pub(super) mod holds;
pub(super) mod import;
pub(super) mod reads;
mod stream;

use super::overlay::{WARM_TRANSFERS, next};
use super::{Broken, Overlay, View, legacy, payment, wallet};
use farthing_ledger::billing::legacy::Transaction as Lowered;
use farthing_ledger::billing::{
    BillingStatus, Command, Decoded, PAYMENTS_FEATURE_LEVEL, Row, Setup, Transaction, dated,
};
use farthing_ledger::{AccountId, NS_PER_S, Record, RequestResults, TransferId};

pub(super) fn apply<V: View>(
    overlay: &mut Overlay<'_, V>,
    commands: Vec<Decoded<'_>>,
    principal: &str,
) -> Result<RequestResults, Broken> {
    let item_count = commands.iter().map(|decoded| decoded.item_count).sum();
    let mut results = Vec::with_capacity(item_count);
    overlay.reserve(item_count / 2);
    let mut rest = commands.into_iter();
    loop {
        if rest.len() > 1 && rest.len().is_multiple_of(WARM_TRANSFERS) {
            overlay.warm(
                &mut rest.as_slice()[..WARM_TRANSFERS]
                    .iter()
                    .filter_map(reads::first_transfer),
            );
        }
        let Some(decoded) = rest.next() else {
            break;
        };
        let first = results.len();
        for _ in 0..decoded.item_count {
            overlay.clock.timestamp = next(overlay.clock.timestamp)?;
            results.push(BillingStatus::Ok.at(overlay.clock.timestamp));
        }
        let now = results[first].timestamp;
        let (options, legs) = (&decoded.options, &mut results[first + 1..]);
        results[first].status = match decoded.command {
            None => BillingStatus::Malformed.code(),
            Some(command) if command.is_typed() && !overlay.has_level(PAYMENTS_FEATURE_LEVEL) => {
                BillingStatus::Malformed.code()
            }
            Some(Command::Transaction(Transaction { id, key, .. }))
                if let Some(status) = check_date(overlay, Some(id), key, now) =>
            {
                status
            }
            // Its leader had not applied the raise, and so gave it a permanent id.
            Some(Command::Legacy(Lowered { key, .. }))
                if let Some(status) = check_date(overlay, None, key, now) =>
            {
                status
            }
            Some(Command::Setup(secret)) => set_up(overlay, secret, now).code(),
            Some(Command::Open(it)) => accounts::open(overlay, it, now)?,
            Some(Command::Update(it)) => accounts::update(
                overlay,
                (it.id, it.fingerprint),
                now,
                |overlay| match options.needs_wallets() {
                    true => legacy::change_wallet(overlay, AccountId(it.account), options, now),
                    false => accounts::edit(overlay, &it, now),
                },
            )?,
            Some(Command::Wallet(it)) => {
                accounts::update(overlay, (it.id, it.fingerprint), now, |overlay| {
                    wallet::settings::change(overlay, it.account, it.setting, None, now)
                })?
            }
            Some(Command::Stream(it)) => stream::apply(overlay, &it, principal, now, legs)?,
            Some(Command::Import(it)) => import::apply(overlay, it, principal, now)?,
            Some(Command::Transaction(it)) => payment::apply(overlay, it, principal, now, legs)?,
            Some(Command::Legacy(it)) => legacy::apply(overlay, it, options, principal, now, legs)?,
        };
        wallet::finish(overlay)?;
    }
    Ok(RequestResults {
        sections: vec![results],
    })
}

/// The status of a transaction whose key is refused for its date.
fn check_date<V: View>(
    overlay: &Overlay<'_, V>,
    id: Option<u128>,
    key: &str,
    now: u64,
) -> Option<u32> {
    let second = u64::from(dated::key_second(key)?);
    let seal = overlay.seal();
    if second < seal.dated_from? {
        return None;
    }
    let is_expired = seal.expired_seconds().contains(&second);
    match id.map(TransferId) {
        Some(id) if seal.expires(id) => overlay.is_archived(id).then_some(dated::KEY_EXPIRED),
        // The leader gives an expired key its late id if it only ends open holds.
        Some(_) if is_expired => None,
        Some(id) if dated::id_second(id.0) == Some(second) => {
            (second > now / NS_PER_S + dated::AHEAD_MAX_S).then_some(dated::KEY_AHEAD)
        }
        _ => Some(dated::KEY_AHEAD),
    }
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
