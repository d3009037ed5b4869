//! A netted payment has no transfer of its own, so the ledger would pay it again for a caller that falls back to it.
//!
//! Before a netted turn is sent, the edge therefore claims each id with a transfer that must fail. The ledger refuses a failed id
//! for ever. Either the claim or the fallback comes first, and the payment is netted only if the claim did.

use std::collections::{HashMap, HashSet};

use farthing_client::edge::AllowanceId;
use farthing_ledger::{AccountId, CreateTransferStatus, Transfer, TransferId};

use crate::accepted::Accepted;
use crate::clock::Now;
use crate::engine::Engine;
use crate::finish::Astray;
use crate::turn::is_same_payment;

impl Engine {
    fn netted(&self, id: AllowanceId) -> impl Iterator<Item = &Accepted> {
        self.get(id).into_iter().flat_map(|allowance| {
            let turn = allowance.saved.turn.as_ref().filter(|turn| turn.nets());
            allowance
                .unsettled
                .iter()
                .take(turn.map_or(0, |turn| turn.count))
        })
    }

    /// The transfers to send before every attempt of the current turn. `nobody` is a new id that no account has.
    #[must_use]
    pub fn claims(&self, id: AllowanceId, nobody: AccountId) -> Vec<Transfer> {
        let claim = |it: &Accepted| Transfer {
            credit_account_id: nobody,
            amount: 0,
            ..it.transfer
        };
        self.netted(id).map(claim).collect()
    }

    /// The payments of the current turn that have these ids.
    pub(crate) fn claimed(&self, id: AllowanceId, ids: &HashSet<TransferId>) -> Vec<Transfer> {
        self.netted(id)
            .map(|accepted| accepted.transfer)
            .filter(|payment| ids.contains(&payment.id))
            .collect()
    }

    /// Positions in the current turn of the payments that the ledger made itself. `found` is what it stores under the claimed ids.
    #[must_use]
    pub fn paid_elsewhere(&self, id: AllowanceId, found: &[Transfer]) -> Vec<usize> {
        let found: HashMap<_, _> = found.iter().map(|it| (it.id, it)).collect();
        let is_paid = |it: &Transfer| {
            found
                .get(&it.id)
                .is_some_and(|found| is_same_payment(it, found))
        };
        self.netted(id)
            .enumerate()
            .filter(|(_, it)| is_paid(&it.transfer))
            .map(|(at, _)| at)
            .collect()
    }

    /// Abandons the current turn unsent, and drops the payments that [`Engine::paid_elsewhere`] named.
    pub fn abandon(&mut self, id: AllowanceId, paid: Vec<usize>, now: &Now) -> Astray {
        self.end_turn(id, now, |allowance| {
            let mut astray = Astray::default();
            allowance.is_on_its_way = false;
            if let Some(turn) = allowance.saved.turn.take() {
                // The next turn takes only claimed payments, so a stream of fallbacks cannot keep it from settling.
                allowance.sound = Some(turn.count.saturating_sub(paid.len()));
                allowance.is_asked = true;
                allowance.parted(
                    &turn,
                    paid,
                    CreateTransferStatus::Exists,
                    false,
                    &mut astray,
                );
            }
            astray
        })
    }
}
