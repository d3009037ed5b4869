//! Sends events to their partitions, and checks the offset of each.

use std::fmt;
use std::time::{Duration, Instant};

use farthing_sinks::cloud_event::DATA_CONTENT_TYPE;
use farthing_sinks::{Cause, CloudEvent, Delivery, Error};
use rdkafka::ClientConfig;
use rdkafka::admin::AdminClient;
use rdkafka::client::DefaultClientContext;
use rdkafka::error::{KafkaError, RDKafkaErrorCode as Code};
use rdkafka::message::{Header, OwnedHeaders};
use rdkafka::producer::{DeliveryFuture, FutureProducer, FutureRecord};
use tokio::time::timeout;

use super::checkpoint::End;
use super::watch::{Watch, expect_offset};
use super::{Destination, Limits, misconfigured};

/// A message that is not acknowledged for so long makes the sink look at the partition again.
const ACKNOWLEDGED: Duration = Duration::from_secs(30);
/// How often a topic with keys is checked for compaction.
const DESCRIBE_EVERY: Duration = Duration::from_secs(2);
/// Messages without an answer yet, at most.
pub(super) const WINDOW: usize = 10_000;
/// The offset that the sink expected the message to get.
pub(super) const OFFSET_HEADER: &str = "farthing_offset";
pub(super) const LAYOUT_HEADER: &str = "farthing_layout";
/// The preceding event of the partition, with which consumers can detect a gap.
const PREVIOUS_HEADER: &str = "farthing_previous";

pub(super) struct Producer {
    producer: FutureProducer,
    admin: AdminClient<DefaultClientContext>,
    watch: Watch,
    to: Destination,
    limits: Limits,
    described_at: Instant,
}

struct Message<'a> {
    delivery: &'a Delivery,
    key: Option<&'a str>,
    partition: i32,
    /// The partition's end before this message.
    after: End,
}

impl fmt::Debug for Producer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Producer({})", self.to.config.topic)
    }
}

impl Producer {
    pub(super) async fn new(
        mut client: ClientConfig,
        to: &Destination,
        guessed_batch_bytes: i64,
    ) -> Result<Producer, Error> {
        // Messages for a deleted topic fail at once, instead of waiting for its successor.
        client.set("topic.metadata.propagation.max.ms", "0");
        let watch = Watch::new(&client)?;
        let admin = client.create().map_err(misconfigured)?;
        let limits = Limits::read(&admin, to, guessed_batch_bytes).await?;
        if client.get("batch.size").is_none() {
            client.set("batch.size", limits.batch_bytes.to_string());
        }
        if client
            .get("linger.ms")
            .or(client.get("queue.buffering.max.ms"))
            .is_none()
        {
            // The runner has already gathered a batch.
            client.set("linger.ms", "1");
        }
        let producer = client
            .set("acks", "all")
            .set("enable.idempotence", "true")
            // A message that is given up must not be followed by those behind it.
            .set("enable.gapless.guarantee", "true")
            // So none is given up: it is sent again until the producer is dropped.
            .set("message.timeout.ms", "0")
            .set("queue.buffering.max.messages", (2 * WINDOW).to_string())
            .create()
            .map_err(misconfigured)?;
        Ok(Producer {
            producer,
            admin,
            watch,
            to: to.clone(),
            limits,
            described_at: Instant::now(),
        })
    }

    /// Fails if the topic is no longer as the sink left it.
    pub(super) async fn check(&mut self, ends: &[End]) -> Result<(), Error> {
        self.watch.check(&self.to, ends).await?;
        if self.to.layout.name().is_some() && self.described_at.elapsed() >= DESCRIBE_EVERY {
            self.limits = Limits::read(&self.admin, &self.to, self.limits.batch_bytes).await?;
            self.described_at = Instant::now();
        }
        Ok(())
    }

