//! `farthing.v1.Billing`.
//!
//! The leader resolves only facts that never change: an account's name and ledger, a ledger's scale, a stored transfer.
//! Every rule that depends on changing state is left to the state machine.

mod accounts;
mod authorise;
mod booked;
mod books;
mod commit;
mod dated_keys;
mod draft;
mod earlier_edge_keys;
mod edges;
mod events;
mod fields;
mod hashes;
mod import_checks;
mod imports;
mod inherit;
mod input;
mod labels;
mod lifecycle;
mod lists;
mod originals;
mod payments;
mod refunded_quantities;
mod relay;
mod results;
mod risk;
mod shares;
mod streams;
mod totals;
mod transaction_stream;
mod transactions;
mod usage;
mod views;
mod wallets;

pub(super) use hashes::Secret;

use std::sync::Arc;
use std::time::Instant;

use farthing_proto::access::{Verb, id_source};
use farthing_proto::error::Refused;
use farthing_proto::v1;
use farthing_proto::v1::billing_server::Billing;
use tonic::{Request, Response, Status, Streaming};

pub(super) use self::books::{Pacing, keep_summing};
pub(super) use self::commit::set_up;
pub(super) use self::earlier_edge_keys::with_earlier_ids;
pub(super) use self::lifecycle::freezes::convert as convert_freezes;
pub(super) use self::refunded_quantities::RefundedQuantities;
use self::views::Views;
pub(super) use self::wallets::keep_sweeping;
use super::access::Access;
use super::context::{Context, deadline, storage_failed};
use super::numbered::{Replies, replies};
use crate::access::Rights;
use crate::storage;

/// The service.
#[derive(Clone)]
pub(super) struct Service(pub(super) Context);

enum Failure {
    Refused(Box<Refused>),
    Storage(storage::Error),
}

impl From<Refused> for Failure {
    fn from(refused: Refused) -> Self {
        Self::Refused(Box::new(refused))
    }
}

impl From<storage::Error> for Failure {
    fn from(error: storage::Error) -> Self {
        Self::Storage(error)
    }
}

impl Failure {
    /// The pruned change that a read needed.
    fn archived_sequence(&self) -> Option<u64> {
        match self {
            Self::Storage(error) => error.archived_sequence(),
            Self::Refused(_) => None,
        }
    }

    /// Reads a failure to find archived rows as one about the original of a capture, void or refund.
    fn of_original(self, context: &Context) -> Self {
        match self.archived_sequence() {
            Some(sequence) => {
                super::archives::of_original(context.storage(), Some(sequence)).into()
            }
            None => self,
        }
    }

    fn refused(self, context: &Context) -> Refused {
        match self {
            Self::Refused(refused) => *refused,
            Self::Storage(error) => storage_failed(context.storage(), &error),
        }
    }
}

/// One call and its caller.
struct Call {
    context: Context,
    access: Access,
    principal: String,
    /// What the ids of its keys derive from.
    key_space: String,
    rights: Arc<Rights>,
    until: Instant,
}

impl Call {
    async fn new(context: &Context, access: Access, until: Instant) -> Result<Self, Refused> {
        let (rights, principal) = (access.assigned_rights().await?, access.principal());
        Ok(Self {
            context: context.clone(),
            key_space: rights
                .key_space
                .as_deref()
                .map_or_else(|| principal.clone(), id_source),
            principal,
            access,
            rights,
            until,
        })
    }

    fn result<T>(&self, result: Result<T, Failure>) -> Result<T, Refused> {
        self.rights.check_complete()?;
        result.map_err(|it| it.refused(&self.context))
    }

    fn reply<T>(&self, result: Result<T, Failure>) -> Result<Response<T>, Status> {
        Ok(self.context.reply(self.result(result)?))
    }

