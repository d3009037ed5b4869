//! Serves a stream of numbered requests. Each has its own deadline and reply, and an error leaves the stream open.

use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Instant;

use farthing_proto::error::{Reason, Refused};
use farthing_proto::{codec, v1};
use futures::StreamExt;
use futures::stream::BoxStream;
use prost::Message;
use tokio::sync::mpsc;
use tonic::{Request, Status, Streaming};

use super::access::Access;
use super::context::message_deadline;
use super::history::Check;
use crate::listener::{Caller, Held, Share};

/// Requests of one stream that are in flight or whose replies are unread. The others wait in the connection's window.
const IN_FLIGHT_MAX: usize = 64;
/// What a request or reply takes beside its message.
const OVERHEAD_BYTES: usize = 2 << 10;

pub(super) type Replies<R> = BoxStream<'static, Result<R, Status>>;

/// A request on a stream.
pub(super) trait Numbered: Message + 'static {
    type Reply: Message + 'static;
    /// The reason that replaces a reply for which the connection has no memory.
    const UNSENT: Reason;

    fn number(&self) -> u64;
    fn deadline_ms(&self) -> u32;
    fn reply(number: u64, result: Result<Self::Reply, Refused>, position: String) -> Self::Reply;
}

macro_rules! numbered {
    ($($request:ident => $reply:ident or $unsent:ident),+) => {$(
        impl Numbered for v1::$request {
            type Reply = v1::$reply;
            const UNSENT: Reason = Reason::$unsent;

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
numbered!(
    SubmitRequest => SubmitReply or OutcomeUnknown,
    LookupRequest => LookupReply or Overloaded,
    TransactionsRequest => TransactionsReply or OutcomeUnknown
);

/// What serving one request needs beside its message.
pub(super) struct Exchange {
    pub(super) access: Access,
    pub(super) history: Check,
    pub(super) until: Instant,
}

/// Replies to each request with what `serve` returns, in completion order.
///
/// A task serves the requests, because the response is polled only while the client reads. A request that was polled with it would
/// keep its locks, permits and read view for as long as the client liked.
pub(super) fn replies<Q: Numbered, F>(
    request: Request<Streaming<Q>>,
    serve: impl Fn(Q, Exchange) -> F + Clone + Send + 'static,
) -> Result<Replies<Q::Reply>, Refused>
where
    F: Future<Output = Result<Q::Reply, Refused>> + Send,
{
    let (access, history) = (Access::of(&request)?, Check::of(&request)?);
    let held = request.extensions().get::<Caller>().map(Caller::held);
    let held = held.cloned();
    let (queue, mut replies) = mpsc::channel(IN_FLIGHT_MAX);
    let slots = queue.clone();
    let incoming = (Incoming::new(request.into_inner(), held), slots);
    // A request is read only once its reply has a slot, so that no finished request waits for the client.
    let requests = futures::stream::unfold(incoming, |(mut incoming, slots)| async move {
        let slot = slots.clone().reserve_owned().await.ok()?;
        Some(((slot, incoming.next().await?), (incoming, slots)))
    });
    let serving = requests.for_each_concurrent(None, move |(slot, received)| {
        let (access, history, serve) = (access.clone(), history.clone(), serve.clone());
        async move {
            let (request, admitted) = match received {
                Ok(received) => received,
                Err(status) => return drop(slot.send((Err(status), None))),
            };
            let number = request.number();
            let exchange = Exchange {
                access,
                history: history.clone(),
                until: message_deadline(request.deadline_ms()),
            };
            let (result, mut share) = match admitted {
                Ok(share) => (serve(request, exchange).await, share),
                Err(refused) => (Err(refused), None),
            };
            let position = || history.position().unwrap_or_default();
            let mut reply = Q::reply(number, result, position());
            if let Some(share) = &mut share
                && share.set(OVERHEAD_BYTES + reply.encoded_len()).is_err()
            {
                let why = "too many bytes of unread responses on this connection; read them, and send the request again unchanged";
                reply = Q::reply(number, Err(Refused::new(Q::UNSENT, why)), position());
            }
            slot.send((Ok(reply), share));
        }
    });
    tokio::spawn(async move {
        tokio::select! {
            biased;
            () = serving => {}
            () = queue.closed() => {}
        }
    });
    let replies = futures::stream::poll_fn(move |context| replies.poll_recv(context));
    Ok(replies.map(|(reply, _share)| reply).boxed())
}

/// The requests of a stream. Each counts against the connection from before it is decoded until its reply is taken.
struct Incoming<Q> {
    messages: Streaming<Q>,
    reserve: codec::Reserve,
    /// Where `reserve` leaves the share of the request that is being decoded.
    reserved: Arc<Mutex<Option<Share>>>,
}

/// A request, and its share of the connection's memory or why it has none.
type Received<Q> = (Q, Result<Option<Share>, Refused>);

impl<Q: Numbered> Incoming<Q> {
    fn new(messages: Streaming<Q>, held: Option<Held>) -> Self {
        let reserved = Arc::new(Mutex::new(None));
        let slot = Arc::clone(&reserved);
        let reserve = move |bytes: usize| {
            let Some(held) = &held else { return Ok(()) };
            let mut share = held.share();
            share.set(OVERHEAD_BYTES + bytes).map_err(|_| {
                super::overloaded("too many bytes of requests in flight on this connection".into())
            })?;
            *slot.lock().unwrap_or_else(PoisonError::into_inner) = Some(share);
            Ok(())
        };
        Self {
            messages,
            reserve: Arc::new(reserve),
            reserved,
        }
    }

    async fn next(&mut self) -> Option<Result<Received<Q>, Status>> {
        let mut refusal = None;
        let message = std::future::poll_fn(|context| {
            let mut polled = Poll::Pending;
            refusal = codec::reserving_on_stream(&self.reserve, &mut || {
                polled = self.messages.poll_next_unpin(context);
            });
            polled
        });
        let message = message.await?;
        let mut reserved = self.reserved.lock().unwrap_or_else(PoisonError::into_inner);
        let share = reserved.take();
        Some(message.and_then(|request| match refusal {
            None => Ok((request, Ok(share))),
            Some(status) => Ok((request, Err(Refused::from_status(&status).ok_or(status)?))),
        }))
    }
}
