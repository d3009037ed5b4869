//! Risk scores by account name, and feedback on booked payments.

use farthing_proto::edge::v1::{
    AssessRequest, Assessment, BookedPayment, NamedPayment, ObserveRequest, PurchaseDetails,
    ReportReply, ReportRequest,
};
use tokio::time::timeout_at;

use super::EdgeClient;
use super::scoring::PaymentKind;
use crate::transport::failure::Failure;
use crate::{Error, TransferId, format_id};

/// Payments in one request to assess or observe. The SDK splits longer lists.
pub const ASSESSED_MAX: usize = 1_000;
/// Bytes of each field of a [`PaymentContext`](super::PaymentContext).
pub const CONTEXT_FIELD_BYTES_MAX: usize = 256;

impl EdgeClient {
    /// Scores payments without making them or learning from them. Returns one assessment each, in order.
    ///
    /// # Errors
    /// When the edge runs without `--risk`, or the caller is neither trusted nor an operator. Otherwise see [`Error`].
    pub async fn assess(&self, payments: &[NamedPayment]) -> Result<Vec<Assessment>, Error> {
        self.assess_as(payments, &[]).await
    }

    /// Like [`EdgeClient::assess`], with a kind for each payment or for none.
    ///
    /// # Errors
    /// As [`EdgeClient::assess`].
    pub async fn assess_as(
        &self,
        payments: &[NamedPayment],
        kinds: &[PaymentKind],
    ) -> Result<Vec<Assessment>, Error> {
        let (mut all, mut kinds) = (
            Vec::with_capacity(payments.len()),
            kinds.chunks(ASSESSED_MAX),
        );
        for chunk in payments.chunks(ASSESSED_MAX) {
            let request = AssessRequest {
                payments: chunk.to_vec(),
                kinds: kinds
                    .next()
                    .into_iter()
                    .flatten()
                    .map(|kind| i32::from(*kind))
                    .collect(),
            };
            let reply = self
                .once(request, |_, request| async move {
                    self.payment_calls().assess(request).await
                })
                .await?;
            if reply.assessments.len() != chunk.len() {
                return Err(Error::Unreadable {
                    address: self.address.clone(),
                    message: "the scores do not match the payments".to_owned(),
                });
            }
            all.extend(reply.assessments);
        }
        Ok(all)
    }

    /// Lets the edge learn from payments that were booked without it, and returns how many it learned from.
    /// A repeat would count again, so this does not retry.
    ///
    /// # Errors
    /// [`Error::UnknownOutcome`], with the cause: the edge may have learned some of them. After any other error it learned none.
    pub async fn observe(&self, payments: &[BookedPayment]) -> Result<u64, Error> {
        self.observe_purchases(payments, &[]).await
    }

    /// Like [`EdgeClient::observe`], with details for each payment or for none.
    ///
    /// # Errors
    /// As [`EdgeClient::observe`].
    pub async fn observe_purchases(
        &self,
        payments: &[BookedPayment],
        details: &[PurchaseDetails],
    ) -> Result<u64, Error> {
        let (mut learned, mut details) = (0, details.chunks(ASSESSED_MAX));
        for chunk in payments.chunks(ASSESSED_MAX) {
            let request = ObserveRequest {
                payments: chunk.to_vec(),
                details: details.next().unwrap_or_default().to_vec(),
            };
            let cause = match timeout_at(
                self.client.ends_at(),
                self.payment_calls().observe(request),
            )
            .await
            {
                Ok(Ok(reply)) => {
                    learned += reply.get_ref().learned_count;
                    continue;
                }
                Ok(Err(status)) => match Failure::from_status(&self.address, &status) {
                    failure if learned == 0 && failure.nothing_happened() => {
                        return Err(failure.into_error());
                    }
                    failure => failure.to_string(),
                },
                Err(_) => "timed out".to_owned(),
            };
            return Err(Error::UnknownOutcome {
                ids: Vec::new(),
                cause,
            });
        }
        Ok(learned)
    }

    /// Reports a transfer as fraud. Safe to repeat. `None` if the ledger does not have it, or the caller may not report it.
    ///
    /// # Errors
    /// As [`EdgeClient::assess`].
    pub async fn report(&self, transfer: TransferId) -> Result<Option<ReportReply>, Error> {
        self.send_report(ReportRequest {
            transfer_id: format_id(transfer.0),
            ..Default::default()
        })
        .await
    }

    /// Like [`EdgeClient::report`], for this client's payment with [`EdgeClient::pay_keyed`].
    ///
    /// # Errors
    /// As [`EdgeClient::assess`].
    pub async fn report_keyed(&self, key: &str, debit: &str) -> Result<Option<ReportReply>, Error> {
        self.send_report(ReportRequest {
            key: key.to_owned(),
            debit_account: debit.to_owned(),
            ..Default::default()
        })
        .await
    }

    async fn send_report(&self, request: ReportRequest) -> Result<Option<ReportReply>, Error> {
        let reply = self
            .once(request, |_, request| async move {
                self.payment_calls().report(request).await
            })
            .await?;
        Ok((!reply.transfer_id.is_empty()).then_some(reply))
    }
}