    /// Sends the events that the partitions lack. Returns their new ends once all in-sync replicas have them.
    pub(super) async fn produce(
        &mut self,
        batch: &[Delivery],
        before: &[End],
    ) -> Result<Vec<End>, Error> {
        let (mut ends, partitions) = (before.to_vec(), self.to.layout.partitions());
        let (mut firsts, mut others) = (Vec::new(), Vec::new());
        for delivery in batch {
            let route = self.to.layout.route(delivery)?;
            let after = ends[route.index];
            if delivery.sequence > after.last {
                let round = if after == before[route.index] {
                    &mut firsts
                } else {
                    &mut others
                };
                round.push(Message {
                    delivery,
                    key: route.key,
                    partition: partitions[route.index],
                    after,
                });
                ends[route.index] = End {
                    last: delivery.sequence,
                    offset: after.offset + 1,
                };
            }
        }
        self.check(before).await?;
        // A broker enforces order only for a producer that it knows. So each partition's first message goes alone:
        // otherwise the broker could reject it and accept the next.
        for round in std::iter::once(&firsts[..]).chain(others.chunks(WINDOW)) {
            let sent: Result<Vec<_>, _> = round.iter().map(|message| self.send(message)).collect();
            self.confirm(round, sent?).await?;
        }
        Ok(ends)
    }

    fn send(&self, message: &Message<'_>) -> Result<DeliveryFuture, Error> {
        let mut headers = OwnedHeaders::new_with_capacity(11);
        for (name, value) in CloudEvent::new(&self.to.origin, message.delivery).attributes() {
            headers = headers.insert(Header {
                key: &format!("ce_{name}"),
                value: Some(value),
            });
        }
        for (key, value) in [
            ("content-type", Some(DATA_CONTENT_TYPE)),
            (PREVIOUS_HEADER, Some(&message.after.last.to_string())),
            (OFFSET_HEADER, Some(&message.after.offset.to_string())),
            (LAYOUT_HEADER, self.to.layout.name().as_deref()),
        ] {
            if value.is_some() {
                headers = headers.insert(Header { key, value });
            }
        }
        let mut record = FutureRecord::to(&self.to.config.topic)
            .partition(message.partition)
            .payload(&message.delivery.data[..])
            .timestamp(self.limits.timestamp_ms(message.delivery.timestamp))
            .headers(headers);
        record.key = message.key;
        self.producer
            .send_result(record)
            .map_err(|(error, _)| failed(message.delivery, &error))
    }

    async fn confirm(&self, round: &[Message<'_>], sent: Vec<DeliveryFuture>) -> Result<(), Error> {
        let mut outcome = Ok(());
        for (message, report) in round.iter().zip(sent) {
            let Ok(Ok(report)) = timeout(ACKNOWLEDGED, report).await else {
                return Err(Error::transient(format!(
                    "Kafka: no acknowledgement within {ACKNOWLEDGED:?}"
                )));
            };
            match report {
                Ok(stored) => expect_offset(
                    &self.to.config.topic,
                    message.partition,
                    stored.offset,
                    message.after.offset,
                )?,
                // One failure purges the other partitions' messages. A later report has the reason.
                Err((error, _))
                    if matches!(
                        error.rdkafka_error_code(),
                        Some(Code::PurgeQueue | Code::PurgeInflight)
                    ) =>
                {
                    outcome = outcome.and(Err(failed(message.delivery, &error)));
                }
                Err((error, _)) => return Err(failed(message.delivery, &error)),
            }
        }
        outcome
    }
}

fn failed(delivery: &Delivery, error: &KafkaError) -> Error {
    let detail = format!("Kafka: event {}: {error}", delivery.sequence);
    match error.rdkafka_error_code() {
        Some(Code::MessageSizeTooLarge | Code::MessageBatchTooLarge) => {
            Cause::TooLarge.error(format!(
                "{detail}; it has {} bytes plus headers: raise the topic's max.message.bytes",
                delivery.data.len()
            ))
        }
        Some(
            Code::TopicAuthorizationFailed | Code::ClusterAuthorizationFailed | Code::InvalidRecord,
        ) => Error::permanent(
            detail,
            "the topic rejects these messages: check its settings and ACLs",
        ),
        _ => Error::transient(detail),
    }
}
