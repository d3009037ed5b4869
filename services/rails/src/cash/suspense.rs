//! Credits that name no usable wallet wait in a suspense account until an operator clears them.

use farthing_client::{AccountId, Client, Transfer, TransferId, format_id, services};
use serde::{Deserialize, Serialize};

use crate::files::records::{Chain, SUSPENSE, slots};
use crate::files::store::FileStore;
use crate::files::{DEPOSIT_CODE, Error};
use crate::order::Currency;
use crate::workflow::store::Cluster;

/// A credit in suspense.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Credit {
    /// The id of its transfer into the suspense account.
    pub id: String,
    /// The rail that received it.
    pub rail: String,
    /// As a decimal, such as `12.50`.
    pub amount: String,
    /// Its currency.
    pub currency: Currency,
    /// The bank's reference.
    pub bank_reference: String,
    /// What the payer wrote.
    pub remittance: String,
    /// Why no wallet was credited.
    pub reason: String,
    /// When it was booked, in ns; 0 if release 0.2.0 booked it.
    #[serde(default)]
    pub booked_at: u64,
}

/// A rail's suspense account.
#[must_use]
pub fn account(rail: &str, ledger: u32) -> AccountId {
    services::account("suspense", Some(rail), ledger)
}

/// The uncleared credits of all rails, oldest first.
///
/// # Errors
/// When a call fails.
pub async fn list(client: &Client) -> Result<Vec<Credit>, Error> {
    list_in(&Cluster::new(client)).await
}

pub(crate) async fn list_in(store: &dyn FileStore) -> Result<Vec<Credit>, Error> {
    let found = slots::<Credit>(store, SUSPENSE).await?;
    let mut all: Vec<_> = found.into_iter().map(|it| it.value).collect();
    all.sort_by(|a, b| (a.booked_at, &a.id).cmp(&(b.booked_at, &b.id)));
    Ok(all)
}

/// Moves a credit to an account, at most once. Without an account it is reversed, for money that the ledger already had.
/// The transfer carries the credit's id in `user_data_128`.
///
/// # Errors
/// [`Error::NotFound`] if it is not in suspense, and [`Error::Refused`] if the ledger rejects the transfer.
pub async fn clear(client: &Client, id: u128, to: Option<AccountId>) -> Result<Credit, Error> {
    clear_in(&Cluster::new(client), id, to).await
}

pub(crate) async fn clear_in(
    store: &dyn FileStore,
    id: u128,
    to: Option<AccountId>,
) -> Result<Credit, Error> {
    let name = format_id(id);
    let missing = || {
        Error::NotFound(format!(
            "credit {name} is not in suspense; it may be cleared already"
        ))
    };
    let all = slots::<Credit>(store, SUSPENSE).await?;
    let item = all
        .into_iter()
        .find(|it| it.value.id == name)
        .ok_or_else(missing)?;
    let booked = store.transfer(id).await?.ok_or_else(missing)?;
    let mut chain = Chain::default();
    chain.delete(&item);
    chain.transfers.push(Transfer {
        id: TransferId(store.new_id()),
        debit_account_id: booked.credit_account_id,
        credit_account_id: to.unwrap_or(booked.debit_account_id),
        amount: booked.amount,
        user_data_128: id,
        user_data_64: booked.user_data_64,
        ledger: booked.ledger,
        code: DEPOSIT_CODE,
        ..Transfer::default()
    });
    super::accounts::Sharing::load(store)
        .await?
        .redirect(&mut chain.transfers[0]);
    match chain.book(store).await? {
        Ok(true) => Ok(item.value),
        Ok(false) => Err(missing()),
        Err((_, status)) => Err(Error::Refused(format!("cannot clear the credit: {status}"))),
    }
}
