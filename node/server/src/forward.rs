//! A follower passes writes to the leader, which serves them as the client's own calls: its permissions, rate limit and deadline
//! apply there. See `docs/internals/decisions.md`.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use farthing_proto::error::{Reason, Refused};
use farthing_tls::Principal;
use futures::FutureExt as _;
use http::uri::PathAndQuery;
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;
use prost::Message;
use tonic::body::Body;
use tonic::service::Routes;
use tonic::{Code, Request, Response, Status};
use tower::{Layer as _, ServiceExt as _};

use super::access::{Access, Gate};
use super::context::{Context, deadline};
use super::history::{Check, Guard};
use crate::consensus::Member;
use crate::consensus::forwarding::{PATH, Sender};
use crate::listener::Caller;

/// Metadata: the client's method, and the name in its certificate.
const METHOD: &str = "farthing-method";
const PRINCIPAL: &str = "farthing-principal";
/// gRPC's flag and length before a message.
const PREFIX_BYTES: usize = 5;
/// How long a replaced leader may take to respond. One that handed over still does.
const REPLACED_GRACE: Duration = Duration::from_millis(500);

/// Request extension of a forwarded call: its client, who is unknown without TLS.
#[derive(Clone)]
pub(super) struct Forwarded(pub(super) Option<Principal>);

/// The leader's response to a unary call; `None` if this node is to serve it.
pub(super) async fn unary<R: Message + Default>(
    context: &Context,
    request: &Request<impl Message>,
) -> Result<Option<Response<R>>, Refused> {
    let access = Access::of(request)?;
    let reply = message(
        context,
        &access,
        &Check::of(request)?,
        access.call(),
        request.get_ref(),
        deadline(request.metadata()),
    )
    .await?;
    Ok(reply.map(|reply| context.reply(reply)))
}

/// The same for one message, sent as a call of the unary `method`.
pub(super) async fn message<R: Message + Default>(
    context: &Context,
    access: &Access,
    history: &Check,
    method: &'static str,
    message: &impl Message,
    until: Instant,
) -> Result<Option<R>, Refused> {
    let Some((id, member)) = destination(context, access, until) else {
        history.before_write().await?;
        return Ok(None);
    };
    let length = message.encoded_len();
    let permit = context.forwarding_permit(&access.principal(), length)?;
    let body = [
        &[0][..],
        &(length as u32).to_be_bytes(),
        &message.encode_to_vec(),
    ]
    .concat();
    let call = Call {
        context: context.clone(),
        access: access.clone(),
        history: history.clone(),
        method,
        id,
        member,
        until,
    };
    // A task of its own: if clients could cancel calls on the shared connection, the leader would close it as a reset flood.
    let task = tokio::spawn(call.send(body.into()).inspect(move |_| drop(permit)));
    let reply = task.await.map_err(|error| unknown(&error.to_string()))??;
    R::decode(reply)
        .map(Some)
        .map_err(|error| unknown(&error.to_string()))
}

/// The leader, if the call is to be forwarded.
fn destination(context: &Context, access: &Access, until: Instant) -> Option<(u64, Member)> {
    if !access.may_forward() || context.consensus().is_leader() || until <= Instant::now() {
        return None;
    }
    let status = context.consensus().status();
    let id = status.leader.filter(|id| *id != status.node_id)?;
    Some((id, status.member(id)?))
}

fn unknown(cause: &str) -> Refused {
    let message = format!(
        "the request was forwarded to the leader and its outcome is unknown ({cause}); retry with the same ids"
    );
    Refused::new(Reason::OutcomeUnknown, message)
}

struct Call {
    context: Context,
    access: Access,
    history: Check,
    method: &'static str,
    /// The leader.
    id: u64,
    member: Member,
    until: Instant,
}

impl Call {
    async fn send(self, message: Bytes) -> Result<Bytes, Refused> {
        // Either the connection takes the message or this function takes it back, so "not sent" is certain.
        let slot = Arc::new(Mutex::new(Some(message)));
        let take = move || slot.lock().unwrap_or_else(PoisonError::into_inner).take();
        let frames =
            std::iter::from_fn(take.clone()).map(|bytes| Ok::<_, Status>(Frame::data(bytes)));
        let body = Body::new(StreamBody::new(futures::stream::iter(frames)));
        let reply = tokio::select! {
            reply = self.exchange(body) => reply,
            () = tokio::time::sleep_until(self.until.into()) => Err(Status::deadline_exceeded("timed out")),
            () = self.leader_replaced() => Err(Status::aborted("another leader was elected")),
        };
        reply.map_err(|status| match Refused::from_status(&status) {
            Some(refused) => refused,
            None if take().is_some() => {
                let message = format!(
                    "cannot forward to the leader, node {}: {}",
                    self.id,
                    status.message()
                );
                Refused::new(Reason::NotLeader, message)
                    .with_leader(self.member.client_address.clone())
            }
            None => unknown(status.message()),
        })
    }

