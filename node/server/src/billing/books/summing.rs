//! Each node keeps the [stored sums](super::usage_sums) of the declared groupings, within the CPU share of reports.
//!
//! It sums flushed transfers in steps, from the oldest that it retains. So one task serves new and old history, and a crash loses one step.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use farthing_ledger::billing::TransactionDetails;
use farthing_ledger::{Order, TransferRow};
use farthing_proto::access::Verb;
use farthing_proto::usage_sums::UsageGrouping;

use super::super::{Call, Failure, Views};
use super::tallies::GROUPS_MAX;
use super::usage::BATCH;
use super::usage_part::{Division, Part};
use super::usage_sums::{
    Coverage, Entries, Entry, QUARTER_NS, Quarters, coverage, declared, decode, encode, quarter,
};
use crate::access::Access;
use crate::context::Context;
use crate::storage::query::Paging;
use crate::storage::usage_sums::{SumsEdits, SumsKey};
use crate::storage::{Error, Handle, Reader, unless_archived};

const IDLE_PAUSE: Duration = Duration::from_secs(1);
const FAILURE_PAUSE: Duration = Duration::from_secs(30);
const TIMEOUT: Duration = Duration::from_secs(60);
/// Sequences in one step, or rows in one file of deletions.
const STEP: usize = 1 << 17;
/// ns. No transaction or chain takes this long.
const CHAIN_NS: u64 = 1 << 24;

/// Ends only on a node that serves an archive.
pub(crate) async fn keep_summing(context: Context) {
    while context.require_writable().is_ok() {
        match step(&context).await {
            Ok(true) => {}
            Ok(false) => tokio::time::sleep(IDLE_PAUSE).await,
            Err(failure) => {
                let refused = failure.refused(&context);
                tracing::warn!(%refused, "cannot sum usage, so reports scan more");
                tokio::time::sleep(FAILURE_PAUSE).await;
            }
        }
    }
}

enum Work {
    /// Delete a grouping's rows of the quarters before this one.
    Trim(u64, Coverage),
    Delete(u64),
    Sum(u64, UsageGrouping, Coverage),
}

/// Returns whether it did anything.
async fn step(context: &Context) -> Result<bool, Failure> {
    let storage = context.storage();
    let is_due =
        || Ok::<_, Error>(due(&storage.reader()?)?.is_some() && storage.has_room_for_sums()?);
    if !tokio::task::block_in_place(is_due)? {
        return Ok(false);
    }
    let call = Call::new(context, Access::own(context), Instant::now() + TIMEOUT).await?;
    let Ok(turn) = context.pacing().turn(&call.principal, call.until).await else {
        return Ok(false);
    };
    let state = context.consensus().state();
    let (began, index) = (Instant::now(), state.applied_index());
    let result = tokio::task::block_in_place(|| {
        let mut reader = storage.reader()?;
        reader.stop_counting();
        match due(&reader)? {
            Some(Work::Sum(id, grouping, coverage)) => {
                let views = &mut Views::new(&call, &reader, Verb::Read);
                storage.write_usage_sums(&reader, &sum(views, id, &grouping, coverage)?)
            }
            Some(Work::Trim(id, coverage)) => delete(storage, &reader, id, Some(coverage)),
            Some(Work::Delete(id)) => delete(storage, &reader, id, None),
            None => Ok(()),
        }
    });
    turn.end(began.elapsed(), state.applied_index() != index);
    Ok(result.map(|()| true)?)
}

fn due(reader: &Reader) -> Result<Option<Work>, Error> {
    let (declared, mut next) = (declared(reader)?, Some(0));
    let pruned_quarter = quarter(reader.pruned_time());
    while let Some(from) = next
        && let Some((key, _)) = reader
            .usage_sums_from(SumsKey::first(from))?
            .next()
            .transpose()?
    {
        match coverage(reader, key.grouping)?.filter(|_| declared.contains_key(&key.grouping)) {
            None => return Ok(Some(Work::Delete(key.grouping))),
            // One pass for each archive, when the pruner has reached its end.
            Some(mut coverage)
                if coverage.first_quarter < pruned_quarter && reader.has_pruned_all()? =>
            {
                coverage.first_quarter = pruned_quarter;
                return Ok(Some(Work::Trim(key.grouping, coverage)));
            }
            Some(_) => next = key.grouping.checked_add(1),
        }
    }
    for (id, grouping) in declared {
        let mut coverage = coverage(reader, id)?.unwrap_or_default();
        coverage.last = coverage.last.max(reader.pruned_sequence());
        if coverage.last < reader.committed_sequence() {
            return Ok(Some(Work::Sum(id, grouping, coverage)));
        }
    }
    Ok(None)
}

