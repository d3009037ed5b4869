//! What an edge adds to a settlement from feature level 5. They travel as [`crate::edge::Directive`]s.

use super::encoding::{layout, numbered};
use super::{Intent, Leg, Pay, Settle, Shortfall, Transaction};
use crate::entry::PRINCIPAL_BYTES_MAX;
use crate::{AccountId, Transfer, TransferId};

/// Payees in a [`ReservedCredit`].
pub const RESERVED_PAYEES_MAX: usize = super::LEGS_MAX;

/// What an edge has decided.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum EdgeKind {
    /// It accepted a payment of a fixed amount.
    #[default]
    Charge = 1,
    /// It accepted the cost of a metered call. Another cost under the same key is the same call.
    Call = 2,
    /// It declined a payment, or a hold has ended without a cost. The ledger only stores that under the key.
    Unpaid = 3,
}
numbered!(EdgeKind: Charge, Call, Unpaid);

/// What the key of a metered call's settlement ends in.
pub const COST_SUFFIX: &str = ":cost";
/// What the key of its void ends in.
pub const VOID_SUFFIX: &str = ":void";

impl EdgeKind {
    /// A stored fingerprint has 64 bits. That of an edge's payment has its kind above them.
    pub fn mark(self, fingerprint: u128) -> u128 {
        (self as u128) << 64 | fingerprint & u128::from(u64::MAX)
    }

    /// The kind in a stored fingerprint.
    pub fn of(fingerprint: u128) -> Option<Self> {
        [Self::Charge, Self::Call]
            .into_iter()
            .find(|kind| kind.mark(fingerprint) == fingerprint)
    }
}

/// A client's transaction that an edge has decided.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct EdgeTransaction<'a> {
    /// How it is booked.
    pub kind: EdgeKind,
    /// The client.
    pub principal: &'a str,
    /// For a charge: its id at an edge that keeps keys apart from those of transactions. For a call: the id of `KEY:cost`.
    /// For a voided hold: that of `KEY:void`.
    pub other_id: TransferId,
    /// For a voided hold: that of the void.
    pub other_fingerprint: u64,
    /// ns. The edge's clock when it sent this, to correct the time of use if that clock is wrong.
    pub sent_at: u64,
    /// One payment or settlement, or a hold with or without its void.
    pub transaction: Transaction<'a>,
}
layout!(EdgeTransaction<'a>: kind, principal, other_id, other_fingerprint, sent_at, transaction);

impl EdgeTransaction<'_> {
    /// The items that stand for it in a request, one for each of its transfers. The ledger books at least `amount`, or nothing.
    pub fn items(&self, amount: u128) -> Vec<Transfer> {
        let Some(Leg { route, intent }) = self.transaction.legs.first() else {
            return Vec::new();
        };
        let first = match intent {
            Intent::Settle(settle) => route.post(settle.hold, amount),
            _ => route.transfer(amount),
        };
        let ids = (0..self.transaction.transfer_count()).map(|at| self.transaction.id + at as u128);
        let items = std::iter::once(first).chain(std::iter::repeat(route.transfer(0)));
        ids.zip(items)
            .map(|(id, item)| Transfer {
                id: TransferId(id),
                ..item
            })
            .collect()
    }

    /// Removes the void of an unpaid hold, and returns it without its key. That has no legs if there is no void.
    pub fn take_void(&mut self) -> Transaction<'static> {
        let legs = &mut self.transaction.legs;
        Transaction {
            id: self.other_id.0,
            fingerprint: self.other_fingerprint.into(),
            legs: legs.split_off(legs.len().min(1)),
            ..Transaction::default()
        }
    }

    /// A node authorises only the items, so the legs must do nothing that those do not show.
    pub fn is_valid(&self) -> bool {
        let (sent, is_unpaid) = (&self.transaction, self.kind == EdgeKind::Unpaid);
        let is_bounded = |shortfall| matches!(shortfall, Shortfall::Decline | Shortfall::Collect);
        let has_form = match &Vec::from_iter(sent.legs.iter().map(|leg| &leg.intent))[..] {
            [
                Intent::Pay(Pay {
                    shortfall,
                    fallbacks,
                    suspense: None,
                    ..
                }),
            ] => {
                is_bounded(*shortfall)
                    && fallbacks.is_empty()
                    && is_unpaid == sent.declined.is_some()
            }
            [Intent::Settle(Settle { shortfall, .. })] => {
                is_bounded(*shortfall) && self.kind == EdgeKind::Call && sent.declined.is_none()
            }
            [Intent::Hold(_)] => is_unpaid,
            [Intent::Hold(_), Intent::Void(hold)] => is_unpaid && hold.0 == sent.id,
            _ => false,
        };
        has_form
            && sent.is_valid()
            && sent.legs.iter().all(|leg| leg.route.user_data.is_none())
            && self.principal.len() <= PRINCIPAL_BYTES_MAX
    }
}

/// How a settlement uses granted credit. Credit that has ended under the old reservation still pays what the edge accepted before.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct ReservedCredit {
    /// The grants that the next reservation takes from.
    pub grants: Vec<u128>,
    /// How much of it is cash, as far as there is any.
    pub cash: u128,
    /// The accounts that the old reservation's credit may pay.
    pub payees: Vec<AccountId>,
    /// How much of its ended credit those payments may take.
    pub spend: u128,
    /// How much of its ended credit the next reservation may take over.
    pub keep: u128,
}
layout!(ReservedCredit: grants, cash, payees, spend, keep);
