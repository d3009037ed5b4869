//! Pays every wallet under a prefix its whole cents of free cash, once a period.
//!
//! A *run* is one period of a schedule. It has a *line* for each wallet, and a wallet's payout is created in the same chain as its
//! line. The line's version therefore lets that happen once, whichever workers run and whenever they crash.
//!
//! Start at `plan`, which decides for one wallet. Previews and runs both use it.

mod line;
mod plan;
mod preview;
mod report;
pub(super) mod runner;
mod terms;

use farthing_client::services::schedule::{RUNS, SCHEDULES};
pub use farthing_client::services::schedule::{Run, RunStatus};
use farthing_client::{Client, Error};
use futures::TryStreamExt as _;

pub use self::line::Skip;
pub use self::preview::{Preview, PreviewLine};
pub use self::report::{ReportLine, Status, Totals};
pub use self::terms::{Every, FeeBearer, Schedule, Terms};
use super::desk::{TRIES, currency_of};
use super::directory::DIRECTORY_NAMESPACE;
use super::store::Cluster;
use super::{Clock, DeskError, PaymentError};
use crate::adapter::Now;
use crate::files::records::{Chain, Key, Stored, list, load, load_or_new};

/// Workers read all schedules every few seconds.
const SCHEDULES_MAX: usize = 100;

/// Sets schedules and reads their runs. It needs `settle` and `read`, and `transfer` for a change, all without limits.
#[derive(Debug)]
pub struct Schedules {
    store: Cluster,
}

fn invalid(field: &'static str, problem: impl Into<String>) -> DeskError {
    let problem = problem.into();
    DeskError::Payment(PaymentError { field, problem })
}

/// `None` for text that is too long or empty, and so names no record.
fn key(namespace: u32, name: &str) -> Option<Key> {
    (1..=farthing_ledger::RECORD_KEY_BYTES_MAX)
        .contains(&name.len())
        .then(|| Key::new(namespace, name.into()))
}

impl Schedules {
    /// The schedules of this cluster.
    #[must_use]
    pub fn new(client: &Client) -> Self {
        Self {
            store: Cluster::new(client),
        }
    }

