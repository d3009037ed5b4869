//! What is at a partition's end.

use std::time::{Duration, Instant};

use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::Consumer as _;
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::{BorrowedMessage, Headers as _, Message as _};
use rdkafka::topic_partition_list::Offset;
use rdkafka::{ClientConfig, TopicPartitionList};
use tokio::runtime::Handle;

use super::connect::{Cause, Reader, connect};
use super::{ANSWER, Config, misconfigured};
use crate::cloud_event::{Origin, parse_time};
use crate::error::Error;

/// How far back the end is looked for at first; each further step is as many times larger.
const STEP: i64 = 16;

/// What is at a partition's end.
pub(super) enum Tail {
    /// The newest message is of the event with this sequence.
    Event {
        sequence: u64,
        timestamp: Option<u64>,
    },
    /// There has never been a message.
    New,
    /// There were messages, and none is left.
    Dropped,
}

/// Reads the newest message. It waits, so it must not run where others wait for it.
pub(super) fn read(
    client: &ClientConfig,
    config: &Config,
    origin: &Origin,
    was_there: bool,
) -> Result<Tail, Error> {
    let consumer: Reader = client
        .clone()
        .set(
            "group.id",
            client.get("group.id").unwrap_or("farthing-sink"),
        )
        .set("enable.auto.commit", "false")
        .set("enable.partition.eof", "true")
        .set("auto.offset.reset", "earliest")
        .set("allow.auto.create.topics", "false")
        .create_with_context(Cause::default())
        .map_err(misconfigured)?;
    connect(&consumer, config, was_there)?;
    exists(client, &consumer, config, was_there)?;
    let (low, high) = consumer
        .fetch_watermarks(&config.topic, config.partition, ANSWER)
        .map_err(passing)?;
    if high <= 0 {
        return Ok(Tail::New);
    }
    // Offsets at the end may be without a message. The lower mark is not taken at its word: some brokers report it wrongly
    // after a start, so what counts is whether there is anything to read.
    let mut back = STEP;
    loop {
        let from = high.saturating_sub(back).max(0);
        if let Some(tail) = last_behind(&consumer, config, origin, from, high)? {
            return Ok(tail);
        }
        if from == 0 || from < low {
            return Ok(Tail::Dropped);
        }
        back = back.saturating_mul(STEP);
    }
}

/// That topic and partition are there; `was_there`: they have been.
fn exists(
    client: &ClientConfig,
    consumer: &Reader,
    config: &Config,
    was_there: bool,
) -> Result<(), Error> {
    use RDKafkaErrorCode as Code;
    let metadata = consumer
        .fetch_metadata(Some(&config.topic), ANSWER)
        .map_err(passing)?;
    let topic = metadata
        .topics()
        .iter()
        .find(|topic| topic.name() == config.topic);
    let code = topic.and_then(|topic| topic.error()).map(Code::from);
    let partitions = match (topic, code) {
        (Some(topic), None) => topic.partitions(),
        // A broker that has just started may not know yet what is there.
        (_, None | Some(Code::UnknownTopic | Code::UnknownTopicOrPartition))
            if !was_there || config.create.is_some() =>
        {
            return create(client, config);
        }
        (_, Some(Code::TopicAuthorizationFailed)) => {
            return Err(Error::permanent(
                format!("access to topic {} is denied", config.topic),
                "grant the sink permission to describe, read and write it",
            ));
        }
        _ => {
            let topic = &config.topic;
            let message = format!("Kafka: no broker has metadata for topic {topic}");
            return Err(Error::transient(message));
        }
    };
    if partitions
        .iter()
        .any(|found| found.id() == config.partition)
    {
        return Ok(());
    }
    Err(Error::permanent(
        format!(
            "topic {} has no partition {}",
            config.topic, config.partition
        ),
        "choose an existing partition with --partition",
    ))
}

fn create(client: &ClientConfig, config: &Config) -> Result<(), Error> {
    let Some(replicas) = config.create else {
        return Err(Error::permanent(
            format!("there is no topic {}", config.topic),
            "use an existing topic, or pass --create",
        ));
    };
    let admin: AdminClient<DefaultClientContext> = client.create().map_err(passing)?;
    // Events are for ever unless somebody decides otherwise.
    let topic = NewTopic::new(&config.topic, 1, TopicReplication::Fixed(replicas))
        .set("cleanup.policy", "delete")
        .set("retention.ms", "-1")
        .set("retention.bytes", "-1");
    let options = AdminOptions::new().operation_timeout(Some(ANSWER));
    let topics = [topic];
    // On a thread that may wait.
    let made = Handle::current().block_on(admin.create_topics(&topics, &options));
    match made.map_err(passing)?.into_iter().next() {
        Some(Err((_, code))) if code != RDKafkaErrorCode::TopicAlreadyExists => {
            Err(Error::permanent(
                format!("cannot create topic {}: {code}", config.topic),
                "create it manually, with one partition and unlimited retention",
            ))
        }
        // It is seen a moment later.
        _ => Err(Error::transient(format!("created topic {}", config.topic))),
    }
}

/// The last message from an offset on; `None` when there is no message.
fn last_behind(
    consumer: &Reader,
    config: &Config,
    origin: &Origin,
    from: i64,
    high: i64,
) -> Result<Option<Tail>, Error> {
    let mut at = TopicPartitionList::new();
    at.add_partition_offset(&config.topic, config.partition, Offset::Offset(from))
        .and_then(|()| consumer.assign(&at))
        .map_err(passing)?;
    let mut last = None;
    let mut heard = Instant::now();
    while heard.elapsed() < ANSWER {
        match consumer.poll(Duration::from_millis(100)) {
            None => {}
            // The end, as it is now: what was written since counts too.
            Some(Err(KafkaError::PartitionEOF(_))) => return Ok(last),
            // The sink commits no offsets, so it needs no permission for its group.
            Some(Err(KafkaError::MessageConsumption(
                RDKafkaErrorCode::GroupAuthorizationFailed,
            ))) => {}
            Some(Err(error)) => return Err(passing(error)),
            Some(Ok(message)) => {
                heard = Instant::now();
                last = Some(event(&message, config, origin)?);
            }
        }
    }
    Err(Error::transient(format!(
        "Kafka: timed out after {ANSWER:?} reading the end of topic {}, before offset {high}",
        config.topic
    )))
}

fn event(message: &BorrowedMessage<'_>, config: &Config, origin: &Origin) -> Result<Tail, Error> {
    let header = |name: &str| {
        let mut all = message.headers()?.iter();
        let value = all.find(|header| header.key == name)?.value?;
        std::str::from_utf8(value).ok()
    };
    let sequence = header("ce_id").and_then(|id| id.parse().ok());
    let (Some(sequence), Some(source)) = (sequence, header("ce_source")) else {
        return Err(Error::permanent(
            format!(
                "offset {} of topic {} is not an event",
                message.offset(),
                config.topic
            ),
            "another producer wrote to it: give the sink a dedicated partition",
        ));
    };
    origin.check(source, &format!("topic {}", config.topic))?;
    Ok(Tail::Event {
        sequence,
        timestamp: header("ce_time").and_then(parse_time),
    })
}

fn passing(error: KafkaError) -> Error {
    Error::transient(format!("Kafka: {error}"))
}
