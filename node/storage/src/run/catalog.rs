//! Writes the catalog: with each run, and at startup for the events that an older release stored.
//!
//! Older releases ignore its rows, so it needs no feature level, and queries can rely on it being complete.

use super::file::{RunFile, ingest};
use super::pace::Pace;
use crate::database::Database;
use crate::error::Error;
use crate::rows::catalog::{Topic, topics};
use crate::rows::postings::{ITEMS_MAX, Posting, write_value};
use crate::rows::{current, events, family, u64_at, u64_key};
use crate::shared::Shared;

/// Sequences that one step of [`catch_up`] covers, which bounds its memory.
const STEP: u64 = if cfg!(test) { 50 } else { 1 << 20 };

/// The topics of a span of events.
#[derive(Default)]
pub(super) struct Additions(Vec<(Topic, u64)>);

impl Additions {
    pub(super) fn add(&mut self, sequence: u64, value: &[u8]) -> Result<(), Error> {
        let event = events::read_value(sequence, value)
            .ok_or_else(|| Error::damaged("events", "malformed row"))?;
        self.0
            .extend(topics(&event).into_iter().map(|topic| (topic, sequence)));
        Ok(())
    }

    pub(super) fn write(
        mut self,
        file: &mut RunFile<'_>,
        pace: &mut Pace<'_>,
    ) -> Result<(), Error> {
        self.0.sort_unstable();
        let mut value = Vec::new();
        for row in self
            .0
            .chunk_by(|one, next| one.0 == next.0)
            .flat_map(|list| list.chunks(ITEMS_MAX))
        {
            let (topic, first) = row[0];
            match row {
                [_] => value.clear(),
                _ => write_value(
                    0,
                    row.iter().map(|&(_, sequence)| Posting {
                        sequence,
                        side: 0,
                        offset: 0,
                    }),
                    &mut value,
                ),
            }
            file.put(
                &[&topic.list()[..], &first.to_be_bytes()].concat(),
                &value,
                pace,
            )?;
        }
        Ok(())
    }
}

/// Completes the catalog up to the committed sequence `last`. An interrupted call resumes at its last step.
pub(crate) fn catch_up(shared: &Shared, database: &Database, last: u64) -> Result<(), Error> {
    let stored = database.get(family::CURRENT, &[current::TAG_CATALOG_END])?;
    let mut end = stored
        .map_or(Some(0), |row| u64_at(&row, 0))
        .ok_or_else(|| Error::damaged("catalog", "malformed row"))?;
    if end >= last {
        return Ok(());
    }
    tracing::info!(
        from = end + 1,
        last,
        "indexing the events of an older release"
    );
    let (options, mut pace) = (shared.resources.family(family::CURRENT), Pace::new(shared));
    let mut rows = database
        .db()?
        .raw_iterator_cf(database.family(family::EVENTS)?);
    rows.seek((end + 1).to_be_bytes());
    while end < last {
        end = last.min(end + STEP);
        let mut additions = Additions::default();
        while let Some((key, value)) = rows.item() {
            let sequence = u64_key(key).ok_or_else(|| Error::damaged("events", "malformed key"))?;
            if sequence > end {
                break;
            }
            additions.add(sequence, value)?;
            rows.next();
        }
        rows.status().map_err(Error::database("scan events"))?;
        if additions.0.is_empty() && end < last {
            continue;
        }
        let mut file = RunFile::new(&options, usize::MAX, |_| {
            shared.layout.runs().join(format!("catalog-{end}.sst"))
        });
        file.put(&[current::TAG_CATALOG_END], &end.to_le_bytes(), &mut pace)?;
        additions.write(&mut file, &mut pace)?;
        ingest(database, family::CURRENT, &file.finish()?)?;
    }
    Ok(())
}
