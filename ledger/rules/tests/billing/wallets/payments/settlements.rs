//! Settlements, shares and refunds.

use farthing_ledger::billing::Capture;

use super::*;

#[test]
fn a_settlement_takes_the_hold_then_free_funds_and_reports_the_rest() {
    for (estimate, delay_s, policy, charged, balance) in [
        (10, 0, Shortfall::Collect, 10, 0),
        (4, 0, Shortfall::Collect, 10, 0),
        (4, 61, Shortfall::Collect, 10, 0),
        (4, 0, Shortfall::Debt, 13, -3),
        (4, 61, Shortfall::Incurred, 13, -3),
    ] {
        let mut world = world(10);
        let hold = world.book(reserve(estimate))[0];
        world.wait(delay_s);
        let paid = world.book(settle(&hold, 13, policy, &[]));
        assert_eq!(amounts(&paid), [charged]);
        assert_eq!(world.shortfall(&paid[0]), 13 - charged);
        assert_eq!(world.balance(WALLET), balance);
        assert_eq!(
            world.attempt(settle(&hold, 1, Shortfall::Incurred, &[])),
            Status::PendingTransferAlreadyPosted.code()
        );
    }
}

#[test]
fn a_limit_bounds_only_what_the_hold_does_not_cover() {
    let mut world = world(100);
    world.ok(limit(Period::Day, 7));
    let hold = world.book(reserve(5))[0];
    let paid = world.book(settle(&hold, 9, Shortfall::Collect, &[]))[0];
    assert_eq!(
        (paid.amount, world.shortfall(&paid), world.spent()),
        (7, 2, 7)
    );
}

#[test]
fn only_an_incurred_cost_settles_a_voided_hold() {
    let mut world = world(10);
    let hold = world.book(reserve(5))[0];
    world.book(leg(WALLET, REVENUE, Intent::Void(hold.id)));
    assert_eq!(
        world.attempt(settle(&hold, 3, Shortfall::Collect, &[])),
        Status::PendingTransferAlreadyVoided.code()
    );
    world.book(settle(&hold, 3, Shortfall::Incurred, &[]));
    assert_eq!(world.balance(WALLET), 7);
}

#[test]
fn a_frozen_payer_pays_its_hold_but_cannot_overrun_it_by_itself() {
    for (despite_freeze, cost, charged) in [(false, 8, 8), (false, 15, 10), (true, 15, 15)] {
        let mut world = world(20);
        let hold = world.book(reserve(10))[0];
        world.book(freezing(WALLET));
        let mut settlement = settle(&hold, cost, Shortfall::Collect, &[]);
        if let Intent::Settle(terms) = &mut settlement.intent {
            terms.despite_freeze = despite_freeze;
        }
        let paid = world.book(settlement)[0];
        assert_eq!(
            (paid.amount, world.shortfall(&paid)),
            (charged, cost - charged)
        );
    }
}

#[test]
fn shares_are_rounded_down_parts_of_what_was_collected() {
    let fee = Share {
        recipient: AccountId(PROVIDERS[1]),
        size: ShareSize::Amount(40),
    };
    let shares = [percent(TEAM, 70), fee];
    for (cash, expected) in [(400, [400, 280, 40]), (101, [101, 70, 31]), (1, [1, 0, 1])] {
        let mut world = world(cash);
        let hold = world.book(reserve(1))[0];
        let paid = world.book(settle(&hold, 400, Shortfall::Collect, &shares));
        assert_eq!(amounts(&paid), expected);
        assert_eq!(
            world.balances(PROVIDERS),
            [1, 2].map(|at| expected[at] as i128)
        );
    }
}

#[test]
fn payments_and_captures_have_shares_too() {
    let (mut world, shares) = (world(100), vec![percent(TEAM, 50)]);
    let capture = Capture {
        hold: world.book(reserve(20))[0].id,
        amount: 11,
        shares: shares.clone(),
        ..Capture::default()
    };
    let pay = Pay {
        amount: 11,
        shares,
        ..Pay::default()
    };
    for intent in [Intent::Capture(capture), Intent::Pay(pay)] {
        assert_eq!(amounts(&world.book(leg(WALLET, REVENUE, intent))), [11, 5]);
    }
    assert_eq!(world.balances([WALLET, REVENUE, TEAM]), [78, 12, 10]);
}

#[test]
fn a_capture_of_everything_shares_only_what_was_held() {
    let mut world = world(100);
    let capture = Capture {
        hold: world.book(reserve(20))[0].id,
        amount: AMOUNT_MAX,
        shares: vec![percent(TEAM, 50)],
        ..Capture::default()
    };
    let paid = world.book(leg(WALLET, REVENUE, Intent::Capture(capture)));
    assert_eq!(amounts(&paid), [20, 10]);
}

#[test]
fn a_refund_takes_shares_back_unless_the_payee_bears_it() {
    let mut world = world(100);
    let hold = world.book(reserve(30))[0];
    let paid = world.book(settle(&hold, 90, Shortfall::Collect, &[percent(TEAM, 70)]));
    let mut refunded =
        |paid, amount| amounts(&world.book(refund(paid, amount, Shortfall::Decline)));
    assert_eq!(refunded(&paid, Some(40)), [28, 40]);
    assert_eq!(refunded(&paid[..1], Some(10)), [10]);
    assert_eq!(refunded(&paid, None), [28, 40]);
    assert_eq!(world.balances([WALLET, REVENUE, TEAM]), [100, -7, 7]);
    assert_eq!(
        world.attempt(refund(&paid, Some(1), Shortfall::Decline)),
        BillingStatus::ExceedsRefundable.code()
    );
}

#[test]
fn an_incurred_refund_puts_a_paid_provider_into_debt() {
    let mut world = world(100);
    let hold = world.book(reserve(100))[0];
    let paid = world.book(settle(&hold, 100, Shortfall::Collect, &[percent(TEAM, 70)]));
    world.book(pay(TEAM, BANK, 70));
    assert_eq!(
        world.attempt(refund(&paid, None, Shortfall::Decline)),
        DECLINED
    );
    assert_eq!(world.decline().account, TEAM);
    world.book(refund(&paid, None, Shortfall::Incurred));
    assert_eq!(world.balances([WALLET, REVENUE, TEAM]), [100, 0, -70]);
}
