//! The process of a machine: its parts, put together and kept going.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use farthing_node_consensus::{self as consensus, Ended, Suspicion, vitals};
use farthing_node_log::{self as log, Driver, Log, OpenError};
use farthing_node_server::admission;
use farthing_node_storage::state;

use super::{Machine, Running, member};
use crate::oracle;
use crate::random::Random;
use crate::state::Memory;
use crate::trace;
use crate::wire::{Port, Service, through};

/// The cluster of every simulation.
const CLUSTER_ID: u128 = 0xfa27;
/// The longest pause between two pruning steps of a node.
const PRUNE_PAUSE_MS_MAX: u64 = 2_000;

impl Machine {
    /// The process: runs until it cannot go on or is ended from outside.
    pub async fn run(self) -> turmoil::Result {
        let (alive, starts) = {
            let mut inner = self.lock();
            inner.starts += 1;
            inner.alive = Arc::new(AtomicBool::new(true));
            inner.ended = None;
            (Arc::clone(&inner.alive), inner.starts)
        };
        trace!("n{} starts, number {starts}", self.id);
        let why = match self.serve(Arc::clone(&alive), starts).await {
            Ok(why) => why,
            Err(error) => format!("{error:#}"),
        };
        trace!("n{} ends: {why}", self.id);
        alive.store(false, Ordering::Relaxed);
        let mut inner = self.lock();
        inner.running = None;
        inner.ended = Some(why);
        Ok(())
    }

