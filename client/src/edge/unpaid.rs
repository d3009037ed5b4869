//! Accepted payments that the ledger has not booked. These calls are for the edge's operators.

use farthing_ledger::TransferId;
use farthing_proto::edge::v1::unpaid_client::UnpaidClient;
use farthing_proto::edge::v1::{
    ListUnpaidRequest, ResolveUnpaidRequest, UnpaidPage, UnpaidPayment,
};

use super::EdgeClient;
use crate::{Error, format_id};

impl EdgeClient {
    /// Up to 500 unpaid payments after a sequence, from or to the account with this name or id if one is given.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn unpaid(
        &self,
        account: Option<&str>,
        after: u64,
    ) -> Result<Vec<UnpaidPayment>, Error> {
        let request = ListUnpaidRequest {
            after,
            account: account.unwrap_or_default().to_owned(),
        };
        let call = |_, request| async move {
            UnpaidClient::new(self.channel.clone())
                .list_unpaid(request)
                .await
        };
        Ok(self.once(request, call).await?.payments)
    }

    /// Tries to book up to 500 listed payments now, also those that wait for an operator. Returns those that remain listed.
    ///
    /// # Errors
    /// [`Error::InvalidRequest`] if one is not listed. Otherwise see [`Error`].
    pub async fn book_unpaid(&self, ids: &[TransferId]) -> Result<UnpaidPage, Error> {
        self.resolve(ids, false).await
    }

    /// Gives up at most 500 listed payments, and frees their funds.
    ///
    /// # Errors
    /// As [`EdgeClient::book_unpaid`].
    pub async fn cancel_unpaid(&self, ids: &[TransferId]) -> Result<UnpaidPage, Error> {
        self.resolve(ids, true).await
    }

    async fn resolve(&self, ids: &[TransferId], cancel: bool) -> Result<UnpaidPage, Error> {
        let request = ResolveUnpaidRequest {
            transfer_ids: ids.iter().map(|id| format_id(id.0)).collect(),
            cancel,
        };
        self.once(request, |_, request| async move {
            UnpaidClient::new(self.channel.clone())
                .resolve_unpaid(request)
                .await
        })
        .await
    }
}
