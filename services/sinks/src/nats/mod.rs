//! NATS JetStream: each event once, by compare-and-set.
//!
//! Every message is published on condition that the stream's last message is the one before it. So the stream itself decides:
//! a message that was lost on its way makes all that follow it fail, one that arrived although its answer was lost is found at
//! the stream's end, and of two sinks only one can go on. Many are under way at once all the same.
//!
//! The stream holds nothing but events, without a gap; that is checked whenever its end is read.

mod checkpoint;
mod connect;
mod stream;
mod tail;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use async_nats::HeaderMap;
use async_nats::jetstream::context::{
    ContextBuilder, PublishAckFuture, PublishError, PublishErrorKind,
};
use async_nats::jetstream::{self, Context, ErrorCode};
use farthing_client::{Client, ids};
use futures::future::join_all;

use self::checkpoint::Checkpoint;
pub use self::connect::Security;
use crate::cause::Cause;
use crate::cloud_event::{CloudEvent, DATA_CONTENT_TYPE, Origin, dotted};
use crate::delivery::Delivery;
use crate::error::Error;
use crate::sink::Sink;

/// Messages without an answer yet, at most.
const WINDOW: usize = 1_000;
/// How long the server may take to answer.
const ANSWER: Duration = Duration::from_secs(5);
/// For how long a sink that has not published yet may lose against another one: one that has just died may still have messages
/// under way, one that lives always has. By time and not by count, since it waits longer after each loss.
const TAKEOVER_MAX: Duration = Duration::from_secs(10);
/// How often the sink looks at the stream and saves its checkpoint.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The process that published a message.
const WRITER: &str = "farthing-sink";

/// Where to.
#[derive(Debug, Clone)]
pub struct Config {
    /// Addresses of servers, such as `nats://127.0.0.1:4222`.
    pub servers: Vec<String>,
    /// The stream, which is this sink's alone.
    pub stream: String,
    /// What subjects begin with: the subject of an event is this, a dot and its kind, such as `farthing.transfer.created`.
    pub subject: String,
    /// How many servers keep the stream, when it is to be made if it is not there; 1 to 5.
    pub create: Option<usize>,
}

/// The sink. See the module.
#[derive(Debug)]
pub struct JetStream {
    security: Security,
    config: Config,
    origin: Origin,
    /// Names this process in its messages.
    writer: String,
    context: Option<Context>,
    /// The stream's own number of its last message.
    position: u64,
    /// This process has published: from then on the stream's last message is its own, or somebody has taken over.
    is_owner: bool,
    /// When another one was faster for the first time.
    lost_at: Option<Instant>,
    checkpoint: Checkpoint,
    checked_at: Instant,
    resumed_timestamp: Option<u64>,
}

impl JetStream {
    /// A sink into a stream. Nothing is sent yet.
    #[must_use]
    pub fn new(config: Config, origin: Origin) -> JetStream {
        JetStream {
            config,
            origin,
            writer: format!("{:032x}", ids::new()),
            context: None,
            security: Security::default(),
            position: 0,
            is_owner: false,
            lost_at: None,
            checkpoint: Checkpoint::default(),
            checked_at: Instant::now(),
            resumed_timestamp: None,
        }
    }

    /// Connects with these files.
    #[must_use]
    pub fn with_security(self, security: Security) -> JetStream {
        JetStream { security, ..self }
    }

    /// Keeps a checkpoint in the ledger if the stream has a `max_age`. Without one, a sink that starts after all messages
    /// have expired delivers from the first event.
    #[must_use]
    pub fn with_checkpoints(mut self, client: &Client) -> JetStream {
        self.checkpoint.client = Some(client.clone());
        self
    }

    /// Finds losses and changed settings that no publish would reveal.
    async fn check_if_due(&mut self) -> Result<(), Error> {
        if self.checked_at.elapsed() < CHECK_EVERY {
            return Ok(());
        }
        let stream = stream::open(&self.context().await?, &self.config).await?;
        let info = stream.cached_info();
        if info.state.last_sequence < self.position {
            return Err(Cause::Changed.error(format!(
                "stream {} ends at message {}, expected {}",
                self.config.stream, info.state.last_sequence, self.position
            )));
        }
        self.checkpoint.attach(info, &self.origin);
        self.checked_at = Instant::now();
        self.checkpoint.save_if_due().await
    }

    async fn context(&mut self) -> Result<Context, Error> {
        if let Some(context) = &self.context {
            return Ok(context.clone());
        }
        let client = connect::connect(&self.config.servers, &self.security).await?;
        let context = ContextBuilder::new()
            .timeout(ANSWER)
            .ack_timeout(ANSWER)
            .build(client);
        self.context = Some(context.clone());
        Ok(context)
    }

    fn headers(&self, delivery: &Delivery, after: u64) -> HeaderMap {
        let event = CloudEvent::new(&self.origin, delivery);
        let mut headers = HeaderMap::new();
        for (name, value) in event.attributes() {
            headers.insert(format!("ce-{name}"), value);
        }
        headers.insert("content-type", DATA_CONTENT_TYPE);
        headers.insert(WRITER, self.writer.as_str());
        // No Nats-Msg-Id: a replicated stream remembers the ids of messages that it refused, and refuses them again.
        let after = after.to_string();
        headers.insert(async_nats::header::NATS_EXPECTED_LAST_SEQUENCE, after);
        headers
    }

