//! Edges, what they promised, and everything that goes wrong between them and the ledger.

mod unpaid;

use std::collections::{BTreeMap, BTreeSet};

use farthing_client::edge::{is_keyed_id, reserve_account, second_id};
use farthing_edge::{
    Accepted, AllowanceId, Answer, Astray, Attempt, Engine, Found, Items, Moment, Now, Outcome,
    Selected, Settings, Terms,
};
use farthing_ledger::edge::{Directive, KEYED_MARK};
use farthing_ledger::{AccountId, CreateTransferStatus, Transfer, TransferId};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};

use super::ledger::{Books, ELSEWHERE, LEDGER, SHOPS};

const S: u64 = 1_000_000_000;
const PAYERS: [u128; 2] = [11, 12];
const BEGIN: u64 = 1_700_000_000 * S;

/// What is on an edge's disk.
#[derive(Default, Clone)]
struct Disk {
    allowances: BTreeMap<AllowanceId, Vec<u8>>,
    payments: BTreeMap<u64, (Accepted, bool)>,
    unpaid: BTreeMap<u64, Vec<u8>>,
}

struct Edge {
    name: &'static str,
    engine: Engine,
    disk: Disk,
    /// Accepted, and not on disk yet: nobody was told.
    unwritten: Vec<Accepted>,
    /// Everybody was told yes. By `user_data_128`, as below: payers make ids, and may use one at two edges.
    promised: BTreeMap<u128, Accepted>,
    /// Did not go the usual way.
    apart: BTreeMap<u128, CreateTransferStatus>,
    /// Turns that were sent: what the network may deliver again.
    sent: Vec<(Items, Option<TransferId>, Vec<Directive>)>,
    /// How far its clocks are off, and how fast they run, in millionths.
    boot: u64,
    booted: u64,
    unix_off: i64,
    drift: i64,
    /// True time until which it cannot reach the ledger.
    cut_off_until: u64,
}

pub(crate) struct World {
    random: StdRng,
    /// True time, ns.
    time: u64,
    books: Books,
    edges: Vec<Edge>,
    terms: Terms,
    ids: u128,
    /// Somebody has taken reserved funds away by hand.
    is_robbed: bool,
    /// Retries that were sent.
    attempts: Vec<Attempt>,
    cancelled: BTreeSet<u128>,
    /// Listed payments at the end, without and with funds in suspense.
    pub(crate) listed: [usize; 2],
    pub(crate) accepted: usize,
    pub(crate) lapsed: usize,
    pub(crate) crashes: usize,
}

/// What tells a payment from all others, wherever it is.
fn mark(accepted: &Accepted) -> u128 {
    accepted.transfer.user_data_128
}

impl Edge {
    fn new(name: &'static str, random: &mut StdRng, time: u64) -> Self {
        Self {
            name,
            engine: Engine::new(Settings::new(name), None),
            disk: Disk::default(),
            unwritten: Vec::new(),
            promised: BTreeMap::new(),
            apart: BTreeMap::new(),
            sent: Vec::new(),
            boot: random.random(),
            booted: time - random.random_range(0..100 * S),
            unix_off: random.random_range(-100_000..100_000) * S as i64,
            drift: random.random_range(-1_000..1_000),
            cut_off_until: 0,
        }
    }

    fn now(&self, time: u64) -> Now {
        let running = time - self.booted;
        let drifted = running as i64 + running as i64 / 1_000_000 * self.drift;
        Now {
            moment: Moment {
                boot: self.boot,
                ns: drifted as u64,
            },
            unix_ns: (time as i64 + self.unix_off) as u64,
        }
    }

    /// The disk has everything: whoever asked is told.
    fn sync(&mut self) {
        for accepted in self.unwritten.drain(..) {
            self.disk
                .payments
                .insert(accepted.sequence, (accepted, false));
            self.promised.insert(mark(&accepted), accepted);
        }
    }

    fn save(&mut self, id: AllowanceId) {
        self.save_list();
        match self.engine.saved(id) {
            Some(saved) => self.disk.allowances.insert(id, saved),
            None => {
                self.engine.forget(id);
                self.disk.allowances.remove(&id)
            }
        };
    }

    /// The process dies and comes back with what is on disk.
    fn crash(&mut self, time: u64) {
        self.unwritten.clear();
        self.engine = Engine::new(Settings::new(self.name), None);
        for (sequence, row) in &self.disk.unpaid {
            assert!(self.engine.restore_unpaid(*sequence, row));
        }
        let now = self.now(time);
        for saved in self.disk.allowances.values() {
            self.engine.restore_allowance(saved, &now).unwrap();
        }
        for (accepted, is_apart) in self.disk.payments.values() {
            self.engine.restore_payment(accepted, *is_apart);
        }
    }
}

