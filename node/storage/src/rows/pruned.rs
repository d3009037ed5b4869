//! What stands for the pruned history in the family `current`.
//!
//! Up to [`Pruned::sequence`], the family `events` keeps only [permanent](is_permanent) events, and `transfers` nothing. The few
//! transfers that are still needed become [`Kept`] rows.

use bincode::config::standard;
use bincode::{Decode, Encode};
use farthing_ledger::billing::{BillingEvent, dated};
use farthing_ledger::{AccountId, Event, EventBody};
use farthing_proofs::Change;
use xxhash_rust::xxh3::xxh3_128;

use super::current::{TAG_KEPT, TAG_OPENING, id_key};
use crate::Error;

const VERSION: u8 = 1;
/// It ends with [`Expired`].
const VERSION_WITH_EXPIRED: u8 = 2;
/// The bytes of its default.
const NONE_EXPIRED: [u8; 3] = [0; 3];

/// The result of replaying the changes up to `sequence`. Sums are modulo 2^128.
#[derive(Clone, PartialEq, Eq, Default, Debug, Encode, Decode)]
pub struct Replayed {
    pub sequence: u64,
    pub transfers: u64,
    pub holds: u64,
    /// Open holds from below feature level 2, which no index lists.
    pub(crate) unindexed_holds: u64,
    pub(crate) last_transfer_timestamp: u64,
    pub(crate) last_account_timestamp: u64,
    /// A sum of hashes over each account's balances.
    pub balances: u128,
    /// A sum of hashes over the open holds.
    pub open_holds: u128,
    /// See [`farthing_rules::invariants::BillingAudit::sums`].
    pub billing: [u128; 3],
}

/// The dated keys that a node has forgotten.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Encode, Decode)]
pub struct Expired {
    /// Their first second, and the one after their last.
    pub seconds: (u64, u64),
    /// The refused ids among them.
    pub refused: u64,
}

impl Expired {
    pub fn contains(&self, id: u128) -> bool {
        dated::ids(self.seconds.0..self.seconds.1).contains(&id)
    }
}

/// What verification and queries need to know of the deleted rows.
#[derive(Clone, PartialEq, Eq, Default, Debug, Encode, Decode)]
pub struct Pruned {
    pub replayed: Replayed,
    /// Where the last step began. Its rows in the other families may still exist.
    pub previous: u64,
    /// ns. The latest timestamp of a transfer or expiry.
    pub time: u64,
    /// The sequence and timestamp of the first transfer, or zeros.
    pub(crate) first_transfer: (u64, u64),
    /// The digest's terms of the pruned changes and deleted rows, less the [`term`] of each row that stands for them.
    pub digest: u128,
    /// The sum and count with which verification checks that every id is still in the index.
    pub ids: (u128, u64),
    pub(crate) deleted_holds: u64,
    /// What the deleted refund totals add to [`Replayed::billing`].
    pub(crate) refund_totals: [u128; 3],
    pub expired: Expired,
}

impl Pruned {
    /// The last pruned change, which ends a log entry; 0 if there is none.
    pub fn sequence(&self) -> u64 {
        self.replayed.sequence
    }

    pub fn to_bytes(&self) -> Result<Vec<u8>, Error> {
        let mut bytes = bincode::encode_to_vec((VERSION_WITH_EXPIRED, self), standard())
            .map_err(|error| Error::Broken(format!("cannot encode the pruning record: {error}")))?;
        if self.expired == Expired::default() {
            bytes[0] = VERSION;
            bytes.truncate(bytes.len() - NONE_EXPIRED.len());
        }
        Ok(bytes)
    }

    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let bytes = match bytes.split_first()? {
            (&VERSION, rest) => [rest, &NONE_EXPIRED].concat(),
            (&VERSION_WITH_EXPIRED, rest) => rest.to_vec(),
            _ => return None,
        };
        let (pruned, length) = bincode::decode_from_slice(&bytes, standard()).ok()?;
        (length == bytes.len()).then_some(pruned)
    }
}

/// Whether pruning leaves this event where it is. Lists of accounts, streams and records read such events.
pub(crate) fn is_permanent(event: &Event) -> bool {
    !matches!(event.body, EventBody::TransferExpired { .. })
        && !matches!(BillingEvent::of(event), Some(BillingEvent::Transaction(..)))
}

/// The digest's term of the value of a kept or opening row.
pub(crate) fn term(key: &[u8], value: &[u8]) -> u128 {
    xxh3_128(&[key, value].concat())
}

/// The same of a permanent event, which the Merkle tree can no longer check.
pub(crate) fn event_term(event: Event) -> u128 {
    let mut bytes = Vec::new();
    Change::Event(event).write_to(&mut bytes);
    xxh3_128(&bytes)
}

