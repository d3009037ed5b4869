//! Seeded schedules with racing and killed workers, failing uploads, restores and an impatient operator. Every third seed has an
//! honest bank and no restore. `FARTHING_FILE_SEEDS=0..10000` chooses the seeds.

use std::collections::BTreeSet;

use farthing_testkit::Random;
use tokio::task::JoinSet;

use super::*;
use crate::cash::reference;

const PAYOUTS: u64 = 4;

struct Run {
    site: Site,
    random: Random,
    is_honest: bool,
    /// Whether `tell unpaid` checks the outbox.
    is_guarded: bool,
    tasks: JoinSet<()>,
    /// The ids of the files that the bank has taken.
    received: BTreeSet<String>,
    deposited: BTreeMap<u128, i128>,
}

fn payer(payout: u128) -> u128 {
    WALLETS[payout as usize % 3]
}

impl Run {
    fn count(&mut self, what: &'static str) {
        *self.site.bank.counts.entry(what).or_default() += 1;
    }

    async fn start(&self, id: u128) {
        let amount = if id == 1 { 4_200 } else { 10_000 };
        self.site
            .start(
                id,
                Payment {
                    account: AccountId(payer(id)),
                    amount,
                    ..self.site.payment(id)
                },
            )
            .await;
    }

    fn collect(&mut self, directories: &[&str]) {
        for file in self.site.take(directories) {
            self.received.insert(formats::read(&file).0);
            self.site.bank.take(&file);
        }
    }

    /// Starts all three tasks of a worker, and sometimes kills all that are running.
    async fn poll(&mut self) {
        for entry in self.site.world.due() {
            let carrier = self.site.carrier();
            self.tasks
                .spawn(async move { drop(carrier.carry(entry).await) });
        }
        let (sender, reader, progress) = (
            self.site.rail.clone(),
            self.site.rail.clone(),
            self.site.world.progress.clone(),
        );
        self.tasks
            .spawn(async move { drop(sender.send_files().await) });
        self.tasks
            .spawn(async move { drop(reader.read_reports(&progress).await) });
        sleep(Duration::from_millis(self.random.below(1_500))).await;
        if self.random.one_in(6) {
            self.count("kills");
            self.tasks.shutdown().await;
        }
        if self.random.one_in(4) {
            // The next poll is that of another worker.
            self.site.restart().await;
        }
    }

    /// Asks the bank about interrupted uploads, after stopping the workers.
    async fn decide_uploads(&mut self) {
        let store = self.site.world.ledger.clone();
        for upload in quarantine::list_in(&*store).await.unwrap_or_default() {
            let Some(id) = upload.file.strip_prefix("bank-") else {
                continue;
            };
            self.tasks.shutdown().await;
            self.collect(&["out", "taken"]);
            self.count("interrupted uploads");
            let _ = match self.received.contains(&id[..15]) {
                true => quarantine::dismiss_in(&*store, RAIL, &upload.file).await,
                false => quarantine::release_in(&*store, RAIL, &upload.file).await,
            };
        }
    }

    /// Asks the bank, which knows nothing of a file that it has not collected.
    async fn decide_payout(&mut self, id: u128) {
        self.tasks.shutdown().await;
        self.collect(&["taken"]);
        let world = &self.site.world;
        let Some(payout) = world.payout(id).await else {
            return;
        };
        if self.site.bank.paid.contains_key(&format!("P{id}")) {
            if payout.needs_operator() {
                let _ = world.act(id, Action::Paid(Some(RAIL), None)).await;
            }
        } else if payout.workflow.phase.name() != "paid" {
            let _ = if self.is_guarded {
                self.site.tell_unpaid(id).await
            } else {
                world.act(id, Action::Unpaid).await
            };
            let _ = world.act(id, Action::Retry).await;
        }
    }

    fn deposit(&mut self) {
        let (wallet, cents) = (
            self.random.pick(&WALLETS),
            self.random.pick(&[2_000, 2_000, 10_000, 777]),
        );
        let text = match self.random.one_in(2) {
            true => format!("Top-up users:{wallet} thanks"),
            false => reference::of(AccountId(wallet), self.site.account(wallet).timestamp),
        };
        *self.deposited.entry(wallet).or_default() += i128::from(cents);
        self.site.bank.book(credit(cents, &text));
    }

