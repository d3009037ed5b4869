//! Keeping a backup up to date: the log as it grows, and a new base now and then.

use std::future::pending;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use chrono::Utc;
use farthing_client::backup::LogArchive;
use farthing_client::{Backoff, Client, Reason, format_id};
use tokio::sync::Notify;
use tokio::time::{sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use crate::base::Base;
use crate::catalog::{Catalog, LogPart};
use crate::check::check_objects;
use crate::error::Error;
use crate::gather::Gathered;
use crate::place::Place;
use crate::probe::probe;
use crate::prune::{Pruned, prune};
use crate::retention::Retention;
use crate::take::{committed_index, source, take};

/// Pause after the first failure; it doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// An attempt at a base can read the whole state.
const BASE_PAUSE_MAX: Duration = Duration::from_secs(300);
/// A few retries cover a credential refresh. After that an operator has to act.
const DENIALS_MAX: u32 = 5;
/// A check lists the whole destination, so it runs once in this many upload intervals: hourly by default.
const UPLOADS_PER_CHECK: u32 = 720;
const CHECK_MIN: Duration = Duration::from_secs(1);
const CHECK_MAX: Duration = Duration::from_secs(3_600);

/// How a backup is kept up to date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FollowOptions {
    /// What is new is kept after this time at the latest: so much may be missing in a restore.
    pub every: Duration,
    /// A new base is taken when the last one is so old.
    pub base_every: Duration,
    /// Bases to keep, at least 1; all when absent. What only older ones need is removed.
    pub keep: Option<usize>,
}

