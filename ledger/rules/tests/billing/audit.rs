//! The billing invariants notice each row that is missing or wrong.

use farthing_ledger::{EntryBuilder, EntryReader, NS_PER_S, RecordKey, RequestBuilder};
use farthing_models::billing::Workload;
use farthing_rules::invariants::BillingAudit;
use farthing_rules::{MemoryState, apply};

fn state() -> MemoryState {
    let (mut state, mut workload) = (MemoryState::new(), Workload::new(1));
    for second in 1..100 {
        let mut entry = EntryBuilder::new(second * NS_PER_S);
        entry
            .push(
                &workload
                    .batch()
                    .add_to(RequestBuilder::new(b""))
                    .finish()
                    .unwrap(),
            )
            .unwrap();
        let applied = apply(&state, &EntryReader::new(&entry.finish()).unwrap()).unwrap();
        state.absorb(&applied.changes);
    }
    state
}

/// The invariant that fails when the row at `wrong` has another value, or none.
fn violated(state: &MemoryState, wrong: &RecordKey, value: Option<&[u8]>) -> Option<u8> {
    let mut audit = BillingAudit::default();
    for event in state.events() {
        let Ok(()) = audit.event(event, state);
    }
    for (key, record) in state.records() {
        let mut record = record.clone();
        if key == wrong {
            let Some(value) = value else { continue };
            record.value = value.to_vec();
        }
        let Ok(()) = audit.record(key, &record, state);
    }
    audit.finish().err().map(|violation| violation.invariant)
}

#[test]
fn a_row_that_is_missing_or_has_the_value_of_another_is_found() {
    let state = state();
    for (tag, invariant) in [(b'r', 11), (b'n', 12), (b'a', 12), (b'f', 13)] {
        let rows: Vec<_> = state
            .records()
            .filter(|(key, _)| key.key()[0] == tag)
            .collect();
        assert!(rows.len() > 2, "{tag}");
        for (key, record) in &rows {
            let (_, other) = rows
                .iter()
                .find(|(_, other)| other.value != record.value)
                .unwrap();
            assert_eq!(violated(&state, key, Some(&record.value)), None);
            assert_eq!(
                violated(&state, key, Some(&other.value)),
                Some(invariant),
                "{key:?}"
            );
            // A refund total of zero means the same as none.
            if tag != b'f'
                && record.value != (farthing_ledger::billing::Refunds { total: Some(0) }).to_bytes()
            {
                assert_eq!(violated(&state, key, None), Some(invariant), "{key:?}");
            }
        }
    }
}
