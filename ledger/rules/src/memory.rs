//! A whole state in memory: the reference the disk is compared with, and the state of tests and simulations.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

use farthing_ledger::archive::{Holds, Seal};
use farthing_ledger::id_index::IdIndex;
use farthing_ledger::{
    Account, AccountId, Changes, Clock, Event, Ledger, NamespaceTotals, Pending, Record, RecordKey,
    TransferId, TransferRow,
};

use crate::state::{Seen, View};

/// A state that keeps everything, in order of its creation. Holds up to 2^32 - 2 of each.
#[derive(Clone)]
pub struct MemoryState {
    clock: Clock,
    accounts: Vec<Account>,
    account_places: IdIndex,
    transfers: Vec<TransferRow>,
    transfer_places: IdIndex,
    refused: Vec<TransferId>,
    refused_places: IdIndex,
    pendings: Vec<Pending>,
    pending_places: IdIndex,
    due: BTreeSet<(u64, u64, TransferId)>,
    ledgers: BTreeMap<u32, Ledger>,
    records: BTreeMap<RecordKey, Record>,
    namespaces: BTreeMap<u32, NamespaceTotals>,
    settings: BTreeMap<u32, u64>,
    events: Vec<Event>,
}

impl Default for MemoryState {
    fn default() -> Self {
        Self::new()
    }
}

impl MemoryState {
    /// The state before the first entry.
    pub fn new() -> Self {
        let places = || IdIndex::with_capacity(1024, 0);
        Self {
            clock: Clock::default(),
            accounts: Vec::new(),
            account_places: places(),
            transfers: Vec::new(),
            transfer_places: places(),
            refused: Vec::new(),
            refused_places: places(),
            pendings: Vec::new(),
            pending_places: places(),
            due: BTreeSet::new(),
            ledgers: BTreeMap::new(),
            records: BTreeMap::new(),
            namespaces: BTreeMap::new(),
            settings: BTreeMap::new(),
            events: Vec::new(),
        }
    }

    /// Takes over what an entry changed.
    pub fn absorb(&mut self, changes: &Changes) {
        for change in &changes.accounts {
            put(
                &mut self.accounts,
                &mut self.account_places,
                |account| account.id.0,
                change.after,
            );
        }
        for row in &changes.transfers {
            put(
                &mut self.transfers,
                &mut self.transfer_places,
                |row| row.transfer.id.0,
                *row,
            );
        }
        for &id in &changes.refused {
            put(
                &mut self.refused,
                &mut self.refused_places,
                |refused| refused.0,
                id,
            );
        }
        for change in &changes.pendings {
            let id = change.after.transfer.id;
            if let Some((expires_at, timestamp)) =
                change.before.and_then(|pending| pending.due_at())
            {
                self.due.remove(&(expires_at, timestamp, id));
            }
            if let Some((expires_at, timestamp)) = change.after.due_at() {
                self.due.insert((expires_at, timestamp, id));
            }
            put(
                &mut self.pendings,
                &mut self.pending_places,
                |pending| pending.transfer.id.0,
                change.after,
            );
        }
        self.ledgers.extend(
            changes
                .ledgers
                .iter()
                .map(|change| (change.after.ledger, change.after)),
        );
        self.records.extend(
            changes
                .records
                .iter()
                .map(|change| (change.key, change.after.clone())),
        );
        self.namespaces.extend(
            changes
                .namespaces
                .iter()
                .map(|change| (change.namespace, change.after)),
        );
        self.settings.extend(
            changes
                .settings
                .iter()
                .map(|change| (change.setting, change.after)),
        );
        self.events.extend_from_slice(&changes.events);
        self.clock = changes.clock_after;
    }

    /// Accounts, in order of creation.
    pub fn accounts(&self) -> &[Account] {
        &self.accounts
    }

    /// Transfers, by sequence.
    pub fn transfers(&self) -> &[TransferRow] {
        &self.transfers
    }

    /// Used-up ids, in order of their refusal.
    pub fn refused(&self) -> &[TransferId] {
        &self.refused
    }

    /// Pending transfers whatever their status, in order of creation.
    pub fn pendings(&self) -> &[Pending] {
        &self.pendings
    }

    /// Ledgers, by number.
    pub fn ledgers(&self) -> impl Iterator<Item = &Ledger> {
        self.ledgers.values()
    }

