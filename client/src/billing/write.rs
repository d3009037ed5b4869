//! Writes, and what their results mean.

use std::sync::Arc;

use super::item::{Item, Results, Verdict};
use super::load::Write;
use super::meter::Settlements;
use super::{AccountResult, Billing, Relay, TransactionResult, unreadable, wire};
use crate::batch::batcher::Batcher;
use crate::batch::call::Delivered;
use crate::transport::router::Router;
use crate::{Error, Reason, Refused};

/// A write that was applied, by this request or, if `replayed` is set, by an earlier one.
#[derive(Debug, Clone, PartialEq, serde::Serialize)]
pub struct Applied<T> {
    /// The result, whose status is `ok`.
    #[serde(flatten)]
    pub result: T,
    /// Reads at this [log index](crate::Consistency::MinLogIndex) see the write.
    pub log_index: u64,
}

impl<T> std::ops::Deref for Applied<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.result
    }
}

/// The result of one item. `Ok` and [`Error::Declined`] are final. After [`Error::UnknownOutcome`], resend the same item until you
/// get one of them. Any other error means that this call did not apply the item.
pub type ItemResult<T> = Result<Applied<T>, Error>;

/// The final result of an item. Unlike [`Error::Declined`], a decline keeps its balances and the limit that caused it.
#[derive(Debug, Clone, PartialEq, serde::Serialize)]
#[serde(untagged)]
#[must_use]
pub enum Decision<T = TransactionResult> {
    /// It was booked.
    Applied(Applied<T>),
    /// Nothing was booked.
    Declined(T),
}

fn applied<T: Verdict>(decision: Decision<T>) -> ItemResult<T> {
    match decision {
        Decision::Applied(applied) => Ok(applied),
        Decision::Declined(result) => Err(result.into_decline()),
    }
}

impl Decision {
    /// The result as [`Billing::transact`] returns it.
    ///
    /// # Errors
    /// [`Error::Declined`].
    pub fn into_result(self) -> ItemResult<TransactionResult> {
        applied(self)
    }
}

impl From<Decision<wire::StreamResult>> for ItemResult<wire::StreamResult> {
    fn from(decision: Decision<wire::StreamResult>) -> Self {
        applied(decision)
    }
}

/// A client's bounded queues of billing writes.
pub(crate) struct Queues {
    /// Shared by the clients of a [`crate::KeyPool`].
    relay: Option<Arc<Relay>>,
    transactions: Batcher<Write<wire::Transaction>>,
    accounts: Batcher<Write<wire::NewAccount>>,
    updates: Batcher<Write<wire::AccountUpdate>>,
    pub(super) streams: Batcher<Write<wire::StreamChange>>,
    pub(super) states: Batcher<Write<wire::AccountStateChange>>,
    pub(super) wallets: Batcher<Write<wire::WalletChange>>,
    pub(super) refunds: Batcher<Write<wire::TransactionRefund>>,
    pub(super) settlements: Settlements,
}

impl Queues {
    pub(crate) fn start(router: &Arc<Router>, relay: Option<Arc<Relay>>) -> Self {
        Self {
            relay,
            transactions: Batcher::start(Arc::clone(router)),
            accounts: Batcher::start(Arc::clone(router)),
            updates: Batcher::start(Arc::clone(router)),
            streams: Batcher::start(Arc::clone(router)),
            states: Batcher::start(Arc::clone(router)),
            wallets: Batcher::start(Arc::clone(router)),
            refunds: Batcher::start(Arc::clone(router)),
            settlements: Settlements::new(),
        }
    }
}

impl Billing {
    /// Applies a transaction at most once, retrying until the deadline. Concurrent calls share requests.
    ///
    /// # Errors
    /// See [`ItemResult`].
    pub async fn transact(
        &self,
        transaction: impl Into<wire::Transaction>,
    ) -> ItemResult<TransactionResult> {
        applied(self.decide(transaction).await?)
    }

    /// Like [`Billing::create_transactions`], with the details of each decline.
    ///
    /// # Errors
    /// The outer [`Error`] concerns every item.
    pub async fn decide_all(
        &self,
        transactions: Vec<impl Into<wire::Transaction>>,
    ) -> Result<Vec<Result<Decision, Error>>, Error> {
        self.send(&self.client.billing_queues().transactions, transactions)
            .await
    }

    /// Like [`Billing::transact`], with the details of a decline.
    ///
    /// # Errors
    /// As for [`ItemResult`], but never [`Error::Declined`].
    pub async fn decide(
        &self,
        transaction: impl Into<wire::Transaction>,
    ) -> Result<Decision, Error> {
        let queues = self.client.billing_queues();
        let (Some(relay), Some(key), false) = (
            &queues.relay,
            &self.client.router().config.api_key,
            self.include_transfers,
        ) else {
            return only(self.decide_all(vec![transaction]).await?);
        };
        let write = Arc::new(Write::new(vec![transaction.into()], false)?);
        let delivered = relay
            .call(key, write, &queues.transactions, self.client.ends_at())
            .await?;
        only(interpret::<wire::Transaction>(delivered))
    }

