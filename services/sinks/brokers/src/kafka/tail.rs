//! Finds the newest confirmed message of each partition: one that landed at the offset that its sink expected.

use std::time::{Duration, Instant};

use farthing_sinks::Error;
use farthing_sinks::cloud_event::parse_time;
use farthing_sinks::record::fingerprint;
use rdkafka::consumer::Consumer as _;
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::{BorrowedMessage, Headers as _, Message as _};
use rdkafka::topic_partition_list::Offset;
use rdkafka::{ClientConfig, TopicPartitionList};

use super::checkpoint::Tail;
use super::connect::{Cause, Reader, connect};
use super::produce::{LAYOUT_HEADER, OFFSET_HEADER, WINDOW};
use super::{ANSWER, Destination, misconfigured, passing, topic};

/// How far back the end is looked for at first; each further step is as many times larger.
const STEP: i64 = 16;

/// The destination's fingerprint, and the tail of each partition. This blocks.
pub(super) fn read(
    client: &ClientConfig,
    to: &Destination,
    was_there: bool,
) -> Result<(u64, Vec<Tail>), Error> {
    let consumer: Reader = client
        .clone()
        .set(
            "group.id",
            client.get("group.id").unwrap_or("farthing-sink"),
        )
        .set("enable.auto.commit", "false")
        .set("enable.partition.eof", "true")
        .set("auto.offset.reset", "earliest")
        // Each partition's end costs one empty fetch.
        .set("fetch.wait.max.ms", "10")
        .create_with_context(Cause::default())
        .map_err(misconfigured)?;
    let partitions = to.layout.partitions();
    connect(&consumer, &to.config, was_there)?;
    topic::exists(client, &consumer, &to.config, &partitions, was_there)?;
    let cluster = consumer
        .client()
        .fetch_cluster_id(ANSWER)
        .unwrap_or_default();
    let layout = to
        .layout
        .name()
        .unwrap_or_else(|| to.config.partition.to_string());
    let tails = partitions
        .into_iter()
        .map(|partition| search(&consumer, to, partition));
    Ok((
        fingerprint(&[&cluster, &to.config.topic, &layout, to.origin.as_str()]),
        tails.collect::<Result<_, _>>()?,
    ))
}

fn search(consumer: &Reader, to: &Destination, partition: i32) -> Result<Tail, Error> {
    let (low, high) = consumer
        .fetch_watermarks(&to.config.topic, partition, ANSWER)
        .map_err(passing)?;
    if high <= 0 {
        return Ok(Tail::default());
    }
    // Offsets at the end may be without a message. The lower mark is not taken at its word: some brokers report it wrongly
    // after a start, so what counts is whether there is anything to read.
    let mut back = STEP;
    loop {
        let from = high.saturating_sub(back).max(0);
        let tail = scan(consumer, to, partition, from, high)?;
        if tail.sequence.is_some() || from == 0 || from < low {
            return Ok(tail);
        }
        back = back.saturating_mul(STEP);
    }
}

/// Reads from an offset to the partition's end, which may have moved past `high`.
fn scan(
    consumer: &Reader,
    to: &Destination,
    partition: i32,
    from: i64,
    high: i64,
) -> Result<Tail, Error> {
    let mut at = TopicPartitionList::new();
    at.add_partition_offset(&to.config.topic, partition, Offset::Offset(from))
        .and_then(|()| consumer.assign(&at))
        .map_err(passing)?;
    let mut tail = Tail {
        start: high,
        end: high,
        ..Tail::default()
    };
    let (mut shift, mut equally_shifted) = (0, 0);
    let mut heard = Instant::now();
    while heard.elapsed() < ANSWER {
        let message = match consumer.poll(Duration::from_millis(100)) {
            Some(Ok(message)) => message,
            Some(Err(KafkaError::PartitionEOF(_))) => return Ok(tail),
            // The sink commits no offsets, so it needs no permission for its group.
            None
            | Some(Err(KafkaError::MessageConsumption(
                RDKafkaErrorCode::GroupAuthorizationFailed,
            ))) => continue,
            Some(Err(error)) => return Err(passing(error)),
        };
        heard = Instant::now();
        let (sequence, offset) = (sequence(&message, to)?, message.offset());
        tail.start = tail.start.min(offset);
        tail.end = tail.end.max(offset + 1);
        // Messages of earlier releases have no such header, and count as confirmed.
        let expected = header(&message, OFFSET_HEADER).and_then(|text| text.parse().ok());
        let moved = offset.saturating_sub(expected.unwrap_or(offset));
        equally_shifted = if moved == shift {
            equally_shifted + 1
        } else {
            1
        };
        shift = moved;
        // A sink stops within one window of a wrong offset. A longer run was confirmed in the topic that this one mirrors.
        if shift == 0 || equally_shifted > WINDOW {
            tail.sequence = Some(sequence);
            tail.timestamp = header(&message, "ce_time").and_then(parse_time);
        }
    }
    Err(Error::transient(format!(
        "Kafka: timed out after {ANSWER:?} reading the end of topic {}, before offset {high}",
        to.config.topic
    )))
}

/// The event in a message, which must have this sink's source and layout.
fn sequence(message: &BorrowedMessage<'_>, to: &Destination) -> Result<u64, Error> {
    let topic = format!("topic {}", to.config.topic);
    let sequence = header(message, "ce_id").and_then(|id| id.parse().ok());
    let (Some(sequence), Some(source)) = (sequence, header(message, "ce_source")) else {
        return Err(Error::permanent(
            format!(
                "offset {} in partition {} of {topic} is not an event",
                message.offset(),
                message.partition()
            ),
            "another producer wrote to it: give the sink a dedicated partition",
        ));
    };
    to.origin.check(source, &topic)?;
    let layout = header(message, LAYOUT_HEADER);
    if layout == to.layout.name().as_deref() {
        return Ok(sequence);
    }
    let flags = match layout.and_then(|name| name.split_once('/')) {
        None => "without --partitions".to_owned(),
        Some((count, "")) => format!("with --partitions {count} and no --key-prefix"),
        Some((count, prefix)) => format!("with --partitions {count} --key-prefix {prefix}"),
    };
    Err(Error::permanent(
        format!("{topic} was written {flags}"),
        "keep those flags, or use a new topic: a change would move keys between partitions",
    ))
}

fn header<'a>(message: &'a BorrowedMessage<'_>, name: &str) -> Option<&'a str> {
    let value = message
        .headers()?
        .iter()
        .find(|header| header.key == name)?
        .value?;
    str::from_utf8(value).ok()
}
