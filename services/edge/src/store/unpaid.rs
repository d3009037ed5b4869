//! The tables of payment details and of the unpaid list.

use redb::{
    ReadableDatabase as _, ReadableTable as _, TableDefinition, TableHandle as _, WriteTransaction,
};

use super::{APART, Kept, PAYMENTS, Store, StoreError};
use crate::accepted::Accepted;
use crate::engine::Engine;
use crate::finish::is_paid;
use crate::suspense;
use crate::unpaid::{Entry, Goal, Hold};

pub(super) const DETAILS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("details");
const UNPAID: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("unpaid");

/// A store without the list may have refused payments. They wait for an operator, who may have settled them by other means.
pub(super) fn create(transaction: &WriteTransaction) -> Result<(), StoreError> {
    transaction.open_table(DETAILS)?;
    if transaction
        .list_tables()?
        .any(|table| table.name() == UNPAID.name())
    {
        return Ok(());
    }
    let (mut unpaid, payments) = (
        transaction.open_table(UNPAID)?,
        transaction.open_table(PAYMENTS)?,
    );
    for row in transaction.open_table(APART)?.iter()? {
        let (sequence, status) =
            row.map(|(sequence, status)| (sequence.value(), suspense::status(status.value())))?;
        if !is_paid(status)
            && let Some(row) = payments.get(sequence)?
            && let Ok(bytes) = row.value().try_into()
        {
            let mut entry = Entry::new(
                Accepted::from_bytes(sequence, bytes),
                Vec::new(),
                status,
                Hold::None,
            );
            entry.state.goal = Goal::Ask;
            unpaid.insert(sequence, entry.to_bytes().as_slice())?;
        }
    }
    Ok(())
}

pub(super) fn put(
    transaction: &WriteTransaction,
    sequence: u64,
    row: Option<&[u8]>,
) -> Result<(), StoreError> {
    let mut unpaid = transaction.open_table(UNPAID)?;
    match row {
        Some(row) => unpaid.insert(sequence, row)?,
        None => unpaid.remove(sequence)?,
    };
    Ok(())
}

impl Store {
    /// Gives the list and the details to an engine that has its payments back.
    pub(crate) fn restore_unpaid(
        &self,
        kept: &Kept,
        engine: &mut Engine,
    ) -> Result<(), StoreError> {
        let transaction = self.database.begin_read()?;
        let details = transaction.open_table(DETAILS)?;
        for (accepted, _) in &kept.payments {
            if engine.is_unsettled(accepted)
                && let Some(row) = details.get(accepted.sequence)?
            {
                engine.describe(accepted, row.value().to_vec());
            }
        }
        for row in transaction.open_table(UNPAID)?.iter()? {
            let (sequence, row) = row?;
            if !engine.restore_unpaid(sequence.value(), row.value()) {
                return Err(StoreError::Damaged(format!("unpaid/{}", sequence.value())));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use farthing_ledger::CreateTransferStatus as Status;

    use super::*;
    use crate::engine::Settings;

    #[test]
    fn payments_that_an_earlier_release_dropped_are_listed_once() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Store::open(dir.path(), "berlin", 1 << 20).unwrap().0;
        let change = |edit: &dyn Fn(&WriteTransaction)| {
            let store = open();
            let transaction = store.database.begin_write().unwrap();
            edit(&transaction);
            transaction.commit().unwrap();
            drop(store);
            let mut engine = Engine::new(Settings::new("berlin"), None);
            open()
                .restore_unpaid(&Kept::default(), &mut engine)
                .unwrap();
            engine
                .unpaid
                .after(0)
                .map(|entry| (entry.accepted.sequence, entry.state.goal))
                .collect::<Vec<_>>()
        };
        let listed = change(&|transaction| {
            transaction.delete_table(UNPAID).unwrap();
            for (sequence, status) in [(1, Status::Exists), (2, Status::ExceedsCredits)] {
                transaction
                    .open_table(PAYMENTS)
                    .unwrap()
                    .insert(sequence, &[0; Accepted::BYTES][..])
                    .unwrap();
                transaction
                    .open_table(APART)
                    .unwrap()
                    .insert(sequence, status.code())
                    .unwrap();
            }
        });
        assert_eq!(listed, [(2, Goal::Ask)]);
        assert_eq!(
            change(&|transaction| put(transaction, 2, None).unwrap()),
            []
        );
    }
}
