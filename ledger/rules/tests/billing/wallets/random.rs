//! Seeded histories: the simulator's workload against the reference checker, and commands that no node would build.

use farthing_ledger::EntryReader;
use farthing_ledger::billing::Command;
use farthing_models::billing::{Batch, Workload};
use farthing_models::wallets::{Checker, LEVEL};
use farthing_rules::{Applier, MemoryState, invariants};
use farthing_testkit::{Random, sized};

use super::*;
use crate::properties::entry;
use crate::support::step;

#[test]
fn the_workload_agrees_with_the_reference_checker() {
    for seed in 0..sized(30, 300) {
        let (mut workload, mut random) = (Workload::new(seed), Random::new(seed));
        let (mut state, mut applier, mut checker) =
            (MemoryState::new(), Applier::new(), Checker::default());
        let mut time = 1;
        let level = RequestBuilder::new(b"")
            .settings(&[LEVEL])
            .finish()
            .unwrap();
        step(&mut state, &mut applier, &entry(time, &[level]));
        for _ in 0..80 {
            let longest_s = if random.one_in(20) { DAY_S } else { 1 };
            time += random.below(longest_s * NS_PER_S);
            let mut batches: Vec<_> = (0..=random.below(3)).map(|_| workload.batch()).collect();
            batches.extend(random.one_in(4).then(|| Batch::sweeps(&state)).flatten());
            let mut requests: Vec<_> = batches
                .iter()
                .map(|batch| batch.add_to(RequestBuilder::new(b"")).finish().unwrap())
                .collect();
            requests.insert(
                random.index(requests.len() + 1),
                RequestBuilder::new(b"").pulse().finish().unwrap(),
            );
            let bytes = entry(time, &requests);
            let applied = step(&mut state, &mut applier, &bytes);
            assert_eq!(
                checker.follow(&EntryReader::new(&bytes).unwrap(), &applied, &state),
                Ok(()),
                "seed {seed}"
            );
        }
        invariants::check_all(&state).unwrap();
        assert!(state.account(AccountId(PROMOTIONS)).unwrap().credits_posted > 0);
    }
}

fn account(random: &mut Random) -> u128 {
    random.pick(&[
        WALLET, WALLET, WALLET, WALLET, TEAM, TEAM, BANK, REVENUE, PROMOTIONS, 0,
    ])
}

fn amount(random: &mut Random) -> u128 {
    match random.one_in(12) {
        true => random.pick(&[0, AMOUNT_MAX / 2, AMOUNT_MAX]),
        false => random.below(40).into(),
    }
}

fn recent(random: &mut Random, transfers: impl DoubleEndedIterator<Item = Transfer>) -> Transfer {
    transfers.rev().nth(random.index(4)).unwrap_or_default()
}

fn transfers(random: &mut Random, held: &Transfer) -> Vec<Transfer> {
    (0..=random.below(3))
        .map(|_| {
            let plain = payment(account(random), account(random), amount(random));
            match random.below(9) {
                0 => void(held),
                1 => post(held, plain.amount),
                2 => Transfer {
                    flags: TransferFlags(random.below(64) as u16),
                    pending_id: random.pick(&[held.id, TransferId::ZERO]),
                    ..plain
                },
                3..6 => Transfer {
                    flags: TransferFlags::PENDING,
                    timeout: random.pick(&[0, 1]),
                    ..plain
                },
                _ => plain,
            }
        })
        .collect()
}

fn order(random: &mut Random, state: &MemoryState, held: &Transfer) -> Order {
    let earlier = recent(random, state.transfers().iter().map(|row| row.transfer));
    let (account, amount) = (account(random), amount(random));
    match random.below(16) {
        0 | 1 => Order::grant(account, amount, lasting(random.pick(&[1, DAY_S]))),
        2 => Order::revoke(&earlier),
        3 => Order::limit(
            account,
            random.pick(&Period::ALL),
            random.pick(&[None, amount.checked_mul(5)]),
        ),
        4 => Order::alert(account, amount, 20),
        5 => Order::update(account, Some(amount)),
        6 | 7 => Order::refund(&earlier, amount),
        8 | 9 => Order::settle(held, amount),
        10 => Order::sweeps(state).pop().unwrap_or_else(|| charge(amount)),
        _ => Order::book(&transfers(random, held)),
    }
}

/// Dropping the world checks the invariants and merges the requests.
#[test]
fn odd_options_break_no_invariant_and_read_only_prefetched_rows() {
    for seed in 0..sized(30, 500) {
        let (mut world, random) = (World::at_level(3 + seed % 2, 100), &mut Random::new(seed));
        for _ in 0..150 {
            world.principal = random.pick(&["client/shop", "client/agent", "edge/one"]);
            let held = recent(
                random,
                world.state.pendings().iter().map(|hold| hold.transfer),
            );
            let mut odd = order(random, &world.state, &held);
            if random.one_in(8) {
                odd.options = order(random, &world.state, &held).options;
            }
            if let Command::Legacy(transaction) = &mut odd.command {
                transaction.declined = random.one_in(30).then_some((0, DECLINED));
                let options = &mut odd.options;
                for mask in [
                    &mut options.up_to,
                    &mut options.takes_rest,
                    &mut options.debt,
                    &mut options.settles,
                    &mut options.cash_only,
                    &mut options.unlimited,
                    &mut options.incurred,
                    &mut options.closed_debits,
                ] {
                    if random.one_in(8) {
                        *mask = random.number();
                    }
                }
            }
            let odd = odd
                .by(random.pick(&["", "", "agent", "other"]))
                .keyed(world.id());
            world.batch([odd]);
            if random.one_in(3) {
                world.plain(&transfers(random, &held));
            }
            if random.one_in(5) {
                world.wait(random.pick(&[0, 1, HOUR_S]));
            }
        }
    }
}
