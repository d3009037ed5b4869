//! The answers to an entry's keys, looked up in batches, the windows first.

use std::collections::{HashMap, HashSet};

use farthing_ledger::billing::Row;
use farthing_ledger::{AccountId, Pending, PendingStatus, RecordKey, TransferId};
use farthing_rules::{Due, Keys, Seen};
use rocksdb::ReadOptions;

use super::announced::Announced;
use super::{Sources, check_row, due};
use crate::accounts::AccountCache;
use crate::error::Error;
use crate::lookup::{Found, Lead};
use crate::reader::{Change, Reader};
use crate::row_cache::RowCache;
use crate::rows::current::RecordRowKey;
use crate::rows::{current, family, u64_at};

/// `None` is a row that was announced and does not exist.
#[derive(Default)]
pub(super) struct Gathered {
    pub(super) absent_accounts: HashSet<AccountId>,
    pub(super) transfers: HashMap<TransferId, Seen>,
    /// Ids that the seal covers. They look refused and have no pending row, whether or not this node has pruned them.
    pub(super) archived: HashSet<TransferId>,
    pub(super) pendings: HashMap<TransferId, Option<Pending>>,
    /// Records that were read from the disk, by key.
    records: Vec<(RecordRowKey, Option<Vec<u8>>)>,
    pub(super) account_times: HashSet<u64>,
    pub(super) transfer_times: HashSet<u64>,
    pub(super) announced_transfers: Announced<TransferId>,
    pub(super) announced_account_times: Announced<u64>,
    pub(super) announced_transfer_times: Announced<u64>,
    pub(super) due: Option<(Due, Vec<Pending>)>,
}

impl Gathered {
    /// Looks up what `keys` name, the accounts and draws of those holds, and the wallets of all these accounts.
    pub(super) fn read(
        sources: &mut Sources<'_>,
        accounts: &mut AccountCache,
        rows: &mut RowCache,
        mut keys: Keys,
    ) -> Result<Self, Error> {
        let mut gathered = Self::default();
        gathered.add_transfers(sources, &keys.transfers)?;
        gathered.announced_transfers.extend(&keys.transfers);
        gathered.announced_account_times.extend(&keys.account_times);
        gathered
            .announced_transfer_times
            .extend(&keys.transfer_times);
        gathered.add_times(sources, keys.account_times, keys.transfer_times)?;
        let flushed = gathered.add_pendings(sources, &keys.pendings)?;
        let due = keys
            .due
            .map(|due| due::pendings(sources, due))
            .transpose()?;
        for hold in gathered
            .pendings
            .values()
            .flatten()
            .chain(due.iter().flatten())
        {
            keys.accounts.extend([
                hold.transfer.debit_account_id,
                hold.transfer.credit_account_id,
            ]);
        }
        gathered.add_accounts(sources, accounts, &keys.accounts)?;

        let wallets = accounts.entry_wallets();
        keys.records
            .extend(wallets.iter().map(|id| Row::Wallet(*id).key()));
        if !wallets.is_empty() {
            let due = due.iter().flatten().map(|hold| hold.transfer.id);
            keys.records
                .extend(flushed.into_iter().chain(due).map(|id| Row::Draw(id).key()));
        }
        gathered.add_records(sources, rows, &keys.records)?;
        gathered.due = keys.due.zip(due);
        Ok(gathered)
    }

    /// `Some(None)` if the row was looked up and does not exist.
    pub(super) fn row(&self, key: &[u8]) -> Option<Option<&[u8]>> {
        let position = self.records.binary_search_by(|(read, _)| (**read).cmp(key));
        Some(self.records[position.ok()?].1.as_deref())
    }

