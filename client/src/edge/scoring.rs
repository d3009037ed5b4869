//! Recorded advice, reviews, and the facts that identify the customer in a transaction.

use farthing_proto::edge::v1::scoring_client::ScoringClient;
pub use farthing_proto::edge::v1::{
    AccountFacts, DescribeReply, GetAdviceReply, PaymentKind, PurchaseDetails, TransferFacts,
};
use farthing_proto::edge::v1::{ApproveRequest, DescribeRequest, GetAdviceRequest};
use tonic::transport::Channel;

use super::{EdgeClient, PaymentContext};
use crate::billing::{Billing, LegKind, wire};
use crate::{Error, TransferId, format_id, parse_id};

impl EdgeClient {
    fn scoring_calls(&self) -> ScoringClient<Channel> {
        ScoringClient::new(self.channel.clone())
    }

    /// What a scorer advised for a booked payment. `None` if it was not scored, or the caller may not see it.
    ///
    /// # Errors
    /// As [`EdgeClient::assess`].
    pub async fn advice(&self, transfer: TransferId) -> Result<Option<GetAdviceReply>, Error> {
        let request = GetAdviceRequest {
            transfer_id: format_id(transfer.0),
        };
        let reply = self
            .once(request, |_, request| async move {
                self.scoring_calls().get_advice(request).await
            })
            .await?;
        Ok(reply.score.is_some().then_some(reply))
    }

    /// Records that a review found a booked payment genuine, which makes its device familiar. Without `context`, the recorded
    /// one is used. Returns the approved transfer or hold, or `None` if the ledger does not have it.
    ///
    /// # Errors
    /// If the caller is no operator, or there is no context. Otherwise as [`EdgeClient::assess`].
    pub async fn approve(
        &self,
        transfer: TransferId,
        context: Option<PaymentContext>,
    ) -> Result<Option<TransferId>, Error> {
        let request = ApproveRequest {
            transfer_id: format_id(transfer.0),
            context,
        };
        let reply = self
            .once(request, |_, request| async move {
                self.scoring_calls().approve(request).await
            })
            .await?;
        Ok(parse_id(&reply.transfer_id).ok().map(TransferId))
    }

    /// Like [`describe`], with the scorer's permissions.
    ///
    /// # Errors
    /// As [`EdgeClient::assess`].
    pub async fn describe(
        &self,
        accounts: &[String],
        transfer_ids: &[String],
    ) -> Result<DescribeReply, Error> {
        let request = DescribeRequest {
            accounts: accounts.to_vec(),
            transfer_ids: transfer_ids.to_vec(),
        };
        self.once(request, |_, request| async move {
            self.scoring_calls().describe(request).await
        })
        .await
    }
}

/// Reads up to 1,000 accounts and 1,000 transfers from the ledger. Leaves out those that it cannot find.
///
/// # Errors
/// See [`Error`].
pub async fn describe(
    billing: &Billing,
    accounts: &[String],
    transfer_ids: &[String],
) -> Result<DescribeReply, Error> {
    let mut reply = DescribeReply::default();
    if !accounts.is_empty() {
        let views = billing.accounts(accounts).await?.into_iter().flatten();
        reply.accounts.extend(views.filter_map(account_facts));
    }
    let mut parts = Vec::from_iter(Some(transfer_ids).filter(|ids| !ids.is_empty()));
    while let Some(part) = parts.pop() {
        match billing.transfers(part).await {
            Ok(views) => {
                let views = views.into_iter().flatten();
                reply.transfers.extend(views.filter_map(transfer_facts));
            }
            Err(error) if !error.is_archived() => return Err(error),
            // One archived transfer fails a whole lookup. It is left out, and the nodes refuse it as an original.
            Err(_) if part.len() > 1 => parts.extend(part.chunks(part.len().div_ceil(2)).rev()),
            Err(_) => {}
        }
    }
    Ok(reply)
}

fn account_facts(view: wire::AccountView) -> Option<AccountFacts> {
    Some(AccountFacts {
        id: view.account?.id,
        name: view.name,
        scale: view.scale,
        is_limited: view.overdraft_limit.is_some(),
    })
}

fn transfer_facts(view: wire::TransferView) -> Option<TransferFacts> {
    let (kind, transfer) = (view.kind(), view.transfer?);
    let wire::transfer::AmountChoice::Amount(amount) = transfer.amount_choice? else {
        return None;
    };
    Some(TransferFacts {
        id: transfer.id,
        debit_account_id: transfer.debit_account_id,
        credit_account_id: transfer.credit_account_id,
        amount,
        code: transfer.code,
        is_hold: kind == LegKind::Hold,
        is_payment: matches!(kind, LegKind::Transfer | LegKind::Hold),
    })
}
