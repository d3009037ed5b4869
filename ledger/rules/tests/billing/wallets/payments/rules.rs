//! The rules that a wallet has by default.

use farthing_ledger::billing::wallet::{Alert, Notice, UpdateWallet, WalletSetting};
use farthing_ledger::billing::{ACCOUNT_UNUSABLE, CLOSE_CODE, Close, Import};
use farthing_ledger::custody::{TRANSIT_CODE, unfrozen_guard};
use farthing_ledger::{RecordItem, VERSION_ANY, WriteRecordStatus, custody};

use super::*;

/// Writes a payout's record, and holds its amount.
fn request_payout(world: &mut World, payer: u128, transit: u128, amount: u128) -> u32 {
    let payout = world.id();
    let key = custody::payout_key(payout).unwrap();
    let record = RecordItem {
        expected_version: VERSION_ANY,
        namespace: key.namespace(),
        reserved: 0,
        key: key.key(),
        value: b"{}",
        ..unfrozen_guard(AccountId(payout))
    };
    let hold = Transfer {
        flags: TransferFlags::PENDING,
        user_data_128: payout,
        ..payment(payer, transit, amount)
    };
    world.chain(world.request().records(&[record]), &[hold])
}

#[test]
fn a_payout_needs_real_money() {
    for (level, status) in [(4, 0), (5, DECLINED)] {
        let mut world = world_at(level, 0);
        let (seller, transit) = (world.open(1), world.open(TRANSIT_CODE));
        assert_eq!(world.plain(&[payment(BANK, seller, 100)]), 0);
        assert_eq!(request_payout(&mut world, seller, transit, 60), 0);
        assert_eq!(request_payout(&mut world, seller, transit, 41), status);
    }
}

#[test]
fn a_request_cannot_take_a_funded_only_account_below_zero() {
    let mut world = world(0);
    let team = world.open(1);
    world.book(pay(BANK, team, 5));
    for (amount, status) in [(6, DECLINED), (5, 0), (1, DECLINED)] {
        let request = world.request().funded_only(&[AccountId(team)]);
        assert_eq!(
            world.chain(request, &[payment(team, WALLET, amount)]),
            status
        );
    }
    world.book(pay(team, WALLET, 1));
}

#[test]
fn credit_pays_only_its_payees() {
    let account = |id| Payee::Account(AccountId(id));
    for payees in [
        vec![account(REVENUE)],
        vec![account(BANK), account(REVENUE)],
        vec![Payee::Prefix("rev".into())],
    ] {
        let mut world = world(2);
        world.book(grant_for(&payees, 50));
        for (amount, cause) in [(3, Cause::UnusableCredit), (53, Cause::Funds)] {
            assert_eq!(world.attempt(pay(WALLET, TEAM, amount)), DECLINED);
            assert_eq!(world.decline().cause, Some(cause));
        }
        world.book(pay(WALLET, REVENUE, 3));
        assert_eq!(world.cash_and_credit(), (2, 47));
    }
}

#[test]
fn plain_transfers_imports_and_streams_spend_credit_first() {
    let mut world = world(20);
    world.book(credit(12));
    assert_eq!(world.plain(&[payment(WALLET, REVENUE, 1)]), 0);
    let transfer = Transfer {
        id: TransferId(world.id()),
        ..payment(WALLET, REVENUE, 1)
    };
    let import = Command::Import(Import {
        transfer,
        ..Import::default()
    });
    assert_eq!(world.batch([import.into()]), [0, 0]);
    assert_eq!(world.cash_and_credit(), (20, 10));

    world.ok(stream(StreamAction::Open, 15));
    assert_eq!(world.cash_and_credit(), (15, 0));
    world.wait(4);
    world.ok(stream(StreamAction::Close, 0));
    assert_eq!(world.cash_and_credit(), (20, 6));
}

#[test]
fn a_freeze_stops_only_money_that_leaves() {
    let mut world = world(10);
    let guard = |world: &mut World| {
        let request = world
            .request()
            .records(&[unfrozen_guard(AccountId(WALLET))]);
        world.chain(request, &[payment(BANK, REVENUE, 0)])
    };
    world.book(freezing(WALLET));
    assert!(world.state.pendings().is_empty());
    assert_eq!(world.attempt(pay(WALLET, REVENUE, 1)), FROZEN);
    assert_eq!(world.decline().cause, Some(Cause::Freeze));
    assert_eq!(world.attempt(reserve(1)), FROZEN);
    assert_eq!(world.plain(&[payment(WALLET, REVENUE, 1)]), FROZEN);
    assert_eq!(world.send(stream(StreamAction::Open, 1)), FROZEN);
    assert_eq!(guard(&mut world), WriteRecordStatus::AccountFrozen.code());
    world.book(pay(BANK, WALLET, 25));

    world.book(unfreezing(WALLET));
    assert_eq!(guard(&mut world), 0);
    world.book(pay(WALLET, REVENUE, 35));
    assert_eq!(
        world.attempt(unfreezing(WALLET)),
        BillingStatus::AccountNotFrozen.code()
    );
}

