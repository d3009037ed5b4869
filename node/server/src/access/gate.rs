//! The door of the clients' listener: finds out who calls and whether the call is one that this one may make.

use std::convert::Infallible;
use std::task::{Context as TaskContext, Poll};
use std::time::Instant;

use farthing_proto::access::Verb;
use farthing_proto::error::{Reason, Refused};
use futures::future::BoxFuture;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use tonic::Code;
use tonic::body::Body;
use tower::{Layer, Service};

use super::Rights;
use super::rules::{self, Needs};
use super::{Access, Context};
use crate::admission::Permit;

use crate::telemetry::traces::{self, Answered};
use crate::telemetry::{slow, times};

/// Its streams queue large responses in a library, where they cannot be weighed, so their number is limited.
const REFLECTION: &str = "/grpc.reflection.";

/// Stands before all services.
#[derive(Clone)]
pub(crate) struct Gate(pub(crate) Context);

impl<S> Layer<S> for Gate {
    type Service = Gated<S>;

    fn layer(&self, inner: S) -> Gated<S> {
        Gated {
            inner,
            context: self.0.clone(),
        }
    }
}

/// Services behind the gate.
#[derive(Clone)]
pub(crate) struct Gated<S> {
    inner: S,
    context: Context,
}

/// Why a caller with these rights may not make a call that needs something.
pub(super) fn denied(needs: Needs, rights: &Rights) -> Option<String> {
    let lacks = |verb: Verb, how: &str| Some(format!("it needs `{verb}`{how}"));
    match needs {
        Needs::Nothing | Needs::WhatItHolds => None,
        Needs::Payments if rights.may_refund() => None,
        Needs::Payments => lacks(Verb::Transfer, ", or `refund` for a refund"),
        Needs::One(verb) if rights.may(verb) => None,
        Needs::One(verb) => lacks(verb, ""),
        Needs::Anywhere(verb) if rights.may_anywhere(verb) => None,
        Needs::Anywhere(verb) => lacks(verb, " without limits"),
    }
}

/// How a call ended, by the name that gRPC gives it; of a stream, whether it began.
fn outcome(answer: &Response<Body>) -> &'static str {
    // When there is something to say, the end is told behind it: then nothing was refused.
    let Some(status) = answer.headers().get("grpc-status") else {
        return "OK";
    };
    code_name(Code::from_bytes(status.as_bytes()))
}

fn code_name(code: Code) -> &'static str {
    match code {
        Code::Ok => "OK",
        Code::Cancelled => "CANCELLED",
        Code::Unknown => "UNKNOWN",
        Code::InvalidArgument => "INVALID_ARGUMENT",
        Code::DeadlineExceeded => "DEADLINE_EXCEEDED",
        Code::NotFound => "NOT_FOUND",
        Code::AlreadyExists => "ALREADY_EXISTS",
        Code::PermissionDenied => "PERMISSION_DENIED",
        Code::ResourceExhausted => "RESOURCE_EXHAUSTED",
        Code::FailedPrecondition => "FAILED_PRECONDITION",
        Code::Aborted => "ABORTED",
        Code::OutOfRange => "OUT_OF_RANGE",
        Code::Unimplemented => "UNIMPLEMENTED",
        Code::Internal => "INTERNAL",
        Code::Unavailable => "UNAVAILABLE",
        Code::DataLoss => "DATA_LOSS",
        Code::Unauthenticated => "UNAUTHENTICATED",
    }
}

/// Counts how a call ended.
fn done(call: &'static str, answer: Response<Body>) -> Response<Body> {
    times::answered(call, outcome(&answer));
    answer
}