/// What happens, for whoever shows it.
#[derive(Debug)]
pub enum Told<'a> {
    /// A base is being taken: bytes that have come, and bytes there are.
    Taking(u64, u64),
    /// A base is complete.
    Base(&'a Base),
    /// A part of the log is kept.
    Log(&'a LogPart),
    /// Old bases and parts were removed.
    Pruned(&'a Pruned),
    /// The latest restore point was checked. With an error it cannot be restored, until the next base or check.
    Checked(Option<&'a Error>),
    /// Something failed, and is tried again.
    Waiting(&'a Error),
}

/// Follows until `stop` is cancelled; what is gathered then is kept first. The log is uploaded whatever happens to bases and pruning.
/// Failures are retried, except another cluster or history, and repeated denial of the log's uploads.
/// Pruning keeps the restore points of the last `keep_for`: see [`Retention`].
///
/// # Errors
/// See [`Error`].
pub async fn follow(
    client: &Client,
    place: &Place,
    options: &FollowOptions,
    keep_for: Option<Duration>,
    stop: &CancellationToken,
    told: &(dyn Fn(Told<'_>) + Sync),
) -> Result<(), Error> {
    let follower = Follower {
        retention: Retention {
            count: options.keep,
            age: keep_for,
        },
        client,
        place,
        options,
        stop,
        told,
        restart: AtomicU64::new(0),
        restarted: Notify::new(),
    };
    if follower.catalog().await?.bases.is_empty() {
        // Before the first base begins, so that the log continues it.
        follower.restart_log().await?;
    }
    tokio::select! {
        ended = follower.keep_log() => ended,
        error = follower.keep_bases() => Err(error),
    }
}

/// Whether the destination and the cluster do not belong together.
fn is_fatal(error: &Error) -> bool {
    match error {
        Error::Cluster(error) => error.reason() == Some(Reason::HistoryMismatch),
        error => matches!(error, Error::Foreign { .. }),
    }
}

struct Follower<'a> {
    client: &'a Client,
    place: &'a Place,
    options: &'a FollowOptions,
    retention: Retention,
    stop: &'a CancellationToken,
    told: &'a (dyn Fn(Told<'_>) + Sync),
    /// The entry at which the log starts when it can continue nothing in the destination; 0 if none was chosen.
    restart: AtomicU64,
    restarted: Notify,
}

impl Follower<'_> {
    async fn keep_log(&self) -> Result<(), Error> {
        let fresh = || Backoff::between(PAUSE_MIN, PAUSE_MAX);
        let (mut backoff, mut denials) = (fresh(), 0);
        while !self.stop.is_cancelled() {
            let begun = Instant::now();
            match self.follow_node().await {
                Ok(()) => (backoff, denials) = (fresh(), 0),
                Err(error) if is_fatal(&error) => return Err(error),
                Err(error) => {
                    if begun.elapsed() > PAUSE_MAX {
                        backoff = fresh();
                    }
                    if begun.elapsed() > PAUSE_MAX + self.options.every {
                        denials = 0;
                    }
                    denials += u32::from(error.is_denied());
                    if denials == DENIALS_MAX {
                        return Err(error);
                    }
                    (self.told)(Told::Waiting(&error));
                    tokio::select! {
                        () = self.stop.cancelled() => {}
                        () = sleep(backoff.next(None)) => {}
                    }
                }
            }
        }
        Ok(())
    }

    async fn catalog(&self) -> Result<Catalog, Error> {
        let catalog = Catalog::read(self.place).await?;
        let cluster_id = self.client.cluster_id().map(format_id).unwrap_or_default();
        catalog.check_cluster(self.place, &cluster_id)?;
        Ok(catalog)
    }

    /// Follows one node until something ends it.
    async fn follow_node(&self) -> Result<(), Error> {
        let catalog = self.catalog().await?;
        let mut starts = catalog.next();
        // Log that no base reaches yet is worth keeping: the next base will.
        let saved = catalog.log.iter().map(|part| part.last + 1).max();
        for next in [saved.unwrap_or(0), self.restart.load(Ordering::Relaxed)] {
            if next > starts.last().copied().unwrap_or(0) {
                starts.push(next);
            }
        }
        for next in starts {
            match self.keep_from(&catalog, next).await {
                Err(Error::Cluster(error)) if error.reason() == Some(Reason::LogNotKept) => {}
                ended => return ended,
            }
        }
        self.restart_log().await?;
        self.restarted.notify_one();
        Err(Error::OutOfReach(
            "the cluster's log does not continue this backup; taking a new base backup".to_owned(),
        ))
    }

    async fn restart_log(&self) -> Result<(), Error> {
        let next = committed_index(self.client).await? + 1;
        self.restart.store(next, Ordering::Relaxed);
        Ok(())
    }

    async fn keep_from(&self, catalog: &Catalog, next: u64) -> Result<(), Error> {
        let client = catalog.bind(self.client);
        let endpoint = source(&self.client.statuses().await, next)?;
        let stream = Stream {
            archive: client.log_archive(&endpoint, next, true).await?,
            gathered: Gathered::begin(next)?,
            place: self.place,
            saved: &catalog.log,
            told: self.told,
        };
        stream.run(self.options.every, self.stop).await
    }

    /// Takes bases and checks the destination. Only a fatal error ends it.
    async fn keep_bases(&self) -> Error {
        let fresh = || Backoff::between(PAUSE_MIN, BASE_PAUSE_MAX);
        let mut backoff = fresh();
        let check_every = self
            .options
            .every
            .saturating_mul(UPLOADS_PER_CHECK)
            .clamp(CHECK_MIN, CHECK_MAX);
        loop {
            let pause = match self.take_if_needed().await {
                Ok(until_due) => {
                    backoff = fresh();
                    until_due.min(check_every)
                }
                Err(error) if is_fatal(&error) => return error,
                Err(error) => {
                    (self.told)(Told::Waiting(&error));
                    backoff.next(None)
                }
            };
            tokio::select! {
                () = sleep(pause) => {}
                () = self.restarted.notified() => {}
            }
        }
    }

    /// Takes a base if one is due, or if the latest point cannot be restored. Returns the time until the next one is due.
    async fn take_if_needed(&self) -> Result<Duration, Error> {
        let mut catalog = self.catalog().await?;
        catalog.bases = Vec::from_iter(catalog.bases.pop());
        let checked = self.check(&catalog).await;
        (self.told)(Told::Checked(checked.as_ref().err()));
        // The age of a base from the future is unknown.
        let made = catalog.bases.last().and_then(Base::made);
        let age = made.and_then(|made| (Utc::now() - made).to_std().ok());
        let until_due = age.and_then(|age| self.options.base_every.checked_sub(age));
        match (checked, until_due) {
            (Err(Error::Damaged(_) | Error::Cold { .. }), _) | (_, None) => {}
            (checked, Some(until_due)) => return checked.map(|()| until_due),
        }
        let taking = |taken, all| (self.told)(Told::Taking(taken, all));
        let base = take(self.client, self.place, taking).await?;
        (self.told)(Told::Base(&base));
        if self.retention != Retention::default() {
            let pruned = prune(self.place, self.retention).await?;
            if pruned.bases != 0 {
                (self.told)(Told::Pruned(&pruned));
            }
            if let Some(why) = pruned.refused {
                (self.told)(Told::Waiting(&Error::OutOfReach(why)));
            }
        }
        Ok(self.options.base_every)
    }

    /// Checks the only base of `catalog`, and the log after it.
    async fn check(&self, catalog: &Catalog) -> Result<(), Error> {
        if catalog.bases.is_empty() && catalog.cold.is_empty() && !catalog.log.is_empty() {
            return Err(Error::Damaged("the log has no base".to_owned()));
        }
        if let Some((reached, _)) = catalog.newest()
            && reached + 1 < self.restart.load(Ordering::Relaxed)
        {
            let why = format!("the log after entry {reached} is missing");
            return Err(Error::Damaged(why));
        }
        match check_objects(self.place, catalog, false).await?.wrong.pop() {
            Some(why) => Err(Error::Damaged(why)),
            None => probe(self.place, catalog).await,
        }
    }
}

struct Stream<'a> {
    archive: LogArchive,
    gathered: Gathered,
    place: &'a Place,
    /// Filling a gap can lead to a part that exists.
    saved: &'a [LogPart],
    told: &'a (dyn Fn(Told<'_>) + Sync),
}

