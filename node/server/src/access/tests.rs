//! Every call there is, with every right and with none of it.
#![allow(clippy::unwrap_used)]

use std::collections::BTreeSet;

use farthing_ledger::{
    Account, AccountId, Ledger, RecordFlags, RecordItem, SectionKind, Transfer, TransferFlags,
    TransferId,
};
use farthing_proto::access::{Grant, IdRange, NAMESPACE, Verb};
use prost::Message as _;
use prost_types::FileDescriptorSet;

use super::Rights;
use super::gate::denied;
use super::rules::{self, Needs};
use super::*;

/// Calls that the listener has, as its reflection tells them.
fn calls() -> BTreeSet<String> {
    let mut calls = BTreeSet::new();
    for bytes in [
        farthing_proto::FILE_DESCRIPTOR_SET,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET,
    ] {
        for file in FileDescriptorSet::decode(bytes).unwrap().file {
            // Nodes call each other at another listener, and edges have their own.
            if ["farthing.peer.v1", "farthing.edge.v1"].contains(&file.package()) {
                continue;
            }
            for service in &file.service {
                for method in &service.method {
                    let service = format!("{}.{}", file.package(), service.name());
                    calls.insert(format!("/{service}/{}", method.name()));
                }
            }
        }
    }
    calls
}

fn with(verb: Verb, limit: fn(&mut Grant)) -> Rights {
    let mut grant = Grant {
        verbs: vec![verb],
        ..Grant::default()
    };
    limit(&mut grant);
    Rights::new(vec![grant], None, None)
}

#[test]
fn each_limit_counts_and_grants_do_not_add_up() {
    let rights = with(Verb::Transfer, |grant| {
        grant.verbs.push(Verb::Read);
        grant.ledgers = Some(vec![840]);
        grant.accounts = Some(vec![IdRange { from: 10, to: 20 }]);
        grant.amount_max = Some(100);
    });
    assert!(rights.may_move(Verb::Transfer, 840, 10, 100));
    assert!(rights.may_with(Verb::Read, 840, 20));
    for (ledger, account, amount) in [(841, 10, 1), (840, 9, 1), (840, 21, 1), (840, 10, 101)] {
        assert!(!rights.may_move(Verb::Transfer, ledger, account, amount));
    }
    assert!(!rights.may(Verb::Follow) && !rights.may_anywhere(Verb::Read));
    assert!(rights.may_ask(Verb::Read, Some(840), Some(11)));
    assert!(!rights.may_ask(Verb::Read, None, Some(11)));
    assert!(!rights.may_ask(Verb::Read, Some(840), None));
    // One gives the ledger, the other the account: together they give neither.
    let limited = |ledger, from| Grant {
        verbs: vec![Verb::Transfer],
        ledgers: Some(vec![ledger]),
        accounts: Some(vec![IdRange { from, to: from }]),
        ..Grant::default()
    };
    let two = Rights::new(vec![limited(1, 1), limited(2, 2)], None, None);
    assert!(two.may_with(Verb::Transfer, 1, 1) && two.may_with(Verb::Transfer, 2, 2));
    assert!(!two.may_with(Verb::Transfer, 1, 2) && !two.may_with(Verb::Transfer, 2, 1));
    let nobody = Rights::default();
    for verb in Verb::ALL {
        assert!(!nobody.may(verb) && !nobody.may_ask(verb, Some(1), Some(1)));
        assert!(Rights::all().may_anywhere(verb));
        assert_eq!(verb.name().parse(), Ok(verb));
    }
}

#[test]
fn every_call_has_a_rule_and_every_rule_a_call() {
    let calls = calls();
    assert!(calls.len() > 30, "{calls:?}");
    let ruled: BTreeSet<String> = rules::paths().map(str::to_owned).collect();
    assert_eq!(calls, ruled);
    assert_eq!(rules::of("/farthing.v1.Admin/Surprise"), None);
}

/// Every call x every verb x unlimited and limited: it is let through by its own verb alone.
#[test]
fn a_call_is_let_through_by_its_own_right_alone() {
    let limits: [fn(&mut Grant); 2] = [|_| {}, |grant| grant.ledgers = Some(vec![1])];
    for path in calls() {
        let needs = rules::of(&path).unwrap();
        for verb in Verb::ALL {
            for (limited, limit) in limits.iter().enumerate() {
                let expected = match needs {
                    Needs::Nothing | Needs::WhatItHolds => true,
                    Needs::Payments => verb == Verb::Transfer,
                    Needs::One(needed) => needed == verb,
                    Needs::Anywhere(Verb::Backup) => {
                        matches!(verb, Verb::Backup | Verb::Operate) && limited == 0
                    }
                    Needs::Anywhere(needed) => needed == verb && limited == 0,
                };
                let may = denied(needs, &with(verb, *limit)).is_none();
                assert_eq!(may, expected, "{path} with {verb}, {limited}");
            }
        }
        let nobody = denied(needs, &Rights::default()).is_none();
        let open = matches!(needs, Needs::Nothing | Needs::WhatItHolds);
        assert_eq!(nobody, open, "{path} with nothing");
        assert!(denied(needs, &Rights::all()).is_none(), "{path}");
    }
}

