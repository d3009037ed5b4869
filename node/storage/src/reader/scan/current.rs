//! Mutable rows by key: the windows' newest versions merged with the disk's rows.

use farthing_ledger::{Account, NamespaceTotals, Pending, Record, RecordKey};
use rocksdb::DBRawIterator;

use crate::error::Error;
use crate::reader::Reader;
use crate::rows::{current, family};

/// Mutable rows of some tags, by key; see [`Reader::all_accounts`] and its like.
pub struct CurrentRows<'a, T> {
    reader: &'a Reader,
    disk: DBRawIterator<'a>,
    end: Vec<u8>,
    /// Newest versions in the windows, by key descending: the next one is the last.
    recent: Vec<(&'a [u8], &'a [u8])>,
    /// Where the windows' rows continue after `recent`.
    unread: Option<Vec<u8>>,
    read: fn(&[u8], &[u8]) -> Option<T>,
    failed: bool,
}

impl<T> CurrentRows<'_, T> {
    /// Takes the windows' rows a few at a time, so that a short read of a long range stays cheap.
    fn refill(&mut self) {
        let windows = &self.reader.lookup().windows;
        while self.recent.is_empty()
            && let Some(from) = self.unread.take()
        {
            let stop = windows
                .iter()
                .filter_map(|window| window.key_ahead(&from, &self.end))
                .min();
            // Later windows win: the first of equal keys is kept.
            for window in windows.iter().rev() {
                self.recent
                    .extend(window.rows_between(&from, stop.unwrap_or(&self.end)));
            }
            self.recent.sort_by_key(|&(key, _)| key);
            self.recent.dedup_by_key(|&mut (key, _)| key);
            self.recent.reverse();
            self.reader.examine(self.recent.len());
            self.unread = stop.map(<[u8]>::to_vec);
        }
    }

    fn advance(&mut self) -> Result<Option<T>, Error> {
        self.refill();
        let malformed = || Error::damaged("current", "malformed row");
        self.disk.status().map_err(Error::database("scan rows"))?;
        let disk = self
            .disk
            .item()
            .filter(|(key, _)| *key < self.end.as_slice());
        let item = match (disk, self.recent.last()) {
            (None, None) => return Ok(None),
            (Some((key, value)), recent) if recent.is_none_or(|(recent, _)| key < *recent) => {
                let item = (self.read)(key, value);
                self.reader.examine(1);
                self.disk.next();
                item
            }
            (disk, Some(&(key, value))) => {
                if disk.is_some_and(|(on_disk, _)| on_disk == key) {
                    self.disk.next();
                }
                self.recent.pop();
                (self.read)(key, value)
            }
            (Some(_), None) => None,
        };
        item.map(Some).ok_or_else(malformed)
    }
}

impl<T> Iterator for CurrentRows<'_, T> {
    type Item = Result<T, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.failed {
            return None;
        }
        let next = self.advance();
        self.failed = next.is_err();
        next.transpose()
    }
}

