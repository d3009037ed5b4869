//! A seeded workload of billing, stream and wallet commands. It uses few accounts and recent ids, so that commands interact.

use farthing_ledger::billing::legacy::{Leg, Transaction};
use farthing_ledger::billing::{
    Command, LEGS_MAX, Name, Notes, OpenAccount, StreamAction, StreamChange, UpdateAccount,
};
use farthing_ledger::{
    AMOUNT_MAX, Account, AccountFlags, AccountId, RequestBuilder, Transfer, TransferFlags,
    TransferId,
};
use farthing_rules::MemoryState;
use farthing_testkit::Random;

use crate::wallets::{self, Order};

const LEDGER: u32 = 77;
const FIRST_ACCOUNT: u128 = 77_001;
/// The first has no limit. The last is too long for its key in the name index.
const NAMES: [&str; 4] = [
    "bank",
    "users:1",
    "users:2",
    "tenants:a-tenant-with-a-rather-long-name:users:3:wallet",
];

/// The commands of one request.
#[derive(Debug, Clone)]
pub struct Batch(Vec<Order>);

impl FromIterator<Order> for Batch {
    fn from_iter<I: IntoIterator<Item = Order>>(orders: I) -> Self {
        Self(orders.into_iter().collect())
    }
}

impl Batch {
    /// The sweeps that a leader with this state would send, if any are due.
    pub fn sweeps(state: &MemoryState) -> Option<Self> {
        Some(Self(Order::sweeps(state))).filter(|batch| !batch.0.is_empty())
    }

    /// Adds them to an empty request.
    pub fn add_to(&self, request: RequestBuilder) -> RequestBuilder {
        let mut items = Vec::new();
        self.0
            .iter()
            .for_each(|order| order.command.write_with(&order.options, &mut items));
        request.billing(
            self.0.iter().map(|order| order.command.item_count()).sum(),
            &items,
        )
    }
}

/// Generates the batches.
#[derive(Debug)]
pub struct Workload {
    random: Random,
    sent: Vec<Command<'static>>,
    transfers: Vec<Transfer>,
    streams: Vec<StreamChange>,
    wallets: wallets::Workload,
    is_any_age: bool,
}

fn recent<T: Clone>(random: &mut Random, items: &[T]) -> T {
    random.pick(&items[items.len().saturating_sub(3)..])
}

