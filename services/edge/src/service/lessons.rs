//! What the baselines learn from later: labels, and payments that the ledger made after this edge had been asked.

use std::sync::Arc;
use std::time::Duration;

use farthing_client::edge::{ALLOWANCE_NAMESPACE, Lesson, lesson_key, lesson_values, read_lessons};
use farthing_client::{RecordKey, Transfer, TransferId, VERSION_ANY};

use super::sharing::{self, scoring};
use super::{Handle, Shared};
use crate::error::Error;
use crate::lesson::Taught;
use crate::note::{self, Note};
use crate::risk::Untold;
use crate::scorer::{mark, records};
use crate::store::Write;

/// Between two looks at what the ledger has made.
const LOOK_PERIOD: Duration = Duration::from_secs(1);
/// Between two writes of feedback. Other scorers lag by about this much.
const TELL_PERIOD: Duration = Duration::from_millis(100);
/// The ledger has made a payment by then, or will not.
const MADE_WITHIN: Duration = Duration::from_secs(60);
/// Lessons that the ledger is told at a time.
const TOLD_MAX: usize = 20_000;

/// How many labels were learned from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Labelled {
    /// So many.
    pub learned: u64,
    /// The ledger does not have the transfers of so many.
    pub unknown: u64,
}

impl Handle {
    /// Lets the baselines learn what became known of payments. It is on disk when this answers.
    ///
    /// # Errors
    /// [`Error::Busy`] when nobody thinks about payments here, [`Error::Ledger`] when it cannot be asked for them, [`Error::Lost`] when
    /// the disk has failed.
    pub async fn label(
        &self,
        fraud: &[TransferId],
        genuine: &[TransferId],
    ) -> Result<Labelled, Error> {
        let shared = &self.shared;
        if shared.engine().risk_mut().is_none() {
            return Err(Error::Busy("this edge runs without --risk"));
        }
        let ids = [fraud, genuine].concat();
        let found = shared.client.lookup_retained(&ids).await?;
        let lessons = found.iter().enumerate().filter_map(|(at, transfer)| {
            let lesson = if at < fraud.len() {
                Lesson::Fraud
            } else {
                Lesson::Genuine
            };
            Some(((*transfer)?, lesson))
        });
        let lessons: Vec<(Transfer, Lesson)> = lessons.collect();
        let frauds: Vec<Transfer> = found.iter().take(fraud.len()).flatten().copied().collect();
        let rows = super::feedback::unless_denied(self.recorded(&frauds).await)?;
        let labelled = Labelled {
            learned: lessons.len() as u64,
            unknown: (found.len() - lessons.len()) as u64,
        };
        learn(shared, |engine| {
            let learned = lessons.iter();
            let learned = learned.filter_map(|(transfer, lesson)| {
                let note = rows.get(&transfer.id.0).and_then(|row| row.note);
                engine.learn_with_context(transfer, *lesson, note::context(note))
            });
            learned.collect()
        })
        .await?;
        Ok(labelled)
    }
}

/// Keeps what was learned on disk, in the order in which it was.
pub(super) async fn learn(
    shared: &Shared,
    learn: impl FnOnce(&mut crate::Engine) -> Vec<(Taught, Option<Note>)>,
) -> Result<(), Error> {
    let place = shared.writer.place().await?;
    let written = {
        let mut engine = shared.engine();
        let learned = learn(&mut engine);
        let writes = learned.into_iter().flat_map(|(taught, note)| {
            std::iter::once(Write::Lesson(taught)).chain(note.map(Write::Note))
        });
        place.write(writes.collect())
    };
    Ok(written.await?)
}

