//! Keeping a backup up to date: the log as it grows, and a new base now and then.

use std::future::pending;
use std::time::{Duration, Instant};

use chrono::{DateTime, Utc};
use farthing_client::backup::LogArchive;
use farthing_client::{Backoff, Client, Reason, format_id};
use tokio::sync::Mutex;
use tokio::time::{sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use crate::base::Base;
use crate::catalog::{Catalog, LogPart};
use crate::check::check_objects;
use crate::error::Error;
use crate::gather::Gathered;
use crate::place::Place;
use crate::prune::{Pruned, Retention, prune_with};
use crate::take::{source, take};

/// Pause after the first failure; it doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(10);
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
    /// Something failed, and is tried again.
    Waiting(&'a Error),
}

/// Follows until `stop` is cancelled; what is gathered then is kept first. The log goes on while a base is taken, however long that
/// takes. Failures of nodes and of the place are waited out, except before there is a base of this cluster: until then it may be the
/// settings that are wrong. Repeated denial of access is an error too.
///
/// # Errors
/// See [`Error`].
pub async fn follow(
    client: &Client,
    place: &Place,
    options: &FollowOptions,
    stop: &CancellationToken,
    told: &(dyn Fn(Told<'_>) + Sync),
) -> Result<(), Error> {
    follow_with(client, place, options, None, stop, told).await
}

/// Like [`follow`], and keeps the restore points of the last `keep_for`: see [`Retention`].
///
/// # Errors
/// See [`Error`].
pub async fn follow_with(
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
        taking: Mutex::new(()),
    };
    if follower.catalog().await?.bases.is_empty() {
        tokio::select! {
            taken = follower.take(None) => taken?,
            () = stop.cancelled() => return Ok(()),
        }
    }
    tokio::select! {
        ended = follower.patiently(|| follower.keep_log()) => ended,
        Err(error) = follower.patiently(|| follower.keep_bases()) => Err(error),
    }
}

struct Follower<'a> {
    client: &'a Client,
    place: &'a Place,
    options: &'a FollowOptions,
    retention: Retention,
    stop: &'a CancellationToken,
    told: &'a (dyn Fn(Told<'_>) + Sync),
    /// Held while a base is taken.
    taking: Mutex<()>,
}

impl Follower<'_> {
    /// Works again and again until it is to stop.
    async fn patiently<W>(&self, work: impl Fn() -> W) -> Result<(), Error>
    where
        W: Future<Output = Result<(), Error>>,
    {
        let fresh = || Backoff::between(PAUSE_MIN, PAUSE_MAX);
        let (mut backoff, mut denials) = (fresh(), 0);
        while !self.stop.is_cancelled() {
            let begun = Instant::now();
            match work().await {
                Ok(()) => (backoff, denials) = (fresh(), 0),
                Err(error @ (Error::Foreign { .. } | Error::Io { .. })) => return Err(error),
                Err(Error::Cluster(error)) if error.reason() == Some(Reason::HistoryMismatch) => {
                    return Err(error.into());
                }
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
    async fn keep_log(&self) -> Result<(), Error> {
        let catalog = self.catalog().await?;
        for next in catalog.next() {
            match self.keep_from(&catalog, next).await {
                Err(Error::Cluster(error)) if error.reason() == Some(Reason::LogNotKept) => {}
                ended => return ended,
            }
        }
        // The log has moved on without us: nothing closes the gap but a new beginning. The log from now on is kept meanwhile: when a
        // large base is complete, what comes right behind it may be gone as well.
        let nodes = self.client.statuses().await;
        let nodes = nodes.iter().filter_map(|(_, status)| status.as_ref().ok());
        let now = nodes.map(|status| status.applied_index + 1).max();
        let now = now.unwrap_or_default();
        tokio::select! {
            taken = self.take(catalog.bases.last()) => taken,
            ended = self.patiently(|| self.keep_meanwhile(now)) => ended,
        }
    }

    /// Follows the log from `now` on, or from where the last part ends when that is later.
    async fn keep_meanwhile(&self, now: u64) -> Result<(), Error> {
        let catalog = self.catalog().await?;
        let next = catalog.log.iter().map(|part| part.last + 1).max();
        self.keep_from(&catalog, next.map_or(now, |next| next.max(now)))
            .await
    }

    async fn keep_from(&self, catalog: &Catalog, next: u64) -> Result<(), Error> {
        let client = catalog.bind(self.client);
        let endpoint = source(&self.client.statuses().await, next)?;
        let stream = Stream {
            archive: client.log_archive(&endpoint, next, true).await?,
            gathered: Gathered::begin(next)?,
            place: self.place,
            told: self.told,
        };
        stream.run(self.options.every, self.stop).await
    }

    /// Waits until the next base is due and takes it, or until the next check of the destination.
    async fn keep_bases(&self) -> Result<(), Error> {
        let catalog = self.catalog().await?;
        let newest = catalog.bases.last();
        let age = newest.and_then(|base| DateTime::parse_from_rfc3339(&base.made_at).ok());
        let age = age.map(|made| Utc::now().signed_duration_since(made));
        // Nobody can tell how old one is that was made in the future.
        let age = age.and_then(|age| age.to_std().ok());
        let rest = age.and_then(|age| self.options.base_every.checked_sub(age));
        let rest = rest.unwrap_or_default();
        let check_after = self
            .options
            .every
            .saturating_mul(UPLOADS_PER_CHECK)
            .clamp(CHECK_MIN, CHECK_MAX);
        sleep(rest.min(check_after)).await;
        if rest <= check_after {
            self.take(newest).await
        } else {
            self.repair().await
        }
    }

    /// Takes a base if the latest restore point lacks an object.
    async fn repair(&self) -> Result<(), Error> {
        let mut catalog = self.catalog().await?;
        catalog.bases = Vec::from_iter(catalog.bases.pop());
        let mut wrong = check_objects(self.place, &catalog, false).await?.wrong;
        if let Some(why) = wrong.pop() {
            (self.told)(Told::Waiting(&Error::Damaged(format!(
                "{why}; taking a new base backup"
            ))));
            self.take(catalog.bases.last()).await?;
        }
        Ok(())
    }

    /// Takes a base, unless there is one that is newer than `newest` meanwhile.
    async fn take(&self, newest: Option<&Base>) -> Result<(), Error> {
        let _alone = self.taking.lock().await;
        let there = self.catalog().await?.bases.pop();
        if there.map(|base| base.log_index) > newest.map(|base| base.log_index) {
            return Ok(());
        }
        let taking = |taken, all| (self.told)(Told::Taking(taken, all));
        let base = take(self.client, self.place, taking).await?;
        (self.told)(Told::Base(&base));
        if self.retention != Retention::default() {
            let pruned = prune_with(self.place, self.retention).await?;
            if pruned.bases != 0 {
                (self.told)(Told::Pruned(&pruned));
            }
        }
        Ok(())
    }
}

struct Stream<'a> {
    archive: LogArchive,
    gathered: Gathered,
    place: &'a Place,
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
        self.place.put(&part.object(), bytes).await?;
        (self.told)(Told::Log(&part));
        Ok(())
    }
}
