//! Builds wallet commands as a node does.

use farthing_ledger::billing::legacy::{Leg, Options, Transaction};
use farthing_ledger::billing::wallet::{
    Alert, GRANT_CODE, Lapse, LimitChange, NewGrant, Period, RETURN_CODE, Sweep, remainder_account,
};
use farthing_ledger::billing::{
    self, Command, Intent, LEGS_MAX, NAMESPACE, Name, OpenAccount, Route, StreamAction,
    StreamChange, UpdateAccount,
};
use farthing_ledger::{Account, AccountFlags, AccountId, Transfer, TransferFlags, TransferId};
use farthing_rules::{MemoryState, Seen, View as _};

use super::{LEDGER, NAMES, PAYMENTS_LEVEL, PROMOTIONS, REVENUE, TEAM, WALLET};

/// A command with its options.
#[derive(Clone, Debug)]
pub struct Order {
    /// Its id is zero until [`Order::keyed`].
    pub command: Command<'static>,
    /// Its options.
    pub options: Options,
}

/// What happens if funds do not cover an amount.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Shortfall {
    /// Nothing is booked.
    Decline,
    /// It takes what there is.
    Collect,
    /// The wallet goes below zero.
    Debt,
}

/// A transfer without an id.
pub fn payment(debit: u128, credit: u128, amount: u128) -> Transfer {
    Transfer {
        debit_account_id: AccountId(debit),
        credit_account_id: AccountId(credit),
        amount,
        ledger: LEDGER,
        code: 1,
        ..Transfer::default()
    }
}

/// The transfer that takes back what is left of a grant.
pub(super) fn returning(grant: &Transfer) -> Transfer {
    let recipient = remainder_account(grant).unwrap_or(grant.debit_account_id);
    Transfer {
        code: RETURN_CODE,
        ..payment(grant.credit_account_id.0, recipient.0, 0)
    }
}

impl From<Command<'static>> for Order {
    fn from(command: Command<'static>) -> Self {
        Self {
            command,
            options: Options::default(),
        }
    }
}

impl Order {
    /// Opens the five accounts.
    pub fn accounts() -> [Self; 5] {
        NAMES.map(|(id, text)| {
            let flags = match id {
                WALLET | TEAM => AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS,
                _ => AccountFlags::default(),
            };
            let account = Account {
                id: AccountId(id),
                ledger: LEDGER,
                code: 1,
                flags,
                ..Account::default()
            };
            Command::Open(OpenAccount {
                account,
                name: Some(Name { text, hash: id }),
                ..OpenAccount::default()
            })
            .into()
        })
    }

    /// A transaction of these transfers.
    pub fn book(transfers: &[Transfer]) -> Self {
        let legs = transfers
            .iter()
            .map(|&transfer| Leg {
                transfer,
                refund_of: None,
            })
            .collect();
        Command::Legacy(Transaction {
            legs,
            ..Transaction::default()
        })
        .into()
    }

    /// Pays [`REVENUE`] from these accounts, in order.
    pub fn charge(sources: &[u128], amount: u128) -> Self {
        let legs: Vec<_> = sources
            .iter()
            .map(|source| payment(*source, REVENUE, amount))
            .collect();
        let all_but_last = (1 << (sources.len() - 1)) - 1;
        Self::book(&legs)
            .with(|options| (options.up_to, options.takes_rest) = (all_but_last, all_but_last << 1))
    }

    /// Grants credit from [`PROMOTIONS`].
    pub fn grant(wallet: u128, amount: u128, terms: NewGrant) -> Self {
        Self::granting(payment(PROMOTIONS, wallet, amount), terms)
    }

    /// Books this transfer as a grant. It is sold if its `user_data_128` names a remainder account.
    pub fn granting(transfer: Transfer, terms: NewGrant) -> Self {
        Self::book(&[Transfer {
            code: GRANT_CODE,
            ..transfer
        }])
        .with(|options| options.grant = Some(terms.into()))
    }

    /// A transaction of typed legs, each along the route of its transfer. Spaces separate the labels.
    pub(super) fn typed(
        spenders: &'static str,
        legs: impl IntoIterator<Item = (Transfer, Intent)>,
    ) -> Self {
        let leg = |(transfer, intent)| billing::Leg {
            route: Route::of(&transfer),
            intent,
        };
        Command::Transaction(billing::Transaction {
            spenders: spenders.split_whitespace().collect(),
            legs: legs.into_iter().map(leg).collect(),
            ..billing::Transaction::default()
        })
        .into()
    }

    /// Refunds part of a sold grant.
    pub fn reverse(grant: &Transfer, amount: u128) -> Self {
        let legs = [grant.credit_account_id.0, grant.user_data_128].map(|payer| Leg {
            transfer: payment(payer, grant.debit_account_id.0, amount),
            refund_of: Some(grant.id),
        });
        Self::from(Command::Legacy(Transaction {
            legs: legs.to_vec(),
            ..Transaction::default()
        }))
        .with(|options| options.takes_rest = 0b10)
    }

