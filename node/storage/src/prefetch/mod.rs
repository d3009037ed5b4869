//! The view that an entry is applied to. What the entry names is read beforehand, in batches. Any other row is read when apply asks.
//!
//! `gather` looks up the entry's keys, `ids` searches for duplicates, and `due` reads the expiry queue.

mod announced;
mod due;
mod gather;
mod ids;
mod parallel;

use std::cell::{Cell, RefCell};
use std::panic::resume_unwind;

use farthing_ledger::archive::Seal;
use farthing_ledger::billing::Row;
use farthing_ledger::{
    Account, AccountId, Clock, Ledger, NamespaceTotals, Pending, Record, RecordKey, TransferId,
};
use farthing_rules::{Keys, Seen, View};

use super::accounts::AccountCache;
use super::database::Database;
use super::error::Error;
use super::lookup::Lookup;
use super::reader::Reader;
use super::recent::{Place, Recent};
use super::row_cache::RowCache;
use super::rows::compact::FinalName;
use super::rows::{current, family};
use super::shared::Shared;
use gather::Gathered;

/// Whether a read may wait for the disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reach {
    /// It may.
    Disk,
    /// It fails with [`Error::Uncached`] instead.
    Memory,
}

/// The state after the last entry.
pub(crate) struct State {
    pub lookup: Lookup,
    pub(crate) database: std::sync::Arc<Database>,
    pub reach: Reach,
}

impl State {
    fn disk(&self) -> Result<&Database, Error> {
        match self.reach {
            Reach::Disk => Ok(&self.database),
            Reach::Memory => Err(Error::Uncached),
        }
    }
}

/// The view of one entry.
///
/// [`View`] has no errors, and a rule must never continue with a wrong answer. A read that fails therefore unwinds, with the [`Error`] as payload.
pub struct Prefetched<'a> {
    clock: Clock,
    shared: &'a Shared,
    state: State,
    accounts: &'a AccountCache,
    rows: RefCell<&'a mut RowCache>,
    gathered: Gathered,
    /// The kind of a row that was read without being announced.
    unannounced: Cell<Option<&'static str>>,
}

/// What the lookups of an entry's keys need.
pub(crate) struct Sources<'a> {
    pub shared: &'a Shared,
    pub seal: Seal,
    pub state: State,
    pub(crate) recents: &'a [Recent],
    pub clock: Clock,
    /// A lower bound of the places in the expiry queue; set to the first one when the queue is read.
    pub(crate) queue_floor: &'a mut Place,
    pub read_threads: usize,
    pub lookups: &'a mut Lookups,
}

/// The lookups whose cost grows with the state.
#[derive(Default)]
pub(crate) struct Lookups {
    accounts: parallel::Reads,
    ids: parallel::Reads,
    records: parallel::Reads,
}

pub(crate) fn prefetch<'a>(
    shared: &'a Shared,
    mut sources: Sources<'_>,
    accounts: &'a mut AccountCache,
    rows: &'a mut RowCache,
    keys: Keys,
) -> Result<Prefetched<'a>, Error> {
    accounts.begin_entry();
    let gathered = Gathered::read(&mut sources, accounts, rows, keys)?;
    Ok(Prefetched {
        clock: sources.clock,
        shared,
        state: sources.state,
        accounts,
        rows: RefCell::new(rows),
        gathered,
        unannounced: Cell::new(None),
    })
}

/// Fails unless the bytes of a row in `current` decode, if it is a billing row.
fn check_row(key: &[u8], value: &[u8]) -> Result<(), Error> {
    match (
        current::split_record_key(key),
        value.get(Record::HEADER_BYTES..),
    ) {
        (Some(key), Some(value)) if !Row::is_readable(&key, value) => Err(Error::damaged(
            "billing row",
            format!("cannot decode {key:?}"),
        )),
        _ => Ok(()),
    }
}

