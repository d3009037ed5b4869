//! The record of a payout as its payer sends it.

use farthing_ledger::billing::wallet::SERVICE_CODES_FROM;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::Record;

/// A payout that no worker has touched.
pub type NewPayout = Record<FirstPhase, ()>;

impl NewPayout {
    /// Reads the record that a client sends to start a payout. `None` unless it is exactly that of a new payout.
    #[must_use]
    pub fn parse_request(text: &[u8]) -> Option<Self> {
        parse_exactly(text).filter(is_untouched)
    }
}

/// The phase of a [`NewPayout`].
#[derive(Debug, Serialize, Deserialize)]
pub struct FirstPhase {
    is: String,
    at: u64,
}

/// The fields that only workers use. They are parsed to refuse repeated ones, which a [`Value`] would hide.
#[derive(Deserialize)]
struct WorkerFields {
    safety: Safety,
    #[serde(default, rename = "details")]
    _details: Value,
}

#[derive(Deserialize)]
struct Safety {
    orders: u32,
}

/// Accepts only the JSON that a worker would write for the parsed payout, so that both read the same from it.
fn parse_exactly(text: &[u8]) -> Option<NewPayout> {
    let payout: NewPayout = serde_json::from_slice(text).ok()?;
    let WorkerFields { safety, .. } = serde_json::from_slice(text).ok()?;
    let mut expected = serde_json::to_value(&payout).ok()?;
    expected["safety"] = json!({"orders": safety.orders});
    let mut given: Map<String, Value> = serde_json::from_slice(text).ok()?;
    given.remove("details");
    // Workers read these spellings alike: any form of the account's id, and a null rail.
    let payment = given.get_mut("payment")?.as_object_mut()?;
    payment.insert("account".into(), expected["payment"]["account"].clone());
    payment.retain(|_, value| !value.is_null());
    (safety.orders == 0 && expected.as_object() == Some(&given)).then_some(payout)
}

fn is_untouched(payout: &NewPayout) -> bool {
    let payment = &payout.payment;
    let parties = [&payment.debtor, &payment.creditor].into_iter();
    let mut texts = parties
        .flat_map(|party| [&party.name, &party.account, &party.bank])
        .chain([&payment.remittance])
        .chain(&payment.rail);
    payout.hold == payout.id
        && (payout.phase.is.as_str(), payout.phase.at) == ("ready", payout.since)
        && (payout.attempts, payout.patience, payout.shares) == (0, 0, 0)
        && payout.avoid.is_empty()
        && payout.history.is_empty()
        && payout.run.is_none()
        && (payment.payee_fee, payment.returned_fee) == (0, 0)
        && payment.amount > 0
        // Events and forecasts would take it for a deposit or a treasury move.
        && payment.code < SERVICE_CODES_FROM
        && payment.currency.len() == 3
        && payment.currency.bytes().all(|letter| letter.is_ascii_uppercase())
        && !texts.any(|text| text.contains(char::is_control))
}