    async fn play(&mut self) {
        let (mut backup, last_day) = (self.site.world.backup(), self.site.bank.day + 3);
        for _ in 0..70 {
            let id = u128::from(1 + self.random.below(PAYOUTS));
            match self.random.below(100) {
                0..24 => self.poll().await,
                24..34 => self.start(id).await,
                34..42 => self.collect(&["out", "taken"]),
                42..54 => self
                    .site
                    .bank
                    .next_report()
                    .into_iter()
                    .for_each(|report| self.site.deliver(report)),
                54..60 => self.site.bank.notify(),
                60..65 => self.deposit(),
                65..68 => self.site.bank.give_back(&format!("P{id}")),
                68 => self.site.bank.book(Entry {
                    mark: Mark::Fee,
                    ..credit(-150, "")
                }),
                69 => {
                    self.site.fund(50_000);
                    self.site.bank.book(credit(50_000, ""));
                }
                70..74 if self.site.bank.day < last_day => {
                    self.site.bank.close_day();
                    self.site.catch_up().await;
                }
                74..78 => self.decide_uploads().await,
                78..85 if !self.is_honest => self.decide_payout(id).await,
                85..89 => backup = self.site.world.backup(),
                89 if !self.is_honest => {
                    self.tasks.shutdown().await;
                    self.count("restores");
                    self.site.world.restore(&backup);
                    self.site.restart().await;
                }
                _ => sleep(Duration::from_secs(self.random.below(600))).await,
            }
        }
    }

    /// Ends the faults, and runs until every payout has ended and nothing can be in transit.
    async fn settle(&mut self) {
        self.tasks.shutdown().await;
        *lock(&self.site.world.ledger.faults) = 0.0;
        lock(&self.site.directories).is_faulty = false;
        self.site.bank.mistakes = 0.0;
        for id in 1..=PAYOUTS.into() {
            self.start(id).await;
        }
        for _ in 0..20 {
            self.decide_uploads().await;
            self.collect(&["out", "taken"]);
            self.site.end_day().await;
            for id in 1..=PAYOUTS.into() {
                // An order that a killed worker never queued is no entry of the bank.
                let is_paid = self.site.bank.paid.contains_key(&format!("P{id}"));
                if !(self.is_honest && is_paid)
                    && self.site.world.payout(id).await.unwrap().needs_operator()
                {
                    self.decide_payout(id).await;
                }
            }
            if WALLETS
                .iter()
                .all(|id| self.site.account(*id).debits_pending == 0)
            {
                break;
            }
        }
        self.collect(&["out", "taken"]);
        self.site.end_day().await;
        self.site.bank.day += 7;
        self.site.end_day().await;
    }

    async fn check(&self) -> Vec<String> {
        let (site, proof) = (&self.site, self.site.proof().await);
        let listed = proof
            .in_transit
            .iter()
            .chain(&proof.exceptions)
            .map(|item| item.amount.minor)
            .sum();
        let mut found = site.bank.violations(site.at_bank(), listed);
        let mut expect = |holds: bool, what: &str| found.extend((!holds).then(|| what.to_owned()));
        expect(proof.remainder.unwrap().minor == 0, "a remainder");
        expect(
            proof
                .in_transit
                .iter()
                .all(|item| item.reason.starts_with("fees accrued"))
                || !proof.exceptions.is_empty(),
            "still in transit",
        );
        expect(
            !self.is_honest || (proof.exceptions.is_empty() && site.in_suspense() == 0),
            "an honest bank needs an operator",
        );
        for wallet in WALLETS {
            let orders = (1..=PAYOUTS.into())
                .filter(|id| payer(*id) == wallet)
                .filter_map(|id| site.bank.paid.get(&format!("P{id}")));
            let right = 100_000 + self.deposited.get(&wallet).unwrap_or(&0)
                - orders.map(|order| i128::from(order.cents)).sum::<i128>();
            expect(
                site.account(wallet).debits_pending == 0,
                "a payout never ended",
            );
            expect(
                !self.is_honest || site.balance(wallet) == right,
                "a wrong balance",
            );
            expect(
                site.balance(wallet) <= right || !proof.exceptions.is_empty(),
                "a wallet has too much, silently",
            );
        }
        for item in &proof.exceptions {
            // Ending one exception can explain another.
            if site
                .resolve(&item.id, Resolution::Account(EQUITY))
                .await
                .is_err()
            {
                let _ = site.resolve(&item.id, Resolution::Paid).await;
            }
        }
        expect(
            site.proof().await.remainder.unwrap().minor == 0,
            "a remainder after resolving",
        );
        if !found.is_empty() && std::env::var_os("FARTHING_FILE_VERBOSE").is_some() {
            for id in 1..=PAYOUTS.into() {
                let workflow = site.world.payout(id).await.unwrap().workflow;
                println!(
                    "P{id} {:?} {:?} {:?}",
                    site.bank.paid.get(&format!("P{id}")).map(|order| &order.id),
                    workflow.phase,
                    Vec::from_iter(workflow.history.iter().map(|note| &note.code))
                );
            }
            println!(
                "{proof:#?}\n{:#?}\n{:?}",
                suspense::list_in(&*site.world.ledger).await,
                WALLETS.map(|id| site.balance(id))
            );
            lock(&site.directories)
                .files
                .iter()
                .for_each(|(path, bytes)| println!("{path}: {}", String::from_utf8_lossy(bytes)));
        }
        found
    }
}

