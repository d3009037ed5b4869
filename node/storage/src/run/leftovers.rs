//! History rows of runs that were never committed.
//!
//! Where a history is cut into rows depends on where its runs began, and after a crash runs may begin elsewhere. A row that the next
//! run does not overwrite would come to exist with its commit, and say some changes twice. So that run deletes them, in the same file.

use rocksdb::DBRawIterator;

use super::super::database::Database;
use super::super::error::Error;
use super::super::rows::{family, history};

/// Rows behind a commit, as they were before its next run began.
pub(super) struct Leftovers<'a> {
    /// `None` when there can be none, which saves a search for every account.
    rows: Option<DBRawIterator<'a>>,
    first_sequence: u64,
}

impl<'a> Leftovers<'a> {
    /// Looks behind the last sequence of the commit record. Changes enter their families before any history speaks of them.
    pub(super) fn behind(database: &'a Database, sequence: u64) -> Result<Self, Error> {
        let rows = |name| Ok::<_, Error>(database.db()?.raw_iterator_cf(database.family(name)?));
        let first_sequence = sequence + 1;
        let mut is_any = false;
        for name in [family::TRANSFERS, family::EVENTS] {
            let mut changes = rows(name)?;
            changes.seek(first_sequence.to_be_bytes());
            changes
                .status()
                .map_err(Error::database("look for an unfinished run"))?;
            is_any |= changes.valid();
        }
        Ok(Self {
            rows: is_any.then(|| rows(family::HISTORY)).transpose()?,
            first_sequence,
        })
    }

    /// Whether a run began that was never committed.
    pub(super) fn may_exist(&self) -> bool {
        self.rows.is_some()
    }

    /// First sequences of an account's rows, ascending.
    pub(super) fn of(&mut self, account: u128) -> Result<Vec<u64>, Error> {
        let mut found = vec![];
        let Some(rows) = &mut self.rows else {
            return Ok(found);
        };
        rows.seek(history::key(account, self.first_sequence));
        while let Some(key) = rows.key() {
            let (whose, first) = history::split_key(key)
                .ok_or_else(|| Error::damaged("history", "malformed row"))?;
            if whose != account {
                break;
            }
            found.push(first);
            rows.next();
        }
        rows.status()
            .map_err(Error::database("read what an unfinished run left"))?;
        Ok(found)
    }
}
