//! `farthing.v1.Lifecycle`.
//!
//! A write is planned from the current state and logged as an ordinary transaction. If that state changes first, the state machine
//! declines the transaction. Its fingerprint covers the request and not the plan, so that a retry is recognised.

mod closure;
pub(super) mod freezes;
pub(super) mod payouts;
mod refund;
mod statement;

use farthing_proto::v1;
use farthing_proto::v1::lifecycle_server::Lifecycle;
use tonic::{Request, Response, Status};

pub(super) use self::closure::State;
use super::hashes::short;
use super::results::{KEY_CONFLICT, Parts, refuse_if_archived, status, stored};
use super::{Failure, Service, Views, streams};
use crate::access::Access;
use crate::forward;

pub(super) const UNKNOWN_ACCOUNT: &str = "no such account, or the caller may not see it";

/// The response for a used key. A new plan could need permissions that the first did not.
fn replay(
    views: &mut Views<'_>,
    id: u128,
    fingerprint: u128,
) -> Result<Option<v1::TransactionResults>, Failure> {
    let result = match stored(views, id, Parts::ALL) {
        Ok(None) => return Ok(None),
        Ok(Some((first, result))) if short(first) == short(fingerprint) => result,
        Ok(Some(_)) => status(KEY_CONFLICT),
        Err(error) => refuse_if_archived(views, error)?,
    };
    Ok(Some(response((vec![result], views.reader.applied_index()))))
}

pub(super) fn response(
    (mut results, log_index): (Vec<v1::TransactionResult>, u64),
) -> v1::TransactionResults {
    // The caller sent no legs.
    for result in &mut results {
        result.failed_leg = None;
    }
    v1::TransactionResults { results, log_index }
}

#[tonic::async_trait]
impl Lifecycle for Service {
    async fn change_account_state(
        &self,
        request: Request<v1::AccountStateChange>,
    ) -> Result<Response<v1::TransactionResults>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(closure::change(&call, &request).await)
    }

    async fn refund_transaction(
        &self,
        request: Request<v1::TransactionRefund>,
    ) -> Result<Response<v1::TransactionResults>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(refund::create(&call, &request).await)
    }

    async fn list_statement(
        &self,
        request: Request<v1::ListStatementRequest>,
    ) -> Result<Response<v1::StatementPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                statement::list(&call, views, request)
            })
            .await,
        )
    }

    async fn list_streams(
        &self,
        request: Request<v1::ListStreamsRequest>,
    ) -> Result<Response<v1::StreamPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                streams::list(&call, views, request)
            })
            .await,
        )
    }

    async fn list_payouts(
        &self,
        request: Request<v1::ListPayoutsRequest>,
    ) -> Result<Response<v1::PayoutPage>, Status> {
        Access::of(&request)?.require(payouts::denial).await?;
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                payouts::list(&call, views, request)
            })
            .await,
        )
    }
}
