//! Checks the labels, quantities and time of use of a transaction.

use std::collections::BTreeMap;

use farthing_ledger::AccountId;
use farthing_ledger::NS_PER_S;
use farthing_ledger::billing::wallet::SPENDERS_MAX;
use farthing_ledger::billing::{LegKind, USAGE_AGE_MAX_NS, Usage};
use farthing_proto::v1;

use super::Failure;
use super::commit::Permission;
use super::draft::Draft;
use super::input::invalid;
use super::wallets::terms::spender;

/// The ledger allows a day more.
const AGE_MAX_NS: u64 = USAGE_AGE_MAX_NS - 86_400 * NS_PER_S;
/// How far a sender's clock may be ahead.
const AHEAD_MAX_NS: u64 = 300 * NS_PER_S;

/// The distinct labels of a transaction, with that of its legs first.
pub(super) fn spenders(sent: &v1::Transaction) -> Result<Vec<&str>, Failure> {
    let too_many = || invalid("spenders", format!("the limit is {SPENDERS_MAX} labels"));
    if sent.spenders.len() > SPENDERS_MAX {
        return Err(too_many());
    }
    // They would bind only the cost above the hold, so the estimate would decide what they count.
    let is_capture = |leg: &v1::Leg| leg.kind() == v1::LegKind::Capture;
    if !sent.spenders.is_empty() && sent.legs.iter().any(is_capture) {
        let why =
            "a capture or settlement counts under the labels of its hold; give them to the hold";
        return Err(invalid("spenders", why));
    }
    let first = spender("spender", sent.spender())?;
    let mut labels = Vec::from_iter((!first.is_empty()).then_some(first));
    for label in &sent.spenders {
        if spender("spenders", label)?.is_empty() {
            return Err(invalid("spenders", "a label must not be empty"));
        }
        if !labels.contains(&label.as_str()) {
            labels.push(label);
        }
    }
    match labels.len() {
        0..=SPENDERS_MAX => Ok(labels),
        _ => Err(too_many()),
    }
}

pub(super) fn read(sent: &v1::Transaction) -> Result<Usage<'_>, Failure> {
    let quantities = sent.quantities.iter();
    let usage = Usage {
        used_at: sent.used_at,
        quantities: quantities
            .map(|(name, value)| (name.as_str(), *value))
            .collect(),
    };
    let is_charge =
        |leg: &v1::Leg| matches!(leg.kind(), v1::LegKind::Transfer | v1::LegKind::Capture);
    if sent.used_at != 0 && !sent.legs.iter().all(is_charge) {
        let why = "only transfers, captures and settlements have a time of use";
        return Err(invalid("used_at", why));
    }
    let is_refund = |leg: &v1::Leg| leg.kind() == v1::LegKind::Refund;
    if !sent.quantities.is_empty()
        && sent.legs.iter().any(is_refund)
        && !sent.legs.iter().all(is_refund)
    {
        let why = "those of a refund are subtracted, so it cannot share them with other legs";
        return Err(invalid("quantities", why));
    }
    match usage.violation() {
        Some(why) => Err(invalid("quantities", why)),
        None => Ok(usage),
    }
}

/// Adds the permission to state a time of use for each payer, and checks that time against `now` (ns).
pub(super) fn backdate(draft: &mut Draft, used_at: u64, now: u64) -> Result<(), Failure> {
    for leg in &draft.legs {
        leg.plan(|planned| {
            let (ledger, payer) = (planned.transfer.ledger, planned.transfer.debit_account_id);
            if planned.kind != LegKind::Share && payer != AccountId::ZERO {
                let permission = Permission::BackdateUsage(ledger, payer);
                draft.needs.others.push(permission);
            }
        });
    }
    if used_at < now.saturating_sub(AGE_MAX_NS) {
        return Err(invalid("used_at", "is more than 90 days ago"));
    }
    if used_at > now.saturating_add(AHEAD_MAX_NS) {
        return Err(invalid(
            "used_at",
            "is more than five minutes in the future",
        ));
    }
    Ok(())
}

pub(super) fn quantities(usage: &Usage<'_>) -> BTreeMap<String, u64> {
    let each = usage.quantities.iter();
    each.map(|(name, value)| ((*name).to_owned(), *value))
        .collect()
}
