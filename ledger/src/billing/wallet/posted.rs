//! How much of a wallet's posted balance was granted credit at any time, from feature level 4.
//!
//! A row for every charge would be large. Charges normally spend the grants in their order, and then cash, so the account's posted
//! debits tell what is left. A row is written only when credit changes in any other way.

use super::{Draw, DrawKind, Part, Wallet, WalletExtension};
use crate::Account;
use crate::billing::encoding::layout;

/// The credit in a wallet's posted balance, whether or not holds reserve it.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
#[non_exhaustive]
pub struct PostedCredit {
    /// The account's posted debits at that point.
    pub debits_posted: u128,
    /// What is left of each grant, in spending order. None is zero.
    pub parts: Vec<Part>,
    /// What is left of grants that have been revoked or swept.
    pub ended: u128,
}
layout!(PostedCredit, usually 128: debits_posted, parts, ended);

impl PostedCredit {
    /// The credit that a wallet has now.
    pub fn of(account: &Account, wallet: &Wallet, extension: &WalletExtension) -> Self {
        let left = wallet.grants.iter().filter(|grant| !grant.is_spent());
        Self {
            debits_posted: account.debits_posted,
            parts: left
                .map(|grant| grant.part(grant.remaining.saturating_add(grant.held)))
                .collect(),
            ended: wallet
                .lapsed
                .saturating_add(extension.ended_held.unwrap_or(0)),
        }
    }

    /// The credit once the account's posted debits have reached this amount, if no later row exists by then.
    #[must_use]
    pub fn after(mut self, debits_posted: u128) -> Self {
        spend(
            &mut self.parts,
            debits_posted.saturating_sub(self.debits_posted),
        );
        Self {
            debits_posted,
            ..self
        }
    }

    /// Applies the draw of a posted transfer. History from below feature level 4 has no rows, and is replayed this way.
    pub fn replay(&mut self, draw: &Draw) {
        for change in &draw.parts {
            let known = self.parts.iter_mut().find(|it| it.grant == change.grant);
            match (draw.kind, known) {
                (DrawKind::Granted | DrawKind::Restored, None) => self.parts.push(*change),
                (DrawKind::Granted | DrawKind::Restored, Some(part)) => {
                    part.amount = part.amount.saturating_add(change.amount);
                }
                (DrawKind::Spent | DrawKind::Returned, Some(part)) => {
                    part.amount = part.amount.saturating_sub(change.amount);
                    // Holds can keep a part of a grant that has ended.
                    if draw.kind == DrawKind::Returned && draw.settlement.is_none() {
                        part.expires_at = 0;
                    }
                }
                _ => {}
            }
        }
        self.parts.retain(|part| part.amount > 0);
    }

    /// The credit that is valid at `time` (ns), and the credit that has expired or was revoked.
    pub fn valid_and_ended(&self, time: u64) -> (u128, u128) {
        let sum = |is_valid| {
            let parts = self.parts.iter();
            parts
                .filter(|part| (time < part.expires_at) == is_valid)
                .fold(0, |sum: u128, part| sum.saturating_add(part.amount))
        };
        (sum(true), sum(false).saturating_add(self.ended))
    }
}

/// Takes an amount from these parts in order, and removes those that it uses up.
pub(super) fn spend(parts: &mut Vec<Part>, mut amount: u128) {
    parts.retain_mut(|part| {
        let taken = part.amount.min(amount);
        amount -= taken;
        part.amount -= taken;
        part.amount > 0
    });
}