    /// Opens an account. Opening the same account again succeeds. Concurrent calls share requests.
    ///
    /// # Errors
    /// See [`ItemResult`].
    pub async fn open_account(
        &self,
        account: impl Into<wire::NewAccount>,
    ) -> ItemResult<AccountResult> {
        only(self.open_accounts(vec![account]).await?)
    }

    /// Updates an account at most once. Concurrent calls share requests.
    ///
    /// # Errors
    /// See [`ItemResult`].
    pub async fn update_account(
        &self,
        update: impl Into<wire::AccountUpdate>,
    ) -> ItemResult<AccountResult> {
        only(self.update_accounts(vec![update]).await?)
    }

    /// Applies independent transactions in order, with one result each. The limit is 2 MiB, and 8,189 transactions and legs together.
    ///
    /// # Errors
    /// The outer [`Error`] concerns every item.
    pub async fn create_transactions(
        &self,
        transactions: Vec<impl Into<wire::Transaction>>,
    ) -> Result<Vec<ItemResult<TransactionResult>>, Error> {
        self.write(&self.client.billing_queues().transactions, transactions)
            .await
    }

    /// Opens accounts independently, with one result each. The limit is 2 MiB and 1,000 accounts.
    ///
    /// # Errors
    /// The outer [`Error`] concerns every item.
    pub async fn open_accounts(
        &self,
        accounts: Vec<impl Into<wire::NewAccount>>,
    ) -> Result<Vec<ItemResult<AccountResult>>, Error> {
        self.write(&self.client.billing_queues().accounts, accounts)
            .await
    }

    /// Applies independent updates in order, with one result each. The limit is 2 MiB and 1,000 updates.
    ///
    /// # Errors
    /// The outer [`Error`] concerns every item.
    pub async fn update_accounts(
        &self,
        updates: Vec<impl Into<wire::AccountUpdate>>,
    ) -> Result<Vec<ItemResult<AccountResult>>, Error> {
        self.write(&self.client.billing_queues().updates, updates)
            .await
    }

    pub(super) async fn write<I: Item>(
        &self,
        queue: &Batcher<Write<I>>,
        items: Vec<impl Into<I>>,
    ) -> Result<Vec<ItemResult<I::Result>>, Error> {
        Ok(self
            .send(queue, items)
            .await?
            .into_iter()
            .map(|decision| applied(decision?))
            .collect())
    }

    pub(super) async fn send<I: Item>(
        &self,
        queue: &Batcher<Write<I>>,
        items: Vec<impl Into<I>>,
    ) -> Result<Vec<Result<Decision<I::Result>, Error>>, Error> {
        if items.is_empty() {
            return Ok(Vec::new());
        }
        let items: Vec<I> = items.into_iter().map(Into::into).collect();
        let write = Write::new(items, self.include_transfers)?;
        let delivered = queue.call(Arc::new(write), self.client.ends_at()).await?;
        Ok(interpret::<I>(delivered))
    }
}

fn interpret<I: Item>(
    delivered: Delivered<Results<I::Result>>,
) -> Vec<Result<Decision<I::Result>, Error>> {
    let (log_index, after_unknown) = (delivered.answer.log_index, delivered.after_unknown);
    let interpret = |result: I::Result| match result.status() {
        "ok" => Ok(Decision::Applied(Applied { result, log_index })),
        "refused" => Err(refusal_error(
            result.into_refusal().unwrap_or_default().into(),
            I::FIELD,
            after_unknown,
        )),
        _ => Ok(Decision::Declined(result)),
    };
    delivered
        .answer
        .results
        .into_iter()
        .map(interpret)
        .collect()
}

/// An edge looks up a key before it refuses it, and has no log.
pub(super) fn of_edge(result: TransactionResult) -> ItemResult<TransactionResult> {
    let delivered = Delivered {
        answer: Results {
            results: vec![result],
            log_index: 0,
        },
        after_unknown: false,
    };
    applied(only(interpret::<wire::Transaction>(delivered))?)
}

pub(super) fn only<T>(mut results: Vec<Result<T, Error>>) -> Result<T, Error> {
    results
        .pop()
        .ok_or_else(|| unreadable("the result is missing"))?
}

fn refusal_error(mut refused: Refused, list: &str, after_unknown: bool) -> Error {
    let is_archived = matches!(
        refused.reason,
        Some(Reason::Archived | Reason::OriginalArchived | Reason::KeyExpired)
    );
    // A node makes any other refusal without looking up the key, so an earlier attempt may still have been applied.
    if !is_archived && (after_unknown || !refused.nothing_happened()) {
        return Error::UnknownOutcome {
            ids: Vec::new(),
            cause: format!("the last attempt was refused, {refused}"),
        };
    }
    // The item's index in a merged request means nothing to the caller.
    for violation in &mut refused.violations {
        if violation.field.starts_with(list)
            && let Some((_, field)) = violation.field.split_once("].")
        {
            violation.field = field.to_owned();
        }
    }
    refused.into()
}
