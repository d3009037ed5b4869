//! Payments out of the ledger over rails that fail in every way, with workers that are killed all the time: each is made once or not at
//! all, and the books agree with what the rails say.

mod bank;
mod partner;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use farthing_client::{Account, AccountId, Client, Ledger, Transfer, TransferId, ids};
use farthing_rails::adapter::{Adapter, Standing};
use farthing_rails::failure::{Class, Failure};
use farthing_rails::order::{Order, Party};
use farthing_rails::registry::Registry;
use farthing_rails::route::{self, Router};
use farthing_rails::simulator::{Conditions, Script, SimulatedRail};
use farthing_rails::workflow::books::{fees_account, owed_account, rail_account, transit_account};
use farthing_rails::workflow::{
    Clock, Config, Desk, DeskError, Payment, Phase, Routed, Worker, Workflow, Worth,
};
use futures::FutureExt as _;
use futures::future::BoxFuture;

use crate::e2e::support::Cluster;

const LEDGER: u32 = 978;
const PAYER: AccountId = AccountId(1);
/// The payer's opening balance.
const FUNDS: i128 = 10_000_000_000;
/// So many seconds pass in one.
const SPEED: u32 = 100;
/// 2026-03-02, a Monday.
const START: u64 = 1_772_445_600_000_000_000;
const RAILS: [&str; 3] = ["fast", "cheap", "slow"];

fn registry() -> Registry {
    let rails = RAILS.iter().zip([20, 5, 1]).map(|(name, fee)| {
        format!(
            "[[rail]]\nname = \"{name}\"\nadapter = \"simulated\"\n[rail.currencies.EUR]\namount_max = 100000\nfee = [{{ fixed = {fee} }}]\n"
        )
    });
    Registry::load(&rails.collect::<String>()).unwrap()
}

/// Each class of failure happens, and an answer in ten is lost.
fn rails(seed: u64) -> BTreeMap<String, Arc<SimulatedRail>> {
    let rails = RAILS.iter().zip(0..).map(|(name, number)| {
        let classes = Class::ALL.map(|class| {
            let weight = match class {
                Class::UnknownOutcome => 8.0,
                Class::InvalidDestination | Class::RiskReview | Class::Permanent => 0.3,
                _ => 1.0,
            };
            (class, weight)
        });
        let conditions = Conditions {
            success_rate: 0.6,
            failures: BTreeMap::from(classes),
            latency_ms_p50: 300,
            latency_ms_p99: 3_000,
            unknown_after_ms: 10_000,
            unknown_paid_share: 0.4,
            unknown_late_share: 0.3,
            late_after_s: 12,
            ..Conditions::default()
        };
        let script = Script::steady(seed + number, conditions);
        let rail = SimulatedRail::new(script, START, SPEED).unwrap();
        ((*name).to_owned(), Arc::new(rail))
    });
    rails.collect()
}

fn payment(amount: u64, deadline_s: u32) -> Payment {
    let party = |name: &str| Party {
        name: name.to_owned(),
        account: "DE89370400440532013000".to_owned(),
        bank: String::new(),
    };
    Payment {
        account: PAYER,
        ledger: LEDGER,
        code: 7,
        currency: "EUR".parse().unwrap(),
        amount,
        debtor: party("Payer"),
        creditor: party("Payee"),
        remittance: String::new(),
        deadline_s,
        rail: None,
    }
}

fn top_up() -> Transfer {
    Transfer {
        id: TransferId(ids::new()),
        debit_account_id: AccountId(2),
        credit_account_id: PAYER,
        amount: FUNDS.unsigned_abs(),
        ledger: LEDGER,
        code: 1,
        ..Transfer::default()
    }
}

