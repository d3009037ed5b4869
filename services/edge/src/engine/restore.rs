//! What of the engine is on disk, and how it is read back after a restart.

use std::hash::BuildHasher as _;

use farthing_client::edge::AllowanceId;

use super::Engine;
use crate::accepted::Accepted;
use crate::allowance::{Allowance, Saved};
use crate::clock::Now;
use crate::lesson::Taught;
use crate::note::Note;
use crate::risk::Risk;

impl Engine {
    /// What has to be on disk of an allowance; `None` when it is over and can be forgotten there.
    pub fn saved(&self, id: AllowanceId) -> Option<Vec<u8>> {
        let allowance = self.get(id)?;
        // Structs of numbers, text and lists, which JSON can hold.
        (!allowance.is_over()).then(|| serde_json::to_vec(&allowance.saved).unwrap_or_default())
    }

    /// Forgets an allowance that is over.
    pub fn forget(&mut self, id: AllowanceId) {
        self.end_lease(id);
        self.allowances.remove(id);
    }

    /// After a restart: an allowance as [`Engine::saved`] had it. All of them come before payments.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn restore_allowance(&mut self, saved: &[u8], now: &Now) -> Result<(), serde_json::Error> {
        let saved: Saved = serde_json::from_slice(saved)?;
        let id = saved.terms.id(&self.settings.edge);
        let place = (saved.terms.account, saved.terms.ledger);
        self.sequence = self.sequence.max(saved.counted_through);
        let mut allowance = Allowance::new(id, saved, now);
        allowance.set_aside(now);
        self.allowances.insert(place, allowance);
        Ok(())
    }

    /// After a restart: an accepted payment, in order; `is_apart` when it did not go the usual way.
    pub fn restore_payment(&mut self, accepted: &Accepted, is_apart: bool) {
        self.restore_noted_payment(accepted, is_apart, None);
    }

    pub(crate) fn restore_noted_payment(
        &mut self,
        accepted: &Accepted,
        is_apart: bool,
        note: Option<Note>,
    ) {
        self.sequence = self.sequence.max(accepted.sequence);
        let content = self.hashes.hash_one(accepted.transfer.to_bytes());
        self.remember(accepted, content, 0);
        if let Some(risk) = &mut self.risk {
            risk.restore(accepted, note);
        }
        if is_apart {
            return;
        }
        let Some(allowance) = self.get_mut(accepted.allowance) else {
            return;
        };
        let before = allowance.unsettled.len();
        allowance.restore(*accepted);
        let waits = allowance.unsettled.len() - before;
        if waits > 0 {
            allowance
                .notes
                .extend(note.map(|note| (note.sequence, note)));
        }
        self.unsettled += waits;
    }

    /// After a restart: something that the baselines had learned, in order with the payments.
    pub(crate) fn restore_lesson(&mut self, taught: &Taught, note: Option<Note>) {
        self.sequence = self.sequence.max(taught.row.sequence);
        if let Some(risk) = &mut self.risk {
            risk.restore_lesson(taught, note);
        }
    }

    /// Payments up to the first of these are settled, whichever allowance paid them, and not needed to remember ids or habits; nor are
    /// lessons up to the second.
    pub fn done_through(&self) -> (u64, u64) {
        let all = self.allowances.iter();
        let waiting = all.filter_map(|allowance| Some(allowance.unsettled.front()?.sequence));
        let oldest = waiting.min().unwrap_or(self.sequence + 1);
        let remembered = self.order.front().and_then(|(id, _)| self.known.get(id));
        let remembered = remembered.map_or(oldest, |known| known.sequence);
        let learned = self.risk.as_ref().map(Risk::done_through);
        let payments = (oldest - 1).min(remembered - 1);
        (
            payments.min(learned.unwrap_or(u64::MAX)),
            learned.unwrap_or(0),
        )
    }
}