impl Stream<'_> {
    async fn run(mut self, every: Duration, stop: &CancellationToken) -> Result<(), Error> {
        loop {
            let since = self.gathered.since();
            let late = async {
                match since {
                    Some(since) => sleep_until((since + every).into()).await,
                    None => pending().await,
                }
            };
            let next = tokio::select! {
                next = self.archive.next() => Some(next),
                () = stop.cancelled() => None,
                () = late => None,
            };
            let ends = match next {
                Some(Ok(Some(reply))) => {
                    self.gathered.push(&reply)?;
                    None
                }
                // What has come is good, whatever ended it.
                Some(Ok(None)) => Some(Ok(())),
                Some(Err(error)) => Some(Err(error.into())),
                None if stop.is_cancelled() => Some(Ok(())),
                None => None,
            };
            let is_late = self
                .gathered
                .since()
                .is_some_and(|since| since.elapsed() >= every);
            if self.gathered.can_be_kept() && (ends.is_some() || is_late || self.gathered.is_full())
            {
                self.keep().await?;
            }
            if let Some(ended) = ends {
                return ended;
            }
        }
    }

    async fn keep(&mut self) -> Result<(), Error> {
        let next = Gathered::begin(self.gathered.next())?;
        let (part, bytes) = std::mem::replace(&mut self.gathered, next).finish()?;
        let same_entries = |saved: &LogPart| (saved.first, saved.last) == (part.first, part.last);
        if !self.saved.iter().any(same_entries) {
            self.place.put(&part.object(), bytes).await?;
        }
        (self.told)(Told::Log(&part));
        Ok(())
    }
}