async fn prepare(client: &Client, desk: &Desk, rails: &[&str]) {
    // Four decimals: cents are a hundred units.
    let ledger = Ledger::new(LEDGER, "EUR", 4);
    client.create_ledgers(&[ledger]).await.unwrap();
    let account = |id| Account {
        id,
        ledger: LEDGER,
        code: 1,
        ..Account::default()
    };
    client
        .create_accounts(vec![account(PAYER), account(AccountId(2))])
        .await
        .unwrap();
    let mut funds = vec![top_up()];
    for rail in rails {
        desk.open_accounts(rail, LEDGER, true).await.unwrap();
        funds.push(Transfer {
            id: TransferId(ids::new()),
            debit_account_id: rail_account(rail, LEDGER),
            credit_account_id: AccountId(2),
            amount: 10_000_000_000,
            ledger: LEDGER,
            code: 1,
            ..Transfer::default()
        });
    }
    for outcome in client.create_transfers(funds).await.unwrap() {
        assert!(outcome.is_success(), "{outcome:?}");
    }
}

fn config(rails: &BTreeMap<String, Arc<SimulatedRail>>, clock: &Arc<Clock>, seed: u64) -> Config {
    let adapters = rails
        .iter()
        .map(|(name, rail)| (name.clone(), Arc::clone(rail) as Arc<dyn Adapter>));
    config_of(registry(), adapters.collect(), clock, seed)
}

fn config_of(
    registry: Registry,
    adapters: BTreeMap<String, Arc<dyn Adapter>>,
    clock: &Arc<Clock>,
    seed: u64,
) -> Config {
    let router = Router::new(&registry, route::Config::default(), seed).unwrap();
    let chooser = Routed::new(registry, router, Worth::default());
    Config {
        clock: Arc::clone(clock),
        poll_interval: Duration::from_millis(20),
        ..Config::new(adapters, Arc::new(chooser))
    }
}

