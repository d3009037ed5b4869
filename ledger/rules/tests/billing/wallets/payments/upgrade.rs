//! What feature level 4 began continues at level 5.

use farthing_ledger::{SETTING_FEATURE_LEVEL, Setting, TransferFlags};

use super::*;

fn raise(world: &mut World) {
    let level = Setting {
        setting: SETTING_FEATURE_LEVEL,
        value: 5,
        reserved: 0,
    };
    assert_eq!(world.submit(world.request().settings(&[level])), [0]);
}

#[test]
fn keys_holds_grants_and_streams_continue() {
    let mut world = world_at(4, 100);
    assert_eq!(
        world.attempt(pay(WALLET, REVENUE, 1)),
        BillingStatus::Malformed.code()
    );
    let keys = [REVENUE, UNOPENED].map(|payee| (world.id(), payee));
    let statuses = keys
        .map(|(id, payee)| world.batch([Order::book(&[payment(WALLET, payee, 1)]).keyed(id)])[0]);
    assert_eq!(statuses, [0, Status::CreditAccountNotFound.code()]);
    let [open, expired, settled] = [0, 1, 1].map(|timeout_s| world.ok(hold(5, timeout_s)));
    world.ok(stream(StreamAction::Open, 20));
    world.wait(2);
    world.ok(Order::settle(&settled, 3));
    world.ok(grant(4, DAY_S));

    raise(&mut world);
    world.create(UNOPENED, 1, AccountFlags::default());
    for (id, payee) in keys {
        let command = transaction(id, &[pay(WALLET, payee, 1)]);
        assert_eq!(
            world.batch([command.into()])[0],
            BillingStatus::Repeated.code()
        );
    }
    // Only a keyed payment spends a grant that names no payee.
    assert_eq!(world.plain(&[payment(WALLET, REVENUE, 1)]), 0);
    assert_eq!(world.cash_and_credit(), (70, 4));
    for hold in [open, expired] {
        assert_eq!(
            amounts(&world.book(settle(&hold, 7, Shortfall::Collect, &[]))),
            [7]
        );
    }
    assert_eq!(
        world.attempt(settle(&settled, 3, Shortfall::Collect, &[])),
        Status::PendingTransferAlreadyPosted.code()
    );
    world.wait(4);
    world.ok(stream(StreamAction::Close, 0));
    assert_eq!(world.cash_and_credit(), (79, 0));
}

#[test]
fn a_closing_hold_becomes_a_freeze() {
    let mut world = world_at(4, 10);
    let closing = Transfer {
        code: FREEZE_CODE,
        flags: TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT),
        ..payment(CLOSURE, WALLET, 0)
    };
    let hold = world.ok(Order::book(&[closing]).with(|options| options.closed_debits = 1));
    raise(&mut world);
    let lift = coded(FREEZE_CODE, leg(CLOSURE, WALLET, Intent::Void(hold.id)));
    let conversion = transaction(world.id(), &[lift, freezing(WALLET)]);
    assert_eq!(world.batch([conversion.into()])[0], 0);
    world.book(pay(BANK, WALLET, 5));
    assert_eq!(world.attempt(pay(WALLET, REVENUE, 1)), FROZEN);
    world.book(unfreezing(WALLET));
    world.book(pay(WALLET, REVENUE, 15));
}