    fn open_log(&self) -> anyhow::Result<Option<(Log, Driver)>> {
        let mut config = log::Config::new("log", CLUSTER_ID, self.id);
        config.segment_bytes = self.plan.segment_bytes;
        config.spare_segments = 1;
        config.on_fatal = Arc::new(|_| {});
        match Log::open_driven(Arc::new(self.disk.clone()), config) {
            Ok((log, driver)) => {
                let report = log.open_report();
                if report.torn_bytes_cut > 0 {
                    trace::reached("torn tail recovered");
                }
                if report.bytes_rewritten > 0 {
                    trace::reached("unproven tail written again");
                }
                trace!("n{} opens its log: {report:?} {:?}", self.id, log.state());
                Ok(Some((log, driver)))
            }
            Err(_) if self.disk.switch().is_off() => Ok(None),
            Err(error @ OpenError::Damaged(_)) => {
                oracle::violation(format!("n{}: its log does not open: {error}", self.id));
                Err(error.into())
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn serve(&self, alive: Arc<AtomicBool>, starts: u64) -> anyhow::Result<String> {
        let Some((log, driver)) = self.open_log()? else {
            return Ok("the power went while the log was opened".into());
        };
        let driver = Arc::new(Mutex::new(driver));
        let memory = Memory::open(
            self.id,
            CLUSTER_ID,
            self.durable.clone(),
            log.clone(),
            Arc::clone(&driver),
        );
        let store: Arc<Memory> = Arc::new(memory.clone());
        let state = state::start_inline(Box::new(memory.clone()), store.clone());
        let vitals = vitals::look_once(vitals_config(self.id), log.clone(), store.clone());
        let served: Arc<Mutex<Option<Service>>> = Arc::default();
        let local = self.clone();
        let slot: Arc<Mutex<Option<admission::Handle>>> = Arc::default();
        // Weak, because the node holds the port. A cycle would keep its socket bound after a crash.
        let (door, peers) = (Arc::downgrade(&slot), Arc::downgrade(&served));
        let service: Service = Arc::new(move |request| {
            let (local, door, peers) = (
                local.clone(),
                door.upgrade().unwrap_or_default(),
                peers.upgrade().unwrap_or_default(),
            );
            Box::pin(async move { local.answer(request, &door, &peers).await })
        });
        let port = Port::open(self.id, starts, alive, Some(service)).await?;
        let founders = if self.id <= self.plan.nodes {
            (1..=self.plan.nodes).map(|id| (id, member(id))).collect()
        } else {
            BTreeMap::new()
        };
        let suspicion = Suspicion::open(&self.dir)?;
        // The log works from now on: what Raft's start writes has to become durable.
        let working = tokio::spawn(self.clone().work(
            log.clone(),
            driver,
            memory.clone(),
            suspicion.clone(),
            starts,
        ));
        let handle = consensus::start_here(
            consensus::Config {
                cluster_id: CLUSTER_ID,
                node_id: self.id,
                dir: self.dir.to_path_buf(),
                incarnation: starts,
                initial_members: founders,
                heartbeat: Duration::from_millis(100),
                election_timeout: (Duration::from_millis(500), Duration::from_millis(800)),
                log_keep_bytes: self.plan.log_keep_bytes,
            },
            consensus::Parts {
                log: log.clone(),
                state,
                storage: store,
                vitals,
                clock: Arc::new(self.clock.clone()),
                suspicion,
                rebuild_to: None,
            },
            Arc::new(port),
            |channel| {
                *served.lock().unwrap_or_else(PoisonError::into_inner) = Some(through(channel));
            },
        )
        .await?;
        let config = admission::Config::default();
        *slot.lock().unwrap_or_else(PoisonError::into_inner) =
            Some(admission::start(&config, handle.clone()));
        self.lock().running = Some(Running {
            consensus: handle.clone(),
            log,
            memory,
        });
        tokio::select! {
            biased;
            why = working => Ok(why?),
            why = handle.ended() => Ok(match why {
                Ended::Failed(why) => why,
                Ended::Forgot(why) => format!("it forgot what it promised: {why}"),
            }),
        }
    }

    /// The log's threads and the run writer, as one task. Gives why the log cannot go on.
    async fn work(
        self,
        log: Log,
        driver: Arc<Mutex<Driver>>,
        memory: Memory,
        suspicion: Suspicion,
        starts: u64,
    ) -> String {
        let mut random = Random::new(self.plan.seed ^ (self.id << 32) ^ starts, "log");
        let mut pruning = Random::new(self.plan.seed ^ (self.id << 32) ^ starts, "prune");
        let mut prune_at = trace::now();
        let mut idle_ms = 0;
        let mut commit_ms = 0;
        loop {
            let (low, high) = self.lock().sync_ms;
            let pause_ms = random.between(low, high);
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            if let Some(error) = log.failure() {
                return error.to_string();
            }
            // No disk here loses what it has synced: a node that would be refilled has promised too early.
            if suspicion.is_active() {
                return "it forgot what it promised: its log ends before it".to_owned();
            }
            let mut driver = driver.lock().unwrap_or_else(PoisonError::into_inner);
            if driver.work() {
                idle_ms = 0;
            } else {
                idle_ms += pause_ms;
                if idle_ms >= 50 {
                    driver.settle();
                    idle_ms = 0;
                }
                driver.prepare();
            }
            drop(driver);
            if trace::now() >= prune_at {
                prune_at = trace::now() + pruning.millis(1, PRUNE_PAUSE_MS_MAX);
                memory.prune(&mut pruning);
            }
            commit_ms += pause_ms;
            if commit_ms >= self.plan.commit_interval.as_millis() as u64 {
                commit_ms = 0;
                memory.commit();
            }
        }
    }
}

fn vitals_config(node_id: u64) -> vitals::Config {
    vitals::Config {
        node_id,
        dir: Path::new("/nonexistent").to_owned(),
        ballast_bytes: 0,
        low_bytes: Some(1),
        reserve_bytes: 1,
        segment_bytes: 1,
        door_bytes: 1,
        run_bytes: 1,
        public_key: None,
        // Syncs take no time that the log could measure: the simulator sleeps before them.
        sync_slow: Duration::from_secs(3_600),
        scrub: vitals::ScrubConfig {
            period: Duration::ZERO,
            bytes_per_s: 1,
        },
    }
}
