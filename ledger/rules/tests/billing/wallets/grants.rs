//! Granting, spending, refunding and returning credit.

use farthing_ledger::billing::wallet::Notice;

use super::*;

#[test]
fn grants_are_spent_by_priority_then_expiry_then_age() {
    let mut world = World::new(100);
    let urgent = NewGrant {
        priority: 1,
        ..lasting(90)
    };
    let [late, old, young, urgent] = [
        lasting(60),
        NewGrant {
            is_relative: false,
            ..lasting(30)
        },
        NewGrant {
            is_relative: false,
            ..lasting(30)
        },
        urgent,
    ]
    .map(|terms| world.ok(Order::grant(WALLET, 10, terms)).id.0);
    world.ok(charge(35));
    let parts: Vec<_> = world
        .draw()
        .parts
        .iter()
        .map(|part| (part.grant, part.amount))
        .collect();
    assert_eq!(parts, [(urgent, 10), (old, 10), (young, 10), (late, 5)]);
    assert_eq!(world.cash_and_credit(), (100, 5));
}

#[test]
fn a_charge_takes_credit_then_cash_then_the_overdraft() {
    let mut world = World::new(10);
    world.all([Order::update(WALLET, Some(5)), grant(20, 60)]);
    assert_eq!(world.plain(&[payment(WALLET, BANK, 16)]), DECLINED);
    assert_eq!(world.send(charge(36)), DECLINED);
    world.ok(charge(35));
    assert_eq!(
        (world.cash_and_credit(), world.draw().debt),
        ((-5, 0), None)
    );
}

/// flexprice/flexprice#1153: what a charge could use depended on when the expiry job ran.
#[test]
fn credit_ends_at_its_expiry_instant_without_a_sweep() {
    for (early_ns, status) in [(1, 0), (0, DECLINED)] {
        let mut world = World::new(0);
        world.ok(grant(10, 60));
        // The leg has the command's second tick.
        world.time = world.wallet().grants[0].expires_at - early_ns - 1;
        assert_eq!(world.send(charge(10)), status);
    }
}

/// flexprice/flexprice#2818: credit expired while the usage that it covered was still being billed.
#[test]
fn held_credit_is_captured_after_the_sweep_and_the_rest_lapses() {
    let mut world = World::new(5);
    world.ok(grant(30, 60));
    let held = world.ok(hold(20, 0));
    world.wait(60);
    assert_eq!(world.sweep(), 10);
    assert_eq!(world.plain(&[post(&held, 12)]), 0);
    assert_eq!(world.cash_and_credit(), (5, 0));
    assert_eq!(world.send(charge(6)), DECLINED);
    assert_eq!(world.sweep(), 8);
    assert_eq!(world.balance(PROMOTIONS), -12);
}

#[test]
fn a_hold_gives_credit_back_as_credit_and_a_capture_takes_it_first() {
    let mut world = World::new(10);
    world.all([grant(10, 60), hold(15, 1)]);
    world.wait(1);
    assert_eq!(world.cash_and_credit(), (10, 10));
    let held = world.ok(hold(15, 0));
    assert_eq!(world.plain(&[void(&held)]), 0);
    assert_eq!(world.cash_and_credit(), (10, 10));
    let held = world.ok(hold(15, 0));
    let capture = world.ok(Order::book(&[post(&held, 7)]));
    assert_eq!(world.cash_and_credit(), (10, 3));
    world.ok(Order::refund(&capture, 7));
    assert_eq!(world.cash_and_credit(), (10, 10));
}

#[test]
fn refunds_go_back_in_reverse_order_and_lapse_with_their_grant() {
    let mut world = World::new(10);
    world.all([grant(10, 5), grant(10, 60)]);
    let paid = world.ok(charge(30));
    world.wait(5);
    assert_eq!(world.sweep(), 0);
    for (amount, funds) in [(6, (6, 0)), (6, (10, 2)), (AMOUNT_MAX, (10, 10))] {
        world.ok(Order::refund(&paid, amount));
        assert_eq!(world.cash_and_credit(), funds);
    }
    assert_eq!(world.sweep(), 10);
}

