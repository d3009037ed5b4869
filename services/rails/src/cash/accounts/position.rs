//! How much of a bank account's balance may be ordered.

use std::collections::BTreeMap;

use farthing_client::Client;
use farthing_ledger::Balances;

use super::super::proof::retried;
use super::{Error, FileStore, Sharing, with_books};
use crate::adapter::Now;
use crate::cash::{Blocked, Cash, Head, signed};
use crate::failure::{Class, Failure};
use crate::workflow::books::{incoming_account, owed_account, rail_account};
use crate::workflow::payout::Payout;
use crate::workflow::store::{Cluster, Store};
use crate::workflow::{Phase, units_per_minor};

/// A bank account's cash on one ledger, in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Position {
    /// What the ledger says that we have there, less what we owe.
    pub balance: i128,
    /// The part of it that is held for orders and conversions.
    pub reserved: i128,
    /// Our own money on its way there.
    pub arriving: i128,
    /// The part of `balance` that the bank's reports support; `None` for an account without statements.
    pub confirmed: Option<i128>,
    /// How much of the rest is only not reported yet, such as new funding. Beyond that, the bank has less than the ledger says.
    pub unlisted: i128,
}

impl Position {
    fn add(&mut self, balances: Balances, unit: i128, is_incoming: bool) {
        let posted =
            (signed(balances.debits_posted) - signed(balances.credits_posted)).div_euclid(unit);
        *if is_incoming {
            &mut self.arriving
        } else {
            &mut self.balance
        } += posted;
        self.arriving += signed(balances.debits_pending) / unit;
        self.reserved += (signed(balances.credits_pending) + unit - 1) / unit;
    }
}

/// Whether statements prove the account's balance on this ledger, or are expected to.
pub(crate) async fn has_statements(
    store: &dyn FileStore,
    name: &str,
    ledger: u32,
) -> Result<bool, Error> {
    let Some(head) = Head::load(store, name).await? else {
        return Ok(false);
    };
    Ok((head.statement_days > 0 || head.statements.day > 0)
        && with_books(store).await?.contains(name)
        && store.ledgers().await?.iter().any(|found| {
            found.ledger == ledger && found.currency() == Some(head.currency.as_str())
        }))
}

/// The position of a bank account, by its name or a rail's. It writes nothing.
///
/// # Errors
/// [`Error::NotFound`] if the ledger holds no currency that banks pay.
pub async fn position(
    client: &Client,
    name: &str,
    ledger: u32,
    now: Now,
) -> Result<Position, Error> {
    position_in(&Cluster::new(client), name, ledger, now).await
}

pub(crate) async fn position_in(
    store: &dyn FileStore,
    name: &str,
    ledger: u32,
    now: Now,
) -> Result<Position, Error> {
    let sharing = Sharing::load(store).await?;
    let (name, mut position) = (sharing.account_of(name), Position::default());
    let found = store
        .ledgers()
        .await?
        .into_iter()
        .find(|found| found.ledger == ledger);
    let unit =
        found.and_then(|found| units_per_minor(found.currency()?.parse().ok()?, found.scale));
    let unit = unit.ok_or_else(|| {
        Error::NotFound(format!("ledger {ledger} holds no currency that banks pay"))
    })?;
    if has_statements(store, name, ledger).await? {
        let cash = retried(|| Cash::snapshot(store, name, now)).await?;
        for (account, balances) in cash.scanned_balances(ledger).await? {
            position.add(
                balances,
                unit.into(),
                account == incoming_account(name, ledger),
            );
        }
        let unconfirmed = cash.unconfirmed().await?;
        position.confirmed = Some(position.balance - unconfirmed);
        position.unlisted = (unconfirmed - cash.missing()).max(0);
        return Ok(position);
    }
    for name in sharing.names(name) {
        for id in [rail_account(&name, ledger), owed_account(&name, ledger)] {
            position.add(
                store.account(id).await?.unwrap_or_default().balances(),
                unit.into(),
                false,
            );
        }
    }
    Ok(position)
}

/// Keeps orders within what the bank's reports support. Where they support the whole balance, the ledger's own limit is enough.
#[derive(Debug, Default)]
pub(crate) struct Headroom {
    blocked: Blocked,
    /// The minor units of the cash account beyond its reservations, by ledger.
    free: BTreeMap<u32, i128>,
}

impl Headroom {
    pub(crate) async fn load(
        store: &dyn Store,
        rail: &str,
        payouts: &[Payout],
    ) -> Result<Self, farthing_client::Error> {
        let sharing = Sharing::load(store).await?;
        let name = sharing.account_of(rail);
        let Some(head) = Head::load(store, name)
            .await?
            .filter(|head| head.blocked.for_moves > 0)
        else {
            return Ok(Self::default());
        };
        let workflows = payouts
            .iter()
            .map(|payout| &payout.workflow)
            .filter(|workflow| workflow.payment.currency == head.currency);
        let units: BTreeMap<_, _> = workflows
            .map(|workflow| (workflow.payment.ledger, workflow.unit.max(1)))
            .collect();
        let mut free = BTreeMap::new();
        for (ledger, unit) in units {
            let account = store.account(rail_account(name, ledger)).await?;
            let mut position = Position::default();
            position.add(account.unwrap_or_default().balances(), unit.into(), false);
            free.insert(ledger, position.balance - position.reserved);
        }
        Ok(Self {
            blocked: head.blocked,
            free,
        })
    }

    /// Checks that this much more can be reserved for the payout.
    pub(crate) fn allow(&self, payout: &Payout, amount: u64) -> Result<(), Failure> {
        let blocked = if payout.is_move() {
            self.blocked.for_moves
        } else {
            self.blocked.for_payouts
        };
        match self.free.get(&payout.workflow.payment.ledger) {
            Some(free) if blocked > 0 && free - blocked < amount.into() => Err(Failure::new(
                Class::InsufficientFunds,
                "prefunding",
                "the bank has not confirmed enough funds; see `farthing bank proof`",
            )),
            _ => Ok(()),
        }
    }

    /// Checks a payout that has its reservation. If it fails, the reservation counts as free for the next ones.
    pub(crate) fn keep(&mut self, payout: &Payout) -> Result<(), Failure> {
        let workflow = &payout.workflow;
        self.allow(payout, 0).inspect_err(|_| {
            if let Phase::Sent(attempt) = &workflow.phase {
                *self.free.entry(workflow.payment.ledger).or_default() +=
                    i128::from(workflow.payment.amount) + i128::from(attempt.fee);
            }
        })
    }
}
