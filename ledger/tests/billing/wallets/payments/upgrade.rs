//! What feature level 4 began continues at level 5.

use farthing_ledger::billing::{CLOSE_CODE, Capture, Close, legacy};
use farthing_ledger::{SETTING_FEATURE_LEVEL, Setting};

use super::*;

fn raise(world: &mut World) {
    let level = Setting {
        setting: SETTING_FEATURE_LEVEL,
        value: 5,
        reserved: 0,
    };
    assert_eq!(world.submit(world.request().settings(&[level])), [0]);
}

fn lowered(world: &World, command: &Command<'static>) -> Option<Order> {
    let held = |id| world.state.pending(id).unwrap().transfer.amount;
    let (command, options) = legacy::lower(command, held)?;
    Some(Order { command, options })
}

#[test]
fn keys_holds_grants_and_streams_continue() {
    let mut world = world_at(4, 100);
    assert_eq!(
        world.attempt(pay(WALLET, REVENUE, 1)),
        BillingStatus::Malformed.code()
    );
    let keyed = [pay(WALLET, REVENUE, 1), pay(WALLET, UNOPENED, 1)]
        .map(|leg| transaction(world.id(), &[leg]));
    let statuses = keyed
        .each_ref()
        .map(|command| world.batch(lowered(&world, command))[0]);
    assert_eq!(statuses, [0, Status::CreditAccountNotFound.code()]);
    let [open, expired, settled] = [0, 1, 1].map(|timeout_s| world.ok(hold(5, timeout_s)));
    world.ok(stream(StreamAction::Open, 20));
    world.wait(2);
    world.ok(Order::settle(&settled, 3));
    world.ok(grant(4, DAY_S));

    raise(&mut world);
    world.create(UNOPENED, 1, AccountFlags::default());
    for command in keyed {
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
    let command = transaction(world.id(), &[freezing(WALLET)]);
    assert_eq!(world.batch(lowered(&world, &command))[0], 0);
    let hold = world.last();
    raise(&mut world);
    let lift = coded(FREEZE_CODE, leg(CLOSURE, WALLET, Intent::Void(hold.id)));
    let conversion = transaction(world.id(), &[lift, freezing(WALLET)]);
    assert_eq!(world.batch([conversion.into()])[0], 0);
    world.book(pay(BANK, WALLET, 5));
    assert_eq!(world.attempt(pay(WALLET, REVENUE, 1)), FROZEN);
    world.book(unfreezing(WALLET));
    world.book(pay(WALLET, REVENUE, 15));
}

#[test]
fn a_lowered_command_gives_the_same_balances() {
    let cases = |paid: Transfer, hold: Transfer, granted: Transfer| {
        let mut legs = vec![
            credit(5),
            reserve(5),
            reserve(500),
            leg(WALLET, REVENUE, Intent::Void(hold.id)),
            leg(WALLET, PROMOTIONS, Intent::Revoke(granted.id.0)),
            freezing(WALLET),
        ];
        let close = Close {
            sweep_to: Some(AccountId(BANK)),
            planned_at: 0,
        };
        legs.push(coded(CLOSE_CODE, leg(CLOSURE, TEAM, Intent::Close(close))));
        let capture = Capture {
            hold: hold.id,
            amount: 3,
            credit: Credit::Any,
            shares: Vec::new(),
        };
        legs.push(leg(WALLET, REVENUE, Intent::Capture(capture)));
        for shortfall in [
            Shortfall::Decline,
            Shortfall::Collect,
            Shortfall::Debt,
            Shortfall::Incurred,
        ] {
            legs.extend([None, Some(1)].map(|amount| refund(&[paid], amount, shortfall)));
            for amount in [2, 15, 30, 500] {
                legs.push(settle(&hold, amount, shortfall, &[]));
                for credit in [Credit::Any, Credit::None] {
                    // A node refuses debt with fallbacks.
                    let most =
                        usize::from(matches!(shortfall, Shortfall::Decline | Shortfall::Collect));
                    for fallbacks in (0..=most).map(|count| vec![AccountId(TEAM); count]) {
                        let pay = Pay {
                            amount,
                            credit,
                            shortfall,
                            fallbacks,
                            ..Pay::default()
                        };
                        legs.push(leg(WALLET, REVENUE, Intent::Pay(pay)));
                    }
                }
            }
        }
        legs
    };
    let prepared = |level, delay_s| {
        let mut world = world_at(level, 20);
        world.ok(Order::book(&[payment(BANK, TEAM, 10)]));
        let terms = NewGrant {
            payee: Some(REVENUE),
            ..lasting(DAY_S)
        };
        let granted = world.ok(Order::grant(WALLET, 12, terms));
        let (paid, hold) = (world.ok(charge(2)), world.ok(hold(5, 60)));
        world.wait(delay_s);
        (world, cases(paid, hold, granted))
    };
    for delay_s in [0, 61] {
        for leg in prepared(5, delay_s).1 {
            let outcomes = [4, 5].map(|level| {
                let mut world = prepared(level, delay_s).0;
                let command = transaction(world.id(), std::slice::from_ref(&leg));
                let order = match level {
                    4 => lowered(&world, &command).unwrap(),
                    _ => command.into(),
                };
                let status = world.batch([order])[0];
                let others = world.balances([REVENUE, TEAM, BANK, PROMOTIONS]);
                (status, world.cash_and_credit(), others)
            });
            assert_eq!(outcomes[0], outcomes[1], "{leg:?} after {delay_s} s");
        }
    }
}

#[test]
fn shares_and_lists_of_payees_cannot_be_lowered() {
    let mut world = world(10);
    let hold = world.book(reserve(1))[0];
    for leg in [
        settle(&hold, 1, Shortfall::Collect, &[percent(TEAM, 70)]),
        grant_for(&[Payee::Prefix("revenue:".into())], 1),
    ] {
        assert!(lowered(&world, &transaction(64, &[leg])).is_none());
    }
}
