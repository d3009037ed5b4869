//! The ledger against a second, naive one: equal answers and equal states for requests that go wrong in every way.
//! `FARTHING_MODEL_OPS=1000000` runs the long form, `FARTHING_MODEL_SEED` another stream.
#![allow(clippy::unwrap_used, clippy::expect_used)]

use crate::naive;
use crate::support;

use std::collections::{BTreeMap, BTreeSet};

use farthing_ledger::{
    CreateAccountStatus, CreateLedgerStatus, CreateTransferStatus, EntryBuilder, PendingStatus,
    Record, SettingStatus, WriteRecordStatus,
};
use farthing_rules::{Applier, MemoryState, View, invariants};
use naive::generator::{Generator, encode};
use naive::{Item, Naive};
use support::step;

pub(crate) fn number(name: &str, default: u64) -> u64 {
    std::env::var(name)
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(default)
}

/// Both states hold the same.
pub(crate) fn compare(state: &MemoryState, model: &Naive) {
    let clock = state.clock();
    assert_eq!(clock.timestamp, model.clock);
    assert_eq!(clock.sequence, model.sequence);
    assert_eq!(clock.account_timestamp, model.last_account_time);
    assert_eq!(clock.transfer_timestamp, model.last_transfer_time);
    assert_eq!(clock.account_count, model.accounts.len() as u64);
    assert_eq!(clock.transfer_count, model.transfers.len() as u64);
    assert_eq!(clock.refused_count, model.refused.len() as u64);
    let accounts: BTreeMap<_, _> = state
        .accounts()
        .iter()
        .map(|account| (account.id.0, *account))
        .collect();
    assert_eq!(accounts, model.accounts);
    let transfers: BTreeMap<_, _> = state
        .transfers()
        .iter()
        .map(|row| (row.transfer.id.0, row.transfer))
        .collect();
    assert_eq!(transfers, model.transfers);
    let refused: BTreeSet<_> = state.refused().iter().map(|id| id.0).collect();
    assert_eq!(refused, model.refused);
    let pendings: BTreeMap<_, _> = state
        .pendings()
        .iter()
        .map(|pending| {
            let end = match pending.status {
                PendingStatus::Pending => "pending",
                PendingStatus::Posted => "posted",
                PendingStatus::Voided => "voided",
                PendingStatus::Expired => "expired",
            };
            assert_eq!(pending.transfer, model.transfers[&pending.transfer.id.0]);
            (pending.transfer.id.0, end)
        })
        .collect();
    assert_eq!(pendings, model.pendings);
    assert_eq!(
        clock.pending_count,
        pendings.values().filter(|end| **end == "pending").count() as u64
    );
    assert!(state.ledgers().eq(model.ledgers.values()));
    let records = state.records().filter(|(key, _)| key.namespace() != 0);
    let records = records.map(|(key, record)| {
        let content = (record.version, last_write(record), record.timestamp);
        ((key.namespace(), key.key().to_vec()), content)
    });
    let expected = model.records.iter().map(|(key, row)| {
        let deleted = row.last.flags & 2 != 0;
        (
            key.clone(),
            (
                row.version,
                (row.last.operation_id, deleted, row.last.value.clone()),
                row.timestamp,
            ),
        )
    });
    assert!(records.eq(expected));
    for namespace in 1..3 {
        let rows = model.records.iter().filter(|((of, _), _)| *of == namespace);
        let bytes: usize = rows
            .clone()
            .map(|((_, key), row)| key.len() + row.last.value.len())
            .sum();
        let totals = state.namespace(namespace).unwrap_or_default();
        assert_eq!(
            (totals.rows, totals.bytes),
            (rows.count() as u64, bytes as u64)
        );
    }
    assert_eq!(state.setting(1), model.settings.get(&1).copied());
}

/// What of a record can be compared: its operation, whether it is deleted, its value.
fn last_write(record: &Record) -> (u128, bool, Vec<u8>) {
    (record.operation_id, record.deleted, record.value.clone())
}

