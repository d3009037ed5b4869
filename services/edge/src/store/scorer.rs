//! What a scorer imported since it last saved its baselines, so that a restart needs no cluster.

use std::collections::VecDeque;

use farthing_client::edge::Lesson;

use super::tables::{Batch, Table};
use super::{Store, StoreError, lookups};
use crate::scorer::{Import, Mark, Progress, Step};

/// In `about`: the cursor, and then the seeds.
const PROGRESS: &[u8] = b"sharing";

#[derive(Debug)]
pub(crate) enum Change {
    Step(Step),
    Progress(Progress),
}

impl Change {
    pub(super) fn put(&self, batch: &mut Batch<'_>) {
        match self {
            Self::Step(step) => {
                let mut bytes = step.mark.to_bytes().to_vec();
                for import in &step.imports {
                    import.write_to(&mut bytes);
                    if import.taught.row.lesson == Lesson::Fraud {
                        lookups::put_report(batch, import.taught.row.transfer);
                    }
                }
                batch.put(Table::Marks, &step.mark.sequence.to_be_bytes(), &bytes);
            }
            Self::Progress(progress) => {
                let numbers = std::iter::once(&progress.cursor).chain(&progress.seeds);
                let row = Vec::from_iter(numbers.flat_map(|number| number.to_le_bytes()));
                batch.put(Table::About, PROGRESS, &row);
            }
        }
    }
}

fn step(bytes: &[u8]) -> Option<Step> {
    let (mark, imports) = bytes.split_at_checked(Mark::BYTES)?;
    Some(Step {
        mark: Mark::from_bytes(mark)?,
        imports: imports
            .chunks(Import::BYTES)
            .map(Import::from_bytes)
            .collect::<Option<_>>()?,
    })
}

impl Store {
    pub(crate) fn marks(&self) -> Result<VecDeque<Step>, StoreError> {
        Ok(self.tables.all(Table::Marks, |_, row| step(row))?.into())
    }

    pub(crate) fn progress(&self) -> Result<Progress, StoreError> {
        let found = self.tables.read(Table::About, PROGRESS, |row| {
            let mut numbers = row.as_chunks().0.iter().copied().map(u64::from_le_bytes);
            Some(Progress {
                cursor: numbers.next()?,
                seeds: numbers.collect(),
            })
        })?;
        Ok(found.unwrap_or_default())
    }

    /// For changes before the writer thread starts.
    pub(crate) fn put_scorer(&self, change: &Change) -> Result<(), StoreError> {
        let mut batch = self.tables.batch();
        change.put(&mut batch);
        batch.commit()
    }
}
