//! Ordered sources, settlements and chargebacks.

use super::*;

#[test]
fn sources_pay_in_order_as_far_as_their_funds_and_limits_go() {
    let mut world = World::new(10);
    world.all([
        grant(5, 60),
        Order::book(&[payment(BANK, TEAM, 50)]),
        Order::limit(TEAM, Period::Day, Some(20)),
    ]);
    assert_eq!(world.send(Order::charge(&[WALLET, TEAM], 36)), DECLINED);
    assert_eq!(world.ok(Order::charge(&[WALLET, TEAM], 1)).amount, 0);
    assert_eq!(world.ok(Order::charge(&[WALLET, TEAM, BANK], 40)).amount, 6);
    assert_eq!(
        [WALLET, TEAM, REVENUE].map(|id| world.balance(id)),
        [0, 30, 41]
    );
    world.ok(Order::charge(&[WALLET, TEAM], 9).on_shortfall(Shortfall::Collect));
    assert_eq!(world.draw().shortfall, Some(9));
}

/// Routstr/routstr-core#682: an overrun spent what other calls had reserved.
#[test]
fn an_overrun_follows_its_policy_and_leaves_other_holds_alone() {
    for (policy, expected) in [
        (Shortfall::Decline, (DECLINED, 0, None, None)),
        (Shortfall::Collect, (0, 40, Some(10), None)),
        (Shortfall::Debt, (0, 50, None, Some(10))),
    ] {
        let mut world = World::new(100);
        let [own, other] = [30, 60].map(|amount| world.ok(hold(amount, 0)));
        let status = world.send(Order::settle(&own, 50).on_shortfall(policy));
        assert_eq!(
            (
                status,
                world.balance(REVENUE),
                world.draw().shortfall,
                world.draw().debt
            ),
            expected
        );
        assert_eq!(world.plain(&[post(&other, 60)]), 0);
    }
}

/// Routstr/routstr-core#682: a call that outlasted its reservation was never billed.
#[test]
fn a_hold_is_settled_once_whether_it_is_open_due_or_expired() {
    for (seconds, has_pulse) in [(0, false), (9, false), (9, true)] {
        let mut world = World::new(100);
        let held = world.ok(hold(30, 5));
        world.time += seconds * NS_PER_S;
        if has_pulse {
            world.wait(0);
        }
        assert_eq!(world.send(Order::settle(&held, 101)), DECLINED);
        world.ok(Order::settle(&held, 40));
        assert_eq!(
            world.send(Order::settle(&held, 40)),
            Status::PendingTransferAlreadyPosted.code()
        );
        assert_eq!(world.balance(WALLET), 60);
    }
}

#[test]
fn a_voided_hold_cannot_be_settled() {
    let mut world = World::new(100);
    let held = world.ok(hold(30, 5));
    assert_eq!(world.plain(&[void(&held)]), 0);
    assert_eq!(
        world.send(Order::settle(&held, 40)),
        Status::PendingTransferAlreadyVoided.code()
    );
}

#[test]
fn a_late_settlement_must_match_its_hold() {
    let mut world = World::new(100);
    let held = world.ok(hold(30, 1));
    world.wait(1);
    let other = Transfer {
        debit_account_id: AccountId(TEAM),
        ..held
    };
    assert_eq!(
        world.send(Order::settle(&other, 30)),
        Status::PendingTransferHasDifferentDebitAccountId.code()
    );
    assert_eq!(
        world.send(Order::settle(&Transfer { amount: 31, ..held }, 31)),
        Status::ExceedsPendingTransferAmount.code()
    );
}

#[test]
fn a_late_settlement_that_names_no_account_can_record_debt() {
    let mut world = World::new(20);
    let [late, open] = [1, 0].map(|timeout| world.ok(hold(10, timeout)));
    world.wait(1);
    world.ok(charge(10));
    world.ok(Order::book(&[post(&late, 10)])
        .with(|options| options.settles = 1)
        .on_shortfall(Shortfall::Debt));
    assert_eq!(world.plain(&[post(&open, 10)]), 0);
    assert_eq!(world.balance(WALLET), -10);
}

#[test]
fn settling_a_withdrawal_spends_no_credit() {
    for seconds in [0, 9] {
        let mut world = World::new(10);
        let held = world.ok(hold(10, 5).with(|options| options.cash_only = 1));
        world.ok(grant(50, 60));
        world.wait(seconds);
        world.ok(Order::settle(&held, 30).on_shortfall(Shortfall::Collect));
        assert_eq!(world.cash_and_credit(), (0, 50));
    }
}

#[test]
fn the_limit_of_the_holds_spender_binds_an_overrun_even_with_debt() {
    let mut world = World::new(15);
    world.ok(limit(Period::Day, 20).by("agent"));
    let held = world.ok(hold(10, 0).by("agent"));
    world.ok(Order::settle(&held, 50).on_shortfall(Shortfall::Debt));
    assert_eq!(
        (world.draw().debt, world.draw().shortfall),
        (Some(5), Some(30))
    );
}

/// elizaOS/eliza#10963: the rule against negative balances blocked the chargeback of a spent top-up.
#[test]
fn a_spent_top_up_is_reversed_into_debt_that_only_cash_repays() {
    let mut world = World::new(100);
    let reversal = Order::refund(&world.last(), 100).with(|options| options.unlimited = 1);
    world.all([limit(Period::Day, 90), charge(80)]);
    assert_eq!(world.send(reversal.clone()), DECLINED);
    world.ok(reversal.on_shortfall(Shortfall::Debt));
    assert_eq!((world.draw().debt, world.spent()), (Some(80), 80));
    world.all([grant(5, 60), charge(3)]);
    assert_eq!(world.cash_and_credit(), (-80, 2));
    assert_eq!(world.plain(&[payment(BANK, WALLET, 81)]), 0);
    assert_eq!(world.send(charge(4)), DECLINED);
    world.ok(charge(3));
}

/// elizaOS/eliza#11017: a chargeback took more than the top-up had added.
#[test]
fn reversals_take_only_cash_and_at_most_the_top_up() {
    let mut world = World::new(100);
    let top_up = world.last();
    let reverse = |amount| Order::refund(&top_up, amount).on_shortfall(Shortfall::Collect);
    world.all([charge(70), grant(50, 60)]);
    assert_eq!(world.ok(reverse(100)).amount, 30);
    assert_eq!(world.draw().shortfall, Some(70));
    assert_eq!(world.plain(&[payment(BANK, WALLET, 500)]), 0);
    assert_eq!(
        world.send(reverse(71)),
        BillingStatus::ExceedsRefundable.code()
    );
    world.ok(reverse(AMOUNT_MAX));
    assert_eq!(world.cash_and_credit(), (430, 50));
}

/// elizaOS/eliza#11155: after a won dispute, a refund silently took nothing, because the chargeback still counted.
#[test]
fn the_top_up_of_a_won_dispute_is_refunded_in_full() {
    let mut world = World::new(100);
    let disputed = world.last();
    let reverse = |top_up| Order::refund(&top_up, AMOUNT_MAX).on_shortfall(Shortfall::Debt);
    world.ok(reverse(disputed));
    let won = world.ok(Order::book(&[payment(BANK, WALLET, 100)]));
    assert_eq!(
        world.send(reverse(disputed)),
        BillingStatus::ExceedsRefundable.code()
    );
    assert_eq!(world.ok(reverse(won)).amount, 100);
}