/// Runs a scorer's background work. Ends only if the disk fails.
pub(super) async fn run(shared: &Arc<Shared>) -> Result<(), Error> {
    if shared.engine().risk_mut().is_none() {
        return std::future::pending().await;
    }
    tokio::select! {
        ended = repeat(LOOK_PERIOD, || look(shared)) => ended,
        ended = repeat(TELL_PERIOD, || tell(shared)) => ended,
        ended = repeat(TELL_PERIOD, || super::settlements::catch_up(shared)) => ended,
        ended = sharing::run(shared) => ended,
    }
}

async fn repeat<F: Future<Output = Result<(), Error>>>(
    period: Duration,
    work: impl Fn() -> F,
) -> Result<(), Error> {
    let mut is_failing = false;
    loop {
        tokio::time::sleep(if is_failing { LOOK_PERIOD } else { period }).await;
        let done = work().await;
        match &done {
            Err(Error::Lost(_)) => return done,
            Err(error) if !is_failing => {
                tracing::warn!(%error, "cannot record risk feedback; retrying")
            }
            _ => {}
        }
        is_failing = done.is_err();
    }
}

/// Learns from payments that the ledger has made meanwhile.
async fn look(shared: &Shared) -> Result<(), Error> {
    let since = shared.clock.now().unix_ns;
    let since = since.saturating_sub(MADE_WITHIN.as_nanos() as u64);
    let referred = {
        let mut engine = shared.engine();
        engine.risk_mut().map(|risk| risk.referred(since))
    };
    let referred = referred.unwrap_or_default();
    if referred.is_empty() {
        return Ok(());
    }
    let found = shared.client.lookup_retained(&referred).await?;
    learn(shared, |engine| {
        let made = found.iter().flatten().filter_map(|transfer| {
            let (lesson, context) = engine.risk_mut()?.made(transfer, &shared.clock.now())?;
            engine.learn_with_context(transfer, lesson, context)
        });
        made.collect()
    })
    .await
}

/// Writes what was learned to the ledger, for replay and for the other scorers.
pub(super) async fn tell(shared: &Shared) -> Result<(), Error> {
    let mut is_told = shared.sharing.is_told.lock().await;
    let key = lesson_key(&shared.engine().settings().edge);
    if !*is_told {
        // Other scorers would count a repeated row twice.
        let through = last_told(shared, &key).await?;
        scoring(&mut shared.engine())?.told(through);
        *is_told = true;
    }
    let untold = scoring(&mut shared.engine())?.untold(TOLD_MAX);
    let Some(last) = untold.last().map(Untold::sequence) else {
        return Ok(());
    };
    let (mut notes, mut marks, mut rows) = (Vec::new(), Vec::new(), Vec::new());
    for entry in untold {
        match entry {
            Untold::Lesson(row, note) => {
                rows.push(row);
                notes.extend(note);
            }
            Untold::Mark(mark) => marks.push(mark),
        }
    }
    // On this disk first: what a crash takes back, and its place with it, must not stand in the ledger.
    shared.writer.write(Vec::new()).await?;
    // Notes go first, so that a reader has them when it reaches their rows.
    let mut values = note::values(&notes);
    values.extend(mark::values(&marks));
    values.extend(lesson_values(&rows));
    let items: Vec<_> = values
        .iter()
        .map(|value| records::item(&key, value, VERSION_ANY))
        .collect();
    *is_told = false;
    records::write(&shared.client, &items).await?;
    scoring(&mut shared.engine())?.told(last);
    *is_told = true;
    Ok(())
}

/// The last sequence in the edge's feedback record.
async fn last_told(shared: &Shared, key: &[u8]) -> Result<u64, Error> {
    let key = RecordKey::new(ALLOWANCE_NAMESPACE, key);
    let Some(record) = shared
        .client
        .lookup_records(key.as_slice())
        .await?
        .pop()
        .flatten()
    else {
        return Ok(0);
    };
    let rows = read_lessons(&record.value)
        .into_iter()
        .flatten()
        .map(|row| row.sequence);
    Ok(rows
        .chain(mark::read(&record.value).map(|mark| mark.sequence))
        .max()
        .unwrap_or(0))
}
