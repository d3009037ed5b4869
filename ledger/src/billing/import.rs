//! The form of a transaction with [`super::Options::imported`].

use super::{Leg, Notes, Transaction};
use crate::transfer::{Transfer, TransferFlags};

impl<'a> Transaction<'a> {
    /// The transaction that imports a transfer. It has no key, because the transfer's id already finds repeats.
    pub fn importing(transfer: Transfer, notes: Notes<'a>) -> Self {
        Self {
            id: transfer.id.0,
            legs: vec![Leg {
                transfer,
                refund_of: None,
            }],
            notes,
            ..Self::default()
        }
    }

    /// Its transfer, if it is a valid import: one single-phase transfer with the transaction's id.
    pub fn imported_transfer(&self) -> Option<Transfer> {
        let [
            Leg {
                transfer,
                refund_of: None,
            },
        ] = self.legs[..]
        else {
            return None;
        };
        let is_valid = transfer.id.0 == self.id
            && TransferFlags::IMPORTED.contains(transfer.flags)
            // From feature level 4, a payment that an edge left to the ledger has its edge key.
&& (self.key.is_empty() || (crate::edge::is_keyed(self.id) && transfer.flags.0 == 0 && self.key.len() <= super::KEY_BYTES_MAX))
            && self.declined.is_none()
            && self.notes.violation().is_none();
        is_valid.then_some(transfer)
    }
}