fn open(id: u128, text: &'static str) -> Command<'static> {
    let flags = match id {
        FIRST_ACCOUNT => AccountFlags::default(),
        _ => AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
    };
    Command::Open(OpenAccount {
        account: Account {
            id: AccountId(id),
            ledger: LEDGER,
            code: 1,
            flags,
            ..Account::default()
        },
        name: Some(Name { text, hash: id }),
        ..OpenAccount::default()
    })
}

impl Workload {
    /// Starts the sequence for `seed`.
    pub fn new(seed: u64) -> Self {
        Self {
            random: Random::new(seed),
            sent: Vec::new(),
            transfers: Vec::new(),
            streams: Vec::new(),
            wallets: wallets::Workload::new(!seed),
            is_any_age: false,
        }
    }

    /// The next batch. The first opens the accounts and must be applied; later ones may be lost, repeated or reordered.
    pub fn batch(&mut self) -> Batch {
        let commands: Vec<_> = if self.sent.is_empty() {
            let accounts = (FIRST_ACCOUNT..)
                .zip(NAMES)
                .map(|(id, name)| open(id, name));
            std::iter::once(Command::Setup(1)).chain(accounts).collect()
        } else {
            (0..=self.random.below(4)).map(|_| self.command()).collect()
        };
        self.sent.extend_from_slice(&commands);
        commands
            .into_iter()
            .map(Order::from)
            .chain(self.wallets.orders(self.is_any_age))
            .collect()
    }

    /// Like [`Self::batch`], but it refunds, captures and voids transfers of any age.
    pub fn batch_of_any_age(&mut self) -> Batch {
        self.is_any_age = true;
        let batch = self.batch();
        self.is_any_age = false;
        batch
    }

    fn command(&mut self) -> Command<'static> {
        let id = (u128::from(self.random.number()) << 40) + LEGS_MAX as u128;
        match self.random.below(12) {
            0 => self.random.pick(&self.sent),
            1 => Command::Update(UpdateAccount {
                id,
                account: self.payment().debit_account_id.0,
                overdraft_limit: Some(self.random.below(2_000).into()),
                set: vec![("plan", self.random.pick(&["free", "pro"]))],
                ..UpdateAccount::default()
            }),
            2..6 => Command::Stream(self.stream(id)),
            _ => Command::Legacy(Transaction {
                id,
                key: "key",
                legs: (0..=self.random.below(2))
                    .map(|leg| self.leg(id + u128::from(leg)))
                    .collect(),
                notes: Notes {
                    description: "usage",
                    metadata: vec![("order", self.random.pick(&["1", "2"]))],
                },
                ..Transaction::default()
            }),
        }
    }

    fn payment(&mut self) -> Transfer {
        let debit = self.random.pick(&[0, 0, 1, 2, 3]);
        let credit = (debit + 1 + u128::from(self.random.below(3))) % 4;
        Transfer {
            debit_account_id: AccountId(FIRST_ACCOUNT + debit),
            credit_account_id: AccountId(FIRST_ACCOUNT + credit),
            amount: u128::from(10 + self.random.below(900)),
            ledger: LEDGER,
            code: 1,
            ..Transfer::default()
        }
    }

    /// A payment or hold, or the refund or capture of a recent one.
    fn leg(&mut self, id: u128) -> Leg {
        if self.transfers.is_empty() || self.random.one_in(2) {
            let mut transfer = self.payment();
            if self.random.one_in(4) {
                (transfer.flags, transfer.timeout) = (TransferFlags::PENDING, 3);
            }
            self.transfers.push(Transfer {
                id: TransferId(id),
                ..transfer
            });
            return Leg {
                transfer,
                refund_of: None,
            };
        }
        let original = match self.is_any_age {
            true => self.random.pick(&self.transfers),
            false => recent(&mut self.random, &self.transfers),
        };
        if original.flags == TransferFlags::PENDING {
            let flags = TransferFlags::POST_PENDING_TRANSFER;
            let transfer = Transfer {
                pending_id: original.id,
                amount: AMOUNT_MAX,
                flags,
                ..Transfer::default()
            };
            return Leg {
                transfer,
                refund_of: None,
            };
        }
        let transfer = Transfer {
            debit_account_id: original.credit_account_id,
            credit_account_id: original.debit_account_id,
            amount: self.random.pick(&[1, original.amount / 3, AMOUNT_MAX]),
            ..original
        };
        Leg {
            transfer,
            refund_of: Some(original.id),
        }
    }

    fn stream(&mut self, id: u128) -> StreamChange {
        use StreamAction::{Close, Open, Pause, Resume, SetRate, Settle, TopUp};
        let action = match self.streams.is_empty() {
            true => Open,
            false => self.random.pick(&[
                Open, Open, TopUp, SetRate, Pause, Resume, Settle, Settle, Settle, Settle, Close,
            ]),
        };
        let payment = self.payment();
        let mut change = StreamChange {
            id,
            fingerprint: 0,
            declined: None,
            action,
            stream: id,
            payer: payment.debit_account_id.0,
            payee: payment.credit_account_id.0,
            ledger: LEDGER,
            amount: if action.has_amount() {
                payment.amount
            } else {
                0
            },
            rate: if action.has_rate() {
                u128::from(1 + self.random.below(40_000_000_000))
            } else {
                0
            },
        };
        if action == Open {
            self.streams.push(change);
        } else {
            let opened = recent(&mut self.random, &self.streams);
            (change.stream, change.payer, change.payee) =
                (opened.stream, opened.payer, opened.payee);
        }
        change
    }
}
