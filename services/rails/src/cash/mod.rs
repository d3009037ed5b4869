//! A bank account's cash book, from which the proof of cash follows.
//!
//! Every entry of the bank and every transfer of its ledger accounts is added to exactly one `Item`. An item is open while its two
//! sides differ. So the bank's balance is ours plus the open items, whatever order things arrive in and whatever we believed.
//!
//! Each change is one chain that begins with the book's head, so of racing workers and operators one wins and the others read again.

pub(crate) mod accounts;
mod arrivals;
pub mod balances;
pub mod bank_accounts;
mod batches;
mod confirmed;
pub mod deposits;
pub(crate) mod duplicates;
mod entries;
mod item;
mod matching;
mod offset;
pub mod proof;
mod recognise;
pub mod reference;
mod review;
mod scan;
pub mod suspense;
mod unidentified;
mod wallets;

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::{AccountId, CreateTransferStatus, Transfer, TransferId};
use serde::{Deserialize, Serialize};

pub(crate) use self::arrivals::has_arrived;
pub(crate) use self::confirmed::Blocked;
pub(crate) use self::item::{
    Day, Flow, Item, Kind, RETURNS, Returned, STATED, TRANSIT_DAYS, day_of,
};
pub(crate) use self::scan::signed;
use crate::adapter::Now;
use crate::cash::accounts::Sharing;
use crate::files::records::{Chain, Key, Stored, derived_id, load, load_all, update};
use crate::files::store::FileStore;
use crate::files::{Error, Settings};
use crate::order::Currency;
use crate::workflow::books::rail_account;
use crate::workflow::store::Store;
use crate::workflow::units_per_minor;

/// The code of bank charges and of resolved exceptions.
const ADJUSTMENT_CODE: u16 = farthing_ledger::custody::ADJUSTMENT_CODE;
/// A chain is committed at this many writes. One more step, such as the debit of a full file, must still fit a request.
const WRITES_MAX: usize = 2_000;

/// The statements so far.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Statements {
    pub(crate) format: String,
    pub(crate) first_day: Day,
    pub(crate) opening: i128,
    /// The opening balance plus all their entries.
    pub(crate) running: i128,
    /// The date of the latest; 0 before the first.
    pub(crate) day: Day,
    /// The closing balances of that day's pages, which may arrive in any order.
    pub(crate) closings: Vec<i128>,
    /// An operator has accepted a gap before this day.
    pub(crate) accepted_until: Day,
}

impl Statements {
    pub(crate) fn closing(&self) -> Option<i128> {
        self.closings
            .iter()
            .find(|closing| **closing == self.running)
            .or(self.closings.last())
            .copied()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Head {
    pub(crate) currency: Currency,
    pub(crate) since: Day,
    pub(crate) statement_days: Day,
    pub(crate) statements: Statements,
    cursors: Vec<scan::Cursor>,
    /// The length of the list of open items.
    slots: u32,
    #[serde(default)]
    overdraft: u64,
    #[serde(default)]
    pub(crate) blocked: Blocked,
    /// The number of moves so far.
    #[serde(default)]
    pub(crate) moves: u64,
    /// The highest serial of a credit that a move took only by its amount. Wrong guesses can form a chain, but not to a later move.
    #[serde(default)]
    guessed: u64,
}

impl Head {
    pub(crate) async fn load(
        store: &dyn Store,
        name: &str,
    ) -> Result<Option<Self>, farthing_client::Error> {
        Ok(load(store, head_key(name)).await?.map(|head| head.value))
    }

    /// For a book that nobody updates any more, whose account may still have an HTTP rail.
    pub(crate) async fn unblock(store: &dyn Store, name: &str) -> Result<(), Error> {
        update(store, head_key(name), |head: &mut Option<Self>| {
            if let Some(head) = head {
                head.blocked = Blocked::default();
            }
        })
        .await?;
        Ok(())
    }
}

pub(crate) struct Cash<'a> {
    pub(crate) store: &'a dyn FileStore,
    /// The bank account's name.
    pub(crate) rail: &'a str,
    /// That name, and those of its other rails.
    pub(crate) names: Vec<String>,
    pub(crate) now: Now,
    pub(crate) head: Head,
    /// The open items, and closed ones that were fetched.
    pub(crate) items: BTreeMap<u128, Item>,
    /// Other writes for the next commit.
    pub(crate) chain: Chain,
    /// The items whose transfers the ledger has rejected, with each status.
    pub(crate) rejections: BTreeMap<u128, Vec<CreateTransferStatus>>,
    /// Ledger units in a minor unit, for each ledger in the rail's currency.
    pub(crate) units: BTreeMap<u32, u64>,
    stored: Stored<Head>,
    /// The changed items, as they are stored.
    changed: BTreeMap<u128, Item>,
    vacant: BTreeSet<u32>,
}

fn head_key(rail: &str) -> Key {
    Key::hashed(&["cash", rail])
}

impl<'a> Cash<'a> {
    pub(crate) async fn register(
        store: &dyn FileStore,
        rail: &str,
        currency: Currency,
        settings: &Settings,
        now: Now,
    ) -> Result<(), Error> {
        let (statement_days, overdraft) = (settings.statement_days, settings.overdraft);
        let new = Head {
            currency,
            since: day_of(now),
            statement_days,
            statements: Statements::default(),
            cursors: Vec::new(),
            slots: 0,
            overdraft,
            blocked: Blocked::default(),
            moves: 0,
            guessed: 0,
        };
        let head = update(store, head_key(rail), |head: &mut Option<Head>| {
            let head = head.get_or_insert_with(|| new.clone());
            (head.statement_days, head.overdraft) = (statement_days, overdraft);
        });
        match head.await? {
            Some(head) if head.currency != currency => Err(Error::Settings(format!(
                "this rail has books in {}: use another name",
                head.currency
            ))),
            _ => Ok(()),
        }
    }

