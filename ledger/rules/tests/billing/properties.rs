//! Billing entries that are damaged or cut short.

use farthing_ledger::billing::legacy::{Leg, Transaction};
use farthing_ledger::billing::{BillingStatus, Command, Name, Notes, OpenAccount};
use farthing_ledger::{EntryReader, RequestBuilder, WriteRecordStatus};
use farthing_rules::{Applier, MemoryState, View as _, apply, invariants};
use farthing_testkit::Random;

use super::generator::Generator;
use super::request;
use crate::properties::entry;
use crate::support::step;

#[test]
fn damaged_commands_break_no_invariant_and_read_only_prefetched_rows() {
    let mut malformed = 0;
    for seed in 0..20 {
        let (mut generator, mut random) = (Generator::new(seed), Random::new(!seed));
        let (mut state, mut applier) = (MemoryState::new(), Applier::new());
        for _ in 0..80 {
            let (requests, _) = generator.entry();
            let mut bytes = entry(generator.time, &requests);
            for _ in 0..random.below(6) {
                // The entry header has its own tests.
                let at = 16 + random.index(bytes.len() - 16);
                bytes[at] ^= 1 << random.below(8);
            }
            if EntryReader::new(&bytes).is_ok() {
                let applied = step(&mut state, &mut applier, &bytes);
                let results = applied
                    .results
                    .iter()
                    .flat_map(|it| it.sections.iter().flatten());
                malformed += results
                    .filter(|it| it.status == BillingStatus::Malformed.code())
                    .count();
            }
        }
        invariants::check_all(&state).unwrap();
    }
    assert!(malformed > 20, "only {malformed} malformed commands");
}

#[test]
fn commands_beyond_the_limits_are_malformed_and_change_nothing() {
    let long = "x".repeat(257);
    let valid = || Transaction {
        id: 64,
        legs: vec![Leg::default()],
        ..Transaction::default()
    };
    let with_notes = |description, metadata| Transaction {
        notes: Notes {
            description,
            metadata,
        },
        ..valid()
    };
    let transactions = [
        Transaction { id: 0, ..valid() },
        Transaction {
            id: u128::MAX,
            ..valid()
        },
        Transaction {
            key: &long[..256],
            ..valid()
        },
        Transaction {
            legs: vec![],
            ..valid()
        },
        Transaction {
            legs: vec![Leg::default(); 65],
            ..valid()
        },
        Transaction {
            declined: Some((1, 21)),
            ..valid()
        },
        Transaction {
            declined: Some((0, 0)),
            ..valid()
        },
        with_notes(long.as_str(), vec![]),
        with_notes("", vec![("a", long.as_str())]),
        with_notes("", vec![("a", "1"), ("a", "2")]),
    ];
    let misnamed = OpenAccount {
        name: Some(Name {
            text: "42",
            hash: 1,
        }),
        ..OpenAccount::default()
    };
    let (mut state, mut applier) = (MemoryState::new(), Applier::new());
    for command in transactions
        .into_iter()
        .map(Command::Legacy)
        .chain([Command::Open(misnamed)])
    {
        let applied = step(
            &mut state,
            &mut applier,
            &entry(1, &[request(std::slice::from_ref(&command))]),
        );
        assert_eq!(
            applied.results[0].sections[0][0].status,
            BillingStatus::Malformed.code(),
            "{command:?}"
        );
    }
    assert_eq!(
        (
            state.clock().sequence,
            state.clock().refused_count,
            state.records().count()
        ),
        (0, 0, 0)
    );
}

#[test]
fn a_command_sent_as_a_record_write_is_not_run() {
    let mut items = Vec::new();
    Command::Setup(7).write_to(&mut items);
    let forged = RequestBuilder::new(b"").section(farthing_ledger::SectionKind::Records, 1, &items);
    let mut state = MemoryState::new();
    let applied = step(
        &mut state,
        &mut Applier::new(),
        &entry(1, &[forged.finish().unwrap()]),
    );
    assert_eq!(
        applied.results[0].sections[0][0].status,
        WriteRecordStatus::ReservedField.code()
    );
    assert_eq!(state.records().count(), 0);
}

/// A point-in-time restore applies such a beginning.
#[test]
fn the_beginning_of_an_entry_holds_only_whole_commands() {
    let mut generator = Generator::new(5);
    let (mut state, mut applier) = (MemoryState::new(), Applier::new());
    for _ in 0..80 {
        let (requests, expected) = generator.entry();
        let bytes = entry(generator.time, &requests);
        for count in 0..=expected.len() {
            let beginning = EntryReader::new(&bytes).unwrap().beginning(count).unwrap();
            let applied = apply(&state, &EntryReader::new(&beginning).unwrap()).unwrap();
            let results = applied
                .results
                .iter()
                .flat_map(|it| it.sections.iter().flatten());
            let results: Vec<_> = results.map(|it| (it.timestamp, it.status)).collect();
            assert_eq!(results, expected[..results.len()]);
            // The longest generated command has five items.
            assert!((results.len()..results.len() + 5).contains(&count));
        }
        step(&mut state, &mut applier, &bytes);
    }
}
