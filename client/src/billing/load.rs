//! How the batcher merges billing writes and splits their results.

use std::marker::PhantomData;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use tonic::{Request, Status};

use super::check_limit;
use super::item::{Item, Results};
use super::wire::RelayedCaller;
use crate::Error;
use crate::batch::batcher::MERGED_BYTES_MAX;
use crate::batch::{Load, Size, deadline_ms};
use crate::transport::failure::Failure;
use crate::transport::node::Node;
use crate::transport::transactions::Encoded;
use crate::transport::untyped;

/// An item's tag and length prefix, at most.
const FRAMING_BYTES: usize = 5;
/// More than any valid item. A larger call is sent alone, so an oversized item cannot fail other calls.
const JOINED_BYTES_MAX: usize = 64 << 10;

/// The items of a request, already encoded.
pub(super) struct Batch {
    pub(super) items: Vec<Bytes>,
    /// Only transactions have this option.
    pub(super) include_transfers: bool,
    pub(super) deadline_ms: u32,
}

/// The wire form of a unary write.
#[derive(prost::Message)]
struct Items {
    #[prost(bytes = "bytes", repeated, tag = "1")]
    items: Vec<Bytes>,
}

impl Batch {
    pub(super) async fn call<I: Item>(self, node: &Node) -> Result<I::Reply, Failure> {
        let mut request = Request::new(Items { items: self.items });
        request.set_timeout(Duration::from_millis(self.deadline_ms.into()));
        let sent = node.unary(request, |channel, request| async {
            match request.get_ref().items.as_slice() {
                [item] if I::WEIGHT_MAX == 1 => {
                    let item = I::decode(item.clone())
                        .map_err(|error| Status::internal(error.to_string()))?;
                    untyped::call(I::PATH, channel, request.map(|_| item)).await
                }
                _ => untyped::call(I::PATH, channel, request).await,
            }
        });
        sent.await
    }

    /// The request of a stream of transactions.
    pub(super) fn into_transactions(self, callers: Vec<RelayedCaller>) -> Encoded {
        Encoded {
            transactions: self.items,
            include_transfers: self.include_transfers,
            callers,
            deadline_ms: self.deadline_ms,
            ..Encoded::default()
        }
    }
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
                deadline_ms: 0,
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
    type Request = Batch;
    type Reply = Results<I::Result>;

    const ITEMS_MAX: usize = I::WEIGHT_MAX;

    fn send(node: &Node, request: Self::Request) -> BoxFuture<'_, Result<Self::Reply, Failure>> {
        Box::pin(I::send(node, request))
    }

    fn size(part: &Self) -> Size {
        part.size
    }

    fn joins(previous: &Self, next: &Self) -> bool {
        previous.batch.include_transfers == next.batch.include_transfers
            && previous.size.bytes.max(next.size.bytes) <= JOINED_BYTES_MAX
    }

    fn request(parts: &[&Self], remaining: Duration) -> Self::Request {
        Batch {
            items: parts
                .iter()
                .flat_map(|part| &part.batch.items)
                .cloned()
                .collect(),
            include_transfers: parts.iter().any(|part| part.batch.include_transfers),
            deadline_ms: deadline_ms(remaining),
        }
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
