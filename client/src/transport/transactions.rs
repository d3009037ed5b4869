//! `Billing.CreateTransactionsStream`, and the unary calls that it stands for.

use std::time::Duration;

use bytes::Bytes;
use farthing_proto::v1::{Refusal, RelayedCaller, TransactionsReply};
use tokio_stream::wrappers::ReceiverStream;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Response, Status, Streaming};
use tonic_prost::ProstCodec;

use super::failure::Failure;
use super::lane::Exchange;
use super::node::Node;
use super::untyped;

pub(crate) const PATH: &str = "/farthing.v1.Billing/CreateTransactionsStream";

/// [`farthing_proto::v1::TransactionsRequest`] with its transactions already encoded.
#[derive(prost::Message)]
pub(crate) struct Encoded {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    pub(crate) transactions: Vec<Bytes>,
    #[prost(bool, tag = "2")]
    pub(crate) include_transfers: bool,
    #[prost(message, repeated, tag = "3")]
    pub(crate) callers: Vec<RelayedCaller>,
    #[prost(uint64, tag = "4")]
    pub(crate) request_number: u64,
    #[prost(uint32, tag = "5")]
    pub(crate) deadline_ms: u32,
    #[prost(bytes = "vec", tag = "6")]
    pub(crate) traceparent: Vec<u8>,
}

/// The same for [`farthing_proto::v1::RelayTransactionsRequest`].
#[derive(prost::Message)]
struct Relayed {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    transactions: Vec<Bytes>,
    #[prost(message, repeated, tag = "2")]
    callers: Vec<RelayedCaller>,
}

impl Encoded {
    /// Sends it once, in the trace of the current task.
    pub(crate) async fn send(mut self, node: &Node) -> Result<TransactionsReply, Failure> {
        self.traceparent =
            crate::trace::current().map_or_else(Vec::new, |parent| parent.as_bytes().to_vec());
        node.exchange::<Transactions>(self).await
    }
}

pub(crate) enum Transactions {}

impl Exchange for Transactions {
    type Request = Encoded;
    type Reply = TransactionsReply;

    fn set_number(request: &mut Encoded, number: u64) {
        request.request_number = number;
    }

    fn number(reply: &TransactionsReply) -> u64 {
        reply.request_number
    }

    fn history_position(reply: &TransactionsReply) -> &str {
        &reply.history_position
    }

    fn take_refusal(reply: &mut TransactionsReply) -> Option<Refusal> {
        reply.refusal.take()
    }

    async fn open(
        channel: Channel,
        outgoing: Request<ReceiverStream<Encoded>>,
    ) -> Result<Response<Streaming<TransactionsReply>>, Status> {
        let path = PathAndQuery::from_static(PATH);
        let mut client = untyped::ready(channel).await?;
        client
            .streaming(outgoing, path, ProstCodec::default())
            .await
    }
}

/// The stream's messages begin with the fields of the unary ones.
pub(super) async fn unary(
    channel: Channel,
    mut request: Request<Encoded>,
) -> Result<Response<TransactionsReply>, Status> {
    request.set_timeout(Duration::from_millis(request.get_ref().deadline_ms.into()));
    if request.get_ref().callers.is_empty() {
        return untyped::call("/farthing.v1.Billing/CreateTransactions", channel, request).await;
    }
    let request = request.map(|encoded| Relayed {
        transactions: encoded.transactions,
        callers: encoded.callers,
    });
    untyped::call("/farthing.v1.Relay/RelayTransactions", channel, request).await
}
