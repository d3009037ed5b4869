//! A walk along the lists of ids on disk, for ids that are asked about in ascending order: one seek for each list that is met.

use rocksdb::DBRawIterator;

use super::database::Database;
use super::error::Error;
use super::rows::family;
use super::rows::id_lists::IdList;

/// See the module. It needs no snapshot: lists never change, and an item says by its sequence whether it exists.
pub(crate) struct IdLists<'a> {
    /// `None` behind the last list.
    rows: Option<DBRawIterator<'a>>,
    list: Option<IdList>,
}

impl<'a> IdLists<'a> {
    pub(crate) fn new(database: &'a Database) -> Result<Self, Error> {
        let family = database.family(family::ID_LISTS)?;
        Ok(Self {
            rows: Some(database.db()?.raw_iterator_cf(family)),
            list: None,
        })
    }

    /// The first list that does not end below `id`, which is not below any that was asked about before.
    #[inline]
    pub(crate) fn reaching(&mut self, id: u128) -> Result<Option<&IdList>, Error> {
        if self.list.as_ref().is_none_or(|list| list.last() < id)
            && let Some(rows) = &mut self.rows
        {
            rows.seek(id.to_be_bytes());
            rows.status().map_err(Error::database("search ids"))?;
            let malformed = || Error::damaged(family::ID_LISTS, "malformed row");
            let read = |(key, value)| IdList::read(key, value).ok_or_else(malformed);
            self.list = rows.item().map(read).transpose()?;
            if self.list.is_none() {
                self.rows = None;
            }
        }
        Ok(self.list.as_ref())
    }
}