impl World {
    pub(crate) fn new(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let time = BEGIN;
        let reserves = ["berlin", "paris"].map(|name| reserve_account(name, LEDGER));
        let payers = PAYERS.map(|payer| (payer, random.random_range(0..3_000)));
        let mut books = Books::new(time, &payers, &reserves);
        // The others reach feature level 5 at some point, or never.
        if seed % 2 == 1 {
            books.raise_level(if seed % 4 == 1 { 4 } else { 5 });
        }
        // The third is a copy of the first under the same name, with a disk of its own.
        let edges = ["berlin", "paris", "berlin"].map(|name| Edge::new(name, &mut random, time));
        let amount_max = random.random_range(1..2_000);
        let terms = Terms {
            amount_max,
            amount_min: amount_max * random.random_range(0..3) / 4,
            valid_s: 10,
            grace_s: 40,
            net: random.random_bool(0.3),
            offline_max: [0, 50][random.random_range(0..2)],
            ..Terms::new(0, LEDGER, 1)
        };
        Self {
            random,
            time,
            books,
            edges: edges.into(),
            terms,
            ids: 1 << 90,
            is_robbed: false,
            attempts: Vec::new(),
            cancelled: BTreeSet::new(),
            listed: [0; 2],
            accepted: 0,
            lapsed: 0,
            crashes: 0,
        }
    }

    /// What happens, for whoever repeats one schedule.
    #[allow(clippy::print_stdout)]
    fn tell(&self, what: std::fmt::Arguments<'_>) {
        if std::env::var_os("FARTHING_SCHEDULE").is_some() {
            println!("{:>8} ms  {what}", (self.time - BEGIN) / 1_000_000);
        }
    }

    fn new_id(&mut self) -> u128 {
        self.ids += u128::from(self.random.random_range(1..u32::MAX));
        self.ids
    }

    fn terms(&self, payer: u128) -> Terms {
        Terms {
            account: payer,
            ..self.terms.clone()
        }
    }

    pub(crate) fn step(&mut self) {
        let edge = self.random.random_range(0..self.edges.len());
        let payer = PAYERS[self.random.random_range(0..PAYERS.len())];
        self.trouble(edge);
        match self.random.random_range(0..100) {
            0..45 => self.pay(edge, payer),
            45..70 => self.take_turns(edge),
            70..78 => {
                let passes = self.random.random_range(0..4 * S);
                self.pass(passes);
            }
            78..82 => self.edges[edge].sync(),
            82..86 => self.allow(edge, payer),
            86..89 => {
                self.crashes += 1;
                self.tell(format_args!("edge {edge} dies"));
                if self.random.random() {
                    // The machine itself: nobody knows how long it was off.
                    self.edges[edge].boot = self.random.random();
                    self.edges[edge].booted = self.time;
                }
                let time = self.time;
                self.edges[edge].crash(time);
            }
            89..92 => {
                // Shorter than the grace, longer than it, or for good.
                let lasts = [5, 30, 120][self.random.random_range(0..3)] * S;
                self.edges[edge].cut_off_until = self.time + lasts;
            }
            92..95 => self.deliver_again(edge),
            95..97 => {
                // The payer pays elsewhere.
                let amount = self.random.random_range(0..300);
                self.books.pay(payer, ELSEWHERE, amount);
            }
            // Under an id that the edge has.
            97..98 => self.go_to_the_ledger(edge),
            98..99 => {
                self.edges[edge]
                    .engine
                    .release(Selected::Account(AccountId(payer)));
            }
            _ => {
                let id = self.terms(payer).id(self.edges[edge].name);
                let reservation = self.books.live(id).next();
                if let Some((reservation, _)) = reservation.filter(|_| self.random.random_bool(0.1))
                {
                    self.books.void(reservation);
                    self.is_robbed = true;
                }
            }
        }
    }

    /// A payer takes what an edge has accepted to the ledger as well, or something else under the same ids, so that the payee gets
    /// nothing.
    fn go_to_the_ledger(&mut self, edge: usize) {
        let promised = self.edges[edge].promised.values().next_back();
        let Some(transfer) = promised.map(|accepted| accepted.transfer) else {
            return;
        };
        if self.random.random() {
            self.books.create(transfer);
            return;
        }
        for id in [transfer.id, second_id(transfer.id)] {
            self.books.create(Transfer {
                id,
                credit_account_id: AccountId(ELSEWHERE),
                amount: 0,
                user_data_128: 0,
                ..transfer
            });
        }
    }

