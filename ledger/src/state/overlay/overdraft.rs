//! Overdraft limits, which are read only when an account would go below zero.

use super::{Overlay, View};
use crate::account::Account;
use crate::billing::{AccountDetails, Row};
use crate::ids::AccountId;
use crate::record::Record;

impl<V: View> Overlay<'_, V> {
    fn written(&self, row: Row<'_>) -> Option<&Record> {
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

    /// Whether the account in `slot` may become `after`: no more overdrawn than before, or than its limit.
    #[cold]
    pub(in crate::state) fn is_within_overdraft(&self, slot: usize, after: &Account) -> bool {
        let overdrawn = after.overdrawn();
        // The wallet rules have decided, and `verify` compares the account with their row.
        if after.has_wallet() {
            return overdrawn > 0;
        }
        overdrawn > 0
            && (overdrawn <= self.account(slot).overdrawn()
                || overdrawn <= self.overdraft_limit(after.id))
    }
}
