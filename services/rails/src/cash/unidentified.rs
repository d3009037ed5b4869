//! Credits that name nobody and may be our own money.

use farthing_client::{Transfer, parse_id};
use tracing::info;

use super::suspense;
use super::{Cash, Error, Item, Kind, TRANSIT_DAYS};
use crate::files::DEPOSIT_CODE;
use crate::files::records::{SUSPENSE, slots};

/// The group of transfers that record our own money by hand.
pub(super) const FUNDING: &str = "funding";
/// A credit is similar to a move if they differ by at most one part in this many.
const SIMILAR_ONE_IN: i128 = 10;

impl Cash<'_> {
    /// Makes a sent move an exception while a similar credit is unidentified. Only an operator can tell a fee from another payer.
    pub(crate) async fn flag_similar(&mut self) -> Result<(), Error> {
        let moves = self
            .select(|item| item.kind == Kind::Move && item.pending == 0 && item.unreported() > 0);
        if moves.is_empty() {
            return Ok(());
        }
        let suspended = slots::<suspense::Credit>(self.store, SUSPENSE).await?;
        let mut credits: Vec<_> = suspended
            .iter()
            .filter_map(|credit| Some(parse_id(&credit.value.id).ok()? & !0xff))
            .collect();
        self.fetch(credits.clone()).await?;
        credits.extend(self.select(|item| item.kind == Kind::Entry && item.is_unexplained()));
        for id in moves {
            let (item, lacks) = (&self.items[&id], self.items[&id].unreported());
            let similar = credits
                .iter()
                .filter_map(|credit| self.items.get(credit))
                .filter(|entry| {
                    entry.wallet == 0 && !entry.is_return && item.serial <= entry.serial
                })
                .map(|entry| entry.reported().net())
                .filter(|amount| (1..=lacks / SIMILAR_ONE_IN).contains(&(amount - lacks).abs()))
                .min_by_key(|amount| (amount - lacks).abs());
            self.edit(id).similar = similar.unwrap_or(0);
        }
        self.commit().await
    }

    /// Takes our own money out of suspense. It went there if the bank reported it before the ledger knew its amount: funding that was
    /// recorded late, or a conversion at another rate than planned.
    pub(crate) async fn reclaim_suspended(&mut self) -> Result<(), Error> {
        let own = self.select(|item| {
            (item.kind == Kind::Move || item.group == FUNDING) && item.unreported() > 0
        });
        if own.is_empty() {
            return Ok(());
        }
        for credit in slots::<suspense::Credit>(self.store, SUSPENSE).await? {
            let has_amount = |item: &Item| {
                item.parts
                    .iter()
                    .copied()
                    .chain([item.unreported()])
                    .any(|amount| {
                        (1..=item.unreported()).contains(&amount)
                            && credit.value.amount
                                == crate::iso20022::amount::format(
                                    amount as u64,
                                    self.head.currency,
                                )
                    })
            };
            let candidates: Vec<Item> = own
                .iter()
                .filter_map(|id| self.items.get(id))
                .filter(|item| has_amount(item))
                .cloned()
                .collect();
            if credit.value.rail != self.rail || candidates.is_empty() {
                continue;
            }
            let Some(deposit) = self
                .store
                .transfer(parse_id(&credit.value.id).unwrap_or(0))
                .await?
            else {
                continue;
            };
            let id = deposit.user_data_128;
            self.fetch(vec![id]).await?;
            let is_own = |entry: &&Item| {
                entry.wallet == 0
                    && candidates.iter().any(|item| match item.kind {
                        Kind::Move => {
                            item.had_started(entry.bank_day) && item.serial <= entry.serial
                        }
                        _ => item.ledger_day.abs_diff(entry.bank_day) <= TRANSIT_DAYS,
                    })
            };
            let Some(entry) = self.items.get(&id).filter(is_own) else {
                continue;
            };
            let reversal = self.transfer(
                id,
                -entry.booked.net(),
                deposit.credit_account_id,
                deposit.ledger,
            )?;
            if reversal.amount == deposit.amount {
                self.chain.delete(&credit);
                self.push_incurred(Transfer {
                    user_data_64: deposit.user_data_64,
                    code: DEPOSIT_CODE,
                    ..reversal
                })
                .await?;
                self.commit().await?;
                info!(
                    bank_account = self.rail,
                    credit = credit.value.id,
                    "a credit in suspense matches our own money, and is reversed"
                );
                self.update().await?;
            }
        }
        Ok(())
    }
}
