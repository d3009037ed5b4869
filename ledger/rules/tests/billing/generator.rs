//! Entries that mix billing commands with plain requests on a few accounts, names and keys.

use std::sync::LazyLock;

use farthing_ledger::billing::legacy::{Leg, Transaction};
use farthing_ledger::billing::{BillingStatus, Command, Name, Notes, OpenAccount, UpdateAccount};
use farthing_ledger::{Account, AccountFlags, AccountId, Transfer, TransferFlags, TransferId};
use farthing_testkit::Random;

use crate::naive::generator::encode;
use crate::naive::{Answer, Item, Naive};

/// The long names differ only after the bytes that a row key holds.
const NAMES: [&str; 6] = [
    "users:1",
    "users:10",
    "revenue",
    "tenants:0123456789:0123456789:0123456789:wallet",
    "tenants:0123456789:0123456789:0123456789:wallet:a",
    "tenants:0123456789:0123456789:0123456789:wallet:b",
];
const KEYS: &str = "a b c d e f g h i j k l m n o p q r s t u v w x";
static LONG: LazyLock<String> = LazyLock::new(|| "x".repeat(256));

pub(super) fn names() -> Vec<Name<'static>> {
    (1..)
        .zip(NAMES)
        .map(|(hash, text)| Name { text, hash })
        .collect()
}

/// Applies what it generates to its model, so that a request can refer to earlier ones of the same entry.
pub(super) struct Generator {
    pub(super) model: Naive,
    pub(super) time: u64,
    random: Random,
    ids: u64,
}

