//! Thousands of payments by chance: workers that die or wake up late, orders and answers that are lost or delayed, rails that refuse.
//! Whatever happens, a payment is made once or not at all, and the books say so.
#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;

use farthing_ledger::{AMOUNT_MAX, AccountId, Transfer, TransferFlags};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::books::{hold, reserve, transfers};
use super::steps::{Money, Task};
use super::*;
use crate::adapter::{Now, Standing};
use crate::failure::{Class, Failure};
use crate::order::{Order, Party};

const SECOND: u64 = 1_000_000_000;

pub(crate) fn payment() -> Payment {
    let party = |name: &str| Party {
        name: name.into(),
        account: "DE89370400440532013000".into(),
        bank: String::new(),
    };
    Payment {
        account: AccountId(7),
        ledger: 978,
        code: 1,
        currency: "EUR".parse().unwrap(),
        amount: 1_001,
        debtor: party("A"),
        creditor: party("B"),
        remittance: String::new(),
        deadline_s: 3_600,
        rail: None,
    }
}

/// The ledger as far as payments need it: pending transfers end once, and balances follow.
#[derive(Default)]
struct Books {
    pendings: BTreeMap<u128, (Transfer, bool)>,
    balances: BTreeMap<u128, i128>,
}

impl Books {
    fn apply(&mut self, transfers: Vec<Transfer>) {
        for transfer in transfers {
            if transfer.flags.contains(TransferFlags::PENDING) {
                assert!(
                    self.pendings
                        .insert(transfer.id.0, (transfer, true))
                        .is_none()
                );
                continue;
            }
            if transfer.flags.resolves_pending() {
                let (pending, open) = self.pendings.get_mut(&transfer.pending_id.0).unwrap();
                assert!(
                    std::mem::replace(open, false),
                    "a pending transfer ends once"
                );
                if transfer
                    .flags
                    .contains(TransferFlags::POST_PENDING_TRANSFER)
                {
                    let amount = if transfer.amount == AMOUNT_MAX {
                        pending.amount
                    } else {
                        transfer.amount
                    };
                    assert!(amount <= pending.amount);
                    let (debit, credit) = (pending.debit_account_id, pending.credit_account_id);
                    self.moved(debit, credit, amount);
                }
                continue;
            }
            self.moved(
                transfer.debit_account_id,
                transfer.credit_account_id,
                transfer.amount,
            );
        }
    }

    fn moved(&mut self, debit: AccountId, credit: AccountId, amount: u128) {
        let amount = i128::try_from(amount).unwrap();
        *self.balances.entry(debit.0).or_default() -= amount;
        *self.balances.entry(credit.0).or_default() += amount;
    }

    fn of(&self, account: AccountId) -> i128 {
        self.balances.get(&account.0).copied().unwrap_or(0)
    }
}

/// A worker that has written down an order and may hand it over, or not, or much later.
struct Sender {
    workflow: Workflow,
    version: u64,
    order: Order,
    at: Now,
}

/// An order or an answer on its way.
struct Letter {
    at: Now,
    order: Order,
    answer: Option<(Workflow, u64)>,
}

/// What a rail said about an order, on its way to the worker that has asked.
struct Told {
    at: Now,
    workflow: Workflow,
    version: u64,
    heard: Result<Standing, Failure>,
    asked_at: Now,
}

struct World {
    rng: StdRng,
    now: Now,
    record: Workflow,
    version: u64,
    books: Books,
    lessons: Lessons,
    senders: Vec<Sender>,
    letters: Vec<Letter>,
    told: Vec<Told>,
    /// What the rails have decided, by order.
    decided: BTreeMap<u128, Standing>,
    /// Orders that a rail has accepted, and does not find when it is asked about them until then.
    unfound: BTreeMap<u128, Now>,
    next_id: u128,
    /// A worker takes an order for dead before it is.
    careless: bool,
}

impl World {
    fn new(seed: u64, careless: bool) -> Self {
        let record = Workflow::new(1, payment(), 10, 0, SECOND);
        let mut books = Books::default();
        books.apply(vec![hold(&record)]);
        World {
            rng: StdRng::seed_from_u64(seed),
            now: SECOND,
            record,
            version: 1,
            books,
            lessons: Lessons::default(),
            senders: Vec::new(),
            letters: Vec::new(),
            told: Vec::new(),
            decided: BTreeMap::new(),
            unfound: BTreeMap::new(),
            next_id: 100,
            careless,
        }
    }

    fn id(&mut self) -> u128 {
        self.next_id += 1;
        self.next_id
    }

    fn around(&mut self) -> Circumstances {
        Circumstances {
            has_other_rail: self.rng.random_bool(0.5),
            is_other_dear: self.rng.random_bool(0.3),
            opens_at: self.rng.random_bool(0.5).then_some(self.now + 60 * SECOND),
            amount_max: self.rng.random_bool(0.3).then_some(500),
            can_top_up: self.rng.random_bool(0.5),
            top_up_ns: 30 * SECOND,
            settles_at: 0,
            returns_ns: if self.rng.random_bool(0.2) {
                86_400 * SECOND
            } else {
                0
            },
        }
    }

