//! What an edge writes into the ledger's records about an allowance, in the same chain as the money: its terms, and what was thought
//! of each payment. The newest turn stands there; earlier ones are in the events.

use farthing_ledger::{AccountId, RecordKey};
use farthing_proto::services::{CAPS_PREFIX, OWN_KEYS_PREFIX};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The namespace of these records.
pub const ALLOWANCE_NAMESPACE: u32 = 7;
/// Bytes of a verdict, as `farthing-risk` writes it.
pub(super) const VERDICT_BYTES: usize = 32;
/// Bytes before the rows of a record with verdicts.
pub(super) const HEADER_BYTES: usize = 8;
const ROW_BYTES: usize = 32 + VERDICT_BYTES;
const ROWS_MAX: usize = (farthing_ledger::RECORD_VALUE_BYTES_MAX - HEADER_BYTES) / ROW_BYTES;
/// Version of all kinds of records.
pub(super) const VERSION: u8 = 1;

/// Key of a record: part 0 has the terms, the others have verdicts.
#[must_use]
pub fn record_key(allowance: u128, part: usize) -> Vec<u8> {
    let mut key = allowance.to_be_bytes().to_vec();
    key.push(u8::try_from(part).unwrap_or(u8::MAX));
    key
}

/// The record that lists an account's capped allowances, 16 bytes each.
#[must_use]
pub fn caps_key(account: AccountId) -> Option<RecordKey> {
    RecordKey::new(
        ALLOWANCE_NAMESPACE,
        &[CAPS_PREFIX, &account.0.to_be_bytes()].concat(),
    )
}

/// The record which says that this client has paid by key at an edge while it had no role, and so no key space.
#[must_use]
pub fn own_keys_key(principal: &str) -> Option<RecordKey> {
    RecordKey::new(
        ALLOWANCE_NAMESPACE,
        &[OWN_KEYS_PREFIX, &Sha256::digest(principal)[..16]].concat(),
    )
}

/// Whether an allowance is in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// It is.
    Open,
    /// What was left of it was given back.
    Closed,
}

/// The first record of an allowance, as JSON. Its operation id is that of the pending transfer that reserves the funds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordValue {
    /// The edge that keeps it.
    pub edge: String,
    /// Whether it is in use.
    pub state: State,
    /// Its [`super::Terms`].
    pub terms: super::Terms,
}

impl RecordValue {
    /// The value of the record.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        // Numbers, text and lists, which JSON can hold.
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// Reads it; `None` when it is of another version.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok()
    }
}

/// What was thought of a payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VerdictRow {
    /// The payment's place among everything that the edge accepted, from 1.
    pub sequence: u64,
    /// When it was decided, in ns since 1970, by the edge's clock.
    pub decided_at: u64,
    /// The transfer.
    pub transfer: u128,
    /// The verdict, as `farthing-risk` writes it.
    pub verdict: [u8; VERDICT_BYTES],
}

/// Values of records with these rows, as many as it takes.
#[must_use]
pub fn verdict_values(rows: impl Iterator<Item = VerdictRow>) -> Vec<Vec<u8>> {
    let mut values: Vec<Vec<u8>> = Vec::new();
    for (number, row) in rows.enumerate() {
        if number % ROWS_MAX == 0 {
            values.push(vec![VERSION, 0, 0, 0, 0, 0, 0, 0]);
        }
        if let Some(value) = values.last_mut() {
            value.extend_from_slice(&row.sequence.to_le_bytes());
            value.extend_from_slice(&row.decided_at.to_le_bytes());
            value.extend_from_slice(&row.transfer.to_le_bytes());
            value.extend_from_slice(&row.verdict);
        }
    }
    values
}

/// Reads a value of [`verdict_values`]; `None` when it is none.
#[must_use]
pub fn read_verdicts(value: &[u8]) -> Option<Vec<VerdictRow>> {
    let (header, rows) = value.split_at_checked(HEADER_BYTES)?;
    if header[0] != VERSION || rows.len() % ROW_BYTES != 0 {
        return None;
    }
    let rows = rows.chunks_exact(ROW_BYTES).map(|row| VerdictRow {
        sequence: number(row, 0),
        decided_at: number(row, 8),
        transfer: u128::from_le_bytes(part(row, 16)),
        verdict: part(row, 32),
    });
    Some(rows.collect())
}

/// `N` bytes of a row from a place on; rows are long enough.
pub(super) fn part<const N: usize>(bytes: &[u8], from: usize) -> [u8; N] {
    let mut part = [0; N];
    part.copy_from_slice(&bytes[from..from + N]);
    part
}

pub(super) fn number(bytes: &[u8], from: usize) -> u64 {
    u64::from_le_bytes(part(bytes, from))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::edge::Terms;

    #[test]
    fn verdicts_fill_records_and_are_read_again() {
        let row = |sequence: u64| VerdictRow {
            sequence,
            decided_at: sequence * 3,
            transfer: u128::from(sequence) << 70,
            verdict: [7; VERDICT_BYTES],
        };
        assert!(verdict_values(std::iter::empty()).is_empty());
        let values = verdict_values((1..=130).map(row));
        assert_eq!(values.len(), 3);
        assert!(values.iter().all(|value| value.len() <= 4_096));
        let read = values
            .iter()
            .flat_map(|value| read_verdicts(value).unwrap());
        assert!(read.eq((1..=130).map(row)));
        assert_eq!(read_verdicts(&values[0][..100]), None);
        assert_eq!(read_verdicts(&[]), None);
    }

    /// These stand in ledgers: they may only grow.
    #[test]
    fn the_text_is_what_it_was() {
        let value = RecordValue {
            edge: "berlin".into(),
            state: State::Open,
            terms: Terms::new(7, 840, u128::MAX),
        };
        let text = concat!(
            r#"{"edge":"berlin","state":"open","terms":{"account":7,"ledger":840,"name":"","#,
            r#""amount_max":340282366920938463463374607431768211455,"amount_min":0,"payment_max":null,"#,
            r#""caps":[],"codes":[],"valid_s":60,"grace_s":3600,"priority":0,"net":false,"offline_max":0}}"#
        );
        assert_eq!(String::from_utf8(value.to_bytes()).unwrap(), text);
        assert_eq!(RecordValue::from_bytes(text.as_bytes()), Some(value));
    }
}
