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
use async_nats::jetstream::stream::Info;
use async_nats::jetstream::{self, Context, ErrorCode};
use farthing_client::{Client, ids};
use farthing_sinks::cloud_event::{DATA_CONTENT_TYPE, dotted};
use farthing_sinks::place::{Place, default_name};
use farthing_sinks::record::fingerprint;
use farthing_sinks::{Cause, CloudEvent, Delivery, Error, Origin, Sink};
use futures::future::join_all;

use self::checkpoint::Checkpoint;
pub use self::connect::Security;
use self::tail::Tail;

/// Messages without an answer yet, at most.
const WINDOW: usize = 1_000;
/// How long the server may take to answer.
const ANSWER: Duration = Duration::from_secs(5);
/// For how long a sink that has not published yet may lose against another one: one that has just died may still have messages
/// under way, one that lives always has. By time and not by count, since it waits longer after each loss.
const TAKEOVER_MAX: Duration = Duration::from_secs(10);
/// How often the sink looks at the stream.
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
    /// The stream's last message.
    end: Checkpoint,
    /// This process has published: from then on the stream's last message is its own, or somebody has taken over.
    is_owner: bool,
    /// When another one was faster for the first time.
    lost_at: Option<Instant>,
    name: Option<String>,
    place: Place,
    checked_at: Instant,
    newest_found: Option<(u64, u64)>,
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
            end: Checkpoint::default(),
            is_owner: false,
            lost_at: None,
            name: None,
            place: Place::new(None, 0),
            checked_at: Instant::now(),
            newest_found: None,
        }
    }

    /// Connects with these files.
    #[must_use]
    pub fn with_security(self, security: Security) -> JetStream {
        JetStream { security, ..self }
    }

    /// Keeps a cursor in the ledger, so that no event is archived before this sink has it, and the sink resumes after all
    /// messages have expired. The default name is derived from the client, the stream and the filters.
    #[must_use]
    pub fn with_cursor(self, client: &Client, name: Option<String>) -> JetStream {
        JetStream {
            place: Place::new(Some(client), self.destination()),
            name,
            ..self
        }
    }

    /// The servers are not a part of it, because their addresses change.
    fn destination(&self) -> u64 {
        fingerprint(&["nats", &self.config.stream, self.origin.selection()])
    }

    async fn open_place(&mut self) -> Result<(), Error> {
        if let (Some(client), None) = (self.place.client(), &self.name) {
            self.name = Some(default_name(client, "nats", self.destination()).await?);
        }
        self.place
            .open(self.name.as_deref().unwrap_or_default())
            .await
    }

    /// The last event known to have been in a stream that is now empty; 0 if none.
    async fn expired(&self, info: &Info) -> Result<u64, Error> {
        let mut saved = Checkpoint::from_words(&self.place.checkpoint);
        if let (None, Some(client)) = (saved, self.place.client()) {
            saved = Checkpoint::released(client, info, &self.origin).await?;
        }
        let end = Checkpoint::at_end(&info.state, &self.origin, 0);
        Ok(saved
            .filter(|saved| saved.precedes(&end))
            .map_or(0, |saved| saved.sequence))
    }

    /// Fails if another sink has published the stream's last message, and this one must yield.
    fn check_writer(&mut self, tail: &Tail) -> Result<(), Error> {
        let (before, is_own) = (self.end.position, tail.writer == self.writer);
        let stream = &self.config.stream;
        // With a cursor, the older sink stops at its next save. If the newer one yielded too, neither would be left.
        if self.place.client().is_none() && self.is_owner && !is_own && tail.position >= before {
            let message = format!(
                "another sink has published event {} into stream {stream}",
                tail.sequence
            );
            return Err(Error::Fenced { message });
        }
        // A stream that lost its end, with the messages of this process, is nobody's.
        self.is_owner = is_own;
        if !is_own && before != 0 && tail.position > before {
            let lost_at = self.lost_at.get_or_insert_with(Instant::now);
            if lost_at.elapsed() > TAKEOVER_MAX {
                let message = format!("another sink keeps publishing to stream {stream}");
                return Err(Error::Fenced { message });
            }
        }
        Ok(())
    }

    /// Finds losses and changed settings that no publish would reveal.
    async fn check(&mut self) -> Result<(), Error> {
        let stream = stream::open(&self.context().await?, &self.config).await?;
        let end = Checkpoint::at_end(&stream.cached_info().state, &self.origin, self.end.sequence);
        if end.position < self.end.position {
            return Err(Cause::Changed.error(format!(
                "stream {} ends at message {}, expected {}",
                self.config.stream, end.position, self.end.position
            )));
        }
        // An acknowledgement lacks the message's time.
        if end.position == self.end.position {
            self.end = end;
            self.place.checkpoint = end.words();
        }
        self.checked_at = Instant::now();
        Ok(())
    }

    async fn check_and_save_if_due(&mut self) -> Result<(), Error> {
        if self.checked_at.elapsed() >= CHECK_EVERY {
            self.check().await?;
        }
        self.place.save_if_due().await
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
        for (delivery, after) in batch.iter().zip(self.end.position..) {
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
        if ack.duplicate || ack.sequence != self.end.position + 1 {
            return Err(Error::transient(format!(
                "stream message {} is out of order: expected it to follow {}",
                ack.sequence, self.end.position
            )));
        }
        self.end = Checkpoint {
            sequence: delivery.sequence,
            position: ack.sequence,
            stored_ns: 0,
            ..self.end
        };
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
        let (info, tail) = (
            stream.cached_info(),
            tail::read(&stream, &self.origin).await?,
        );
        // Only after the stream is accepted, so that a misconfigured sink fences no other.
        self.open_place().await?;
        let last = match &tail {
            Some(tail) => {
                self.check_writer(tail)?;
                tail.sequence
            }
            None => self.expired(info).await?,
        };
        self.newest_found = tail.and_then(|tail| Some((tail.sequence, tail.timestamp?)));
        self.end = Checkpoint::at_end(&info.state, &self.origin, last);
        self.place.resume_at(last, self.end.words()).await
    }

    fn newest_found(&self) -> Option<(u64, u64)> {
        self.newest_found
    }

    fn advance(&mut self, sequence: u64) {
        self.place.advance(sequence);
    }

    async fn deliver(&mut self, batch: &[Delivery]) -> Result<(), Error> {
        let published = self.publish(batch).await;
        let count = batch.partition_point(|event| event.sequence <= self.end.sequence);
        self.place.handled(&batch[..count]);
        self.place.checkpoint = self.end.words();
        published?;
        self.check_and_save_if_due().await
    }

    async fn idle(&mut self) -> Result<(), Error> {
        self.check_and_save_if_due().await
    }

    async fn finish(&mut self) -> Result<(), Error> {
        // The check only adds the last message's time, so an outage must not prevent the save.
        let _ = tokio::time::timeout(CHECK_EVERY, self.check()).await;
        self.place.save().await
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