/// Waits until a payment stands so.
async fn until(desk: &Desk, id: u128, wanted: &str) -> Workflow {
    let begun = Instant::now();
    loop {
        let found = desk.show(id).await.unwrap().workflow;
        if found.phase.name() == wanted {
            return found;
        }
        assert!(
            begun.elapsed() < Duration::from_secs(30),
            "not {wanted}: {found:?}"
        );
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// What debits and credits leave, in the ledger's smallest unit: debits first.
async fn balance(client: &Client, id: AccountId) -> i128 {
    let account = client
        .lookup_accounts(&[id])
        .await
        .unwrap()
        .pop()
        .flatten()
        .unwrap();
    assert_eq!(
        (account.debits_pending, account.credits_pending),
        (0, 0),
        "money is still kept"
    );
    i128::try_from(account.debits_posted).unwrap() - i128::try_from(account.credits_posted).unwrap()
}

async fn paid_out(client: &Client) -> i128 {
    FUNDS + balance(client, PAYER).await
}

#[test]
fn payments_are_made_once_while_workers_are_killed() {
    let cluster = Cluster::start();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster
            .way()
            .client()
            .deadline(Duration::from_secs(60))
            .connect()
            .await
            .unwrap();
        let desk = Desk::new(&client);
        prepare(&client, &desk, &RAILS).await;
        let mut payments = HashMap::new();
        let count = farthing_testkit::sized(30, 150);
        for number in 0..count as u64 {
            let (id, amount) = (ids::new(), 100 + number);
            // Who pays names the payment to the rail, so that the rail's records can be counted by payment.
            let mut payment = Payment {
                remittance: format!("{id:032x}"),
                // Longer than the test may run, so that a slow machine fails no payment.
                ..payment(amount, 86_400)
            };
            // One invalid destination would suspend a shared bank account, and fail all later payouts.
            let account = 370_400_440_532_013_000 + u128::from(number);
            let check = 98 - (account * 1_000_000 + 131_400) % 97;
            payment.creditor.account = format!("DE{check:02}{account}");
            assert!(desk.start(id, &payment, START).await.unwrap());
            assert!(
                !desk.start(id, &payment, START).await.unwrap(),
                "the same payment begins once"
            );
            payments.insert(payment.remittance.clone(), (id, amount));
        }

        // Only now: what starting them takes is not taken from their deadline.
        let (rails, clock) = (rails(7), Arc::new(Clock::of_another_day(START, SPEED)));
        // Two workers at a time, each for a short while; the leader dies in between.
        let begun = Instant::now();
        let mut killed = 0_u64;
        loop {
            let workers: Vec<_> = (0..2)
                .map(|_| {
                    killed += 1;
                    let worker = Worker::new(&client, config(&rails, &clock, killed));
                    tokio::spawn(worker.run(std::future::pending()))
                })
                .collect();
            tokio::time::sleep(Duration::from_millis(150 + killed % 7 * 150)).await;
            for worker in workers {
                worker.abort();
            }
            if killed == 10 {
                let leader = cluster.wait_for_leader().to_string();
                cluster.ok(["cluster", "kill", &leader]);
                cluster.ok(["cluster", "restart", &leader]);
            }
            let open = desk.list(1_000).await.unwrap();
            // A payout under review would otherwise wait for its deadline.
            for found in open.iter().filter(|it| it.workflow.phase == Phase::Review) {
                desk.cancel(found.workflow.id, clock.now()).await.unwrap();
            }
            if killed >= 12
                && open.iter().all(|found| {
                    matches!(
                        found.workflow.phase,
                        Phase::Failed { .. } | Phase::Paid { .. }
                    )
                })
            {
                break;
            }
            assert!(
                begun.elapsed() < Duration::from_secs(400),
                "{} are open: {open:?}",
                open.len()
            );
        }

        let mut ends = BTreeMap::<&str, usize>::new();
        let mut paid_by_rail = BTreeMap::<&str, i128>::new();
        let mut paid_orders = HashMap::<String, usize>::new();
        for (name, rail) in &rails {
            for (order, fee) in rail.paid() {
                *paid_by_rail.entry(name).or_default() += i128::from(order.amount + fee) * 100;
                *paid_orders.entry(order.remittance).or_default() += 1;
            }
        }
        let mut spent = 0;
        for (remittance, (id, amount)) in &payments {
            // Itself, or the smaller ones that it became, which have the same words for the payee.
            let (mut looked_at, mut ends_of, mut sum) = (vec![*id], 0, 0);
            while let Some(id) = looked_at.pop() {
                let found = desk.show(id).await.unwrap().workflow;
                *ends.entry(found.phase.name()).or_default() += 1;
                match found.phase {
                    Phase::Divided { parts } => looked_at.extend(parts),
                    Phase::Paid { .. } => {
                        ends_of += 1;
                        sum += found.payment.amount;
                    }
                    _ => {}
                }
            }
            let paid = paid_orders.get(remittance).copied().unwrap_or(0);
            assert_eq!(paid, ends_of, "{remittance}");
            assert!(sum <= *amount);
            spent += i128::from(sum) * 100;
        }
        assert_eq!(paid_out(&client).await, spent);
        assert_eq!(balance(&client, transit_account(LEDGER)).await, 0);
        let fees = balance(&client, fees_account(LEDGER)).await;
        let mut at_rails = 0;
        for rail in RAILS {
            let owed = balance(&client, owed_account(rail, LEDGER)).await;
            let left = balance(&client, rail_account(rail, LEDGER)).await + owed;
            assert_eq!(
                10_000_000_000 - left,
                paid_by_rail.get(rail).copied().unwrap_or(0),
                "{rail}"
            );
            at_rails += 10_000_000_000 - left;
        }
        assert_eq!(at_rails, spent + fees);
        // Four in ten orders fail, and nearly all payments are made nevertheless.
        assert!(
            ends["paid"] > farthing_testkit::sized(count * 2 / 3, 135),
            "{ends:?}"
        );
    });
}

