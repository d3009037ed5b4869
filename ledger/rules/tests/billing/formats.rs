//! The bytes of billing commands, rows and keys, spelled out. Logs and disks hold them, so they must not change.

use farthing_ledger::billing::legacy::{Leg, Transaction};
use farthing_ledger::billing::{
    AccountDetails, BillingStatus, Command, Name, Notes, OpenAccount, Outcome, Refunds, Row, Setup,
    TransactionDetails, UpdateAccount, commands,
};
use farthing_ledger::{Account, AccountId, EntryReader, RequestBuilder, Transfer, TransferId};

use super::request;
use crate::properties::entry;

const NAME: Name<'static> = Name {
    text: "cash",
    hash: 9,
};
const NOTES: &str = "4/2 'rent 1/2 1/2 'k 2/2 'é";

fn notes() -> Notes<'static> {
    Notes {
        description: "rent",
        metadata: vec![("k", "é")],
    }
}

/// Each word is `'TEXT`, or `NUMBER/BYTES` for a little-endian integer.
fn bytes(layout: &str) -> Vec<u8> {
    let word = |word: &str| match word.strip_prefix('\'') {
        Some(text) => text.as_bytes().to_vec(),
        None => {
            let (number, width) = word.split_once('/').unwrap();
            let mut bytes = number.parse::<u128>().unwrap().to_le_bytes().to_vec();
            bytes.resize(width.parse().unwrap(), 0);
            bytes
        }
    };
    layout.split_whitespace().flat_map(word).collect()
}

#[test]
fn billing_rows_keep_their_bytes() {
    macro_rules! check {
        ($kind:ident $fields:tt, $layout:literal) => {
            let (row, expected) = ($kind $fields, bytes(&$layout.replace("NOTES", NOTES)));
            assert_eq!(row.to_bytes(), expected);
            assert_eq!($kind::from_bytes(&expected), Some(row));
            assert!((0..expected.len()).all(|end| $kind::from_bytes(&expected[..end]).is_none()));
            assert!($kind::from_bytes(&[&expected[..], &[0]].concat()).is_none());
        };
    }
    check!(
        Setup {
            secret: 1,
            sequence: 2
        },
        "1/16 2/8"
    );
    check!(
        Outcome {
            fingerprint: 1,
            status: 1004,
            leg: 3
        },
        "1/16 1004/4 3/1"
    );
    check!(Refunds { total: Some(5) }, "1/1 5/16");
    check!(Refunds { total: None }, "0/1");
    check!(
        AccountDetails {
            overdraft_limit: 2,
            overdrawn: 3,
            opened_by: Some(4),
            name: "cash",
            notes: notes()
        },
        "2/16 3/16 1/1 4/16 4/2 'cash NOTES"
    );
    check!(
        TransactionDetails {
            fingerprint: 2,
            principal: "me",
            key: "key",
            refunds: vec![None, Some(3)],
            kinds: Vec::new(),
            usage: Default::default(),
            notes: notes()
        },
        "2/16 2/2 'me 3/2 'key 2/2 0/1 1/1 3/16 NOTES"
    );
}

#[test]
fn billing_keys_keep_their_bytes() {
    let long = "x".repeat(48);
    for (row, layout) in [
        (Row::Setup, "'s"),
        (Row::Overdrafts, "'o"),
        (Row::Account(AccountId(7)), "'a 0/15 7/1"),
        (Row::Declined(7), "'d 0/15 7/1"),
        (Row::Outcome(7), "'k 0/15 7/1"),
        (Row::Refunds(TransferId(7)), "'r 0/15 7/1"),
        (Row::Transaction(7), "'t 0/15 7/1"),
        (Row::Name(NAME), "'n 'cash"),
        (
            Row::Name(Name {
                text: &long[..47],
                hash: 9,
            }),
            "'n 'START",
        ),
        (
            Row::Name(Name {
                text: &long,
                hash: 9,
            }),
            "'n 'START 0/15 9/1",
        ),
    ] {
        assert_eq!(row.key().namespace(), 0);
        assert_eq!(
            row.key().key(),
            bytes(&layout.replace("START", &long[..47])),
            "{row:?}"
        );
    }
}

#[test]
fn billing_commands_keep_their_bytes() {
    let open = OpenAccount {
        account: Account {
            id: AccountId(2),
            ..Account::default()
        },
        fingerprint: 3,
        name: Some(NAME),
        overdraft_limit: 4,
        notes: notes(),
    };
    let update = UpdateAccount {
        id: 2,
        fingerprint: 3,
        account: 4,
        expected_version: Some(5),
        name: None,
        overdraft_limit: Some(6),
        description: Some("d"),
        remove: vec!["r"],
        set: vec![("k", "v")],
    };
    let leg = Leg {
        transfer: Transfer {
            amount: 5,
            ..Transfer::default()
        },
        refund_of: Some(TransferId(6)),
    };
    let transaction = Transaction {
        id: 128,
        fingerprint: 3,
        key: "key",
        declined: Some((0, 21)),
        legs: vec![leg],
        notes: notes(),
    };
    for (command, kind, count, value) in [
        (Command::Setup(7), 1, 1, "7/16"),
        (
            Command::Open(open),
            2,
            2,
            "2/128 3/16 1/1 4/2 'cash 9/16 4/16 NOTES",
        ),
        (
            Command::Update(update),
            3,
            1,
            "2/16 3/16 4/16 1/1 5/8 0/1 1/1 6/16 1/1 1/2 'd 1/2 1/2 'r 1/2 1/2 'k 1/2 'v",
        ),
        (
            Command::Legacy(transaction),
            4,
            2,
            "128/16 3/16 3/2 'key 1/1 0/1 21/4 1/2 64/4 5/8 1/1 6/16 NOTES",
        ),
    ] {
        let value = value.replace("NOTES", NOTES);
        let first = format!(
            "0/28 {}/2 0/2 {}/4 {kind}/4 {value}",
            count - 1,
            bytes(&value).len()
        );
        let items = bytes(&format!(
            "{first} {}",
            format!("0/36 {kind}/4").repeat(count - 1)
        ));
        let written = entry(1, &[request(std::slice::from_ref(&command))]);
        assert!(written.ends_with(&items), "{command:?}");
        assert_eq!(
            (written[2], written[20]),
            (2, 1),
            "feature level and request flag"
        );
        let read = EntryReader::new(&written)
            .unwrap()
            .requests()
            .next()
            .unwrap();
        assert_eq!(
            commands(&read).collect::<Vec<_>>(),
            [(Some(command.clone()), count)]
        );
    }
}

#[test]
fn only_entries_with_billing_commands_need_level_two() {
    let pulse = RequestBuilder::new(b"").pulse().finish().unwrap();
    let requests = [request(&[Command::Setup(7)]), pulse];
    assert_eq!(
        EntryReader::new(&entry(1, &requests[1..]))
            .unwrap()
            .feature_level(),
        1
    );
    let mut mixed = entry(1, &requests);
    assert_eq!(EntryReader::new(&mixed).unwrap().feature_level(), 2);
    mixed[2] = 1;
    assert!(EntryReader::new(&mixed).is_err());
}

#[test]
fn billing_statuses_keep_their_numbers() {
    let names = "repeated malformed original_not_found not_refundable exceeds_refundable name_taken exists_with_different_details \
                 account_not_found name_already_set version_mismatch account_has_no_limit metadata_too_large";
    for (code, name) in (1_000..).zip(names.split(' ')) {
        assert_eq!(BillingStatus::from_code(code).unwrap().name(), name);
    }
}