/// Deletes the rows before the first quarter of `kept`, or all. The first row goes first, or changes last, so that a crash repeats the rest.
fn delete(storage: &Handle, reader: &Reader, id: u64, kept: Option<Coverage>) -> Result<(), Error> {
    let mut edits = SumsEdits::new();
    for row in reader.usage_sums_from(SumsKey::first(id))? {
        let (key, _) = row?;
        if key.grouping != id {
            break;
        }
        if kept.is_none_or(|kept| key.account != 0 && key.quarter < kept.first_quarter) {
            edits.insert(key, None);
        }
        if edits.len() == STEP {
            storage.write_usage_sums(reader, &std::mem::take(&mut edits))?;
            if !storage.has_room_for_sums()? {
                return Ok(());
            }
        }
    }
    edits.extend(kept.map(|kept| (SumsKey::first(id), Some(encode(&kept)))));
    storage.write_usage_sums(reader, &edits)
}

/// The rows after one more step.
fn sum(
    views: &mut Views<'_>,
    id: u64,
    grouping: &UsageGrouping,
    coverage: Coverage,
) -> Result<SumsEdits, Error> {
    let reader = views.reader;
    let last = reader.flushed_entry_end(coverage.last, STEP as u64)?;
    let division = Division {
        metadata_keys: &Vec::from_iter(grouping.metadata.iter().cloned()),
        spender_prefix: grouping.spender.as_deref(),
        by_transaction: false,
    };
    let mut paging = Paging {
        order: Order::Forward,
        after: None,
        limit: BATCH,
        until: views.call.until,
    };
    let mut rows = BTreeMap::<SumsKey, Entries>::new();
    loop {
        let page = reader.posted_transfers(None, coverage.last + 1..=last, &paging)?;
        for (row, transaction) in page.rows.iter().zip(reader.transactions_of(&page.rows)?) {
            let (transfer, booked) = (&row.transfer, booking_quarter(reader, row)?);
            let timestamp = transaction
                .as_ref()
                .map_or(transfer.timestamp, |it| it.0.timestamp);
            let (record, leg) = transaction.unwrap_or_default();
            let details = TransactionDetails::from_bytes(&record.value).unwrap_or_default();
            let part = Part::of(views, &division, transfer, (&details, leg, timestamp))?;
            let used = match details.usage.used_at {
                0 => booked,
                time => quarter(time),
            };
            let accounts = [transfer.debit_account_id, transfer.credit_account_id];
            for quarter in [booked].into_iter().chain((used != booked).then_some(used)) {
                for (side, account) in accounts.into_iter().enumerate() {
                    let place = SumsKey {
                        grouping: id,
                        account: account.0,
                        quarter,
                    };
                    let key = (Quarters { booked, used }, part.key.clone());
                    let entry = rows.entry(place).or_default().entry(key).or_default();
                    part.add_to(&mut entry.tally, side, false);
                    part.add_quantities(&mut entry.tally.quantities);
                    if part.is_payer(side) {
                        part.add_quantities(&mut entry.paid);
                    }
                }
            }
        }
        paging.after = page.next;
        if paging.after.is_none() {
            break;
        }
    }
    let stored = reader.usage_sums(&Vec::from_iter(rows.keys().copied()))?;
    let coverage = encode(&Coverage { last, ..coverage });
    let mut edits = SumsEdits::from([(SumsKey::first(id), Some(coverage))]);
    for ((place, new), stored) in rows.into_iter().zip(stored) {
        let stored: Option<Entries> = stored.map(|row| decode(&row)).transpose()?;
        if stored.as_ref().is_some_and(Entries::is_empty) {
            continue;
        }
        let mut entries = stored.unwrap_or_default();
        for (key, added) in new {
            let entry = entries.entry(key).or_default();
            entry.tally.merge(&added.tally);
            entry.paid.merge(&added.paid);
        }
        let is_full = |entry: &Entry| entry.tally.quantities.is_full();
        if entries.len() > GROUPS_MAX || entries.values().any(is_full) {
            entries.clear();
        }
        edits.insert(place, Some(encode(&entries)));
    }
    Ok(edits)
}

/// A transaction that began before a quarter belongs to the one before, as it does for a report's periods.
fn booking_quarter(reader: &Reader, row: &TransferRow) -> Result<u32, Error> {
    let time = row.transfer.timestamp;
    let start = time - time % QUARTER_NS;
    let began_before = start > 0
        && time - start < CHAIN_NS
        && unless_archived(reader.statement_boundary(Some(start - 1)))? >= Some(row.sequence);
    Ok(quarter(time) - u32::from(began_before))
}
