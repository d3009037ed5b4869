//! `farthing.v1.Books`.
//!
//! A report goes through its periods in order, and within each through accounts or transfers. Its position and unfinished sums travel
//! in the page token, so no node keeps state between pages, and no client has to merge rows.

mod amount;
mod calendar;
mod cursor;
mod declines;
mod journal;
mod journal_text;
mod liabilities;
mod lookups;
mod pacing;
mod payment;
mod periods;
mod report;
mod selection;
mod summing;
mod tallies;
mod usage;
mod usage_part;
mod usage_sources;
mod usage_sums;

use std::time::Instant;

use farthing_proto::convert::consistency::Consistency;
use farthing_proto::v1;
use farthing_proto::v1::books_server::Books;
use tonic::{Request, Response, Status};

pub(super) use self::lookups::key_space;
pub(crate) use self::pacing::Pacing;
pub(crate) use self::summing::keep_summing;
use super::lifecycle::payouts;
use super::{Call, Failure, Service, Views};
use crate::access::Access;

impl Call {
    /// One page of a report, within the node's share of the CPUs for reports.
    async fn report<T>(
        &self,
        consistency: Option<v1::Consistency>,
        page: impl FnOnce(&mut Views<'_>) -> Result<T, Failure>,
    ) -> Result<Response<T>, Status> {
        // The client decides how long this waits, so it comes before the turn. A later view is at least as new.
        self.context.reader(consistency.into(), self.until).await?;
        let turn = self
            .context
            .pacing()
            .turn(&self.principal, self.until)
            .await?;
        let state = self.context.consensus().state();
        let (began, index) = (Instant::now(), state.applied_index());
        let result = self.read(Consistency::Stale.into(), page).await;
        turn.end(began.elapsed(), state.applied_index() != index);
        self.reply(result)
    }
}

impl Service {
    /// Another client's key needs `support`.
    async fn lookup(
        &self,
        request: Request<v1::FindTransactionsRequest>,
    ) -> Result<(Call, v1::FindTransactionsRequest), Status> {
        let access = Access::of(&request)?;
        if lookups::named_client(request.get_ref()).is_some_and(|it| it != access.principal()) {
            access.require(lookups::denial).await?;
        }
        Ok(self.call(request).await?)
    }
}

#[tonic::async_trait]
impl Books for Service {
    async fn list_periods(
        &self,
        request: Request<v1::ListPeriodsRequest>,
    ) -> Result<Response<v1::PeriodPage>, Status> {
        let (call, mut request) = self.call(request).await?;
        call.report(request.consistency.take(), |views| {
            periods::list(views, request)
        })
        .await
    }

    async fn list_liabilities(
        &self,
        request: Request<v1::ListLiabilitiesRequest>,
    ) -> Result<Response<v1::LiabilityPage>, Status> {
        let (call, mut request) = self.call(request).await?;
        call.report(request.consistency.take(), |views| {
            liabilities::list(views, request)
        })
        .await
    }

    async fn list_usage(
        &self,
        request: Request<v1::ListUsageRequest>,
    ) -> Result<Response<v1::UsagePage>, Status> {
        let (call, mut request) = self.call(request).await?;
        call.report(request.consistency.take(), |views| {
            usage::list(views, request)
        })
        .await
    }

    async fn list_journal(
        &self,
        request: Request<v1::ListJournalRequest>,
    ) -> Result<Response<v1::JournalPage>, Status> {
        let (call, mut request) = self.call(request).await?;
        call.report(request.consistency.take(), |views| {
            journal::list(views, request)
        })
        .await
    }

    async fn find_transactions(
        &self,
        request: Request<v1::FindTransactionsRequest>,
    ) -> Result<Response<v1::FoundTransactions>, Status> {
        let (call, request) = self.lookup(request).await?;
        call.reply(
            call.read(request.consistency, |views| lookups::find(views, &request))
                .await,
        )
    }

    async fn find_payments(
        &self,
        request: Request<v1::FindTransactionsRequest>,
    ) -> Result<Response<v1::FoundPayments>, Status> {
        let (call, request) = self.lookup(request).await?;
        call.reply(
            call.read(request.consistency, |views| payment::find(views, &request))
                .await,
        )
    }

    async fn list_declines(
        &self,
        request: Request<v1::ListDeclinesRequest>,
    ) -> Result<Response<v1::DeclinePage>, Status> {
        Access::of(&request)?.require(lookups::denial).await?;
        let (call, mut request) = self.call(request).await?;
        let page = call.read(request.consistency.take(), |views| {
            declines::list(views, request)
        });
        call.reply(page.await)
    }

    async fn find_payout(
        &self,
        request: Request<v1::FindPayoutRequest>,
    ) -> Result<Response<v1::FoundPayout>, Status> {
        Access::of(&request)?.require(payouts::denial).await?;
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                payouts::find(views, &request.id)
            })
            .await,
        )
    }
}
