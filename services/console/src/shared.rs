//! What the pages of one viewer share: a client with that viewer's permissions, and caches of what it has read.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use farthing_client::{Client, Error, Ledger};
use farthing_rails::registry::Registry;
use farthing_rails::workflow::{Clock, Open};
use maud::Markup;
use tokio::sync::SemaphorePermit;

use super::banks::Banks;
use super::kept::Kept;
use super::operations::Operations;
use super::treasury::{Glance, Unseen, Watcher};
use super::viewer::check_operate;

/// See the module.
pub(super) struct Shared {
    client: Client,
    operations: Arc<Operations>,
    /// Whether the viewer has the console's own identity.
    is_owner: bool,
    clock: Clock,
    ledgers: Mutex<BTreeMap<u32, Ledger>>,
    open: Kept<Result<Arc<Open>, Error>>,
    watcher: Watcher,
    treasury: Kept<Result<Arc<Glance>, Unseen>>,
    rails_seen: Kept<Result<Markup, Error>>,
    banks: Kept<Banks>,
}

impl Shared {
    /// For a person in team mode. `client` sends their API key.
    pub(super) fn of_member(client: Client, operations: Arc<Operations>) -> Self {
        Self {
            watcher: Watcher::new(&client),
            client,
            operations,
            is_owner: false,
            clock: Clock::of_cluster(),
            ledgers: Mutex::default(),
            open: Kept::default(),
            treasury: Kept::default(),
            rails_seen: Kept::default(),
            banks: Kept::default(),
        }
    }

    /// For single-user mode.
    pub(super) fn of_owner(client: Client, operations: Arc<Operations>) -> Self {
        Self {
            is_owner: true,
            ..Self::of_member(client, operations)
        }
    }

    pub(super) fn client(&self) -> &Client {
        &self.client
    }

    /// Nodes, edges and backups. They describe every tenant, so a member needs `operate`.
    pub(super) async fn operations(&self) -> Result<&Operations, Error> {
        if !self.is_owner {
            check_operate(&self.client).await?;
        }
        Ok(&self.operations)
    }

    /// Waits for a turn to hold an export in memory.
    pub(super) async fn export_turn(&self) -> Option<SemaphorePermit<'_>> {
        self.operations.exports.acquire().await.ok()
    }

    /// The rails file. Only a page that has read records which need `settle` may show it.
    pub(super) fn rails(&self) -> &Registry {
        &self.operations.beside.rails
    }

    /// The page about rails.
    pub(super) fn rails_seen(&self) -> &Kept<Result<Markup, Error>> {
        &self.rails_seen
    }

    pub(super) async fn banks(&self) -> Banks {
        self.banks
            .get(async || Banks::read(self.client(), self.rails()).await)
            .await
    }

    /// The time by which payments are due and rails open, in ns.
    pub(super) fn now(&self) -> u64 {
        self.clock.now()
    }

    /// The open payouts.
    pub(super) async fn open(&self) -> Result<Arc<Open>, Error> {
        let look = async || Open::look(&self.client).await.map(Arc::new);
        self.open.get(look).await
    }

    /// The pools, and what would be moved.
    pub(super) async fn treasury(&self) -> Result<Arc<Glance>, Unseen> {
        let look = async || self.watcher.look(self.now()).await.map(Arc::new);
        self.treasury.get(look).await
    }

    /// The cluster's ledgers by number: those known, or all anew when one of `wanted` is not among them.
    pub(super) async fn ledgers(
        &self,
        wanted: impl IntoIterator<Item = u32>,
    ) -> Result<BTreeMap<u32, Ledger>, Error> {
        let known = lock(&self.ledgers).clone();
        // What is registered never changes.
        if !known.is_empty() && wanted.into_iter().all(|ledger| known.contains_key(&ledger)) {
            return Ok(known);
        }
        let ledgers = self.client.ledgers().await?;
        let ledgers: BTreeMap<u32, Ledger> = ledgers
            .into_iter()
            .map(|ledger| (ledger.ledger, ledger))
            .collect();
        lock(&self.ledgers).clone_from(&ledgers);
        Ok(ledgers)
    }
}

/// Nothing that can panic runs while it is held.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
