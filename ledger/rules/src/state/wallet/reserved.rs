//! Debits that an edge's reservation covers.
//!
//! When a settlement voids a reservation, credit that has ended under it is *parked*: it counts as lapsed, and is queued for its
//! return only when the chain ends. Until then the payments and the next reservation can take it.

use farthing_ledger::billing::wallet::{Part, Sweep};

use super::holds::Carry;
use super::{WalletRow, grants, load, store};
use crate::state::{Overlay, View};

/// What a reservation adds to one debit of its account.
#[derive(Clone, Copy, Default)]
pub(in crate::state) struct Reserved<'a> {
    pub(in crate::state) slot: usize,
    /// It was admitted with the reservation, so no limit declines it now.
    pub(in crate::state) own: u128,
    /// The rest of the reservation, which the debit must leave.
    pub(in crate::state) others: u128,
    /// The parked credit that it takes first.
    pub(in crate::state) parked: &'a [Part],
    /// For the next reservation: the only grants that it takes from, and the most that it takes.
    pub(in crate::state) grants: Option<(&'a [u128], u128)>,
}

impl Carry {
    /// The terms of a payment of `amount` out of this voided reservation.
    pub(in crate::state) fn cover(&self, amount: u128) -> Reserved<'static> {
        Reserved {
            slot: self.slot,
            own: amount.min(self.amount),
            others: self.amount.saturating_sub(amount),
            ..Reserved::default()
        }
    }

    /// What that payment leaves. Any cost above it came from other funds.
    pub(in crate::state) fn after(mut self: Box<Self>, cover: &Reserved<'_>) -> Box<Self> {
        self.amount = cover.others;
        self
    }
}

pub(in crate::state) fn sum(parts: &[Part]) -> u128 {
    parts.iter().map(|part| part.amount).sum()
}

/// Removes up to `amount` from the first parts, and returns that.
pub(in crate::state) fn split_off(parts: &mut Vec<Part>, mut amount: u128) -> Vec<Part> {
    let mut taken = Vec::new();
    parts.retain_mut(|part| {
        let most = part.amount.min(amount);
        (amount, part.amount) = (amount - most, part.amount - most);
        taken.extend((most > 0).then_some(Part {
            amount: most,
            ..*part
        }));
        part.amount > 0
    });
    taken
}

impl WalletRow {
    /// Parks released credit if its grant has ended.
    pub(super) fn park(&mut self, part: Part, now: u64) -> bool {
        let is_live = now < part.expires_at && self.grants.iter().any(|it| it.id == part.grant);
        if is_live || part.amount == 0 {
            return false;
        }
        self.lapsed += part.amount;
        self.is_irregular = true;
        true
    }

    /// Spends or holds up to `amount` of this parked credit.
    pub(super) fn take_parked(
        &mut self,
        parked: &[Part],
        amount: u128,
        is_hold: bool,
    ) -> Vec<Part> {
        let parts = split_off(&mut parked.to_vec(), amount);
        for part in &parts {
            self.lapsed -= part.amount;
            self.is_irregular = true;
            let listed = self.wallet.grants.iter_mut().find(|it| it.id == part.grant);
            let held = listed.map(|grant| &mut grant.held);
            if let Some(held) = held.or(self.extension.ended_held.as_mut())
                && is_hold
            {
                *held += part.amount;
            }
        }
        parts
    }
}

/// Gives back the parked credit that nothing has taken.
pub(in crate::state) fn give_back<V: View>(
    overlay: &mut Overlay<'_, V>,
    slot: usize,
    parked: &[Part],
) {
    let (account, now) = (overlay.account(slot).id, overlay.clock.timestamp);
    let mut wallet = load(overlay, slot);
    for part in parked {
        // The chain's last item may have queued the same grant at this tick.
        let sweep = Sweep {
            due_at: now,
            queued_at: now,
            grant: part.grant,
        };
        let queued = grants::lapse(overlay, sweep).map_or(0, |it| it.part.amount);
        let amount = part.amount + queued;
        wallet.lapsed -= amount;
        wallet.is_irregular = true;
        grants::give_back(overlay, account, &mut wallet, Part { amount, ..*part }, now);
    }
    store(overlay, slot, &wallet, now);
}
