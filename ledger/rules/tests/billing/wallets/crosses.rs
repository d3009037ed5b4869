//! Wallets with streams, payouts, edges, frozen accounts and imports.

use farthing_ledger::billing::legacy::Transaction;
use farthing_ledger::billing::{Command, Notes, StreamAction};
use farthing_ledger::custody::{TRANSIT_CODE, payout_key};
use farthing_ledger::{Account, RecordFlags, RecordItem, VERSION_ANY};

use super::*;

const ESCROW: u128 = 7;
const TRANSIT: u128 = 8;

pub(super) fn stream(action: StreamAction, amount: u128) -> Order {
    Order::stream(action, ESCROW, WALLET, amount)
}

/// A chain that first writes the record of payout 1.
pub(super) fn payout_step(world: &mut World, transfers: &[Transfer]) -> u32 {
    let key = payout_key(1).unwrap();
    let record = RecordItem {
        operation_id: world.id(),
        expected_version: VERSION_ANY,
        namespace: key.namespace(),
        flags: RecordFlags::LINKED,
        reserved: 0,
        key: key.key(),
        value: b"step",
    };
    world.chain(world.request().records(&[record]), transfers)
}

/// An edge's chain, which asks for a reservation of 50. Returns that reservation.
#[track_caller]
fn renew(world: &mut World, former: Option<Transfer>, payments: &[u128]) -> Transfer {
    let mut chain = Vec::from_iter(former.as_ref().map(void));
    chain.extend(
        payments
            .iter()
            .map(|amount| payment(WALLET, REVENUE, *amount)),
    );
    chain.push(Transfer {
        flags: TransferFlags::PENDING.with(TransferFlags::BALANCING_DEBIT),
        ..pending(50, 0)
    });
    assert_eq!(world.chain(RequestBuilder::new(b"edge/one"), &chain), 0);
    world.last()
}

#[test]
fn a_stream_is_funded_with_cash_within_the_limits() {
    let mut world = World::new(30);
    world.ok(grant(100, 60));
    assert_eq!(world.send(stream(StreamAction::Open, 31)), DECLINED);
    world.all([limit(Period::Day, 25), stream(StreamAction::Open, 20)]);
    assert_eq!(world.send(stream(StreamAction::TopUp, 6)), DECLINED);
    world.wait(5);
    world.ok(stream(StreamAction::Close, 0));
    assert_eq!((world.cash_and_credit(), world.spent()), ((25, 100), 5));
}

#[test]
fn credit_is_never_returned_into_an_escrow_account() {
    let mut world = World::new(30);
    world.ok(stream(StreamAction::Open, 20));
    let granted = Transfer {
        debit_account_id: AccountId(ESCROW),
        ..world.ok(grant(10, 60))
    };
    assert_eq!(
        world.send(Order::revoke(&granted)),
        Status::CreditAccountAlreadyClosed.code()
    );
}

#[test]
fn a_payout_takes_cash_and_is_divided_despite_debt_a_lowered_limit_and_a_freeze() {
    let mut world = World::new(50);
    let top_up = world.last();
    let transit = Account {
        id: AccountId(TRANSIT),
        ledger: LEDGER,
        code: TRANSIT_CODE,
        ..Account::default()
    };
    world.submit(world.request().accounts(&[transit]));
    let part = |amount| Transfer {
        credit_account_id: transit.id,
        user_data_128: 1,
        ..pending(amount, 0)
    };
    world.all([grant(100, 60), limit(Period::Day, 60)]);
    assert_eq!(world.send(Order::book(&[part(51)])), DECLINED);
    assert_eq!(payout_step(&mut world, &[part(51)]), DECLINED);
    assert_eq!(payout_step(&mut world, &[part(50)]), 0);
    let held = world.last();
    assert_eq!(
        world.send(Order::settle(&held, 50)),
        Status::PendingTransferNotPending.code()
    );
    world.ok(Order::refund(&top_up, 50)
        .on_shortfall(Shortfall::Debt)
        .with(|options| options.unlimited = 1));
    world.all([limit(Period::Day, 1), freeze(WALLET)]);
    assert_eq!(
        payout_step(&mut world, &[void(&held), part(30), part(20)]),
        0
    );
    let paid = post(&world.last(), 20);
    assert_eq!(payout_step(&mut world, &[paid]), 0);
    assert_eq!((world.cash_and_credit(), world.spent()), ((-50, 100), 50));
}

