//! One call, to its answer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_client::Client;
use farthing_ledger::{AccountId, CreateTransferStatus, Transfer};

use super::keyed;
use super::metered::{Charge, Meter};
use super::tally::Answer;
use super::wallet::{Batch, Wallets};
use crate::connect::patiently;
use crate::failure::Failure;

/// How long one call is tried again with the same ids, should the cluster lose its leader meanwhile.
pub(super) const PATIENCE: Duration = Duration::from_secs(60);

/// What is sent in one call. Made before the time is taken, so that making it is no part of the latency.
#[derive(Clone, Debug)]
pub(super) enum Call {
    /// Transfers to create.
    Transfers(Vec<Transfer>),
    /// Transfers to send as keyed transactions.
    Keyed(Vec<Transfer>),
    /// Accounts to look up, linearizable.
    Lookup(Vec<AccountId>),
    /// Transfers and lookups of the wallet mix, sent concurrently.
    Wallet(Arc<Wallets>, Batch),
    /// Holds of the metered mix, then their settlements.
    Metered(Arc<Meter>, Vec<Charge>),
}

impl Call {
    /// Sends it; latency counts from `due`.
    pub(super) async fn send(self, client: &Client, due: Instant) -> Result<Answer, Failure> {
        match self {
            Self::Transfers(transfers) => create(client, transfers, due).await,
            Self::Keyed(transfers) => {
                patiently(PATIENCE, |_| {}, || keyed::send(client, &transfers, due)).await
            }
            Self::Metered(meter, charges) => meter.send(client, &charges, due).await,
            Self::Lookup(accounts) => look_up(client, accounts, due).await,
            Self::Wallet(wallets, batch) => {
                let write = || client.create_transfers(batch.transfers.clone());
                let read = || client.lookup_accounts(&batch.reads);
                let (write, read) = (
                    patiently(PATIENCE, |_| {}, write),
                    patiently(PATIENCE, |_| {}, read),
                );
                let (outcomes, found) = tokio::try_join!(write, read)?;
                Ok(wallets.record(&batch, &outcomes, &found, due.elapsed()))
            }
        }
    }
}

async fn create(
    client: &Client,
    transfers: Vec<Transfer>,
    due: Instant,
) -> Result<Answer, Failure> {
    let create = || client.create_transfers(transfers.clone());
    let outcomes = patiently(PATIENCE, |_| {}, create).await?;
    let latency = due.elapsed();
    let (mut amount, mut refused) = (0, BTreeMap::new());
    for (transfer, outcome) in transfers.iter().zip(outcomes) {
        match outcome.status {
            // Ids are made here and used once, so what exists was created by an earlier attempt of this call.
            CreateTransferStatus::Created | CreateTransferStatus::Exists => {
                amount += transfer.amount;
            }
            status => *refused.entry(status.name()).or_default() += 1,
        }
    }
    Ok(Answer {
        transfers: transfers.len() as u64,
        amount,
        refused,
        latency,
    })
}

async fn look_up(
    client: &Client,
    accounts: Vec<AccountId>,
    due: Instant,
) -> Result<Answer, Failure> {
    let look_up = || client.lookup_accounts(&accounts);
    let found = patiently(PATIENCE, |_| {}, look_up).await?;
    let latency = due.elapsed();
    // Every account of a run exists, so whatever is not the one asked for is a wrong answer.
    let wrong = accounts.iter().zip(&found).filter(|(id, found)| {
        let found = found.as_ref().map(|account| account.id);
        found != Some(**id)
    });
    let wrong = wrong.count() as u64 + (accounts.len() - found.len().min(accounts.len())) as u64;
    let refused = [("account_not_found", wrong)];
    Ok(Answer {
        transfers: accounts.len() as u64,
        amount: 0,
        refused: refused
            .into_iter()
            .filter(|(_, count)| *count > 0)
            .collect(),
        latency,
    })
}
