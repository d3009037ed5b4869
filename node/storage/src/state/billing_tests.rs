//! Billing commands and rows that cannot be decoded, and restore points inside a billing entry.

#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use farthing_ledger::billing::{Command, NAMESPACE, OpenAccount, Row, UpdateAccount};
use farthing_ledger::{
    Account, AccountId, EntryBuilder, EntryReader, RecordFlags, RecordItem, RequestBuilder,
    SETTING_FEATURE_LEVEL, SectionKind, Setting,
};

use super::tests::Durable;
use super::{Error, Input, Offline, Until};
use crate::{Config, LogId, Storage};

fn entry(count: usize, items: &[u8]) -> Vec<u8> {
    let level = Setting {
        setting: SETTING_FEATURE_LEVEL,
        reserved: 0,
        value: 2,
    };
    let mut entry = EntryBuilder::new(1_000);
    entry
        .push_sections(b"", &[(SectionKind::Configuration, 1, &level.to_bytes())])
        .unwrap();
    entry
        .push(
            &RequestBuilder::new(b"")
                .billing(count, items)
                .finish()
                .unwrap(),
        )
        .unwrap();
    entry.finish()
}

fn entry_of(commands: &[Command<'_>]) -> Vec<u8> {
    let mut items = Vec::new();
    commands
        .iter()
        .for_each(|command| command.write_to(&mut items));
    entry(commands.iter().map(Command::item_count).sum(), &items)
}

fn open(id: u128) -> Command<'static> {
    Command::Open(OpenAccount {
        account: Account {
            id: AccountId(id),
            ledger: 1,
            code: 1,
            ..Account::default()
        },
        ..OpenAccount::default()
    })
}

/// Opens account 1 and applies `second`, up to `changes` more changes. Returns the number of accounts.
fn apply(corrupts_row: bool, second: Vec<u8>, changes: Option<u64>) -> Result<u64, Error> {
    let dir = tempfile::tempdir().unwrap();
    let config = Config {
        cluster_id: 1,
        node_id: 1,
        ..Config::new(dir.path())
    };
    let (mut writer, storage) = Storage::open(config, Arc::new(Durable)).unwrap();
    let at = |index| LogId {
        term: 1,
        node: 0,
        index,
    };
    let first = entry_of(&[Command::Setup(7), open(1)]);
    let first = EntryReader::new(&first).unwrap();
    let mut applied = farthing_rules::apply(&writer.prefetch(&first).unwrap(), &first).unwrap();
    for change in &mut applied.changes.records {
        if corrupts_row && change.key == Row::Account(AccountId(1)).key() {
            change.after.value.push(0);
        }
    }
    writer.push(at(1), &applied.changes, None).unwrap();
    let mut state = Offline::new(writer);
    let sequence = changes.map(|changes| state.applied().clock.sequence + changes);
    let taken = state.take(
        at(2),
        Input::Command(second.into()),
        &Until {
            sequence,
            timestamp: None,
        },
    );
    let accounts = state.applied().clock.account_count;
    drop(state);
    storage.shutdown();
    taken.map(|_| accounts)
}

#[test]
fn an_unknown_command_stops_the_node() {
    let mut items = Vec::new();
    RecordItem {
        operation_id: 0,
        expected_version: 0,
        namespace: NAMESPACE,
        flags: RecordFlags::default(),
        reserved: 99,
        key: &[],
        value: &[],
    }
    .write_to(&mut items);
    let error = apply(false, entry(1, &items), None).unwrap_err();
    assert!(
        error.to_string().contains("unknown billing command"),
        "{error}"
    );
}

#[test]
fn an_undecodable_row_stops_the_node() {
    let update = || {
        entry_of(&[Command::Update(UpdateAccount {
            id: 9,
            account: 1,
            ..UpdateAccount::default()
        })])
    };
    assert_eq!(apply(false, update(), None).unwrap(), 1);
    let error = apply(true, update(), None).unwrap_err();
    assert!(error.to_string().contains("corrupt billing row"), "{error}");
}

#[test]
fn a_replay_does_not_move_a_restore_point() {
    // The three changes are the setting, account 2 and its details.
    assert_eq!(
        apply(false, entry_of(&[open(1), open(2), open(3)]), Some(3)).unwrap(),
        2
    );
}
