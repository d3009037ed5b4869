//! Takes credit from a wallet's grants.
//!
//! A hold is only an estimate, so it must not make another charge pay cash. A charge therefore also takes credit that holds
//! reserve, and leaves them the cash that it would have spent. The first of those holds to end releases that cash.

use farthing_ledger::billing::wallet::{GRANTS_MAX, Grant, Part};

use super::WalletRow;

#[derive(Clone, Copy)]
pub(super) enum Purpose {
    Hold,
    /// `backing` is the most cash that it may leave to holds in exchange for their credit.
    Charge {
        backing: u128,
    },
}

impl WalletRow {
    /// The usable credit that no hold reserves.
    pub(super) fn free_credit(&self, is_usable: impl Fn(&Grant) -> bool) -> u128 {
        self.grants
            .iter()
            .filter(|grant| is_usable(grant))
            .map(|grant| grant.remaining)
            .sum()
    }

    /// Takes up to `amount` from the usable grants, in their order.
    pub(super) fn spend(
        &mut self,
        is_usable: impl Fn(&Grant) -> bool,
        mut amount: u128,
        mut purpose: Purpose,
    ) -> Vec<Part> {
        let mut parts = Vec::new();
        for grant in self
            .wallet
            .grants
            .iter_mut()
            .filter(|grant| is_usable(grant))
        {
            let mut taken = grant.remaining.min(amount);
            grant.remaining -= taken;
            match &mut purpose {
                Purpose::Hold => grant.held += taken,
                Purpose::Charge { backing } => {
                    let part = grant.part(grant.held.min(amount - taken).min(*backing));
                    if part.amount > 0 && displace(&mut self.extension.displaced, part) {
                        grant.held -= part.amount;
                        *backing -= part.amount;
                        taken += part.amount;
                    }
                }
            }
            amount -= taken;
            parts.extend((taken > 0).then(|| grant.part(taken)));
        }
        parts
    }

    /// Ends a hold's reservation of `part`, and returns what is still credit. The caller spends that or gives it back.
    pub(super) fn unreserve(&mut self, mut part: Part) -> Part {
        self.extension.displaced.retain_mut(|displaced| {
            if displaced.grant == part.grant {
                let cash = displaced.amount.min(part.amount);
                displaced.amount -= cash;
                part.amount -= cash;
            }
            displaced.amount > 0
        });
        if let Some(grant) = self.grants.iter_mut().find(|grant| grant.id == part.grant) {
            debug_assert!(part.amount <= grant.held);
            grant.held = grant.held.saturating_sub(part.amount);
        } else if let Some(held) = &mut self.extension.ended_held {
            // Grants that ended below feature level 4 were not counted.
            self.is_irregular |= part.amount > *held;
            *held = held.saturating_sub(part.amount);
        }
        part
    }
}

/// Returns false if the list is full. Holds can outlive their grants, so it needs its own bound.
fn displace(displaced: &mut Vec<Part>, part: Part) -> bool {
    match displaced
        .iter()
        .position(|listed| listed.grant == part.grant)
    {
        Some(position) => displaced[position].amount += part.amount,
        None if displaced.len() < GRANTS_MAX => displaced.push(part),
        None => return false,
    }
    true
}

/// Appends parts, and adds those of a grant that is already listed to its part.
pub(super) fn merge(parts: &mut Vec<Part>, later: Vec<Part>) {
    for part in later {
        match parts.iter_mut().find(|listed| listed.grant == part.grant) {
            Some(listed) => listed.amount += part.amount,
            None => parts.push(part),
        }
    }
}