fn transfer(change: fn(&mut Transfer)) -> Vec<u8> {
    let mut transfer = Transfer {
        id: TransferId(1),
        debit_account_id: AccountId(10),
        credit_account_id: AccountId(99),
        amount: 100,
        ledger: 7,
        code: 1,
        ..Transfer::default()
    };
    change(&mut transfer);
    transfer.to_bytes().to_vec()
}

fn record(namespace: u32) -> Vec<u8> {
    let item = RecordItem {
        operation_id: 1,
        expected_version: 0,
        namespace,
        flags: RecordFlags::default(),
        reserved: 0,
        key: b"k",
        value: b"v",
    };
    let mut bytes = Vec::new();
    item.write_to(&mut bytes);
    bytes
}

/// Every kind of item x every verb: each is let through by those that are named, and by no other.
#[test]
fn items_are_let_through_by_their_own_rights_alone() {
    let account = Account {
        id: AccountId(10),
        ledger: 7,
        code: 1,
        ..Account::default()
    };
    let ledger = Ledger::new(7, "USD", 2);
    let mut ledger_bytes = Vec::new();
    ledger.write_to(&mut ledger_bytes);
    let cases: [(SectionKind, Vec<u8>, &[Verb]); 15] = [
        (
            SectionKind::Accounts,
            account.to_bytes().to_vec(),
            &[Verb::OpenAccounts],
        ),
        (SectionKind::Transfers, transfer(|_| {}), &[Verb::Transfer]),
        (SectionKind::Ledgers, ledger_bytes, &[Verb::RegisterLedgers]),
        (SectionKind::Records, record(1_000), &[Verb::UseRecords]),
        (
            SectionKind::Records,
            record(1),
            &[Verb::Transfer, Verb::UseRecords],
        ),
        (SectionKind::Records, record(2), &[Verb::Operate]),
        (SectionKind::Records, record(3), &[Verb::Operate]),
        (
            SectionKind::Records,
            record(4),
            &[Verb::Follow, Verb::UseRecords],
        ),
        (SectionKind::Records, record(7), &[Verb::Reserve]),
        (SectionKind::Records, record(8), &[Verb::Settle]),
        (SectionKind::Records, record(10), &[Verb::Settle]),
        (SectionKind::Records, record(0x1000_0000), &[Verb::Settle]),
        (SectionKind::Records, record(0x1fff_ffff), &[Verb::Settle]),
        (
            SectionKind::Records,
            record(0x2000_0000),
            &[Verb::UseRecords],
        ),
        (SectionKind::Records, record(NAMESPACE), &[Verb::Govern]),
    ];
    for (kind, bytes, verbs) in &cases {
        for verb in Verb::ALL {
            let sections = [(*kind, 1, bytes.as_slice())];
            let may = refusal_of(&with(verb, |_| {}), &sections).is_none();
            assert_eq!(may, verbs.contains(&verb), "{kind:?} with {verb}");
        }
        // Behind something that is allowed as well.
        let paid = transfer(|_| {});
        let both = [
            (SectionKind::Transfers, 1, paid.as_slice()),
            (*kind, 1, bytes),
        ];
        let may = refusal_of(&with(Verb::Transfer, |_| {}), &both).is_none();
        assert_eq!(
            may,
            verbs.contains(&Verb::Transfer),
            "{kind:?} behind a transfer"
        );
    }
    for kind in [SectionKind::Pulse, SectionKind::Configuration] {
        for verb in Verb::ALL {
            assert!(refusal_of(&with(verb, |_| {}), &[(kind, 1, &[])]).is_some());
        }
    }
}

