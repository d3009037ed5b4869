//! Metrics of `farthing sink run` and `farthing backup follow`.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use farthing_backup::{Catalog, Told, committed_index};
use farthing_client::Client;
use farthing_sinks::{Cause, Progress};
use farthing_support::metrics::registry;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

/// Metrics of a running sink.
#[derive(Default)]
pub struct SinkMetrics {
    lag: Gauge,
    failing: Gauge,
    stalled: Stalls,
    delivered: Counter,
    dead_letters: Counter,
    retries: Counter,
}

/// The wrapper keeps [`SinkMetrics`] unwind-safe, which the family's lock is not.
type Stalls = std::panic::AssertUnwindSafe<Family<[(&'static str, &'static str); 1], Gauge>>;

impl SinkMetrics {
    /// A registry that exports these metrics.
    pub fn registry(&self) -> Registry {
        let mut registry = registry();
        registry.register(
            "sink_lag_events",
            "Events in the ledger that the sink has not handled",
            self.lag.clone(),
        );
        registry.register(
            "sink_failing",
            "1 while the last attempt has failed",
            self.failing.clone(),
        );
        self.set_cause(None);
        registry.register(
            "sink_stalled",
            "1 for the cause of the failure that the sink is retrying",
            self.stalled.clone(),
        );
        registry.register(
            "sink_delivered",
            "Events that the destination accepted",
            self.delivered.clone(),
        );
        registry.register(
            "sink_dead_letters",
            "Events written to the dead-letter directory",
            self.dead_letters.clone(),
        );
        registry.register("sink_retries", "Failed attempts", self.retries.clone());
        registry
    }

    fn set_cause(&self, current: Option<Cause>) {
        for &cause in Cause::ALL {
            self.stalled
                .get_or_create(&[("cause", cause.as_str())])
                .set((current == Some(cause)).into());
        }
    }

    /// Records the sink's latest progress.
    pub fn update(&self, progress: &Progress) {
        self.set_cause(progress.cause);
        self.lag.set(progress.lag as i64);
        self.failing.set(progress.waiting_for.is_some().into());
        for (counter, total) in [
            (&self.delivered, progress.delivered),
            (&self.dead_letters, progress.dead_letters),
            (&self.retries, progress.retries),
        ] {
            counter.inc_by(total.saturating_sub(counter.get()));
        }
    }
}

/// Metrics of a continuous backup.
#[derive(Default)]
pub struct BackupMetrics {
    /// The last log index that can be restored.
    index: AtomicU64,
    /// The last stretch of log, which counts once a base reaches it.
    stretch: std::sync::Mutex<(u64, u64)>,
    /// The last check found that the latest point cannot be restored.
    is_broken: AtomicBool,
    age: Gauge,
    bases: Gauge,
    pub(super) errors: Counter,
}

impl BackupMetrics {
    /// Starts from the backups already in the destination.
    pub fn new(catalog: &Catalog) -> Self {
        let metrics = Self::default();
        let bases = catalog.bases.len() + catalog.cold.len();
        metrics.bases.set(bases as i64);
        if let Some((index, age)) = catalog.newest() {
            metrics.index.store(index, Ordering::Relaxed);
            metrics.age.set(age.as_secs() as i64);
        }
        metrics
    }

    /// A registry that exports these metrics.
    pub fn registry(&self) -> Registry {
        let mut registry = registry();
        registry.register(
            "backup_age_seconds",
            "Time since the backup was last known to hold everything in the ledger",
            self.age.clone(),
        );
        registry.register(
            "backup_bases",
            "Base backups in the destination",
            self.bases.clone(),
        );
        registry.register("backup_errors", "Failed attempts", self.errors.clone());
        registry
    }

    /// Whether there is a base, and the backup was complete within this time.
    pub(super) fn is_current(&self, within: Duration) -> bool {
        self.bases.get() > 0 && self.age.get() <= within.as_secs() as i64
    }

    /// Records a progress report.
    pub fn update(&self, told: &Told<'_>) {
        let mut stretch = self
            .stretch
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        match told {
            Told::Taking(..) => {}
            Told::Base(base) => {
                self.bases.inc_by((base.revision == 0).into());
                self.is_broken.store(false, Ordering::Relaxed);
                self.index.fetch_max(base.log_index, Ordering::Relaxed);
            }
            Told::Log(part) if part.first == stretch.1 + 1 => stretch.1 = part.last,
            Told::Log(part) => *stretch = (part.first, part.last),
            Told::Pruned(pruned) => _ = self.bases.dec_by(pruned.bases as i64),
            Told::Checked(fault) => self.is_broken.store(fault.is_some(), Ordering::Relaxed),
            Told::Waiting(_) => _ = self.errors.inc(),
        }
        if stretch.0 <= self.index.load(Ordering::Relaxed) + 1 {
            self.index.fetch_max(stretch.1, Ordering::Relaxed);
        }
    }

    /// Samples the index that a quorum has committed and waits for the backup to reach it, so an idle ledger does not age its
    /// backup. Never returns.
    pub async fn track_age(&self, client: &Client) -> std::convert::Infallible {
        const TICK: Duration = Duration::from_millis(250);
        let now = || chrono::Utc::now().timestamp();
        let complete_at = AtomicI64::new(now() - self.age.get());
        let sample = async {
            loop {
                let at = now();
                if let Ok(index) = committed_index(client).await {
                    while self.index.load(Ordering::Relaxed) < index {
                        tokio::time::sleep(TICK).await;
                    }
                    if !self.is_broken.load(Ordering::Relaxed) {
                        complete_at.store(at, Ordering::Relaxed);
                    }
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        };
        // Without a quorum a sample waits for its deadline, and the age must grow meanwhile.
        let publish = async {
            loop {
                self.age.set(now() - complete_at.load(Ordering::Relaxed));
                tokio::time::sleep(TICK).await;
            }
        };
        tokio::select! {
            never = sample => never,
            never = publish => never,
        }
    }
}
