//! What a scorer imported since it last saved its baselines, so that a restart needs no cluster.

use std::collections::{BTreeSet, VecDeque};

use farthing_client::edge::Lesson;
use redb::{ReadableDatabase as _, ReadableTable as _, TableDefinition, WriteTransaction};

use super::{Lookups, Store, StoreError, lookups};
use crate::scorer::{Import, Mark, Progress, Step};

/// A [`Mark`] followed by its imports, by sequence.
const MARKS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("marks");
const PROGRESS: TableDefinition<'_, (), (u64, Vec<u64>)> = TableDefinition::new("sharing");

#[derive(Debug)]
pub(crate) enum Change {
    Step(Step),
    Progress(Progress),
}

impl Change {
    pub(super) fn put(&self, transaction: &WriteTransaction) -> Result<(), StoreError> {
        match self {
            Self::Step(step) => {
                let mut bytes = step.mark.to_bytes().to_vec();
                for import in &step.imports {
                    import.write_to(&mut bytes);
                    if import.taught.row.lesson == Lesson::Fraud {
                        lookups::put_report(transaction, import.taught.row.transfer)?;
                    }
                }
                transaction
                    .open_table(MARKS)?
                    .insert(step.mark.sequence, bytes.as_slice())?;
            }
            Self::Progress(progress) => {
                transaction
                    .open_table(PROGRESS)?
                    .insert((), (progress.cursor, progress.seeds.clone()))?;
            }
        }
        Ok(())
    }
}

pub(super) fn create(transaction: &WriteTransaction) -> Result<(), StoreError> {
    transaction.open_table(MARKS)?;
    transaction.open_table(PROGRESS)?;
    Ok(())
}

pub(super) fn forget(transaction: &WriteTransaction, through: u64) -> Result<(), StoreError> {
    Ok(transaction
        .open_table(MARKS)?
        .retain_in(..=through, |_, _| false)?)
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
        let mut steps = VecDeque::new();
        for row in self.database.begin_read()?.open_table(MARKS)?.iter()? {
            let (sequence, bytes) = row?;
            steps.push_back(
                step(bytes.value())
                    .ok_or_else(|| StoreError::Damaged(format!("marks/{}", sequence.value())))?,
            );
        }
        Ok(steps)
    }

    pub(crate) fn progress(&self) -> Result<Progress, StoreError> {
        let table = self.database.begin_read()?.open_table(PROGRESS)?;
        let row = table.get(())?;
        let (cursor, seeds) = row.map(|row| row.value()).unwrap_or_default();
        Ok(Progress { cursor, seeds })
    }

    /// For changes before the writer thread starts.
    pub(crate) fn put_scorer(&self, change: &Change) -> Result<(), StoreError> {
        let transaction = self.database.begin_write()?;
        change.put(&transaction)?;
        Ok(transaction.commit()?)
    }
}

impl Lookups {
    pub(crate) fn reports(&self) -> Result<BTreeSet<u128>, StoreError> {
        let table = self.0.begin_read()?.open_table(lookups::REPORTS)?;
        table.iter()?.map(|row| Ok(row?.0.value())).collect()
    }
}
