//! What all pages have: the way to the cluster, its ledgers, and what was seen of its nodes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};

use farthing_backup::Place;
use farthing_client::edge::EdgeClient;
use farthing_client::{Client, Error, Ledger};
use farthing_rails::registry::Registry;
use farthing_rails::workflow::Clock;
use maud::Markup;
use tokio::sync::watch;

use super::Beside;
use super::banks::Banks;
use super::edges::EdgeLook;
use super::kept::Kept;
use super::payments::Open;
use super::treasury::{Glance, Unseen, Watcher};
use super::watch::Look;

/// Looks that are kept: ten minutes.
const LOOKS_MAX: usize = 600;

/// See the module.
pub(super) struct Shared {
    client: Client,
    beside: Beside,
    key: String,
    cookie: String,
    clock: Clock,
    ledgers: Mutex<BTreeMap<u32, Ledger>>,
    looks: Mutex<VecDeque<Arc<Look>>>,
    newest: watch::Sender<Arc<Look>>,
    edges: watch::Sender<Arc<Vec<EdgeLook>>>,
    open: Kept<Result<Arc<Open>, Error>>,
    watcher: Watcher,
    treasury: Kept<Result<Arc<Glance>, Unseen>>,
    rails_seen: Kept<Result<Markup, Error>>,
    banks: Kept<Banks>,
}

impl Shared {
    pub(super) fn new(client: Client, beside: Beside, key: String, port: u16) -> Self {
        Self {
            watcher: Watcher::new(&client),
            client,
            beside,
            key,
            // Cookies know no ports, and two consoles may be open.
            cookie: format!("farthing-{port}"),
            clock: Clock::of_cluster(),
            ledgers: Mutex::default(),
            looks: Mutex::default(),
            newest: watch::Sender::new(Arc::default()),
            edges: watch::Sender::new(Arc::default()),
            open: Kept::default(),
            treasury: Kept::default(),
            rails_seen: Kept::default(),
            banks: Kept::default(),
        }
    }

    pub(super) fn client(&self) -> &Client {
        &self.client
    }

    pub(super) fn backups(&self) -> Option<&Place> {
        self.beside.backups.as_ref()
    }

    pub(super) fn edges(&self) -> &[EdgeClient] {
        &self.beside.edges
    }

    /// The rails that somebody has named, with their hours and fees.
    pub(super) fn rails(&self) -> &Registry {
        &self.beside.rails
    }

    /// The page about rails, which is the same for all.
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

    /// Payments out of the ledger that are open.
    pub(super) async fn open(&self) -> Result<Arc<Open>, Error> {
        let look = async || Open::look(&self.client).await.map(Arc::new);
        self.open.get(look).await
    }

    /// The pools, and what would be moved.
    pub(super) async fn treasury(&self) -> Result<Arc<Glance>, Unseen> {
        let look = async || self.watcher.look(self.now()).await.map(Arc::new);
        self.treasury.get(look).await
    }

    pub(super) fn saw_edges(&self, edges: Vec<EdgeLook>) {
        self.edges.send_replace(Arc::new(edges));
    }

    /// What was last seen of the edges, in their order.
    pub(super) fn newest_edges(&self) -> watch::Receiver<Arc<Vec<EdgeLook>>> {
        self.edges.subscribe()
    }

    pub(super) fn key(&self) -> &str {
        &self.key
    }

    pub(super) fn cookie(&self) -> &str {
        &self.cookie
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

    pub(super) fn saw(&self, look: Look) {
        let look = Arc::new(look);
        let mut looks = lock(&self.looks);
        if looks.len() == LOOKS_MAX {
            looks.pop_front();
        }
        looks.push_back(Arc::clone(&look));
        drop(looks);
        self.newest.send_replace(look);
    }

    /// What was seen so far, oldest first.
    pub(super) fn looks(&self) -> Vec<Arc<Look>> {
        lock(&self.looks).iter().map(Arc::clone).collect()
    }

    pub(super) fn newest(&self) -> watch::Receiver<Arc<Look>> {
        self.newest.subscribe()
    }
}

/// Nothing that can panic runs while it is held.
fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
