//! A view that knows only what was announced.

use std::collections::BTreeSet;

use farthing_ledger::{
    Account, AccountId, Applied, Applier, Clock, EntryReader, Keys, Ledger, MemoryState,
    NamespaceTotals, Pending, Record, RecordKey, Seen, TransferId, View, WalletReads, round_one,
    round_two,
};

/// Answers only what the rounds have announced and panics at anything else.
struct Announced<'a> {
    state: &'a MemoryState,
    accounts: BTreeSet<AccountId>,
    transfers: BTreeSet<TransferId>,
    pendings: BTreeSet<TransferId>,
    ledgers: BTreeSet<u32>,
    records: BTreeSet<RecordKey>,
    namespaces: BTreeSet<u32>,
    settings: BTreeSet<u32>,
    account_times: BTreeSet<u64>,
    transfer_times: BTreeSet<u64>,
    due: Option<(u64, usize)>,
}

impl<'a> Announced<'a> {
    fn new(state: &'a MemoryState, rounds: &[&Keys]) -> Self {
        let mut view = Self {
            state,
            accounts: BTreeSet::new(),
            transfers: BTreeSet::new(),
            pendings: BTreeSet::new(),
            ledgers: BTreeSet::new(),
            records: BTreeSet::new(),
            namespaces: BTreeSet::new(),
            settings: BTreeSet::new(),
            account_times: BTreeSet::new(),
            transfer_times: BTreeSet::new(),
            due: None,
        };
        for keys in rounds {
            view.accounts.extend(&keys.accounts);
            view.transfers.extend(&keys.transfers);
            view.pendings.extend(&keys.pendings);
            view.ledgers.extend(&keys.ledgers);
            view.records.extend(&keys.records);
            view.namespaces.extend(&keys.namespaces);
            view.settings.extend(&keys.settings);
            view.account_times.extend(&keys.account_times);
            view.transfer_times.extend(&keys.transfer_times);
            view.due = view.due.or(keys.due.map(|due| (due.now, due.limit)));
        }
        view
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
        self.announced(self.accounts.contains(&id), "an account");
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
        self.announced(self.ledgers.contains(&ledger), "a ledger");
        self.state.ledger(ledger)
    }
    fn record(&self, key: &RecordKey) -> Option<Record> {
        assert!(
            self.records.contains(key),
            "asked for {key:?} without announcing it"
        );
        self.state.record(key)
    }
    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals> {
        self.announced(self.namespaces.contains(&namespace), "a namespace");
        self.state.namespace(namespace)
    }
    fn setting(&self, setting: u32) -> Option<u64> {
        self.announced(self.settings.contains(&setting), "a setting");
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

/// Applies an entry as a node does: the rounds of reads, then `apply` on what they brought, then the writes.
pub fn step(state: &mut MemoryState, applier: &mut Applier, bytes: &[u8]) -> Applied {
    let entry = EntryReader::new(bytes).expect("a valid entry");
    let one = round_one(&entry, &state.clock());
    let two = round_two(&entry, &Announced::new(state, &[&one]));
    let (mut three, mut four) = Default::default();
    let has_wallet = |id: &AccountId| {
        state
            .account(*id)
            .is_some_and(|account| account.has_wallet())
    };
    if WalletReads::are_needed(&one) || one.accounts.iter().chain(&two.accounts).any(has_wallet) {
        let view = Announced::new(state, &[&one, &two]);
        let wallets = WalletReads::new(&entry, &view);
        three = wallets.wallets(&view);
        four = wallets.spenders(&Announced::new(state, &[&three]));
    }
    let applied = applier
        .apply(&Announced::new(state, &[&one, &two, &three, &four]), &entry)
        .expect("sound invariants");
    state.absorb(&applied.changes);
    applied
}
