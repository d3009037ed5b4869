//! Schedules of metered calls at two edges: holds in memory, crashes before their settlements, credit that expires or is revoked,
//! freezes, long partitions, and keys that also reach the ledger or the other edge.

mod edge;

use std::collections::BTreeMap;

use farthing_client::edge::reserve_account;
use farthing_edge::{Call, Cost, Found, Outcome, Selected, Spender, Terms};
use farthing_ledger::billing::wallet::Payee;
use farthing_ledger::billing::{
    Credit, EdgeTransaction, Grant, Hold, Intent, Leg, Route, Settle, Share, ShareSize, Shortfall,
    Transaction,
};
use farthing_ledger::edge::{has_reservation_mark, second_transaction_id};
use farthing_ledger::{
    AccountId, CreateTransferStatus as Status, PendingStatus, TransferFlags, TransferId,
};
use farthing_rules::invariants;
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};

use self::edge::Edge;
use crate::ledger::{Books, ELSEWHERE, LEDGER, SHOPS, SOURCE};

const S: u64 = 1_000_000_000;
const PAYERS: [u128; 2] = [11, 12];
const PROVIDER: u128 = SHOPS[2];
const TIMEOUT_S: u32 = 15;

/// A hold that a caller has been told of.
struct Running {
    edge: usize,
    call: Call,
}

/// A cost that an edge has accepted.
struct Billed {
    covered: u128,
    cost: u128,
}

#[derive(Default, Debug)]
struct Counts {
    billed: usize,
    after_crash: usize,
    on_ended_credit: usize,
    listed: usize,
    repeated: usize,
}

struct World {
    random: StdRng,
    time: u64,
    books: Books,
    edges: [Edge; 2],
    terms: Terms,
    keys: u128,
    running: Vec<Running>,
    /// By the id of the key. Each edge may have accepted it.
    billed: BTreeMap<TransferId, Vec<Billed>>,
    grants: Vec<(u128, u128)>,
    /// A reservation may have expired under accepted payments.
    has_lapsed: bool,
    counts: Counts,
}

fn route(payer: u128, payee: u128) -> Route {
    Route {
        payer: AccountId(payer),
        payee: AccountId(payee),
        ledger: LEDGER,
        code: 1,
        user_data: None,
    }
}

fn cost_id(key: TransferId) -> TransferId {
    TransferId(key.0 + 128)
}

impl World {
    fn new(seed: u64) -> Self {
        let (mut random, time) = (StdRng::seed_from_u64(seed), 1_700_000_000 * S);
        let names = ["berlin", "paris"];
        let payers = PAYERS.map(|payer| (payer, [0, 500, 5_000][random.random_range(0..3)]));
        let mut books = Books::new(time, &payers, &names.map(|it| reserve_account(it, LEDGER)));
        books.raise_level(5);
        let terms = Terms {
            amount_min: [0, 200][random.random_range(0..2)],
            valid_s: 10,
            grace_s: 40,
            prefix: ["", "users:"][random.random_range(0..2)].to_owned(),
            ..Terms::new(0, LEDGER, 1_000)
        };
        let mut world = Self {
            random,
            time,
            books,
            edges: names.map(Edge::new),
            terms,
            keys: 1 << 80,
            running: Vec::new(),
            billed: BTreeMap::new(),
            grants: Vec::new(),
            has_lapsed: false,
            counts: Counts::default(),
        };
        for payer in PAYERS {
            world.grant(payer);
            (0..2).for_each(|edge| world.allow(edge, payer));
        }
        world
    }

    fn new_key(&mut self) -> u128 {
        self.keys += 256;
        self.keys
    }

    fn allow(&mut self, edge: usize, payer: u128) {
        let edge = &mut self.edges[edge];
        if !self.terms.prefix.is_empty() {
            edge.prefix = Some(self.terms.clone());
            edge.engine.allow_prefix(self.terms.clone()).unwrap();
            return;
        }
        let terms = Terms {
            account: payer,
            ..self.terms.clone()
        };
        let found = Found {
            versions: self.books.versions(terms.id(edge.name)),
            is_limited: true,
        };
        if let Ok((id, _)) = edge.engine.allow(terms, found, &edge.now(self.time)) {
            edge.save(id);
        }
    }

    fn grant(&mut self, payer: u128) {
        let grant = Grant {
            amount: self.random.random_range(1..3_000),
            expiry: self.random.random_range(3..60) * S,
            is_relative: true,
            priority: self.random.random_range(0..3),
            payees: vec![Payee::Account(AccountId(self.payee()))],
            ..Grant::default()
        };
        let (id, grant) = (self.new_key(), Intent::Grant(Box::new(grant)));
        if self.books.transact(id, route(SOURCE, payer), grant) == 0 {
            self.grants.push((id, payer));
        }
    }

    fn payee(&mut self) -> u128 {
        SHOPS[usize::from(self.random.random_bool(0.15))]
    }