#[test]
fn a_renewal_counts_once_in_each_window() {
    let mut world = World::new(500);
    world.ok(limit(Period::Hour, 70));
    let held = renew(&mut world, None, &[]);
    let held = renew(&mut world, Some(held), &[10, 20]);
    assert_eq!((held.amount, world.spent()), (40, 70));
    world.wait(HOUR_S);
    let held = renew(&mut world, Some(held), &[15]);
    assert_eq!((held.amount, world.spent()), (50, 50));
    world.wait(HOUR_S);
    world.ok(charge(70));
    let held = renew(&mut world, Some(held), &[15]);
    assert_eq!((held.amount, world.spent()), (35, 105));
    assert_eq!(world.plain(&[void(&held)]), 0);
    assert_eq!(world.plain(&[payment(WALLET, BANK, 1)]), DECLINED);
}

#[test]
fn a_reservation_can_be_used_up_but_not_grown_after_a_new_obstacle() {
    let top_up = World::new(100).last();
    let chargeback = Order::refund(&top_up, 100).on_shortfall(Shortfall::Debt);
    for obstacle in [
        limit(Period::Day, 5),
        limit(Period::Hour, 0),
        limit(Period::Day, 500).by("agent"),
        chargeback,
    ] {
        let mut world = World::new(100);
        world.all([grant(100, 60), limit(Period::Day, 500)]);
        let held = renew(&mut world, None, &[]);
        world.ok(obstacle);
        let held = renew(&mut world, Some(held), &[10, 20]);
        assert_eq!(held.amount, 20);
        assert_eq!(renew(&mut world, Some(held), &[20]).amount, 0);
        assert_eq!(world.cash_and_credit().1, 100);
    }
}

#[test]
fn voiding_held_credit_frees_no_cash_for_its_chain() {
    let mut world = World::new(5);
    world.ok(grant(20, 60));
    let held = world.ok(hold(25, 0));
    assert_eq!(
        world.plain(&[void(&held), payment(WALLET, BANK, 6)]),
        DECLINED
    );
    world.wait(60);
    assert_eq!(
        world.send(Order::book(&[void(&held), pending(6, 0)])),
        DECLINED
    );
}

#[test]
fn frozen_accounts_return_credit_and_stay_frozen() {
    let mut world = World::new(5);
    world.all([
        grant(20, 60),
        limit(Period::Day, 0),
        freeze(WALLET),
        freeze(PROMOTIONS),
    ]);
    world.wait(60);
    assert_eq!(world.sweep(), 20);
    for source in [WALLET, PROMOTIONS] {
        assert_eq!(
            world.send(Order::charge(&[source, BANK], 1)),
            Status::DebitAccountAlreadyClosed.code()
        );
    }
}

#[test]
fn a_payee_settles_against_a_frozen_wallet_only_what_is_still_held() {
    let mut world = World::new(50);
    let [open, late] = [0, 1].map(|timeout| world.ok(hold(10, timeout)));
    world.ok(freeze(WALLET));
    world.wait(1);
    let settle = |held, cost| Order::settle(&held, cost).with(|options| options.closed_debits = 3);
    for order in [settle(late, 10), settle(open, 11)] {
        assert_eq!(world.send(order), Status::DebitAccountAlreadyClosed.code());
    }
    world.ok(settle(open, 10));
}

#[test]
fn a_backdated_import_takes_cash_and_counts_now() {
    let mut world = World::new(30);
    world.all([
        grant(100, DAY_S),
        limit(Period::Hour, 40),
        Order::alert(WALLET, 110, 120),
    ]);
    world.wait(HOUR_S);
    for (amount, status) in [(31, DECLINED), (30, 0)] {
        let transfer = Transfer {
            id: TransferId(world.id()),
            flags: TransferFlags::IMPORTED,
            timestamp: 9 * NS_PER_S,
            ..payment(WALLET, REVENUE, amount)
        };
        let import = Order::from(Command::Legacy(Transaction::importing(
            transfer,
            Notes::default(),
        )));
        assert_eq!(
            world.batch([import.with(|options| options.imported = true)])[0],
            status
        );
    }
    assert_eq!((world.cash_and_credit(), world.spent()), ((0, 100), 30));
}
