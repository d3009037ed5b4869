//! `Billing.CreateTransactionsStream`. Each message takes the path of the unary call that it stands for.

use farthing_proto::error::Refused;
use farthing_proto::v1;
use futures::FutureExt as _;

use super::{Call, relay, transactions};
use crate::context::Context;
use crate::numbered::Exchange;
use crate::{BRIEF_ITEMS_MAX, forward};

pub(super) async fn serve(
    context: Context,
    request: v1::TransactionsRequest,
    exchange: Exchange,
) -> Result<v1::TransactionsReply, Refused> {
    let is_brief = request.transactions.len() <= BRIEF_ITEMS_MAX;
    let call = as_unary(context, request, exchange);
    let v1::TransactionResults { results, log_index } = if is_brief {
        call.await?
    } else {
        // The stream's own task would keep its other requests waiting, and use one CPU.
        let (task, result) = Box::pin(call).remote_handle();
        tokio::spawn(task);
        result.await?
    };
    Ok(v1::TransactionsReply {
        results,
        log_index,
        ..Default::default()
    })
}

async fn as_unary(
    context: Context,
    request: v1::TransactionsRequest,
    Exchange {
        access,
        history,
        until,
    }: Exchange,
) -> Result<v1::TransactionResults, Refused> {
    let v1::TransactionsRequest {
        transactions,
        include_transfers,
        callers,
        traceparent,
        ..
    } = request;
    let path = match callers.is_empty() {
        true => transactions::PATH,
        false => relay::PATH,
    };
    let served = access.into_call(path, &traceparent, |access| async move {
        let method = access.call();
        if callers.is_empty() {
            let request = v1::CreateTransactionsRequest {
                transactions,
                include_transfers,
            };
            if let Some(reply) =
                forward::message(&context, &access, &history, method, &request, until).await?
            {
                return Ok(reply);
            }
            let call = Call::new(&context, access, until).await?;
            call.result(transactions::create(&call, &request).await)
        } else {
            let request = v1::RelayTransactionsRequest {
                transactions,
                callers,
            };
            if let Some(reply) =
                forward::message(&context, &access, &history, method, &request, until).await?
            {
                return Ok(reply);
            }
            let call = Call::new(&context, access, until).await?;
            call.result(relay::relay(&call, request).await)
        }
    });
    served.await
}
