//! The commands that book transfers under a key or an id.

use super::encoding::layout;
use super::wallet::{SPENDERS_MAX, is_spender};
use super::{
    Intent, KEY_BYTES_MAX, LEGS_MAX, Leg, Notes, Planned, QUANTIFIED_TRANSFERS_MAX, Usage,
};
use crate::{Transfer, TransferFlags};

/// The status of a transaction or stream change that names a missing or closed account. It leaves the key unused, and the
/// result of the leg says which. Clients get a refusal instead.
pub const ACCOUNT_UNUSABLE: u32 = 2002;

/// Applies all of its legs or none. One item, and one more for each transfer.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Transaction<'a> {
    /// Derived from its key: a multiple of [`LEGS_MAX`]. Its transfers count up from this.
    pub id: u128,
    /// Hash of its content.
    pub fingerprint: u128,
    /// A leg that the leader could not resolve, and its status. It is logged so that a late duplicate gets the same result.
    pub declined: Option<(u8, u32)>,
    /// The labels whose spending limits apply.
    pub spenders: Vec<&'a str>,
    /// In order. Together they book at most [`LEGS_MAX`] transfers.
    pub legs: Vec<Leg>,
    /// Its idempotency key.
    pub key: &'a str,
    /// Description and metadata.
    pub notes: Notes<'a>,
    /// Quantities and time of use.
    pub usage: Usage<'a>,
}
layout!(Transaction<'a>: id, fingerprint, declined, spenders, legs, key, notes; usage);

impl Transaction<'_> {
    /// Visits the transfers of all legs in order.
    pub fn plan(&self, mut visit: impl FnMut(Planned)) {
        self.legs.iter().for_each(|leg| leg.plan(&mut visit));
    }

    /// The number of transfers that it books.
    pub fn transfer_count(&self) -> usize {
        let mut count = 0;
        self.plan(|_| count += 1);
        count
    }

    /// The most transfers that it may book.
    pub fn transfers_max(&self) -> usize {
        match self.usage.quantities.is_empty() {
            true => LEGS_MAX,
            false => QUANTIFIED_TRANSFERS_MAX,
        }
    }

    /// Whether the wallet rules apply even to accounts without a wallet row.
    pub fn needs_wallets(&self) -> bool {
        !self.spenders.is_empty() || self.legs.iter().any(Leg::needs_wallets)
    }

    #[doc(hidden)]
    pub fn is_valid(&self) -> bool {
        let expires = |leg: &Leg| matches!(leg.intent, Intent::Expire(_));
        self.id != 0
            && self.id.is_multiple_of(LEGS_MAX as u128)
            && self.key.len() <= KEY_BYTES_MAX
            && self.spenders.len() <= SPENDERS_MAX
            && self.spenders.iter().all(|label| is_spender(label))
            && (1..=self.transfers_max()).contains(&self.transfer_count())
            && self.usage.violation().is_none()
            && self.legs.iter().all(Leg::is_valid)
            && (self.legs.len() == 1 || !self.legs.iter().any(expires))
            && self
                .declined
                .is_none_or(|(leg, status)| usize::from(leg) < self.legs.len() && status != 0)
            && self.notes.violation().is_none()
    }
}

/// A plain single-phase transfer with a description and metadata. Its id finds repeats. Two items.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Import<'a> {
    /// Its only flag may be `imported`.
    pub transfer: Transfer,
    /// Empty, except for a payment that an edge left to the ledger.
    pub edge_key: &'a str,
    /// Description and metadata.
    pub notes: Notes<'a>,
    /// ns. Its time of use; 0 = when it is booked. Spending limits follow any time, and reports one within
    /// [`USAGE_AGE_MAX_NS`](super::USAGE_AGE_MAX_NS).
    pub used_at: u64,
}
layout!(Import<'a>: transfer, edge_key, notes; used_at);

impl Import<'_> {
    /// Below this feature level, an import with a time of use is malformed.
    pub const USED_AT_FEATURE_LEVEL: u16 = 6;

    /// Whether the state machine accepts its form.
    pub fn is_valid(&self) -> bool {
        let is_edge_payment = crate::edge::is_keyed(self.transfer.id.0)
            && self.transfer.flags.0 == 0
            && self.edge_key.len() <= KEY_BYTES_MAX;
        TransferFlags::IMPORTED.contains(self.transfer.flags)
            && (self.edge_key.is_empty() || is_edge_payment)
            && self.notes.violation().is_none()
    }
}
