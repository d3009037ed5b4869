//! Transfers, accounts, past balances and sums as the fast path's records, with numeric ids and minor units.
//!
//! A page is exact at one log index. A stream is a sequence of pages: what is created while it runs may appear at its
//! newest end, and accounts carry the balances of their own page. For one cut of it all, ask oldest first up to a time
//! that has passed: what has happened never changes.

pub mod read;
mod sums;

use std::future::Future;
use std::pin::Pin;

use farthing_ledger::{
    Account, AccountFilter, AccountId, Balances, Order, Transfer, TransferFilter,
};
use farthing_proto::convert;
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::convert::id::format_id;
use farthing_proto::v1;
use farthing_proto::v1::queries_client::QueriesClient;
use futures::stream::{self, Stream, StreamExt, TryStreamExt};
use tonic::transport::Channel;
use tonic::{Request, Response, Status};

pub use self::sums::{Period, SumRow};
use crate::client::Client;
use crate::error::Error;
use crate::unary::Repeat;

/// How a question is asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct QueryOptions {
    /// Which end of the log comes first.
    pub order: Order,
    /// Rows of a page, 1 to 1,000; 0 = 100.
    pub page_size: u32,
    /// How fresh each page must be.
    pub consistency: Consistency,
}

impl QueryOptions {
    /// The paging fields of a request; `token` is empty for the first page.
    #[must_use]
    pub fn page(&self, token: &str) -> v1::PageRequest {
        v1::PageRequest {
            size: self.page_size,
            token: token.to_owned(),
            reversed: self.order == Order::Reversed,
        }
    }
}

/// Rows of an answer, exact at one log index.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page<T> {
    /// In the order that was asked for; they may be none although there are more.
    pub rows: Vec<T>,
    /// Give it with the same question to get the next page; `None`: there was nothing more.
    pub next: Option<String>,
    /// The log index at which the page is exact.
    pub applied_index: u64,
}

/// A call on `Queries`, on its way.
type Call<R> = Pin<Box<dyn Future<Output = Result<Response<R>, Status>> + Send>>;

impl Client {
    /// The leader for linearizable reads; otherwise whichever node answers.
    async fn ask_queries<M, R>(
        &self,
        consistency: Consistency,
        request: M,
        call: impl Fn(QueriesClient<Channel>, Request<M>) -> Call<R>,
    ) -> Result<R, Error>
    where
        M: Clone,
    {
        let call =
            |channel: Channel, request: Request<M>| call(QueriesClient::new(channel), request);
        match consistency {
            Consistency::Linearizable => self.ask_leader(Repeat::Always, request, call).await,
            Consistency::MinLogIndex(_) | Consistency::Stale => self.ask_any(request, call).await,
        }
    }

    /// One page of the transfers that match a filter, in the order of the log; `token` is empty for the first page.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_transfers_page(
        &self,
        filter: &TransferFilter,
        options: &QueryOptions,
        token: &str,
    ) -> Result<Page<Transfer>, Error> {
        let request = v1::ListTransfersRequest {
            filter: Some(convert::query::transfers_to_wire(filter)),
            page: Some(options.page(token)),
            consistency: options.consistency.into(),
            omit_details: true,
            ..Default::default()
        };
        let reply = self.billing().page(request).await?;
        read::transfers(&reply)
    }

    /// Every transfer that matches a filter, in the order of the log.
    pub fn list_transfers(
        &self,
        filter: TransferFilter,
        options: QueryOptions,
    ) -> impl Stream<Item = Result<Transfer, Error>> + '_ {
        pages(move |token| async move { self.list_transfers_page(&filter, &options, &token).await })
    }

    /// One page of the accounts that match a filter, in the order in which they were created, with their balances of
    /// the page's cut; `token` is empty for the first page.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_accounts_page(
        &self,
        filter: &AccountFilter,
        options: &QueryOptions,
        token: &str,
    ) -> Result<Page<Account>, Error> {
        let request = v1::ListAccountsRequest {
            filter: Some(convert::query::accounts_to_wire(filter)),
            page: Some(options.page(token)),
            consistency: options.consistency.into(),
            ..Default::default()
        };
        let reply = self.billing().page(request).await?;
        read::accounts(&reply)
    }

    /// Every account that matches a filter, in the order in which they were created.
    pub fn list_accounts(
        &self,
        filter: AccountFilter,
        options: QueryOptions,
    ) -> impl Stream<Item = Result<Account, Error>> + '_ {
        pages(move |token| async move { self.list_accounts_page(&filter, &options, &token).await })
    }

    /// The balances of an account just before a time (ns; 0 = now), and the log index at which that is exact. `None` when
    /// the account did not exist yet.
    ///
    /// [`Billing::resolve`](crate::billing::Billing::resolve) turns a name into an id.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn balance_at(
        &self,
        account: AccountId,
        timestamp: u64,
        consistency: Consistency,
    ) -> Result<(Option<Balances>, u64), Error> {
        let request = v1::BalanceAtRequest {
            account_id: format_id(account.0),
            // The wire has the last timestamp that counts, where 0 means now.
            timestamp: timestamp - u64::from(timestamp > 1),
            consistency: consistency.into(),
        };
        let reply = self
            .ask_queries(consistency, request, |mut client, request| {
                Box::pin(async move { client.balance_at(request).await })
            })
            .await?;
        read::balance_at(&reply)
    }
}

/// Rows of page after page.
fn pages<'a, T, F>(
    page: impl Fn(String) -> F + Send + 'a,
) -> impl Stream<Item = Result<T, Error>> + 'a
where
    T: Send + 'a,
    F: Future<Output = Result<Page<T>, Error>> + Send + 'a,
{
    stream::try_unfold((Some(String::new()), page), |(token, page)| async move {
        let Some(token) = token else {
            return Ok(None);
        };
        let found = page(token.clone()).await?;
        if found.next.as_ref() == Some(&token) {
            return Err(read::unreadable("pagination does not end"));
        }
        let rows = stream::iter(found.rows).map(Ok);
        Ok(Some((rows, (found.next, page))))
    })
    .try_flatten()
}
