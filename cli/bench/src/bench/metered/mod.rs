//! The metered mix. A call holds an estimate on a prepaid wallet, then settles its price and pays a provider's share.
//!
//! [`Meter`] sends the calls and remembers what each wallet spent. `books` opens the accounts and `audit` checks them. `role`
//! creates the client that the calls are sent as, and `storage` measures the bytes that they leave behind.

mod audit;
mod books;
mod report;
mod role;
mod storage;

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, UNIX_EPOCH};

use farthing_client::billing::{ItemResult, Leg, Money, Transaction, TransactionResult};
use farthing_client::{AccountId, Client, Error, format_id};
use farthing_ledger::billing::dated;
use rand::Rng;

pub(super) use self::audit::Audit;
use self::books::Books;
pub use self::report::MeteredReport;
pub(super) use self::role::Caller;
pub(super) use self::storage::Flushed;
use super::call::PATIENCE;
use super::keyed::decline_name;
use super::options::BATCH_ITEMS_MAX;
use super::tally::Answer;
use crate::connect::{failure, patiently};
use crate::failure::Failure;
use crate::latency::Latencies;

/// A settlement counts as four items of a request: the transaction, the share, and two for the leg that settles.
pub(super) const BATCH_MAX: u64 = BATCH_ITEMS_MAX / 4;
/// Decimals of the ledger. All amounts in this module are in its minor unit.
const SCALE: u8 = 6;
/// One cent, which is more than any price.
const ESTIMATE: u64 = 10_000;
const HOLD_TIMEOUT_S: u32 = 300;
const SHARE_PERCENT: u64 = 70;
const PRODUCTS: u8 = 5;

/// One metered call.
#[derive(Clone, Copy, Debug)]
pub(super) struct Charge {
    wallet: u64,
    price: u64,
    product: u8,
    key: u128,
    /// The date of its keys.
    second: u32,
    request_id: u128,
}

impl Charge {
    /// The seed decides the price and the product. Keys never repeat, even between runs with the same seed.
    pub(super) fn new(wallet: u64, rng: &mut impl Rng) -> Self {
        Self {
            wallet,
            // A multiple of ten, so that the share is exact.
            price: 10 * rng.random_range(1..900),
            product: rng.random_range(0..PRODUCTS),
            key: random_uuid(),
            second: UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as u32,
            request_id: random_uuid(),
        }
    }

    fn key(&self) -> String {
        dated::key(self.second, &format_id(self.key))
    }

    fn hold(&self, books: Books) -> Transaction {
        let leg = Leg::hold(books.wallet(self.wallet), books.revenue(), money(ESTIMATE));
        Transaction::new(self.key())
            .leg(leg.timeout_s(HOLD_TIMEOUT_S))
            .metadata("request", format_id(self.request_id))
            .metadata("product", format!("model-{}", self.product))
    }

    fn settlement(&self, books: Books, hold_id: &str) -> Transaction {
        Transaction::new(self.key() + ":cost").legs([
            Leg::settle(hold_id, money(self.price)),
            Leg::transfer(books.revenue(), books.provider(), money(share(self.price))),
        ])
    }
}

/// What all callers of a run share.
#[derive(Debug)]
pub(super) struct Meter {
    pub(super) books: Books,
    /// Of all accounts, by index.
    ids: Vec<AccountId>,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    /// The settled prices of each wallet: eight bytes a wallet, however long the run.
    spent: Vec<u64>,
    measured: Measured,
}

/// What was sent since the warm-up.
#[derive(Debug, Default)]
struct Measured {
    calls: u64,
    holds: Latencies,
    settlements: Latencies,
}

impl Meter {
    /// Opens and funds the accounts of a new run.
    pub(super) async fn open(client: &Client, wallet_count: u64) -> Result<Self, Failure> {
        let books = Books::new(wallet_count);
        Ok(Self {
            books,
            ids: books.open(client).await?,
            state: Mutex::new(State {
                spent: vec![0; books.wallet_count as usize],
                measured: Measured::default(),
            }),
        })
    }

    /// The amount that opening the accounts transferred.
    pub(super) fn funded(&self) -> u128 {
        self.books.deposits() + self.books.grants()
    }