    fn add_accounts(
        &mut self,
        sources: &mut Sources<'_>,
        cache: &mut AccountCache,
        ids: &[AccountId],
    ) -> Result<(), Error> {
        let mut missing: Vec<u128> = cache.touch_all(ids).iter().map(|id| id.0).collect();
        if missing.is_empty() {
            return Ok(());
        }
        tidy(&mut missing);
        let (lookup, database) = (&sources.state.lookup, sources.state.disk()?);
        let read = |ids: &[u128]| lookup.accounts(database, &ReadOptions::default(), ids);
        let found = sources
            .lookups
            .accounts
            .run(&missing, sources.read_threads, read)?;
        for (id, account) in missing.into_iter().zip(found) {
            match account {
                Some(account) => cache.load(&account),
                None => drop(self.absent_accounts.insert(AccountId(id))),
            }
        }
        Ok(())
    }

    fn add_transfers(
        &mut self,
        sources: &mut Sources<'_>,
        ids: &[TransferId],
    ) -> Result<(), Error> {
        let mut sealed = Vec::new();
        for (id, found) in super::ids::used(sources, ids)? {
            match found {
                Found::Old(sequence) => sealed.push((TransferId(id), sequence)),
                Found::Lead(Lead::Transfer(row)) if row.sequence <= sources.seal.sequence => {
                    sealed.push((TransferId(id), row.sequence));
                }
                Found::Lead(lead) => drop(self.transfers.insert(TransferId(id), seen(lead))),
            }
        }
        if sealed.is_empty() {
            return Ok(());
        }
        sources.state.disk()?;
        // The pruner may be deleting these rows, so they are read from a snapshot.
        let reader = Reader::new(sources.shared)?;
        for (id, sequence) in sealed {
            let lead = match reader.change(sequence)? {
                Some(Change::Transfer(row)) if !sources.seal.covers(&row, &reader)? => {
                    Lead::Transfer(row)
                }
                _ => {
                    self.archived.insert(id);
                    Lead::Refused
                }
            };
            self.transfers.insert(id, seen(lead));
        }
        Ok(())
    }

    /// Returns the open holds that no window has. Their draws can only be in `current`.
    fn add_pendings(
        &mut self,
        sources: &Sources<'_>,
        ids: &[TransferId],
    ) -> Result<Vec<TransferId>, Error> {
        let (lookup, mut flushed) = (&sources.state.lookup, Vec::new());
        self.pendings.reserve(ids.len());
        for &id in ids {
            if self.archived.contains(&id) {
                self.pendings.insert(id, None);
            } else if let Some(row) = lookup.window_row(&current::pending_key(id)) {
                let hold = current::read_pending(row)
                    .ok_or_else(|| Error::damaged("pending", "malformed row"))?;
                self.pendings.insert(id, Some(hold));
            } else {
                flushed.push(id);
            }
        }
        if !flushed.is_empty() {
            tidy(&mut flushed);
            let ids = Vec::from_iter(flushed.iter().map(|id| id.0));
            let found = lookup.pendings(sources.state.disk()?, &ReadOptions::default(), &ids)?;
            self.pendings.extend(flushed.iter().copied().zip(found));
        }
        let is_final = |id: &TransferId| {
            self.pendings[id].is_none()
                && matches!(self.transfers.get(id), Some(Seen::Applied { .. }))
        };
        let ended = Vec::from_iter(flushed.iter().copied().filter(is_final));
        if !ended.is_empty() {
            let found = Reader::new(sources.shared)?.pendings(&ended)?;
            self.pendings.extend(ended.into_iter().zip(found));
        }
        flushed.retain(|id| {
            self.pendings[id].is_some_and(|hold| hold.status == PendingStatus::Pending)
        });
        Ok(flushed)
    }

