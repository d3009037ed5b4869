//! Writes the rows of [`PostedCredit`].

use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::{Grant, Part, PostedCredit};

use super::{WalletRow, load, put};
use crate::state::{Overlay, View};

impl WalletRow {
    /// Notes a posted debit of `amount`, once it has spent `parts`.
    pub(super) fn note_debit(&mut self, amount: u128, parts: &[Part]) {
        let first_left = self.grants.iter().position(|grant| !grant.is_spent());
        let in_turn = &self.grants[..first_left.map_or(self.grants.len(), |at| at + 1)];
        let is_in_turn = |part: &Part| in_turn.iter().any(|grant| grant.id == part.grant);
        let has_cash = parts.iter().map(|part| part.amount).sum::<u128>() < amount;
        self.is_irregular |= !parts.iter().all(is_in_turn) || (has_cash && first_left.is_some());
    }

    /// Notes that a grant has left the wallet's row for good.
    pub(super) fn note_end(&mut self, grant: &Grant) {
        self.is_irregular = true;
        if let Some(held) = &mut self.extension.ended_held {
            *held += grant.held;
        }
    }
}

/// Ends a transfer, chain, command or pulse.
#[inline]
pub(super) fn finish<V: View>(overlay: &mut Overlay<'_, V>) {
    while let Some(slot) = overlay.irregular.pop() {
        write(overlay, slot);
    }
    overlay.finished_sequence = overlay.clock.sequence;
}

#[cold]
fn write<V: View>(overlay: &mut Overlay<'_, V>, slot: usize) {
    let (account, row) = (*overlay.account(slot), load(overlay, slot));
    let credit = PostedCredit::of(&account, &row.wallet, &row.extension);
    // No other command has this tick, so the row is new.
    let now = overlay.clock.timestamp;
    let key = Row::PostedCredit(account.id, overlay.finished_sequence + 1, now);
    put(overlay, key, credit.to_bytes(), now);
}