impl Prefetched<'_> {
    /// An error if something was asked for that the entry's keys must announce, and did not. The answer may have been wrong.
    ///
    /// # Errors
    /// [`Error::Broken`]: the keys and `apply` disagree, and the node must stop before it pushes the changes.
    pub fn check(&self) -> Result<(), Error> {
        match self.unannounced.get() {
            None => Ok(()),
            Some(kind) => Err(Error::Broken(format!(
                "apply read a row that was not prefetched: {kind}"
            ))),
        }
    }

    #[inline]
    fn guard(&self, kind: &'static str, is_announced: bool) {
        if !is_announced {
            self.unannounced.set(Some(kind));
        }
    }

    fn row<T>(&self, what: &'static str, key: &[u8], read: fn(&[u8]) -> Option<T>) -> Option<T> {
        let decode = |row: Option<&[u8]>| {
            // The rules assert that these two decode, which spares every payment decoding them twice.
            if let Some(row) = row.filter(|_| !current::is_wallet_or_draw(key)) {
                check_row(key, row)?;
            }
            let row = row.map(|row| read(row).ok_or_else(|| Error::damaged(what, "malformed row")));
            row.transpose()
        };
        self.find(key, decode)
            .unwrap_or_else(|error| resume_unwind(Box::new(error)))
    }

    fn find<T>(
        &self,
        key: &[u8],
        decode: impl FnOnce(Option<&[u8]>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let (mut cache, lookup) = (self.rows.borrow_mut(), &self.state.lookup);
        if let Some(row) = cache.get(key).or_else(|| self.gathered.row(key)) {
            return decode(row);
        }
        let stored;
        let row = match lookup.window_row(key) {
            None if lookup.may_be_on_disk(key) && FinalName::of(key).is_some() => {
                self.state.disk()?;
                // The pruner may be moving it, so it is read from a snapshot.
                return decode(Reader::new(self.shared)?.rows(&[key])?[0].as_deref());
            }
            None if lookup.may_be_on_disk(key) => {
                stored = self.state.disk()?.get(family::CURRENT, key)?;
                stored.iter().try_for_each(|row| check_row(key, row))?;
                stored.as_deref()
            }
            row => row,
        };
        cache.put(key, row);
        decode(row)
    }
}

impl View for Prefetched<'_> {
    fn clock(&self) -> Clock {
        self.clock
    }

    #[inline]
    fn account(&self, id: AccountId) -> Option<Account> {
        match self.accounts.get(id) {
            None if !self.gathered.absent_accounts.contains(&id) => {
                self.row("account", &current::account_key(id), current::read_account)
            }
            account => account,
        }
    }

    fn warm_accounts(&self, ids: &[AccountId]) {
        self.accounts.warm(ids);
    }

    #[inline]
    fn transfer(&self, id: TransferId) -> Option<Seen> {
        self.guard("transfer", self.gathered.announced_transfers.contains(id));
        if self.gathered.transfers.is_empty() {
            return None;
        }
        self.gathered.transfers.get(&id).copied()
    }

    #[inline]
    fn is_archived(&self, id: TransferId) -> bool {
        self.gathered.archived.contains(&id)
    }

    fn pending(&self, id: TransferId) -> Option<Pending> {
        let hold = self.gathered.pendings.get(&id);
        self.guard("pending", hold.is_some());
        *hold?
    }

    fn ledger(&self, ledger: u32) -> Option<Ledger> {
        let key = current::number_key(current::TAG_LEDGER, ledger);
        self.row("ledger", &key, current::read_ledger)
    }

    fn record(&self, key: &RecordKey) -> Option<Record> {
        self.row(
            "record",
            &current::RecordRowKey::new(key),
            Record::from_bytes,
        )
    }

    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals> {
        let key = current::number_key(current::TAG_NAMESPACE, namespace);
        self.row("namespace", &key, current::read_namespace)
    }

    fn setting(&self, setting: u32) -> Option<u64> {
        let key = current::number_key(current::TAG_SETTING, setting);
        self.row("setting", &key, current::read_setting)
    }

    fn due(&self, now: u64, limit: usize) -> Vec<Pending> {
        match &self.gathered.due {
            Some((due, pendings)) if due.now == now && due.limit == limit => pendings.clone(),
            _ => {
                self.guard("expiry queue", false);
                vec![]
            }
        }
    }

    fn account_at(&self, timestamp: u64) -> bool {
        self.guard(
            "account timestamp",
            self.gathered.announced_account_times.contains(timestamp),
        );
        self.gathered.account_times.contains(&timestamp)
    }

    fn transfer_at(&self, timestamp: u64) -> bool {
        self.guard(
            "transfer timestamp",
            self.gathered.announced_transfer_times.contains(timestamp),
        );
        self.gathered.transfer_times.contains(&timestamp)
    }
}
