//! Carries out the treasury's moves, and tells it what the banks report and what payouts wait for.
//!
//! A move is a ledger transfer, a pending conversion, or a payout to ourselves. Start reading at `pools`, which says what is safe.

mod begin;
mod inspect;
mod outcome;
mod pools;

use std::fmt;
use std::sync::Arc;

use farthing_client::{Account, Client, Consistency, LookedUpTransfer, TransferId};
use farthing_treasury::operate::{
    Inspection, Mover, MoverError, PoolRule, Rules, Standing, Treasurer, View,
};
use farthing_treasury::plan::Move;
use futures::future::BoxFuture;

use self::pools::Banks;
use super::Clock;
use super::store::{Call, Cluster};
use crate::files::store::FileStore;

/// The rail of moves that send no order to a bank: ledger transfers and currency conversions.
pub const BOOKS: &str = "books";

/// What moves need from the ledger, beyond what file rails do.
pub(super) trait MoveStore: FileStore {
    fn open(&self, accounts: Vec<Account>) -> Call<'_, ()>;
    fn look_up(&self, id: TransferId) -> Call<'_, LookedUpTransfer>;
}

impl MoveStore for Cluster {
    fn open(&self, accounts: Vec<Account>) -> Call<'_, ()> {
        Box::pin(async move { self.client.create_accounts(accounts).await.map(drop) })
    }

    fn look_up(&self, id: TransferId) -> Call<'_, LookedUpTransfer> {
        Box::pin(async move {
            let mut found = self
                .client
                .look_up_transfer_ids_at(&[id], Consistency::Linearizable)
                .await?;
            Ok(found.pop().unwrap_or(LookedUpTransfer::Unknown))
        })
    }
}

/// Moves money with transfers, and with payouts that workers carry out.
pub struct BankMover {
    store: Arc<dyn MoveStore>,
    clock: Arc<Clock>,
    code: u16,
}

impl fmt::Debug for BankMover {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("BankMover").finish_non_exhaustive()
    }
}

impl BankMover {
    /// A mover whose transfers have this code.
    #[must_use]
    pub fn new(client: &Client, code: u16, clock: Arc<Clock>) -> Self {
        Self::over(Arc::new(Cluster::new(client)), code, clock)
    }

    pub(super) fn over(store: Arc<dyn MoveStore>, code: u16, clock: Arc<Clock>) -> Self {
        Self { store, clock, code }
    }

    /// Checks new rules against the bank accounts.
    ///
    /// # Errors
    /// Names the first pool or way that is unsafe, and says what to change.
    pub async fn check(&self, treasurer: &Treasurer, rules: &Rules) -> Result<(), MoverError> {
        let banks = Banks::load(&*self.store).await?;
        for pool in &rules.pools {
            banks.check_name(pool)?;
        }
        let rules = treasurer.resolve(rules).await?;
        let pools = banks.pools(&rules).await?;
        for pool in &pools {
            banks.check_pool(pool, &pools)?;
            pool.party()?;
        }
        for way in &rules.ways {
            banks
                .check_way(way, &pools)
                .map_err(|problem| format!("ways.{}.{}: {problem}", way.from, way.to))?;
        }
        Ok(())
    }
}

impl Mover for BankMover {
    fn begin<'a>(
        &'a self,
        id: u128,
        what: &'a Move,
        from: &'a PoolRule,
        to: &'a PoolRule,
    ) -> BoxFuture<'a, Result<(), MoverError>> {
        Box::pin(self.start(id, what, from, to))
    }

    fn standing(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>> {
        Box::pin(outcome::standing(&*self.store, id, true))
    }

    fn peek(&self, id: u128) -> BoxFuture<'_, Result<Option<Standing>, MoverError>> {
        Box::pin(outcome::standing(&*self.store, id, false))
    }

    fn cost(&self, id: u128) -> BoxFuture<'_, Result<Option<u64>, MoverError>> {
        Box::pin(outcome::cost(&*self.store, id))
    }

    fn inspect<'a>(
        &'a self,
        view: &'a View,
        now: u64,
    ) -> BoxFuture<'a, Result<Inspection, MoverError>> {
        Box::pin(inspect::inspect(&*self.store, view, now))
    }

    fn withdraw<'a>(
        &'a self,
        id: u128,
        from: Option<&'a PoolRule>,
    ) -> BoxFuture<'a, Result<(), MoverError>> {
        Box::pin(self.use_up(id, from))
    }
}
