//! An edge at work: decisions under one lock, on disk before they are told, and turns that bring them to the ledger.

mod accounts;
mod calls;
mod changes;
mod doubt;
mod endings;
mod fallback;
pub(crate) mod feedback;
mod key_spaces;
mod keys;
mod lessons;
pub(crate) mod payees;
mod prepare;
mod settlements;
mod sharing;
mod terms;
mod turns;
mod unpaid;
mod wallets;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ed25519_dalek::SigningKey;
use farthing_client::edge::PaymentContext;
use farthing_client::{Client, Transfer, TransferId};
use farthing_risk::{Baselines, Frozen, Model, Policy};

use crate::answer::{Answer, Refusal};
use crate::clock::{Clock, Now};
use crate::counts::Counts;
use crate::engine::{Engine, Keyed, Settings};
use crate::error::Error;
use crate::key::{PaidKey, UsedKey, is_current};
use crate::risk::{PaymentTime, Risk};
use crate::store::{Lookups, Store, Write, Writer};

pub(crate) use self::calls::{Ended, Held, Known, Step};
pub(crate) use self::key_spaces::PROBED_CLIENT;
pub(crate) use self::keys::{Booked, KeyedPayment};
pub use self::lessons::Labelled;
pub use self::terms::Settled;

/// Between two copies of the baselines on disk.
const SAVED_EVERY: Duration = Duration::from_secs(300);
/// Between two looks at what is old enough to be forgotten.
const FORGOTTEN_EVERY: Duration = Duration::from_secs(10);
const DAY_S: u32 = 86_400;

/// What an edge is made of.
pub struct Config {
    /// Where it keeps what it accepted. One process at a time.
    pub dir: PathBuf,
    /// A client of the cluster with the edge's own certificate.
    pub client: Client,
    /// Its name and its sizes.
    pub settings: Settings,
    /// What is thought of payments; without it nobody is asked.
    pub risk: Option<(Model, Policy, PaymentTime)>,
}

pub(crate) struct Shared {
    dir: PathBuf,
    pub(crate) client: Client,
    engine: Mutex<Engine>,
    writer: Writer,
    pub(crate) lookups: Lookups,
    locks: keys::Locks,
    doubts: doubt::Doubts,
    recent: Mutex<calls::Recent>,
    key_spaces: key_spaces::KeySpaces,
    /// Held while listed payments are retried.
    retrying: tokio::sync::Mutex<()>,
    pub(crate) sharing: sharing::State,
    pub(crate) clock: Clock,
    /// How far the timestamp of this edge's last transfer was behind its clock.
    ledger_lag_s: AtomicU64,
    pub(crate) counts: Counts,
    pub(crate) key: SigningKey,
}

/// An edge. It decides from the moment it is opened, and settles while [`Service::run`] runs.
pub struct Service {
    shared: Arc<Shared>,
}

/// Asks an edge of this process. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    pub(crate) shared: Arc<Shared>,
}

/// Which answers are repeated, besides acceptances.
#[derive(Clone, Copy)]
pub(crate) enum Remember<'a> {
    Nothing,
    /// In memory, because an earlier request may still arrive.
    Refusals,
    /// Every answer, on disk, with [`PaidKey::content`].
    Key(&'a Keyed<'a>, Option<u64>),
}

impl Service {
    /// The default of [`Service::with_label_delay_days`].
    pub const LABEL_DELAY_DAYS: u32 = 7;

    /// Opens the directory and takes up what is there.
    ///
    /// # Errors
    /// When the directory cannot be used, or is another edge's.
    pub fn open(config: Config, cache_bytes: usize) -> Result<Self, Error> {
        let Config {
            dir,
            client,
            settings,
            risk,
        } = config;
        let (store, seed) = Store::open(&dir, &settings.edge, cache_bytes)?;
        let risk = match risk {
            None => None,
            Some((model, policy, time)) => {
                let (baselines, learned) = read_baselines(&dir)?;
                let mut risk = Risk::new(baselines, learned, model, policy).with_time(time);
                risk.label_delay_s = Self::LABEL_DELAY_DAYS * DAY_S;
                risk.restore_sharing(store.progress()?, store.marks()?);
                Some(risk)
            }
        };
        let clock = Clock::new();
        let now = clock.now();
        let mut engine = Engine::new(settings, risk);
        let kept = store.read()?;
        for saved in &kept.allowances {
            let restored = engine.restore_allowance(saved, &now);
            restored.map_err(|error| crate::store::StoreError::Damaged(error.to_string()))?;
        }
        let note = |sequence: u64| kept.notes.get(&sequence).copied();
        let mut lessons = kept.lessons.iter().peekable();
        for (accepted, is_apart) in &kept.payments {
            while let Some(taught) = lessons.next_if(|it| it.row.sequence < accepted.sequence) {
                engine.restore_lesson(taught, note(taught.row.sequence));
            }
            engine.restore_noted_payment(accepted, *is_apart, note(accepted.sequence));
        }
        lessons.for_each(|taught| engine.restore_lesson(taught, note(taught.row.sequence)));
        sharing::resume(&mut engine, &store)?;
        store.restore_unpaid(&kept, &mut engine)?;
        for terms in kept.prefixes {
            engine.allow_prefix(terms).map_err(Error::Busy)?;
        }
        kept.calls
            .into_iter()
            .for_each(|call| engine.restore_call(call));
        for ending in kept.endings {
            engine.add_ending(ending);
        }
        let lookups = store.lookups();
        engine.acts_for_clients = lookups.key_space(PROBED_CLIENT)?.flatten().is_some();
        let writer = store.start().map_err(crate::store::StoreError::Io)?;
        tracing::info!(
            allowances = kept.allowances.len(),
            unsettled = engine.unsettled_count(),
            "the edge is ready"
        );
        Ok(Self {
            shared: Arc::new(Shared {
                dir,
                client,
                engine: Mutex::new(engine),
                writer,
                lookups,
                locks: keys::Locks::new(),
                doubts: doubt::Doubts::default(),
                recent: Mutex::default(),
                key_spaces: key_spaces::KeySpaces::default(),
                retrying: tokio::sync::Mutex::default(),
                sharing: sharing::State::default(),
                clock,
                ledger_lag_s: AtomicU64::new(0),
                counts: Counts::new(),
                key: SigningKey::from_bytes(&seed),
            }),
        })
    }