    /// Compare and set, with the money.
    fn write(&mut self, workflow: Workflow, version: u64, money: Vec<Transfer>) -> bool {
        if version != self.version {
            return false;
        }
        assert!(workflow.to_bytes().len() <= 4_096);
        self.record = Workflow::from_bytes(&workflow.to_bytes()).unwrap();
        self.version += 1;
        self.books.apply(money);
        true
    }

    fn keep(&mut self, mut workflow: Workflow, version: u64, money: &Money) {
        let mut id = self.next_id;
        let mut moved = transfers(&workflow, money, || {
            id += 1;
            id
        });
        if let Money::Divide { .. } = money {
            // The smaller ones are payments like this; here they end at once.
            moved.extend(transfers(&workflow, &Money::GiveBack(None), || {
                id += 1;
                id
            }));
            workflow.phase = Phase::Divided { parts: vec![2, 3] };
        }
        self.next_id = id;
        self.write(workflow, version, moved);
    }

    /// A rail decides about an order once.
    fn rail(&mut self, order: &Order) -> Standing {
        if let Some(decided) = self.decided.get(&order.id) {
            return decided.clone();
        }
        let class = Class::ALL[self.rng.random_range(0..Class::ALL.len())];
        let decided = if self.now > order.valid_until {
            Standing::Refused(Failure::new(Class::Permanent, "expired", ""))
        } else if self.rng.random_bool(0.4) {
            Standing::Settled {
                fee: Some(self.rng.random_range(0..5)),
            }
        } else {
            Standing::Refused(Failure::new(class, "", "no"))
        };
        self.decided.insert(order.id, decided.clone());
        decided
    }

    fn hear(
        &mut self,
        mut workflow: Workflow,
        version: u64,
        heard: Result<Standing, Failure>,
        asked_at: Option<Now>,
    ) {
        let around = self.around();
        let mut lessons = std::mem::take(&mut self.lessons);
        let money = workflow.hear(heard, asked_at, &around, &mut lessons, self.now);
        self.lessons = lessons;
        self.keep(workflow, version, &money);
    }

    /// One thing happens.
    fn step(&mut self) {
        self.now += self.rng.random_range(0..3 * SECOND);
        if self.rng.random_bool(0.02) {
            self.now += self.rng.random_range(0..300 * SECOND);
        }
        if let Some(at) = self.letters.iter().position(|letter| letter.at <= self.now) {
            let letter = self.letters.swap_remove(at);
            let heard = self.rail(&letter.order);
            let Some((workflow, version)) = letter.answer else {
                return;
            };
            let is_queued = self.rng.random_bool(0.1);
            let heard = if is_queued { Standing::Accepted } else { heard };
            self.hear(workflow, version, Ok(heard), None);
            if is_queued && matches!(&self.record.phase, Phase::Sent(attempt) if attempt.accepted) {
                let found_at = self.now + self.rng.random_range(0..600 * SECOND);
                self.unfound.insert(letter.order.id, found_at);
            }
            return;
        }
        if let Some(at) = self.told.iter().position(|told| told.at <= self.now) {
            let told = self.told.swap_remove(at);
            let asked_at = Some(told.asked_at);
            return self.hear(told.workflow, told.version, told.heard, asked_at);
        }
        if let Some(at) = self.senders.iter().position(|sender| sender.at <= self.now) {
            let sender = self.senders.swap_remove(at);
            self.hand_over(sender);
            return;
        }
        let (mut workflow, version) = (self.record.clone(), self.version);
        if self.rng.random_bool(0.01) {
            return self.interfere(workflow, version);
        }
        match workflow.task(self.now) {
            Task::Choose => self.send(workflow, version),
            Task::Ask => {
                let (Phase::Sent(attempt) | Phase::Paid { attempt, .. }) = &workflow.phase else {
                    unreachable!()
                };
                if self.careless && !self.decided.contains_key(&attempt.order) {
                    let never = Failure::new(Class::Network, "", "");
                    return self.hear(workflow, version, Err(never), None);
                }
                let found_at = self.unfound.get(&attempt.order);
                let heard = match self.rng.random_range(0..4) {
                    0 => Err(Failure::new(Class::RailDown, "", "not now")),
                    _ if found_at.is_some_and(|at| *at > self.now) => Ok(Standing::Never),
                    // This rail enforces the expiry.
                    _ if self.now > attempt.valid_until => Ok(self.rail(&workflow.order(attempt))),
                    _ => Ok(self
                        .decided
                        .get(&attempt.order)
                        .cloned()
                        .unwrap_or(Standing::Never)),
                };
                // The answer is on its way for a while, and the order may be overtaken by it.
                let late = if self.rng.random_bool(0.2) { 40 } else { 1 };
                self.told.push(Told {
                    at: self.now + self.rng.random_range(0..late * SECOND),
                    workflow,
                    version,
                    heard,
                    asked_at: self.now,
                });
            }
            Task::GiveUp => {
                let money = workflow.give_up(false, self.now).unwrap();
                self.keep(workflow, version, &money);
            }
            Task::Dismiss | Task::Wait => {}
        }
    }

