//! One consistent cut of the state, readable from any thread.
//!
//! The list of windows is taken first, then the newest view of the disk: if its commit record is above the
//! cut, a run was committed in between and the reader starts again. All answers of a reader are exact at its
//! [`Reader::applied_index`], whatever is applied meanwhile. A reader pins memory and files: keep it for one answer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use farthing_ledger::{
    Account, AccountId, Ledger, NamespaceTotals, Pending, Record, RecordKey, TransferId,
};
use rocksdb::{DBPinnableSlice, DBRawIterator, ReadOptions};

use super::AppliedState;
use super::database::Database;
use super::disk_view::DiskView;
use super::error::Error;
use super::lookup::{Found, Lead, Lookup};
use super::rows::compact::FinalName;
use super::rows::{current, family};
use super::shared::{Published, Shared};
use super::window::KeyHash;

mod finals;
mod pruned;
mod scan;

pub(crate) use scan::chunk_changes;
pub use scan::{Change, Changes, CurrentRows};

/// See the module.
pub struct Reader {
    /// Dropped first, so that the database closes with its last `Arc`.
    disk: Arc<DiskView>,
    published: Arc<Published>,
    lookup: Lookup,
    /// Counts the rows that requests examine. Background scans have none.
    pub(super) examined: Option<Arc<AtomicU64>>,
}

impl Reader {
    pub fn new(shared: &Shared) -> Result<Self, Error> {
        loop {
            if let Some(reader) = Self::try_of(shared.published(), shared.hash)? {
                return Ok(reader);
            }
        }
    }

    /// A reader of a state nobody writes to.
    pub fn of(published: Arc<Published>, hash: KeyHash) -> Result<Self, Error> {
        Self::try_of(published, hash)?
            .ok_or_else(|| Error::damaged("commit record", "it is ahead of the loaded state"))
    }

    /// `None` when a run above the cut was committed since the cut was taken.
    pub(crate) fn try_of(published: Arc<Published>, hash: KeyHash) -> Result<Option<Self>, Error> {
        let disk = published.database.view()?;
        let above = |id: super::LogId| {
            published
                .applied
                .log_id
                .is_none_or(|applied| id.index > applied.index)
        };
        if disk.committed.is_some_and(above) {
            return Ok(None);
        }
        let mut lookup = published.lookup(hash);
        lookup.floor = disk.pruned.as_ref().map_or(0, |pruned| pruned.sequence());
        Ok(Some(Self {
            disk,
            published,
            lookup,
            examined: None,
        }))
    }

    /// What was applied at this cut.
    pub fn applied(&self) -> &AppliedState {
        &self.published.applied
    }

    /// The log index at which every answer is exact; 0 before the first entry.
    pub fn applied_index(&self) -> u64 {
        self.lookup.index
    }

    /// Counts rows that were read, whether or not they matched.
    pub fn examine(&self, rows: usize) {
        if let Some(examined) = &self.examined {
            examined.fetch_add(rows as u64, Ordering::Relaxed);
        }
    }

    pub(crate) fn database(&self) -> &Database {
        &self.published.database
    }

    pub(crate) fn database_shared(&self) -> Arc<Database> {
        Arc::clone(&self.published.database)
    }

    /// Which generation of the state it reads.
    pub fn generation(&self) -> u32 {
        self.published.generation
    }

    pub(crate) fn options(&self) -> ReadOptions {
        self.disk.options()
    }

    /// An account.
    ///
    /// # Errors
    /// When the disk fails or is damaged; so for all reads.
    pub fn account(&self, id: AccountId) -> Result<Option<Account>, Error> {
        self.current_row(
            "account",
            &current::id_key(current::TAG_ACCOUNT, id.0),
            current::read_account,
        )
    }