#[test]
fn a_stream_does_not_accrue_while_its_payer_is_frozen() {
    for is_settled_meanwhile in [false, true] {
        let mut world = world(100);
        world.ok(stream(StreamAction::Open, 100));
        for _ in 0..2 {
            world.wait(3);
            world.book(freezing(WALLET));
            world.wait(20);
            if is_settled_meanwhile {
                world.ok(stream(StreamAction::Settle, 0));
            }
            world.wait(20);
            world.book(unfreezing(WALLET));
        }
        world.wait(2);
        world.ok(stream(StreamAction::Close, 0));
        assert_eq!(world.balances([WALLET, REVENUE]), [92, 8]);
    }
}

#[test]
fn a_missing_or_closed_account_leaves_the_key_unused() {
    let mut world = world(0);
    let top_up = Order::from(transaction(world.id(), &[pay(BANK, UNOPENED, 25)]));
    let unusable = |status: Status| [ACCOUNT_UNUSABLE, status.code()];
    assert_eq!(
        world.batch([top_up.clone()]),
        unusable(Status::CreditAccountNotFound)
    );

    world.create(UNOPENED, 1, AccountFlags::default());
    let close = leg(CLOSURE, UNOPENED, Intent::Close(Close::default()));
    let closure = world.book(coded(CLOSE_CODE, close))[0];
    assert_eq!(
        world.batch([top_up.clone()]),
        unusable(Status::CreditAccountAlreadyClosed)
    );

    world.book(coded(
        CLOSE_CODE,
        leg(CLOSURE, UNOPENED, Intent::Void(closure.id)),
    ));
    assert_eq!(world.batch([top_up.clone()]), [0, 0]);
    assert_eq!(world.batch([top_up])[0], BillingStatus::Repeated.code());
    assert_eq!(world.balance(UNOPENED), 25);
}

#[test]
fn a_stream_of_a_missing_payer_leaves_the_key_unused() {
    let mut world = world(0);
    let open = Order::stream(StreamAction::Open, STREAM, UNOPENED, 5).keyed(world.id());
    assert_eq!(world.batch([open.clone()])[0], ACCOUNT_UNUSABLE);
    world.create(UNOPENED, 1, AccountFlags::default());
    assert_eq!(world.batch([open])[0], 0);
}

#[test]
fn an_alert_follows_the_posted_balance_and_counts_the_overdraft() {
    for (cash, overdraft) in [(110, 0), (10, 100)] {
        let mut world = world(cash);
        world.ok(Order::update(WALLET, Some(overdraft)));
        let update = UpdateWallet {
            id: world.id(),
            fingerprint: 0,
            account: AccountId(WALLET),
            setting: WalletSetting::Alert(Alert {
                threshold: 100,
                ..Alert::default()
            }),
        };
        assert_eq!(world.batch([Command::Wallet(update).into()]), [0]);
        let hold = world.book(reserve(20))[0];
        world.book(settle(&hold, 1, Shortfall::Collect, &[]));
        world.book(pay(WALLET, REVENUE, 10));
        world.book(pay(WALLET, REVENUE, 99));
        let low = world.notices().filter_map(|notice| match notice {
            Notice::LowBalance(_, funds) => Some(funds),
            _ => None,
        });
        assert_eq!(Vec::from_iter(low), [99]);
    }
}

#[test]
fn a_debit_that_would_overflow_announces_its_overdraft_limit() {
    let mut world = world(0);
    world.ok(Order::update(TEAM, Some(1)));
    let (source, sink, full) = (world.open(1), world.open(1), PROVIDERS[1]);
    let through = [
        payment(source, full, AMOUNT_MAX),
        payment(full, sink, AMOUNT_MAX),
    ];
    assert_eq!(world.plain(&through), 0);
    // The payee's alert makes the debit follow the wallet rules.
    world.ok(Order::alert(WALLET, 1, 1));
    assert_eq!(
        world.plain(&[payment(full, WALLET, 1)]),
        Status::OverflowsDebitsPosted.code()
    );
}

#[test]
fn a_decline_names_its_limit() {
    let mut world = world(20);
    world.ok(limit(Period::Month, 5));
    assert_eq!(world.attempt(pay(WALLET, REVENUE, 6)), DECLINED);
    let decline = world.decline();
    assert_eq!(decline.cause, Some(Cause::Limit));
    assert_eq!(decline.exceeded.unwrap().limit.period, Period::Month);
}