    async fn publish(&mut self, batch: &[Delivery]) -> Result<(), Error> {
        let context = self.context().await?;
        let mut waiting = VecDeque::with_capacity(WINDOW.min(batch.len()));
        let mut outcome = Ok(());
        for (delivery, after) in batch.iter().zip(self.position..) {
            if waiting.len() >= WINDOW {
                outcome = self.answered(waiting.pop_front()).await;
                if outcome.is_err() {
                    break;
                }
            }
            let headers = self.headers(delivery, after);
            let subject = format!("{}.{}", self.config.subject, dotted(delivery));
            let data = delivery.data.clone();
            match context.publish_with_headers(subject, headers, data).await {
                Ok(answer) => waiting.push_back((delivery, answer)),
                Err(error) => {
                    outcome = Err(failed(delivery, &error));
                    break;
                }
            }
        }
        while outcome.is_ok() && !waiting.is_empty() {
            outcome = self.answered(waiting.pop_front()).await;
        }
        // Whatever is still under way is answered before the stream's end is read.
        join_all(waiting.into_iter().map(|(_, answer)| answer.into_future())).await;
        outcome
    }

    /// Waits for the answer to the oldest message, which must have its place right behind the last.
    async fn answered(
        &mut self,
        answer: Option<(&Delivery, PublishAckFuture)>,
    ) -> Result<(), Error> {
        let Some((delivery, answer)) = answer else {
            return Ok(());
        };
        let ack = answer.await.map_err(|error| failed(delivery, &error))?;
        if ack.duplicate || ack.sequence != self.position + 1 {
            return Err(Error::transient(format!(
                "stream message {} is out of order: expected it to follow {}",
                ack.sequence, self.position
            )));
        }
        self.position = ack.sequence;
        self.checkpoint
            .advance(ack.sequence, delivery.sequence, !delivery.is_cursor);
        self.is_owner = true;
        Ok(())
    }
}

impl Sink for JetStream {
    fn kind(&self) -> &'static str {
        "nats"
    }

    async fn resume(&mut self) -> Result<u64, Error> {
        let context = self.context().await?;
        let stream = stream::open(&context, &self.config).await?;
        self.checkpoint.attach(stream.cached_info(), &self.origin);
        let Some(tail) = tail::read(&stream, &self.origin).await? else {
            self.position = stream.cached_info().state.last_sequence;
            self.resumed_timestamp = None;
            return self.checkpoint.expired(self.position).await;
        };
        let (before, is_own) = (self.position, tail.writer == self.writer);
        self.position = tail.position;
        if self.is_owner && !is_own && tail.position >= before {
            return Err(Error::Fenced {
                message: format!(
                    "another sink has published event {} into stream {}",
                    tail.sequence, self.config.stream
                ),
            });
        }
        // A stream that lost its end, with the messages of this process, is nobody's.
        self.is_owner = is_own;
        if !is_own && before != 0 && tail.position > before {
            let lost_at = self.lost_at.get_or_insert_with(Instant::now);
            if lost_at.elapsed() > TAKEOVER_MAX {
                let stream = &self.config.stream;
                let message = format!("another sink keeps publishing to stream {stream}");
                return Err(Error::Fenced { message });
            }
        }
        self.resumed_timestamp = tail.timestamp;
        self.checkpoint
            .advance(tail.position, tail.sequence, !is_own);
        Ok(tail.sequence)
    }

    fn resumed_timestamp(&self) -> Option<u64> {
        self.resumed_timestamp
    }

    async fn deliver(&mut self, batch: &[Delivery]) -> Result<(), Error> {
        self.publish(batch).await?;
        self.check_if_due().await
    }

    async fn idle(&mut self) -> Result<(), Error> {
        self.check_if_due().await
    }

    async fn finish(&mut self) -> Result<(), Error> {
        self.checkpoint.save().await
    }
}

fn failed(delivery: &Delivery, error: &PublishError) -> Error {
    let reply = std::error::Error::source(error)
        .and_then(|source| source.downcast_ref::<jetstream::Error>());
    let detail = format!("NATS: event {}: {error}", delivery.sequence);
    let too_large = |limit| {
        Cause::TooLarge.error(format!(
            "{detail}; it has {} bytes plus headers: raise {limit}",
            delivery.data.len()
        ))
    };
    match (error.kind(), reply.map(jetstream::Error::error_code)) {
        (PublishErrorKind::MaxPayloadExceeded, _) => too_large("the server's max_payload"),
        (_, Some(ErrorCode::STREAM_MESSAGE_EXCEEDS_MAXIMUM)) => {
            too_large("the stream's max_msg_size")
        }
        (PublishErrorKind::WrongLastSequence, _) => Cause::Changed.error(detail),
        (_, Some(_)) => Cause::Rejected.error(detail),
        _ => Error::transient(detail),
    }
}
