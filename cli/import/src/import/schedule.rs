//! The order and the timestamps in which new rows are booked.

use std::time::UNIX_EPOCH;

use farthing_client::Client;
use farthing_client::queries::QueryOptions;
use farthing_ledger::{NS_PER_S, Order, TransferFilter, TransferId};

use super::plan::Options;
use super::spool::{BATCH_ITEMS, Payment, Spool, State};
use super::time;
use crate::connect::patiently;
use crate::failure::{Code, Failure};

/// Timestamps are unique, so a row may be booked up to this long after its time to follow others with the same time.
const DELAY_MAX_NS: u64 = NS_PER_S;

/// A new row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Slot {
    pub(super) time_ns: u64,
    /// Its index in the spool.
    pub(super) index: usize,
}

#[derive(Debug, Default)]
pub(super) struct Schedule {
    pub(super) slots: Vec<Slot>,
    /// The rows are sorted by time, and no batch may overtake another.
    pub(super) is_ordered: bool,
}

impl Schedule {
    /// Takes the new rows from index `from` on. Rows with one time keep the order of the file.
    pub(super) fn new(spool: &Spool, from: u64, is_ordered: bool) -> Result<Self, Failure> {
        let mut slots = Vec::new();
        spool.each(|index, row| {
            if index >= from && row.state == State::New {
                slots.push(Slot {
                    time_ns: row.time_ns,
                    index: index as usize,
                });
            }
            Ok(())
        })?;
        if is_ordered {
            slots.sort_unstable();
        }
        Ok(Self { slots, is_ordered })
    }

    /// Turns the times into unique timestamps after the cluster's last transfer, or returns why the file is refused.
    pub(super) async fn backdate(
        &mut self,
        client: &Client,
        options: &Options,
        spool: &Spool,
    ) -> Result<Option<Failure>, Failure> {
        let row_at = |slot: &Slot| spool.read_exactly(slot.index as u64, 1).map(|rows| rows[0]);
        let now_ns = UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
        if let Some(slot) = self
            .slots
            .last()
            .filter(|slot| u128::from(slot.time_ns) >= now_ns)
        {
            let what = format!(
                "line {}: {} is in the future, so nothing was booked",
                row_at(slot)?.line,
                time::text(slot.time_ns)
            );
            return Ok(Some(
                Failure::new(Code::BadInput, what)
                    .advise("correct the time; one without an offset is read as UTC"),
            ));
        }

        let mut last_ns = last_transfer_ns(client, options).await?;
        let late = self
            .slots
            .partition_point(|slot| slot.time_ns + DELAY_MAX_NS <= last_ns);
        // A row that an earlier run declined will be declined again, so it must not keep that run from being resumed.
        let billing = client.billing();
        for slots in self.slots[..late].chunks(BATCH_ITEMS) {
            let rows = slots.iter().map(row_at).collect::<Result<Vec<_>, _>>()?;
            let ids: Vec<_> = rows.iter().map(|row| TransferId(row.id)).collect();
            let declined =
                patiently(options.patience, |_| {}, || billing.find_declined(&ids)).await?;
            if let Some(index) = declined.iter().position(|declined| !declined) {
                return Ok(Some(too_late(&rows[index], last_ns)));
            }
        }
        for slot in &mut self.slots[late..] {
            last_ns = slot.time_ns.max(last_ns + 1);
            // Every reporting period ends on a quarter of an hour, in any time zone.
            if last_ns / (900 * NS_PER_S) != slot.time_ns / (900 * NS_PER_S) {
                let what = format!(
                    "line {}: the next free timestamp is {}, in another period; nothing was booked",
                    row_at(slot)?.line,
                    time::text(last_ns)
                );
                return Ok(Some(
                    Failure::new(Code::BadInput, what)
                        .advise("remove the fractions of a second from its time"),
                ));
            }
            slot.time_ns = last_ns;
        }
        Ok(None)
    }
}

fn too_late(row: &Payment, last_ns: u64) -> Failure {
    let what = format!(
        "line {}: {} is before the cluster's last transfer, at {}",
        row.line,
        time::text(row.time_ns),
        time::text(last_ns)
    );
    Failure::new(Code::ItemRefused, what)
        .because("history can only be appended, so nothing was booked")
        .advise("import into a new cluster, oldest file first, with opening balances as rows. Without --original-times, the rows are booked at the current time")
}

/// The timestamp of the newest transfer, or the end of its archive; 0 without one.
async fn last_transfer_ns(client: &Client, options: &Options) -> Result<u64, Failure> {
    let (filter, mut token) = (TransferFilter::default(), String::new());
    let paging = QueryOptions {
        order: Order::Reversed,
        page_size: 1,
        ..QueryOptions::default()
    };
    loop {
        let query = || async {
            match client.list_transfers_page(&filter, &paging, &token).await {
                Err(error) if error.is_archived() => Ok(None),
                page => page.map(Some),
            }
        };
        let Some(page) = patiently(options.patience, |_| {}, query).await? else {
            let archive = patiently(options.patience, |_| {}, || client.newest_archive()).await?;
            return Ok(archive.map_or(0, |archive| archive.until));
        };
        match (page.rows.first(), page.next) {
            (Some(transfer), _) => return Ok(transfer.timestamp),
            (None, Some(next)) => token = next,
            (None, None) => return Ok(0),
        }
    }
}
