//! Everything an entry will ask for, gathered before it is applied: up to four rounds of batched lookups, then no I/O.
//!
//! `gather` looks up what the rounds name; `ids` searches for duplicates; `due` reads the expiry queue. Here is what the entry sees of it.

mod accounts;
mod due;
mod gather;
mod ids;

use std::cell::Cell;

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
use gather::Gathered;

/// The view of one entry: the state after the entry before it, as far as the entry can ask.
pub struct Prefetched<'a> {
    clock: Clock,
    accounts: &'a AccountCache,
    gathered: Gathered,
    unannounced: Cell<bool>,
}

/// Where the answers come from.
pub(crate) struct Sources<'a> {
    pub(crate) lookup: &'a Lookup,
    pub(crate) database: &'a Database,
    pub(crate) recents: &'a [Recent],
    pub(crate) clock: Clock,
    /// A lower bound of the places in the expiry queue; set to the first one when the queue is read.
    pub(crate) queue_floor: &'a mut Place,
    pub(crate) read_threads: usize,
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
    let has_second = ends_holds || gathered.records.contains_key(&Row::Overdrafts.key());
    // A later round only looks at what the earlier ones brought; most entries have none.
    let mut round = |accounts: &mut AccountCache, keys: &mut dyn FnMut(&Prefetched<'_>) -> Keys| {
        let view = Prefetched {
            clock,
            accounts,
            gathered: std::mem::take(&mut gathered),
            unannounced: Cell::new(false),
        };
        let keys = keys(&view);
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
        unannounced: Cell::new(false),
    })
}

impl Prefetched<'_> {
    /// An error if something was asked for that no round had announced: the answer may have been wrong.
    ///
    /// # Errors
    /// [`Error::Broken`]: the rounds and `apply` disagree, and the node must stop before it pushes the changes.
    pub fn check(&self) -> Result<(), Error> {
        match self.unannounced.get() {
            false => Ok(()),
            true => Err(Error::Broken(
                "apply read a row that was not prefetched".into(),
            )),
        }
    }
}

impl View for Prefetched<'_> {
    fn clock(&self) -> Clock {
        self.clock
    }

    #[inline]
    fn account(&self, id: AccountId) -> Option<Account> {
        let account = self.accounts.get(id);
        if account.is_none() && !self.gathered.absent_accounts.contains(&id) {
            self.unannounced.set(true);
        }
        account
    }

    fn warm_accounts(&self, ids: &[AccountId]) {
        self.accounts.warm(ids);
    }

    #[inline]
    fn transfer(&self, id: TransferId) -> Option<Seen> {
        if self.gathered.transfers.is_empty() {
            return None;
        }
        self.gathered.transfers.get(&id).copied()
    }

    fn pending(&self, id: TransferId) -> Option<Pending> {
        self.gathered.pendings.get(&id).copied()
    }

    fn ledger(&self, ledger: u32) -> Option<Ledger> {
        self.gathered.ledgers.get(&ledger).copied()
    }

    fn record(&self, key: &RecordKey) -> Option<Record> {
        self.gathered.records.get(key).cloned()
    }

    fn namespace(&self, namespace: u32) -> Option<NamespaceTotals> {
        self.gathered.namespaces.get(&namespace).copied()
    }

    fn setting(&self, setting: u32) -> Option<u64> {
        self.gathered.settings.get(&setting).copied()
    }

    fn due(&self, now: u64, limit: usize) -> Vec<Pending> {
        match &self.gathered.due {
            Some((due, pendings)) if due.now == now && due.limit == limit => pendings.clone(),
            _ => {
                self.unannounced.set(true);
                vec![]
            }
        }
    }

    fn account_at(&self, timestamp: u64) -> bool {
        self.gathered.account_times.contains(&timestamp)
    }

    fn transfer_at(&self, timestamp: u64) -> bool {
        self.gathered.transfer_times.contains(&timestamp)
    }
}
