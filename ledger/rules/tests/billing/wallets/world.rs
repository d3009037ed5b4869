//! A ledger for scenarios. Each ends by checking the invariants, and that merging its requests into few entries changes nothing.

use farthing_ledger::billing::wallet::{Decline, Draw, Notice, Wallet};
use farthing_ledger::{Request, RequestResults, SETTING_FEATURE_LEVEL, Setting};
use farthing_models::billing::Batch;
use farthing_rules::{Applier, MemoryState, invariants};

use super::*;
use crate::properties::entry;
use crate::support::step;

pub(super) struct World {
    pub(super) state: MemoryState,
    pub(super) principal: &'static str,
    /// ns. Proposed for the next entry.
    pub(super) time: u64,
    pub(super) last_id: u128,
    applier: Applier,
    log: Vec<(u64, Vec<u8>, RequestResults)>,
}

impl World {
    /// Starts on 1 January 1970, with this much cash in [`WALLET`].
    pub(super) fn new(cash: u128) -> Self {
        Self::at_level(4, cash)
    }

    pub(super) fn at_level(level: u64, cash: u128) -> Self {
        let mut world = Self {
            state: MemoryState::new(),
            principal: "client/shop",
            time: 1,
            last_id: 0,
            applier: Applier::new(),
            log: Vec::new(),
        };
        let level = Setting {
            setting: SETTING_FEATURE_LEVEL,
            value: level,
            reserved: 0,
        };
        assert_eq!(world.submit(world.request().settings(&[level])), [0]);
        world.all(Order::accounts());
        world.ok(Order::book(&[payment(BANK, WALLET, cash)]));
        world.time = NS_PER_S;
        world
    }

    pub(super) fn id(&mut self) -> u128 {
        self.last_id += 64;
        self.last_id
    }

    /// Opens an account without a limit.
    pub(super) fn open(&mut self, code: u16) -> u128 {
        let account = farthing_ledger::Account {
            id: AccountId(self.id()),
            ledger: LEDGER,
            code,
            ..Default::default()
        };
        assert_eq!(self.submit(self.request().accounts(&[account])), [0]);
        account.id.0
    }

    pub(super) fn request(&self) -> RequestBuilder {
        RequestBuilder::new(self.principal.as_bytes())
    }

    /// Returns the status of every item.
    pub(super) fn submit(&mut self, request: RequestBuilder) -> Vec<u32> {
        let request = request.finish().unwrap();
        let bytes = entry(self.time, std::slice::from_ref(&request));
        let results = step(&mut self.state, &mut self.applier, &bytes)
            .results
            .remove(0);
        let statuses = results
            .sections
            .iter()
            .flatten()
            .map(|result| result.status)
            .collect();
        self.log.push((self.time, request, results));
        statuses
    }

    /// Sends orders that have their ids, in one request.
    pub(super) fn batch(&mut self, orders: impl IntoIterator<Item = Order>) -> Vec<u32> {
        self.submit(Batch::from_iter(orders).add_to(self.request()))
    }

    /// Sends it under a new key, and checks that a repeat changes nothing.
    pub(super) fn send(&mut self, order: Order) -> u32 {
        let order = order.keyed(self.id());
        let status = self.batch([order.clone()])[0];
        let before = self.state.clone();
        self.batch([order]);
        assert_same(&before, &self.state);
        status
    }

    /// Returns the last transfer, once the order has succeeded.
    #[track_caller]
    pub(super) fn ok(&mut self, order: Order) -> Transfer {
        assert_eq!(self.send(order), 0);
        self.last()
    }

    #[track_caller]
    pub(super) fn all(&mut self, orders: impl IntoIterator<Item = Order>) {
        for order in orders {
            self.ok(order);
        }
    }

    pub(super) fn last(&self) -> Transfer {
        self.state
            .transfers()
            .last()
            .map(|row| row.transfer)
            .unwrap_or_default()
    }

    /// Sends plain transfers as one chain, and returns the status that decided it.
    pub(super) fn plain(&mut self, transfers: &[Transfer]) -> u32 {
        self.chain(self.request(), transfers)
    }