impl Generator {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            model: Naive::default(),
            time: 1,
            random: Random::new(seed),
            ids: 0,
        }
    }

    /// The requests of the next entry, and the model's results for their items.
    pub(super) fn entry(&mut self) -> (Vec<Vec<u8>>, Vec<Answer>) {
        self.time += self.random.below(400_000_000);
        let (mut requests, mut results) = (Vec::new(), Vec::new());
        let pulse_at = self.random.below(8);
        for position in 0..=self.random.below(4) {
            let count = 1 + self.random.below(3);
            let items = match self.random.below(20) {
                _ if position == pulse_at => vec![Item::Pulse],
                0 => vec![Item::Account(self.account())],
                1..=5 => (0..count)
                    .map(|left| self.plain(left + 1 < count))
                    .collect(),
                _ => {
                    let mut commands = Vec::new();
                    for _ in 0..count {
                        let command = self.command();
                        results.extend(self.model.command(self.time, &command));
                        commands.push(command);
                    }
                    requests.push(super::request(&commands));
                    continue;
                }
            };
            results.extend(self.model.request(self.time, &items));
            requests.push(encode(&[items]));
        }
        (requests, results)
    }

    fn number(&mut self, end: u64) -> u128 {
        self.random.below(end).into()
    }

    /// A new id, or sometimes an earlier one.
    fn id(&mut self) -> u128 {
        self.ids += 1;
        let age = if self.random.one_in(6) {
            self.random.below(self.ids.min(8))
        } else {
            0
        };
        u128::from(self.ids - age) * 64
    }

    fn account_id(&mut self) -> AccountId {
        AccountId(1 + self.number(8))
    }

    fn account(&mut self) -> Account {
        let id = self.account_id();
        let flags = match id.0 {
            1..=3 => AccountFlags::default(),
            4 => AccountFlags::CREDITS_MUST_NOT_EXCEED_DEBITS,
            _ => AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
        };
        Account {
            id,
            flags,
            ledger: 1,
            code: 1 + u16::from(self.random.one_in(20)),
            ..Account::default()
        }
    }

    fn name(&mut self) -> Option<Name<'static>> {
        self.random.one_in(3).then(|| self.random.pick(&names()))
    }

    fn limit(&mut self) -> u128 {
        self.random.pick(&[0, 0, 0, 5, 20, 60, u128::MAX])
    }

    /// Within the limits, which several of them together exceed.
    fn notes(&mut self) -> Notes<'static> {
        let value = self.random.pick(&["", "é", LONG.as_str()]);
        let keys = KEYS.split(' ').filter(|_| self.random.one_in(7)).take(7);
        Notes {
            description: value,
            metadata: keys.map(|key| (key, value)).collect(),
        }
    }

    fn command(&mut self) -> Command<'static> {
        let fingerprint = self.number(2);
        let choices = if self.model.accounts.len() < 7 {
            10
        } else {
            30
        };
        match self.random.below(choices) {
            0 => Command::Setup(self.number(1_000)),
            1..=4 => Command::Open(OpenAccount {
                account: self.account(),
                fingerprint,
                name: self.name(),
                overdraft_limit: self.limit(),
                notes: self.notes(),
            }),
            5..=8 => Command::Update(UpdateAccount {
                id: self.id(),
                fingerprint,
                account: self.number(9),
                expected_version: self.random.one_in(6).then(|| self.random.below(3)),
                name: self.name(),
                overdraft_limit: self.random.one_in(2).then(|| self.limit()),
                description: self.random.one_in(2).then_some("edited"),
                remove: KEYS.split(' ').filter(|_| self.random.one_in(8)).collect(),
                set: self.notes().metadata,
            }),
            _ => {
                let count: u8 = self.random.pick(&[1, 1, 1, 2, 2, 3]);
                let mut legs: Vec<_> = (0..count).map(|_| self.leg()).collect();
                if self.random.one_in(8) {
                    legs.push(legs[0]);
                }
                let declined = self
                    .random
                    .one_in(30)
                    .then_some((count - 1, BillingStatus::OriginalNotFound.code()));
                Command::Legacy(Transaction {
                    id: self.id(),
                    fingerprint,
                    key: "order-1",
                    declined,
                    legs,
                    notes: self.notes(),
                })
            }
        }
    }

    /// One of the latest transfers that have these flags, or sometimes a missing one.
    fn recent(&mut self, flags: TransferFlags) -> Transfer {
        let latest = self
            .model
            .transfers
            .values()
            .rev()
            .filter(|it| it.flags.contains(flags));
        let found = latest.copied().nth(self.random.index(6));
        found.unwrap_or(Transfer {
            id: TransferId(7),
            ..Transfer::default()
        })
    }

    fn movement(&mut self) -> Transfer {
        Transfer {
            debit_account_id: self.account_id(),
            credit_account_id: self.account_id(),
            amount: self.number(25),
            ledger: 1,
            code: 1,
            ..Transfer::default()
        }
    }

    fn transfer(&mut self) -> Transfer {
        let pending_id = self.recent(TransferFlags::PENDING).id;
        let end = |flags, amount| Transfer {
            pending_id,
            flags,
            amount,
            ..Transfer::default()
        };
        match self.random.below(12) {
            0..=2 => Transfer {
                flags: TransferFlags::PENDING,
                timeout: self.random.pick(&[0, 1, 2]),
                ..self.movement()
            },
            3 | 4 => end(
                TransferFlags::POST_PENDING_TRANSFER,
                self.random.pick(&[3, u128::MAX]),
            ),
            5 => end(TransferFlags::VOID_PENDING_TRANSFER, 0),
            _ => self.movement(),
        }
    }

    fn plain(&mut self, may_link: bool) -> Item {
        let mut transfer = self.transfer();
        // No generated transaction has enough legs to reach this id.
        transfer.id = TransferId(self.id() + 32);
        if may_link && self.random.one_in(3) {
            transfer.flags = transfer.flags.with(TransferFlags::LINKED);
        }
        if self.random.one_in(6) {
            transfer.flags = transfer.flags.with(TransferFlags::BALANCING_DEBIT);
        }
        Item::Transfer(transfer)
    }

    fn leg(&mut self) -> Leg {
        if !self.random.one_in(3) {
            return Leg {
                transfer: self.transfer(),
                refund_of: None,
            };
        }
        let original = self.recent(TransferFlags::default());
        let mut transfer = Transfer {
            debit_account_id: original.credit_account_id,
            credit_account_id: original.debit_account_id,
            amount: self.random.pick(&[
                0,
                1,
                original.amount / 2,
                original.amount,
                original.amount + 1,
                u128::MAX,
            ]),
            ..self.movement()
        };
        match self.random.below(20) {
            0 => transfer.credit_account_id = self.account_id(),
            1 => transfer.flags = TransferFlags::PENDING,
            _ => {}
        }
        Leg {
            transfer,
            refund_of: Some(original.id),
        }
    }
}
