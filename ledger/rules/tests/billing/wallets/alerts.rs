//! Low-balance events.

use farthing_ledger::billing::wallet::Notice;

use super::*;

/// The funds that each event reported.
fn alerts(world: &World) -> Vec<u128> {
    world
        .notices()
        .filter_map(|notice| match notice {
            Notice::LowBalance(_, funds) => Some(funds),
            _ => None,
        })
        .collect()
}

#[test]
fn an_alert_fires_once_until_the_funds_reach_the_higher_level() {
    let mut world = World::new(100);
    world.all([Order::alert(WALLET, 50, 60), charge(50), hold(1, 1)]);
    world.wait(1);
    world.all([grant(9, 60), charge(20)]);
    assert_eq!(alerts(&world), [49]);
    assert_eq!(world.plain(&[payment(BANK, WALLET, 21)]), 0);
    assert_eq!(world.plain(&[payment(WALLET, BANK, 15)]), 0);
    assert_eq!(alerts(&world), [49, 45]);
}

#[test]
fn a_dip_within_a_transaction_or_chain_is_no_crossing() {
    let mut world = World::new(100);
    let dip = [payment(WALLET, BANK, 90), payment(BANK, WALLET, 90)];
    world.all([Order::alert(WALLET, 50, 60), Order::book(&dip)]);
    assert_eq!(world.plain(&dip), 0);
    assert_eq!(world.send(Order::book(&[dip[0]; 2])), DECLINED);
    assert!(alerts(&world).is_empty());
}

#[test]
fn expired_credit_causes_an_alert() {
    let mut world = World::new(10);
    world.all([grant(90, 60), Order::alert(WALLET, 50, 60)]);
    world.wait(60);
    world.sweep();
    assert_eq!(alerts(&world), [10]);
}

#[test]
fn a_wallet_that_starts_low_or_has_no_alert_is_silent() {
    let mut world = World::new(10);
    world.all([
        Order::alert(WALLET, 50, 60),
        charge(1),
        grant(90, 60),
        Order::alert(WALLET, 0, 0),
        charge(99),
    ]);
    assert!(alerts(&world).is_empty());
}

#[test]
fn an_alert_that_ignores_holds_follows_only_posted_charges() {
    for (ignores_holds, events) in [(false, 5), (true, 0)] {
        let mut world = World::new(2_000);
        world.all([
            grant(1_000, 60),
            Order::alert(WALLET, 1_000, 1_200)
                .with(|options| options.alert_ignores_holds = ignores_holds),
        ]);
        for _ in 0..5 {
            let holds = [300; 7].map(|amount| world.ok(hold(amount, 0)));
            world.all(holds.map(|held| Order::settle(&held, 2)));
        }
        assert_eq!(
            (alerts(&world).len(), world.balance(WALLET)),
            (events, 2_930)
        );
        let held = world.ok(hold(2_500, 0));
        world.ok(Order::settle(&held, 1_931));
        assert_eq!(
            alerts(&world)[events..],
            [if ignores_holds { 999 } else { 430 }]
        );
    }
}

#[test]
fn an_alert_that_is_set_at_sign_up_arms_at_its_threshold() {
    for (level, events) in [(3, 0), (4, 1)] {
        let mut world = World::at_level(level, 0);
        world.ok(Order::alert(WALLET, 10, 12));
        for _ in 0..2 {
            world.all([Order::book(&[payment(BANK, WALLET, 11)]), charge(11)]);
        }
        assert_eq!(alerts(&world).len(), events);
    }
}
