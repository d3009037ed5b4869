//! Imports the other scorers' rows as they reach the ledger, and publishes snapshots.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use super::{Service, Shared, lessons, save_baselines};
use crate::engine::Engine;
use crate::error::Error;
use crate::risk::Risk;
use crate::scorer::feed::{self, Source};
use crate::scorer::origin::Origin;
use crate::scorer::snapshot::Snapshot;
use crate::scorer::{Importer, Mark, MarkKind, ScorerOptions, Step, records};
use crate::store::scorer::Change;
use crate::store::{Store, Write};

const RETRY_AFTER: Duration = Duration::from_secs(1);
const SNAPSHOT_RETRY_AFTER: Duration = Duration::from_secs(600);
/// How often the cursor is stored while there is nothing to import.
const STORE_CURSOR_EVERY: Duration = Duration::from_secs(60);
/// Imports stay in the store until the baselines are saved.
const UNSAVED_ROWS_MAX: usize = 1_000_000;
/// An edge must start without the cluster.
const CONNECT_WITHIN: Duration = Duration::from_secs(2);
const CATCH_UP_WITHIN: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct State {
    options: OnceLock<ScorerOptions>,
    origin: OnceLock<Origin>,
    pub(crate) is_failing: AtomicBool,
    /// Locked while feedback is written. True if the outcome of the last write is known.
    pub(super) is_told: Mutex<bool>,
}

/// Finishes a restart. Baselines of an earlier release are upgraded at a sequence of their own, which replay sees.
pub(super) fn resume(engine: &mut Engine, store: &Store) -> Result<(), Error> {
    let Ok(risk) = scoring(engine) else {
        return Ok(());
    };
    risk.restore_marks(u64::MAX);
    if risk.baselines().lacks_spending() {
        let step = Step {
            mark: Mark {
                sequence: engine.next_sequence(),
                kind: MarkKind::Upgraded,
            },
            imports: Vec::new(),
        };
        scoring(engine)?.apply(&step);
        store.put_scorer(&Change::Step(step))?;
    }
    Ok(())
}

pub(super) fn scoring(engine: &mut Engine) -> Result<&mut Risk, Error> {
    engine
        .risk_mut()
        .ok_or(Error::Busy("this edge runs without --risk"))
}

fn own(shared: &Shared) -> Source {
    feed::source(&shared.engine().settings().edge)
}

impl Service {
    /// Applies the options, and imports what other scorers learned while this one was down. That waits 30 seconds at most;
    /// [`Service::run`] imports the rest.
    pub async fn with_scorer_options(self, options: ScorerOptions) -> Self {
        let service = self.with_label_delay_days(options.label_delay_days);
        let shared = &service.shared;
        if !shared.sharing.options.get_or_init(|| options).is_isolated
            && let Ok(Ok(newest)) = timeout(CONNECT_WITHIN, shared.client.newest_sequence()).await
        {
            // `run` meets the same error, and reports it.
            let _ = timeout(CATCH_UP_WITHIN, follow(shared, Some(newest))).await;
        }
        service
    }
}

/// Ends only if the disk fails.
pub(super) async fn run(shared: &Arc<Shared>) -> Result<(), Error> {
    let options = shared.sharing.options.get_or_init(ScorerOptions::default);
    if options.is_isolated {
        return std::future::pending().await;
    }
    let following = async {
        loop {
            match follow(shared, None).await {
                Err(error @ Error::Lost(_)) => return Err(error),
                Err(error) if !shared.sharing.is_failing.swap(true, Ordering::Relaxed) => {
                    warn(&error)
                }
                _ => {}
            }
            sleep(RETRY_AFTER).await;
        }
    };
    let publishing = async {
        while let Err(error) = publish(shared, options.snapshot_events).await {
            tracing::warn!(%error, "cannot publish a risk snapshot");
            sleep(SNAPSHOT_RETRY_AFTER).await;
        }
        Ok(())
    };
    tokio::try_join!(following, publishing).map(|((), ())| ())
}

fn warn(error: &Error) {
    let advice = match records::is_denied(error) {
        true => {
            "give this edge's role read, reserve and unrestricted follow, or set --risk-isolated"
        }
        false => "retrying",
    };
    tracing::warn!(%error, "cannot import the history of other scorers; {advice}");
}

async fn follow(shared: &Arc<Shared>, until: Option<u64>) -> Result<(), Error> {
    let start = scoring(&mut shared.engine())?.progress.clone();
    let origin = Origin::join(&shared.client, own(shared), start.seeds[0]).await?;
    let origin = shared.sharing.origin.get_or_init(|| origin);
    if until.is_none() {
        // An idle stream returns nothing, so it would not show that the ledger is back.
        records::followable(&shared.client).await?;
        shared.sharing.is_failing.store(false, Ordering::Relaxed);
    }
    let mut importer = Importer::new(&shared.client, own(shared), origin, start.cursor, until);
    let (mut stored_at, mut unsaved) = (Instant::now(), 0);
    while let Some((imports, progress)) = importer.next(u64::MAX).await? {
        unsaved += imports.len();
        let place = shared.writer.place().await?;
        let written = {
            let mut engine = shared.engine();
            let risk = scoring(&mut engine)?;
            risk.progress.merge(&progress);
            if imports.is_empty() && stored_at.elapsed() < STORE_CURSOR_EVERY {
                continue;
            }
            let mut writes = vec![Write::Scorer(Change::Progress(risk.progress.clone()))];
            if !imports.is_empty() {
                let kind = MarkKind::Imported {
                    through: progress.cursor,
                    label_delay_s: risk.label_delay_s,
                };
                let step = Step {
                    mark: Mark {
                        sequence: engine.next_sequence(),
                        kind,
                    },
                    imports,
                };
                scoring(&mut engine)?.apply(&step);
                writes.push(Write::Scorer(Change::Step(step)));
            }
            place.write(writes)
        };
        written.await?;
        stored_at = Instant::now();
        if unsaved >= UNSAVED_ROWS_MAX {
            unsaved = 0;
            save_baselines(shared).await?;
        }
    }
    Ok(())
}

/// Publishes each snapshot when it is due. Ends only with an error.
async fn publish(shared: &Shared, events_min: u64) -> Result<(), Error> {
    let (client, own) = (&shared.client, own(shared));
    let origin = loop {
        match shared.sharing.origin.get() {
            Some(origin) => break origin,
            None => sleep(RETRY_AFTER).await,
        }
    };
    let mut last = Snapshot::of(client, own).await?;
    loop {
        let (sequence, cursor) = scoring(&mut shared.engine())
            .map(|risk| (risk.learned_through(), risk.progress.cursor))?;
        let is_due = match &last {
            Some(last) => sequence > last.sequence && cursor >= last.next_at(events_min),
            None => origin.loaded_history() || (sequence > 0 && cursor >= events_min),
        };
        // The snapshot of a scorer that is far behind would replace a better one.
        if is_due
            && client.newest_sequence().await? <= cursor.saturating_add(events_min)
            && cursor >= origin.contexts_through
        {
            let reports = shared.lookups.reports()?;
            let (snapshot, baselines) = scoring(&mut shared.engine()).map(|risk| {
                (
                    Snapshot::new(own, risk.learned_through(), risk.progress.clone()),
                    risk.baselines().freeze(),
                )
            })?;
            // A crash must not take back a sequence that the snapshot includes.
            shared.writer.write(Vec::new()).await?;
            lessons::tell(shared).await?;
            last = Some(
                snapshot
                    .publish(client, baselines, reports, shared.clock.now().unix_ns)
                    .await?,
            );
        }
        sleep(RETRY_AFTER).await;
    }
}
