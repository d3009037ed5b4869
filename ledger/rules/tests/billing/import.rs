//! Imported transfers share their ids with plain ones, and may precede their accounts.

use farthing_ledger::billing::legacy::{Options, Transaction};
use farthing_ledger::billing::{BillingEvent, BillingStatus, Command, Notes};
use farthing_ledger::{
    Account, AccountFlags, AccountId, CreateTransferStatus as Status, RequestBuilder, Transfer,
    TransferFlags, TransferId,
};
use farthing_rules::{Applier, MemoryState, invariants};

use crate::properties::entry;
use crate::support::step;

const OPENED_AT: u64 = 1_000;

fn send(state: &mut MemoryState, request: RequestBuilder) -> u32 {
    let applied = step(
        state,
        &mut Applier::new(),
        &entry(OPENED_AT, &[request.finish().unwrap()]),
    );
    invariants::check_all(state).unwrap();
    applied.results[0].sections[0][0].status
}

/// Accounts 1 and 2, and the empty prepaid account 3.
fn books() -> MemoryState {
    let mut accounts = [1, 2, 3].map(|id| Account {
        id: AccountId(id),
        ledger: 1,
        code: 1,
        ..Account::default()
    });
    accounts[2].flags = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
    let mut state = MemoryState::new();
    assert_eq!(
        send(&mut state, RequestBuilder::new(b"").accounts(&accounts)),
        0
    );
    state
}

fn payment(id: u128, payer: u128, timestamp: u64) -> Transfer {
    Transfer {
        id: TransferId(id),
        debit_account_id: AccountId(payer),
        credit_account_id: AccountId(2),
        amount: 5,
        ledger: 1,
        code: 1,
        timestamp,
        flags: if timestamp == 0 {
            TransferFlags::default()
        } else {
            TransferFlags::IMPORTED
        },
        ..Transfer::default()
    }
}

fn plain(transfer: Transfer) -> RequestBuilder {
    RequestBuilder::new(b"client/a").transfers(&[transfer])
}

fn imported(transfer: Transfer) -> RequestBuilder {
    let (mut options, mut items) = (Options::default(), Vec::new());
    options.imported = true;
    Command::Legacy(Transaction::importing(transfer, Notes::default()))
        .write_with(&options, &mut items);
    RequestBuilder::new(b"client/b").billing(2, &items)
}

#[test]
fn an_id_is_booked_once_and_only_a_decline_uses_it_up() {
    let mut state = books();
    let steps = [
        (imported(payment(7, 1, 100)), Status::Created),
        (imported(payment(7, 1, 100)), Status::Exists),
        (plain(payment(7, 1, 0)), Status::ExistsWithDifferentFlags),
        (
            plain(payment(8, 1, 200)),
            Status::ImportedEventTimestampMustPostdateDebitAccount,
        ),
        (
            imported(payment(8, 1, 100)),
            Status::ImportedEventTimestampMustNotRegress,
        ),
        (
            imported(payment(8, 1, OPENED_AT)),
            Status::ImportedEventTimestampMustNotRegress,
        ),
        (
            imported(payment(8, 1, 9_000)),
            Status::ImportedEventTimestampMustNotAdvance,
        ),
        (imported(payment(8, 1, 101)), Status::Created),
        (imported(payment(9, 3, 102)), Status::ExceedsCredits),
        (plain(payment(9, 1, 0)), Status::IdAlreadyFailed),
        (plain(payment(10, 1, 0)), Status::Created),
        (imported(payment(10, 1, 0)), Status::Exists),
        (imported(payment(0, 1, 0)), Status::IdMustNotBeZero),
        (
            imported(payment(u128::MAX, 1, 0)),
            Status::IdMustNotBeIntMax,
        ),
    ];
    for (index, (request, status)) in steps.into_iter().enumerate() {
        assert_eq!(
            Status::from_code(send(&mut state, request)),
            Some(status),
            "step {index}"
        );
    }
    let mut details = Vec::new();
    for event in state.events() {
        if let Some(BillingEvent::Transaction(id, _)) = BillingEvent::of(event) {
            details.push((id.0, event.timestamp));
        }
    }
    assert_eq!(details, [(7, 100), (8, 101)]);
}

#[test]
fn a_hold_cannot_be_imported() {
    let hold = Transfer {
        flags: TransferFlags::PENDING,
        ..payment(7, 1, 0)
    };
    assert_eq!(
        send(&mut books(), imported(hold)),
        BillingStatus::Malformed.code()
    );
}
