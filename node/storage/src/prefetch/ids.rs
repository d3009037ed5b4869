//! Which transfer ids of an entry were used before. Nearly none was, and that is what has to be found out cheaply.
//!
//! Ranges of ids spare the disk only while all ids are made by time: a few random ones make ranges that cover everything. Ids made
//! by time still lie close together and above their older neighbours, which one seek shows for all of them. Where most are random, a
//! filter in memory answers for them.

use farthing_ledger::TransferId;
use rocksdb::ReadOptions;

use super::{Reach, Sources};
use crate::database::Database;
use crate::error::Error;
use crate::lookup::Found;
use crate::rows::family;
use crate::rows::ids::{NEAR, add_first_legs, sort_by_id};

/// Fewer ids ask the files' filters for less than a seek costs.
const STRETCH_IDS_MIN: usize = 32;

/// Those of the ids that were used, and what they lead to.
pub(super) fn used(
    sources: &mut Sources<'_>,
    ids: &[TransferId],
) -> Result<Vec<(u128, Found)>, Error> {
    let (state, lookup) = (&sources.state, &sources.state.lookup);
    let recent = lookup.window_ids(ids).into_iter();
    let mut used: Vec<_> = recent.map(|(id, lead)| (id, Found::Lead(lead))).collect();
    used.sort_unstable_by_key(|&(id, _)| id);
    let mut open: Vec<u128> = ids.iter().map(|id| id.0).collect();
    sort_by_id(&mut open, |&id| id);
    open.dedup();
    lookup.id_ranges.keep_possible(&mut open);
    add_first_legs(&mut open);
    open.retain(|id| used.binary_search_by_key(id, |&(id, _)| id).is_err());
    let mut doubtful = match state.reach {
        Reach::Disk => without_new_stretches(&state.database, &open)?,
        Reach::Memory => open.clone(),
    };
    if let Some(filter) = state.database.id_filter.get() {
        filter.keep_possible(&mut doubtful);
    }
    let may_have_row = |id| doubtful.binary_search(&id).is_ok();
    let (doubtful, mut listed): (Vec<u128>, Vec<u128>) =
        open.iter().partition(|&&id| may_have_row(id));
    let last_listed = state.database.last_listed_id();
    listed.retain(|id| *id <= last_listed);
    if doubtful.is_empty() && listed.is_empty() {
        return Ok(used);
    }
    let database = state.disk()?;
    used.extend(lookup.disk_ids(database, &ReadOptions::default, &listed, |_| false)?);
    // Each of these reads the filter of every sorted run, from the disk if the node is old.
    let read = |ids: &[u128]| lookup.disk_ids(database, &ReadOptions::default, ids, |_| true);
    used.extend(
        sources
            .lookups
            .ids
            .run(&doubtful, sources.read_threads, read)?,
    );
    Ok(used)
}

/// Ascending ids, without the end of each stretch in which no id has a row of its own.
fn without_new_stretches(database: &Database, ids: &[u128]) -> Result<Vec<u128>, Error> {
    let mut open = vec![];
    for mut stretch in ids.chunk_by(|id, next| next - id < NEAR) {
        if let [.., last] = *stretch
            && stretch.len() >= STRETCH_IDS_MIN
        {
            let highest = highest_up_to(database, last)?;
            stretch = &stretch[..stretch.partition_point(|&id| Some(id) <= highest)];
        }
        open.extend_from_slice(stretch);
    }
    Ok(open)
}

/// The highest id with a row of its own that is not above `id`. It may be that of a run which was never committed: then more ids are looked up.
fn highest_up_to(database: &Database, id: u128) -> Result<Option<u128>, Error> {
    let mut rows = database
        .db()?
        .raw_iterator_cf(database.family(family::IDS)?);
    rows.seek_for_prev(id.to_be_bytes());
    rows.status().map_err(Error::database("search ids"))?;
    let key = rows.key().map(<[u8; 16]>::try_from).transpose();
    let key = key.map_err(|_| Error::damaged(family::IDS, "malformed key"))?;
    Ok(key.map(u128::from_be_bytes))
}