    /// Records, by key.
    pub fn records(&self) -> impl Iterator<Item = (&RecordKey, &Record)> {
        self.records.iter()
    }

    pub(crate) fn first_record(
        &self,
        keys: std::ops::RangeInclusive<RecordKey>,
    ) -> Option<&Record> {
        self.records.range(keys).next().map(|(_, record)| record)
    }

    /// Events that are not transfers, by sequence.
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    fn seal(&self) -> Seal {
        let Ok(seal) = Seal::read(|setting| Ok::<_, Infallible>(self.setting(setting)));
        seal
    }

    /// When the next pending transfer expires, ns.
    pub fn next_expiry(&self) -> Option<u64> {
        self.due.first().map(|&(expires_at, _, _)| expires_at)
    }
}

fn put<T>(rows: &mut Vec<T>, places: &mut IdIndex, id: impl Fn(&T) -> u128, row: T) {
    match places.get(id(&row), |place| id(&rows[place as usize]) == id(&row)) {
        Some(place) => rows[place as usize] = row,
        None => {
            places.add(id(&row), u32::try_from(rows.len()).unwrap_or(u32::MAX));
            rows.push(row);
        }
    }
}

impl Holds for MemoryState {
    fn find_hold(&self, id: TransferId) -> Result<Option<Pending>, Infallible> {
        Ok(self.pending(id))
    }

    fn is_resolved_after(&self, hold: TransferId, sequence: u64) -> Result<bool, Infallible> {
        let mut later = self
            .transfers
            .iter()
            .rev()
            .take_while(|row| row.sequence > sequence);
        Ok(later.any(|row| row.transfer.pending_id == hold))
    }
}

impl View for MemoryState {
    fn clock(&self) -> Clock {
        self.clock
    }

    fn account(&self, id: AccountId) -> Option<Account> {
        self.account_places
            .get(id.0, |place| self.accounts[place as usize].id == id)
            .map(|place| self.accounts[place as usize])
    }

    fn transfer(&self, id: TransferId) -> Option<Seen> {
        let is_transfer = |place| self.transfers[place as usize].transfer.id == id;
        if let Some(place) = self.transfer_places.get(id.0, is_transfer) {
            let row = &self.transfers[place as usize];
            return Some(Seen::Applied {
                transfer: row.transfer,
                sequence: row.sequence,
            });
        }
        let is_refused = |place| self.refused[place as usize] == id;
        self.refused_places
            .get(id.0, is_refused)
            .map(|_| Seen::Refused)
    }

    fn is_archived(&self, id: TransferId) -> bool {
        let seal = self.seal();
        let is_transfer = |place| self.transfers[place as usize].transfer.id == id;
        seal.sequence != 0
            && self
                .transfer_places
                .get(id.0, is_transfer)
                .is_some_and(|place| seal.covers(&self.transfers[place as usize], self) == Ok(true))
    }

    fn pending(&self, id: TransferId) -> Option<Pending> {
        self.pending_places
            .get(id.0, |place| {
                self.pendings[place as usize].transfer.id == id
            })
            .map(|place| self.pendings[place as usize])
    }

    fn ledger(&self, ledger: u32) -> Option<Ledger> {
        self.ledgers.get(&ledger).copied()
    }

    fn record(&self, key: &RecordKey) -> Option<Record> {
        self.records.get(key).cloned()
    }

    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals> {
        self.namespaces.get(&namespace).copied()
    }

    fn setting(&self, setting: u32) -> Option<u64> {
        self.settings.get(&setting).copied()
    }

    fn due(&self, now: u64, limit: usize) -> Vec<Pending> {
        let due = self
            .due
            .iter()
            .take_while(|(expires_at, _, _)| *expires_at <= now)
            .take(limit);
        due.filter_map(|&(_, _, id)| self.pending(id)).collect()
    }

    fn account_at(&self, timestamp: u64) -> bool {
        self.accounts
            .binary_search_by_key(&timestamp, |account| account.timestamp)
            .is_ok()
    }

    fn transfer_at(&self, timestamp: u64) -> bool {
        timestamp < self.seal().time
            || self
                .transfers
                .binary_search_by_key(&timestamp, |row| row.transfer.timestamp)
                .is_ok()
    }
}