    /// Sends the holds in one request, then their settlements in another. Latency counts from `due`.
    pub(super) async fn send(
        &self,
        client: &Client,
        charges: &[Charge],
        due: Instant,
    ) -> Result<Answer, Failure> {
        let mut refused = BTreeMap::new();
        let holds = || charges.iter().map(|it| it.hold(self.books)).collect();
        let results = patiently(PATIENCE, |_| {}, || transact(client, holds())).await?;
        let hold_latency = due.elapsed();
        let held = applied(charges.iter(), results, &mut refused)?;

        let settlements = || {
            let held = held.iter();
            held.map(|(charge, hold_id)| charge.settlement(self.books, hold_id))
                .collect()
        };
        let results = patiently(PATIENCE, |_| {}, || transact(client, settlements())).await?;
        let latency = due.elapsed();
        let settled = applied(held.iter().map(|(it, _)| *it), results, &mut refused)?;

        let amount = self.record(&settled, hold_latency, latency - hold_latency);
        Ok(Answer {
            transfers: charges.len() as u64,
            amount,
            refused,
            latency,
        })
    }

    /// Returns the sum of the prices and shares.
    fn record(&self, settled: &[(&Charge, String)], hold: Duration, settlement: Duration) -> u128 {
        let mut state = self.lock();
        state.measured.calls += settled.len() as u64;
        state.measured.holds.record(hold);
        state.measured.settlements.record(settlement);
        let mut amount = 0;
        for (charge, _) in settled {
            state.spent[charge.wallet as usize] += charge.price;
            amount += u128::from(charge.price + share(charge.price));
        }
        amount
    }

    /// Excludes the calls so far from the report. They still count in the balances.
    pub(super) fn end_warm_up(&self) {
        self.lock().measured = Measured::default();
    }

    /// Compares every account with the acknowledged calls. No call may follow.
    pub(super) async fn audit(&self, client: &Client) -> Result<Audit, Failure> {
        let spent = std::mem::take(&mut self.lock().spent);
        self.books.audit(client, &self.ids, &spent).await
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One attempt. It fails if any item's outcome is not final, so that all are sent again with the same keys.
async fn transact(
    client: &Client,
    transactions: Vec<Transaction>,
) -> Result<Vec<ItemResult<TransactionResult>>, Error> {
    let results = client.billing().create_transactions(transactions).await?;
    results
        .into_iter()
        .map(|result| match result {
            Err(error) if error.declined().is_none() => Err(error),
            result => Ok(result),
        })
        .collect()
}

/// The charges whose transaction was applied, each with its first transfer's id. Declines are counted in `refused`.
fn applied<'a>(
    charges: impl Iterator<Item = &'a Charge>,
    results: Vec<ItemResult<TransactionResult>>,
    refused: &mut BTreeMap<&'static str, u64>,
) -> Result<Vec<(&'a Charge, String)>, Failure> {
    let mut applied = Vec::with_capacity(results.len());
    for (charge, result) in charges.zip(results) {
        match result {
            Ok(done) => {
                let id = done.result.transfer_ids.into_iter().next();
                applied.push((charge, id.unwrap_or_default()));
            }
            Err(Error::Declined { status, .. }) => {
                *refused.entry(decline_name(&status)).or_default() += 1;
            }
            Err(error) => return Err(failure(error)),
        }
    }
    Ok(applied)
}

const fn share(price: u64) -> u64 {
    price / 10 * (SHARE_PERCENT / 10)
}

fn money(units: u64) -> Money {
    Money::from_minor_units(units.into(), SCALE)
}

/// A version 4 UUID.
fn random_uuid() -> u128 {
    let fixed_bits: u128 = 0xf << 76 | 0b11 << 62;
    rand::random::<u128>() & !fixed_bits | 4 << 76 | 0b10 << 62
}

#[cfg(test)]
mod tests {
    use farthing_client::billing::wire;
    use rand::SeedableRng;
    use rand::rngs::StdRng;

    use super::*;

    #[test]
    fn keys_are_random_uuids_that_the_metadata_does_not_copy() {
        let [first, second] = [(); 2].map(|()| Charge::new(0, &mut StdRng::seed_from_u64(1)));
        assert_eq!(first.price, second.price);
        assert_ne!(first.key, second.key);
        let hold = wire::Transaction::from(first.hold(Books::new(2)));
        let key = hold.key.rsplit_once('~').unwrap().1;
        assert_eq!(dated::key_second(&hold.key), Some(first.second));
        assert_eq!((key.len(), &key[13..15]), (36, "-4"));
        assert_eq!(hold.metadata.len(), 2);
        assert!(hold.metadata.values().all(|value| !value.contains(key)));
    }
}
