//! Transfers from another system. Except for the permission check, these calls need feature level 3.

use farthing_proto::v1::import_checks_client::ImportChecksClient;
use farthing_proto::v1::imports_client::ImportsClient;

use super::{Billing, check_limit, unreadable, wire};
use crate::unary::Repeat;
use crate::{CreateTransferStatus, Error, ITEMS_MAX, TransferId, format_id};

impl Billing {
    /// Creates up to 4,094 single-phase transfers with descriptions and metadata, in order. They share their ids with plain
    /// transfers. One that was created by an attempt whose response was lost has the status `exists`.
    ///
    /// # Errors
    /// See [`Error`]. Whatever the error, an earlier attempt may have been applied. Sending the same transfers again is safe.
    pub async fn import_transfers(
        &self,
        transfers: &[wire::ImportedTransfer],
    ) -> Result<Vec<CreateTransferStatus>, Error> {
        check_limit("transfers", transfers.len(), ITEMS_MAX / 2)?;
        let call = |channel, request: tonic::Request<()>| {
            let request = request.map(|()| wire::ImportTransfersRequest {
                transfers: transfers.to_vec(),
            });
            async move { ImportsClient::new(channel).import_transfers(request).await }
        };
        let reply = match self.client.ask_leader(Repeat::Always, (), call).await {
            Err(Error::NotReachable { message: cause } | Error::Deadline { cause }) => {
                return Err(Error::UnknownOutcome {
                    ids: Vec::new(),
                    cause,
                });
            }
            other => other?,
        };
        let statuses: Option<Vec<_>> = reply
            .statuses
            .into_iter()
            .map(CreateTransferStatus::from_code)
            .collect();
        statuses
            .filter(|statuses| statuses.len() == transfers.len())
            .ok_or_else(|| unreadable("a transfer's status is missing or unknown"))
    }

    /// Checks that the caller may make the changes of an import, without making them.
    ///
    /// # Errors
    /// The reason is `PermissionDenied` if it may not, and `Unsupported` from a node before version 0.4.0.
    pub async fn check_import(
        &self,
        request: wire::CheckImportRequest,
    ) -> Result<wire::CheckImportReply, Error> {
        let call = |channel, request| async move {
            ImportChecksClient::new(channel).check_import(request).await
        };
        self.client.ask_leader(Repeat::Always, request, call).await
    }

    /// For each of up to 8,189 ids, whether a decline such as `exceeds_credits` used it up.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn find_declined(&self, ids: &[TransferId]) -> Result<Vec<bool>, Error> {
        check_limit("ids", ids.len(), ITEMS_MAX)?;
        let request = wire::FindDeclinedRequest {
            ids: ids.iter().map(|id| format_id(id.0)).collect(),
        };
        let call = |channel, request| async move {
            ImportsClient::new(channel).find_declined(request).await
        };
        let reply = self
            .client
            .ask_leader(Repeat::Always, request, call)
            .await?;
        if reply.declined.len() != ids.len() {
            return Err(unreadable("the result of an id is missing"));
        }
        Ok(reply.declined)
    }
}
