//! An account's declined transactions.

use farthing_ledger::billing::Row;
use farthing_ledger::{AccountId, Record};

use crate::rows::current::record_key;
use crate::{Error, Reader};

impl Reader {
    /// Up to `count` rows from time `since` up to but excluding `until`, newest first.
    pub fn declines(
        &self,
        account: AccountId,
        [since, until]: [u64; 2],
        count: usize,
    ) -> Result<Vec<Record>, Error> {
        let before = |time: u64| record_key(&Row::DeclineOf(account, time.saturating_sub(1)).key());
        self.current_rows_between(&before(until), before(since), |_, value| {
            Record::from_bytes(value)
        })?
        .take(count)
        .collect()
    }
}