#[test]
fn limits_hold_for_every_transfer_of_a_request() {
    let shop = with(Verb::Transfer, |grant| {
        grant.ledgers = Some(vec![7]);
        grant.accounts = Some(vec![IdRange { from: 10, to: 19 }]);
        grant.amount_max = Some(100);
    });
    let may = |change: fn(&mut Transfer)| {
        let bytes = [transfer(|_| {}), transfer(change)].concat();
        refusal_of(&shop, &[(SectionKind::Transfers, 2, &bytes)]).is_none()
    };
    assert!(may(|_| {}));
    assert!(!may(|it| it.ledger = 8));
    assert!(!may(|it| it.debit_account_id = AccountId(20)));
    assert!(!may(|it| it.amount = 101));
    assert!(!may(|it| it.amount = u128::MAX), "as much as there is");
    let post = TransferFlags::POST_PENDING_TRANSFER;
    let void = TransferFlags::VOID_PENDING_TRANSFER;
    assert!(may(|it| it.flags = TransferFlags::POST_PENDING_TRANSFER));
    assert!(!may(|it| {
        it.flags = TransferFlags::POST_PENDING_TRANSFER;
        it.amount = u128::MAX;
    }));
    // What a second phase leaves open is that of the pending transfer, which may be anybody's.
    for open in [post, void] {
        let mut left_open = Transfer::from_bytes(transfer(|_| {})[..].try_into().unwrap());
        left_open.flags = open;
        left_open.debit_account_id = AccountId(0);
        let bytes = left_open.to_bytes();
        let why = refusal_of(&shop, &[(SectionKind::Transfers, 1, &bytes)]).unwrap();
        assert!(why.contains("names its ledger"), "{why}");
    }
    assert!(may(|it| {
        it.flags = TransferFlags::VOID_PENDING_TRANSFER;
        it.amount = u128::MAX;
    }));
    assert!(!may(|it| it.flags = TransferFlags::CLOSING_CREDIT));
    assert!(may(|it| it.flags = TransferFlags::CLOSING_DEBIT));
}

#[test]
fn only_what_is_within_the_limits_is_seen() {
    let shop = with(Verb::Read, |grant| {
        grant.ledgers = Some(vec![7]);
        grant.accounts = Some(vec![IdRange { from: 10, to: 19 }]);
    });
    let sees = |change: fn(&mut Transfer)| {
        let bytes = transfer(change);
        visible_transfer(&shop, &Transfer::from_bytes(bytes[..].try_into().unwrap()))
    };
    assert!(sees(|_| {}), "it debits one of ours");
    assert!(sees(|it| {
        it.debit_account_id = AccountId(99);
        it.credit_account_id = AccountId(10);
    }));
    assert!(!sees(|it| it.debit_account_id = AccountId(98)));
    assert!(!sees(|it| it.ledger = 8));
    let account = |id, ledger| Account {
        id: AccountId(id),
        ledger,
        ..Account::default()
    };
    assert!(visible_account(&shop, &account(19, 7)));
    assert!(!visible_account(&shop, &account(20, 7)) && !visible_account(&shop, &account(19, 8)));
}

#[test]
fn a_ledger_is_registered_whatever_the_accounts_of_the_grant() {
    let some = with(Verb::RegisterLedgers, |grant| {
        grant.ledgers = Some(vec![7]);
        grant.accounts = Some(vec![IdRange { from: 1, to: 9 }]);
    });
    for (number, may) in [(7, true), (8, false)] {
        let mut bytes = Vec::new();
        Ledger::new(number, "USD", 2).write_to(&mut bytes);
        let refused = refusal_of(&some, &[(SectionKind::Ledgers, 1, &bytes)]);
        assert_eq!(refused.is_none(), may, "{refused:?}");
    }
}

#[test]
fn a_payment_that_waits_needs_the_right_to_make_it() {
    let payer = with(Verb::Transfer, |grant| {
        grant.ledgers = Some(vec![7]);
        grant.accounts = Some(vec![IdRange { from: 10, to: 19 }]);
        grant.amount_max = Some(100);
    });
    let grants = [&payer.grants[..], &with(Verb::Settle, |_| {}).grants].concat();
    let rights = Rights::new(grants, None, None);
    let may = |debit: u128, amount: u128| {
        let mut value = [0; 88];
        value[0] = 1;
        value[4..8].copy_from_slice(&7_u32.to_le_bytes());
        value[32..48].copy_from_slice(&debit.to_le_bytes());
        value[64..80].copy_from_slice(&amount.to_le_bytes());
        let item = RecordItem {
            operation_id: 1,
            expected_version: 0,
            namespace: 10,
            flags: RecordFlags::default(),
            reserved: 0,
            key: &[0; 4],
            value: &value,
        };
        let mut bytes = Vec::new();
        item.write_to(&mut bytes);
        refusal_of(&rights, &[(SectionKind::Records, 1, &bytes)]).is_none()
    };
    assert!(may(10, 100));
    assert!(!may(20, 100) && !may(10, 101));
}
