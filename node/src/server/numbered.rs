//! Serves a stream of numbered requests. Each has its own deadline and reply, and an error leaves the stream open.

use std::time::Instant;

use farthing_proto::error::{Reason, Refused};
use farthing_proto::v1;
use futures::StreamExt;
use futures::stream::BoxStream;
use tonic::{Request, Status, Streaming};

use super::access::Access;
use super::context::message_deadline;
use super::history::Check;
use crate::listener::{Caller, Share};

/// Requests of one stream in flight. The others wait in the connection's window.
const IN_FLIGHT_MAX: usize = 64;
/// Counting a smaller request would cost more than it holds.
const WEIGHED_BYTES_MIN: usize = 1 << 10;

pub(super) type Replies<R> = BoxStream<'static, Result<R, Status>>;

/// A request on a stream.
pub(super) trait Numbered: prost::Message + 'static {
    type Reply: Default + Send + 'static;

    fn number(&self) -> u64;
    fn deadline_ms(&self) -> u32;
    fn reply(number: u64, result: Result<Self::Reply, Refused>, position: String) -> Self::Reply;
}

macro_rules! numbered {
    ($($request:ident => $reply:ident),+) => {$(
        impl Numbered for v1::$request {
            type Reply = v1::$reply;

            fn number(&self) -> u64 {
                self.request_number
            }

            fn deadline_ms(&self) -> u32 {
                self.deadline_ms
            }

            fn reply(number: u64, result: Result<v1::$reply, Refused>, position: String) -> v1::$reply {
                let mut reply = v1::$reply::default();
                match result {
                    Ok(served) => reply = v1::$reply { history_position: position, ..served },
                    Err(refused) => reply.refusal = Some(refused.into()),
                }
                reply.request_number = number;
                reply
            }
        }
    )+};
}
numbered!(SubmitRequest => SubmitReply, LookupRequest => LookupReply, TransactionsRequest => TransactionsReply);

/// What serving one request needs beside its message.
pub(super) struct Exchange {
    pub(super) access: Access,
    pub(super) history: Check,
    pub(super) until: Instant,
}

/// Replies to each request with what `serve` returns, in completion order.
pub(super) fn replies<Q: Numbered, F>(
    request: Request<Streaming<Q>>,
    serve: impl Fn(Q, Exchange) -> F + Clone + Send + 'static,
) -> Result<Replies<Q::Reply>, Refused>
where
    F: Future<Output = Result<Q::Reply, Refused>> + Send,
{
    let (access, history) = (Access::of(&request)?, Check::of(&request)?);
    let caller = request.extensions().get::<Caller>().cloned();
    let replies = request.into_inner().map(move |message| {
        let share = message.as_ref().map_or(Ok(None), |request| {
            weigh(caller.as_ref(), request.encoded_len())
        });
        let (access, history, serve) = (access.clone(), history.clone(), serve.clone());
        async move {
            let request = message?;
            let number = request.number();
            let exchange = Exchange {
                access,
                history: history.clone(),
                until: message_deadline(request.deadline_ms()),
            };
            let result = match share {
                Ok(_held) => serve(request, exchange).await,
                Err(refused) => Err(refused),
            };
            Ok(Q::reply(
                number,
                result,
                history.position().unwrap_or_default(),
            ))
        }
    });
    Ok(replies.buffer_unordered(IN_FLIGHT_MAX).boxed())
}

/// Counts a request against its connection until its reply. The listener counts a call only until its first response.
fn weigh(caller: Option<&Caller>, bytes: usize) -> Result<Option<Share>, Refused> {
    let Some(caller) = caller.filter(|_| bytes >= WEIGHED_BYTES_MIN) else {
        return Ok(None);
    };
    let mut share = caller.held().share();
    if share.set(bytes).is_err() {
        let refused = Refused::new(
            Reason::Overloaded,
            "too many bytes of requests in flight on this connection",
        );
        return Err(refused.with_retry_after(super::HELD_RETRY_AFTER));
    }
    Ok(Some(share))
}