    fn step(&mut self) {
        let (edge, payer) = (
            self.random.random_range(0..2),
            PAYERS[self.random.random_range(0..2)],
        );
        match self.random.random_range(0..1_000) {
            0..400 => self.hold(edge, payer),
            400..750 => self.end_call(),
            750..880 => self.take_turns(edge),
            880..935 => {
                let passes = self.random.random_range(0..S);
                self.pass(passes);
            }
            935..945 => self.edges[edge].flush(),
            945..955 => self.edges[edge].crash(self.time, self.random.random()),
            955..960 => {
                self.edges[edge].cut_off_until = self.time + self.random.random_range(1..20) * S
            }
            960..968 => self.edges[edge]
                .deliver_again(&mut self.books, self.random.random::<u32>() as usize),
            968..976 => while self.books.pay(payer, ELSEWHERE, 50) == Status::Created {},
            976..982 => self.grant(payer),
            982..985 if !self.grants.is_empty() => {
                let (grant, payer) = self.grants.remove(0);
                let id = self.new_key();
                self.books
                    .transact(id, route(payer, SOURCE), Intent::Revoke(grant));
            }
            985..989 => drop(self.books.pay(SOURCE, payer, 1_000)),
            989..995 => {
                let account = [payer, PROVIDER][usize::from(self.random.random_bool(0.2))];
                self.books.set_frozen(account, self.random.random_bool(0.3));
            }
            995..997 => self.allow(edge, payer),
            997 => {
                for id in self.edges[edge]
                    .engine
                    .release(Selected::Account(AccountId(payer)))
                {
                    self.edges[edge].save(id);
                }
            }
            998 if self.random.random_bool(0.3) => {
                self.has_lapsed = true;
                self.pass(70 * S);
            }
            _ => {}
        }
    }

    fn pass(&mut self, ns: u64) {
        self.time += ns;
        self.books.advance(self.time);
        let mut holds = self.books.state.pendings().iter();
        self.has_lapsed |= holds
            .any(|it| it.status == PendingStatus::Expired && has_reservation_mark(&it.transfer));
        for edge in &mut self.edges {
            edge.engine.expire(&edge.now(self.time));
        }
    }

    fn hold(&mut self, at: usize, payer: u128) {
        let (mut key, mut route) = (self.new_key(), route(payer, self.payee()));
        // The customer repeats a request, and it reaches the other edge.
        if let Some(other) = self.running.last().filter(|it| it.edge != at)
            && self.edges[at].keys.insert(other.call.transfer.id)
            && self.random.random_bool(0.05)
        {
            (key, route) = (other.call.transfer.id.0, Route::of(&other.call.transfer));
            self.counts.repeated += 1;
        }
        let intent = Intent::Hold(Hold {
            amount: self.random.random_range(0..30),
            credit: Credit::Any,
            timeout_s: TIMEOUT_S,
            ..Hold::default()
        });
        let hold = EdgeTransaction {
            other_id: cost_id(TransferId(key)),
            transaction: Transaction {
                id: key,
                key: "call",
                legs: vec![Leg {
                    route,
                    intent: intent.clone(),
                }],
                ..Transaction::default()
            },
            ..EdgeTransaction::default()
        };
        let edge = &mut self.edges[at];
        let (mut call, now) = (Call::new(&hold, self.time).unwrap(), edge.now(self.time));
        edge.keys.insert(call.transfer.id);
        edge.engine.count_call(&call.transfer, "users:1", &now);
        let Ok(must_write) = edge.engine.hold(&mut call, &Spender::default(), &now) else {
            return;
        };
        if must_write {
            edge.flush();
        }
        self.running.push(Running { edge: at, call });
        // It also reaches an instance without an edge, where it is declined, is settled or stays open.
        if self.random.random_bool(0.02)
            && self.books.transact(key, route, intent) == 0
            && self.random.random()
        {
            let settle = Settle {
                hold: TransferId(key),
                cost: 0,
                shortfall: Shortfall::Collect,
                ..Settle::default()
            };
            self.books
                .transact(cost_id(TransferId(key)).0, route, Intent::Settle(settle));
            self.billed
                .entry(TransferId(key))
                .or_default()
                .push(Billed {
                    covered: 0,
                    cost: 0,
                });
        }
    }

    fn end_call(&mut self) {
        if self.running.is_empty() {
            return;
        }
        let Running { edge, call } = self
            .running
            .swap_remove(self.random.random_range(0..self.running.len()));
        let (edge, id) = (&mut self.edges[edge], call.transfer.id);
        let now = edge.now(self.time);
        if edge.handed_over.contains(&id) || self.random.random_bool(0.03) {
            return;
        }
        if self.random.random_bool(0.05) {
            let void = farthing_edge::Void {
                id: farthing_ledger::TransferId(id.0 ^ 1 << 100),
                fingerprint: 1,
            };
            edge.engine.void_call(&call, void);
            return edge.ended(id);
        }
        let is_lost = edge.engine.call(id).is_none();
        let cost = Cost {
            amount: self.random.random_range(0..=call.transfer.amount * 5 / 4),
            shares: Vec::from_iter(self.random.random_bool(0.5).then_some(Share {
                recipient: AccountId(PROVIDER),
                size: ShareSize::Percent(70_000_000),
            })),
            ..Cost::default()
        };
        let (amount, is_in_time) = (
            cost.amount,
            self.time < call.held_at + u64::from(TIMEOUT_S) * S,
        );
        let Some(settled) = edge.engine.settle_call(&call, cost, &now) else {
            assert!(
                !is_in_time || self.has_lapsed || call.transfer.amount == 0,
                "its allowance ended under {call:?}"
            );
            return;
        };
        let covered = settled.accepted.transfer.amount;
        assert!(
            covered >= amount.min(call.transfer.amount) || !is_in_time || self.has_lapsed,
            "only {covered} of {amount} is covered: {call:?}"
        );
        edge.keep(settled);
        self.billed.entry(id).or_default().push(Billed {
            covered,
            cost: amount,
        });
        self.counts.billed += 1;
        self.counts.after_crash += usize::from(is_lost);
    }