    /// The cluster's time, in ns.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn now(&self) -> Result<Now, Error> {
        let clock = Clock::of_cluster();
        clock.set(&self.store.client).await?;
        Ok(clock.now())
    }

    async fn records(&self) -> Result<Vec<Stored<Schedule>>, Error> {
        list(&self.store.client, SCHEDULES, &[], &[])
            .try_collect()
            .await
    }

    async fn record(&self, name: &str) -> Result<Stored<Schedule>, DeskError> {
        const MISSING: DeskError = DeskError::Missing("payout schedule");
        let key = key(SCHEDULES, name).ok_or(MISSING)?;
        load(&self.store, key).await?.ok_or(MISSING)
    }

    /// All schedules, by name.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list(&self) -> Result<Vec<Schedule>, Error> {
        let records = self.records().await?.into_iter();
        Ok(records.map(|record| record.value).collect())
    }

    /// One schedule.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is none of this name.
    pub async fn get(&self, name: &str) -> Result<Schedule, DeskError> {
        Ok(self.record(name).await?.value)
    }

    /// Creates a schedule or replaces its terms. A new schedule, or one with another kind of period, first runs when the current
    /// period ends.
    ///
    /// # Errors
    /// [`DeskError::Payment`] for invalid terms, and for a prefix that overlaps another schedule's.
    pub async fn set(&self, name: &str, terms: Terms) -> Result<Schedule, DeskError> {
        terms.check(name)?;
        let (currency, _) = currency_of(&self.store.client, terms.ledger).await?;
        let now = self.now().await?;
        for _ in 0..TRIES {
            // Every change writes this record, so two overlapping schedules cannot be created at once.
            let guard = Key::new(DIRECTORY_NAMESPACE, "schedules".into());
            let guard: Stored<()> = load_or_new(&self.store, guard).await?;
            let (mut same, others): (Vec<_>, Vec<_>) = self
                .records()
                .await?
                .into_iter()
                .partition(|record| record.value.name == name);
            if let Some(other) = others
                .iter()
                .find(|it| it.value.terms.overlaps(terms.ledger, &terms.prefix))
            {
                let Schedule { name, terms, .. } = &other.value;
                let problem = format!("it overlaps {:?} of the schedule {name}", terms.prefix);
                return Err(invalid("prefix", problem));
            }
            if others.len() >= SCHEDULES_MAX {
                let problem = format!("a cluster has at most {SCHEDULES_MAX} schedules");
                return Err(invalid("name", problem));
            }
            let schedule = Schedule {
                name: name.to_owned(),
                terms: terms.clone(),
                currency,
                since: now,
            };
            let mut record = Stored::new(Key::new(SCHEDULES, name.into()), schedule);
            if let Some(old) = same.pop() {
                if old.value.terms == terms {
                    return Ok(old.value);
                }
                if old.value.terms.ledger != terms.ledger {
                    return Err(invalid("ledger", "a schedule keeps its ledger"));
                }
                if old.value.terms.every == terms.every {
                    record.value.since = old.value.since;
                }
                record.version = old.version;
            }
            let mut chain = Chain::default();
            chain.put(&record);
            chain.put(&guard);
            if chain.commit(&self.store).await? {
                return Ok(record.value);
            }
        }
        Err(DeskError::Busy)
    }

    /// Deletes a schedule. Its runs stay, and payouts that they have created continue.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is none of this name.
    pub async fn delete(&self, name: &str) -> Result<Schedule, DeskError> {
        let (record, mut chain) = (self.record(name).await?, Chain::default());
        chain.delete(&record);
        match chain.commit(&self.store).await? {
            true => Ok(record.value),
            false => Err(DeskError::Busy),
        }
    }

    /// Starts the run of the period that ended last, if it has had none. Otherwise it retries that run's failed payouts, and lets
    /// workers check its waiting wallets at once. It never pays a wallet twice.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is no schedule of this name.
    pub async fn trigger(&self, name: &str) -> Result<Run, DeskError> {
        let (schedule, now) = (self.get(name).await?, self.now().await?);
        let run = self.start_run(&schedule, now).await?;
        if run.status != RunStatus::Finished {
            self.retry_failed(&run, now).await?;
            runner::wake(&self.store, &run.id()).await?;
        }
        Ok(run)
    }

    /// The run of the period that ended last, which is created if it does not exist.
    async fn start_run(&self, schedule: &Schedule, now: Now) -> Result<Run, DeskError> {
        let run = Run {
            schedule: schedule.name.clone(),
            period: schedule.last_period(now),
            ledger: schedule.terms.ledger,
            prefix: schedule.terms.prefix.clone(),
            currency: schedule.currency.to_string(),
            started_at: now,
            ..Run::default()
        };
        match self.run(&run.id()).await {
            Err(DeskError::Missing(_)) => {}
            found => return found,
        }
        let period_start = schedule.current_period(now).start;
        let has_paid = |other: &Run| {
            other.started_at >= period_start
                && other.id() != run.id()
                && (other.payouts > 0 || other.status == RunStatus::Running)
                && schedule.terms.overlaps(other.ledger, &other.prefix)
        };
        if let Some(other) = self.runs().await?.into_iter().find(has_paid) {
            let problem = format!("the run {} has paid its wallets in this period", other.id());
            return Err(invalid("prefix", problem));
        }
        let mut chain = Chain::default();
        chain.create(Key::new(RUNS, run.id().into()), &run);
        chain.commit(&self.store).await?;
        self.run(&run.id()).await
    }

    async fn run_record(&self, id: &str) -> Result<Stored<Run>, DeskError> {
        const MISSING: DeskError = DeskError::Missing("payout run");
        let key = key(RUNS, id).ok_or(MISSING)?;
        load(&self.store, key).await?.ok_or(MISSING)
    }

    /// A run by its id, such as `providers:2027-01`.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is none.
    pub async fn run(&self, id: &str) -> Result<Run, DeskError> {
        Ok(self.run_record(id).await?.value)
    }

    /// The same, or a schedule's newest run by the schedule's name.
    ///
    /// # Errors
    /// [`DeskError::Missing`] if there is none.
    pub async fn find_run(&self, name: &str) -> Result<Run, DeskError> {
        if name.contains(':') {
            return self.run(name).await;
        }
        let mut runs = self.runs().await?.into_iter();
        runs.find(|run| run.schedule == name)
            .ok_or(DeskError::Missing("payout run"))
    }

    /// The runs of all schedules, also of deleted ones, newest first.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn runs(&self) -> Result<Vec<Run>, Error> {
        let records = list::<Run>(&self.store.client, RUNS, &[], &[]);
        let mut runs: Vec<Run> = records.map_ok(|record| record.value).try_collect().await?;
        runs.sort_by_key(|run| std::cmp::Reverse(run.started_at));
        Ok(runs)
    }
}
