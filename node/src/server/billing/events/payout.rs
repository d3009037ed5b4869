//! The fields of a payout's record that events show. `docs/internals/disk.md` describes the record.

use farthing_ledger::custody::payout_id;
use farthing_ledger::{AccountId, Record, RecordKey};
use farthing_proto::convert::id::parse_id;
use serde::{Deserialize, Deserializer, de};

#[derive(Deserialize)]
pub(super) struct StoredPayout {
    #[serde(skip)]
    pub(super) id: u128,
    pub(super) payment: Payment,
    /// Ledger units per minor unit of the currency.
    pub(super) unit: u64,
    pub(super) phase: Phase,
    #[serde(default)]
    pub(super) history: Vec<Note>,
}

#[derive(Deserialize)]
pub(super) struct Payment {
    #[serde(deserialize_with = "account")]
    pub(super) account: AccountId,
    pub(super) ledger: u32,
    pub(super) amount: u64,
    pub(super) creditor: Creditor,
    #[serde(default)]
    pub(super) remittance: String,
}

#[derive(Deserialize)]
pub(super) struct Creditor {
    pub(super) name: String,
}

#[derive(Deserialize)]
pub(super) struct Phase {
    pub(super) is: String,
    pub(super) attempt: Option<Attempt>,
    #[serde(default)]
    pub(super) parts: Vec<String>,
}

#[derive(Deserialize)]
pub(super) struct Attempt {
    pub(super) rail: String,
}

#[derive(Deserialize)]
pub(super) struct Note {
    pub(super) class: String,
}

fn account<'de, D: Deserializer<'de>>(deserializer: D) -> Result<AccountId, D::Error> {
    parse_id(&String::deserialize(deserializer)?)
        .map(AccountId)
        .map_err(de::Error::custom)
}

impl StoredPayout {
    /// `None` for any other record.
    pub(super) fn read(key: &RecordKey, record: &Record) -> Option<Self> {
        let id = payout_id(key)?;
        Some(Self {
            id,
            ..serde_json::from_slice(&record.value).ok()?
        })
    }
}
