//! Events as a page or as server-sent events. A stream polls only as fast as its client reads.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use axum::response::sse::{self, KeepAlive, Sse};
use axum::response::{IntoResponse as _, Response};
use farthing_client::billing::Billing;
use futures::{StreamExt as _, stream};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::OwnedSemaphorePermit;

use crate::api::Operation;
use crate::input::{Input, Json, Received};
use crate::output::Output;
use crate::problem::Problem;
use crate::scalars::Sequence;
use crate::sessions::Session;

const EVENT_STREAM: &str = "text/event-stream";
const WAIT_MS: u32 = 5_000;
/// Keeps a stream that has caught up from polling once per commit of a busy cluster.
const PAUSE: Duration = Duration::from_millis(50);

type Message = serde_json::Result<sse::Event>;

/// A query for events.
pub(super) trait Feed: Send + Sync + 'static {
    type Page: Serialize + JsonSchema + Send + 'static;

    fn poll(
        &self,
        billing: &Billing,
        after: u64,
        wait_ms: u32,
    ) -> impl Future<Output = Result<Self::Page, Problem>> + Send;

    fn batch(page: Self::Page) -> Batch;
}

/// A page as part of a stream.
pub(super) struct Batch {
    pub(super) messages: Vec<Message>,
    pub(super) last_sequence: u64,
    pub(super) newest_sequence: u64,
}

pub(crate) struct StreamHeaders {
    wants_stream: bool,
    last_event_id: Option<Sequence>,
}

impl Input for StreamHeaders {
    fn read(received: &mut Received) -> Result<Self, Problem> {
        let last = received
            .header("last-event-id")?
            .map(|it| Sequence::try_from(it.to_owned()));
        Ok(Self {
            wants_stream: received
                .header("accept")?
                .is_some_and(|it| it.contains(EVENT_STREAM)),
            last_event_id: last
                .transpose()
                .map_err(|error| Problem::malformed(format!("Last-Event-ID: {error}")))?,
        })
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.parameter::<Sequence>("header", "Last-Event-ID", false);
    }
}

/// A page of type `P`, or a stream.
pub(crate) struct Events<P>(Response, PhantomData<P>);

impl<P: JsonSchema + Send + 'static> Output for Events<P> {
    fn respond(self) -> Response {
        self.0
    }

    fn describe(operation: &mut Operation<'_>) {
        operation.response::<P>(StatusCode::OK, "application/json");
        operation.response::<String>(StatusCode::OK, EVENT_STREAM);
    }
}

pub(super) async fn respond<F: Feed>(
    session: Arc<Session>,
    headers: StreamHeaders,
    after: Option<Sequence>,
    feed: F,
) -> Result<Events<F::Page>, Problem> {
    let after = headers
        .last_event_id
        .or(after)
        .and_then(|it| it.0.parse().ok())
        .unwrap_or(0);
    // Polling before the headers are sent gives a refusal its HTTP status.
    let page = feed.poll(&session.billing, after, 0).await?;
    if !headers.wants_stream {
        return Ok(Events(Json(page).respond(), PhantomData));
    }
    let stopped = session.stop.clone().cancelled_owned();
    let mut follower = Follower {
        _permits: session.admit_stream()?,
        session,
        feed,
        after,
        caught_up: false,
    };
    let first = follower.advance(page);
    let messages = stream::iter([first])
        .chain(stream::unfold(Some(follower), poll))
        .flat_map(stream::iter)
        .take_until(stopped);
    let stream = Sse::new(messages).keep_alive(KeepAlive::new());
    Ok(Events(
        ([("x-accel-buffering", "no")], stream).into_response(),
        PhantomData,
    ))
}

struct Follower<F> {
    session: Arc<Session>,
    feed: F,
    after: u64,
    caught_up: bool,
    _permits: [OwnedSemaphorePermit; 2],
}

impl<F: Feed> Follower<F> {
    fn advance(&mut self, page: F::Page) -> Vec<Message> {
        let mut batch = F::batch(page);
        if batch.last_sequence > self.after {
            self.after = batch.last_sequence;
            if batch.messages.is_empty() {
                // An id without data lets the client resume behind events that were filtered out.
                batch
                    .messages
                    .push(Ok(sse::Event::default().id(self.after.to_string())));
            }
        }
        self.caught_up = batch.last_sequence >= batch.newest_sequence;
        batch.messages
    }
}

async fn poll<F: Feed>(
    follower: Option<Follower<F>>,
) -> Option<(Vec<Message>, Option<Follower<F>>)> {
    let mut follower = follower?;
    if follower.caught_up {
        tokio::time::sleep(PAUSE).await;
    }
    let polled = follower
        .feed
        .poll(&follower.session.billing, follower.after, WAIT_MS)
        .await;
    Some(match polled {
        Ok(page) => (follower.advance(page), Some(follower)),
        Err(problem) => (
            vec![with_data(sse::Event::default().event("error"), &problem)],
            None,
        ),
    })
}

pub(super) fn message(sequence: u64, data: &impl Serialize) -> Message {
    with_data(sse::Event::default().id(sequence.to_string()), data)
}

fn with_data(message: sse::Event, data: &impl Serialize) -> Message {
    Ok(message.data(serde_json::to_string(data)?))
}
