//! Carries payments on: any number of workers, anywhere, killed at any moment.
//!
//! A worker remembers nothing that matters. It reads which payments are due, writes into the ledger what it is about to do, does it, and
//! writes what came of it. Two that want the same payment are told apart by its version: one of them has lost, and goes on elsewhere.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use farthing_client::places::Places;
use farthing_client::{Client, Error};
use tokio::select;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tracing::{debug, warn};

use super::chooser::Chooser;
use super::clock::Clock;
use super::directory::{self, Entry};
use super::learned;
use super::lessons::Lessons;
use super::progress::Progress;
use super::shared_lessons;
use super::step::Carrier;
use super::store::Cluster;
use crate::adapter::Adapter;
use crate::order::Currency;

/// Asks for money to be moved to a rail's account: the rail, the currency, minor units. It must return at once.
pub type TopUp = dyn Fn(&str, Currency, u64) + Send + Sync;

/// What a worker is made of.
#[derive(Clone)]
pub struct Config {
    /// Who speaks to each rail, by the rail's name.
    pub adapters: BTreeMap<String, Arc<dyn Adapter>>,
    /// Who knows the rails.
    pub chooser: Arc<dyn Chooser>,
    /// Who moves money to rails, if anybody does.
    pub top_up: Option<Arc<TopUp>>,
    /// The time. Default: the cluster's, which a worker asks for before anything else.
    pub clock: Arc<Clock>,
    /// Payments that are worked on at once, 1 to 4,096. Default: 256.
    pub concurrency: usize,
    /// How often the directory is read, unless that takes long. Default: 250 ms.
    pub poll_interval: Duration,
}

impl std::fmt::Debug for Config {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Config")
            .field("adapters", &self.adapters.keys())
            .field("concurrency", &self.concurrency)
            .field("poll_interval", &self.poll_interval)
            .finish_non_exhaustive()
    }
}

impl Config {
    /// The usual settings.
    #[must_use]
    pub fn new(adapters: BTreeMap<String, Arc<dyn Adapter>>, chooser: Arc<dyn Chooser>) -> Self {
        Config {
            adapters,
            chooser,
            top_up: None,
            clock: Arc::new(Clock::of_cluster()),
            concurrency: 256,
            poll_interval: Duration::from_millis(250),
        }
    }
}

/// How often what was learned is written into the ledger, and the clock is set.
const EXCHANGE_INTERVAL: Duration = Duration::from_secs(30);
/// How often what the router has learned is: it is much longer.
const KEEP_INTERVAL: Duration = Duration::from_secs(300);

/// A worker.
#[derive(Debug)]
pub struct Worker {
    client: Client,
    config: Config,
    progress: Arc<Mutex<Progress>>,
}

impl Worker {
    /// A worker of this cluster. Nothing happens before [`Worker::run`].
    #[must_use]
    pub fn new(client: &Client, config: Config) -> Self {
        Worker {
            client: client.clone(),
            config,
            progress: Arc::default(),
        }
    }

    /// What it has done so far, to be read while it runs.
    #[must_use]
    pub fn progress(&self) -> Arc<Mutex<Progress>> {
        Arc::clone(&self.progress)
    }

    /// Works until `stop` is ready; payments that are being worked on are finished then, for ten seconds at most. Calls that fail are made
    /// again: without a cluster it waits for one.
    ///
    /// # Errors
    /// [`Error::Closed`] and what cannot pass by itself: wrong certificates, another cluster, missing rights.
    pub async fn run(self, stop: impl Future<Output = ()>) -> Result<Progress, Error> {
        let Worker {
            client,
            config,
            progress,
        } = self;
        let lessons = Arc::new(Mutex::new(Lessons::default()));
        let store = Arc::new(Cluster::new(&client));
        let carrier = Arc::new(Carrier::new(
            store.clone(),
            config,
            Arc::clone(&lessons),
            Arc::clone(&progress),
        ));
        let mut stop = std::pin::pin!(stop);
        let places = directory::places(&client);
        let mut watchers = JoinSet::new();
        let mut running = Running::default();
        let mut exchange_due = Instant::now();
        let mut knows_time = false;
        let mut keep_due = Instant::now() + KEEP_INTERVAL;
        loop {
            if exchange_due <= Instant::now() {
                let mut set = carrier.config.clock.set(&client).await;
                if set.is_ok() && !knows_time {
                    // Before anything is sent.
                    set = introduce(&client, carrier.config.chooser.as_ref()).await;
                }
                knows_time |= set.is_ok();
                let exchanged = match set {
                    Ok(()) => shared_lessons::exchange(&client, &lessons).await,
                    error => error,
                };
                if let Err(error) = exchanged {
                    pass(&error)?;
                }
                if let Err(error) = crate::cash::accounts::consolidate(&*store).await {
                    pass(&error)?;
                }
                // Nothing is decided by this machine's own clock: without the cluster's it is asked for again with the next look.
                if knows_time {
                    exchange_due = Instant::now() + EXCHANGE_INTERVAL;
                }
            }
            if knows_time && keep_due <= Instant::now() {
                keep_due = Instant::now() + KEEP_INTERVAL;
                // Other calls tell when the cluster does not answer.
                let _ = learned::keep(&client, carrier.config.chooser.as_ref()).await;
            }
            if knows_time && watchers.is_empty() {
                for rail in carrier.config.adapters.keys() {
                    watchers.spawn(Arc::clone(&carrier).watch_returns(rail.clone()));
                }
                let clock = Arc::clone(&carrier.config.clock);
                watchers.spawn(super::schedule::runner::run(client.clone(), clock));
            }
            let looked_at = Instant::now();
            match due(&places, &carrier.config.clock).await {
                Ok(entries) => {
                    lock(&progress).open = entries.open;
                    if knows_time {
                        running.begin(&carrier, entries.due);
                    }
                }
                Err(error) => pass(&error)?,
            }
            // With very many open payments, looking at them takes a fifth of the time at most.
            let pause = carrier.config.poll_interval.max(looked_at.elapsed() * 4);
            let next = Instant::now() + pause;
            loop {
                select! {
                    () = &mut stop => {
                        running.finish(Duration::from_secs(10)).await;
                        // What was learned since is worth little more than what stands there.
                        let _ = shared_lessons::exchange(&client, &lessons).await;
                        if knows_time {
                            let _ = learned::keep(&client, carrier.config.chooser.as_ref()).await;
                        }
                        return Ok(lock(&progress).clone());
                    }
                    () = tokio::time::sleep_until(next) => break,
                    Some(()) = running.next() => running.refill(&carrier),
                }
            }
        }
    }
}

