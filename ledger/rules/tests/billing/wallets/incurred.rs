//! Limits and freezes stop new spending, not the recording of what has happened.

use farthing_ledger::custody::{
    ADJUSTMENT_CODE, CASH_BOOK_NAMESPACES, INCURRED_ADJUSTMENT_CODE, RAIL_CODE,
};
use farthing_ledger::{RecordFlags, RecordItem, VERSION_ANY};

use super::*;

const FROZEN: u32 = Status::DebitAccountAlreadyClosed.code();

#[test]
fn an_incurred_cost_passes_a_limit_and_counts_against_it() {
    let mut world = World::new(100);
    world.ok(limit(Period::Day, 10));
    let held = world.ok(hold(8, 0));
    world.ok(Order::settle(&held, 15).incurred());
    assert_eq!((world.balance(WALLET), world.spent()), (85, 15));
    assert_eq!(world.send(charge(1)), DECLINED);
}

#[test]
fn late_usage_of_an_empty_wallet_is_debt() {
    let mut world = World::new(0);
    world.ok(charge(7).incurred());
    assert_eq!((world.draw().debt, world.balance(WALLET)), (Some(7), -7));
}

#[test]
fn a_frozen_wallet_is_charged_back_and_stays_frozen() {
    let mut world = World::new(25);
    let top_up = world.last();
    world.ok(limit(Period::Day, 10));
    let held = world.ok(hold(10, 0));
    world.all([
        freeze(WALLET),
        Order::refund(&top_up, 25).incurred(),
        Order::settle(&held, 10).incurred(),
    ]);
    assert_eq!((world.balance(WALLET), world.spent()), (-10, 10));
    assert_eq!(world.send(charge(0)), FROZEN);
}

#[test]
fn the_owner_cannot_escape_by_a_void_or_a_small_refund() {
    let mut world = World::new(25);
    let top_up = world.last();
    let held = world.ok(hold(10, 0));
    world.all([Order::book(&[void(&held)]), Order::refund(&top_up, 1)]);
    let settle = Order::settle(&held, 12);
    assert_eq!(
        world.send(settle.clone()),
        Status::PendingTransferAlreadyVoided.code()
    );
    world.ok(settle.clone().incurred());
    assert_eq!(
        world.send(settle.incurred()),
        Status::PendingTransferAlreadyPosted.code()
    );
    let too_much = BillingStatus::ExceedsRefundable.code();
    for (amount, status) in [(26, too_much), (25, 0), (1, too_much)] {
        assert_eq!(
            world.send(Order::refund(&top_up, amount).incurred()),
            status
        );
    }
    assert_eq!(
        (world.draw().shortfall, world.balance(WALLET)),
        (Some(1), -12)
    );
}

#[test]
fn an_incurred_leg_exempts_no_other_and_cannot_end_a_freeze() {
    let mut world = World::new(25);
    let frozen = world.ok(freeze(WALLET));
    let two = Order::book(&[payment(WALLET, REVENUE, 1); 2]);
    assert_eq!(world.send(two.with(|options| options.incurred = 1)), FROZEN);
    assert_eq!(world.send(hold(1, 0).incurred()), FROZEN);
    assert_eq!(
        world.send(Order::settle(&frozen, 0).incurred()),
        Status::CreditAccountAlreadyClosed.code()
    );
}

#[test]
fn only_the_cash_book_recalls_a_deposit() {
    let cash_book = CASH_BOOK_NAMESPACES.start;
    for (level, namespace, payee_code, code, amount, status) in [
        (4, cash_book, RAIL_CODE, ADJUSTMENT_CODE, 100, 0),
        (4, cash_book, RAIL_CODE, ADJUSTMENT_CODE, 101, DECLINED),
        (4, cash_book, RAIL_CODE, INCURRED_ADJUSTMENT_CODE, 101, 0),
        (4, cash_book, RAIL_CODE, 1, 1, FROZEN),
        (4, cash_book, 1, INCURRED_ADJUSTMENT_CODE, 1, FROZEN),
        (4, 1_000, RAIL_CODE, INCURRED_ADJUSTMENT_CODE, 1, FROZEN),
        (3, cash_book, RAIL_CODE, ADJUSTMENT_CODE, 1, FROZEN),
    ] {
        let mut world = World::at_level(level, 100);
        let payee = world.open(payee_code);
        world.all([limit(Period::Day, 50), freeze(WALLET)]);
        let record = RecordItem {
            operation_id: 1,
            expected_version: VERSION_ANY,
            namespace,
            flags: RecordFlags::LINKED,
            reserved: 0,
            key: b"item",
            value: b"resolved",
        };
        let recall = Transfer {
            code,
            ..payment(WALLET, payee, amount)
        };
        assert_eq!(
            world.chain(world.request().records(&[record]), &[recall]),
            status
        );
        assert_eq!(world.spent(), 0);
    }
}

#[test]
fn the_rest_of_a_cost_is_billed_once_under_the_spender_of_its_hold() {
    let mut world = World::new(25);
    world.ok(limit(Period::Day, 10).by("agent"));
    let held = world.ok(hold(10, 0).by("agent"));
    world.plain(&[post(&held, 0)]);
    let rest = Transfer {
        pending_id: held.id,
        ..payment(WALLET, REVENUE, 10)
    };
    let order = Order::book(&[rest])
        .with(|options| options.settles = 1)
        .incurred();
    world.ok(order.clone());
    assert_eq!(
        world.send(order),
        Status::PendingTransferAlreadyPosted.code()
    );
    assert_eq!((world.balance(WALLET), world.decline().added_legs), (15, 0));
    assert_eq!(world.send(charge(1).by("agent")), DECLINED);
}
