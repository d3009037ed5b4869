//! The ids of a run: in lists where they were made in order, and a row for each of the others.
//!
//! A row costs a microsecond to write and as much again each time it is merged, whatever is in it. But a list has no filter, so that every
//! new id between its first and its last has to read it. Lists are therefore only made where no more ids are likely to come.

use farthing_ledger::billing::{TransactionDetails, dated};

use super::super::error::{Error, step};
use super::super::id_filter::IdFilter;
use super::super::id_lists::IdLists;
use super::super::id_ranges::IdRanges;
use super::super::rows::ids::{self, NEAR, Place};
use super::super::rows::transfers::packed_id;
use super::super::rows::{family, id_lists};
use super::super::window::chunk::Chunk;
use super::file::{RunFile, ingest, use_zstandard};
use super::write::Run;

/// Ids in a list, at least: so many random ones do not arrive together by chance.
const ITEMS_MIN: usize = 16;
/// Ids arrived together when no more than one such part of the run lies between them, or than fit into a list.
const RUN_PARTS: u64 = 16;
/// A filter is worth its memory when one such part of a full run has rows of its own.
const FILTERED_PART: usize = 16;

/// An id that the run has used.
#[derive(Clone, Copy)]
struct Used {
    id: u128,
    log_index: u64,
    place: Place,
}

/// Returns the id ranges with this run's. `has_leftovers`: a run that was never committed may have written some of these ids.
pub(super) fn write(
    run: &mut Run<'_>,
    ranges: &IdRanges,
    has_leftovers: bool,
) -> Result<IdRanges, Error> {
    let mut used = used(run)?;
    let legs = used.iter().flat_map(|it| it.place.legs(it.id));
    let ranges = ranges.with_run(legs.map(|(id, _)| id), run.shared.config.id_ranges_max);
    used.retain(|it| {
        !(crate::planted::is("id-row-lost") && it.id.is_multiple_of(16)
            || crate::planted::is("refused-id-row-lost") && it.place.refused())
    });
    let is_alone = |it: &mut Used| it.place.refused() || it.place.dated_legs != 0;
    let mut alone: Vec<Used> = used.extract_if(.., is_alone).collect();

    let changes = run.sealed.end.clock.sequence - run.sealed.began.clock.sequence;
    // What the other run left in rows of their own would stand in a list as well.
    let apart_max = match has_leftovers {
        true => 0,
        false => (changes / RUN_PARTS).clamp(id_lists::ITEMS_MAX as u64, u64::from(u32::MAX / 2)),
    };
    let options = run.shared.resources.family(family::ID_LISTS);
    let mut lists = RunFile::new(&options, usize::MAX, run.path(family::ID_LISTS));
    let mut older = IdLists::new(&run.database)?;
    let database = &run.database;
    let mut older_rows = database
        .db()?
        .raw_iterator_cf(database.family(family::IDS)?);
    let (mut rest, mut value) = (&used[..], vec![]);
    while let [first, others @ ..] = rest {
        let next = older.reaching(first.id)?;
        let is_neighbour = |it: &&Used| {
            next.is_none_or(|list| it.id < list.first())
                && it.id - first.id < NEAR
                && it.place.sequence.abs_diff(first.place.sequence) <= apart_max
        };
        let some = rest.iter().take(id_lists::ITEMS_MAX);
        let mut count = some.take_while(is_neighbour).count();
        if count >= ITEMS_MIN {
            // A shorter run can overwrite every transfer block of an unfinished one, and leave some of its rows of ids.
            older_rows.seek(first.id.to_be_bytes());
            older_rows.status().map_err(Error::database("search ids"))?;
            if let Some(row) = older_rows.key() {
                count = rest[..count].partition_point(|it| it.id.to_be_bytes()[..] < *row);
            }
        }
        if count >= ITEMS_MIN {
            let items = rest[..count].iter().map(|it| (it.id, it.place));
            id_lists::write_value(items, &mut value);
            lists.put(&rest[count - 1].id.to_be_bytes(), &value, &mut run.pace)?;
            rest = &rest[count..];
            continue;
        }
        // In an older list it is a leftover, and right: the log says the same every time.
        if next.is_none_or(|list| list.find(first.id).is_none()) {
            alone.push(*first);
        }
        rest = others;
    }
    let lists = lists.finish()?;
    drop((older, older_rows));

    filter(run, &alone)?;
    // Two ascending stretches, which this sort merges.
    alone.sort_by_key(|it| it.id);
    let mut options = run.shared.resources.family(family::IDS);
    if run.is_mostly_compact {
        use_zstandard(&mut options);
    }
    let mut rows = RunFile::new(&options, usize::MAX, run.path(family::IDS));
    for it in &alone {
        let key = it.id.to_be_bytes();
        match ids::short_value(it.place).filter(|_| run.is_dense) {
            _ if it.place.dated_legs != 0 => {
                rows.put(&key, &ids::dated_value(it.place), &mut run.pace)?;
            }
            Some(value) => rows.put(&key, &value, &mut run.pace)?,
            None => rows.put(&key, &ids::value(it.log_index, it.place), &mut run.pace)?,
        }
    }
    let rows = rows.finish()?;
    ingest(&run.database, family::ID_LISTS, &lists)?;
    step("storage.run.ids.written")?;
    ingest(&run.database, family::IDS, &rows)?;
    Ok(ranges)
}