/// Takes over what other workers have learned, and publishes this worker's rails.
async fn introduce(client: &Client, chooser: &dyn Chooser) -> Result<(), Error> {
    learned::take_over(client, chooser).await?;
    match chooser.routing() {
        Some(routing) => routing.publish(client).await,
        None => Ok(()),
    }
}

struct Due {
    open: u64,
    due: Vec<Entry>,
}

/// What is due, the longest overdue first.
async fn due(places: &Places, clock: &Clock) -> Result<Due, Error> {
    let mut due = directory::entries(places).await?;
    let (open, now) = (due.len() as u64, clock.now());
    due.retain(|entry| entry.due <= now);
    due.sort_unstable_by_key(|entry| entry.due);
    Ok(Due { open, due })
}

/// Payments that are being worked on, and those that wait for their turn.
#[derive(Default)]
struct Running {
    tasks: JoinSet<u128>,
    ids: HashSet<u128>,
    waiting: Vec<Entry>,
}

impl Running {
    /// What is due now; what waited before is in it, with its newest version.
    fn begin(&mut self, carrier: &Arc<Carrier>, due: Vec<Entry>) {
        self.waiting = due;
        // The longest overdue is taken from the end.
        self.waiting.reverse();
        self.refill(carrier);
    }

    fn refill(&mut self, carrier: &Arc<Carrier>) {
        while self.tasks.len() < carrier.config.concurrency.clamp(1, 4_096)
            && let Some(entry) = self.waiting.pop()
        {
            if self.ids.insert(entry.id) {
                let carrier = Arc::clone(carrier);
                self.tasks.spawn(async move {
                    if let Err(error) = carrier.carry(entry).await {
                        debug!(%error, "a payment is carried on later");
                        sleep(Duration::from_millis(50)).await;
                    }
                    entry.id
                });
            }
        }
    }

    /// Waits for one to be done; for ever when there is none.
    async fn next(&mut self) -> Option<()> {
        match self.tasks.join_next().await {
            Some(Ok(id)) => {
                self.ids.remove(&id);
                Some(())
            }
            Some(Err(error)) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            Some(Err(_)) => Some(()),
            None => std::future::pending().await,
        }
    }

    async fn finish(mut self, patience: Duration) {
        let _ = tokio::time::timeout(patience, async {
            while self.tasks.join_next().await.is_some() {}
        })
        .await;
    }
}

/// An error that passes by itself is waited for.
fn pass(error: &Error) -> Result<(), Error> {
    match error {
        Error::UnknownOutcome { .. }
        | Error::Deadline { .. }
        | Error::Overloaded { .. }
        | Error::NotReachable { .. } => {
            warn!(%error, "payout worker got no response from the cluster; retrying");
            Ok(())
        }
        error => Err(error.clone()),
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The longest that a rail is left alone, in ns, whatever it asks for: an hour, as by the router's breaker.
const QUIET_NS_MAX: u64 = 3_600_000_000_000;

/// Remembers per rail until when it is not to be asked: one answer of "slow down" counts for all payments.
#[derive(Debug, Default)]
pub(super) struct Quiet(Mutex<HashMap<String, u64>>);

impl Quiet {
    pub(crate) fn until(&self, rail: &str) -> u64 {
        lock(&self.0).get(rail).copied().unwrap_or(0)
    }

    pub(crate) fn keep(&self, rail: &str, asked_ms: u64, now: u64) {
        let asked = asked_ms.saturating_mul(1_000_000).min(QUIET_NS_MAX);
        let until = now.saturating_add(asked);
        let mut quiet = lock(&self.0);
        let known = quiet.entry(rail.to_owned()).or_default();
        *known = until.max(*known);
    }
}