    async fn read<T>(
        &self,
        consistency: Option<v1::Consistency>,
        read: impl FnOnce(&mut Views<'_>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let reader = self.context.reader(consistency.into(), self.until).await?;
        tokio::task::block_in_place(|| read(&mut Views::new(self, &reader, Verb::Read)))
    }
}

impl Service {
    async fn call<T>(&self, request: Request<T>) -> Result<(Call, T), Refused> {
        let (access, until) = (Access::of(&request)?, deadline(request.metadata()));
        Ok((
            Call::new(&self.0, access, until).await?,
            request.into_inner(),
        ))
    }
}

#[tonic::async_trait]
impl Billing for Service {
    async fn open_accounts(
        &self,
        request: Request<v1::OpenAccountsRequest>,
    ) -> Result<Response<v1::AccountResults>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(accounts::open(&call, &request.accounts).await)
    }

    async fn update_accounts(
        &self,
        request: Request<v1::UpdateAccountsRequest>,
    ) -> Result<Response<v1::AccountResults>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(accounts::update(&call, &request.updates).await)
    }

    async fn create_transactions(
        &self,
        request: Request<v1::CreateTransactionsRequest>,
    ) -> Result<Response<v1::TransactionResults>, Status> {
        if let Some(reply) = super::forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(transactions::create(&call, &request).await)
    }

    type CreateTransactionsStreamStream = Replies<v1::TransactionsReply>;

    async fn create_transactions_stream(
        &self,
        request: Request<Streaming<v1::TransactionsRequest>>,
    ) -> Result<Response<Self::CreateTransactionsStreamStream>, Status> {
        let context = self.0.clone();
        Ok(self.0.reply(replies(request, move |request, exchange| {
            transaction_stream::serve(context.clone(), request, exchange)
        })?))
    }

    async fn get_transactions(
        &self,
        request: Request<v1::GetRequest>,
    ) -> Result<Response<v1::TransactionResults>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                results::get(&call, views, request)
            })
            .await,
        )
    }

    async fn get_accounts(
        &self,
        request: Request<v1::GetRequest>,
    ) -> Result<Response<v1::AccountPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                lists::get_accounts(&call, views, request)
            })
            .await,
        )
    }

    async fn get_transfers(
        &self,
        request: Request<v1::GetRequest>,
    ) -> Result<Response<v1::TransferPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                lists::get_transfers(&call, views, request)
            })
            .await,
        )
    }

    async fn list_accounts(
        &self,
        request: Request<v1::ListAccountsRequest>,
    ) -> Result<Response<v1::AccountPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                let last = request
                    .filter
                    .as_ref()
                    .map_or(Some(0), super::queries::accounts_through);
                call.context.require_history_through(views.reader, last)?;
                lists::accounts(&call, views, request)
            })
            .await,
        )
    }

    async fn list_transfers(
        &self,
        request: Request<v1::ListTransfersRequest>,
    ) -> Result<Response<v1::TransferPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                views.require_transfers(request.filter.as_ref())?;
                lists::transfers(&call, views, request)
            })
            .await,
        )
    }

    async fn list_holds(
        &self,
        request: Request<v1::ListHoldsRequest>,
    ) -> Result<Response<v1::TransferPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                lists::holds(&call, views, request)
            })
            .await,
        )
    }

    async fn list_totals(
        &self,
        request: Request<v1::ListTotalsRequest>,
    ) -> Result<Response<v1::TotalsPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(
            call.read(request.consistency, |views| {
                totals::list(&call, views, request)
            })
            .await,
        )
    }

    async fn poll_events(
        &self,
        request: Request<v1::PollEventsRequest>,
    ) -> Result<Response<v1::EventPage>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(events::poll(&call, &request).await)
    }

    async fn identify(
        &self,
        request: Request<v1::IdentifyRequest>,
    ) -> Result<Response<v1::IdentifyReply>, Status> {
        let (call, _) = self.call(request).await?;
        call.reply(Ok(v1::IdentifyReply {
            principal: call.principal.clone(),
            key_space: call.key_space.clone(),
        }))
    }
}
