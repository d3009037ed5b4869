//! What the ledger could add before a batch of payments is decided.

use farthing_client::edge::AllowanceId;
use farthing_ledger::{AccountId, Transfer};

use super::{Engine, is_payment};
use crate::allowance::Allowance;
use crate::answer::Refusal;
use crate::clock::Now;
use crate::funds::Spender;

#[derive(Default)]
pub(crate) struct Shortfalls {
    /// Allowances that need a larger reservation, with the sum of their payments.
    pub(crate) funds: Vec<(AllowanceId, u128)>,
    /// Payers without an allowance here. They may have caps elsewhere.
    pub(crate) strangers: Vec<AccountId>,
}

fn sum(amounts: impl Iterator<Item = u128>) -> u128 {
    amounts.fold(0, u128::saturating_add)
}

/// The room for whichever of these payments has the least.
fn room(allowance: &Allowance, payments: &[&Transfer], now: &Now) -> Option<u128> {
    let rooms = payments.iter().map(|it| allowance.room_for(it, now).ok());
    rooms.min().flatten()
}

impl Engine {
    pub(crate) fn is_new_payment(&self, transfer: &Transfer) -> bool {
        is_payment(transfer) && !self.known.contains_key(&transfer.id)
    }

    pub(crate) fn shortfalls(
        &mut self,
        transfers: &[Transfer],
        spender: Option<&Spender<'_>>,
        now: &Now,
    ) -> Shortfalls {
        let place = |transfer: &&Transfer| (transfer.debit_account_id.0, transfer.ledger);
        let is_relevant =
            |it: &&Transfer| self.meet(it, spender) || self.allowances.of(place(it)).is_none();
        let mut sorted: Vec<&Transfer> = transfers.iter().filter(is_relevant).collect();
        sorted.sort_unstable_by_key(place);
        let mut found = Shortfalls::default();
        for payments in sorted.chunk_by(|one, next| place(one) == place(next)) {
            let Some(allowances) = self.allowances.of(place(&payments[0])) else {
                found.strangers.extend(
                    payments
                        .iter()
                        .find(|payment| self.is_new_payment(payment))
                        .map(|payment| payment.debit_account_id),
                );
                continue;
            };
            let total = sum(payments.iter().map(|payment| payment.amount));
            let short = allowances
                .iter()
                .filter(|allowance| room(allowance, payments, now) < Some(total))
                .filter_map(|allowance| Some((allowance, self.lacking(allowance, payments, now)?)))
                .min_by_key(|(allowance, _)| allowance.rank());
            if let Some((short, sum)) = short {
                let pays_first = |other: &Allowance| {
                    other.saved.terms.priority <= short.saved.terms.priority
                        && room(other, payments, now) >= Some(total)
                        && payments
                            .iter()
                            .all(|payment| other.refusal(payment, now).is_none())
                };
                found
                    .funds
                    .extend((!allowances.iter().any(pays_first)).then_some((short.id, sum)));
            }
        }
        found
    }

    /// The sum of the payments that the allowance's terms permit, if only a top-up can make room for them.
    fn lacking(&self, allowance: &Allowance, payments: &[&Transfer], now: &Now) -> Option<u128> {
        let most = allowance
            .saved
            .terms
            .amount_max
            .saturating_sub(allowance.owed());
        let mut permitted = payments
            .iter()
            .filter(|payment| {
                payment.amount <= most
                    && self.is_new_payment(payment)
                    && allowance
                        .refusal(payment, now)
                        .is_none_or(Refusal::wants_funds)
            })
            .peekable();
        permitted.peek()?;
        let sum = sum(permitted.map(|payment| payment.amount)).clamp(1, most.max(1));
        (room(allowance, payments, now).unwrap_or(0) < sum && allowance.can_top_up(sum, now))
            .then_some(sum)
    }
}