    async fn exchange(&self, body: Body) -> Result<Bytes, Status> {
        let route = self.context.consensus().forwarding(self.id, &self.member);
        let (channel, metadata) =
            route.ok_or_else(|| Status::unavailable("invalid peer address"))?;
        let left_us = self
            .until
            .saturating_duration_since(Instant::now())
            .as_micros();
        let mut request = http::Request::post(PATH)
            .version(http::Version::HTTP_2)
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .header("grpc-timeout", format!("{left_us}u"))
            .header(METHOD, format!("/{}", self.method))
            .header(PRINCIPAL, self.access.principal());
        // The leader checks the key itself, because this node may not have applied its revocation.
        if let Some(key) = self.access.api_key() {
            request = request.header(farthing_proto::api_key::METADATA, key);
        }
        if let Some(position) = self.history.unconfirmed() {
            request = request.header(farthing_proto::history::METADATA, position.to_string());
        }
        // A valid one has 55 bytes. A long one must not push the headers over the connection's limit.
        if let Some(parent) = self.access.parent().filter(|parent| parent.len() <= 128) {
            request = request.header("traceparent", parent);
        }
        let mut request = request
            .body(body)
            .map_err(|error| Status::internal(error.to_string()))?;
        request.headers_mut().extend(metadata.into_headers());
        let response = channel
            .oneshot(request)
            .await
            .map_err(|error| Status::unavailable(error.to_string()))?;
        let (head, body) = response.into_parts();
        self.history.note_forwarded(&head.headers);
        let body = body.collect().await?;
        let status = Status::from_header_map(body.trailers().unwrap_or(&head.headers));
        let bytes = body.to_bytes();
        match status {
            Some(status) if status.code() != Code::Ok => Err(status),
            Some(_) if bytes.len() >= PREFIX_BYTES => Ok(bytes.slice(PREFIX_BYTES..)),
            _ => Err(Status::unavailable("incomplete response")),
        }
    }

    async fn leader_replaced(&self) {
        loop {
            tokio::time::sleep(REPLACED_GRACE / 2).await;
            if self
                .context
                .consensus()
                .status()
                .leader
                .is_some_and(|id| id != self.id)
            {
                return tokio::time::sleep(REPLACED_GRACE).await;
            }
        }
    }
}

/// Serves forwarded calls with `routes` on the current runtime, off the Raft thread that receives them.
pub(super) fn accept(context: &Context, routes: Routes) {
    let (runtime, own) = (tokio::runtime::Handle::current(), context.clone());
    let services = Guard::new(context.clone()).layer(Gate(context.clone()).layer(routes.prepare()));
    context
        .consensus()
        .serve_forwarded(Some(Box::new(move |request| {
            let (services, request) = (services.clone(), as_client_call(&own, request));
            let task = runtime.spawn(async move {
                let Some(request) = request else {
                    return Refused::new(
                        Reason::NoLeader,
                        "the leader does not accept this node's forwarded call",
                    )
                    .into_status()
                    .into_http();
                };
                let Ok(response) = services.oneshot(request).await;
                response
            });
            task.map(|done| {
                done.unwrap_or_else(|_| Status::unavailable("the leader is stopping").into_http())
            })
            .boxed()
        })));
}

/// `None` unless a member sent it and, under TLS, named the client.
fn as_client_call(
    context: &Context,
    mut request: http::Request<Body>,
) -> Option<http::Request<Body>> {
    context
        .consensus()
        .status()
        .member(request.extensions().get::<Sender>()?.0)?;
    let header = |name| request.headers().get(name)?.to_str().ok();
    let path: PathAndQuery = header(METHOD)?.parse().ok()?;
    let principal = match request.extensions().get::<Caller>()?.identity() {
        Some(_) => Some(header(PRINCIPAL)?.parse().ok()?),
        // Without TLS, only an API key names the client.
        None => header(PRINCIPAL).and_then(|it| it.parse().ok()),
    };
    *request.uri_mut() = path.into();
    request.extensions_mut().insert(Forwarded(principal));
    Some(request)
}