    fn take_turns(&mut self, at: usize) {
        let edge = &mut self.edges[at];
        for outcome in edge.take_turns(&mut self.books, self.time, &mut self.random) {
            assert!(
                !matches!(outcome, Outcome::Refused(_, Status::ExceedsCredits)) || self.has_lapsed,
                "a reservation did not cover what was accepted"
            );
        }
    }

    fn run_for(&mut self, seconds: usize) {
        for _ in 0..seconds {
            (0..2).for_each(|edge| self.take_turns(edge));
            self.pass(S);
        }
    }

    /// Accepted equals booked plus listed, no key pays twice, and no wallet has spent more than it had.
    fn check(&mut self) {
        let listed = Vec::from_iter(self.edges.iter_mut().flat_map(Edge::listed));
        let rows = self.books.state.transfers().iter().map(|row| row.transfer);
        let paid = rows.filter(|it| {
            let is_posted = !it
                .flags
                .intersects(TransferFlags::PENDING.with(TransferFlags::VOID_PENDING_TRANSFER));
            is_posted
                && PAYERS.contains(&it.debit_account_id.0)
                && SHOPS.contains(&it.credit_account_id.0)
        });
        let mut paid = BTreeMap::from_iter(paid.map(|transfer| (transfer.id, transfer)));
        for (key, billed) in &self.billed {
            let ids = [*key, second_transaction_id(*key), cost_id(*key)];
            match Vec::from_iter(ids.iter().filter_map(|id| paid.remove(id)))[..] {
                [] => assert!(listed.contains(key), "{key} is neither booked nor listed"),
                [transfer] => {
                    let fits = |it: &Billed| (it.covered..=it.cost).contains(&transfer.amount);
                    assert!(billed.iter().any(fits), "nobody accepted {transfer:?}");
                }
                _ => panic!("{key} was paid twice"),
            }
        }
        assert!(paid.is_empty(), "nobody accepted {paid:?}");
        self.counts.listed += listed.len();
        invariants::check_all(&self.books.state).unwrap();
        for payer in PAYERS {
            let account = self
                .books
                .state
                .accounts()
                .iter()
                .find(|it| it.id.0 == payer)
                .unwrap();
            assert!(account.debits_posted <= account.credits_posted);
        }
    }

    fn heal(&mut self) {
        for edge in &mut self.edges {
            edge.cut_off_until = 0;
            for id in edge.engine.release(Selected::All) {
                edge.save(id);
            }
        }
        self.run_for(150);
        assert!(
            self.edges
                .iter()
                .all(|edge| edge.engine.unsettled_count() == 0)
        );
        self.check();
        for account in [PAYERS[0], PAYERS[1], PROVIDER] {
            self.books.set_frozen(account, false);
            self.books.pay(SOURCE, account, 100_000);
        }
        for _ in 0..60 {
            self.pass(30 * S);
            (0..2).for_each(|edge| self.take_turns(edge));
        }
        let listed = self.counts.listed;
        self.check();
        assert!(
            self.counts.listed - listed <= self.counts.repeated + 20,
            "only conflicts stay listed"
        );
        let mut holds = self.books.state.pendings().iter();
        assert!(!holds.any(|it| it.status == PendingStatus::Pending && has_reservation_mark(&it.transfer)));
        self.counts.on_ended_credit = self.books.spent_ended_credit();
    }
}

#[test]
fn every_accepted_call_is_booked_once_or_listed() {
    let (seeds, mut all) = (crate::seeds(150), Counts::default());
    for seed in seeds.clone() {
        let ran = std::panic::catch_unwind(|| {
            let mut world = World::new(seed);
            (0..1_200).for_each(|_| world.step());
            world.heal();
            world.counts
        });
        let Ok(counts) = ran else {
            panic!("schedule {seed} failed: FARTHING_SCHEDULE={seed} repeats it");
        };
        all.billed += counts.billed;
        all.after_crash += counts.after_crash;
        all.on_ended_credit += counts.on_ended_credit;
        all.listed += counts.listed;
        all.repeated += counts.repeated;
    }
    println!("{all:?}");
    let rare = [
        all.after_crash,
        all.on_ended_credit,
        all.listed,
        all.repeated,
    ];
    assert!(seeds.count() < 150 || (all.billed > 10_000 && rare.iter().all(|count| *count > 30)));
}
