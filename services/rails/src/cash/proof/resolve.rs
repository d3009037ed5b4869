//! An operator's decisions about exceptions. None of them can make the proof fail: an exception ends only when the ledger has moved
//! its amount, or other items cancel it.

use std::collections::BTreeSet;

use farthing_client::{AccountId, Client, format_id};
use farthing_ledger::custody::{ADJUSTMENT_CODE, INCURRED_ADJUSTMENT_CODE};

use super::super::accounts;
use super::super::duplicates::resolved_key;
use super::{Difference, retried};
use crate::adapter::Now;
use crate::cash::{Cash, Kind};
use crate::files::Error;
use crate::files::store::FileStore;
use crate::workflow::Phase;
use crate::workflow::books::{fees_account, incoming_account};
use crate::workflow::payout::Payout;
use crate::workflow::returns::names_order;
use crate::workflow::store::Cluster;

/// How an exception ends.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Resolution {
    /// Books its amount between the rail's account and this one.
    Account(AccountId),
    /// The same, with the account of fees.
    Fee,
    /// It is the same money as these items, of which there may be 1,000. Together they must add up to zero.
    Match(Vec<u128>),
    /// The bank has confirmed a payout whose status contradicted it.
    Paid,
    /// Like [`Resolution::Account`], and what the account cannot pay becomes its debt.
    Incurred(AccountId),
}

fn refused<T>(text: impl Into<String>) -> Result<T, Error> {
    Err(Error::Refused(text.into()))
}

/// Ends an exception of any rail, at most once, and returns it.
///
/// # Errors
/// [`Error::NotFound`] if it is not listed, and [`Error::Refused`] if the resolution does not fit it.
pub async fn resolve(
    client: &Client,
    id: u128,
    resolution: &Resolution,
    now: Now,
) -> Result<Difference, Error> {
    resolve_in(&Cluster::new(client), id, resolution, now).await
}

pub(crate) async fn resolve_in(
    store: &dyn FileStore,
    id: u128,
    resolution: &Resolution,
    now: Now,
) -> Result<Difference, Error> {
    retried(|| async move {
        for rail in accounts::with_books(store).await? {
            let mut cash = Cash::load(store, &rail, now).await?;
            cash.update().await?;
            let day = cash.head.statements.day;
            let Some(item) = cash.items.get(&id) else {
                continue;
            };
            let amount = if item.kind == Kind::Accrual {
                item.difference()
            } else {
                item.listed_exception(day)
            };
            if amount != 0 {
                let exception = cash.describe(id, item, amount, item.reason(amount, day));
                cash.resolve(id, amount, resolution).await?;
                return cash.commit().await.map(|()| exception);
            }
        }
        Err(Error::NotFound(format!(
            "there is no exception {}; it may be resolved already",
            format_id(id)
        )))
    })
    .await
}

/// Turns the remainder into an exception, for a statement that the bank cannot deliver.
///
/// # Errors
/// [`Error::Refused`] if no statement is missing.
pub async fn accept_remainder(client: &Client, rail: &str, now: Now) -> Result<(), Error> {
    accept_remainder_in(&Cluster::new(client), rail, now).await
}

pub(crate) async fn accept_remainder_in(
    store: &dyn FileStore,
    rail: &str,
    now: Now,
) -> Result<(), Error> {
    let rail = &accounts::resolve_in(store, rail).await?;
    retried(|| async move {
        let mut cash = Cash::load(store, rail, now).await?;
        if !cash.accept_gap() {
            return refused("the statements have no gap");
        }
        cash.commit().await
    })
    .await
}

impl Cash<'_> {
    async fn resolve(
        &mut self,
        id: u128,
        amount: i128,
        resolution: &Resolution,
    ) -> Result<(), Error> {
        let is_disputed = !self.items[&id].dispute.is_empty();
        match resolution {
            Resolution::Paid if is_disputed => {
                let item = self.edit(id);
                (item.dispute, item.is_rejected) = Default::default();
                Ok(())
            }
            Resolution::Paid => {
                refused("money has moved, so book it to an account or match it with other items")
            }
            _ if is_disputed => {
                refused("ask the bank, then use --paid or `farthing payout tell ID returned`")
            }
            Resolution::Account(account) => self.book(id, amount, *account, ADJUSTMENT_CODE).await,
            Resolution::Incurred(account) => {
                self.book(id, amount, *account, INCURRED_ADJUSTMENT_CODE)
                    .await
            }
            Resolution::Fee => {
                self.book(
                    id,
                    amount,
                    fees_account(self.home_ledger().unwrap_or(0)),
                    ADJUSTMENT_CODE,
                )
                .await
            }
            Resolution::Match(others) => {
                let others: BTreeSet<_> = others
                    .iter()
                    .copied()
                    .filter(|other| *other != id)
                    .collect();
                if !(1..=1_000).contains(&others.len())
                    || others.iter().any(|other| !self.items.contains_key(other))
                {
                    return refused("name 1 to 1,000 other items of this rail's proof");
                }
                others.into_iter().for_each(|other| self.merge(other, id));
                let item = &self.items[&id];
                let is_final =
                    item.is_final(self.head.statements.day) || item.kind == Kind::Opening;
                match if is_final {
                    item.difference()
                } else {
                    item.reported().net() - item.booked.net()
                } {
                    0 => Ok(()),
                    rest => refused(format!(
                        "the items add up to {}, not to zero",
                        self.amount(rest)
                    )),
                }
            }
        }
    }

    async fn book(
        &mut self,
        id: u128,
        amount: i128,
        account: AccountId,
        code: u16,
    ) -> Result<(), Error> {
        let item = &self.items[&id];
        if item.pending != 0 {
            return refused(
                "its move is still open: decide it with `farthing payout tell`, or `farthing treasury confirm`",
            );
        }
        if let Some(payout) = Payout::load(self.store, item.payout).await? {
            let name = format_id(item.payout);
            match &payout.workflow.phase {
                Phase::Sent(attempt) if names_order(&item.reference, attempt.order) => {
                    return refused(format!(
                        "its payout is still open: decide it with `farthing payout tell {name}`"
                    ));
                }
                Phase::Paid { .. }
                    if amount > 0
                        && item.booked.net() == -item.amount
                        && account == payout.workflow.payment.account =>
                {
                    return refused(format!(
                        "to refund the payer, use `farthing payout tell {name} returned`"
                    ));
                }
                _ => {}
            }
        }
        let found = self.store.account(account).await?;
        let ledger = found
            .ok_or_else(|| {
                Error::NotFound(format!("there is no account {}", format_id(account.0)))
            })?
            .ledger;
        if self.accounts(ledger).contains(&account) {
            return refused("that account is part of the rail's balance");
        }
        let mut transfer = self.transfer(id, amount, account, ledger)?;
        transfer.code = code;
        // What has not arrived is not in the cash account.
        if item.ledger == ledger && amount < 0 {
            transfer.credit_account_id = incoming_account(self.rail, ledger);
        }
        self.chain
            .set(resolved_key(self.rail, item.bank_day, amount), &true);
        self.push_incurred(transfer).await
    }
}
