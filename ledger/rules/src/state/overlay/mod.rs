//! What an entry has changed so far, laid over the state before it. Commands read and write only here.
//!
//! Accounts, transfers and pending transfers are lists in the order of their first touch with indexes from id to place
//! (`money.rs`); everything else lives in ordered maps (`records.rs`, `rows.rs`). A chain that fails is undone from a
//! journal (`journal.rs`).

mod journal;
mod money;
mod overdraft;
mod records;
mod rows;
mod warm;

use std::collections::{BTreeMap, BTreeSet};

use farthing_ledger::id_index::IdIndex;
use farthing_ledger::{
    AccountChange, AccountId, Changes, Clock, Event, Ledger, LedgerChange, NamespaceChange,
    NamespaceTotals, PendingChange, SettingChange, TransferId, TransferRow,
};

use super::{Broken, Seen, View};
use journal::{Mark, Undo};
pub(in crate::state) use warm::WARM_TRANSFERS;

/// Where ids are found in the overlay's lists. Kept from entry to entry for its memory.
#[derive(Clone)]
pub(in crate::state) struct Places {
    accounts: IdIndex,
    transfers: IdIndex,
    refused: IdIndex,
    pendings: IdIndex,
}

impl Places {
    pub(in crate::state) fn new() -> Self {
        let index = || IdIndex::with_capacity(0, 0);
        Self {
            accounts: index(),
            transfers: index(),
            refused: index(),
            pendings: index(),
        }
    }

    /// The seed is the entry's time in ns: the same on every node, and unknown when clients choose their ids.
    fn reset(&mut self, transfers: usize, seed: u64) {
        self.transfers.reset(transfers, seed);
        // How many of the others there are is seen only on the way: likely as many as last time.
        for index in [&mut self.accounts, &mut self.refused, &mut self.pendings] {
            index.reset(index.len(), seed);
        }
    }
}

/// Before and after the entry.
type Pair<T> = (Option<T>, Option<T>);

pub(in crate::state) struct Overlay<'a, V> {
    view: &'a V,
    places: &'a mut Places,
    pub(in crate::state) clock: Clock,
    /// A slot whose account has id zero is a creation that was rolled back.
    accounts: Vec<AccountChange>,
    account_times: Vec<u64>,
    transfers: Vec<TransferRow>,
    refused: Vec<TransferId>,
    /// No transfer id of the entry so far is higher.
    highest_id: TransferId,
    /// A slot whose transfer has id zero is a creation that was rolled back.
    pendings: Vec<PendingChange>,
    ledgers: BTreeMap<u32, Pair<Ledger>>,
    records: records::Records,
    namespaces: BTreeMap<u32, Pair<NamespaceTotals>>,
    settings: BTreeMap<u32, Pair<u64>>,
    seal: std::cell::OnceCell<farthing_ledger::archive::Seal>,
    events: Vec<Event>,
    journal: Vec<Undo>,
    chain: Option<Mark>,
    /// Slots of the wallets whose funds may have changed since alerts were last evaluated.
    touched: Vec<usize>,
    /// Slots of the wallets that need a row of posted credit when the current transfer, chain or command ends.
    pub(in crate::state) irregular: Vec<usize>,
    /// The accounts and spenders whose limits may have reached a threshold since then.
    pub(in crate::state) over_thresholds: Vec<(AccountId, String)>,
    /// The last sequence before that transfer, chain or command.
    pub(in crate::state) finished_sequence: u64,
    /// The accounts that the current request must not take below zero.
    pub(in crate::state) funded_only: BTreeSet<AccountId>,
}

impl<'a, V: View> Overlay<'a, V> {
    pub(in crate::state) fn new(
        view: &'a V,
        places: &'a mut Places,
        transfers: usize,
        seed: u64,
    ) -> Self {
        places.reset(transfers, seed);
        Self {
            view,
            places,
            clock: view.clock(),
            // An entry rarely touches more accounts than this; if it does, the list grows.
            accounts: Vec::with_capacity(transfers.saturating_mul(2).min(16_384)),
            account_times: Vec::new(),
            seal: Default::default(),
            transfers: Vec::with_capacity(transfers),
            refused: Vec::new(),
            highest_id: TransferId::ZERO,
            pendings: Vec::new(),
            ledgers: BTreeMap::new(),
            records: records::Records::default(),
            namespaces: BTreeMap::new(),
            settings: BTreeMap::new(),
            events: Vec::new(),
            journal: Vec::new(),
            chain: None,
            touched: Vec::new(),
            irregular: Vec::new(),
            over_thresholds: Vec::new(),
            finished_sequence: view.clock().sequence,
            funded_only: BTreeSet::new(),
        }
    }

    /// Everything that differs from the view now.
    pub(in crate::state) fn finish(self) -> Changes {
        let mut accounts = self.accounts;
        accounts.retain(|change| {
            change.before != Some(change.after) && change.after.id != AccountId::ZERO
        });
        let mut pendings = self.pendings;
        pendings.retain(|change| {
            change.before != Some(change.after) && change.after.transfer.id != TransferId::ZERO
        });
        Changes {
            clock_after: self.clock,
            accounts,
            transfers: self.transfers,
            refused: self.refused,
            pendings,
            ledgers: changed(self.ledgers)
                .map(|(_, before, after)| LedgerChange { before, after })
                .collect(),
            records: self.records.changes(),
            namespaces: changed(self.namespaces)
                .map(|(namespace, before, after)| NamespaceChange {
                    namespace,
                    before,
                    after,
                })
                .collect(),
            settings: changed(self.settings)
                .map(|(setting, before, after)| SettingChange {
                    setting,
                    before,
                    after,
                })
                .collect(),
            events: self.events,
        }
    }
}

/// The pairs that differ, in order of their keys.
fn changed<K, T: PartialEq>(
    pairs: BTreeMap<K, Pair<T>>,
) -> impl Iterator<Item = (K, Option<T>, T)> {
    pairs
        .into_iter()
        .filter(|(_, (before, after))| before != after)
        .filter_map(|(key, (before, after))| {
            let after = after?;
            Some((key, before, after))
        })
}

/// The next number of a counter.
#[inline]
pub(in crate::state) fn next(counter: u64) -> Result<u64, Broken> {
    counter.checked_add(1).ok_or(Broken::CounterExhausted)
}

/// An entry has at most 16 MiB, so its lists are far shorter than 2^32.
#[inline]
#[allow(clippy::cast_possible_truncation)]
fn slot_number(slot: usize) -> u32 {
    slot as u32
}
