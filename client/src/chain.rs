//! Chains of transfers, and what it means when one is sent again.

use farthing_ledger::{CreateTransferStatus, Transfer, TransferFlags, TransferId};
use farthing_proto::packed;
use farthing_proto::resent::transfer_difference;
use farthing_proto::v1::Comparison;

use crate::batch::submit::SubmitPart;
use crate::client::Client;
use crate::error::Error;

/// The result of a whole chain.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
#[must_use = "the chain may have been refused"]
pub enum ChainOutcome {
    /// This call applied it.
    Created,
    /// An earlier call applied the identical chain.
    AlreadyApplied,
    /// It reuses an id of a different chain. Nothing was applied.
    Differs {
        /// The first transfer that differs, from 0.
        index: usize,
        /// Its first differing field; `id` when no such transfer is stored.
        field: String,
    },
    /// The ledger refused a transfer. Nothing was applied.
    Refused {
        /// That transfer, from 0.
        index: usize,
        /// The reason.
        #[serde(serialize_with = "crate::outcome::status_name")]
        status: CreateTransferStatus,
    },
}

impl Client {
    /// Links the transfers and applies all or none of them. It is safe to repeat with the same ids.
    ///
    /// Prefer [`Billing::transact`](crate::billing::Billing::transact) with several legs, unless you need the fast path.
    ///
    /// # Errors
    /// Those of [`create_transfers`](Self::create_transfers).
    pub async fn create_chain(&self, mut chain: Vec<Transfer>) -> Result<ChainOutcome, Error> {
        use CreateTransferStatus::{Created, Exists, LinkedEventFailed};
        let Some((_, linked)) = chain.split_last_mut() else {
            return Ok(ChainOutcome::Created);
        };
        for transfer in linked {
            transfer.flags = transfer.flags.with(TransferFlags::LINKED);
        }
        let part = SubmitPart::new(vec![packed::transfers_section(&chain)])?;
        let settled = self.submit_part(part).await?;
        let mut statuses = settled
            .first::<CreateTransferStatus>()?
            .into_iter()
            .map(|it| it.status)
            .enumerate();
        match statuses.find(|(_, status)| !matches!(status, Created | LinkedEventFailed)) {
            None => return Ok(ChainOutcome::Created),
            Some((_, Exists)) => {}
            Some((index, status)) => return Ok(ChainOutcome::Refused { index, status }),
        }
        let mut compared: Vec<Comparison> = settled
            .results
            .iter()
            .flatten()
            .map(|it| it.resent.comparison)
            .collect();
        if compared.contains(&Comparison::Unspecified) {
            let found = self.compare_transfers(&chain).await?.into_iter();
            compared = found
                .map(|it| it.err().unwrap_or(Comparison::AlreadyApplied))
                .collect();
        }
        if compared.iter().all(|it| *it == Comparison::AlreadyApplied) {
            return Ok(ChainOutcome::AlreadyApplied);
        }
        let named = compared
            .iter()
            .enumerate()
            .find_map(|(index, it)| Some((index, it.field()?)));
        let (index, field) = named.unwrap_or_default();
        Ok(ChainOutcome::Differs { index, field })
    }

    /// For each transfer, the identical stored one or the difference. For chains that the node did not compare.
    pub(crate) async fn compare_transfers(
        &self,
        sent: &[Transfer],
    ) -> Result<Vec<Result<Transfer, Comparison>>, Error> {
        let ids: Vec<TransferId> = sent.iter().map(|it| it.id).collect();
        let stored = self.lookup_transfers(&ids).await?;
        let resolving = stored
            .iter()
            .flatten()
            .filter(|it| it.flags.resolves_pending());
        let hold_ids: Vec<TransferId> = resolving.map(|it| it.pending_id).collect();
        let mut holds = self.lookup_transfers(&hold_ids).await?.into_iter();
        let compared = sent.iter().zip(stored).map(|(sent, stored)| {
            let stored = stored.ok_or(Comparison::DifferentId)?;
            let hold = if stored.flags.resolves_pending() {
                holds
                    .next()
                    .flatten()
                    .ok_or(Comparison::DifferentPendingId)?
            } else {
                Transfer::default()
            };
            transfer_difference(sent, &stored, &hold).map_or(Ok(stored), Err)
        });
        Ok(compared.collect())
    }
}