    /// Time passes; the cluster's clock differs from it, by less than a quarter of the grace.
    fn pass(&mut self, ns: u64) {
        self.time += ns;
        let off = self.random.random_range(0..8 * S);
        self.books.advance(self.time - 4 * S + off);
        for edge in &self.edges {
            for id in PAYERS.map(|payer| self.terms(payer).id(edge.name)) {
                let reserved = self.reserved(id, edge);
                // With `net` nobody sees in the ledger which payments it has.
                let waits = if self.terms.net {
                    edge.engine.unsettled_count() as u128
                } else {
                    self.waiting(id, std::slice::from_ref(edge))
                };
                self.lapsed += usize::from(waits > reserved);
            }
        }
    }

    /// What an edge has reserved for an allowance; another one of its name has reservations of its own.
    fn reserved(&self, allowance: AllowanceId, edge: &Edge) -> u128 {
        let own = |id| edge.sent.iter().any(|(_, base, _)| *base == Some(id));
        let live = self.books.live(allowance);
        live.filter(|(id, _)| own(*id))
            .map(|(_, amount)| amount)
            .sum()
    }

    fn allow(&mut self, edge: usize, payer: u128) {
        let terms = self.terms(payer);
        let now = self.edges[edge].now(self.time);
        let id = terms.id(self.edges[edge].name);
        if self.edges[edge].cut_off_until > self.time {
            return;
        }
        // What the ledger has of it: versions are those of whoever wrote last.
        let versions = self.books.versions(id);
        let found = Found {
            versions,
            is_limited: true,
        };
        let engine = &mut self.edges[edge].engine;
        if engine.allow(terms, found, &now).is_ok() {
            self.edges[edge].sync();
            self.edges[edge].save(id);
        }
    }

    fn pay(&mut self, edge: usize, payer: u128) {
        let mark = self.new_id();
        // An id that another edge may have accepted, for something else.
        let used = self.edges[(edge + 1) % 3].promised.values().next_back();
        let used = used.map(|accepted| accepted.transfer.id);
        let id = used.filter(|_| self.random.random_bool(0.05));
        let is_keyed = self
            .random
            .random_bool(if self.terms.net { 0.05 } else { 0.5 });
        let transfer = Transfer {
            id: id.unwrap_or(TransferId(if is_keyed {
                KEYED_MARK << 96 | mark
            } else {
                mark
            })),
            user_data_128: mark,
            debit_account_id: AccountId(payer),
            credit_account_id: AccountId(SHOPS[self.random.random_range(0..SHOPS.len())]),
            amount: self.random.random_range(0..60),
            ledger: LEDGER,
            code: 1,
            ..Transfer::default()
        };
        // A caller repeats its key at another edge.
        let repeated = self.edges[(edge + 1) % 3]
            .promised
            .values()
            .next_back()
            .map(|accepted| accepted.transfer)
            .filter(|earlier| is_keyed_id(earlier.id) && self.random.random_bool(0.1));
        let transfer = repeated.unwrap_or(transfer);
        let now = self.edges[edge].now(self.time);
        let (answer, accepted) = self.edges[edge].engine.decide(&transfer, None, &now);
        assert!(repeated.is_some() || answer.is_accepted() == accepted.is_some());
        let Some(accepted) = accepted else { return };
        self.edges[edge].unwritten.push(accepted);
        self.tell(format_args!(
            "edge {edge} accepts {} under {:?} from {payer}",
            transfer.amount, transfer.id
        ));
        self.accepted += 1;
        // Whoever asks again hears the same.
        let (again, none) = self.edges[edge].engine.decide(&transfer, None, &now);
        assert!(again == answer && none.is_none());
        let other = Transfer {
            amount: transfer.amount + 1,
            ..transfer
        };
        let (other, _) = self.edges[edge].engine.decide(&other, None, &now);
        assert!(matches!(other, Answer::Refused { .. }));
        // The bound: whatever happened, at this moment the ledger has the money.
        if !self.is_robbed && !self.terms.net {
            let waits = self.waiting(accepted.allowance, &self.edges[edge..=edge]);
            let reserved = self.reserved(accepted.allowance, &self.edges[edge]);
            assert!(
                waits <= reserved,
                "{waits} are promised, {reserved} are reserved"
            );
        }
    }