    pub(super) fn chain(&mut self, request: RequestBuilder, transfers: &[Transfer]) -> u32 {
        let mut chain = transfers.to_vec();
        for (number, transfer) in (1..).zip(&mut chain) {
            transfer.id = TransferId(self.id());
            if number < transfers.len() {
                transfer.flags = transfer.flags.with(TransferFlags::LINKED);
            }
        }
        self.submit(request.transfers(&chain))
            .into_iter()
            .max()
            .unwrap()
    }

    /// Lets time pass and holds expire. It sweeps nothing.
    pub(super) fn wait(&mut self, seconds: u64) {
        self.time = self.state.clock().timestamp.max(self.time) + seconds * NS_PER_S;
        self.submit(self.request().pulse());
    }

    /// Returns how much the due sweeps moved.
    pub(super) fn sweep(&mut self) -> u128 {
        let before = self.state.transfers().len();
        for order in Order::sweeps(&self.state) {
            self.send(order);
        }
        self.state.transfers()[before..]
            .iter()
            .map(|row| row.transfer.amount)
            .sum()
    }

    pub(super) fn row(&self, row: Row<'_>) -> Vec<u8> {
        self.state.record(&row.key()).unwrap_or_default().value
    }

    pub(super) fn wallet(&self) -> Wallet {
        Wallet::from_bytes(&self.row(Row::Wallet(AccountId(WALLET)))).unwrap_or_default()
    }

    pub(super) fn draw(&self) -> Draw {
        Draw::from_bytes(&self.row(Row::Draw(self.last().id))).unwrap_or_default()
    }

    pub(super) fn decline(&self) -> Decline {
        Decline::split(&self.row(Row::Declined(self.last_id)))
            .unwrap()
            .1
    }

    pub(super) fn notices(&self) -> impl Iterator<Item = Notice> {
        self.state
            .events()
            .iter()
            .filter_map(Notice::of)
            .map(|(_, notice)| notice)
    }

    /// Without what is held.
    pub(super) fn balance(&self, id: u128) -> i128 {
        let account = self.state.account(AccountId(id)).unwrap();
        account.credits_posted as i128 - (account.debits_posted + account.debits_pending) as i128
    }

    pub(super) fn cash_and_credit(&self) -> (i128, u128) {
        let wallet = self.wallet();
        (
            self.balance(WALLET) - wallet.restricted() as i128,
            wallet.credit(self.state.clock().timestamp),
        )
    }

    /// The counter of the wallet's shortest limit.
    pub(super) fn spent(&self) -> u128 {
        self.wallet().limits[0]
            .at(self.state.clock().timestamp)
            .spent
    }
}

fn assert_same(one: &MemoryState, other: &MemoryState) {
    assert_eq!(one.accounts(), other.accounts());
    assert_eq!(one.transfers(), other.transfers());
    assert_eq!(one.events(), other.events());
    assert!(one.records().eq(other.records()));
}

impl Drop for World {
    fn drop(&mut self) {
        if std::thread::panicking() {
            return;
        }
        invariants::check_all(&self.state).unwrap();
        let has_pulse = |request: &[u8]| Request::new(request).unwrap().pulse_count() > 0;
        let mut merged = MemoryState::new();
        for group in self
            .log
            .chunk_by(|one, next| one.0 == next.0 && !has_pulse(&next.1))
        {
            let (requests, results): (Vec<_>, Vec<_>) = group
                .iter()
                .cloned()
                .map(|(_, request, results)| (request, results))
                .unzip();
            let stored: std::collections::BTreeMap<_, _> = merged
                .records()
                .map(|(key, row)| (*key, row.clone()))
                .collect();
            let applied = step(
                &mut merged,
                &mut self.applier,
                &entry(group[0].0, &requests),
            );
            assert_eq!(applied.results, results);
            // Storage relies on this for its digest, and a row that is written without being read would break it.
            for change in applied.changes.records {
                assert_eq!(change.before.as_ref(), stored.get(&change.key));
            }
        }
        assert_same(&self.state, &merged);
    }
}
