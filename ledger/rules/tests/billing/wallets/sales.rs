//! Credit that is sold. [`PROMOTIONS`] stands for the income account that gets its remainder.

use super::*;

pub(super) fn sell(amount: u128) -> Order {
    Order::granting(
        Transfer {
            user_data_128: PROMOTIONS,
            ..payment(BANK, WALLET, amount)
        },
        lasting(60),
    )
}

fn books(world: &World) -> [i128; 4] {
    [BANK, WALLET, REVENUE, PROMOTIONS].map(|id| world.balance(id))
}

#[test]
fn the_remainder_becomes_income() {
    let mut world = World::new(0);
    world.all([sell(100), charge(30)]);
    world.wait(60);
    world.sweep();
    assert_eq!(books(&world), [-100, 0, 30, 70]);
}

#[test]
fn a_chargeback_at_any_time_costs_the_customer_what_was_spent() {
    for (first, second) in (0..6).flat_map(|first| (first..6).map(move |second| (first, second))) {
        let mut world = World::new(0);
        let sold = world.ok(sell(100));
        let charged = world.ok(charge(30));
        let held = world.ok(hold(20, 0));
        for step in 0..6 {
            for (_, amount) in [(first, 60), (second, 40)]
                .into_iter()
                .filter(|(at, _)| *at == step)
            {
                world.ok(Order::reverse(&sold, amount).incurred());
            }
            match step {
                0 => world.wait(60),
                2 => world.all([Order::settle(&held, 5)]),
                3 => world.all([Order::refund(&charged, 2)]),
                _ => _ = world.sweep(),
            }
        }
        assert_eq!(books(&world), [0, -33, 33, 0], "steps {first} and {second}");
        assert_eq!(world.cash_and_credit(), (-33, 0));
        assert_eq!(
            world.send(Order::reverse(&sold, 1).incurred()),
            BillingStatus::ExceedsRefundable.code()
        );
    }
}

#[test]
fn an_ordinary_refund_takes_no_other_credit_and_records_no_debt() {
    let mut world = World::new(0);
    let sold = world.ok(sell(100));
    world.all([charge(30), grant(50, 1)]);
    assert_eq!(world.send(Order::reverse(&sold, 71)), DECLINED);
    world.ok(Order::reverse(&sold, 70));
    assert_eq!(world.cash_and_credit(), (0, 50));
}

#[test]
fn credit_that_was_charged_back_does_not_return_with_a_refund() {
    for (charged_back, expected) in [(100, (50, 0)), (80, (50, 20))] {
        let mut world = World::new(50);
        let sold = world.ok(sell(100));
        let charged = world.ok(charge(30));
        world.ok(Order::reverse(&sold, charged_back).incurred());
        world.all([5, 25].map(|amount| Order::refund(&charged, amount)));
        assert_eq!(world.cash_and_credit(), expected);
    }
}
