//! Whole stretches of a cut: mutable rows by key, changes by sequence, ids and history in the order of their families.
//!
//! Mutable rows merge the windows' newest versions with the disk's rows. Immutable rows come from disk up to the
//! commit record's index and from the windows above it, so that none is met twice and leftovers never.

mod bodies;
mod changes;
mod current;

pub(crate) use changes::chunk_changes;
pub use changes::{Change, Changes};
pub use current::CurrentRows;

use std::ops::RangeInclusive;

use super::Reader;
use crate::error::Error;
use crate::rows::history;
use crate::rows::id_lists::IdList;
use crate::rows::ids::{self, Place};
use crate::rows::postings::{self, Posting};
use crate::rows::user_data::{Field, Of};
use crate::rows::{family, u128_key};
use crate::scrub::Pace;
use crate::window::chunk::Chunk;

impl Reader {
    /// Calls `each` with every refused id, in no order that means anything; `pace` is told of what is read, which is every id with a row of its own.
    ///
    /// # Errors
    /// As [`Reader::all_accounts`].
    pub fn each_refused(&self, pace: Pace<'_>, mut each: impl FnMut(u128)) -> Result<(), Error> {
        self.each_unlisted_id(0..=u128::MAX, pace, |id, place| {
            if place.refused() {
                each(id);
            }
            Ok(())
        })?;
        for chunk in self.recent_chunks() {
            chunk.refused().iter().for_each(|&id| each(id));
        }
        Ok(())
    }

    /// Chunks whose rows are not on disk as far as this cut is concerned.
    pub(crate) fn recent_chunks(&self) -> impl Iterator<Item = &Chunk> {
        let chunks = self
            .lookup()
            .windows
            .iter()
            .flat_map(|window| window.chunks());
        chunks.filter(|chunk| chunk.log_index > self.committed())
    }

    /// Calls `each` with every id in the lists on disk.
    pub(crate) fn each_listed_id(
        &self,
        pace: Pace<'_>,
        mut each: impl FnMut(u128, Place),
    ) -> Result<(), Error> {
        let damaged = |what| Error::damaged(family::ID_LISTS, what);
        let mut lists = self.iterator(family::ID_LISTS, false)?;
        let mut last = None;
        lists.seek_to_first();
        while let Some((key, value)) = lists.item() {
            let list = IdList::read(key, value).ok_or_else(|| damaged("malformed row"))?;
            if last.replace(list.last()) >= Some(list.first()) {
                return Err(damaged("a list begins inside another"));
            }
            for &(id, place) in list.items() {
                if place.sequence <= self.committed_sequence() {
                    each(id, place);
                }
            }
            pace((key.len() + value.len()) as u64)?;
            lists.next();
        }
        lists.status().map_err(Error::database("scan ids"))
    }

    /// Calls `each` with every id in `range` that has a row of its own, ascending.
    pub(crate) fn each_unlisted_id(
        &self,
        range: RangeInclusive<u128>,
        pace: Pace<'_>,
        mut each: impl FnMut(u128, Place) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let malformed = || Error::damaged("ids", "malformed row");
        let mut ids = self.iterator(family::IDS, false)?;
        ids.seek(range.start().to_be_bytes());
        while let Some((key, value)) = ids.item() {
            let id = u128_key(key).ok_or_else(malformed)?;
            if id > *range.end() {
                break;
            }
            let (index, place) = ids::read_value(value).ok_or_else(malformed)?;
            let is_forgotten = place.refused() && self.pruned().expired.contains(id);
            if index <= self.committed()
                && place.sequence <= self.committed_sequence()
                && !is_forgotten
            {
                place.legs(id).try_for_each(|(id, place)| each(id, place))?;
            }
            pace((key.len() + value.len()) as u64)?;
            ids.next();
        }
        ids.status().map_err(Error::database("scan ids"))
    }

    /// Calls `each` with account, first sequence and changes of every history row on disk.
    pub(crate) fn each_history_on_disk(
        &self,
        pace: Pace<'_>,
        mut each: impl FnMut(u128, u64, Vec<Posting>),
    ) -> Result<(), Error> {
        let malformed = || Error::damaged("history", "malformed row");
        let mut rows = self.iterator(family::HISTORY, false)?;
        rows.seek_to_first();
        while let Some((key, value)) = rows.item() {
            let (account, first) = history::split_key(key).ok_or_else(malformed)?;
            if first <= self.committed_sequence() {
                let touches = postings::read_value(first, value).ok_or_else(malformed)?;
                each(account, first, touches);
            }
            pace((key.len() + value.len()) as u64)?;
            rows.next();
        }
        rows.status().map_err(Error::database("scan history"))
    }

    /// Calls `each` with every row on disk of the lists by one field of user data.
    pub(crate) fn each_value_on_disk(
        &self,
        field: Field,
        pace: Pace<'_>,
        mut each: impl FnMut(Of, u128, Vec<Posting>),
    ) -> Result<(), Error> {
        let malformed = || Error::damaged(field.family(), "malformed row");
        let mut rows = self.iterator(field.family(), false)?;
        rows.seek_to_first();
        while let Some((key, value)) = rows.item() {
            let (of, carried, first) = field.split_key(key).ok_or_else(malformed)?;
            if first <= self.committed_sequence() {
                let postings = postings::read_value(first, value).ok_or_else(malformed)?;
                each(of, carried, postings);
            }
            pace((key.len() + value.len()) as u64)?;
            rows.next();
        }
        rows.status().map_err(Error::database("scan user data"))
    }
}
