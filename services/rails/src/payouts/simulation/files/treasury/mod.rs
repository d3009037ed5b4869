//! Seeded schedules of the treasury and the workers over three honest banks. `FARTHING_TREASURY_SEEDS=0..2000` chooses the seeds,
//! and `FARTHING_FILE_VERBOSE=1` prints the history of those that fail.
//!
//! Rounds of the banks and customers alternate with polls, in which all processes race. An operator only confirms conversions, books
//! the debits that nobody ordered, resumes suspended routes and asks the bank about what a killed worker left unsent.

mod check;
mod company;
mod events;
mod operator;

use std::collections::BTreeSet;

use farthing_test_bank::files::{Banks, Knowledge, Route};
use farthing_testkit::Random;
use farthing_treasury::operate::{Round, TreasuryError};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use self::company::{ABROAD, ACCOUNTS, BankAccount, Company, MAIN, PAY, Setup, Worker};
use self::operator::Conversion;
use super::schedules::{Outcome, check_seeds, simulate};
use super::*;
use crate::cash::bank_accounts;
use crate::workflow::simulation::treasurer::Treasury;

struct Run {
    company: Company,
    banks: Banks,
    workers: Vec<Worker>,
    random: Random,
    is_faulty: bool,
    /// What could be known of each account, by the time at which a poll began.
    polls: BTreeMap<(&'static str, u64), Knowledge>,
    /// The ids of the files and orders that the banks have taken.
    received: BTreeSet<String>,
    /// The account whose customer started each payout.
    payouts: BTreeMap<u128, &'static BankAccount>,
    /// The cents that each account's customer has deposited.
    deposited: BTreeMap<&'static str, i64>,
    /// The debits that nobody ordered and the operator has not booked yet.
    unbooked: BTreeSet<(&'static str, i128)>,
    conversions: BTreeMap<u128, Conversion>,
    /// The routes that the treasury has listed as closed.
    closed: BTreeSet<(String, String)>,
    last_move_cents: i64,
    history: Vec<String>,
    counts: BTreeMap<&'static str, u64>,
    violations: Vec<String>,
}

/// What a task of a poll achieved.
enum Done {
    /// It read the whole inbox of this account.
    Read(&'static str),
    Round(Box<Round>),
    Event(&'static str),
    Other,
}

impl Run {
    async fn new(seed: u64) -> Self {
        let (mut random, world) = (Random::new(seed), World::new(seed, Faults::default()));
        sleep(Duration::from_secs(random.below(4) * DAY_S)).await;
        let setup = Setup::new(&mut random);
        let mut banks = Banks::new((world.now_ms() / 1_000 / DAY_S) as i64);
        for account in ACCOUNTS {
            let mut bank = setup
                .bank(account, random.number(), banks.day)
                .with_return_code(random.pick(&["AC04", "MD07"]));
            (bank.rejections, bank.closes_at_weekends) = (0.1, random.one_in(2));
            banks.open(account.name, bank);
        }
        Self {
            history: vec![format!("{setup:?}")],
            company: Company::new(world, setup).await,
            banks,
            workers: Vec::new(),
            random,
            is_faulty: true,
            polls: BTreeMap::new(),
            received: BTreeSet::new(),
            payouts: BTreeMap::new(),
            deposited: BTreeMap::new(),
            unbooked: BTreeSet::new(),
            conversions: BTreeMap::new(),
            closed: BTreeSet::new(),
            last_move_cents: 900_000,
            counts: BTreeMap::new(),
            violations: Vec::new(),
        }
    }

    fn note(&mut self, what: &'static str, detail: impl std::fmt::Debug) {
        *self.counts.entry(what).or_default() += 1;
        let time = chrono::DateTime::from_timestamp_nanos(self.company.world.clock.now() as i64);
        self.history
            .push(format!("{} {what}: {detail:?}", time.format("%a %d %T")));
    }

    /// True once in so many times, until the faults end.
    fn fault(&mut self, one_in: u64) -> bool {
        self.is_faulty && self.random.one_in(one_in)
    }

    fn known_at(&self, account: &'static str, time: u64) -> Knowledge {
        *self
            .polls
            .range((account, 0)..=(account, time))
            .next_back()
            .unwrap()
            .1
    }

    /// One pass of each loop of a worker and a treasurer.
    fn tasks(&self, worker: &Worker) -> Vec<BoxFuture<'static, Done>> {
        let (world, treasury) = (&self.company.world, self.company.treasury.clone());
        let mut tasks = vec![
            async move {
                match treasury.act().await {
                    Ok(round) => Done::Round(Box::new(round)),
                    Err(TreasuryError::Changed) => Done::Event("races between treasurers"),
                    Err(TreasuryError::Client(_)) => Done::Event("lost responses"),
                    _ => Done::Other,
                }
            }
            .boxed(),
        ];
        for entry in world.due() {
            let carrier = worker.carrier.clone();
            tasks.push(async move { carrier.carry(entry).map(|_| Done::Other).await }.boxed());
        }
        for account in ACCOUNTS {
            for name in account.rails {
                let (sender, reader, progress) = (
                    worker.rails[name].clone(),
                    worker.rails[name].clone(),
                    world.progress.clone(),
                );
                tasks.push(
                    async move {
                        sender
                            .poll_outbox(&Mutex::default())
                            .map(|_| Done::Other)
                            .await
                    }
                    .boxed(),
                );
                tasks.push(
                    async move {
                        reader
                            .read_reports(&progress)
                            .await
                            .map_or(Done::Other, |()| Done::Read(account.name))
                    }
                    .boxed(),
                );
            }
        }
        tasks
    }

    async fn poll(&mut self) {
        let copies = 1 + usize::from(self.fault(4));
        while self.workers.len() < copies {
            self.workers.push(self.company.worker().await);
        }
        sleep(Duration::from_secs(1)).await;
        for account in ACCOUNTS {
            self.polls.insert(
                (account.name, self.company.world.clock.now()),
                self.banks[account.name].knowledge(),
            );
        }
        *lock(&self.company.world.ledger.faults) = if self.is_faulty { 0.002 } else { 0.0 };
        let (mut tasks, spread_ms) = (JoinSet::new(), self.random.pick(&[50, 1_000, 3_000]));
        for worker in &self.workers[..copies] {
            for task in self.tasks(worker) {
                // The loops of real processes do not keep in step.
                if self.is_faulty && self.random.one_in(4) {
                    continue;
                }
                tasks.spawn(
                    sleep(Duration::from_millis(self.random.below(spread_ms))).then(|()| task),
                );
            }
        }
        let life_ms = if self.fault(5) {
            self.random.below(spread_ms + 800)
        } else {
            DAY_S * 1_000
        };
        let killed_at = Instant::now() + Duration::from_millis(life_ms);
        while let Ok(Some(done)) = timeout_at(killed_at, tasks.join_next()).await {
            match done.unwrap() {
                Done::Read(name) => {
                    let known = self.banks[name].knowledge();
                    self.banks[name].mark_read(known);
                }
                Done::Round(round) => {
                    if !round.withheld.is_empty() {
                        self.note("withheld moves", round.withheld.len());
                    }
                    self.closed
                        .extend(round.closed.into_iter().map(|way| (way.from, way.to)));
                }
                Done::Event(what) => self.note(what, ()),
                Done::Other => {}
            }
            self.check_spendable();
        }
        if !tasks.is_empty() {
            self.note("kills", tasks.len());
            tasks.shutdown().await;
            self.workers.clear();
            self.check_spendable();
        }
        *lock(&self.company.world.ledger.faults) = 0.0;
        self.note(
            "polls",
            ACCOUNTS.map(|account| {
                (
                    self.company.balance(account),
                    self.company.reserved(account),
                    self.banks[account.name].cover(),
                )
            }),
        );
    }

    async fn next_morning(&mut self) {
        self.banks.close_day();
        let morning_s = self.banks.day as u64 * DAY_S + 6 * 3_600;
        sleep(Duration::from_secs(
            morning_s - self.company.world.now_ms() / 1_000,
        ))
        .await;
    }

    async fn round(&mut self) {
        for account in ACCOUNTS {
            self.collect(account);
            self.report(account);
        }
        self.poll().await;
        self.operate().await;
        let pause_s = self.random.pick(&[60, 60, 900, 7_200]);
        sleep(Duration::from_secs(pause_s)).await;
    }

    async fn play(&mut self) {
        lock(&self.company.directories).is_faulty = self.random.one_in(3);
        self.next_morning().await;
        ACCOUNTS
            .iter()
            .for_each(|account| self.report_all(account.name));
        for _ in 0..4 {
            for _ in 0..6 {
                self.event().await;
                self.round().await;
            }
            self.next_morning().await;
        }
    }

    /// Ends the faults, and runs until a morning on which nothing is open.
    async fn settle(&mut self) {
        self.is_faulty = false;
        self.company.lift_move_limit().await;
        lock(&self.company.directories).is_faulty = false;
        for account in ACCOUNTS {
            self.banks[account.name].rejections = 0.0;
        }
        for _ in 0..20 {
            for _ in 0..2 {
                self.round().await;
            }
            if self.is_idle().await {
                return;
            }
            self.decide_unsent().await;
            self.round().await;
            self.next_morning().await;
        }
        self.violations.push("it never became idle".to_owned());
    }
}

fn run(seed: u64) -> Outcome {
    simulate(async {
        let mut run = Run::new(seed).await;
        run.play().await;
        run.settle().await;
        run.check().await
    })
}

#[test]
fn no_schedule_overdraws_a_bank_and_all_end_with_its_balance() {
    check_seeds(
        "FARTHING_TREASURY_SEEDS",
        farthing_testkit::sized("0..24", "0..2000"),
        run,
        &[
            "bank fees",
            "conversions confirmed after the reports",
            "conversions confirmed before the reports",
            "conversions for less",
            "conversions for more",
            "customer payouts",
            "customer returns",
            "deposits",
            "interrupted uploads",
            "kills",
            "lost responses",
            "moves returned in full",
            "moves returned less a fee",
            "moves with id only",
            "moves with text and id",
            "moves with text only",
            "moves without a reference",
            "next-day moves",
            "overtaken reports",
            "races between treasurers",
            "rejected conversions",
            "rejections",
            "repeated reports",
            "resumed routes",
            "same-day moves",
            "unbooked debits",
            "weekend days in transit",
            "weekend days without a statement",
            "withheld moves",
        ],
    );
}

/// Release 0.3.0 booked a move this way, so the sending bank's debit made it spendable.
#[tokio::test(start_paused = true)]
async fn a_payout_straight_into_a_cash_account_fails_the_checker() {
    let mut run = Run::new(0).await;
    (run.is_faulty, run.banks[MAIN.name].rejections) = (false, 0.0);
    run.next_morning().await;
    let payment = Payment {
        account: books::rail_account(PAY.name, PAY.ledger),
        creditor: run.company.setup.party(&PAY),
        rail: Some(MAIN.name.to_owned()),
        ..run.company.setup.payment(&MAIN, 1)
    };
    start(&run.company.world, 1, payment).await;
    run.report_all(PAY.name);
    run.report_all(ABROAD.name);
    for _ in 0..8 {
        run.collect(&MAIN);
        run.report_all(MAIN.name);
        run.poll().await;
        sleep(Duration::from_secs(900)).await;
    }
    assert_eq!(
        run.violations,
        ["pay: spendable but not reported: 10000 cents"]
    );
}

#[test]
fn schedules_with_many_equal_amounts_end_without_exceptions() {
    for seed in [340, 626, 1453, 1531, 1834] {
        assert_eq!(run(seed).0, [""; 0], "seed {seed}");
    }
}

/// A worker is killed just after it books an arrival, while an unexplained debit blocks the rest of the account.
#[test]
fn an_arriving_move_is_spendable_once() {
    assert_eq!(run(1871).0, Vec::<String>::new());
}
