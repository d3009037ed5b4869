//! What the entries of a call have just changed. Its response needs no other rows.

use std::sync::Arc;

use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::Draw;
use farthing_ledger::{Changes, Transfer, TransferRow};

use crate::state::Outcome;

#[derive(Default)]
pub(super) struct Booked(pub(super) Vec<Arc<Outcome>>);

impl Booked {
    /// The entry whose transfers span this time. Timestamps of transfers only rise.
    fn at(&self, timestamp: u64) -> Option<&Changes> {
        let spans = |changes: &&Changes| match (changes.transfers.first(), changes.transfers.last())
        {
            (Some(first), Some(last)) => {
                (first.transfer.timestamp..=last.transfer.timestamp).contains(&timestamp)
            }
            _ => false,
        };
        self.0.iter().map(|outcome| &outcome.changes).find(spans)
    }

    /// The transfers of the transaction with this id and timestamp, if it is among these.
    pub(super) fn legs(&self, id: u128, timestamp: u64, count: usize) -> Option<&[TransferRow]> {
        let rows = &self.at(timestamp + 1)?.transfers;
        let first = rows.partition_point(|row| row.transfer.timestamp <= timestamp);
        rows.get(first..first + count)
            .filter(|legs| legs.first().is_some_and(|leg| leg.transfer.id.0 == id))
    }

    /// The draw of a transfer, if that is among these.
    pub(super) fn draw(&self, transfer: &Transfer) -> Option<Draw> {
        let (records, key) = (
            &self.at(transfer.timestamp)?.records,
            Row::Draw(transfer.id).key(),
        );
        match records.binary_search_by(|change| change.key.cmp(&key)) {
            Ok(position) => Draw::from_bytes(&records[position].after.value),
            Err(_) => Some(Draw::default()),
        }
    }
}
