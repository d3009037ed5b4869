//! Spending limits of accounts and spenders.

use farthing_ledger::billing::Command;
use farthing_ledger::billing::legacy::{Leg, Transaction};

use super::*;

/// BerriAI/litellm#34732: concurrent calls together spent more than the budget.
#[test]
fn racing_charges_stop_exactly_at_the_limit() {
    let mut world = World::new(1_000);
    world.all([grant(25, 60), limit(Period::Day, 100)]);
    let charges: Vec<_> = (0..64).map(|_| charge(7).keyed(world.id())).collect();
    world.batch(charges);
    assert_eq!(world.balance(REVENUE), 98);
    assert_eq!(world.plain(&[payment(WALLET, BANK, 3)]), DECLINED);
    world.ok(charge(2));
}

/// BerriAI/litellm#40050: the enforced counter grew to twice the real spending, and blocked a key within its budget.
#[test]
fn only_what_was_really_spent_stays_counted() {
    let mut world = World::new(1_000);
    world.all([limit(Period::Day, 100), limit(Period::Day, 100).by("key")]);
    let [settled, voided, _] = [0, 0, 1].map(|timeout| world.ok(hold(30, timeout).by("key")));
    world.all([Order::settle(&settled, 20), Order::book(&[void(&voided)])]);
    world.wait(1);
    assert_eq!(
        world.send(Order::book(&[payment(WALLET, REVENUE, 50); 2]).by("key")),
        DECLINED
    );
    assert_eq!(world.decline().exceeded.unwrap().limit.remaining(), 80);
    world.ok(charge(80).by("key"));
}

/// BerriAI/litellm#34896: a budget stayed exhausted until a late job reset it.
#[test]
fn a_window_resets_at_its_first_nanosecond() {
    for (early_ns, status) in [(1, DECLINED), (0, 0)] {
        let mut world = World::new(100);
        world.all([limit(Period::Hour, 10), charge(10)]);
        world.time = HOUR_S * NS_PER_S - early_ns;
        assert_eq!(world.plain(&[payment(WALLET, REVENUE, 10)]), status);
    }
}

/// BerriAI/litellm#9098: a month was taken to be 30 days.
#[test]
fn a_monthly_limit_follows_the_calendar() {
    let mut world = World::new(100);
    world.all([limit(Period::Month, 10), charge(10)]);
    for (days, status) in [(30, DECLINED), (1, 0), (27, DECLINED), (1, 0)] {
        world.wait(days * DAY_S);
        assert_eq!(world.send(charge(10)), status);
    }
}

#[test]
fn neither_refunds_nor_the_holds_of_earlier_windows_change_the_counter() {
    let mut world = World::new(100);
    world.ok(limit(Period::Hour, 20));
    let [voided, posted] = [10, 10].map(|amount| world.ok(hold(amount, 0)));
    world.wait(HOUR_S);
    let paid = world.ok(charge(20));
    world.all([
        Order::book(&[void(&voided)]),
        Order::settle(&posted, 5),
        Order::refund(&paid, 20),
    ]);
    assert_eq!((world.spent(), world.send(charge(1))), (20, DECLINED));
}

#[test]
fn an_edit_keeps_the_counter_and_a_new_limit_starts_at_zero() {
    let mut world = World::new(100);
    world.all([
        charge(30),
        limit(Period::Day, 20),
        charge(15),
        limit(Period::Day, 10),
    ]);
    assert_eq!((world.spent(), world.send(charge(1))), (15, DECLINED));
    let remove = Order::limit(WALLET, Period::Day, None);
    world.all([remove.clone(), charge(30)]);
    assert_eq!(world.send(remove), BillingStatus::LimitNotFound.code());
    world.all([limit(Period::Day, 10), charge(10)]);
}

#[test]
fn a_decline_names_the_exceeded_limit_that_resets_last() {
    let mut world = World::new(100);
    world.all([
        limit(Period::Hour, 10),
        limit(Period::Day, 12).by("agent"),
        charge(4).by("agent"),
    ]);
    for (amount, expected) in [(7, ("", 6, HOUR_S)), (9, ("agent", 8, DAY_S))] {
        assert_eq!(world.send(charge(amount).by("agent")), DECLINED);
        let found = world.decline().exceeded.unwrap();
        assert_eq!(
            (
                found.spender.as_str(),
                found.limit.remaining(),
                found.limit.resets_at / NS_PER_S
            ),
            expected
        );
    }
    assert_eq!(world.send(charge(97)), DECLINED);
    assert_eq!(
        (world.decline().account, world.decline().exceeded),
        (WALLET, None)
    );
}

#[test]
fn a_decline_does_not_name_the_limit_of_an_earlier_request() {
    let mut world = World::new(100);
    world.ok(limit(Period::Day, 1));
    assert_eq!(world.plain(&[payment(WALLET, BANK, 2)]), DECLINED);
    let legs = vec![Leg {
        transfer: payment(WALLET, BANK, 1),
        refund_of: None,
    }];
    world.send(
        Command::Legacy(Transaction {
            declined: Some((0, DECLINED)),
            legs,
            ..Transaction::default()
        })
        .into(),
    );
    assert_eq!(world.decline().exceeded, None);
}

#[test]
fn a_client_cannot_avoid_its_own_limit() {
    let mut world = World::new(100);
    let top_up = world.last();
    world.ok(limit(Period::Lifetime, 10).by("agent"));
    let foreign = world.ok(hold(50, 0));
    world.principal = "client/agent";
    world.all([charge(5).by("agent"), charge(5).by("other")]);
    world.wait(400 * DAY_S);
    for order in [
        charge(1),
        charge(1).by("other"),
        hold(1, 0),
        Order::refund(&top_up, 1),
        Order::settle(&foreign, 51),
        charge(1).with(|options| options.unlimited = 1),
    ] {
        assert_eq!(world.send(order), DECLINED);
    }
    assert_eq!(
        world.plain(&[void(&foreign), payment(WALLET, BANK, 1)]),
        DECLINED
    );
    world.principal = "client/shop";
    world.ok(charge(40));
}

#[test]
fn labels_have_at_most_47_plain_characters() {
    let mut world = World::new(100);
    let longest = "x".repeat(47);
    world.all([limit(Period::Day, 1).by(&longest), charge(1).by(&longest)]);
    for label in ["two words", &"x".repeat(48)] {
        assert_eq!(
            world.send(charge(1).by(label)),
            BillingStatus::Malformed.code()
        );
    }
}
