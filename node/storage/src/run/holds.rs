//! The index of open holds by account. A hold that ends in the run it began in never enters it.

use farthing_ledger::billing::Row;
use farthing_ledger::{Pending, PendingStatus};
use rocksdb::ReadOptions;

use super::write::Run;
use crate::database::Database;
use crate::error::Error;
use crate::rows::{billing, current, family};
use crate::shared::Shared;
use crate::window::WindowView;

/// A key, and the hold's id or `None` to delete it.
type Change = ([u8; 25], Option<u128>);

/// Older releases do not maintain the hold indexes, so they start where the feature level excludes those releases.
pub(super) fn indexed_after(
    shared: &Shared,
    database: &Database,
    window: &WindowView,
) -> Result<u64, Error> {
    let key = current::record_key(&Row::Setup.key());
    let stored = database
        .multi_get(family::CURRENT, [&key], &ReadOptions::default())?
        .pop()
        .flatten();
    match window
        .row(&key, shared.hash.key(&key))
        .or(stored.as_deref())
    {
        Some(row) => billing::read_setup(row)
            .map(|it| it.sequence)
            .ok_or_else(|| Error::damaged("record", "malformed row")),
        None => Ok(u64::MAX),
    }
}

/// What a run that begins or ends these holds changes in the index, by key.
pub(super) fn changes(run: &Run<'_>, holds: &[Pending]) -> Vec<Change> {
    let mut changes = vec![];
    for hold in holds {
        let is_open = hold.status == PendingStatus::Pending;
        if hold.sequence > run.holds_after
            && (is_open || hold.sequence <= run.sealed.began.clock.sequence)
        {
            changes.extend(
                billing::open_hold_keys(hold)
                    .map(|key| (key, is_open.then_some(hold.transfer.id.0))),
            );
        }
    }
    changes.sort_unstable();
    changes
}
