//! From feature level 4, one leg's terms do not reach another. Level 3 keeps its released results.

use farthing_ledger::Rows as _;
use farthing_ledger::billing::legacy::{Leg, Options, Transaction};
use farthing_ledger::billing::wallet::{Alert, NEVER, NewGrant};
use farthing_ledger::billing::{Command, UpdateAccount};
use farthing_ledger::custody::{TRANSIT_CODE, payout_key};
use farthing_ledger::{
    Account, AccountFlags, AccountId, CreateTransferStatus as Status, RecordFlags, RecordItem,
    RequestBuilder, SETTING_FEATURE_LEVEL, Setting, Transfer, TransferFlags as Flags, TransferId,
    VERSION_ANY,
};
use farthing_rules::invariants::{LimitAudit, check_all};
use farthing_rules::{Applier, MemoryState, View as _};

use super::{single, step};

const PAYER: AccountId = AccountId(1);
const BANK: AccountId = AccountId(2);
const TRANSIT: AccountId = AccountId(3);
const PAYOUT: u128 = 7;

fn pay(id: u128, debit: AccountId, credit: AccountId, amount: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        debit_account_id: debit,
        credit_account_id: credit,
        amount,
        ledger: 1,
        code: 1,
        ..Transfer::default()
    }
}

fn hold(id: u128, amount: u128) -> Transfer {
    Transfer {
        flags: Flags::PENDING,
        user_data_128: PAYOUT,
        ..pay(id, PAYER, TRANSIT, amount)
    }
}

fn void(id: u128, hold: u128) -> Transfer {
    Transfer {
        id: TransferId(id),
        pending_id: TransferId(hold),
        flags: Flags::VOID_PENDING_TRANSFER,
        ..Transfer::default()
    }
}

struct Books(MemoryState);

impl Books {
    /// The payer has 100.
    fn new(level: u64) -> Self {
        let mut books = Self(MemoryState::new());
        let mut accounts =
            [(PAYER, 1), (BANK, 1), (TRANSIT, TRANSIT_CODE)].map(|(id, code)| Account {
                id,
                code,
                ledger: 1,
                ..Account::default()
            });
        accounts[0].flags = AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS;
        books.raise(level);
        books.send(RequestBuilder::new(b"").accounts(&accounts));
        assert_eq!(books.transfer(pay(1, BANK, PAYER, 100)), 0);
        books
    }

    /// Returns the last status.
    fn send(&mut self, request: RequestBuilder) -> u32 {
        let applied = step(&mut self.0, &mut Applier::new(), &single(1, request));
        check_all(&self.0).unwrap();
        applied.results[0].sections.concat().last().unwrap().status
    }

    fn raise(&mut self, value: u64) {
        self.send(RequestBuilder::new(b"").settings(&[Setting {
            setting: SETTING_FEATURE_LEVEL,
            reserved: 0,
            value,
        }]));
    }

    fn transfer(&mut self, transfer: Transfer) -> u32 {
        self.send(RequestBuilder::new(b"").transfers(&[transfer]))
    }

    fn payout_step<const N: usize>(&mut self, mut transfers: [Transfer; N]) -> u32 {
        let key = payout_key(PAYOUT).unwrap();
        let record = RecordItem {
            operation_id: transfers[0].id.0,
            expected_version: VERSION_ANY,
            namespace: key.namespace(),
            flags: RecordFlags::LINKED,
            reserved: 0,
            key: key.key(),
            value: b"{}",
        };
        for transfer in &mut transfers[..N - 1] {
            transfer.flags = transfer.flags.with(Flags::LINKED);
        }
        self.send(
            RequestBuilder::new(b"")
                .records(&[record])
                .transfers(&transfers),
        )
    }

    fn renew_after_fee(&mut self) -> u32 {
        assert_eq!(self.payout_step([hold(2, 100)]), 0);
        self.payout_step([void(3, 2), pay(4, PAYER, BANK, 5), hold(5, 100)])
    }

    fn command(&mut self, command: &Command<'_>, set: fn(&mut Options)) {
        let (mut options, mut items) = (Options::default(), Vec::new());
        set(&mut options);
        command.write_with(&options, &mut items);
        assert_eq!(
            self.send(RequestBuilder::new(b"").billing(command.item_count(), &items)),
            0
        );
    }

    fn update(&mut self, id: u128, overdraft_limit: Option<u128>, set: fn(&mut Options)) {
        let update = UpdateAccount {
            id,
            account: PAYER.0,
            overdraft_limit,
            ..UpdateAccount::default()
        };
        self.command(&Command::Update(update), set);
    }

    fn make_wallet(&mut self) {
        self.update(99, None, |options| {
            options.alert = Some(Box::new(Alert::default()))
        });
    }

