//! Everything an entry will ask for, gathered before it is applied: up to four rounds of batched lookups, then no I/O.
//!
//! `gather` looks up what the rounds name; `ids` searches for duplicates; `due` reads the expiry queue. Here is what the entry sees of it.

mod announced;
mod due;
mod gather;
mod ids;
mod parallel;

use std::cell::Cell;

use farthing_ledger::archive::Seal;
use farthing_ledger::billing::Row;
use farthing_ledger::{
    Account, AccountId, Clock, EntryReader, Keys, Ledger, NamespaceTotals, Pending, Record,
    RecordKey, Seen, TransferId, View, WalletReads, round_one, round_two,
};

use super::accounts::AccountCache;
use super::database::Database;
use super::error::Error;
use super::lookup::Lookup;
use super::recent::{Place, Recent};
use super::shared::Shared;
use gather::Gathered;

/// The view of one entry: the state after the entry before it, as far as the entry can ask.
pub struct Prefetched<'a> {
    clock: Clock,
    accounts: &'a AccountCache,
    gathered: Gathered,
    /// The kind of a row that was read without being announced.
    unannounced: Cell<Option<&'static str>>,
}

/// Where the answers come from.
pub(crate) struct Sources<'a> {
    pub(crate) shared: &'a Shared,
    pub(crate) seal: Seal,
    pub(crate) lookup: &'a Lookup,
    pub(crate) database: &'a Database,
    pub(crate) recents: &'a [Recent],
    pub(crate) clock: Clock,
    /// A lower bound of the places in the expiry queue; set to the first one when the queue is read.
    pub(crate) queue_floor: &'a mut Place,
    pub(crate) read_threads: usize,
    pub(crate) lookups: &'a mut Lookups,
}

/// The lookups whose cost grows with the state.
#[derive(Default)]
pub(crate) struct Lookups {
    accounts: parallel::Reads,
    ids: parallel::Reads,
    records: parallel::Reads,
}

/// Runs every round.
pub(crate) fn prefetch<'a>(
    mut sources: Sources<'_>,
    accounts: &'a mut AccountCache,
    entry: &EntryReader<'_>,
) -> Result<Prefetched<'a>, Error> {
    accounts.begin_entry();
    let clock = sources.clock;
    let mut gathered = Gathered::default();
    let keys = round_one(entry, &clock);
    let ends_holds = !keys.pendings.is_empty() || keys.due.is_some();
    let names_wallets = WalletReads::are_needed(&keys);
    gathered.add(&mut sources, accounts, keys)?;
    let has_second =
        ends_holds || matches!(gathered.records.get(&Row::Overdrafts.key()), Some(Some(_)));
    // A later round only looks at what the earlier ones brought; most entries have none.
    let mut round = |accounts: &mut AccountCache, keys: &mut dyn FnMut(&Prefetched<'_>) -> Keys| {
        let view = Prefetched {
            clock,
            accounts,
            gathered: std::mem::take(&mut gathered),
            unannounced: Cell::new(None),
        };
        let keys = keys(&view);
        view.check()?;
        gathered = view.gathered;
        match keys.is_empty() {
            true => Ok(()),
            false => gathered.add(&mut sources, accounts, keys),
        }
    };
    if has_second {
        round(accounts, &mut |view| round_two(entry, view))?;
    }
    if names_wallets || accounts.entry_has_wallet() {
        let mut reads = WalletReads::default();
        round(accounts, &mut |view| {
            reads = WalletReads::new(entry, view);
            reads.wallets(view)
        })?;
        round(accounts, &mut |view| {
            std::mem::take(&mut reads).spenders(view)
        })?;
    }
    if let Some((key, _)) = gathered
        .records
        .iter()
        .filter_map(|(key, record)| Some((key, record.as_ref()?)))
        .find(|(key, record)| !Row::is_readable(key, &record.value))
    {
        return Err(Error::damaged(
            "billing row",
            format!("cannot decode {key:?}"),
        ));
    }
    Ok(Prefetched {
        clock,
        accounts,
        gathered,
        unannounced: Cell::new(None),
    })
}

impl Prefetched<'_> {
    /// An error if something was asked for that no round had announced: the answer may have been wrong.
    ///
    /// # Errors
    /// [`Error::Broken`]: the rounds and `apply` disagree, and the node must stop before it pushes the changes.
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

    fn row<T: Clone>(&self, kind: &'static str, gathered: Option<&Option<T>>) -> Option<T> {
        self.guard(kind, gathered.is_some());
        gathered?.clone()
    }
}

impl View for Prefetched<'_> {
    fn clock(&self) -> Clock {
        self.clock
    }

    #[inline]
    fn account(&self, id: AccountId) -> Option<Account> {
        let account = self.accounts.get(id);
        self.guard(
            "account",
            account.is_some() || self.gathered.absent_accounts.contains(&id),
        );
        account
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
        self.row("pending", self.gathered.pendings.get(&id))
    }

    fn ledger(&self, ledger: u32) -> Option<Ledger> {
        self.row("ledger", self.gathered.ledgers.get(&ledger))
    }

    fn record(&self, key: &RecordKey) -> Option<Record> {
        self.row("record", self.gathered.records.get(key))
    }

    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals> {
        self.row("namespace", self.gathered.namespaces.get(&namespace))
    }

    fn setting(&self, setting: u32) -> Option<u64> {
        self.row("setting", self.gathered.settings.get(&setting))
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
