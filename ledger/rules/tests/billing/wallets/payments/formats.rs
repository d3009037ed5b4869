//! The bytes of the commands and rows of feature level 5, which must never change.

use farthing_ledger::billing::wallet::{
    Alert, Decline, DrawKind, LimitChange, LimitEdit, Percents, Sweep, UpdateWallet, WalletSetting,
};
use farthing_ledger::billing::{
    Capture, Close, Freeze, Import, Stream, TransactionDetails, UserData, commands,
};
use farthing_ledger::{RecordItem, Request};

use super::*;
use crate::billing::wallets::formats::bytes;

#[track_caller]
fn check(command: Command<'static>, kind: u32, layout: &str) {
    let mut items = Vec::new();
    command.write_to(&mut items);
    let (item, _) = RecordItem::split_from(&items).unwrap();
    assert_eq!(
        (item.reserved, item.value),
        (kind, &bytes(layout)[..]),
        "{command:?}"
    );
    let request = crate::billing::request(std::slice::from_ref(&command));
    let read = commands(&Request::new(&request).unwrap()).next().unwrap();
    assert_eq!(read.0, Some(command));
}

#[test]
fn legs_are_frozen() {
    let (account, hold) = (AccountId(7), TransferId(8));
    let share = |size| Share {
        recipient: account,
        size,
    };
    let pay = Pay {
        amount: 1,
        credit: Credit::Named,
        shortfall: Shortfall::Debt,
        fallbacks: vec![account],
        suspense: Some(AccountId(9)),
        shares: Vec::new(),
    };
    let reserve = Hold {
        amount: 1,
        credit: Credit::Any,
        collects: true,
        timeout_s: 2,
        payee_controls: false,
    };
    let settle = Settle {
        hold,
        cost: 1,
        credit: Credit::None,
        shortfall: Shortfall::Collect,
        despite_freeze: false,
        shares: vec![share(ShareSize::Percent(3))],
    };
    let capture = Capture {
        hold,
        amount: 1,
        credit: Credit::Any,
        shares: vec![share(ShareSize::Amount(3))],
    };
    let refund = Refund {
        original: hold,
        amount: Some(1),
        shortfall: Shortfall::Incurred,
        skips_limits: true,
        shares: vec![PaidShare {
            transfer: TransferId(9),
            recipient: account,
        }],
        remainder: Some(AccountId(2)),
        is_further: false,
    };
    let grant = Grant {
        amount: 1,
        expiry: 2,
        is_relative: true,
        priority: 3,
        payees: vec![Payee::Account(account), Payee::Prefix("a".into())],
        remainder: Some(AccountId(4)),
        suspense: None,
        starts_at: 5,
    };
    let sweep = Sweep {
        due_at: 1,
        queued_at: 2,
        grant: 3,
    };
    let close = Close {
        sweep_to: Some(account),
        planned_at: 1,
    };
    let route = Route {
        payer: AccountId(1),
        payee: AccountId(2),
        ledger: 3,
        code: 4,
        user_data: Some(UserData {
            bits_128: 5,
            bits_64: 6,
            bits_32: 7,
        }),
    };
    for (intent, layout) in [
        (Intent::Pay(pay), "1 1:16 2 3 1:2 7:16 1 9:16 0:2"),
        (Intent::Hold(reserve), "2 1:16 3 1 2:4 0"),
        (Intent::Settle(settle), "3 8:16 1:16 1 2 0 1:2 7:16 1 3:4"),
        (Intent::Capture(capture), "4 8:16 1:16 3 1:2 7:16 2 3:16"),
        (Intent::Void(hold), "5 8:16"),
        (
            Intent::Refund(refund),
            "6 8:16 1 1:16 4 1 1:2 9:16 7:16 1 2:16 0",
        ),
        (
            Intent::Grant(grant.into()),
            "7 1:16 2:8 1 3 2:2 1 7:16 2 1:2 97 1 4:16 0 5:8",
        ),
        (Intent::Revoke(1), "8 1:16"),
        (Intent::Expire(sweep), "9 1:8 2:8 3:16"),
        (Intent::Freeze, "10"),
        (Intent::Unfreeze, "11"),
        (Intent::Close(close), "12 1 7:16 1:8"),
    ] {
        let command = Command::Transaction(Transaction {
            id: 64,
            fingerprint: 2,
            declined: Some((0, 21)),
            spenders: vec!["a"],
            legs: vec![Leg { route, intent }],
            key: "b",
            ..Transaction::default()
        });
        let head = "64:16 2:16 1 0 21:4 1:2 1:2 97 1:2  1:16 2:16 3:4 4:2 1 5:16 6:8 7:4";
        check(command, 6, &format!("{head} {layout} 1:2 98 0:2 0:2"));
    }
}

