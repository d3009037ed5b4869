//! The answers to one round: what it names, looked up in batches, the windows first.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet};

use farthing_ledger::{
    AccountId, Due, Keys, Ledger, NamespaceTotals, Pending, Record, RecordKey, Seen, TransferId,
};
use rocksdb::ReadOptions;

use super::announced::Announced;
use super::{Sources, due};
use crate::storage::accounts::AccountCache;
use crate::storage::error::Error;
use crate::storage::lookup::{Found, Lead};
use crate::storage::reader::{Change, Reader};
use crate::storage::rows::{current, family, u64_at};
use crate::storage::window::KnownRow;

/// The answers of all rounds. `None` is a row that was announced and does not exist.
#[derive(Default)]
pub(super) struct Gathered {
    pub(super) absent_accounts: HashSet<AccountId>,
    pub(super) transfers: HashMap<TransferId, Seen>,
    /// Ids that the seal covers. They look refused and have no pending row, whether or not this node has pruned them.
    pub(super) archived: HashSet<TransferId>,
    pub(super) pendings: HashMap<TransferId, Option<Pending>>,
    pub(super) ledgers: HashMap<u32, Option<Ledger>>,
    pub(super) records: HashMap<RecordKey, Option<Record>>,
    pub(super) namespaces: HashMap<u32, Option<NamespaceTotals>>,
    pub(super) settings: HashMap<u32, Option<u64>>,
    pub(super) account_times: HashSet<u64>,
    pub(super) transfer_times: HashSet<u64>,
    pub(super) announced_transfers: Announced<TransferId>,
    pub(super) announced_account_times: Announced<u64>,
    pub(super) announced_transfer_times: Announced<u64>,
    pub(super) due: Option<(Due, Vec<Pending>)>,
}

impl Gathered {
    /// Looks up what `keys` name.
    pub(super) fn add(
        &mut self,
        sources: &mut Sources<'_>,
        cache: &mut AccountCache,
        keys: Keys,
    ) -> Result<(), Error> {
        self.add_accounts(sources, cache, &keys.accounts)?;
        self.add_transfers(sources, &keys.transfers)?;
        self.add_pendings(sources, &keys.pendings)?;
        self.add_small(sources, &keys)?;
        self.announced_transfers.extend(&keys.transfers);
        self.announced_account_times.extend(&keys.account_times);
        self.announced_transfer_times.extend(&keys.transfer_times);
        self.add_times(sources, keys.account_times, keys.transfer_times)?;
        if let Some(due) = keys.due {
            self.due = Some((due, due::pendings(sources, due)?));
        }
        Ok(())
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
        let (lookup, database) = (sources.lookup, sources.database);
        let read = |ids: &[u128]| lookup.accounts(database, &ReadOptions::default(), ids);
        let found = sources
            .lookups
            .accounts
            .run(&missing, sources.read_threads, read)?;
        for (id, account) in missing.into_iter().zip(found) {
            match account {
                Some(account) => cache.put(&account, KnownRow::default()),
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

    fn add_pendings(&mut self, sources: &Sources<'_>, ids: &[TransferId]) -> Result<(), Error> {
        let mut ids: Vec<u128> = ids.iter().map(|id| id.0).collect();
        tidy(&mut ids);
        let found = sources
            .lookup
            .pendings(sources.database, &ReadOptions::default(), &ids)?;
        for (id, hold) in ids.into_iter().map(TransferId).zip(found) {
            self.pendings
                .insert(id, hold.filter(|_| !self.archived.contains(&id)));
        }
        Ok(())
    }

    fn add_small(&mut self, sources: &mut Sources<'_>, keys: &Keys) -> Result<(), Error> {
        gather(
            sources,
            "ledger",
            &keys.ledgers,
            number(current::TAG_LEDGER),
            current::read_ledger,
            &mut self.ledgers,
        )?;
        gather(
            sources,
            "record",
            &keys.records,
            current::record_key,
            Record::from_bytes,
            &mut self.records,
        )?;
        let namespace = number(current::TAG_NAMESPACE);
        gather(
            sources,
            "namespace",
            &keys.namespaces,
            namespace,
            current::read_namespace,
            &mut self.namespaces,
        )?;
        let setting = number(current::TAG_SETTING);
        gather(
            sources,
            "setting",
            &keys.settings,
            setting,
            current::read_setting,
            &mut self.settings,
        )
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
            let found = sources.lookup.disk_account_times(
                sources.database,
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
            let found =
                sources
                    .lookup
                    .disk_transfer_times(sources.database, options, &missing, last)?;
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

fn number(tag: u8) -> impl Fn(&u32) -> Vec<u8> {
    move |&number| current::number_key(tag, number).to_vec()
}

/// Reads the rows of a kind with few of them.
fn gather<K: Clone + Eq + std::hash::Hash, V: Send>(
    sources: &mut Sources<'_>,
    what: &'static str,
    keys: &[K],
    encode: impl Fn(&K) -> Vec<u8>,
    decode: impl Fn(&[u8]) -> Option<V> + Sync,
    into: &mut HashMap<K, Option<V>>,
) -> Result<(), Error> {
    if keys.is_empty() {
        return Ok(());
    }
    let (lookup, database) = (sources.lookup, sources.database);
    let decode = |row: &[u8]| decode(row).ok_or_else(|| Error::damaged(what, "malformed row"));
    into.reserve(keys.len());
    let mut missing = vec![];
    for key in keys {
        let Entry::Vacant(place) = into.entry(key.clone()) else {
            continue;
        };
        let bytes = encode(key);
        let row = lookup.window_row(&bytes).map(decode).transpose()?;
        if row.is_none() && lookup.may_be_on_disk(&bytes) {
            missing.push((bytes, key.clone()));
        }
        place.insert(row);
    }
    if missing.is_empty() {
        return Ok(());
    }
    missing.sort_unstable_by(|one, two| one.0.cmp(&two.0));
    let (encoded, on_disk): (Vec<_>, Vec<_>) = missing.into_iter().unzip();
    let read = |keys: &[Vec<u8>]| {
        let rows = database.multi_get(family::CURRENT, keys, &ReadOptions::default())?;
        let rows = rows.into_iter();
        rows.map(|row| row.map(|row| decode(&row)).transpose())
            .collect()
    };
    let rows = sources
        .lookups
        .records
        .run(&encoded, sources.read_threads, read)?;
    into.extend(on_disk.into_iter().zip(rows));
    Ok(())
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
