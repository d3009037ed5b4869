//! Seeded schedules with racing and killed workers, restores, and an operator who asks the bank.
//! `FARTHING_PAYOUT_SEEDS=0..10000` chooses the seeds.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use farthing_test_bank::{Faults, Truth};
use futures::future::BoxFuture;
use rand::rngs::SmallRng;
use rand::{Rng as _, SeedableRng as _};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::world::{HOUR_MS, World, poll_returns};
use crate::adapter::{Adapter, Now, Returns, Standing};
use crate::failure::{Class, Failure};
use crate::order::Order;
use crate::workflow::Phase;
use crate::workflow::operator::{Action, UNKNOWN_ORDER};
use crate::workflow::worker::lock;

const PAYOUTS: u128 = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Rule {
    Current,
    /// "Not found" after the order's expiry counts as a rejection.
    Timeout,
    /// Workers do not notice a restore.
    BlindRestore,
}

struct TrustsTimeouts(Arc<dyn Adapter>);

impl Adapter for TrustsTimeouts {
    fn send<'a>(&'a self, order: &'a Order, now: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        self.0.send(order, now)
    }

    fn ask<'a>(&'a self, order: &'a Order, now: Now) -> BoxFuture<'a, Result<Standing, Failure>> {
        Box::pin(async move {
            match self.0.ask(order, now).await? {
                Standing::Never if now.saturating_sub(5_000_000_000) > order.valid_until => Ok(
                    Standing::Refused(Failure::new(Class::UnknownOutcome, "never", "")),
                ),
                standing => Ok(standing),
            }
        })
    }

    fn returns(&self, now: Now) -> BoxFuture<'_, Result<Returns, Failure>> {
        self.0.returns(now)
    }
}

type Counts = BTreeMap<&'static str, u64>;

/// Answers an alert with the truth. A payout that raised none is left alone, so the operator hides no mistake.
async fn operate(world: &World, id: u128, counts: &mut Counts) {
    let Some(payout) = world.payout(id).await else {
        return;
    };
    let truth = lock(&world.bank).truth(&id.to_string(), world.now_ms());
    let has_unmatched_return = matches!(&payout.workflow.phase, Phase::Paid { attempt, .. } if attempt.order == UNKNOWN_ORDER);
    let action = match &truth {
        Truth::Paid(rail) if payout.needs_operator() => Action::Paid(Some(rail), None),
        Truth::Unpaid if payout.needs_operator() => Action::Unpaid,
        Truth::Unpaid if has_unmatched_return => Action::Returned(None),
        _ => return,
    };
    *counts.entry("operator decisions").or_default() +=
        u64::from(world.act(id, action).await.is_ok());
}

async fn play(seed: u64, rule: Rule) -> (Vec<&'static str>, Counts) {
    let mut random = SmallRng::seed_from_u64(seed ^ 1 << 40);
    let lag_ms = [1_000, 70_000, 6 * HOUR_MS][random.random_range(0..3)];
    let deadline_s = [60, 3_600, 86_400, 864_000][random.random_range(0..4)];
    let mut world = World::new(seed, Faults::awkward(lag_ms, 120 * HOUR_MS));
    for adapter in world
        .adapters
        .values_mut()
        .filter(|_| rule == Rule::Timeout)
    {
        *adapter = Arc::new(TrustsTimeouts(Arc::clone(adapter)));
    }
    let (mut backup, mut counts) = (world.backup(), Counts::new());
    let mut workers = [(); 2].map(|()| (world.worker(), JoinSet::new()));
    world.start(1, None, deadline_s).await;
    *lock(&world.ledger.faults) = 0.02;
    for _ in 0..60 {
        let id = random.random_range(1..=PAYOUTS);
        let (worker, tasks) = &mut workers[random.random_range(0..2)];
        match random.random_range(0..100) {
            0..45 => {
                for entry in world.due() {
                    let worker = Arc::clone(worker);
                    tasks.spawn(async move { drop(worker.carry(entry).await) });
                }
                sleep(Duration::from_millis(random.random_range(0..400))).await;
                if random.random_bool(0.15) {
                    while tasks.try_join_next().is_some() {}
                    *counts.entry("killed steps").or_default() += tasks.len() as u64;
                    tasks.shutdown().await;
                }
            }
            45..67 => {
                let most =
                    [2_000, 60_000, 60_000, HOUR_MS, 30 * HOUR_MS][random.random_range(0..5)];
                sleep(Duration::from_millis(random.random_range(0..most))).await;
            }
            67..77 => world.start(id, None, deadline_s).await,
            77..81 => drop(tasks.spawn(poll_returns(Arc::clone(worker)))),
            81..89 => operate(&world, id, &mut counts).await,
            89..94 => drop(world.act(id, Action::Retry).await),
            94..95 => drop(world.act(id, Action::Cancel).await),
            95..99 => backup = world.backup(),
            _ => {
                for (_, tasks) in &mut workers {
                    tasks.shutdown().await;
                }
                *counts.entry("restores").or_default() += 1;
                match rule {
                    Rule::BlindRestore => lock(&world.ledger.state).clone_from(&backup),
                    _ => world.restore(&backup),
                }
            }
        }
    }
    drop(workers);
    *lock(&world.ledger.faults) = 0.0;
    lock(&world.bank).faults = Faults::default();
    for id in 1..=PAYOUTS {
        world.start(id, None, deadline_s).await;
    }
    for round in 0..8 {
        world.work_after(round * 130 * HOUR_MS).await;
        for id in 1..=PAYOUTS {
            operate(&world, id, &mut counts).await;
        }
        if round > 0 && (1..=PAYOUTS).all(|id| world.balance(id).1 == 0) {
            break;
        }
    }
    for id in 1..=PAYOUTS {
        *counts
            .entry(world.payout(id).await.unwrap().workflow.phase.name())
            .or_default() += 1;
    }
    counts.extend(&lock(&world.bank).counts);
    (
        (1..=PAYOUTS)
            .filter_map(|id| world.check(id).err())
            .collect(),
        counts,
    )
}

fn run(seed: u64, rule: Rule) -> (Vec<&'static str>, Counts) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build();
    runtime.unwrap().block_on(play(seed, rule))
}

#[test]
fn every_schedule_agrees_with_the_banks_books() {
    let seeds = std::env::var("FARTHING_PAYOUT_SEEDS").unwrap_or_else(|_| "0..300".to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    let (mut all, mut failed) = (Counts::new(), Vec::new());
    for seed in first.parse().unwrap()..end.parse().unwrap() {
        let (violations, counts) = run(seed, Rule::Current);
        failed.extend(violations.into_iter().map(|it| (seed, it)));
        for (what, count) in counts {
            *all.entry(what).or_default() += count;
        }
    }
    println!("{all:#?}");
    assert_eq!(failed, []);
    for what in [
        "paid",
        "failed",
        "returned",
        "duplicates",
        "lost responses",
        "killed steps",
        "restores",
        "operator decisions",
    ] {
        assert!(all.get(what) > Some(&0), "no schedule had {what}");
    }
}

#[test]
fn a_seed_gives_one_history() {
    for seed in 0..5 {
        assert_eq!(run(seed, Rule::Current), run(seed, Rule::Current));
    }
}

#[test]
fn unsafe_rules_fail_the_checker() {
    for rule in [Rule::Timeout, Rule::BlindRestore] {
        for violation in ["paid twice", "paid and refunded"] {
            assert!(
                (0..300).any(|seed| run(seed, rule).0.contains(&violation)),
                "{violation}"
            );
        }
    }
}
