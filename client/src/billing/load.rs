//! How the batcher merges billing writes and splits their results.

use std::marker::PhantomData;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Response, Status};
use tonic_prost::ProstCodec;

use super::check_limit;
use super::item::{Item, Results};
use crate::Error;
use crate::batch::batcher::MERGED_BYTES_MAX;
use crate::batch::{Load, Size, deadline_ms};
use crate::transport::failure::Failure;
use crate::transport::node::Node;

/// An item's tag and length prefix, at most.
const FRAMING_BYTES: usize = 5;
/// More than any valid item. A larger call is sent alone, so an oversized item cannot fail other calls.
const JOINED_BYTES_MAX: usize = 64 << 10;

/// The wire form of every write request, with its items already encoded.
#[derive(prost::Message)]
pub(super) struct Batch {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    pub(super) items: Vec<Bytes>,
    /// Only transactions have this field.
    #[prost(bool, tag = "2")]
    include_transfers: bool,
}

/// Calls a method with a request that is not of its generated type.
pub(super) async fn call<Q: prost::Message + 'static, R: prost::Message + Default + 'static>(
    path: &'static str,
    channel: Channel,
    request: Request<Q>,
) -> Result<Response<R>, Status> {
    let mut client = Grpc::new(channel).max_decoding_message_size(super::RESPONSE_BYTES_MAX);
    client
        .ready()
        .await
        .map_err(|error| Status::unknown(format!("Service was not ready: {error}")))?;
    client
        .unary(
            request,
            PathAndQuery::from_static(path),
            ProstCodec::default(),
        )
        .await
}

/// One caller's items, which fit in a request. They are encoded once for all attempts.
pub(super) struct Write<I> {
    pub(super) batch: Batch,
    size: Size,
    only_ends: bool,
    kind: PhantomData<I>,
}

impl<I: Item> Write<I> {
    pub(super) fn new(items: Vec<I>, include_transfers: bool) -> Result<Self, Error> {
        let lengths: Vec<usize> = items.iter().map(I::encoded_len).collect();
        let total: usize = lengths.iter().sum();
        let size = Size {
            items: items.iter().map(I::weight).sum(),
            bytes: total + items.len() * FRAMING_BYTES,
        };
        check_limit(I::WEIGHT_UNIT, size.items, I::WEIGHT_MAX)?;
        check_limit("bytes", size.bytes, MERGED_BYTES_MAX)?;
        // The items share one allocation.
        let mut encoded = Vec::with_capacity(total);
        for item in &items {
            item.encode_raw(&mut encoded);
        }
        let mut encoded = Bytes::from(encoded);
        Ok(Self {
            batch: Batch {
                items: lengths.iter().map(|it| encoded.split_to(*it)).collect(),
                include_transfers: include_transfers && I::FIELD == "transactions",
            },
            size,
            only_ends: items.iter().all(I::only_ends),
            kind: PhantomData,
        })
    }
}

impl<I: Item> Load for Write<I> {
    type Part = Self;
    type Answer = Results<I::Result>;
    type Request = Request<Batch>;
    type Reply = Results<I::Result>;

    const ITEMS_MAX: usize = I::WEIGHT_MAX;

    fn send(node: &Node, request: Self::Request) -> BoxFuture<'_, Result<Self::Reply, Failure>> {
        Box::pin(node.unary(request, |channel, request| async {
            let reply = match request.get_ref().items.as_slice() {
                [item] if I::WEIGHT_MAX == 1 => {
                    let item = I::decode(item.clone())
                        .map_err(|error| Status::internal(error.to_string()))?;
                    call(I::PATH, channel, request.map(|_| item)).await?
                }
                _ => call(I::PATH, channel, request).await?,
            };
            Ok(reply.map(I::results))
        }))
    }

    fn size(part: &Self) -> Size {
        part.size
    }

    fn joins(previous: &Self, next: &Self) -> bool {
        previous.batch.include_transfers == next.batch.include_transfers
            && previous.size.bytes.max(next.size.bytes) <= JOINED_BYTES_MAX
    }

    fn request(parts: &[&Self], remaining: Duration) -> Self::Request {
        let mut request = Request::new(Batch {
            items: parts
                .iter()
                .flat_map(|part| &part.batch.items)
                .cloned()
                .collect(),
            include_transfers: parts.iter().any(|part| part.batch.include_transfers),
        });
        request.set_timeout(Duration::from_millis(deadline_ms(remaining).into()));
        request
    }

    fn answers(parts: &[&Self], reply: Self::Reply) -> Result<Vec<Self::Answer>, String> {
        let Results { results, log_index } = reply;
        let counts = parts.iter().map(|part| part.batch.items.len());
        let expected: usize = counts.clone().sum();
        if results.len() != expected {
            return Err(format!("{} results for {expected} items", results.len()));
        }
        let mut results = results.into_iter();
        Ok(counts
            .map(|count| Results {
                results: results.by_ref().take(count).collect(),
                log_index,
            })
            .collect())
    }

    fn ids(_: &Self) -> Option<Vec<u128>> {
        Some(Vec::new())
    }

    fn is_repeatable(_: &Self) -> bool {
        true
    }

    fn only_ends(part: &Self) -> bool {
        part.only_ends
    }
}
