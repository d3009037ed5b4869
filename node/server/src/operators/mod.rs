//! The operators' listener: plain HTTP on an address of its own, for scrapers and for whoever starts nodes.
//!
//! `/metrics` has the figures, in the text form of OpenMetrics; `/live` says that the process answers, `/ready` whether this node
//! could answer a client now. Nothing here shows or moves money. On loopback addresses it speaks plaintext, on others TLS with everybody who has a
//! client's certificate.

mod figures;
mod page;

use std::convert::Infallible;
use std::time::{Duration, Instant};

use bytes::Bytes;
use farthing_proto::convert::consistency::Consistency;
use farthing_support::metrics;
use http::{Method, Request, Response, StatusCode, header};
use http_body_util::Full;
use hyper::body::Incoming as Body;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio_stream::StreamExt as _;

use super::context::Context;
use crate::consensus::clocks::keeper::Problem;
use crate::listener::{Connection, Listener};

/// Connections at a time: a few scrapers and their retries.
pub const CONNECTIONS_MAX: usize = 32;
/// Longest wait for a majority; who probes waits a second.
const READY_WITHIN: Duration = Duration::from_millis(700);
/// Longest wait for a request's first lines.
const HEAD_WITHIN: Duration = Duration::from_secs(10);

/// Serves until the node stops.
///
/// # Errors
/// When the runtime cannot wait for the socket.
pub async fn serve(listener: Listener, context: Context) -> anyhow::Result<()> {
    let address = listener.local_addr()?;
    let mut incoming = listener.accept()?;
    tracing::info!(%address, "serving /metrics, /live and /ready");
    loop {
        tokio::select! {
            () = context.stopping() => return Ok(()),
            Some(connection) = incoming.next() => {
                tokio::spawn(answer(connection?, context.clone()));
            }
        }
    }
}

async fn answer(connection: Connection, context: Context) {
    let respond = service_fn(|request| {
        let context = context.clone();
        async move { Ok::<_, Infallible>(respond(&request, &context).await) }
    });
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_WITHIN)
        .serve_connection(TokioIo::new(connection), respond);
    tokio::select! {
        () = context.stopping() => {}
        // What goes wrong with a connection concerns whoever opened it, who is told or has gone.
        _ = served => {}
    }
}

async fn respond(request: &Request<Body>, context: &Context) -> Response<Full<Bytes>> {
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return text(StatusCode::METHOD_NOT_ALLOWED, "only GET is supported\n");
    }
    match request.uri().path() {
        "/metrics" => {
            let context = context.clone();
            // It reads files.
            let page = tokio::task::spawn_blocking(move || page::of(&context)).await;
            match page {
                Ok(Ok(page)) => typed(StatusCode::OK, metrics::CONTENT_TYPE, page),
                Ok(Err(error)) => {
                    let why = format!("cannot read metrics: {error}\n");
                    text(StatusCode::INTERNAL_SERVER_ERROR, why)
                }
                Err(_) => text(StatusCode::INTERNAL_SERVER_ERROR, "the node is stopping\n"),
            }
        }
        "/live" | "/healthz" => text(StatusCode::OK, "yes\n"),
        "/ready" | "/readyz" if context.consensus().vitals().is_stalled() => {
            text(StatusCode::SERVICE_UNAVAILABLE, "no: the disk is stalled\n")
        }
        "/ready" | "/readyz" if context.stale_alarm().is_some() => text(
            StatusCode::SERVICE_UNAVAILABLE,
            "no: cut off from a quorum, or catching up\n",
        ),
        // A rollout counts ready nodes as votes.
        "/ready" | "/readyz"
            if request.uri().query() == Some("voter") && !context.consensus().is_voter() =>
        {
            text(StatusCode::SERVICE_UNAVAILABLE, "no: it does not vote\n")
        }
        // What a client would do: a leader without a majority does not know by itself that it serves nobody.
        "/ready" | "/readyz" => match context
            .reader(Consistency::Linearizable, Instant::now() + READY_WITHIN)
            .await
        {
            Ok(_) => match context.consensus().clock_problem() {
                Some((Problem::Disagreement, why)) => {
                    text(StatusCode::SERVICE_UNAVAILABLE, format!("no: {why}\n"))
                }
                _ => text(StatusCode::OK, "yes\n"),
            },
            Err(refused) => {
                let why = refused.into_status();
                let why = format!("no: {}\n", why.message());
                text(StatusCode::SERVICE_UNAVAILABLE, why)
            }
        },
        path => text(
            StatusCode::NOT_FOUND,
            format!("{path} not found; use /metrics, /live or /ready\n"),
        ),
    }
}

fn text(status: StatusCode, text: impl Into<Bytes>) -> Response<Full<Bytes>> {
    typed(status, "text/plain; charset=utf-8", text)
}

fn typed(
    status: StatusCode,
    content_type: &'static str,
    body: impl Into<Bytes>,
) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(body.into()));
    *response.status_mut() = status;
    let content_type = header::HeaderValue::from_static(content_type);
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, content_type);
    response
}