    /// Sets the days after which an unreported payment counts as genuine. With 0, only labels count.
    #[must_use]
    pub fn with_label_delay_days(self, days: u32) -> Self {
        if let Some(risk) = self.shared.engine().risk_mut() {
            risk.label_delay_s = days.saturating_mul(DAY_S);
        }
        self
    }

    /// To ask it.
    #[must_use]
    pub fn handle(&self) -> Handle {
        Handle {
            shared: Arc::clone(&self.shared),
        }
    }

    /// Brings to the ledger what is accepted, until `stop` resolves; what is left then is there after the next start.
    ///
    /// # Errors
    /// [`Error::Lost`] when the disk fails.
    pub async fn run(self, stop: impl Future<Output = ()>) -> Result<(), Error> {
        let shared = &self.shared;
        let housekeeping = async {
            let mut saved_at = Instant::now();
            loop {
                tokio::time::sleep(FORGOTTEN_EVERY).await;
                if saved_at.elapsed() >= SAVED_EVERY {
                    saved_at = Instant::now();
                    save_baselines(shared).await?;
                }
                let (paid, learned) = shared.engine().done_through();
                let forget = Write::Forget(paid, learned);
                shared.writer.write(vec![forget]).await?;
            }
        };
        let ended = tokio::select! {
            ended = turns::run(Arc::clone(shared)) => ended,
            ended = housekeeping => ended,
            ended = unpaid::run(shared) => ended,
            ended = lessons::run(shared) => ended,
            ended = calls::run(shared) => ended,
            ended = changes::run(shared) => ended,
            ended = endings::run(shared) => ended,
            ended = key_spaces::run(shared) => ended,
            () = stop => Ok(()),
        };
        ended?;
        calls::stop(shared).await?;
        save_baselines(shared).await
    }
}

/// Whether an edge has kept baselines there.
pub(crate) fn has_baselines(dir: &Path) -> bool {
    dir.join("baselines").exists()
}

/// Keeps baselines that have learned from everything up to a place.
pub(crate) fn keep_baselines(dir: &Path, baselines: &Frozen, through: u64) -> std::io::Result<()> {
    // An edge that ends saves once more, and the copy before may still be on its way to the disk.
    static SAVING: Mutex<()> = Mutex::new(());
    let _alone = SAVING.lock().unwrap_or_else(PoisonError::into_inner);
    std::fs::create_dir_all(dir)?;
    let path = dir.join("baselines");
    farthing_support::files::replace_with(&path, None, |file| baselines.save(through, file))
}

/// The baselines that [`crate::ScorerOptions::prepare`] has seen to, and the place of what they have learned from last.
fn read_baselines(dir: &Path) -> Result<(Baselines, u64), Error> {
    let path = dir.join("baselines");
    let failed = |why: String| Error::Risk {
        what: path.display().to_string(),
        why,
    };
    match std::fs::File::open(&path) {
        Ok(file) => Baselines::load(std::io::BufReader::new(file))
            .map_err(|error| failed(format!("{error}; delete the file to start over"))),
        Err(error) => Err(failed(error.to_string())),
    }
}

async fn save_baselines(shared: &Arc<Shared>) -> Result<(), Error> {
    let to_save = shared.engine().risk_mut().and_then(|risk| risk.to_save());
    let Some((baselines, through)) = to_save else {
        return Ok(());
    };
    // The store holds the import cursor, so it must not be older than the file.
    shared.writer.write(Vec::new()).await?;
    let dir = shared.dir.clone();
    let written = tokio::task::spawn_blocking(move || keep_baselines(&dir, &baselines, through));
    match written.await {
        Ok(Ok(())) => {
            if let Some(risk) = shared.engine().risk_mut() {
                risk.was_saved(through);
            }
        }
        // The payments that they would learn from again are kept until it works.
        Ok(Err(error)) => tracing::warn!(%error, "cannot save risk baselines"),
        Err(error) => tracing::error!(%error, "cannot save risk baselines"),
    }
    Ok(())
}

