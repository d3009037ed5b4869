//! Where the usage of a period is booked: in the period, just after it, or much later.

use std::ops::RangeInclusive;

use farthing_ledger::billing::USAGE_AGE_MAX_NS;
use farthing_ledger::{AccountId, Order, TransferRow};

use super::super::Views;
use super::cursor::Scan;
use super::report::{Period, Report};
use crate::storage::query::{DAY_NS, LATE_AFTER_NS, Page, Paging};
use crate::storage::{Error, Reader};

/// The transfers that may belong to a period. No transfer is in two parts.
pub(super) struct Sources {
    pub(super) period: Period,
    /// The last sequence that is scanned.
    scanned: u64,
    /// The last sequence of the report.
    newest: u64,
    /// The period's days whose usage has later transfers, which an index finds.
    days: Vec<u64>,
}

impl Sources {
    pub(super) fn of(
        report: &Report<'_, '_>,
        period: Period,
        by_booking_time: bool,
    ) -> Result<Self, Error> {
        let mut sources = Self {
            period,
            scanned: period.closing,
            newest: period.closing,
            days: Vec::new(),
        };
        if !by_booking_time {
            sources.scanned = report.sequence_before(period.end.saturating_add(LATE_AFTER_NS))?;
            sources.newest = report.sequence_before(u64::MAX)?;
            let first = period
                .start
                .max(period.end.saturating_sub(USAGE_AGE_MAX_NS));
            sources.days = late_days(report.views, first..=period.end - 1, sources.late())?;
        }
        Ok(sources)
    }

    fn late(&self) -> RangeInclusive<u64> {
        self.scanned + 1..=self.newest
    }

    /// A page of the scan's part, without what it has read from sums; `None` after the last part.
    pub(super) fn page(
        &self,
        reader: &Reader,
        scan: &Scan,
        accounts: Option<&[AccountId]>,
        paging: &Paging,
    ) -> Result<Option<Page<TransferRow>>, Error> {
        let unsummed =
            |after: u64, last: u64| after.max(scan.summed.unwrap_or(0).min(last)) + 1..=last;
        let Some(position) = scan.part.checked_sub(1) else {
            let scanned = unsummed(self.period.opening, self.scanned);
            return reader.posted_transfers(accounts, scanned, paging).map(Some);
        };
        let (day, late) = (self.days.get(position), unsummed(self.scanned, self.newest));
        day.map(|day| reader.late_transfers(*day, accounts, late, paging))
            .transpose()
    }
}

/// The days within these times (ns) that have late usage within these sequences.
fn late_days(
    views: &Views<'_>,
    times: RangeInclusive<u64>,
    sequences: RangeInclusive<u64>,
) -> Result<Vec<u64>, Error> {
    let paging = Paging {
        order: Order::Forward,
        after: None,
        limit: 1,
        until: views.call.until,
    };
    let mut days = Vec::new();
    for day in (times.start() / DAY_NS..=times.end() / DAY_NS).take_while(|_| !sequences.is_empty())
    {
        let page = views
            .reader
            .late_transfers(day, None, sequences.clone(), &paging)?;
        if !page.rows.is_empty() || page.next.is_some() {
            days.push(day);
        }
    }
    Ok(days)
}

/// ns. A time at or before all usage that precedes the first transfer. `None` if there is no transfer, or the first is archived.
pub(super) fn before_first_transfer(views: &Views<'_>) -> Result<Option<u64>, Error> {
    let reader = views.reader;
    let Some(first) = reader
        .first_transfer_time()?
        .filter(|_| reader.pruned_sequence() == 0)
    else {
        return Ok(None);
    };
    let times = first.saturating_sub(USAGE_AGE_MAX_NS)..=first;
    let days = late_days(views, times, 1..=reader.applied().clock.sequence)?;
    // Usage that is only slightly late is not in the index.
    let unindexed = first.saturating_sub(LATE_AFTER_NS);
    let indexed = days.first().map_or(unindexed, |day| day * DAY_NS);
    Ok(Some(indexed.min(unindexed)))
}