fn name(item: &Item, code: u32) -> (&'static str, &'static str) {
    match item {
        Item::Account(_) => (
            "account",
            CreateAccountStatus::from_code(code).unwrap().name(),
        ),
        Item::Transfer(_) => (
            "transfer",
            CreateTransferStatus::from_code(code).unwrap().name(),
        ),
        Item::Ledger(_) => (
            "ledger",
            CreateLedgerStatus::from_code(code).unwrap().name(),
        ),
        Item::Record(_) => ("record", WriteRecordStatus::from_code(code).unwrap().name()),
        Item::Setting(_) => ("setting", SettingStatus::from_code(code).unwrap().name()),
        Item::Pulse => ("pulse", "pulsed"),
    }
}

#[test]
fn answers_and_states_equal_those_of_the_naive_model() {
    let operations = number("FARTHING_MODEL_OPS", 20_000);
    let seed = number("FARTHING_MODEL_SEED", 1);
    let mut statuses: BTreeMap<_, u64> = BTreeMap::new();
    let (mut done, mut round) = (0, 0);
    while done < operations {
        // Fresh states now and then: an overflowing or closed account would stop everything for good.
        round += 1;
        let mut generator = Generator::new(seed.wrapping_mul(1_000_003).wrapping_add(round));
        let (mut state, mut applier, mut model) =
            (MemoryState::new(), Applier::new(), Naive::default());
        let end = operations.min(done + 2_000);
        let mut entries = 0_u64;
        while done < end {
            let request = generator.any(entries);
            let items: Vec<_> = request.iter().flatten().cloned().collect();
            let expected = model.request(generator.time, &items);

            let mut builder = EntryBuilder::new(generator.time);
            builder.push(&encode(&request)).unwrap();
            let applied = step(&mut state, &mut applier, &builder.finish());
            let answers: Vec<_> = applied.results[0].sections.iter().flatten().collect();
            assert_eq!(answers.len(), expected.len());
            for ((item, answer), (timestamp, code)) in items.iter().zip(answers).zip(expected) {
                let (kind, answered) = name(item, answer.status);
                let (_, wanted) = name(item, code);
                assert_eq!(
                    (answered, answer.timestamp),
                    (wanted, timestamp),
                    "round {round}: {item:?}"
                );
                *statuses.entry((kind, answered)).or_default() += 1;
            }
            generator.learn(&applied.changes);
            done += items.len() as u64;
            entries += 1;
            invariants::ledgers_balance(state.accounts()).unwrap();
            invariants::limits_hold(state.accounts()).unwrap();
            if entries.is_multiple_of(16) {
                compare(&state, &model);
                invariants::check_all(&state).unwrap();
            }
        }
        compare(&state, &model);
        invariants::check_all(&state).unwrap();
    }

    if std::env::var_os("FARTHING_MODEL_SHOW").is_some() {
        statuses
            .iter()
            .for_each(|((kind, status), count)| println!("{count:9} {kind} {status}"));
    }
    // A stream that never meets a rule says nothing about it.
    let met = |kind: &str, all: Vec<&'static str>| {
        let never = ["namespace_full", "overflows_timeout"];
        let missing: Vec<_> = all
            .into_iter()
            .filter(|status| !never.contains(status) && !statuses.contains_key(&(kind, *status)))
            .collect();
        // The short form may miss the odd one.
        let tolerated = if operations < 200_000 { 3 } else { 0 };
        assert!(
            operations < 20_000 || missing.len() <= tolerated,
            "{kind}: never met {missing:?}"
        );
    };
    met(
        "account",
        CreateAccountStatus::all()
            .iter()
            .map(|status| status.name())
            .collect(),
    );
    met(
        "transfer",
        CreateTransferStatus::all()
            .iter()
            .map(|status| status.name())
            .collect(),
    );
    met(
        "ledger",
        CreateLedgerStatus::all()
            .iter()
            .map(|status| status.name())
            .collect(),
    );
    met(
        "record",
        WriteRecordStatus::all()
            .iter()
            .map(|status| status.name())
            .collect(),
    );
    met(
        "setting",
        SettingStatus::all()
            .iter()
            .map(|status| status.name())
            .collect(),
    );
}

#[test]
fn invariants_hold_after_every_step() {
    let mut generator = Generator::new(77);
    let (mut state, mut applier) = (MemoryState::new(), Applier::new());
    for entry in 0..300 {
        let request = generator.any(entry);
        let mut builder = EntryBuilder::new(generator.time);
        builder.push(&encode(&request)).unwrap();
        let applied = step(&mut state, &mut applier, &builder.finish());
        generator.learn(&applied.changes);
        invariants::check_all(&state).unwrap();
    }
}
