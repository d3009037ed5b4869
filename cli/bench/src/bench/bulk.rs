//! Creates, funds and reads back all accounts of a run, a few batches at a time.

use std::ops::Range;

use farthing_client::{Client, Outcome, Status};
use farthing_ledger::Account;
use tokio::task::JoinSet;

use super::accounts::Accounts;
use super::call::PATIENCE;
use super::options::BATCH_ITEMS_MAX;
use super::wallet;
use crate::connect::patiently;
use crate::failure::{Code, Failure};

/// Enough to overlap replication with applying.
const IN_FLIGHT: usize = 3;

/// Creates the accounts and gives wallets their opening balance. Returns the amount transferred.
pub(super) async fn create(client: &Client, accounts: Accounts) -> Result<u128, Failure> {
    let create = |client: Client, batch: Range<u64>| async move {
        let items = || batch.clone().map(|index| accounts.account(index)).collect();
        let outcomes = patiently(PATIENCE, |_| {}, || client.create_accounts(items())).await?;
        require_success("an account", &outcomes)?;
        if accounts.use_keys {
            patiently(
                PATIENCE,
                |_| {},
                || super::keyed::name_accounts(&client, items()),
            )
            .await?;
        }
        Ok(())
    };
    in_batches(client, accounts.total(), create, drop).await?;
    if !accounts.are_wallets {
        return Ok(0);
    }
    if accounts.use_keys {
        let equip = |client: Client, batch: Range<u64>| async move {
            patiently(
                PATIENCE,
                |_| {},
                || super::keyed::equip_wallets(&client, accounts, batch.clone()),
            )
            .await
        };
        in_batches(client, accounts.count, equip, drop).await?;
        return Ok(u128::from(accounts.count) * 2 * super::keyed::GRANT);
    }
    let fund = |client: Client, batch: Range<u64>| async move {
        let items = || {
            batch
                .clone()
                .map(|index| wallet::opening(&accounts, index))
                .collect()
        };
        let outcomes = patiently(PATIENCE, |_| {}, || client.create_transfers(items())).await?;
        require_success("an opening balance", &outcomes)
    };
    in_batches(client, accounts.count, fund, drop).await?;
    Ok(u128::from(accounts.count) * wallet::OPENING_BALANCE)
}

/// Visits every account that exists, in any order.
pub(super) async fn read(
    client: &Client,
    accounts: Accounts,
    mut visit: impl FnMut(&Account),
) -> Result<(), Failure> {
    let look_up = |client: Client, batch: Range<u64>| async move {
        let ids: Vec<_> = batch.map(|index| accounts.id(index)).collect();
        patiently(PATIENCE, |_| {}, || client.lookup_accounts(&ids)).await
    };
    in_batches(client, accounts.total(), look_up, |found| {
        found.iter().flatten().for_each(&mut visit)
    })
    .await
}

pub(super) async fn in_batches<T, F>(
    client: &Client,
    count: u64,
    send: impl Fn(Client, Range<u64>) -> F,
    receive: impl FnMut(T),
) -> Result<(), Failure>
where
    T: Send + 'static,
    F: Future<Output = Result<T, Failure>> + Send + 'static,
{
    in_batches_of(BATCH_ITEMS_MAX, client, count, send, receive).await
}

/// Sends the indexes below `count` in ranges of `size`. Results arrive in any order.
pub(super) async fn in_batches_of<T, F>(
    size: u64,
    client: &Client,
    count: u64,
    send: impl Fn(Client, Range<u64>) -> F,
    mut receive: impl FnMut(T),
) -> Result<(), Failure>
where
    T: Send + 'static,
    F: Future<Output = Result<T, Failure>> + Send + 'static,
{
    let mut starts = (0..count).step_by(size as usize);
    let mut calls = JoinSet::new();
    loop {
        for start in starts.by_ref().take(IN_FLIGHT - calls.len()) {
            calls.spawn(send(client.clone(), start..count.min(start + size)));
        }
        let Some(ended) = calls.join_next().await else {
            return Ok(());
        };
        receive(ended.map_err(|error| {
            Failure::new(Code::Internal, "an account task failed").because(error)
        })??);
    }
}

pub(super) fn require_success<S: Status>(
    item: &str,
    outcomes: &[Outcome<S>],
) -> Result<(), Failure> {
    match outcomes
        .iter()
        .find(|outcome| !outcome.is_success_or_exists())
    {
        None => Ok(()),
        Some(outcome) => Err(Failure::new(
            Code::ItemRefused,
            format!("{item} was refused: {}", outcome.status),
        )),
    }
}