#[test]
fn revoking_returns_the_rest_once_and_cannot_be_refunded() {
    let mut world = World::new(5);
    let granted = world.ok(grant(30, 60));
    let held = world.ok(hold(10, 0));
    let returned = world.ok(Order::revoke(&granted));
    assert_eq!(returned.amount, 20);
    assert_eq!(
        world.send(Order::revoke(&granted)),
        BillingStatus::GrantNotFound.code()
    );
    for transfer in [granted, returned] {
        assert_eq!(
            world.send(Order::refund(&transfer, 1)),
            BillingStatus::NotRefundable.code()
        );
    }
    assert_eq!(world.plain(&[void(&held)]), 0);
    world.wait(60);
    assert_eq!((world.sweep(), world.balance(PROMOTIONS)), (10, 0));
    let notices: Vec<_> = world.notices().collect();
    assert!(matches!(
        notices[..],
        [Notice::Granted(_), Notice::Revoked(_), Notice::Expired(_)]
    ));
}

#[test]
fn withdrawals_and_other_payees_get_no_credit() {
    let mut world = World::new(5);
    world.ok(Order::grant(
        WALLET,
        10,
        NewGrant {
            payee: Some(REVENUE),
            ..lasting(60)
        },
    ));
    assert_eq!(
        world.send(Order::book(&[payment(WALLET, TEAM, 6)])),
        DECLINED
    );
    assert_eq!(
        world.send(charge(6).with(|options| options.cash_only = 1)),
        DECLINED
    );
    assert_eq!(world.plain(&[payment(WALLET, REVENUE, 6)]), DECLINED);
    let everything = Transfer {
        flags: TransferFlags::BALANCING_DEBIT,
        ..payment(WALLET, REVENUE, AMOUNT_MAX)
    };
    assert_eq!(world.ok(Order::book(&[everything])).amount, 5);
    world.ok(charge(10));
}

#[test]
fn a_seventeenth_grant_needs_a_spent_or_expired_one_to_end() {
    let mut world = World::new(0);
    world.all(vec![grant(10, 60); 16]);
    let held = world.ok(hold(10, 0));
    assert_eq!(
        world.send(grant(1, 600)),
        BillingStatus::TooManyGrants.code()
    );
    world.all([Order::settle(&held, 10), grant(1, 600)]);
    world.wait(60);
    world.ok(grant(1, 600));
    assert_eq!((world.sweep(), world.cash_and_credit()), (150, (0, 2)));
}

#[test]
fn an_invalid_grant_books_nothing() {
    let mut world = World::new(0);
    assert_eq!(world.send(grant(10, 0)), BillingStatus::ExpiryInPast.code());
    assert_eq!(
        world.send(Order::grant(REVENUE, 10, lasting(1))),
        BillingStatus::AccountHasNoLimit.code()
    );
    assert_eq!(
        world.send(Order::grant(9, 10, lasting(1))),
        Status::CreditAccountNotFound.code()
    );
    assert_eq!((world.balance(PROMOTIONS), world.notices().count()), (0, 0));
}

#[test]
fn a_sweep_that_fails_is_retried_and_one_that_is_repeated_moves_nothing() {
    let mut world = World::new(5);
    let granted = world.ok(grant(10, 1));
    world.wait(1);
    let sweep = Order::sweeps(&world.state).remove(0);
    world.batch([sweep.clone().keyed(granted.id.0)]);
    assert_eq!(world.send(sweep), BillingStatus::Repeated.code());
    assert_eq!((world.sweep(), world.cash_and_credit()), (0, (5, 0)));
    world.wait(HOUR_S);
    assert_eq!((world.sweep(), world.cash_and_credit()), (10, (5, 0)));
}
