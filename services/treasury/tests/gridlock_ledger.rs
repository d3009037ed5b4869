//! The chain in the ledger itself: participants that may not be overdrawn, all transfers linked.

#![allow(clippy::unwrap_used)]

use farthing_ledger::{
    AccountFlags, AccountId, CreateTransferStatus, EntryBuilder, EntryReader, RequestBuilder,
    Transfer, TransferFlags, TransferId,
};
use farthing_rules::{MemoryState, apply};
use farthing_treasury::gridlock::{
    Account, Order, Participant, Payment, Settings, Settlement, resolve,
};

const CLEARING: u128 = 1_000_000;
const LEDGER: u32 = 978;

fn run(state: &mut MemoryState, now: u64, request: RequestBuilder) -> Vec<u32> {
    let mut builder = EntryBuilder::new(now);
    builder.push(&request.finish().unwrap()).unwrap();
    let bytes = builder.finish();
    let applied = apply(state, &EntryReader::new(&bytes).unwrap()).unwrap();
    state.absorb(&applied.changes);
    applied.results[0].sections[0]
        .iter()
        .map(|result| result.status)
        .collect()
}

fn transfer(id: u128, debit: u128, credit: u128, amount: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(credit),
        amount,
        ledger: LEDGER,
        code: 1,
        ..Transfer::default()
    }
}

fn chain(settlement: &Settlement) -> Vec<Transfer> {
    let account = |side: Account| match side {
        Account::Participant(id) => id,
        Account::Clearing => CLEARING,
    };
    let links = settlement.links.iter().zip(10_000_000..);
    let mut chain: Vec<Transfer> = links
        .map(|(link, id)| Transfer {
            flags: TransferFlags::LINKED,
            ..transfer(id, account(link.debit), account(link.credit), link.amount)
        })
        .collect();
    chain.last_mut().unwrap().flags = TransferFlags::default();
    chain
}

#[test]
fn a_gridlock_of_thousands_is_settled_by_one_chain() {
    let participants: Vec<Participant> = (1..=100)
        .map(|id| Participant {
            id,
            balance: 500,
            lowest: 0,
        })
        .collect();
    let queue: Vec<Payment> = (0..9_000_u128)
        .map(|at| Payment {
            id: at,
            debtor: at % 100 + 1,
            creditor: (at * 7 + at / 100 * 13 + 3) % 100 + 1,
            amount: at * at % 9_973 + 1_000,
            priority: 0,
            queued_at: at as u64,
        })
        .filter(|it| it.debtor != it.creditor)
        .collect();
    let settlement = resolve(
        &participants,
        &queue,
        Settings {
            order: Order::Free,
            ..Settings::default()
        },
    )
    .unwrap();
    assert!(
        settlement.payments > 5_000 && !settlement.is_sequential(),
        "{}",
        settlement.payments
    );

    let mut state = MemoryState::new();
    let account = |id: u128, flags| farthing_ledger::Account {
        id: AccountId(id),
        ledger: LEDGER,
        code: 1,
        flags,
        ..farthing_ledger::Account::default()
    };
    let mut accounts: Vec<_> = participants
        .iter()
        .map(|it| account(it.id, AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS))
        .collect();
    accounts.push(account(CLEARING, AccountFlags::default()));
    accounts.push(account(CLEARING + 1, AccountFlags::default()));
    run(
        &mut state,
        1_000_000,
        RequestBuilder::new(b"").accounts(&accounts),
    );
    let funds: Vec<_> = participants
        .iter()
        .map(|it| transfer(it.id, CLEARING + 1, it.id, it.balance.unsigned_abs()))
        .collect();
    run(
        &mut state,
        2_000_000,
        RequestBuilder::new(b"").transfers(&funds),
    );

    // Without the advances, somebody has no funds at its turn, and nothing is settled.
    let mut bare = chain(&settlement);
    bare.retain(|it| it.debit_account_id.0 != CLEARING && it.credit_account_id.0 != CLEARING);
    bare.last_mut().unwrap().flags = TransferFlags::default();
    for (transfer, id) in bare.iter_mut().zip(50_000_000..) {
        transfer.id = TransferId(id);
    }
    let results = run(
        &mut state,
        3_000_000,
        RequestBuilder::new(b"").transfers(&bare),
    );
    assert!(results.contains(&(CreateTransferStatus::ExceedsCredits as u32)));

    let results = run(
        &mut state,
        4_000_000,
        RequestBuilder::new(b"").transfers(&chain(&settlement)),
    );
    assert_eq!(results.len(), settlement.links.len());
    assert!(
        results.iter().all(|&status| status == 0),
        "{:?}",
        results.iter().find(|it| **it != 0)
    );
    let clearing = state
        .accounts()
        .iter()
        .find(|it| it.id.0 == CLEARING)
        .unwrap()
        .balances();
    assert!(clearing.debits_posted > 0 && clearing.debits_posted == clearing.credits_posted);
}
