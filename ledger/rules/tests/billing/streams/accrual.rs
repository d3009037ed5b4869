//! Accrual against a naive model. `FARTHING_STREAM_SEEDS` sets the number of schedules.

use std::collections::BTreeSet;

use farthing_ledger::{CreateTransferStatus, TIMESTAMP_MAX};
use farthing_testkit::Random;

use super::*;
use crate::model::number;

/// Keeps every interval and adds them up anew each time, so it carries no remainder.
#[derive(Default)]
struct Naive {
    /// Rates and their durations in ns.
    intervals: Vec<(u128, u64)>,
    rate: u128,
    is_paused: bool,
    is_closed: bool,
    payer: u128,
    funded: u128,
    escrow: u128,
    payee: u128,
}

impl Naive {
    fn apply(&mut self, elapsed: u64, change: &StreamChange) -> u32 {
        if !self.is_paused && !self.is_closed {
            self.intervals.push((self.rate, elapsed));
        }
        if self.is_closed && change.action != Action::Settle {
            return BillingStatus::StreamClosed.code();
        }
        if change.amount > self.payer {
            return CreateTransferStatus::ExceedsCredits.code();
        }
        self.payer -= change.amount;
        self.escrow += change.amount;
        self.funded += change.amount;
        match change.action {
            Action::Open | Action::SetRate => self.rate = change.rate,
            Action::Pause | Action::Resume => self.is_paused = change.action == Action::Pause,
            Action::Settle | Action::Close => {
                let earned: u128 = self
                    .intervals
                    .iter()
                    .map(|&(rate, ns)| rate * u128::from(ns))
                    .sum();
                let total = self.funded.min(earned / 10_u128.pow(18));
                self.escrow -= total - self.payee;
                self.payee = total;
            }
            _ => {}
        }
        if change.action == Action::Close {
            self.is_closed = true;
            self.payer += std::mem::take(&mut self.escrow);
        }
        0
    }
}

/// Runs a seed's schedule with `settlements` extra settlements between its changes. Returns the final balances.
fn run(seed: u64, settlements: u64, statuses: &mut BTreeSet<u32>) -> [u128; 3] {
    let mut random = Random::new(seed);
    let size = random.pick(&[1_u128, 1_000, 1_000_000_000_007]);
    let (mut world, mut model) = (
        World::new(300 * size),
        Naive {
            payer: 300 * size,
            ..Naive::default()
        },
    );
    for position in 0..20 {
        let action = match position {
            0 => Action::Open,
            17 => Action::Close,
            _ => random.pick(&[
                Action::TopUp,
                Action::SetRate,
                Action::Pause,
                Action::Resume,
            ]),
        };
        let next = change(
            action,
            size * u128::from(1 + random.below(100)),
            size * u128::from(1 + random.below(10 * NS_PER_S)),
        );
        let gap = 1_000 + random.below(10 * NS_PER_S);
        let extra = if position == 0 { 0 } else { settlements };
        let part = gap / (extra + 1);
        let steps = (0..extra).map(|_| (part, change(Action::Settle, 0, 0)));
        for (elapsed, change) in steps.chain([(gap - extra * part, next)]) {
            world.time += elapsed;
            let status = world.change(change);
            assert_eq!(status, model.apply(elapsed, &change), "seed {seed}");
            assert_eq!(
                world.balances(),
                [model.payer, model.escrow, model.payee],
                "seed {seed}"
            );
            let stream = world.stream();
            assert_eq!(
                stream.due() + stream.remaining(),
                model.escrow,
                "seed {seed}"
            );
            statuses.insert(status);
        }
    }
    world.verify();
    world.balances()
}

#[test]
fn the_total_paid_does_not_depend_on_how_often_it_is_settled() {
    let mut statuses = BTreeSet::new();
    for seed in 0..number("FARTHING_STREAM_SEEDS", 50) {
        let only_at_close = run(seed, 0, &mut statuses);
        for settlements in [1, 13] {
            assert_eq!(
                run(seed, settlements, &mut statuses),
                only_at_close,
                "seed {seed}"
            );
        }
    }
    assert_eq!(statuses.len(), 3, "{statuses:?}");
}

#[test]
fn a_dry_stream_builds_arrears_that_a_top_up_covers_and_closing_cancels() {
    let mut world = World::new(100);
    world.change(change(Action::Open, 10, 3 * PER_SECOND));
    assert_eq!(world.stream().runs_dry_at(), Some(NS_PER_S + 3_333_333_334));
    world.time += 10 * NS_PER_S;
    world.act(Action::Settle);
    assert_eq!(world.balances(), [90, 0, 10]);
    assert_eq!(
        (world.stream().arrears(), world.stream().runs_dry_at()),
        (20, None)
    );
    world.change(change(Action::TopUp, 5, 0));
    world.act(Action::Close);
    assert_eq!(
        (world.balances(), world.stream().arrears()),
        ([85, 0, 15], 0)
    );
}

#[test]
fn extreme_rates_and_amounts_do_not_overflow() {
    let funds = u128::MAX / 2;
    for (rate, paid, runs_dry) in [(1, 9, false), (u128::MAX, funds, true)] {
        let mut world = World::new(funds);
        world.change(change(Action::Open, funds, rate));
        assert_eq!(world.stream().runs_dry_at().is_some(), runs_dry);
        world.time = TIMESTAMP_MAX - NS_PER_S;
        world.act(Action::Close);
        assert_eq!(world.balances(), [funds - paid, 0, paid]);
        world.verify();
    }
}

#[test]
fn a_clock_that_goes_back_returns_nothing_to_the_payer() {
    let mut world = World::new(100);
    world.change(change(Action::Open, 100, PER_SECOND));
    world.time += 30 * NS_PER_S;
    world.transfer(plain(BANK, PAYER, 0));
    world.time = NS_PER_S;
    world.act(Action::Close);
    assert_eq!(world.balances(), [70, 0, 30]);
}