    /// Reads the open items as of one moment. Follow it with [`Cash::scan`].
    pub(crate) async fn load(
        store: &'a dyn FileStore,
        rail: &'a str,
        now: Now,
    ) -> Result<Self, Error> {
        let sharing = Sharing::load(store).await?;
        if sharing.account_of(rail) != rail {
            return Err(Error::Settings(format!(
                "rail {rail} has joined bank account {}: restart this worker with the new rails file",
                sharing.account_of(rail)
            )));
        }
        let ledgers = store.ledgers().await?;
        let stored = load::<Head>(store, head_key(rail)).await?;
        let stored = stored.ok_or_else(|| {
            Error::NotFound(format!("no worker has served a file rail named {rail}"))
        })?;
        let currency = stored.value.currency;
        let ours = ledgers
            .iter()
            .filter(|ledger| ledger.currency() == Some(currency.as_str()));
        let mut cash = Self {
            store,
            rail,
            names: sharing.names(rail),
            now,
            head: stored.value.clone(),
            items: BTreeMap::new(),
            chain: Chain::default(),
            rejections: BTreeMap::new(),
            units: ours
                .filter_map(|ledger| {
                    Some((ledger.ledger, units_per_minor(currency, ledger.scale)?))
                })
                .collect(),
            stored,
            changed: BTreeMap::new(),
            vacant: BTreeSet::new(),
        };
        let keys: Vec<_> = (0..cash.head.slots)
            .map(|slot| cash.key("open", slot))
            .collect();
        let mut ids = Vec::new();
        for (slot, found) in (0..).zip(load_all::<u128>(store, &keys).await?) {
            match found.map_or(0, |found| found.value) {
                0 => cash.vacant.extend([slot]),
                id => ids.push(id),
            }
        }
        cash.fetch(ids).await?;
        cash.check_unchanged().await?;
        cash.opening();
        cash.accrual();
        Ok(cash)
    }

    /// The book with the latest transfers, for a reader that writes nothing.
    pub(crate) async fn snapshot(
        store: &'a dyn FileStore,
        name: &'a str,
        now: Now,
    ) -> Result<Self, Error> {
        let mut cash = Self::load(store, name, now).await?;
        cash.scan(false).await?;
        cash.check_unchanged().await?;
        cash.offset(false);
        Ok(cash)
    }

    pub(crate) async fn check_unchanged(&self) -> Result<(), Error> {
        let head = load::<Head>(self.store, head_key(self.rail)).await?;
        head.filter(|head| head.version == self.stored.version)
            .map(drop)
            .ok_or(Error::Conflict)
    }

    pub(crate) fn key(&self, kind: &str, name: impl ToString) -> Key {
        Key::hashed(&[kind, self.rail, &name.to_string()])
    }

    pub(crate) fn id(&self, kind: &str, name: impl ToString) -> u128 {
        derived_id(&[kind, self.rail, &name.to_string()])
    }

    /// Loads those of the items that exist. An item that is not open must be fetched before it is changed.
    pub(crate) async fn fetch(&mut self, mut ids: Vec<u128>) -> Result<(), Error> {
        ids.retain(|id| !self.items.contains_key(id));
        let keys: Vec<_> = ids.iter().map(|id| self.key("item", id)).collect();
        let found = ids
            .into_iter()
            .zip(load_all::<Item>(self.store, &keys).await?);
        self.items
            .extend(found.filter_map(|(id, item)| Some((id, item?.value))));
        Ok(())
    }

    /// The item, to be changed. A new one gets this kind.
    pub(crate) fn item(&mut self, id: u128, kind: Kind) -> &mut Item {
        self.changed
            .entry(id)
            .or_insert_with(|| self.items.get(&id).cloned().unwrap_or_default());
        self.items.entry(id).or_insert_with(|| Item {
            kind,
            serial: if matches!(kind, Kind::Entry | Kind::Move) {
                self.head.moves
            } else {
                0
            },
            ..Item::default()
        })
    }

    /// An existing item, to be changed.
    pub(crate) fn edit(&mut self, id: u128) -> &mut Item {
        self.item(id, Kind::default())
    }

