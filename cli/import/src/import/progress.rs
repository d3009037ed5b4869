//! How far a file was imported, kept in the ledger's own record store.
//!
//! The record says: the first `rows` rows of a file with this fingerprint were all answered. It is no part of what
//! makes an import right (ids are derived, so a row sent twice is answered `exists`), it only spares a second run the
//! lookups. It is believed only after the rows at hand gave the same fingerprint, so an edited file is compared again.

use farthing_ledger::Transfer;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use xxhash_rust::xxh3::Xxh3Default;

use super::plan::Plan;
use super::spool::Spool;
use crate::failure::Failure;

/// Namespace of the records, in the ledger's record store. Numbers below 1,000 are Farthing's own.
pub const PROGRESS_NAMESPACE: u32 = 1;
/// Version 1 has a SHA-256 fingerprint, which costs more than parsing. It is still read.
const VERSION: u32 = 2;

/// XXH3-128 of the transfers so far.
pub(super) type Fingerprint = u128;

/// Takes the fingerprint of payments as they pass.
#[derive(Clone, Default)]
pub(super) struct Fingerprinter {
    hasher: Box<Xxh3Default>,
    /// Payments taken in.
    pub(super) rows: u64,
}

impl Fingerprinter {
    /// Takes in a payment: all of the transfer, so that other columns, codes or ledgers are another fingerprint.
    pub(super) fn payment(&mut self, transfer: &Transfer) {
        self.hasher.update(&transfer.to_bytes());
        self.rows += 1;
    }

    /// The fingerprint of everything taken in.
    pub(super) fn now(&self) -> Fingerprint {
        self.hasher.digest128()
    }
}

/// The hash of record keys and of version 1 fingerprints.
struct Version1(Sha256);

impl Version1 {
    fn new() -> Self {
        Self(Sha256::new_with_prefix(b"farthing import, version 1"))
    }

    fn payment(&mut self, transfer: &Transfer) {
        let bytes = transfer.to_bytes();
        self.0.update(b"p");
        self.0.update((bytes.len() as u64).to_le_bytes());
        self.0.update(bytes);
    }
}

/// Key of the record of the file that begins with this transfer.
pub(super) fn key(first: &Transfer) -> Vec<u8> {
    let mut hasher = Version1::new();
    hasher.payment(first);
    [b"import/", &hasher.0.finalize()[..]].concat()
}

/// The record's value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Progress {
    version: u32,
    /// Payments of the file, from its first, that were all answered.
    rows: u64,
    fingerprint: String,
    /// How many were refused, or skipped as changed.
    refused: u64,
}

impl Progress {
    pub(super) fn new(rows: u64, fingerprint: Fingerprint, refused: u64) -> Self {
        Self {
            version: VERSION,
            rows,
            fingerprint: format!("{fingerprint:032x}"),
            refused,
        }
    }

    /// The leading payments that the record proves to be booked. There are none if the file differs or a row was refused.
    pub(super) fn booked(&self, spool: &Spool, plan: &Plan) -> Result<Fingerprinter, Failure> {
        let (mut prefix, mut version_1) = (Fingerprinter::default(), Version1::new());
        if self.refused > 0 || self.rows > spool.count {
            return Ok(prefix);
        }
        spool.each(|index, payment| {
            if index < self.rows {
                let transfer = plan.transfer(&payment);
                prefix.payment(&transfer);
                if self.version == 1 {
                    version_1.payment(&transfer);
                }
            }
            Ok(())
        })?;
        let found = match self.version {
            1 => format!("{:x}", version_1.0.finalize()),
            _ => format!("{:032x}", prefix.now()),
        };
        Ok(if found == self.fingerprint {
            prefix
        } else {
            Fingerprinter::default()
        })
    }

    pub(super) fn to_value(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// Reads a value; `None` for what a later version wrote, which only costs the lookups.
    pub(super) fn from_value(value: &[u8]) -> Option<Self> {
        serde_json::from_slice(value)
            .ok()
            .filter(|progress: &Self| progress.version <= VERSION)
    }
}
