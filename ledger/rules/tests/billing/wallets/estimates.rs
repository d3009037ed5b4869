//! The estimate does not change the bill.

use farthing_testkit::{Random, sized};

use super::*;

#[test]
fn overlapping_calls_spend_credit_in_any_order() {
    for (level, is_reversed, expected) in [
        (3, false, (1_860, 440)),
        (4, false, (2_000, 300)),
        (4, true, (2_000, 300)),
    ] {
        let mut world = World::at_level(level, 2_000);
        world.ok(grant(500, 60));
        let mut holds = [200; 10].map(|amount| world.ok(hold(amount, 0)));
        if is_reversed {
            holds.reverse();
        }
        world.all(holds.map(|held| Order::settle(&held, 20)));
        assert_eq!(world.cash_and_credit(), expected);
    }
}

#[test]
fn a_wallet_with_holds_pays_like_a_twin_without_them() {
    let remaining = |world: &World| -> Vec<u128> {
        world
            .wallet()
            .grants
            .iter()
            .map(|grant| grant.remaining + grant.held)
            .collect()
    };
    for seed in 0..sized(20, 200) {
        let (mut world, mut twin) = (World::new(100_000), World::new(100_000));
        let (mut random, mut holds) = (Random::new(seed), Vec::new());
        for step in 0..80 {
            let amount = u128::from(1 + random.below(30));
            let order = if step % 10 == 0 {
                grant(4 * amount, 60 + random.below(9))
            } else {
                charge(amount)
            };
            match random.below(8) {
                _ if step % 10 == 0 => world.ok(order.clone()),
                0..4 => {
                    holds.push(world.ok(hold(3 * amount, 0)));
                    continue;
                }
                kind @ 4..7 if !holds.is_empty() => {
                    let held = holds.swap_remove(random.index(holds.len()));
                    if kind == 4 {
                        world.ok(Order::book(&[void(&held)]));
                        continue;
                    }
                    world.ok(Order::settle(&held, amount))
                }
                _ => world.ok(order.clone()),
            };
            twin.ok(order);
            assert_eq!(remaining(&world), remaining(&twin), "seed {seed}");
        }
        world.all(holds.iter().map(|held| Order::book(&[void(held)])));
        assert_eq!(world.cash_and_credit(), twin.cash_and_credit());
    }
}

#[test]
fn a_hold_stays_covered_when_a_charge_takes_its_credit() {
    let mut world = World::new(4);
    world.ok(grant(10, 60));
    let held = world.ok(hold(10, 0));
    assert_eq!(world.send(charge(5)), DECLINED);
    world.ok(charge(4));
    assert_eq!(
        (world.draw().credit(), world.cash_and_credit()),
        (4, (0, 0))
    );
    world.wait(60);
    world.sweep();
    world.ok(Order::settle(&held, 10));
    assert_eq!((world.draw().credit(), world.balance(WALLET)), (6, 0));
}

#[test]
fn a_hold_for_cash_is_captured_in_cash() {
    let mut world = World::new(20);
    world.ok(grant(50, 60));
    let held = world.ok(hold(10, 0).with(|options| options.cash_only = 1));
    world.ok(Order::settle(&held, 10));
    world.plain(&[pending(10, 0)]);
    world.plain(&[post(&world.last(), 10)]);
    assert_eq!(world.cash_and_credit(), (0, 50));
}
