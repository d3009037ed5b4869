//! Stored sums of one account's usage in a quarter hour, and how a report reads them.
//!
//! Every time zone's offset is a number of quarter hours, so the same rows serve them all. [`super::summing`] writes them.

use std::collections::BTreeMap;

use farthing_ledger::{AccountId, NS_PER_S};
use farthing_proto::access::Verb;
use farthing_proto::usage_sums::{self, UsageGrouping};
use farthing_proto::v1::ListUsageRequest;
use xxhash_rust::xxh3::xxh3_64;

use super::super::Failure;
use super::report::{Period, Report};
use super::tallies::{Group, Key, Quantities, Tally};
use super::usage_part::Division;
use crate::storage::usage_sums::SumsKey;
use crate::storage::{Error, Reader, unless_archived};

pub(super) const QUARTER_NS: u64 = 900 * NS_PER_S;
/// Part of a grouping's id. Raise it when a row changes its encoding or meaning, and nodes sum again.
const VERSION: u8 = 2;

/// The value of a grouping's first row.
#[derive(Clone, Copy, Default, bincode::Encode, bincode::Decode)]
pub(super) struct Coverage {
    /// The rows have all retained transfers up to this sequence, which ends a log entry.
    pub(super) last: u64,
    /// The rows of earlier quarters have been deleted.
    pub(super) first_quarter: u32,
}

/// The quarters in which usage was booked and used. If they differ, the rows of both have it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, bincode::Encode, bincode::Decode)]
pub(super) struct Quarters {
    pub(super) booked: u32,
    pub(super) used: u32,
}

#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Entry {
    pub(super) tally: Tally,
    /// The part of its quantities that the account paid for.
    pub(super) paid: Quantities,
}

/// The value of any other row. It is empty if the quarter has more groups or quantities than one pass of a report can.
pub(super) type Entries = BTreeMap<(Quarters, Key), Entry>;

pub(super) fn quarter(time: u64) -> u32 {
    (time / QUARTER_NS) as u32
}

pub(super) fn encode(value: &impl bincode::Encode) -> Vec<u8> {
    bincode::encode_to_vec(value, bincode::config::standard()).unwrap_or_default()
}

pub(super) fn decode<T: bincode::Decode<()>>(bytes: &[u8]) -> Result<T, Error> {
    let decoded = bincode::decode_from_slice(bytes, bincode::config::standard());
    let (value, _) = decoded.map_err(|error| Error::damaged("usage sums", error.to_string()))?;
    Ok(value)
}

/// The declared groupings by id.
pub(super) fn declared(reader: &Reader) -> Result<BTreeMap<u64, UsageGrouping>, Error> {
    let record = usage_sums::record_key().map(|key| reader.record(&key));
    let groupings = usage_sums::read(&record.transpose()?.flatten().unwrap_or_default().value);
    Ok(groupings.into_iter().map(|it| (id(&it), it)).collect())
}

fn id(grouping: &UsageGrouping) -> u64 {
    xxh3_64(&encode(&(VERSION, &grouping.metadata, &grouping.spender)))
}

pub(super) fn coverage(reader: &Reader, grouping: u64) -> Result<Option<Coverage>, Error> {
    let row = reader.usage_sums(&[SumsKey::first(grouping)])?.pop();
    row.flatten().map(|row| decode(&row)).transpose()
}

/// The sums that can serve a report.
pub(super) struct StoredSums {
    grouping: u64,
    /// For each requested metadata key, its position in the stored keys.
    positions: Vec<usize>,
    by_booking_time: bool,
    only_paid_quantities: bool,
    /// They stand for the transfers up to this sequence, which are those booked before `end_quarter`.
    last: u64,
    end_quarter: u32,
}

impl StoredSums {
    pub(super) fn find(
        report: &Report<'_, '_>,
        division: &Division<'_>,
        request: &ListUsageRequest,
    ) -> Result<Option<Self>, Error> {
        let (reader, keys) = (report.views.reader, division.metadata_keys);
        let grouping = UsageGrouping {
            metadata: keys.iter().cloned().collect(),
            spender: division.spender_prefix.map(str::to_owned),
        };
        // Only those who may read a payer see its spenders.
        let hides_spenders =
            grouping.spender.is_some() && !report.views.call.rights.may_anywhere(Verb::Read);
        let Some(coverage) = coverage(reader, id(&grouping))?
            .filter(|_| !division.by_transaction && !hides_spenders)
        else {
            return Ok(None);
        };
        let (mut last, mut end_quarter) = (coverage.last, u32::MAX);
        if last > reader.statement_boundary(Some(report.cursor.began.transfer_time))? {
            // The rows may have transfers from after the report's first page, but none in earlier quarters.
            end_quarter = quarter(report.cursor.began.transfer_time);
            let boundary = report.sequence_before(u64::from(end_quarter) * QUARTER_NS);
            last = unless_archived(boundary)?.unwrap_or(0);
        }
        let position = |key| grouping.metadata.iter().position(|stored| stored == key);
        Ok(Some(Self {
            grouping: id(&grouping),
            positions: keys.iter().filter_map(position).collect(),
            by_booking_time: request.by_booking_time,
            only_paid_quantities: request.only_paid_quantities,
            last,
            end_quarter,
        }))
    }

    /// Adds the account's sums of this period to the empty tallies. Returns the last sequence that they stand for, or 0.
    pub(super) fn add(
        &self,
        report: &mut Report<'_, '_>,
        period: Period,
        account: AccountId,
        group: &Group,
    ) -> Result<u64, Failure> {
        let reader = report.views.reader;
        let is_open = period.end > report.cursor.began.time;
        if !period.start.is_multiple_of(QUARTER_NS)
            || !(is_open || period.end.is_multiple_of(QUARTER_NS))
            || !(reader.pruned_sequence()..self.last).contains(&period.opening)
        {
            return Ok(0);
        }
        let quarters = quarter(period.start)..quarter(period.end - 1) + 1;
        let mut is_shifted = false;
        for row in reader.usage_sums_of(self.grouping, account, quarters.clone())? {
            let (place, row) = row?;
            let entries: Vec<((Quarters, Key), Entry)> = decode(&row)?;
            if entries.is_empty() {
                report.cursor.tallies.take();
                return Ok(0);
            }
            for ((Quarters { booked, used }, key), Entry { mut tally, paid }) in entries {
                let counted = if self.by_booking_time { booked } else { used };
                if booked >= self.end_quarter {
                    continue;
                }
                is_shifted |= quarters.contains(&counted) != quarters.contains(&booked);
                if counted != place.quarter {
                    continue;
                }
                let value = |position: &usize| key.metadata.get(*position).cloned().flatten();
                let key = Key {
                    group: group.clone(),
                    metadata: self.positions.iter().map(value).collect(),
                    ..key
                };
                if self.only_paid_quantities {
                    tally.quantities = paid;
                }
                let Some(row) = report.cursor.tallies.of(key) else {
                    continue;
                };
                let bytes = row.merge(&tally);
                // Only a scan finds the quantities that do not fit.
                if row.quantities.is_full() {
                    report.cursor.tallies.take();
                    return Ok(0);
                }
                report.cursor.tallies.note_quantities(bytes);
            }
            report.note_read(1);
        }
        report.cursor.is_shifted |= is_shifted;
        Ok(self.last)
    }
}