/// value = `is_open u8`, then the change as the Merkle tree hashes it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Kept {
    /// Whether it is a hold that no pruned change has ended.
    pub is_open: bool,
    pub change: Change,
}

impl Kept {
    pub fn key(sequence: u64) -> [u8; 9] {
        let mut key = [TAG_KEPT; 9];
        super::put(&mut key, 1, sequence.to_be_bytes());
        key
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![self.is_open.into()];
        self.change.write_to(&mut bytes);
        bytes
    }

    pub fn read(key: &[u8], value: &[u8]) -> Option<Self> {
        let (&flag @ (0 | 1), change) = value.split_first()? else {
            return None;
        };
        let change =
            Change::from_bytes(change).filter(|change| Self::key(change.sequence()) == key)?;
        Some(Self {
            is_open: flag == 1,
            change,
        })
    }
}

/// The pruned part of an account's history. value = `first u64, is_whole u8`, then `last` as the Merkle tree hashes it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Opening {
    /// The sequence of its first change.
    pub first: u64,
    /// Whether every change is kept, and still listed in the family `history`.
    pub(crate) is_whole: bool,
    /// It has the balances that the retained history begins with.
    pub last: Change,
}

impl Opening {
    pub fn key(account: AccountId) -> [u8; 17] {
        id_key(TAG_OPENING, account.0)
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.first.to_le_bytes().to_vec();
        bytes.push(self.is_whole.into());
        self.last.write_to(&mut bytes);
        bytes
    }

    pub fn read(value: &[u8]) -> Option<Self> {
        let (first, rest) = value.split_first_chunk()?;
        let (&flag @ (0 | 1), last) = rest.split_first()? else {
            return None;
        };
        Some(Self {
            first: u64::from_le_bytes(*first),
            is_whole: flag == 1,
            last: Change::from_bytes(last)?,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use farthing_ledger::billing::wallet::{Draw, Part};
    use farthing_ledger::{Transfer, TransferId, TransferRow};
    use farthing_rules::invariants::BillingAudit;

    use super::*;

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// A difference is a broken format.
    #[test]
    fn the_stored_bytes_are_fixed() {
        let transfer = Transfer {
            id: TransferId(7),
            amount: 3,
            ..Transfer::default()
        };
        let (mut audit, parts) = (
            BillingAudit::default(),
            vec![Part {
                grant: 1,
                expires_at: 2,
                amount: 3,
            }],
        );
        audit.draw(
            &Draw {
                parts,
                ..Draw::default()
            },
            &transfer,
        );
        let replayed = Replayed {
            sequence: 1,
            transfers: 2,
            holds: 3,
            unindexed_holds: 4,
            last_transfer_timestamp: 5,
            last_account_timestamp: 6,
            balances: 7,
            open_holds: 8,
            billing: audit.sums().unwrap(),
        };
        let pruned = Pruned {
            replayed,
            previous: 9,
            time: 10,
            first_transfer: (11, 12),
            digest: 13,
            ids: (14, 15),
            deleted_holds: 16,
            refund_totals: [17, 18, 19],
            expired: Expired::default(),
        };
        let change = Change::Transfer(TransferRow {
            sequence: 9,
            transfer,
            debit_after: Default::default(),
            credit_after: Default::default(),
        });
        let kept = Kept {
            is_open: true,
            change: change.clone(),
        };
        let opening = Opening {
            first: 4,
            is_whole: true,
            last: change,
        };
        let rows = [
            pruned.to_bytes().unwrap(),
            kept.to_bytes(),
            opening.to_bytes(),
        ];
        assert_eq!(
            rows.each_ref().map(|row| hex(row)),
            [
                "01010203040506070800fea5093f111e940375082de9ef80f0c64700090a0b0c0d0e0f10111213",
                "010900000000000000010000004100000007000000000000000300000000000000",
                "0400000000000000010900000000000000010000004100000007000000000000000300000000000000",
            ]
        );
        assert_eq!(Pruned::from_bytes(&rows[0]).as_ref(), Some(&pruned));
        let expired = Expired {
            seconds: (20, 21),
            refused: 22,
        };
        let later = Pruned { expired, ..pruned };
        let bytes = later.to_bytes().unwrap();
        assert_eq!(bytes, [&[2], &rows[0][1..], &[20, 21, 22]].concat());
        assert_eq!(Pruned::from_bytes(&bytes), Some(later));
        assert_eq!(Kept::read(&Kept::key(9), &rows[1]), Some(kept));
        assert_eq!(Opening::read(&rows[2]), Some(opening));
    }
}
