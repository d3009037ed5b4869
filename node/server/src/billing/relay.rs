//! `farthing.v1.Relay`. Each caller takes the ordinary path of a write, and admission joins them in one log entry again.

use farthing_proto::error::Refused;
use farthing_proto::v1;
use farthing_proto::v1::relay_server::Relay;
use futures::future::join_all;
use tonic::{Request, Response, Status};

use super::commit::REFUSED;
use super::input::{self, invalid};
use super::{Call, Failure, Service, transactions};
use crate::admission::Priority;
use crate::forward;
use crate::transfers::check_count;

pub(super) const PATH: &str = "/farthing.v1.Relay/RelayTransactions";

#[tonic::async_trait]
impl Relay for Service {
    async fn relay_transactions(
        &self,
        request: Request<v1::RelayTransactionsRequest>,
    ) -> Result<Response<v1::TransactionResults>, Status> {
        if let Some(reply) = forward::unary(&self.0, &request).await? {
            return Ok(reply);
        }
        let (call, request) = self.call(request).await?;
        call.reply(relay(&call, request).await)
    }

    async fn get_key_space(
        &self,
        request: Request<v1::GetKeySpaceRequest>,
    ) -> Result<Response<v1::KeySpace>, Status> {
        let (call, request) = self.call(request).await?;
        call.reply(super::edges::key_space(&call, &request.principal).await)
    }
}

pub(super) async fn relay(
    relay: &Call,
    request: v1::RelayTransactionsRequest,
) -> Result<v1::TransactionResults, Failure> {
    let v1::RelayTransactionsRequest {
        transactions,
        callers,
    } = request;
    input::count("callers", callers.len())?;
    check_count(
        "transactions and legs",
        transactions
            .iter()
            .map(|transaction| 1 + transaction.transfers_max())
            .sum(),
    )?;
    if callers
        .iter()
        .map(|caller| u64::from(caller.count))
        .sum::<u64>()
        != transactions.len() as u64
    {
        return Err(invalid(
            "callers",
            "the counts must add up to the number of transactions",
        ));
    }
    // What concerns every caller, such as another leader, fails the whole call.
    drop(
        relay
            .context
            .admit(&relay.access, Priority::Protective, 0)?,
    );

    let mut reply = v1::TransactionResults {
        results: Vec::with_capacity(transactions.len()),
        log_index: 0,
    };
    let mut rest = transactions.into_iter();
    let calls: Vec<_> = callers
        .iter()
        .map(|caller| {
            Box::pin(create(
                relay,
                &caller.api_key,
                rest.by_ref().take(caller.count as usize).collect(),
            ))
        })
        .collect();
    for (caller, outcome) in callers.iter().zip(join_all(calls).await) {
        match outcome {
            Ok(own) => {
                reply.log_index = reply.log_index.max(own.log_index);
                reply.results.extend(own.results);
            }
            Err(refused) => {
                let result = v1::TransactionResult {
                    status: REFUSED.to_owned(),
                    refusal: Some(refused.into()),
                    ..Default::default()
                };
                reply
                    .results
                    .extend(std::iter::repeat_n(result, caller.count as usize));
            }
        }
    }
    Ok(reply)
}

async fn create(
    relay: &Call,
    api_key: &str,
    transactions: Vec<v1::Transaction>,
) -> Result<v1::TransactionResults, Refused> {
    let call = Call::new(
        &relay.context,
        relay.access.relayed(api_key, transactions::PATH).await?,
        relay.until,
    )
    .await?;
    let request = v1::CreateTransactionsRequest {
        transactions,
        include_transfers: false,
    };
    call.result(transactions::create(&call, &request).await)
}