    pub(crate) fn opening(&mut self) -> &mut Item {
        self.item(self.id("opening", ""), Kind::Opening)
    }

    pub(crate) fn accrual(&mut self) -> &mut Item {
        self.item(self.id("accrual", ""), Kind::Accrual)
    }

    pub(crate) fn open_items(&self) -> impl Iterator<Item = (u128, &Item)> {
        let open = self
            .items
            .iter()
            .filter(|(_, item)| item.is_open(self.head.statements.day));
        open.map(|(id, item)| (*id, item))
    }

    /// The ids of the open items that meet a condition.
    pub(crate) fn select(&self, wanted: impl Fn(&Item) -> bool) -> Vec<u128> {
        self.open_items()
            .filter(|(_, item)| wanted(item))
            .map(|(id, _)| id)
            .collect()
    }

    /// Adds what the bank reports to an existing item.
    pub(crate) fn report(&mut self, id: u128, view: &str, flow: Flow, day: Day) {
        let item = self.edit(id);
        *item.views.entry(view.to_owned()).or_default() += flow;
        item.bank_day = item.bank_day.max(day);
        item.is_due |= item.kind == Kind::Order;
        if view == STATED {
            // It was not in the opening balance after all.
            let early = item.before.min(flow);
            item.before = item.before.beyond(early);
            self.opening().before += Flow::of(early.net());
        }
    }

    /// Turns the gap between the statements into an item. Returns false if there is none.
    pub(crate) fn accept_gap(&mut self) -> bool {
        let statements = &mut self.head.statements;
        let (gap, day) = (
            statements
                .closing()
                .map_or(0, |closing| closing - statements.running),
            statements.day,
        );
        if gap != 0 {
            (statements.running, statements.accepted_until) = (statements.running + gap, day);
            let id = self.store.new_id();
            self.item(id, Kind::Gap);
            self.report(id, STATED, Flow::of(gap), day);
        }
        gap != 0
    }

    /// A transfer that books an amount for an item, between the rail's account and another. The next scan adds it to the item.
    pub(crate) fn transfer(
        &self,
        item: u128,
        amount: i128,
        other: AccountId,
        ledger: u32,
    ) -> Result<Transfer, Error> {
        let unit = self.units.get(&ledger);
        let unit = unit.ok_or_else(|| {
            Error::Refused(format!(
                "ledger {ledger} does not hold {}",
                self.head.currency
            ))
        })?;
        let ours = rail_account(self.rail, ledger);
        let (debit_account_id, credit_account_id) = if amount > 0 {
            (ours, other)
        } else {
            (other, ours)
        };
        Ok(Transfer {
            id: TransferId(self.store.new_id()),
            debit_account_id,
            credit_account_id,
            amount: amount.unsigned_abs().saturating_mul((*unit).into()),
            user_data_128: item,
            ledger,
            code: ADJUSTMENT_CODE,
            ..Transfer::default()
        })
    }

    pub(crate) fn is_full(&self) -> bool {
        2 * self.changed.len() + self.chain.len() > WRITES_MAX
    }

    /// Writes the changes. After an error, the book must be loaded again.
    pub(crate) async fn commit(&mut self) -> Result<(), Error> {
        let mut chain = std::mem::take(&mut self.chain);
        for (id, stored) in std::mem::take(&mut self.changed) {
            let mut item = self.items.remove(&id).unwrap_or_default();
            match (item.is_open(self.head.statements.day), item.slot) {
                (true, None) => {
                    let slot = self.vacant.pop_first().unwrap_or(self.head.slots);
                    self.head.slots = self.head.slots.max(slot + 1);
                    (item.slot, item.since) = (Some(slot), self.now);
                    chain.set(self.key("open", slot), &id);
                }
                (false, Some(slot)) => {
                    item.slot = None;
                    self.vacant.insert(slot);
                    chain.set(self.key("open", slot), &0);
                }
                _ => {}
            }
            if item != stored {
                chain.set(self.key("item", id), &item);
            }
            if item.slot.is_some() {
                self.items.insert(id, item);
            }
        }
        while self.head.slots > 0 && self.vacant.remove(&(self.head.slots - 1)) {
            self.head.slots -= 1;
        }
        if chain.len() == 0 && self.head == self.stored.value {
            return Ok(());
        }
        self.stored.value.clone_from(&self.head);
        chain.put_first(&self.stored);
        self.stored.version += 1;
        let subjects: Vec<_> = chain
            .transfers
            .iter()
            .map(|transfer| transfer.user_data_128)
            .collect();
        match chain.book(self.store).await? {
            Ok(true) => Ok(()),
            Ok(false) => Err(Error::Conflict),
            Err((at, status)) => {
                self.rejections
                    .entry(subjects[at])
                    .or_default()
                    .push(status);
                Err(Error::Refused(format!(
                    "the ledger rejected the transfer: {status}"
                )))
            }
        }
    }
}
