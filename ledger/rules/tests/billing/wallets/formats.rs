//! The bytes of wallet rows, events and options, which must never change.

use farthing_ledger::billing::legacy::Options;
use farthing_ledger::billing::wallet::{
    Alert, Decline, Draw, DrawKind, Exceeded, Grant, Lapse, Limit, LimitChange, Part, PostedCredit,
    Schedule, SpenderLimits, Sweep, Wallet,
};
use farthing_ledger::billing::{Command, DeclinedPayment, decode, has_unknown_command};
use farthing_ledger::{EventBody, RecordItem, Request};

use super::*;

const SCHEDULE: Schedule = Schedule {
    anchor: 1,
    utc_offset_minutes: -2,
};
const SWEEP: Sweep = Sweep {
    due_at: 1,
    queued_at: 2,
    grant: 3,
};
const ALERT: Alert = Alert {
    threshold: 1,
    rearm_at: 2,
    is_low: true,
};

/// Each word is one byte, or `value:width` for a little-endian number.
pub(super) fn bytes(layout: &str) -> Vec<u8> {
    layout
        .split_whitespace()
        .flat_map(|word| {
            let (value, width) = word.split_once(':').unwrap_or((word, "1"));
            value
                .parse::<i128>()
                .unwrap()
                .to_le_bytes()
                .into_iter()
                .take(width.parse().unwrap())
        })
        .collect()
}

#[test]
fn rows_are_frozen() {
    let limit = Limit {
        period: Period::Month,
        schedule: SCHEDULE,
        amount: 3,
        spent: 4,
        tolerated: Some(5),
        counted_from: 6,
        resets_at: 7,
        thresholds: None,
    };
    let stored = "4 1:8 -2:2 3:16 4:16 1 5:16 6:8 7:8";
    let grant = Grant {
        id: 1,
        amount: 2,
        remaining: 3,
        held: 4,
        expires_at: 5,
        priority: 6,
        payee: Some(7),
        starts_at: 0,
    };
    let wallet = Wallet {
        grants: vec![grant],
        lapsed: 8,
        limits: vec![limit],
        spender_count: 9,
        alert: Some(ALERT),
        debt_allowed: 10,
    };
    assert_eq!(
        wallet.to_bytes(),
        bytes(&format!(
            "1:2 1:16 2:16 3:16 4:16 5:8 6 1 7:16 8:16 1:2 {stored} 9:4 1 1:16 2:16 1 10:16"
        ))
    );
    let spender = SpenderLimits {
        limits: vec![limit],
        spender: String::new(),
    };
    assert_eq!(spender.to_bytes(), bytes(&format!("1:2 {stored}")));
    let decline = Decline {
        account: 1,
        sequence: 2,
        added_legs: 3,
        cause: None,
        exceeded: Some(Exceeded {
            spender: "a".into(),
            limit,
        }),
    };
    assert_eq!(
        decline.to_bytes(),
        bytes(&format!("1:16 2:8 1 1:2 97 {stored} 3"))
    );
    let part = Part {
        grant: 1,
        expires_at: 2,
        amount: 3,
    };
    let lapse = Lapse {
        account: 4,
        part,
        is_done: true,
    };
    assert_eq!(lapse.to_bytes(), bytes("4:16 1:16 2:8 3:16 1"));
    for (number, kind) in (1..).zip([
        DrawKind::Spent,
        DrawKind::Held,
        DrawKind::Released,
        DrawKind::Restored,
        DrawKind::Granted,
        DrawKind::Returned,
    ]) {
        let draw = Draw {
            kind,
            parts: vec![part],
            spenders: vec!["a".into()],
            shortfall: Some(4),
            debt: Some(5),
            settlement: Some(6),
            cash_only: true,
            was_reserved: false,
        };
        assert_eq!(
            draw.to_bytes(),
            bytes(&format!(
                "{number} 1:2 1:16 2:8 3:16 1:2 1:2 97 1 4:16 1 5:16 1 6:16 1"
            ))
        );
    }
    assert_eq!(Period::ALL.map(|period| period as u8), [1, 2, 3, 4, 5]);
}

#[test]
fn keys_are_frozen() {
    for (row, tag, rest) in [
        (Row::Wallet(AccountId(1)), b'w', "0:15 1"),
        (Row::Spender(AccountId(1), "a"), b'p', "0:15 1 97"),
        (Row::Draw(TransferId(1)), b'u', "0:15 1"),
        (Row::Lapse(SWEEP), b'x', "0:7 1 0:7 2 0:15 3"),
        (Row::Swept, b'y', ""),
        (Row::Supplement(TransferId(1)), b'm', "0:15 1"),
        (Row::Grant(1), b'c', "0:15 1"),
        (Row::Counted(AccountId(1), 2), b'l', "0:15 1 0:15 2"),
        (Row::LastStream(AccountId(1)), b'e', "0:15 1"),
        (Row::Notice(AccountId(1)), b'v', "0:15 1"),
    ] {
        assert_eq!(row.key().key(), bytes(&format!("{tag} {rest}")));
    }
}