#[test]
fn imports_and_wallet_updates_are_frozen() {
    let mut import = Import::default();
    (import.transfer.amount, import.notes.description) = (5, "a");
    check(Command::Import(import), 7, "64:4 5:8 0:2 1:2 97 0:2");
    let limit = LimitChange {
        period: Period::Day,
        amount: Some(4),
        schedule: None,
    };
    let edit = LimitEdit {
        spent: Some(6),
        thresholds: Percents::new(&[80, 50]),
    };
    let alert = Alert {
        threshold: 4,
        rearm_at: 5,
        is_low: false,
    };
    for (setting, layout) in [
        (
            WalletSetting::Limit("a", limit, edit),
            "1 1:2 97 2 1 4:16 0 1 6:16 1 50 80 0:6",
        ),
        (WalletSetting::Alert(alert), "2 4:16 5:16 0"),
    ] {
        let update = UpdateWallet {
            id: 1,
            fingerprint: 2,
            account: AccountId(3),
            setting,
        };
        check(
            Command::Wallet(update),
            8,
            &format!("1:16 2:16 3:16 {layout}"),
        );
    }
}

#[test]
fn rows_are_frozen() {
    use LegKind::*;
    let details = TransactionDetails {
        kinds: vec![
            Pay,
            Hold,
            Settle,
            Capture,
            Void,
            Refund,
            Grant,
            Return,
            Share,
            Freeze,
            Unfreeze,
            Close,
            ShareRefund,
        ],
        ..TransactionDetails::default()
    };
    assert_eq!(
        details.to_bytes(),
        bytes("0:16 0:10 13:2 1 2 3 4 5 6 7 8 9 10 11 12 13")
    );
    for (number, cause) in (1..).zip([
        Cause::Funds,
        Cause::UnusableCredit,
        Cause::Limit,
        Cause::Freeze,
        Cause::Closure,
    ]) {
        let decline = Decline {
            cause: Some(cause),
            ..Decline::default()
        };
        assert_eq!(
            decline.to_bytes(),
            bytes(&format!("0:16 0:8 0 0 1 {number}"))
        );
    }
    assert_eq!(DrawKind::Unspent as u8, 7);
    for (row, tag) in [
        (Row::Freeze(AccountId(1)), b'b'),
        (Row::StreamCredit(1), b'i'),
        (Row::StreamOpener(1), b'j'),
    ] {
        assert_eq!(row.key().key(), bytes(&format!("{tag} 0:15 1")));
    }
}

#[test]
fn the_rows_of_freezes_grants_and_streams_are_frozen() {
    let freeze = Freeze {
        since: Some(1),
        earlier_ns: 2,
        by: "a".into(),
    };
    assert_eq!(freeze.to_bytes(), bytes("1 1:8 2:8 1:2 97"));

    let mut world = world(0);
    let grant = world.book(grant_for(&[Payee::Prefix("r".into())], 9))[0]
        .id
        .0;
    assert_eq!(world.row(Row::Grant(grant)), bytes("0 0 1:2 2 1:2 114"));
    world.ok(stream(StreamAction::Open, 5));
    assert_eq!(
        world.row(Row::StreamCredit(STREAM)),
        bytes(&format!("0:16 1:2 {grant}:16 -1:8 5:16"))
    );
    assert_eq!(world.row(Row::StreamOpener(STREAM)), b"client/shop");
    let stored = world.row(Row::Stream(STREAM));
    let paused = Stream {
        frozen_ns: 3,
        ..Stream::from_bytes(&stored).unwrap()
    };
    assert_eq!(paused.to_bytes(), [stored, bytes("3:8")].concat());

    world.book(freezing(WALLET));
    assert_eq!(
        world.state.account(AccountId(WALLET)).unwrap().reserved,
        1 | 8 | 16
    );
}
