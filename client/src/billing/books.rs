//! Reports for the month end, and lookups for support staff.

use std::collections::BTreeMap;

use farthing_proto::v1::books_client::BooksClient;
use tonic::transport::Channel;

use super::{
    Billing, FoundPayments, FoundTransactions, PaymentView, PayoutView, RESPONSE_BYTES_MAX,
    TransactionView, UsageRow, unreadable, wire,
};
use crate::Error;

pub(super) fn service(channel: Channel) -> BooksClient<Channel> {
    BooksClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

/// The quantities of a usage row as integers. Refunds can make one negative.
///
/// # Errors
/// [`Error::Unreadable`] if one is not an integer.
pub fn quantity_sums(row: &UsageRow) -> Result<BTreeMap<String, i128>, Error> {
    let parse = |(name, sum): (&String, &String)| match sum.parse() {
        Ok(sum) => Ok((name.clone(), sum)),
        Err(_) => Err(unreadable(format!("the sum of {name} is {sum:?}"))),
    };
    row.quantities.iter().map(parse).collect()
}

impl Billing {
    /// A transaction by its id or that of any leg; `None` if it does not exist or the caller may not read it.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn find_transaction(&self, id: &str) -> Result<Option<TransactionView>, Error> {
        let request = wire::FindTransactionsRequest {
            id: id.to_owned(),
            ..Default::default()
        };
        Ok(self.find(request).await?.transactions.pop())
    }

    /// The transactions, edge payments and payouts with a key. Without a `client`, it searches the caller's keys and, with the
    /// `support` permission, everyone's. Only a client of the same key space can safely send a key again.
    ///
    /// # Errors
    /// [`Reason::PermissionDenied`](crate::Reason::PermissionDenied) for another client without `support`.
    pub async fn find_by_key(
        &self,
        key: &str,
        client: Option<&str>,
    ) -> Result<FoundTransactions, Error> {
        self.find(wire::FindTransactionsRequest {
            key: key.to_owned(),
            client: client.unwrap_or_default().to_owned(),
            ..Default::default()
        })
        .await
    }

    async fn find(
        &self,
        mut request: wire::FindTransactionsRequest,
    ) -> Result<FoundTransactions, Error> {
        request.consistency = self.consistency.into();
        self.read(self.consistency, request, |channel, request| async move {
            service(channel).find_transactions(request).await
        })
        .await
    }

    /// A payment by the id of any of its transfers; `None` if it does not exist or the caller may not read it.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn payment(&self, id: &str) -> Result<Option<PaymentView>, Error> {
        let request = wire::FindTransactionsRequest {
            id: id.to_owned(),
            ..Default::default()
        };
        Ok(self.find_payments(request).await?.payments.pop())
    }

    /// The payments that a key belongs to, searched as in [`Billing::find_by_key`]. There are several if the key's transaction
    /// has several, or if several key spaces use the key.
    ///
    /// # Errors
    /// [`Reason::PermissionDenied`](crate::Reason::PermissionDenied) for another client without `support`.
    pub async fn payments_by_key(
        &self,
        key: &str,
        client: Option<&str>,
    ) -> Result<FoundPayments, Error> {
        self.find_payments(wire::FindTransactionsRequest {
            key: key.to_owned(),
            client: client.unwrap_or_default().to_owned(),
            ..Default::default()
        })
        .await
    }

    async fn find_payments(
        &self,
        mut request: wire::FindTransactionsRequest,
    ) -> Result<FoundPayments, Error> {
        request.consistency = self.consistency.into();
        self.read(self.consistency, request, |channel, request| async move {
            service(channel).find_payments(request).await
        })
        .await
    }

    /// A payout by its id; `None` if it does not exist or the caller may not see it.
    ///
    /// # Errors
    /// [`Reason::PermissionDenied`](crate::Reason::PermissionDenied) without `support`, `request_payouts` or `settle`.
    pub async fn find_payout(&self, id: &str) -> Result<Option<PayoutView>, Error> {
        let request = wire::FindPayoutRequest {
            id: id.to_owned(),
            consistency: self.consistency.into(),
        };
        let found = self.read(self.consistency, request, |channel, request| async move {
            service(channel).find_payout(request).await
        });
        Ok(found.await?.payout)
    }
}
