//! Recognises the entries for orders that no file of this bank account carried: moves from our other accounts, and payouts over its
//! HTTP rails.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;

use super::entries::Line;
use super::matching::candidates;
use super::{Cash, Kind};
use crate::files::Error;
use crate::files::orders::Orders;
use crate::workflow::payout::Payout;
use crate::workflow::returns::{key_of, names_order};
use crate::workflow::{Phase, moves};

impl Cash<'_> {
    async fn payout_of(&self, order: String) -> Result<Option<(String, Payout)>, Error> {
        let Some(id) = self
            .store
            .payout_of(key_of(&order).unwrap_or(u64::MAX))
            .await?
        else {
            return Ok(None);
        };
        Ok(Payout::load(self.store, id)
            .await?
            .map(|payout| (order, payout)))
    }

    /// Gives each open order of an HTTP rail an item, and returns the move that each line names.
    pub(crate) async fn recognise(
        &mut self,
        lines: &[Line<'_>],
        known: &Orders,
    ) -> Result<BTreeMap<u128, u128>, Error> {
        let expects_move = self.items.values().any(|item| item.kind == Kind::Move);
        let unknown: BTreeSet<_> = lines
            .iter()
            .filter(|line| expects_move || self.names.len() > 1 || line.part.returned.is_some())
            .flat_map(candidates)
            .filter(|order| {
                !known.contains_key(order) && !self.items.contains_key(&self.order_id(order))
            })
            .collect();
        let calls: Vec<_> = unknown
            .into_iter()
            .map(|order| self.payout_of(order))
            .collect();
        let payouts: BTreeMap<_, _> = try_join_all(calls).await?.into_iter().flatten().collect();
        for (order, Payout { workflow, .. }) in &payouts {
            if let Phase::Sent(attempt) | Phase::Paid { attempt, .. } = &workflow.phase
                && self.names.contains(&attempt.rail)
                && names_order(order, attempt.order)
            {
                let id = self.order(order, known);
                let item = self.edit(id);
                (item.payout, item.amount) = (workflow.id, workflow.payment.amount.into());
            }
        }
        let mut named = Vec::new();
        for line in lines.iter().filter(|line| !line.part.is_total) {
            let mut references = moves::references(&line.part.remittance.concat());
            references.extend(
                candidates(line)
                    .iter()
                    .filter_map(|order| payouts.get(order))
                    .map(Payout::move_reference),
            );
            named.extend(
                references
                    .iter()
                    .map(|reference| (line.id, self.id("move", reference))),
            );
        }
        self.fetch(named.iter().map(|(_, id)| *id).collect())
            .await?;
        Ok(named
            .into_iter()
            .filter(|(_, id)| self.items.contains_key(id))
            .collect())
    }
}
