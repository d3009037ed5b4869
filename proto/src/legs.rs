//! What clients and nodes both need to know about a transaction's legs.

use crate::v1::{Leg, NewCreditGrant, Transaction};

impl Transaction {
    /// The label that it spends under; empty if no leg has one.
    #[must_use]
    pub fn spender(&self) -> &str {
        self.legs
            .iter()
            .map(|leg| leg.spender.as_str())
            .max()
            .unwrap_or_default()
    }

    /// Sets the options that the first leg carries for the whole transaction.
    #[must_use]
    pub fn with_options(mut self, spender: String, include_balances: bool) -> Self {
        if let Some(first) = self.legs.first_mut() {
            (first.spender, first.include_balances) = (spender, include_balances);
        }
        self
    }

    /// How many legs it counts as. Each fallback account adds one, and so does a settlement.
    #[must_use]
    pub fn transfers_max(&self) -> usize {
        self.legs
            .iter()
            .map(|leg| 1 + leg.fallback_accounts.len() + leg.shares.len() + usize::from(leg.settle))
            .sum()
    }
}

impl Leg {
    /// Whether the ledger decides how much each of its transfers moves.
    #[must_use]
    pub fn is_flexible(&self) -> bool {
        self.settle || self.incurred || self.on_shortfall != 0 || !self.fallback_accounts.is_empty()
    }
}

impl NewCreditGrant {
    /// The same grant in a form that a node refuses if it would ignore `remainder_to`.
    #[must_use]
    pub fn guarded(mut self) -> Self {
        if !self.remainder_to.is_empty() && self.paid_from.is_empty() {
            self.paid_from = std::mem::take(&mut self.from_account);
        }
        self
    }
}