impl Reader {
    /// Mutable rows whose key begins with `prefix`, by key.
    pub(crate) fn current_rows<T>(
        &self,
        prefix: &[u8],
        read: fn(&[u8], &[u8]) -> Option<T>,
    ) -> Result<CurrentRows<'_, T>, Error> {
        self.current_rows_from(prefix, prefix, read)
    }

    /// The same, starting at the key `from`.
    pub(crate) fn current_rows_from<T>(
        &self,
        prefix: &[u8],
        from: &[u8],
        read: fn(&[u8], &[u8]) -> Option<T>,
    ) -> Result<CurrentRows<'_, T>, Error> {
        let mut end = prefix.to_vec();
        // Prefixes end in a tag or a number well below its largest value's carry.
        while let Some(last) = end.pop() {
            if last != u8::MAX {
                end.push(last + 1);
                break;
            }
        }
        self.current_rows_between(from.max(prefix), end, read)
    }

    /// Mutable rows of one tag, from the key `from` up to but excluding `end`.
    pub(crate) fn current_rows_between<T>(
        &self,
        from: &[u8],
        end: Vec<u8>,
        read: fn(&[u8], &[u8]) -> Option<T>,
    ) -> Result<CurrentRows<'_, T>, Error> {
        let (database, mut options) = (self.database(), self.options());
        options.fill_cache(false);
        // Otherwise the last step would pass over all pruned rows that follow.
        options.set_iterate_upper_bound(end.clone());
        let mut disk = database
            .db()?
            .raw_iterator_cf_opt(database.family(family::CURRENT)?, options);
        disk.seek(from);
        Ok(CurrentRows {
            reader: self,
            disk,
            end,
            recent: Vec::new(),
            unread: Some(from.to_vec()),
            read,
            failed: false,
        })
    }

    /// Every account, by id.
    ///
    /// # Errors
    /// When the disk fails or is damaged; an item is an error too, and the last, when that shows later.
    pub fn all_accounts(&self) -> Result<CurrentRows<'_, Account>, Error> {
        self.current_rows(&[current::TAG_ACCOUNT], |key, value| {
            current::read_account(value).filter(|it| current::account_key(it.id) == key)
        })
    }

    /// Every open hold, and the ended ones that no block has taken, by id.
    ///
    /// # Errors
    /// As [`Reader::all_accounts`].
    pub fn all_pendings(&self) -> Result<CurrentRows<'_, Pending>, Error> {
        self.current_rows(&[current::TAG_PENDING], |key, value| {
            let pending = current::read_pending(value);
            pending.filter(|it| current::pending_key(it.transfer.id) == key)
        })
    }

    /// Every record but the draws that blocks have taken, deleted ones included, by namespace and key.
    ///
    /// # Errors
    /// As [`Reader::all_accounts`].
    pub fn all_records(&self) -> Result<CurrentRows<'_, (RecordKey, Record)>, Error> {
        self.current_rows(&[current::TAG_RECORD], read_record)
    }

    /// The records of one namespace, deleted ones included, by key.
    ///
    /// # Errors
    /// As [`Reader::all_accounts`].
    pub fn records(&self, namespace: u32) -> Result<CurrentRows<'_, (RecordKey, Record)>, Error> {
        self.current_rows(
            &current::number_key(current::TAG_RECORD, namespace),
            read_record,
        )
    }

    /// Those of them whose keys start with `prefix`.
    pub fn records_with_prefix(
        &self,
        namespace: u32,
        prefix: &[u8],
    ) -> Result<CurrentRows<'_, (RecordKey, Record)>, Error> {
        self.current_rows(
            &[&current::number_key(current::TAG_RECORD, namespace), prefix].concat(),
            read_record,
        )
    }

    /// The same, from the first key after `after`.
    pub fn records_after(
        &self,
        namespace: u32,
        prefix: &[u8],
        after: &[u8],
    ) -> Result<CurrentRows<'_, (RecordKey, Record)>, Error> {
        let start = current::number_key(current::TAG_RECORD, namespace);
        let from = [&start, after, &[0]].concat();
        self.current_rows_from(&[&start, prefix].concat(), &from, read_record)
    }

    /// The totals of every namespace, by number.
    ///
    /// # Errors
    /// As [`Reader::all_accounts`].
    pub fn all_namespaces(&self) -> Result<CurrentRows<'_, (u32, NamespaceTotals)>, Error> {
        self.current_rows(&[current::TAG_NAMESPACE], |key, value| {
            Some((read_number(key)?, current::read_namespace(value)?))
        })
    }
}

fn read_record(key: &[u8], value: &[u8]) -> Option<(RecordKey, Record)> {
    Some((current::split_record_key(key)?, Record::from_bytes(value)?))
}

fn read_number(key: &[u8]) -> Option<u32> {
    Some(u32::from_be_bytes(*key.get(1..)?.first_chunk()?))
}
