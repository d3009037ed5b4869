//! Payment streams in the state machine.

mod accrual;
mod closing;
mod custody;

use farthing_ledger::billing::{
    BillingStatus, Command, Row, Stream, StreamAction as Action, StreamChange,
};
use farthing_ledger::{
    Account, AccountFlags, AccountId, NS_PER_S, RequestBuilder, Transfer, TransferId,
};
use farthing_rules::{Applier, MemoryState, View as _, invariants};

use super::request;
use crate::properties::entry;
use crate::support::step;

const BANK: u128 = 1;
const PAYER: u128 = 2;
const PAYEE: u128 = 3;
const ESCROW: u128 = 4;
/// A rate of one minor unit a second.
const PER_SECOND: u128 = 1_000_000_000;

/// A ledger with a prepaid payer.
struct World {
    state: MemoryState,
    applier: Applier,
    /// Proposed for the next entry.
    time: u64,
    last_id: u128,
}

impl World {
    fn new(funds: u128) -> Self {
        let mut world = Self {
            state: MemoryState::new(),
            applier: Applier::new(),
            time: 1,
            last_id: 0,
        };
        let mut accounts = [BANK, PAYER, PAYEE].map(|id| Account {
            id: AccountId(id),
            ledger: 1,
            code: 1,
            ..Account::default()
        });
        accounts[1].flags = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
        world.submit(
            RequestBuilder::new(b"")
                .accounts(&accounts)
                .finish()
                .unwrap(),
        );
        assert_eq!(world.transfer(plain(BANK, PAYER, funds)), 0);
        world.time = NS_PER_S;
        world
    }

    fn id(&mut self) -> u128 {
        self.last_id += 64;
        self.last_id
    }

    /// Returns the first status.
    fn submit(&mut self, request: Vec<u8>) -> u32 {
        step(
            &mut self.state,
            &mut self.applier,
            &entry(self.time, &[request]),
        )
        .results[0]
            .sections[0][0]
            .status
    }

    fn transfer(&mut self, transfer: Transfer) -> u32 {
        let transfers = [Transfer {
            id: TransferId(self.id()),
            ..transfer
        }];
        self.submit(
            RequestBuilder::new(b"")
                .transfers(&transfers)
                .finish()
                .unwrap(),
        )
    }

    /// Sends the change under a new key, and checks that a repeat changes nothing.
    fn change(&mut self, change: StreamChange) -> u32 {
        let bytes = request(&[Command::Stream(StreamChange {
            id: self.id(),
            ..change
        })]);
        let status = self.submit(bytes.clone());
        let sequence = self.state.clock().sequence;
        assert_eq!(self.submit(bytes), BillingStatus::Repeated.code());
        assert_eq!(self.state.clock().sequence, sequence);
        status
    }

    fn act(&mut self, action: Action) -> u32 {
        self.change(change(action, 0, 0))
    }

    fn stream(&self) -> Stream {
        Stream::from_bytes(&self.state.record(&Row::Stream(ESCROW).key()).unwrap().value).unwrap()
    }

    /// Of the payer, the escrow account and the payee.
    fn balances(&self) -> [u128; 3] {
        [PAYER, ESCROW, PAYEE].map(|id| {
            self.state
                .account(AccountId(id))
                .map_or(0, |it| it.credits_posted - it.debits_posted)
        })
    }

    fn verify(&self) {
        invariants::check_all(&self.state).unwrap();
    }
}

fn plain(debit: u128, credit: u128, amount: u128) -> Transfer {
    Transfer {
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(credit),
        amount,
        ledger: 1,
        code: 1,
        ..Transfer::default()
    }
}

/// Ignores the amount or rate if the action has none.
fn change(action: Action, amount: u128, rate: u128) -> StreamChange {
    StreamChange {
        id: 64,
        fingerprint: 7,
        declined: None,
        action,
        stream: ESCROW,
        payer: PAYER,
        payee: PAYEE,
        ledger: 1,
        amount: if action.has_amount() { amount } else { 0 },
        rate: if action.has_rate() { rate } else { 0 },
    }
}

#[test]
fn the_stored_layouts_are_frozen() {
    let wide =
        |numbers: &[u128]| -> Vec<u8> { numbers.iter().flat_map(|it| it.to_le_bytes()).collect() };
    let rate = 5 * PER_SECOND / 2;
    let open = change(Action::Open, 50, rate);
    assert_eq!(
        open.to_bytes(),
        [
            wide(&[64, 7]),
            vec![0, 1],
            wide(&[4, 2, 3]),
            vec![1, 0, 0, 0],
            wide(&[50, rate])
        ]
        .concat()
    );
    let mut world = World::new(100);
    world.change(open);
    world.change(change(Action::TopUp, 10, 0));
    world.time += NS_PER_S;
    world.act(Action::Settle);
    let totals = wide(&[2, 5 * 10_u128.pow(17), 60, 50, 2, 0]);
    let stream = [
        wide(&[2, 3]),
        vec![1, 0, 0, 0, 1],
        wide(&[rate]),
        world.time.to_le_bytes().to_vec(),
        totals,
    ]
    .concat();
    let receipt = [wide(&[7]), vec![0; 4], wide(&[2, 0])].concat();
    for (row, tag, value) in [
        (Row::Stream(ESCROW), b'f', stream),
        (Row::StreamReceipt(world.last_id), b'g', receipt),
    ] {
        assert_eq!(row.key().key()[0], tag);
        assert_eq!(world.state.record(&row.key()).unwrap().value, value);
    }
}