/// Lets a call in, with the place that it takes if it is a question.
async fn let_in(access: &mut Access, path: &str) -> Result<Option<Permit>, Refused> {
    if let Some(principal) = access.key_owner().await? {
        access.who = super::Who::Known(principal.into());
    }
    match rules::of(path) {
        None => Err(Refused::new(
            Reason::Unsupported,
            format!("unknown method {path}"),
        )),
        Some(_) if path.starts_with(REFLECTION) => access
            .context
            .reflection_place(&access.principal())
            .map(Some),
        // Whoever leads must be found also while the state cannot be read.
        Some(Needs::Nothing | Needs::WhatItHolds) => Ok(None),
        Some(needs) => {
            access.require(|rights| denied(needs, rights)).await?;
            if matches!(
                needs,
                Needs::One(Verb::Operate) | Needs::Anywhere(Verb::Operate | Verb::Backup)
            ) {
                access.note_allowed("");
            }
            // A question counts as one item; lookups pay for each id besides.
            if needs == Needs::One(Verb::Read) {
                access.pay(1)?;
            }
            let services = ["/farthing.v1.Queries/", "/farthing.v1.Books/"];
            if services.iter().any(|it| path.starts_with(it)) || path.contains("/List") {
                return access.context.question(&access.principal()).map(Some);
            }
            Ok(None)
        }
    }
}

impl Access {
    /// The access of a relayed caller, who passes the gate as if it had called `path` itself.
    pub(crate) async fn relayed(&self, api_key: &str, path: &str) -> Result<Self, Refused> {
        let mut access = Self {
            call: rules::name(path),
            api_key: Some(api_key.into()),
            is_key_checked: true,
            ..self.clone()
        };
        let_in(&mut access, path).await?;
        Ok(access)
    }

    /// Serves one message of a stream as a call of `path`, with that call's checks and metrics.
    pub(crate) async fn into_call<T, F: Future<Output = Result<T, Refused>>>(
        mut self,
        path: &str,
        traceparent: &str,
        serve: impl FnOnce(Self) -> F,
    ) -> Result<T, Refused> {
        let call = rules::name(path);
        (self.call, self.is_key_checked) = (call, true);
        // It becomes a header if the call is forwarded.
        let is_header =
            !traceparent.is_empty() && traceparent.bytes().all(|byte| byte.is_ascii_graphic());
        self.parent = is_header.then(|| traceparent.into());
        let result = match let_in(&mut self, path).await {
            Ok(_place) => serve(self).await,
            Err(refused) => Err(refused),
        };
        let code = result
            .as_ref()
            .map_or_else(|refused| refused.code, |_| Code::Ok);
        times::answered(call, code_name(code));
        result
    }

    /// Tells of a question that came at a moment and is answered now: to traces, and to the slow log if it took long.
    pub(crate) fn answered(&self, begun: Instant) {
        let (who, call, took) = (self.principal(), self.call, begun.elapsed());
        traces::note(&Answered {
            call,
            who: &who,
            parent: self.parent.as_deref(),
            took,
            parts: &[],
            numbers: &[],
        });
        if slow::is(took) {
            let took_ms = took.as_millis();
            tracing::warn!(target: "slow", who, call, took_ms, "slow query");
        }
    }

    /// For calls that go on for long: whether the caller may still make it.
    ///
    /// # Errors
    /// As [`Access::require`].
    pub(crate) async fn still(&self) -> Result<(), Refused> {
        if let Some(needs) = rules::of(&format!("/{}", self.call)) {
            self.require(|rights| denied(needs, rights)).await?;
        }
        Ok(())
    }
}

impl<S> Service<Request<Body>> for Gated<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>
        + Clone
        + Send
        + 'static,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, context: &mut TaskContext<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let call = rules::name(request.uri().path());
        let mut access = Access::new(self.context.clone(), &request, call);
        // The one that is ready is used, and a clone waits for the next call.
        let next = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, next);
        Box::pin(async move {
            let answer = match let_in(&mut access, request.uri().path()).await {
                Ok(place) if request.uri().path().starts_with(REFLECTION) => {
                    let answer = inner.call(request).await?;
                    answer.map(|body| {
                        Body::new(body.map_frame(move |frame| {
                            let _held_until_the_stream_ends = &place;
                            frame
                        }))
                    })
                }
                Ok(_place) => {
                    request.extensions_mut().insert(access.clone());
                    let begun = Instant::now();
                    let answer = inner.call(request).await?;
                    // Writes are told of by whoever carries them out, with where the time went.
                    if rules::asks(call) {
                        access.answered(begun);
                    }
                    answer
                }
                Err(refused) => refused.into_status().into_http(),
            };
            Ok(done(call, answer))
        })
    }
}