    /// Reads those of the records that only the disk can have.
    fn add_records(
        &mut self,
        sources: &mut Sources<'_>,
        cache: &mut RowCache,
        keys: &[RecordKey],
    ) -> Result<(), Error> {
        let lookup = &sources.state.lookup;
        let is_cold = |key: &RecordRowKey| {
            cache.get(key).is_none()
                && lookup.window_row(key).is_none()
                && lookup.may_be_on_disk(key)
        };
        let mut cold: Vec<_> = keys.iter().map(RecordRowKey::new).filter(is_cold).collect();
        if cold.is_empty() {
            return Ok(());
        }
        cold.sort_unstable_by(|one, other| (**one).cmp(other));
        cold.dedup_by(|one, other| **one == **other);
        let database = sources.state.disk()?;
        let read = |keys: &[RecordRowKey]| {
            let rows = database.multi_get(family::CURRENT, keys, &ReadOptions::default())?;
            let checked = keys.iter().zip(rows).map(|(key, row)| {
                row.map(|row| check_row(key, &row).map(|()| row.to_vec()))
                    .transpose()
            });
            checked.collect()
        };
        let rows = sources
            .lookups
            .records
            .run(&cold, sources.read_threads, read)?;
        self.records.extend(cold.into_iter().zip(rows));
        for (key, row) in &self.records {
            cache.put(key, row.as_deref());
        }
        Ok(())
    }

    fn add_times(
        &mut self,
        sources: &Sources<'_>,
        mut accounts: Vec<u64>,
        mut transfers: Vec<u64>,
    ) -> Result<(), Error> {
        let clock = sources.clock;
        // Later than the last of its kind cannot be taken: the common case of an import in order.
        accounts.retain(|&timestamp| timestamp <= clock.account_timestamp);
        transfers.retain(|&timestamp| {
            timestamp <= clock.transfer_timestamp || timestamp < sources.seal.time
        });
        tidy(&mut accounts);
        tidy(&mut transfers);
        self.transfer_times
            .extend(transfers.extract_if(.., |timestamp| *timestamp < sources.seal.time));
        let recent = |timestamp: &u64| {
            sources
                .recents
                .iter()
                .any(|recent| recent.has_account_at(*timestamp))
        };
        let (found, missing): (Vec<u64>, Vec<u64>) = accounts.into_iter().partition(recent);
        self.account_times.extend(found);
        if !missing.is_empty() {
            let found = sources.state.lookup.disk_account_times(
                sources.state.disk()?,
                &ReadOptions::default(),
                &missing,
            )?;
            self.account_times.extend(
                missing
                    .into_iter()
                    .zip(found)
                    .filter(|(_, found)| *found)
                    .map(|(at, _)| at),
            );
        }
        let (found, missing): (Vec<u64>, Vec<u64>) = transfers
            .into_iter()
            .partition(|&timestamp| window_transfer_at(sources, timestamp));
        self.transfer_times.extend(found);
        if !missing.is_empty() {
            let last = clock.sequence;
            let options = ReadOptions::default();
            let found = sources.state.lookup.disk_transfer_times(
                sources.state.disk()?,
                options,
                &missing,
                last,
            )?;
            self.transfer_times.extend(
                missing
                    .into_iter()
                    .zip(found)
                    .filter(|(_, found)| *found)
                    .map(|(at, _)| at),
            );
        }
        Ok(())
    }
}

/// In order, without repetitions: as lookups want their keys.
pub(super) fn tidy<T: Ord>(list: &mut Vec<T>) {
    list.sort_unstable();
    list.dedup();
}

fn window_transfer_at(sources: &Sources<'_>, timestamp: u64) -> bool {
    let newest_first = sources.recents.iter().rev();
    let place = newest_first
        .filter_map(|recent| Some((recent.number, recent.chunk_of_transfer_at(timestamp)?)))
        .next();
    let Some((number, chunk)) = place else {
        return false;
    };
    let window = sources
        .state
        .lookup
        .windows
        .iter()
        .find(|window| window.window().number == number);
    let chunk = window.and_then(|window| window.window().chunk(chunk));
    let at = |row: &[u8; 256]| u64_at(row, 120) == Some(timestamp);
    chunk.is_some_and(|chunk| chunk.transfers().any(|(_, _, row)| at(&row)))
}

fn seen(lead: Lead) -> Seen {
    match lead {
        Lead::Refused => Seen::Refused,
        Lead::Transfer(row) => Seen::Applied {
            transfer: row.transfer,
            sequence: row.sequence,
        },
    }
}