    /// Accounts, in the order of `ids`.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn accounts(&self, ids: &[AccountId]) -> Result<Vec<Option<Account>>, Error> {
        let ids: Vec<u128> = ids.iter().map(|id| id.0).collect();
        self.sorted(&ids, |sorted| {
            self.lookup
                .accounts(self.database(), &self.options(), sorted)
        })
    }

    /// What a transfer id leads to.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn transfer(&self, id: TransferId) -> Result<Option<Lead>, Error> {
        if let Some(lead) = (self.lookup.window_id(id.0)).or_else(|| self.cached_transfer(id)) {
            self.examine(1);
            return Ok(Some(lead));
        }
        Ok(self.transfers(&[id])?.pop().flatten())
    }

    /// What transfer ids lead to, in the order of `ids`.
    ///
    /// # Errors
    /// As [`Reader::account`], and when one of them is archived.
    pub fn transfers(&self, ids: &[TransferId]) -> Result<Vec<Option<Lead>>, Error> {
        let lead = |found| match found {
            Found::Lead(lead) => Ok(lead),
            Found::Old(sequence) => Err(Error::Archived(sequence)),
        };
        self.find_ids(ids)?
            .into_iter()
            .map(|found| found.map(lead).transpose())
            .collect()
    }

    /// Like [`Reader::transfers`], with [`Found::Old`] for each archived one.
    pub fn find_ids(&self, ids: &[TransferId]) -> Result<Vec<Option<Found>>, Error> {
        let ids: Vec<u128> = ids.iter().map(|id| id.0).collect();
        self.examine(ids.len());
        let mut all = self.lookup.ids(self.database(), &|| self.options(), &ids)?;
        for (found, id) in all.iter_mut().zip(ids) {
            if matches!(found, None | Some(Found::Lead(Lead::Refused)))
                && self.pruned().expired.contains(id)
            {
                *found = Some(Found::Old(0));
            }
        }
        for found in all.iter_mut().flatten() {
            if let Found::Old(sequence) = *found
                && let Some(Change::Transfer(row)) = self.kept(sequence)?.map(|kept| kept.change)
            {
                *found = Found::Lead(Lead::Transfer(row));
            }
        }
        Ok(all)
    }

    /// A pending transfer, whatever its status.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn pending(&self, id: TransferId) -> Result<Option<Pending>, Error> {
        self.current_row("pending", &current::pending_key(id), current::read_pending)
    }

    /// Pending transfers, in the order of `ids`.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn pendings(&self, ids: &[TransferId]) -> Result<Vec<Option<Pending>>, Error> {
        let ids: Vec<u128> = ids.iter().map(|id| id.0).collect();
        self.sorted(&ids, |sorted| {
            let key = |id: &u128| current::pending_key(TransferId(*id));
            let rows = self.rows(&Vec::from_iter(sorted.iter().map(key)))?;
            super::lookup::decode(&rows, "pending", current::read_pending)
        })
    }

    /// Looks ids up in ascending order and answers in the caller's.
    fn sorted<T: Clone>(
        &self,
        ids: &[u128],
        look_up: impl FnOnce(&[u128]) -> Result<Vec<Option<T>>, Error>,
    ) -> Result<Vec<Option<T>>, Error> {
        self.examine(ids.len());
        let mut sorted = ids.to_vec();
        sorted.sort_unstable();
        sorted.dedup();
        let found = look_up(&sorted)?;
        Ok(ids
            .iter()
            .map(|id| {
                sorted
                    .binary_search(id)
                    .ok()
                    .and_then(|at| found[at].clone())
            })
            .collect())
    }

    fn current_row<T>(
        &self,
        what: &'static str,
        key: &[u8],
        read: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<Option<T>, Error> {
        self.examine(1);
        let decode = |row: Option<&[u8]>| {
            let row = row.map(|row| read(row).ok_or_else(|| Error::damaged(what, "malformed row")));
            row.transpose()
        };
        let recent = self.lookup.window_row(key);
        if recent.is_some() || !self.lookup.may_be_on_disk(key) {
            return decode(recent);
        }
        if FinalName::of(key).is_some() {
            return decode(self.rows(&[key])?[0].as_deref());
        }
        let database = self.database();
        let stored = || {
            database
                .db()?
                .get_pinned_cf_opt(database.family(family::CURRENT)?, key, &self.options())
                .map_err(Error::database("read a row"))
        };
        if current::is_shared(key) {
            let row = self
                .disk
                .shared_row(key, || Ok(stored()?.as_deref().map(Arc::from)))?;
            return decode(row.as_deref());
        }
        decode(stored()?.as_deref())
    }

    /// The row of a ledger number, registered or not.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn ledger(&self, ledger: u32) -> Result<Option<Ledger>, Error> {
        self.current_row(
            "ledger",
            &current::number_key(current::TAG_LEDGER, ledger),
            current::read_ledger,
        )
    }

    /// Every ledger row, by number.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn ledgers(&self) -> Result<Vec<Ledger>, Error> {
        let rows = self.current_rows(&[current::TAG_LEDGER], |key, value| {
            let ledger = current::read_ledger(value);
            ledger.filter(|it| current::number_key(current::TAG_LEDGER, it.ledger) == key)
        })?;
        rows.collect()
    }

    /// A record, deleted or not.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn record(&self, key: &RecordKey) -> Result<Option<Record>, Error> {
        self.current_row(
            "record",
            &current::RecordRowKey::new(key),
            Record::from_bytes,
        )
    }

    /// The totals of a namespace.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn namespace(&self, namespace: u32) -> Result<Option<NamespaceTotals>, Error> {
        let key = current::number_key(current::TAG_NAMESPACE, namespace);
        self.current_row("namespace", &key, current::read_namespace)
    }

    /// The value of a setting that was changed at least once.
    ///
    /// # Errors
    /// As [`Reader::account`].
    pub fn setting(&self, setting: u32) -> Result<Option<u64>, Error> {
        let key = current::number_key(current::TAG_SETTING, setting);
        self.current_row("setting", &key, current::read_setting)
    }

    /// An iterator over a family within this cut's snapshot. `fill` keeps what it reads in the block cache.
    pub(crate) fn iterator(
        &self,
        name: &'static str,
        fill: bool,
    ) -> Result<DBRawIterator<'_>, Error> {
        let mut options = self.options();
        options.fill_cache(fill);
        let database = self.database();
        Ok(database
            .db()?
            .raw_iterator_cf_opt(database.family(name)?, options))
    }

    /// An iterator over `transfers`, at the block that has this sequence or else near it. It keeps nothing in the block cache.
    pub(super) fn blocks_from(&self, sequence: u64) -> Result<DBRawIterator<'_>, Error> {
        let mut blocks = self.iterator(family::TRANSFERS, false)?;
        blocks.seek_for_prev(sequence.to_be_bytes());
        if !blocks.valid() {
            blocks.status().map_err(Error::database("scan transfers"))?;
            blocks.seek_to_first();
        }
        Ok(blocks)
    }

    /// Rows of a family within this cut's snapshot; `keys` in ascending order.
    pub(crate) fn multi_get<K: AsRef<[u8]>>(
        &self,
        name: &'static str,
        keys: &[K],
    ) -> Result<Vec<Option<DBPinnableSlice<'_>>>, Error> {
        self.database().multi_get(name, keys, &self.options())
    }

    pub fn lookup(&self) -> &Lookup {
        &self.lookup
    }

    /// Up to this index immutable rows are read from disk, above it from the windows.
    pub fn committed(&self) -> u64 {
        self.disk.committed.map_or(0, |id| id.index)
    }

    /// The same as a sequence.
    pub fn committed_sequence(&self) -> u64 {
        self.disk.committed_sequence
    }
}