    /// Somebody calls it back, or wants it tried again.
    fn interfere(&mut self, mut workflow: Workflow, version: u64) {
        let hold = self.id();
        let money = if self.rng.random_bool(0.3) {
            workflow.give_up(true, self.now)
        } else {
            workflow.retry(hold, self.now)
        };
        if let Some(money) = money {
            self.keep(workflow, version, &money);
        }
    }

    fn send(&mut self, mut workflow: Workflow, version: u64) {
        let choice = Choice {
            rail: ["one", "two"][self.rng.random_range(0..2)].into(),
            fee: 2,
            timeout_ms: 10_000,
        };
        let (order, kept) = (self.id(), self.id());
        let order = workflow.send(&choice, order, kept, self.now);
        let Phase::Sent(attempt) = &workflow.phase else {
            unreachable!()
        };
        let money = vec![reserve(&workflow, attempt)];
        if self.write(workflow.clone(), version, money) {
            // It may be late, or never come back.
            let late = if self.rng.random_bool(0.1) { 200 } else { 1 };
            self.senders.push(Sender {
                workflow,
                version: version + 1,
                order,
                at: self.now + self.rng.random_range(0..late * SECOND),
            });
        }
    }

    fn hand_over(&mut self, sender: Sender) {
        let fate = self.rng.random_range(0..10);
        let late = if fate == 4 { 60 * SECOND } else { SECOND };
        let at = self.now + self.rng.random_range(0..late);
        let Sender {
            workflow,
            version,
            order,
            ..
        } = sender;
        match fate {
            // It has died.
            0 => {}
            // No connection.
            1 => self.hear(
                workflow,
                version,
                Err(Failure::new(Class::Network, "", "")),
                None,
            ),
            // The answer is lost, and the worker says so or not.
            2 => self.letters.push(Letter {
                at,
                order,
                answer: None,
            }),
            3 | 4 => {
                self.letters.push(Letter {
                    at,
                    order,
                    answer: None,
                });
                let unknown = Failure::new(Class::UnknownOutcome, "timeout", "");
                self.hear(workflow, version, Err(unknown), None);
            }
            _ => self.letters.push(Letter {
                at,
                order,
                answer: Some((workflow, version)),
            }),
        }
    }

    /// Orders that were paid.
    fn paid(&self) -> usize {
        let mut decided = self.decided.values();
        let mut count = 0;
        decided
            .by_ref()
            .for_each(|it| count += usize::from(matches!(it, Standing::Settled { .. })));
        count
    }

    /// How often it was paid, once it is over.
    fn run(mut self) -> (World, usize) {
        for _ in 0..5_000 {
            let is_over = !matches!(
                self.record.phase,
                Phase::Ready { .. } | Phase::Sent(_) | Phase::Review
            );
            if is_over && self.letters.is_empty() && self.senders.is_empty() {
                // Some of those that failed are tried again by hand.
                if !matches!(self.record.phase, Phase::Failed { .. }) || self.rng.random_bool(0.7) {
                    break;
                }
                self.interfere(self.record.clone(), self.version);
            }
            self.step();
        }
        let paid = self.paid();
        (self, paid)
    }
}

#[test]
fn a_payment_is_made_once_or_not_at_all() {
    let seeds = std::env::var("FARTHING_WORKFLOWS").map_or(3_000, |text| text.parse().unwrap());
    let mut ends = BTreeMap::<&str, usize>::new();
    for seed in 0..seeds {
        let (world, paid) = World::new(seed, false).run();
        let phase = &world.record.phase;
        *ends.entry(phase.name()).or_default() += 1;
        let is_paid = matches!(phase, Phase::Paid { .. });
        assert_eq!(
            paid,
            usize::from(is_paid),
            "seed {seed}: {phase:?} {:?}",
            world.record.history
        );
        assert!(
            world.books.pendings.values().all(|(_, open)| !open),
            "seed {seed}: money is kept for ever"
        );
        let spent = if is_paid { 10_010 } else { 0 };
        assert_eq!(world.books.of(AccountId(7)), -spent, "seed {seed}");
        assert_eq!(
            world.books.of(books::transit_account(978)),
            0,
            "seed {seed}"
        );
        let at_rails: i128 = ["one", "two"]
            .iter()
            .flat_map(|rail| {
                [
                    books::rail_account(rail, 978),
                    books::owed_account(rail, 978),
                ]
            })
            .map(|account| world.books.of(account))
            .sum();
        assert_eq!(
            at_rails,
            spent - world.books.of(books::fees_account(978)),
            "seed {seed}"
        );
    }
    // What is claimed is tried.
    for end in ["paid", "failed", "divided", "cancelled"] {
        assert!(ends.get(end).is_some_and(|count| *count > 20), "{ends:?}");
    }
}

/// The check above can fail: without the rule that an order must be dead before the next, payments are made twice.
#[test]
fn a_careless_worker_pays_twice() {
    assert!((0..3_000).any(|seed| World::new(seed, true).run().1 > 1));
}

mod answers;