    fn transact(&mut self, transfers: &[Transfer], set: fn(&mut Options)) {
        let legs = transfers.iter().map(|&transfer| Leg {
            transfer,
            refund_of: None,
        });
        let transaction = Transaction {
            id: transfers[0].id.0,
            legs: legs.collect(),
            ..Transaction::default()
        };
        self.command(&Command::Legacy(transaction), set);
    }

    fn payer(&self) -> Account {
        self.0.account(PAYER).unwrap()
    }
}

#[test]
fn a_payout_step_cannot_spend_the_funds_of_the_hold_that_it_renews() {
    for is_wallet in [false, true] {
        let mut books = Books::new(4);
        if is_wallet {
            books.make_wallet();
        }
        assert_eq!(books.renew_after_fee(), Status::ExceedsCredits.code());
        assert_eq!(
            books.payout_step([void(6, 2), pay(7, PAYER, BANK, 5), hold(8, 95)]),
            0
        );
        assert_eq!(books.payer().overdrawn(), 0);
    }
}

#[test]
fn a_payout_is_divided_after_its_payer_lost_the_overdraft_and_was_frozen() {
    for is_wallet in [false, true] {
        let mut books = Books::new(4);
        books.update(1, Some(50), |_| {});
        assert_eq!(books.payout_step([hold(2, 150)]), 0);
        books.update(2, Some(0), |_| {});
        if is_wallet {
            books.make_wallet();
        }
        let freeze = Transfer {
            flags: Flags::PENDING.with(Flags::CLOSING_CREDIT),
            ..pay(3, BANK, PAYER, 0)
        };
        assert_eq!(books.transfer(freeze), 0);
        assert_eq!(
            books.payout_step([void(4, 2), hold(5, 120), hold(6, 30)]),
            0
        );
        assert_eq!(books.payer().overdrawn(), 50);
        assert_eq!(
            books.payout_step([void(7, 5), hold(8, 1), pay(9, PAYER, BANK, 1)]),
            Status::DebitAccountAlreadyClosed.code()
        );
    }
}

#[test]
fn an_account_that_level_3_overdrew_takes_credits_and_no_debits() {
    let mut books = Books::new(3);
    assert_eq!(books.renew_after_fee(), 0);
    assert_eq!(books.transfer(pay(6, BANK, PAYER, 1)), 0);
    books.raise(4);
    assert_eq!(books.transfer(pay(7, BANK, PAYER, 1)), 0);
    assert_eq!(
        books.transfer(pay(8, PAYER, BANK, 1)),
        Status::ExceedsCredits.code()
    );
    assert_eq!(books.payer().overdrawn(), 3);
}

#[test]
fn the_audit_accepts_only_the_debt_that_level_3_allowed() {
    let mut books = Books::new(3);
    books.renew_after_fee();
    let audit = |level, debits_posted| {
        let mut audit = LimitAudit::default();
        audit.account(&Account {
            debits_posted,
            ..books.payer()
        });
        audit.event(&Books::new(level).0.events()[0]);
        for row in books.0.transfers() {
            audit.transfer(row, &books.0).unwrap();
        }
        audit.finish().map_err(|violation| violation.invariant)
    };
    assert_eq!(audit(3, 5), Ok(vec![books.payer()]));
    assert_eq!(
        [audit(3, 6), audit(2, 5), audit(4, 5)],
        [Err(3), Err(3), Err(3)]
    );
}

#[test]
fn the_terms_of_a_settled_hold_reach_only_its_overrun() {
    let held = (0, "agent".to_owned());
    for (level, unrelated) in [(3, held.clone()), (4, (7, String::new()))] {
        let mut books = Books::new(level);
        books.transact(&[pay(64, BANK, PAYER, 50)], |options| {
            options.grant = Some(Box::new(NewGrant {
                expiry: NEVER,
                ..NewGrant::default()
            }));
        });
        let hold = Transfer {
            flags: Flags::PENDING,
            ..pay(128, PAYER, BANK, 10)
        };
        books.transact(&[hold], |options| {
            options.cash_only = 1;
            options.spender = "agent".to_owned();
        });
        let overrun = Transfer {
            pending_id: hold.id,
            ..pay(193, PAYER, BANK, 10)
        };
        let post = Transfer {
            id: TransferId(192),
            flags: Flags::POST_PENDING_TRANSFER,
            ..overrun
        };
        books.transact(&[post, overrun, pay(194, PAYER, BANK, 7)], |options| {
            options.settles = 0b11
        });
        let drawn = |id| {
            let draw = books.0.find_draw(TransferId(id)).unwrap().unwrap();
            (draw.credit(), draw.spenders.concat())
        };
        assert_eq!(drawn(193), held);
        assert_eq!(drawn(194), unrelated);
    }
}