    /// Whether a payment is in the ledger, and there once.
    fn has(&self, accepted: &Accepted) -> bool {
        let times = self.books.times(mark(accepted));
        assert!(times <= 1, "paid {times} times");
        times == 1
    }

    /// What was accepted on an allowance and is not in the ledger.
    fn waiting(&self, allowance: AllowanceId, edges: &[Edge]) -> u128 {
        let all = edges
            .iter()
            .flat_map(|edge| edge.promised.values().chain(&edge.unwritten));
        let waits = all.filter(|accepted| {
            let is_apart = self
                .edges
                .iter()
                .any(|edge| edge.apart.contains_key(&mark(accepted)));
            accepted.allowance == allowance
                && !is_apart
                && !self.has(accepted)
                && !self.books.suspends(accepted)
        });
        waits.map(|accepted| accepted.transfer.amount).sum()
    }

    fn take_turns(&mut self, edge: usize) {
        self.retry(edge);
        let now = self.edges[edge].now(self.time);
        for id in self.edges[edge].engine.due(&now, 10) {
            let base = self.new_id();
            let Some(items) = self.edges[edge].engine.begin(id, &now, base) else {
                continue;
            };
            let reservation = self.edges[edge]
                .engine
                .asked(id)
                .map(|(transfer, _)| transfer);
            self.edges[edge].sync();
            self.edges[edge].save(id);
            let is_cut_off = self.edges[edge].cut_off_until > self.time;
            let engine = &mut self.edges[edge].engine;
            let claims = engine.claims(id, AccountId(base));
            if is_cut_off && !claims.is_empty() {
                engine.unanswered(id, &now);
                continue;
            }
            let found: Vec<_> = claims
                .into_iter()
                .filter_map(|claim| self.books.claim(claim))
                .collect();
            let paid = engine.paid_elsewhere(id, &found);
            if !paid.is_empty() {
                let astray = engine.abandon(id, paid, &now);
                self.keep(edge, id, astray);
                continue;
            }
            let directives = engine.directives(id, &now);
            self.edges[edge]
                .sent
                .push((items.clone(), reservation, directives.clone()));
            let sent: Vec<_> = items
                .transfers
                .iter()
                .map(|it| (it.flags, it.id, it.amount))
                .collect();
            self.tell(format_args!(
                "edge {edge} sends {sent:?}, cut off: {is_cut_off}"
            ));
            // The request is lost, or the answer.
            let outcome = match self.random.random_range(0..10) {
                _ if is_cut_off => None,
                0 => None,
                1 => {
                    self.books.turn(&items, reservation, &directives);
                    None
                }
                _ => Some(self.books.turn(&items, reservation, &directives)),
            };
            match outcome {
                None => self.edges[edge].engine.unanswered(id, &now),
                Some(outcome) => self.finish(edge, id, outcome, &now),
            }
        }
    }

    fn finish(&mut self, edge: usize, id: AllowanceId, outcome: Outcome, now: &Now) {
        self.tell(format_args!("edge {edge} hears {outcome:?}"));
        let astray = self.edges[edge].engine.finish(id, outcome, now);
        self.keep(edge, id, astray);
    }

    fn keep(&mut self, edge: usize, id: AllowanceId, astray: Astray) {
        let edge = &mut self.edges[edge];
        for accepted in astray.renamed {
            edge.disk
                .payments
                .insert(accepted.sequence, (accepted, false));
            edge.promised.insert(mark(&accepted), accepted);
        }
        for (accepted, status) in astray.apart {
            edge.disk
                .payments
                .insert(accepted.sequence, (accepted, true));
            edge.apart.insert(mark(&accepted), status);
        }
        edge.save(id);
    }

    /// An old request comes out of the network again.
    fn deliver_again(&mut self, edge: usize) {
        let count = self.edges[edge].sent.len();
        if count > 0 {
            let (items, base, directives) =
                self.edges[edge].sent[self.random.random_range(0..count)].clone();
            self.books.turn(&items, base, &directives);
        }
    }

    /// Everybody is there again: what was promised is paid, once, or somebody is told why not.
    pub(crate) fn heal(&mut self) {
        for edge in &mut self.edges {
            edge.cut_off_until = 0;
            edge.sync();
            edge.engine.release(Selected::All);
        }
        self.run_for(200);
        self.check_books();
        self.resolve();
        for payer in PAYERS {
            for name in ["berlin", "paris"] {
                let id = self.terms(payer).id(name);
                assert_eq!(
                    self.books.reserved(id),
                    0,
                    "something stays reserved for nobody"
                );
            }
        }
    }
}
