//! A view that knows only what was announced.

use std::collections::BTreeSet;

use farthing_ledger::{
    Account, AccountId, Clock, EntryReader, Ledger, NamespaceTotals, Pending, Record, RecordKey,
    TransferId,
};
use farthing_rules::{Applied, Applier, DecodedEntry, Keys, MemoryState, Seen, View};

/// Panics at a read that the entry's keys must have announced, and have not.
struct Announced<'a> {
    state: &'a MemoryState,
    transfers: BTreeSet<TransferId>,
    pendings: BTreeSet<TransferId>,
    account_times: BTreeSet<u64>,
    transfer_times: BTreeSet<u64>,
    due: Option<(u64, usize)>,
}

impl<'a> Announced<'a> {
    fn new(state: &'a MemoryState, keys: Keys) -> Self {
        Self {
            state,
            transfers: keys.transfers.into_iter().collect(),
            pendings: keys.pendings.into_iter().collect(),
            account_times: keys.account_times.into_iter().collect(),
            transfer_times: keys.transfer_times.into_iter().collect(),
            due: keys.due.map(|due| (due.now, due.limit)),
        }
    }

    fn announced(&self, was: bool, what: &str) {
        assert!(was, "asked for {what} without announcing it");
    }
}

impl View for Announced<'_> {
    fn clock(&self) -> Clock {
        self.state.clock()
    }
    fn account(&self, id: AccountId) -> Option<Account> {
        self.state.account(id)
    }
    fn transfer(&self, id: TransferId) -> Option<Seen> {
        self.announced(self.transfers.contains(&id), "a transfer");
        self.state.transfer(id)
    }
    fn is_archived(&self, id: TransferId) -> bool {
        // A node answers `false` for an id that was not announced.
        let is_archived = self.state.is_archived(id);
        self.announced(
            !is_archived || self.transfers.contains(&id),
            "an archived transfer",
        );
        is_archived
    }
    fn pending(&self, id: TransferId) -> Option<Pending> {
        self.announced(self.pendings.contains(&id), "a pending transfer");
        self.state.pending(id)
    }
    fn ledger(&self, ledger: u32) -> Option<Ledger> {
        self.state.ledger(ledger)
    }
    fn record(&self, key: &RecordKey) -> Option<Record> {
        self.state.record(key)
    }
    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals> {
        self.state.namespace(namespace)
    }
    fn setting(&self, setting: u32) -> Option<u64> {
        self.state.setting(setting)
    }
    fn due(&self, now: u64, limit: usize) -> Vec<Pending> {
        self.announced(self.due == Some((now, limit)), "what is due");
        self.state.due(now, limit)
    }
    fn account_at(&self, timestamp: u64) -> bool {
        self.announced(
            self.account_times.contains(&timestamp),
            "an account's timestamp",
        );
        self.state.account_at(timestamp)
    }
    fn transfer_at(&self, timestamp: u64) -> bool {
        self.announced(
            self.transfer_times.contains(&timestamp),
            "a transfer's timestamp",
        );
        self.state.transfer_at(timestamp)
    }
}

/// Applies an entry as a node does: the reads of its keys, then `apply`, then the writes.
pub fn step(state: &mut MemoryState, applier: &mut Applier, bytes: &[u8]) -> Applied {
    let entry = EntryReader::new(bytes).expect("a valid entry");
    let decoded = DecodedEntry::new(&entry);
    let view = Announced::new(state, decoded.keys(&state.clock()));
    let applied = applier.apply(&view, decoded).expect("sound invariants");
    state.absorb(&applied.changes);
    applied
}
