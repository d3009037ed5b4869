//! Version 3 of a block in `transfers`: one short row for each transfer, with its transaction's details and its [`Final`] rows.
//!
//! A block spans log entries and decodes without any other row. Within it, each id, UUID and text is stored once, and a balance as
//! its difference from the account's last. `docs/internals/disk.md` has the bytes.

mod read;
mod write;

use std::borrow::Cow;
use std::ops::Range;

use farthing_ledger::billing::Row;
use farthing_ledger::{Balances, Pending, PendingStatus, Record, TransferFlags, TransferId};
use farthing_ledger::{Event, TransferRow};
use farthing_proofs::Change;

use super::{current, details};
use crate::digest;

pub(crate) use write::{Encoded, Encoder};

pub(super) const VERSION: u8 = 3;
/// A block has the transfers of one such range of sequences at most, so every run cuts its blocks in the same places.
pub(crate) const SEQUENCES: u64 = if cfg!(test) { 32 } else { 128 };

/// The bytes of a transfer from its user data to its flags, which most transfers share with others.
const SHAPE: Range<usize> = 80..120;

/// The bits of a row's first byte.
mod head {
    pub(super) const NEW_ENTRY: u8 = 1;
    pub(super) const DETAILS: u8 = 2;
    /// Its id is one above that of the row before.
    pub(super) const NEXT_ID: u8 = 4;
    /// The bits from here on count its final rows.
    pub(super) const FINALS_SHIFT: u32 = 3;
}

/// The kinds of final rows. Each is about the row's transfer, or about the hold that it ends.
mod kind {
    pub(super) const OWN_HOLD: u64 = 0;
    pub(super) const ENDED_HOLD: u64 = 1;
    pub(super) const OWN_DRAW: u64 = 2;
    pub(super) const ENDED_DRAW: u64 = 3;
}

/// How a piece of text ends.
mod ending {
    pub(super) const LAST: u64 = 0;
    pub(super) const HYPHENATED_UUID: u64 = 1;
    pub(super) const SIMPLE_UUID: u64 = 2;
}

/// Two bits for each of the four balances of an account.
mod step {
    pub(super) const SAME: u8 = 0;
    pub(super) const PLUS_AMOUNT: u8 = 1;
    pub(super) const ZERO: u8 = 2;
    pub(super) const OTHER: u8 = 3;
}

/// The numbers before those of a block's earlier ids.
mod id {
    pub(super) const ZERO: u64 = 0;
    pub(super) const NEW: u64 = 1;
    pub(super) const NEW_DATED: u64 = 2;
    pub(super) const FIRST_KNOWN: u64 = 3;
}

/// A row of the state that can no longer change. It is stored with a transfer instead of in `current`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Final {
    /// A hold that has ended.
    Hold(Pending),
    /// The draw of a transfer that is no hold, or of a posted hold. That of any other hold changes at a late settlement.
    Draw(TransferId, Record),
}

impl Final {
    /// Its key in `current`.
    pub fn key(&self) -> Vec<u8> {
        match self {
            Self::Hold(hold) => current::pending_key(hold.transfer.id).to_vec(),
            Self::Draw(id, _) => current::record_key(&Row::Draw(*id).key()),
        }
    }

    /// Its value in `current`.
    pub fn value(&self) -> Vec<u8> {
        match self {
            Self::Hold(hold) => {
                let mut value = Vec::new();
                current::write_pending(hold, &mut value);
                value
            }
            Self::Draw(_, record) => record.to_bytes(),
        }
    }

    pub fn name(&self) -> FinalName {
        match self {
            Self::Hold(hold) => FinalName::Hold(hold.transfer.id),
            Self::Draw(id, _) => FinalName::Draw(*id),
        }
    }

    /// Its term in the digest.
    pub fn term(&self) -> u128 {
        match self {
            Self::Hold(hold) => digest::pending(hold),
            Self::Draw(id, record) => digest::record(&Row::Draw(*id).key(), record),
        }
    }
}

/// A row that may be a [`Final`] one.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum FinalName {
    Hold(TransferId),
    Draw(TransferId),
}

impl FinalName {
    /// From its key in `current`.
    #[inline]
    pub fn of(key: &[u8]) -> Option<Self> {
        let id = |bytes| super::u128_key(bytes).map(TransferId);
        match key {
            [current::TAG_PENDING, rest @ ..] => id(rest).map(Self::Hold),
            [current::TAG_RECORD, 0, 0, 0, 0, b'u', rest @ ..] => id(rest).map(Self::Draw),
            _ => None,
        }
    }

    pub fn transfer(self) -> TransferId {
        let (Self::Hold(id) | Self::Draw(id)) = self;
        id
    }
}

/// A transfer and what is stored with it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CompactRow<'a> {
    pub log_index: u64,
    /// The value of the transaction's event, which has the sequence before its first transfer's.
    pub details: Option<Cow<'a, [u8]>>,
    pub row: TransferRow,
    /// Its own, and those of a hold from an earlier run that it ends.
    pub(crate) finals: Vec<Final>,
}

impl CompactRow<'_> {
    pub fn first_sequence(&self) -> u64 {
        self.row.sequence - u64::from(self.details.is_some())
    }

    pub fn event(&self) -> Option<Event> {
        let (value, transfer) = (self.details.as_ref()?, &self.row.transfer);
        let sequence = self.first_sequence();
        Some(details::event(
            sequence,
            transfer.id.0,
            transfer.timestamp,
            value,
        ))
    }

    pub fn find(&self, name: FinalName) -> Option<&Final> {
        self.finals.iter().find(|row| row.name() == name)
    }

    /// Whether this row of its own transfer is either here or nowhere.
    pub(crate) fn decides(&self, name: FinalName) -> bool {
        let transfer = &self.row.transfer;
        match (self.find(FinalName::Hold(transfer.id)), name) {
            (None, _) => !transfer.flags.contains(TransferFlags::PENDING),
            (Some(Final::Hold(hold)), FinalName::Draw(_)) => hold.status == PendingStatus::Posted,
            (Some(_), _) => true,
        }
    }
}

/// A decoded block, or part of one. Its sequences are consecutive.
#[derive(PartialEq, Eq, Debug)]
pub struct CompactBlock {
    pub rows: Vec<CompactRow<'static>>,
}

impl CompactBlock {
    /// The row that has this sequence as its transfer or its event.
    pub fn row(&self, sequence: u64) -> Option<&CompactRow<'static>> {
        let position = self.rows.partition_point(|row| row.row.sequence < sequence);
        let row = self.rows.get(position)?;
        (row.first_sequence() <= sequence).then_some(row)
    }

    pub fn change(&self, sequence: u64) -> Option<Change> {
        let row = self.row(sequence)?;
        match row.row.sequence == sequence {
            true => Some(Change::Transfer(row.row)),
            false => row.event().map(Change::Event),
        }
    }

    pub fn changes(&self) -> impl Iterator<Item = Change> {
        self.rows.iter().flat_map(|row| {
            let event = row.event().map(Change::Event);
            event.into_iter().chain([Change::Transfer(row.row)])
        })
    }
}

fn totals(balances: &Balances) -> [u128; 4] {
    [
        balances.debits_pending,
        balances.debits_posted,
        balances.credits_pending,
        balances.credits_posted,
    ]
}

#[cfg(test)]
mod tests;