#[test]
fn a_payment_is_looked_at_called_back_and_tried_again() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        let desk = Desk::new(&client);
        prepare(&client, &desk, &RAILS).await;
        let now = START;
        let id = ids::new();
        desk.start(id, &payment(500, 60), now).await.unwrap();
        let other = payment(501, 60);
        assert!(matches!(
            desk.start(id, &other, now).await,
            Err(DeskError::IdTaken)
        ));
        assert!(matches!(
            desk.show(ids::new()).await,
            Err(DeskError::NotFound)
        ));
        let dollars = Payment {
            currency: "USD".parse().unwrap(),
            ..payment(500, 60)
        };
        assert!(matches!(
            desk.start(ids::new(), &dollars, now).await,
            Err(DeskError::Currency { .. })
        ));
        assert_eq!(desk.list(10).await.unwrap().len(), 1);

        let cancelled = desk.cancel(id, now).await.unwrap();
        assert_eq!(cancelled.workflow.phase, Phase::Cancelled { at: now });
        assert_eq!(paid_out(&client).await, 0, "the money is back");
        assert!(desk.list(10).await.unwrap().is_empty());
        assert!(matches!(
            desk.retry(id, now).await,
            Err(DeskError::Phase {
                is: "cancelled",
                ..
            })
        ));

        // Its deadline passes while nobody works; then it fails, is listed, tried again, and paid by a rail that works.
        let id = ids::new();
        desk.start(id, &payment(500, 3_000), now).await.unwrap();
        let clock = Arc::new(Clock::of_another_day(now + 3_600_000_000_000, SPEED));
        let rail = Arc::new(SimulatedRail::new(Script::default(), START, SPEED).unwrap());
        let rails = RAILS.map(|name| (name.to_owned(), Arc::clone(&rail)));
        let config = config(&BTreeMap::from(rails), &clock, 1);
        let worker = tokio::spawn(Worker::new(&client, config).run(std::future::pending()));
        until(&desk, id, "failed").await;
        assert_eq!(
            desk.list(10).await.unwrap().len(),
            1,
            "somebody has to see it"
        );
        assert_eq!(paid_out(&client).await, 0);
        desk.retry(id, clock.now()).await.unwrap();
        until(&desk, id, "paid").await;
        assert_eq!(paid_out(&client).await, 50_000);
        worker.abort();
    });
}

/// Has every order, and never decides.
struct Silent;

impl Adapter for Silent {
    fn send<'a>(&'a self, _: &'a Order, _: u64) -> BoxFuture<'a, Result<Standing, Failure>> {
        async { Ok(Standing::Accepted) }.boxed()
    }

    fn ask<'a>(&'a self, _: &'a Order, _: u64) -> BoxFuture<'a, Result<Standing, Failure>> {
        async { Ok(Standing::Accepted) }.boxed()
    }
}

#[test]
fn somebody_is_told_of_a_payment_that_no_rail_decides() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        let desk = Desk::new(&client);
        prepare(&client, &desk, &RAILS).await;
        let silent = || {
            let rails = RAILS.map(|name| (name.to_owned(), Arc::new(Silent) as Arc<dyn Adapter>));
            BTreeMap::from(rails)
        };
        let clock = Arc::new(Clock::of_another_day(START, SPEED));
        let id = ids::new();
        desk.start(id, &payment(500, 3_600), START).await.unwrap();
        let first = Worker::new(&client, config_of(registry(), silent(), &clock, 1));
        let first = tokio::spawn(first.run(std::future::pending()));
        until(&desk, id, "sent").await;
        first.abort();

        let later = Arc::new(Clock::of_another_day(START + 3 * 86_400_000_000_000, SPEED));
        // The rail was taken out of the file; then it is back, and says nothing for days.
        for (adapters, clock) in [(BTreeMap::new(), &clock), (silent(), &later)] {
            let worker = Worker::new(&client, config_of(registry(), adapters, clock, 2));
            let progress = worker.progress();
            let worker = tokio::spawn(worker.run(std::future::pending()));
            let begun = Instant::now();
            while progress.lock().unwrap().stuck == 0 {
                assert!(begun.elapsed() < Duration::from_secs(30), "nobody is told");
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            worker.abort();
        }
    });
}

#[test]
fn the_first_payment_of_a_ledger_may_come_before_any_worker() {
    let cluster = Cluster::start_nodes(1, &[]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let client = cluster.way().client().connect().await.unwrap();
        let ledger = Ledger::new(LEDGER, "EUR", 4);
        client.create_ledgers(&[ledger]).await.unwrap();
        let payer = Account {
            id: PAYER,
            ledger: LEDGER,
            code: 1,
            ..Account::default()
        };
        let bank = Account {
            id: AccountId(2),
            ..payer
        };
        client.create_accounts(vec![payer, bank]).await.unwrap();
        assert!(client.create_transfers(vec![top_up()]).await.unwrap()[0].is_success());
        let desk = Desk::new(&client);
        let started = desk.start(ids::new(), &payment(500, 60), START).await;
        assert!(started.unwrap());
    });
}