    /// Changes a stream that pays [`REVENUE`] one unit a second.
    pub fn stream(action: StreamAction, stream: u128, payer: u128, amount: u128) -> Self {
        let rate = if action.has_rate() { 1_000_000_000 } else { 0 };
        Command::Stream(StreamChange {
            id: 0,
            fingerprint: 0,
            declined: None,
            action,
            stream,
            payer,
            payee: REVENUE,
            ledger: LEDGER,
            amount,
            rate,
        })
        .into()
    }

    /// Marks all its legs as incurred.
    pub fn incurred(mut self) -> Self {
        self.options.incurred = (1 << (self.command.item_count() - 1)) - 1;
        self
    }

    /// Sets the suspense account of its first leg.
    pub fn or_suspense(self, account: u128) -> Self {
        self.with(|options| options.suspense = vec![(0, account)])
    }

    /// Revokes the grant that this transfer made.
    pub fn revoke(grant: &Transfer) -> Self {
        Self::book(&[returning(grant)]).with(|options| options.revoke = Some(grant.id.0.into()))
    }

    /// The sweeps that are due, in queue order and with fresh ids.
    pub fn sweeps(state: &MemoryState) -> Vec<Self> {
        let now = state.clock().timestamp;
        let due = state.records().filter_map(|(key, row)| {
            let sweep = Sweep::of_key(key.key()).filter(|_| key.namespace() == NAMESPACE)?;
            (sweep.due_at <= now && !Lapse::from_bytes(&row.value).unwrap().is_done)
                .then_some(sweep)
        });
        let is_typed = state.setting(PAYMENTS_LEVEL.setting) >= Some(PAYMENTS_LEVEL.value);
        let ids = (u128::from(now) << 64..).step_by(LEGS_MAX);
        due.zip(ids)
            .map(|(sweep, id)| {
                let Some(Seen::Applied { transfer, .. }) = state.transfer(TransferId(sweep.grant))
                else {
                    panic!("{sweep:?} has no grant")
                };
                let transfer = returning(&transfer);
                match is_typed {
                    true => Self::typed("", [(transfer, Intent::Expire(sweep))]),
                    false => {
                        Self::book(&[transfer]).with(|options| options.sweep = Some(sweep.into()))
                    }
                }
                .keyed(id)
            })
            .collect()
    }

    /// Settles a hold at its actual cost.
    pub fn settle(hold: &Transfer, cost: u128) -> Self {
        let leg = |amount, flags| Transfer {
            amount,
            flags,
            pending_id: hold.id,
            ..payment(hold.debit_account_id.0, hold.credit_account_id.0, 0)
        };
        let mut legs = vec![leg(
            cost.min(hold.amount),
            TransferFlags::POST_PENDING_TRANSFER,
        )];
        legs.extend(
            (cost > hold.amount).then(|| leg(cost - hold.amount, TransferFlags::default())),
        );
        Self::book(&legs).with(|options| options.settles = (1 << legs.len()) - 1)
    }

    /// Refunds part of a transfer.
    pub fn refund(original: &Transfer, amount: u128) -> Self {
        let transfer = payment(
            original.credit_account_id.0,
            original.debit_account_id.0,
            amount,
        );
        Command::Legacy(Transaction {
            legs: vec![Leg {
                transfer,
                refund_of: Some(original.id),
            }],
            ..Transaction::default()
        })
        .into()
    }

    /// Sets the overdraft limit, if one is given.
    pub fn update(account: u128, overdraft_limit: Option<u128>) -> Self {
        Command::Update(UpdateAccount {
            account,
            overdraft_limit,
            ..UpdateAccount::default()
        })
        .into()
    }

    /// Sets or removes a spending limit.
    pub fn limit(account: u128, period: Period, amount: Option<u128>) -> Self {
        let change = LimitChange {
            period,
            amount,
            schedule: None,
        };
        Self::update(account, None).with(|options| options.limit = Some(change.into()))
    }

    /// Sets the low-balance alert.
    pub fn alert(account: u128, threshold: u128, rearm_at: u128) -> Self {
        let alert = Alert {
            threshold,
            rearm_at,
            is_low: false,
        };
        Self::update(account, None).with(|options| options.alert = Some(alert.into()))
    }

    /// Changes its options.
    pub fn with(mut self, change: impl FnOnce(&mut Options)) -> Self {
        change(&mut self.options);
        self
    }

    /// Sets its spender label.
    pub fn by(self, spender: &str) -> Self {
        self.with(|options| options.spender = spender.to_owned())
    }

    /// Sets the policy of all its legs.
    pub fn on_shortfall(mut self, policy: Shortfall) -> Self {
        let all = (1 << (self.command.item_count() - 1)) - 1;
        if policy != Shortfall::Decline {
            self.options.up_to = all;
        }
        if policy == Shortfall::Debt {
            self.options.debt = all;
        }
        self
    }

    /// Sets the id that stands for its idempotency key.
    pub fn keyed(mut self, id: u128) -> Self {
        match &mut self.command {
            Command::Legacy(transaction) => transaction.id = id,
            Command::Transaction(transaction) => transaction.id = id,
            Command::Update(update) => update.id = id,
            Command::Wallet(update) => update.id = id,
            Command::Stream(change) => change.id = id,
            _ => {}
        }
        self
    }
}
