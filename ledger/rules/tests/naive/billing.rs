//! Billing in the naive model. It keeps no totals and no name index: it searches all refunds and accounts each time.

use std::collections::BTreeMap;

use farthing_ledger::billing::legacy::{Leg, Transaction};
use farthing_ledger::billing::{BillingStatus as S, Command, OpenAccount, UpdateAccount};
use farthing_ledger::{CreateAccountStatus, TransferId};

use super::{Answer, Naive};

#[derive(Clone, Default, PartialEq, Debug)]
pub struct Details {
    pub version: u64,
    pub opened_by: Option<u128>,
    pub limit: u128,
    pub name: String,
    pub description: String,
    pub metadata: BTreeMap<String, String>,
}

#[derive(Clone, Default)]
pub struct Billing {
    pub secret: Option<u128>,
    pub details: BTreeMap<u128, Details>,
    /// The original of each refund.
    pub originals: BTreeMap<u128, u128>,
    /// The first fingerprint, status and declined leg of each key.
    pub transactions: BTreeMap<u128, (u128, u32, u8)>,
    pub updates: BTreeMap<u128, (u128, u32, u8)>,
}

pub fn owned(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs
        .iter()
        .map(|&(key, value)| (key.into(), value.into()))
        .collect()
}

fn require(holds: bool, otherwise: S) -> Result<(), u32> {
    if holds { Ok(()) } else { Err(otherwise.code()) }
}

impl Naive {
    pub fn overdraft_limit(&self, account: u128) -> u128 {
        self.billing.details.get(&account).map_or(0, |it| it.limit)
    }

    pub fn refunded(&self, original: u128) -> u128 {
        let refunds = self
            .billing
            .originals
            .iter()
            .filter(|(_, of)| **of == original);
        refunds.map(|(id, _)| self.transfers[id].amount).sum()
    }

    /// Applies one command and returns the result of each of its items.
    pub fn command(&mut self, proposed: u64, command: &Command<'_>) -> Vec<Answer> {
        let now = proposed.max(self.clock + 1);
        let statuses = match command {
            Command::Setup(_) if self.billing.secret.is_some() => vec![S::Repeated.code()],
            Command::Setup(secret) => {
                self.billing.secret = Some(*secret);
                vec![0]
            }
            Command::Open(it) => vec![self.atomically(|model| model.open(it, now)), 0],
            Command::Update(it) if self.billing.updates.contains_key(&it.id) => {
                vec![S::Repeated.code()]
            }
            Command::Update(it) => {
                let status = self.atomically(|model| model.update(it));
                self.billing
                    .updates
                    .insert(it.id, (it.fingerprint, status, 0));
                vec![status]
            }
            Command::Legacy(it) => self.transaction(it, now),
            other => panic!("the model does not know {other:?}"),
        };
        self.clock = now + statuses.len() as u64 - 1;
        (now..).zip(statuses).collect()
    }

    /// Keeps all changes or, apart from used-up ids, none.
    fn atomically(&mut self, change: impl FnOnce(&mut Self) -> Result<(), u32>) -> u32 {
        let mut changed = self.clone();
        let result = change(&mut changed);
        match result {
            Ok(()) => *self = changed,
            Err(_) => self.refused = changed.refused,
        }
        result.err().unwrap_or(0)
    }

    fn open(&mut self, open: &OpenAccount<'_>, now: u64) -> Result<(), u32> {
        let (id, opened_by) = (open.account.id.0, Some(open.fingerprint));
        let (_, status) = self.create_account(&open.account, false, now);
        if status == CreateAccountStatus::Exists.code() {
            require(
                self.billing
                    .details
                    .get(&id)
                    .is_some_and(|it| it.opened_by == opened_by),
                S::ExistsWithDifferentDetails,
            )?;
            return Err(S::Repeated.code());
        }
        if status != 0 {
            return Err(status);
        }
        self.billing.details.entry(id).or_default().opened_by = opened_by;
        self.update(&UpdateAccount {
            account: id,
            name: open.name,
            overdraft_limit: (open.overdraft_limit > 0).then_some(open.overdraft_limit),
            description: Some(open.notes.description),
            set: open.notes.metadata.clone(),
            ..UpdateAccount::default()
        })
    }