impl Shared {
    fn is_current(&self, id: TransferId, now: &Now) -> bool {
        is_current(id, now, self.ledger_lag_s.load(Ordering::Relaxed))
    }

    /// Nothing that can panic on outside input runs under it.
    pub(crate) fn engine(&self) -> MutexGuard<'_, Engine> {
        self.engine.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Handle {
    /// Decides about payments, each by itself and in order. What is accepted is on disk when this answers.
    ///
    /// Also returns whether there was room for the refusals to remember.
    pub(crate) async fn decide(
        &self,
        transfers: &[Transfer],
        contexts: &[PaymentContext],
        remember: Remember<'_>,
    ) -> Result<(Vec<Answer>, bool), Error> {
        let shared = &self.shared;
        let began = Instant::now();
        let keyed = match remember {
            Remember::Key(keyed, _) => Some(keyed),
            _ => None,
        };
        let mut preparation = prepare::Preparation::new(shared);
        let mut writes = Vec::with_capacity(transfers.len());
        let mut times = Vec::with_capacity(transfers.len());
        let (mut has_room, mut has_repeat) = (true, false);
        let (answers, is_counted, written) = {
            let prepare::Ready {
                place,
                mut engine,
                now,
                asked_at: mut before,
            } = preparation
                .run(transfers, keyed.map(|it| &it.spender))
                .await?;
            let decided = transfers.iter().enumerate().map(|(at, transfer)| {
                let context = engine.risk_mut().zip(contexts.get(at));
                let context = context
                    .map(|(risk, it)| risk.hash(transfer, it))
                    .unwrap_or_default();
                let (answer, accepted) = match engine.refusals.get(transfer, now.moment.ns) {
                    Some(answer) => {
                        has_repeat = true;
                        (answer, None)
                    }
                    None if preparation.is_capped_elsewhere(transfer)
                        && engine.is_new_payment(transfer) =>
                    {
                        (Answer::refused(Refusal::OverCap), None)
                    }
                    None => engine.decide_with_context(transfer, keyed, context, &now),
                };
                if let Remember::Key(keyed, content) = remember {
                    if let Some((accepted, _)) = &accepted {
                        writes.push(Write::Details(accepted.sequence, keyed.details.to_vec()));
                    }
                    if let (true, Answer::Refused { why, .. }) = (keyed.is_transaction, answer) {
                        writes.extend(endings::decline(
                            &mut engine,
                            transfer.id,
                            keyed.details,
                            why,
                        ));
                    }
                    let paid = PaidKey::new(transfer, content, answer);
                    writes.push(Write::Key(transfer.id, UsedKey::Payment(paid)));
                }
                if matches!(remember, Remember::Refusals) && !answer.is_accepted() {
                    has_room &= engine.refusals.keep(transfer, answer, now.moment.ns);
                }
                if let Some((accepted, note)) = accepted {
                    writes.push(Write::Payment(accepted));
                    writes.extend(note.map(Write::Note));
                }
                let decided = Instant::now();
                times.push(decided - std::mem::replace(&mut before, decided));
                answer
            });
            let answers: Vec<Answer> = decided.collect();
            if !answers.iter().all(Answer::is_accepted) {
                preparation.give_back(&mut engine);
            }
            let referred = engine.take_referred();
            writes.extend(
                referred
                    .iter()
                    .map(|id| Write::Allowance(*id, engine.saved(*id))),
            );
            // Under the lock: in the order of their sequences. Also when nothing is new: whoever asks again must not be told
            // before the first answer could be.
            (answers, !referred.is_empty(), place.write(writes))
        };
        drop(preparation);
        if keyed.is_some() || is_counted || has_repeat || answers.iter().any(Answer::is_accepted) {
            written.await?;
        }
        shared.counts.answered(&answers);
        shared.counts.took(&times, began.elapsed());
        Ok((answers, has_room))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn baselines_are_saved_one_after_another_and_no_half_of_them_stays() {
        let dir = tempfile::tempdir().unwrap();
        let save = || keep_baselines(dir.path(), &Baselines::new(1, 1, 0).freeze(), 1);
        std::thread::scope(|scope| {
            let both = [0; 2].map(|_| scope.spawn(|| (0..50).all(|_| save().is_ok())));
            assert!(both.into_iter().all(|saving| saving.join().unwrap()));
        });
        // A device that has no room, ever.
        let next = dir.path().join("baselines.new");
        std::os::unix::fs::symlink("/dev/full", &next).unwrap();
        assert!(save().is_err() && next.symlink_metadata().is_err());
    }
}
