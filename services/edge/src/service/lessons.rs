//! What the baselines learn from later: labels, and payments that the ledger made after this edge had been asked.

use std::sync::Arc;
use std::time::Duration;

use farthing_client::edge::{ALLOWANCE_NAMESPACE, Lesson, LessonRow, lesson_key, lesson_values};
use farthing_client::{
    RecordFlags, RecordItem, Transfer, TransferId, VERSION_ANY, WriteRecordStatus, ids,
};
use farthing_risk::Context;

use super::{Handle, Shared};
use crate::error::Error;
use crate::lesson::Taught;
use crate::note::{self, Note};
use crate::store::Write;

/// Between two looks at what the ledger has made and has not been told.
const LOOK_PERIOD: Duration = Duration::from_secs(1);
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
        let found = shared.client.lookup_transfers(&ids).await?;
        let lessons = found.iter().enumerate().filter_map(|(at, transfer)| {
            let lesson = if at < fraud.len() {
                Lesson::Fraud
            } else {
                Lesson::Genuine
            };
            Some(((*transfer)?, lesson))
        });
        let lessons: Vec<(Transfer, Lesson)> = lessons.collect();
        let labelled = Labelled {
            learned: lessons.len() as u64,
            unknown: (found.len() - lessons.len()) as u64,
        };
        learn(shared, |engine| {
            let learned = lessons.iter();
            let learned = learned.filter_map(|(transfer, lesson)| {
                engine.learn_with_context(transfer, *lesson, Context::default())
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

/// Looks after both, for ever.
pub(super) async fn run(shared: &Arc<Shared>) -> Result<(), Error> {
    loop {
        tokio::time::sleep(LOOK_PERIOD).await;
        for done in [look(shared).await, tell(shared).await] {
            match done {
                Err(Error::Lost(lost)) => return Err(lost.into()),
                Err(error) => tracing::debug!(%error, "the ledger is asked again soon"),
                Ok(()) => {}
            }
        }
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
    let found = shared.client.lookup_transfers(&referred).await?;
    learn(shared, |engine| {
        let made = found.iter().flatten().filter_map(|transfer| {
            let (lesson, context) = engine.risk_mut()?.made(transfer)?;
            engine.learn_with_context(transfer, lesson, context)
        });
        made.collect()
    })
    .await
}

/// Tells the ledger what was learned, so that verdicts can be made again. After a lost answer it is told again, which whoever reads it
/// sees from the places.
async fn tell(shared: &Shared) -> Result<(), Error> {
    let (rows, key) = {
        let mut engine = shared.engine();
        let key = lesson_key(&engine.settings().edge);
        let rows = engine.risk_mut().map(|risk| risk.untold(TOLD_MAX));
        (rows.unwrap_or_default(), key)
    };
    let notes: Vec<Note> = rows.iter().filter_map(|(_, note)| *note).collect();
    let rows: Vec<LessonRow> = rows.iter().map(|(row, _)| *row).collect();
    let Some(last) = rows.last().map(|row| row.sequence) else {
        return Ok(());
    };
    // On this disk first: what a crash takes back, and its place with it, must not stand in the ledger.
    shared.writer.write(Vec::new()).await?;
    // Notes go first, so that a reader has them when it reaches their rows.
    let mut values = note::values(&notes);
    values.extend(lesson_values(&rows));
    let records = values.iter().map(|value| RecordItem {
        operation_id: ids::new(),
        expected_version: VERSION_ANY,
        namespace: ALLOWANCE_NAMESPACE,
        flags: RecordFlags::default(),
        reserved: 0,
        key: &key,
        value,
    });
    let records: Vec<RecordItem<'_>> = records.collect();
    let written = shared.client.write_records(&records).await?;
    let refused = written
        .iter()
        .find(|it| it.status != WriteRecordStatus::Written);
    if let Some(refused) = refused {
        tracing::warn!(status = %refused.status, "the ledger rejected a risk feedback record");
        return Ok(());
    }
    if let Some(risk) = shared.engine().risk_mut() {
        risk.told(last);
    }
    Ok(())
}
