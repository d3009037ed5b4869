//! Feedback on payments in the ledger: that they were booked, or that they were fraud.

use std::sync::Arc;

use farthing_client::edge::{Lesson, PaymentContext};
use farthing_ledger::{Transfer, TransferId};
use farthing_risk::Context;

use super::Handle;
use super::lessons::learn;
use crate::error::Error;

impl Handle {
    /// Learns from these transfers, each with the context at its index. Returns how many were payments in the ledger.
    pub(crate) async fn observe(
        &self,
        ids: &[TransferId],
        contexts: &[PaymentContext],
    ) -> Result<u64, Error> {
        let found = self.shared.client.lookup_transfers(ids).await?;
        let now = self.shared.clock.now();
        let mut count = 0;
        learn(&self.shared, |engine| {
            let learned = found
                .iter()
                .zip(contexts)
                .filter_map(|(transfer, context)| {
                    let transfer = transfer.filter(|found| !found.flags.resolves_pending())?;
                    let (lesson, context) = engine.risk_mut()?.booked(&transfer, context, &now);
                    count += 1;
                    engine.learn_with_context(&transfer, lesson, context)
                });
            learned.collect()
        })
        .await?;
        Ok(count)
    }

    /// Labels a payment as fraud, unless it has that label. Returns whether it had.
    pub(crate) async fn report(&self, transfer: Transfer) -> Result<bool, Error> {
        let shared = Arc::clone(&self.shared);
        let work = async move {
            let is_reported = shared.lookups.is_reported(transfer.id)?;
            if !is_reported {
                learn(&shared, |engine| {
                    Vec::from_iter(engine.learn_with_context(
                        &transfer,
                        Lesson::Fraud,
                        Context::default(),
                    ))
                })
                .await?;
            }
            Ok(is_reported)
        };
        self.shared.locks.run(transfer.id, work).await
    }
}
