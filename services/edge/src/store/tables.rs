//! The store's tables, as key prefixes of one RocksDB database. `docs/internals/disk.md` has their rows.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use rocksdb::compaction_filter::Decision;
use rocksdb::{
    BlockBasedOptions, Cache, DB, DBCompressionType, DBRecoveryMode, Options, WriteBatch,
    WriteOptions,
};

use super::StoreError;

/// Older keys are forgotten. The ledger still has those that were paid.
pub(super) const KEYS_MAX: u64 = 10_000_000;
const KEY_COUNT: &[u8] = b"keys";

/// The first byte of a key. Numbers in keys are big-endian.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Table {
    About = b'a',
    Accounts = b'b',
    Allowances = b'c',
    Apart = b'd',
    Calls = b'e',
    Details = b'f',
    Endings = b'g',
    Keys = b'h',
    KeySpaces = b'i',
    Lessons = b'j',
    Marks = b'k',
    Names = b'l',
    Notes = b'm',
    Payments = b'n',
    Prefixes = b'o',
    Reports = b'p',
    Unpaid = b'q',
    Payees = b'r',
}

impl Table {
    fn key(self, key: &[u8]) -> Vec<u8> {
        [&[self as u8], key].concat()
    }

    pub(super) fn damaged(self) -> StoreError {
        StoreError::Damaged(format!("{self:?}"))
    }
}

impl From<rocksdb::Error> for StoreError {
    fn from(error: rocksdb::Error) -> Self {
        Self::Disk(error.into())
    }
}

/// Cheap to clone.
#[derive(Clone)]
pub(super) struct Tables {
    database: Arc<DB>,
    /// The rows ever written to [`Table::Keys`]. Each starts with its number.
    key_count: Arc<AtomicU64>,
}

/// Changes that reach the disk together.
pub(super) struct Batch<'a> {
    tables: &'a Tables,
    changes: WriteBatch,
}

impl Tables {
    pub(super) fn open(dir: &Path, cache_bytes: usize, keys_max: u64) -> Result<Self, StoreError> {
        let mut blocks = BlockBasedOptions::default();
        blocks.set_block_cache(&Cache::new_lru_cache(cache_bytes));
        blocks.set_bloom_filter(10.0, false);
        let mut options = Options::default();
        options.create_if_missing(true);
        options.set_block_based_table_factory(&blocks);
        options.set_compression_type(DBCompressionType::Lz4);
        options.set_write_buffer_size((cache_bytes / 4).clamp(4 << 20, 64 << 20));
        options.set_max_open_files(256);
        options.set_keep_log_file_num(2);
        // The default would drop acknowledged payments behind a damaged record.
        options.set_wal_recovery_mode(DBRecoveryMode::TolerateCorruptedTailRecords);
        let key_count = Arc::new(AtomicU64::new(0));
        let count = Arc::clone(&key_count);
        options.set_compaction_filter("old keys", move |_, key: &[u8], row: &[u8]| {
            let oldest = count.load(Ordering::Relaxed).saturating_sub(keys_max);
            match row.first_chunk() {
                Some(number)
                    if key.first() == Some(&(Table::Keys as u8))
                        && u64::from_be_bytes(*number) < oldest =>
                {
                    Decision::Remove
                }
                _ => Decision::Keep,
            }
        });
        let database = Arc::new(DB::open(&options, dir)?);
        let tables = Self {
            database,
            key_count,
        };
        let count = tables.read(Table::About, KEY_COUNT, |row| row.try_into().ok())?;
        let count = count.map_or(0, u64::from_be_bytes);
        tables.key_count.store(count, Ordering::Relaxed);
        Ok(tables)
    }

    /// A row that `decode` refuses is damaged.
    pub(super) fn read<T>(
        &self,
        table: Table,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<Option<T>, StoreError> {
        let row = self.database.get_pinned(table.key(key))?;
        row.map(|row| decode(&row).ok_or_else(|| table.damaged()))
            .transpose()
    }

    /// Every row in order. `decode` gets its key and its value.
    pub(super) fn all<T>(
        &self,
        table: Table,
        mut decode: impl FnMut(&[u8], &[u8]) -> Option<T>,
    ) -> Result<Vec<T>, StoreError> {
        let (mut rows, mut found) = (self.database.raw_iterator(), Vec::new());
        rows.seek([table as u8]);
        while let Some(([first, key @ ..], value)) = rows.item()
            && *first == table as u8
        {
            found.push(decode(key, value).ok_or_else(|| table.damaged())?);
            rows.next();
        }
        rows.status()?;
        Ok(found)
    }

    pub(super) fn batch(&self) -> Batch<'_> {
        Batch {
            tables: self,
            changes: WriteBatch::default(),
        }
    }

    #[cfg(test)]
    pub(super) fn compact(&self) {
        self.database.compact_range(None::<&[u8]>, None::<&[u8]>);
    }
}

impl Batch<'_> {
    pub(super) fn put(&mut self, table: Table, key: &[u8], value: &[u8]) {
        self.changes.put(table.key(key), value);
    }

    /// `None` deletes the row.
    pub(super) fn set(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) {
        match value {
            Some(value) => self.put(table, key, value),
            None => self.changes.delete(table.key(key)),
        }
    }

    pub(super) fn put_key(&mut self, id: u128, row: &[u8]) {
        let number = self.tables.key_count.fetch_add(1, Ordering::Relaxed);
        let row = [&number.to_be_bytes(), row].concat();
        self.put(Table::Keys, &id.to_be_bytes(), &row);
        self.put(Table::About, KEY_COUNT, &(number + 1).to_be_bytes());
    }

    /// Deletes the rows with these sequences.
    pub(super) fn forget(&mut self, table: Table, after: u64, through: u64) {
        if after < through {
            let key = |sequence: u64| table.key(&sequence.saturating_add(1).to_be_bytes());
            self.changes.delete_range(key(after), key(through));
        }
    }

    /// Returns once they are synced.
    pub(super) fn commit(self) -> Result<(), StoreError> {
        if self.changes.is_empty() {
            return Ok(());
        }
        let mut synced = WriteOptions::default();
        synced.set_sync(true);
        Ok(self.tables.database.write_opt(self.changes, &synced)?)
    }
}

pub(super) fn sequence(key: &[u8]) -> Option<u64> {
    key.try_into().ok().map(u64::from_be_bytes)
}