/// Tells the filter of ids that are about to get rows. Once there is one, it has to hear of all.
fn filter(run: &mut Run<'_>, alone: &[Used]) -> Result<(), Error> {
    let (known, transfers_max) = (&run.database.id_filter, run.shared.config.run_transfers_max);
    let is_keyed = run.view.chunks().any(|chunk| chunk.has_details);
    if known.get().is_none() && !is_keyed && alone.len() <= transfers_max / FILTERED_PART {
        return Ok(());
    }
    let filter = known.get_or_init(|| {
        IdFilter::new(
            run.shared.hash,
            transfers_max,
            alone.len(),
            run.shared.config.id_filter_bytes,
        )
    });
    filter.add(&alone.iter().map(|it| it.id).collect::<Vec<_>>());
    filter.read_on(&run.database, || run.pace.check())
}

/// Ascending.
fn used(run: &mut Run<'_>) -> Result<Vec<Used>, Error> {
    let mut used = Vec::with_capacity(run.sealed.window.id_count());
    for chunk in run.view.chunks() {
        run.pace.check()?;
        let of = |id, sequence, offset| Used {
            id,
            log_index: chunk.log_index,
            place: Place::new(sequence, offset),
        };
        let rows = chunk.packed_rows();
        let rows = rows.map(|(sequence, offset, row)| of(packed_id(row), sequence, offset));
        match chunk.is_compact {
            true => add_compact(chunk, rows, &mut used),
            false => used.extend(rows),
        }
        used.extend(chunk.refused().iter().map(|&id| of(id, 0, 0)));
    }
    ids::sort_by_id(&mut used, |it| it.id);
    Ok(used)
}

/// Adds the ids of a compact chunk. The dated ones of a transaction become one, because pruning keeps or deletes its legs together.
fn add_compact(chunk: &Chunk, mut rows: impl Iterator<Item = Used>, used: &mut Vec<Used>) {
    let mut transactions = chunk.details().peekable();
    while let Some(mut first) = rows.next() {
        let details = transactions.next_if(|(sequence, _)| sequence + 1 == first.place.sequence);
        if dated::id_second(first.id).is_some() {
            let legs = details
                .filter(|_| first.id == dated::first_leg(first.id))
                .and_then(|(_, details)| TransactionDetails::from_bytes(details.value))
                .map_or(1, |details| details.refunds.len());
            first.place.dated_legs = 1 + rows.by_ref().take(legs.saturating_sub(1)).count() as u8;
        }
        used.push(first);
    }
}
