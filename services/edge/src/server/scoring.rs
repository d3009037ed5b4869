//! The `Scoring` service: recorded advice, reviews, and facts for gateways.

use farthing_client::edge::{scoring, second_id};
use farthing_client::format_id;
use farthing_proto::edge::v1 as wire;
use farthing_proto::edge::v1::scoring_server::Scoring;
use farthing_risk::Decision;
use tonic::{Request, Response, Status};

use super::caller::denied;
use super::payments::transfer_id;
use super::{EdgeService, access, invalid, risk, status};
use crate::error::Error;
use crate::scorer::records::is_denied;
use crate::service::feedback::Observed;

/// A retry cannot fix the edge's role.
fn ledger_status(error: Error) -> Status {
    match is_denied(&error) {
        true => denied(&format!("the scorer's role lacks a permission: {error}")),
        false => status(error),
    }
}

#[tonic::async_trait]
impl Scoring for EdgeService {
    async fn get_advice(
        &self,
        request: Request<wire::GetAdviceRequest>,
    ) -> Result<Response<wire::GetAdviceReply>, Status> {
        let caller = self.caller(&request, &[])?;
        self.check_scoring(caller.assesses_any(), 1)?;
        let id = transfer_id(&request.get_ref().transfer_id)?;
        let mut reply = wire::GetAdviceReply::default();
        if let Some(transfer) = self
            .reportable(&caller, &[id, second_id(id)])
            .await
            .map_err(ledger_status)?
            && let Some(verdict) = self.handle.advice(transfer).await.map_err(ledger_status)?
        {
            reply.transfer_id = format_id(transfer.id.0);
            reply.score = Some(risk::typed(&verdict));
        }
        Ok(Response::new(reply))
    }

    async fn approve(
        &self,
        request: Request<wire::ApproveRequest>,
    ) -> Result<Response<wire::ApproveReply>, Status> {
        self.access.check_operator(&access::who(&request))?;
        self.check_scoring(true, 1)?;
        let caller = self.caller(&request, &[])?;
        let id = transfer_id(&request.get_ref().transfer_id)?;
        let context = request.into_inner().context.unwrap_or_default();
        risk::check(0, &context)?;
        let mut reply = wire::ApproveReply::default();
        if let Some(transfer) = self
            .reportable(&caller, &[id, second_id(id)])
            .await
            .map_err(ledger_status)?
        {
            if !self
                .handle
                .approve(transfer, context)
                .await
                .map_err(ledger_status)?
            {
                return Err(invalid(
                    "context",
                    "none was recorded with this payment; give its device",
                ));
            }
            reply.transfer_id = format_id(transfer.id.0);
        }
        Ok(Response::new(reply))
    }

    async fn describe(
        &self,
        request: Request<wire::DescribeRequest>,
    ) -> Result<Response<wire::DescribeReply>, Status> {
        let wire::DescribeRequest {
            accounts,
            transfer_ids,
        } = request.get_ref();
        self.check_scoring(
            self.caller(&request, &[])?.sees_all(),
            accounts.len().max(transfer_ids.len()),
        )?;
        let reply =
            scoring::describe(&self.handle.shared.client.billing(), accounts, transfer_ids).await;
        reply
            .map(Response::new)
            .map_err(|error| ledger_status(error.into()))
    }
}

pub(super) fn observed(request: wire::ObserveRequest) -> Result<Vec<Observed>, Status> {
    if ![0, request.payments.len()].contains(&request.details.len()) {
        return Err(invalid("details", "expected one for each payment, or none"));
    }
    let mut details = request.details.into_iter();
    let payments = request
        .payments
        .into_iter()
        .enumerate()
        .map(|(index, payment)| {
            let (context, details) = (
                payment.context.unwrap_or_default(),
                details.next().unwrap_or_default(),
            );
            risk::check(index, &context)?;
            let total = (!details.total_units.is_empty()).then(|| details.total_units.parse());
            Ok(Observed {
                id: transfer_id(&payment.transfer_id)?,
                kind: risk::kind(details.kind()),
                context,
                total: total
                    .transpose()
                    .map_err(|_| invalid("total_units", "expected an integer"))?,
                advice: [Decision::Allow, Decision::Review, Decision::Deny]
                    .into_iter()
                    .find(|advice| risk::advice(*advice) == details.advice()),
                is_approved: details.approved,
            })
        });
    payments.collect()
}
