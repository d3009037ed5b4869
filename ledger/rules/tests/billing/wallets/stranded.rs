//! Money is not stranded by a closure, by the bound on grants or by a wallet that cannot take a top-up.

use farthing_ledger::billing::wallet::SUSPENSE_CODE;
use farthing_ledger::billing::{CLOSE_CODE, StreamAction};

use super::crosses::stream;
use super::*;

#[test]
fn a_refund_revives_a_grant_that_made_room_unless_it_has_ended() {
    for (level, is_revoked, delay_s, credit) in [
        (4, false, 0, 51),
        (4, true, 0, 1),
        (4, false, DAY_S, 1),
        (3, false, 0, 1),
    ] {
        let mut world = World::at_level(level, 0);
        for _ in 0..15 {
            world.all([grant(1, 9 * DAY_S), charge(1)]);
        }
        let granted = world.ok(grant(50, DAY_S));
        let charged = world.ok(charge(50));
        world.ok(grant(1, 9 * DAY_S));
        world.all(is_revoked.then(|| Order::revoke(&granted)));
        world.wait(delay_s);
        world.ok(Order::refund(&charged, 50));
        world.sweep();
        assert_eq!(world.cash_and_credit(), (0, credit));
        world.wait(DAY_S);
        world.sweep();
        assert_eq!(world.balance(WALLET), 1);
    }
}

#[test]
fn the_fullest_wallet_fits_its_row_and_a_further_refund_loses_nothing() {
    let mut world = World::new(100);
    let bound = Order::grant(
        WALLET,
        1,
        NewGrant {
            payee: Some(REVENUE),
            ..lasting(60)
        },
    );
    let charges = [1; 33].map(|amount| {
        world.all([bound.clone(), hold(1, 0)]);
        if world.state.pendings().len() > 16 {
            world.plain(&[void(&world.last())]);
        }
        world.ok(charge(amount))
    });
    world.all(Period::ALL.map(|period| limit(period, 0)));
    world.all([Order::alert(WALLET, 1, 1), charge(1).incurred()]);
    world.all(
        charges[..32]
            .iter()
            .map(|charged| Order::refund(charged, 1)),
    );
    assert_eq!(world.row(Row::Wallet(AccountId(WALLET))).len(), 3_995);
    let last = Order::refund(&charges[32], 1);
    assert_eq!(
        world.send(last.clone()),
        BillingStatus::TooManyGrants.code()
    );
    world.all([charge(1).incurred(), last]);
    assert_eq!(world.cash_and_credit().1, 32);
}

#[test]
fn what_a_wallet_cannot_take_waits_in_suspense() {
    let top_up = |wallet| Order::book(&[payment(BANK, wallet, 25)]);
    for (obstacles, order, is_suspended) in [
        (vec![], top_up(WALLET), false),
        (vec![], sales::sell(25), false),
        (vec![], top_up(5), true),
        (vec![freeze(WALLET)], top_up(WALLET), true),
        (vec![freeze(WALLET)], sales::sell(25), true),
        (vec![grant(1, 60); 16], sales::sell(25), true),
        (vec![], grant(25, 0), true),
    ] {
        let mut world = World::new(0);
        world.all(obstacles);
        let booked = world.ok(order.or_suspense(TEAM));
        assert_eq!(booked.code == SUSPENSE_CODE, is_suspended);
        assert_eq!(world.balance(if is_suspended { TEAM } else { WALLET }), 25);
    }
}

#[test]
fn a_closure_sweeps_past_limits_unless_a_stream_has_overtaken_it() {
    for (account, opens_stream) in [(WALLET, false), (WALLET, true), (REVENUE, true)] {
        let mut world = World::new(100);
        world.ok(limit(Period::Day, 60));
        let sweep = Transfer {
            flags: TransferFlags::BALANCING_DEBIT,
            ..payment(account, BANK, AMOUNT_MAX)
        };
        let closing = Transfer {
            flags: TransferFlags::PENDING.with(TransferFlags::CLOSING_CREDIT),
            code: CLOSE_CODE,
            ..payment(BANK, account, 0)
        };
        let planned_at = world.state.clock().timestamp;
        world.all(opens_stream.then(|| stream(StreamAction::Open, 60)));
        let status = world.send(Order::book(&[sweep, closing]).with(|options| {
            (options.closed_debits, options.closure_planned_at) = (0b10, planned_at)
        }));
        let expected = if opens_stream {
            (BillingStatus::AccountHasStreams.code(), 40)
        } else {
            (0, 0)
        };
        assert_eq!((status, world.balance(WALLET)), expected);
    }
}
