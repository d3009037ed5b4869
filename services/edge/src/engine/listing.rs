//! The details of payments, and the unpaid list. The service and the schedule test drive both.

use farthing_client::edge::AllowanceId;
use farthing_ledger::AccountId;
use farthing_ledger::edge::Directive;

use super::Engine;
use crate::accepted::Accepted;
use crate::clock::Now;
use crate::unpaid::UnpaidList;

/// Of the keys and metadata of all payments that are not booked.
const DETAILS_BYTES_MAX: usize = 256 << 20;

impl Engine {
    /// The payments that the ledger refused. The caller must store and retry them.
    #[doc(hidden)]
    pub fn unpaid_list(&mut self) -> &mut UnpaidList {
        &mut self.unpaid
    }

    /// After a restart: a row of [`UnpaidList::take_changed`]. False if it is corrupt.
    #[doc(hidden)]
    pub fn restore_unpaid(&mut self, sequence: u64, row: &[u8]) -> bool {
        self.sequence = self.sequence.max(sequence);
        self.unpaid.restore(sequence, row)
    }

    /// What precedes the items of the turn in flight.
    #[doc(hidden)]
    pub fn directives(&self, id: AllowanceId, now: &Now) -> Vec<Directive> {
        let mut all = self.get(id).map_or_else(Vec::new, |it| it.directives(now));
        all.retain(|it| self.acts_for_clients || !matches!(it, Directive::Credit(_)));
        all
    }

    /// Whether the payment waits for a turn.
    pub fn is_unsettled(&self, accepted: &Accepted) -> bool {
        self.get(accepted.allowance).is_some_and(|allowance| {
            allowance
                .unsettled
                .binary_search_by_key(&accepted.sequence, |waiting| waiting.sequence)
                .is_ok()
        })
    }

    /// Whether the ledger may lack this accepted payment.
    pub(crate) fn is_unbooked(&self, payer: (u128, u32), sequence: u64) -> bool {
        let mut allowances = self.allowances.of(payer).into_iter().flatten();
        self.unpaid.get(sequence).is_some()
            || allowances.any(|it| {
                it.unsettled
                    .front()
                    .is_some_and(|first| first.sequence <= sequence)
            })
    }

    /// Gives an unsettled payment its encoded key and metadata.
    #[doc(hidden)]
    pub fn describe(&mut self, accepted: &Accepted, details: Vec<u8>) {
        if let Some(allowance) = self.allowances.get_mut(accepted.allowance) {
            self.details_bytes += details.len();
            allowance.details_bytes += details.len();
            allowance.details.insert(accepted.sequence, details);
        }
    }

    /// How many unsettled payments an allowance of this payer may have. Listed payments count like unsettled ones.
    pub(super) fn places(&self, payer: AccountId) -> usize {
        if self.details_bytes + self.unpaid.details_bytes + self.calls.bytes >= DETAILS_BYTES_MAX {
            return 0;
        }
        self.settings.unsettled_max.saturating_sub(
            self.unsettled + self.calls.len() + self.unpaid.len() + self.unpaid.count_of(payer),
        )
    }
}
