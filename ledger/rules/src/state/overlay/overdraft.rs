//! Overdraft limits, which are read only when an account would go below zero.

use farthing_ledger::billing::{AccountDetails, Row};
use farthing_ledger::{AccountId, Record};

use super::{Overlay, View};

impl<V: View> Overlay<'_, V> {
    /// A row that this entry has read or written. It asks the view for nothing.
    pub(in crate::state) fn written(&self, row: Row<'_>) -> Option<&Record> {
        self.records.get(&row.key())
    }

    fn had_overdrafts(&self) -> bool {
        self.view.record(&Row::Overdrafts.key()).is_some()
    }

    #[cold]
    pub(in crate::state) fn overdraft_limit(&self, id: AccountId) -> u128 {
        let limit = |row: &Record| {
            AccountDetails::from_bytes(&row.value).map_or(0, |it| it.overdraft_limit)
        };
        match self.written(Row::Account(id)) {
            Some(row) => limit(row),
            None if self.had_overdrafts() => self
                .view
                .record(&Row::Account(id).key())
                .as_ref()
                .map_or(0, limit),
            None => 0,
        }
    }
}
