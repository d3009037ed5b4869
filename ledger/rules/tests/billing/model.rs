//! Equal results and rows in the ledger and the naive model. `FARTHING_MODEL_OPS` and `FARTHING_MODEL_SEED` apply here too.

use std::collections::{BTreeMap, BTreeSet};

use farthing_ledger::billing::{
    AccountDetails, BillingEvent, BillingStatus, Outcome, Refunds, Row, Setup,
};
use farthing_ledger::{AccountId, CreateTransferStatus, EventBody, TransferId};
use farthing_rules::{Applier, MemoryState, View as _, invariants};

use super::generator::{Generator, names};
use crate::model::{compare, number};
use crate::naive::Naive;
use crate::naive::billing::{Details, owned};
use crate::properties::entry;
use crate::support::step;

fn details(row: &AccountDetails<'_>, version: u64) -> Details {
    Details {
        version,
        opened_by: row.opened_by,
        limit: row.overdraft_limit,
        name: row.name.into(),
        description: row.notes.description.into(),
        metadata: owned(&row.notes.metadata),
    }
}

fn compare_rows(state: &MemoryState, model: &Naive) {
    let billing = &model.billing;
    let value = |row: Row<'_>| state.record(&row.key()).map(|it| it.value);
    assert_eq!(
        value(Row::Setup).map(|it| Setup::from_bytes(&it).unwrap().secret),
        billing.secret
    );
    for id in 0..10 {
        let row = state.record(&Row::Account(AccountId(id)).key());
        let found =
            row.map(|it| details(&AccountDetails::from_bytes(&it.value).unwrap(), it.version));
        assert_eq!(found.as_ref(), billing.details.get(&id));
    }
    for name in names() {
        let owner = billing.details.iter().find(|(_, it)| it.name == name.text);
        assert_eq!(
            value(Row::Name(name)),
            owner.map(|(id, _)| id.to_le_bytes().to_vec())
        );
    }
    for (&id, transfer) in &model.transfers {
        let total = value(Row::Refunds(TransferId(id)))
            .map_or(Some(0), |it| Refunds::from_bytes(&it).unwrap().total);
        assert_eq!(
            total,
            (!billing.originals.contains_key(&id)).then(|| model.refunded(id))
        );
        assert!(total <= Some(transfer.amount));
    }
    let outcome = |row| {
        value(row)
            .and_then(|it| Outcome::from_bytes(&it))
            .map(|it| (it.fingerprint, it.status, it.leg))
    };
    for (&id, &first) in &billing.transactions {
        assert_eq!(outcome(Row::Declined(id)), (first.1 != 0).then_some(first));
    }
    for (&id, &first) in &billing.updates {
        assert_eq!(outcome(Row::Outcome(id)), Some(first));
    }
}

/// The events alone give the current details of each account, and each applied transaction once.
fn compare_events(state: &MemoryState, model: &Naive) {
    let (mut accounts, mut transactions) = (BTreeMap::<u128, Details>::new(), BTreeMap::new());
    for event in state.events() {
        match BillingEvent::of(event) {
            Some(BillingEvent::Account(id, row)) => {
                let latest = accounts.entry(id.0).or_default();
                *latest = details(&row, latest.version + 1);
            }
            Some(BillingEvent::Transaction(id, row)) => {
                assert_eq!((row.principal, row.key), ("client/shop", "order-1"));
                assert_eq!(transactions.insert(id.0, row.fingerprint), None);
                for (leg, original) in (id.0..).zip(row.refunds) {
                    assert_eq!(model.billing.originals.get(&leg).copied(), original);
                }
            }
            _ => assert!(
                !matches!(event.body, EventBody::RecordWritten { .. }),
                "an internal row was published: {event:?}"
            ),
        }
    }
    assert_eq!(accounts, model.billing.details);
    let applied = model
        .billing
        .transactions
        .iter()
        .filter(|(_, it)| it.1 == 0);
    assert!(applied.map(|(id, it)| (*id, it.0)).eq(transactions));
}

#[test]
fn billing_results_and_rows_equal_those_of_the_naive_model() {
    let rounds = number("FARTHING_MODEL_OPS", 0).max(20_000) / 600;
    let seed = number("FARTHING_MODEL_SEED", 1).wrapping_mul(1_000_003);
    let mut statuses = BTreeSet::new();
    let (mut refunds, mut beyond_limit) = (0, 0);
    for round in 0..rounds {
        let mut generator = Generator::new(seed.wrapping_add(round));
        let (mut state, mut applier) = (MemoryState::new(), Applier::new());
        for position in 1..=80_u32 {
            let (requests, expected) = generator.entry();
            let applied = step(&mut state, &mut applier, &entry(generator.time, &requests));
            let results = applied
                .results
                .iter()
                .flat_map(|it| it.sections.iter().flatten());
            let results: Vec<_> = results.map(|it| (it.timestamp, it.status)).collect();
            assert_eq!(results, expected, "round {round}, entry {position}");
            statuses.extend(results.iter().map(|it| it.1));
            let model = &generator.model;
            beyond_limit += model
                .accounts
                .values()
                .filter(|it| it.overdrawn() > model.overdraft_limit(it.id.0))
                .count();
            if position.is_multiple_of(8) {
                compare(&state, model);
                compare_rows(&state, model);
                invariants::check_all(&state).unwrap();
            }
        }
        compare_events(&state, &generator.model);
        refunds += generator.model.billing.originals.len();
    }
    let missing: Vec<_> = BillingStatus::all()
        .iter()
        // The caller chooses these, not the state machine.
        .filter(|it| !it.name().starts_with("risk_") && **it != BillingStatus::OverCap)
        .filter(|it| !statuses.contains(&it.code()))
        .collect();
    assert_eq!(
        missing,
        [
            &BillingStatus::Malformed,
            &BillingStatus::StreamNotFound,
            &BillingStatus::StreamClosed,
            &BillingStatus::AccountNotEmpty,
            &BillingStatus::AccountHasHolds,
            &BillingStatus::AccountClosed,
            &BillingStatus::AccountNotFrozen,
            &BillingStatus::AccountNotClosed,
            &BillingStatus::GrantNotFound,
            &BillingStatus::TooManyGrants,
            &BillingStatus::ExpiryInPast,
            &BillingStatus::LimitNotFound,
            &BillingStatus::AccountHasStreams,
        ]
    );
    assert!(statuses.contains(&CreateTransferStatus::ExceedsCredits.code()));
    assert!(refunds > 50, "only {refunds} refunds");
    assert!(beyond_limit > 0, "no limit was lowered below a debt");
}