/// A schedule's violations, and how often each kind of event happened in it.
pub(super) type Outcome = (Vec<String>, BTreeMap<&'static str, u64>);

pub(super) fn simulate(schedule: impl Future<Output = Outcome>) -> Outcome {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build();
    runtime.unwrap().block_on(schedule)
}

fn run(seed: u64, is_guarded: bool) -> Outcome {
    simulate(async {
        let mut random = Random::new(seed);
        let (is_honest, is_ach) = (seed.is_multiple_of(3), random.one_in(3));
        let mut more = match is_honest || !random.one_in(5) {
            true => deposits_from(if is_ach {
                "bai2"
            } else {
                random.pick(&["camt.053", "camt.054"])
            }),
            false => String::new(),
        };
        more += &format!(
            "currencies.{}.fee = [{{ fixed = {} }}]",
            if is_ach { "USD" } else { "EUR" },
            random.pick(&[0, 20])
        );
        let mut site = Site::new(seed, is_ach, &more).await;
        site.bank.mistakes = if is_honest { 0.0 } else { 0.3 };
        *lock(&site.world.ledger.faults) = 0.003;
        lock(&site.directories).is_faulty = true;
        lock(&site.directories).takes_on_close = random.one_in(5);
        let mut run = Run {
            site,
            random,
            is_honest,
            is_guarded,
            tasks: JoinSet::new(),
            received: BTreeSet::new(),
            deposited: BTreeMap::new(),
        };
        run.play().await;
        run.settle().await;
        (run.check().await, run.site.bank.counts)
    })
}

/// Runs the seeds that an environment variable names. None may have a violation, and each of `events` must happen in some.
pub(super) fn check_seeds(variable: &str, default: &str, run: fn(u64) -> Outcome, events: &[&str]) {
    let seeds = std::env::var(variable).unwrap_or_else(|_| default.to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    let (mut all, mut failed) = (BTreeMap::<_, u64>::new(), Vec::new());
    for seed in first.parse().unwrap()..end.parse().unwrap() {
        let (violations, counts) = run(seed);
        if !violations.is_empty() {
            println!("seed {seed}: {violations:?}");
            failed.push(seed);
        }
        counts
            .into_iter()
            .for_each(|(what, count)| *all.entry(what).or_default() += count);
    }
    println!("{all:?}");
    assert!(failed.is_empty(), "failed seeds: {failed:?}");
    for what in events {
        assert!(all.contains_key(what), "no schedule had {what}");
    }
}

#[test]
fn every_schedule_pays_once_and_lists_every_cent() {
    check_seeds(
        "FARTHING_FILE_SEEDS",
        farthing_testkit::sized("0..90", "0..10000"),
        |seed| run(seed, true),
        &[
            "double debits",
            "reversals",
            "entries booked again",
            "netted fees",
            "reused references",
            "rejections",
            "returns",
            "restores",
            "kills",
            "interrupted uploads",
        ],
    );
}

#[test]
fn a_retry_while_the_file_can_be_collected_fails_the_checker() {
    assert!((0..300).any(|seed| run(seed, false).0.concat().contains("paid twice")));
}