#[test]
fn the_kinds_and_lengths_of_notices_are_frozen() {
    let mut world = World::new(3);
    world.ok(grant(5, 1));
    let granted = world.ok(grant(5, 60));
    world.wait(1);
    world.sweep();
    world.all([
        Order::revoke(&granted),
        limit(Period::Day, 1),
        Order::limit(WALLET, Period::Day, None),
        Order::alert(WALLET, 3, 4),
        charge(1),
    ]);
    let notices = world
        .state
        .events()
        .iter()
        .filter_map(|event| match &event.body {
            EventBody::RecordWritten { key, record } if key.key()[0] == b'v' => {
                Some((record.value[0], record.value.len()))
            }
            _ => None,
        });
    assert_eq!(
        Vec::from_iter(notices),
        [
            (1, 75),
            (1, 75),
            (2, 41),
            (3, 41),
            (4, 63),
            (5, 63),
            (6, 34),
            (7, 50)
        ]
    );
}

#[test]
fn options_are_frozen_and_an_unknown_tag_is_an_unknown_command() {
    let mut options = Options::default();
    (options.up_to, options.takes_rest, options.debt) = (1, 2, 3);
    (options.settles, options.cash_only, options.unlimited) = (4, 5, 6);
    options.spender = "a".into();
    options.grant = Some(Box::new(NewGrant {
        expiry: 7,
        is_relative: true,
        priority: 8,
        payee: Some(9),
    }));
    options.revoke = Some(Box::new(10));
    options.sweep = Some(SWEEP.into());
    options.limit = Some(Box::new(LimitChange {
        period: Period::Day,
        amount: Some(11),
        schedule: Some(SCHEDULE),
    }));
    options.alert = Some(ALERT.into());
    (options.incurred, options.suspense) = (12, vec![(13, 14)]);
    (options.alert_ignores_holds, options.closure_planned_at) = (true, 15);
    let mut items = Vec::new();
    Command::Setup(0).write_with(&options, &mut items);
    let (item, _) = RecordItem::split_from(&items).unwrap();
    let stored = [
        "0:16  16 1:2 97  17 1:8  18 2:8  19 3:8  20 4:8  21 5:8  22 6:8",
        "23 1 7:8 1 8 1 9:16  24 1 10:16  25 1 1:8 2:8 3:16",
        "26 1 2 1 11:16 1 1:8 -2:2  27 1 1:16 2:16 1",
        "32 12:8  33 1:2 13 14:16  34 1  35 15:8",
    ]
    .join(" ");
    assert_eq!(item.value, bytes(&stored));
    for (extra, is_unknown) in [("", false), ("200 1", true), ("17 1:8", true)] {
        let (value, mut items) = (bytes(&format!("{stored} {extra}")), Vec::new());
        RecordItem {
            value: &value,
            ..item
        }
        .write_to(&mut items);
        let request = RequestBuilder::new(b"")
            .billing(1, &items)
            .finish()
            .unwrap();
        let request = Request::new(&request).unwrap();
        assert_eq!(has_unknown_command(&request), is_unknown);
        assert_eq!(
            decode(&request).next().unwrap().options != options,
            is_unknown
        );
    }
}

#[test]
fn the_rows_of_level_4_are_frozen() {
    let mut world = World::new(50);
    let sold = world.ok(sales::sell(9));
    let expiry = world.wallet().grants[0].expires_at;
    world.all([
        hold(5, 0),
        charge(6),
        Order::reverse(&sold, 4),
        limit(Period::Day, 9),
        Order::alert(WALLET, 1, 1).with(|options| options.alert_ignores_holds = true),
    ]);
    let extension = bytes(&format!("1:2 {}:16 {expiry}:8 5:16 1 0 1 0:16", sold.id.0));
    assert_eq!(
        world.row(Row::Wallet(AccountId(WALLET))),
        [world.wallet().to_bytes(), extension].concat()
    );
    assert_eq!(
        world.row(Row::Grant(sold.id.0)),
        bytes("0 1 0:16 1:16 0:16 0:8 0:16")
    );
    let deposit = world.ok(Order::stream(
        farthing_ledger::billing::StreamAction::Open,
        7,
        WALLET,
        3,
    ));
    assert_eq!(
        world.row(Row::Counted(AccountId(WALLET), 7)),
        bytes(&format!("1:2 {}:8 3:16 0:2", deposit.timestamp))
    );
}

#[test]
fn credit_history_and_declines_are_frozen() {
    let mut credit = PostedCredit::default();
    (credit.debits_posted, credit.ended) = (1, 5);
    credit.parts.push(Part {
        grant: 2,
        expires_at: 3,
        amount: 4,
    });
    assert_eq!(credit.to_bytes(), bytes("1:16 1:2 2:16 3:8 4:16 5:16"));
    assert_eq!(
        Row::PostedCredit(AccountId(1), 2, 3).key().key(),
        bytes("113 0:15 1 -1:7 253 -1:7 252")
    );

    let mut decline = DeclinedPayment::default();
    (decline.id, decline.status, decline.sequence) = (1, 2, 3);
    (decline.debit, decline.credit, decline.amount) = (4, 5, 6);
    (decline.principal, decline.key) = ("a", "b");
    (decline.spender, decline.description) = ("c", "d");
    assert_eq!(
        decline.to_bytes(),
        bytes("1:16 2:4 3:8 4:16 5:16 6:16 1:2 97 1:2 98 1:2 99 1:2 100")
    );
    assert_eq!(
        Row::DeclineOf(AccountId(1), 2).key().key(),
        bytes("122 0:15 1 -1:7 253")
    );
}