    fn update(&mut self, update: &UpdateAccount<'_>) -> Result<(), u32> {
        let account = self
            .accounts
            .get(&update.account)
            .ok_or(S::AccountNotFound.code())?;
        let mut details = self
            .billing
            .details
            .remove(&update.account)
            .unwrap_or_default();
        require(
            update
                .expected_version
                .is_none_or(|it| it == details.version),
            S::VersionMismatch,
        )?;
        if let Some(limit) = update.overdraft_limit {
            require(account.flags.0 & 2 != 0, S::AccountHasNoLimit)?;
            details.limit = limit;
        }
        if let Some(description) = update.description {
            details.description = description.into();
        }
        for key in &update.remove {
            details.metadata.remove(*key);
        }
        details.metadata.extend(owned(&update.set));
        let bytes: usize = details
            .metadata
            .iter()
            .map(|(key, value)| key.len() + value.len())
            .sum();
        require(
            details.metadata.len() <= 16 && bytes <= 2_048,
            S::MetadataTooLarge,
        )?;
        if let Some(name) = update.name {
            require(
                details.name.is_empty() || details.name == name.text,
                S::NameAlreadySet,
            )?;
            require(
                self.billing.details.values().all(|it| it.name != name.text),
                S::NameTaken,
            )?;
            details.name = name.text.into();
        }
        details.version += 1;
        self.billing.details.insert(update.account, details);
        self.sequence += 1;
        Ok(())
    }

    fn transaction(&mut self, transaction: &Transaction<'_>, now: u64) -> Vec<u32> {
        let Transaction {
            id,
            fingerprint,
            legs,
            ..
        } = transaction;
        let mut statuses = vec![0; 1 + legs.len()];
        if self.billing.transactions.contains_key(id) {
            statuses[0] = S::Repeated.code();
            return statuses;
        }
        let (leg, status) = transaction.declined.unwrap_or_else(|| {
            let mut last = 0;
            let status = self.atomically(|model| {
                model.sequence += 1;
                for (number, mut leg) in (0_u8..).zip(legs.iter().copied()) {
                    last = number;
                    leg.transfer.id = TransferId(id + u128::from(number));
                    leg.transfer.flags.0 |= u16::from(usize::from(number) + 1 < legs.len());
                    model.leg(leg, now + 1 + u64::from(number))?;
                }
                Ok(())
            });
            (last, status)
        });
        if status != 0 {
            self.refused.insert(*id);
        }
        self.billing
            .transactions
            .insert(*id, (*fingerprint, status, leg));
        statuses[0] = status;
        statuses[1 + usize::from(leg)] = status;
        statuses
    }

    fn leg(&mut self, leg: Leg, now: u64) -> Result<(), u32> {
        let mut transfer = leg.transfer;
        if let Some(TransferId(id)) = leg.refund_of {
            let original = *self.transfers.get(&id).ok_or(S::OriginalNotFound.code())?;
            let is_hold_or_void = original.flags.0 & (2 | 8) != 0;
            require(
                !is_hold_or_void && !self.billing.originals.contains_key(&id),
                S::NotRefundable,
            )?;
            let reverses = (transfer.debit_account_id, transfer.credit_account_id)
                == (original.credit_account_id, original.debit_account_id);
            require(reverses && transfer.flags.0 <= 1, S::NotRefundable)?;
            let rest = original.amount - self.refunded(id);
            if transfer.amount == u128::MAX {
                require(rest > 0, S::ExceedsRefundable)?;
                transfer.amount = rest;
            }
            require(transfer.amount <= rest, S::ExceedsRefundable)?;
            self.billing.originals.insert(transfer.id.0, id);
        }
        match self.create_transfer(&transfer, false, now) {
            (_, 0) => Ok(()),
            (_, status) => Err(status),
        }
    }
}
