//! What is at a stream's end, and that nothing but events is before it.

use async_nats::jetstream::message::StreamMessage;
use async_nats::jetstream::stream::Stream;
use farthing_sinks::cloud_event::parse_time;
use farthing_sinks::{Error, Origin};

use super::WRITER;

/// The end of a stream.
pub(super) struct Tail {
    /// The stream's own number of its last message.
    pub(super) position: u64,
    /// The event in it.
    pub(super) sequence: u64,
    pub(super) timestamp: Option<u64>,
    /// Which process has published it.
    pub(super) writer: String,
}

/// The end of a stream; `None` when it is new or all messages have expired. The leader of the stream answers, not a copy that may be
/// behind.
pub(super) async fn read(stream: &Stream, origin: &Origin) -> Result<Option<Tail>, Error> {
    let info = stream.cached_info();
    let (name, state) = (&info.config.name, &info.state);
    let expires = !info.config.max_age.is_zero();
    if state.messages == 0 {
        if state.last_sequence == 0 || expires {
            return Ok(None);
        }
        return Err(Error::permanent(
            format!("stream {name} was purged: the last delivered event is unknown"),
            "delete it and let the sink fill a new stream from the first event",
        ));
    }
    let last = event(stream, name, state.last_sequence, origin).await?;
    // As many numbers as messages as events: then there is no other message and no gap.
    let positions = last.position.checked_sub(state.first_sequence);
    let mut is_dense = positions == Some(state.messages - 1);
    // The oldest message of a busy stream expires before it can be read.
    if !expires {
        let first = event(stream, name, state.first_sequence, origin).await?;
        is_dense &= origin.has_gaps() || positions == last.sequence.checked_sub(first.sequence);
    }
    if is_dense {
        return Ok(Some(last));
    }
    Err(Error::permanent(
        format!(
            "stream {name} does not hold exactly events up to {}: found {} messages from {} to {}",
            last.sequence, state.messages, state.first_sequence, last.position
        ),
        "another client published or deleted messages: give the sink a dedicated stream",
    ))
}

async fn event(stream: &Stream, name: &str, position: u64, origin: &Origin) -> Result<Tail, Error> {
    let message = stream
        .get_raw_message(position)
        .await
        .map_err(|error| Error::transient(format!("NATS: message {position}: {error}")))?;
    let sequence = header(&message, "ce-id").and_then(|id| id.parse().ok());
    let (Some(sequence), Some(source)) = (sequence, header(&message, "ce-source")) else {
        return Err(Error::permanent(
            format!("message {position} of stream {name} is not an event"),
            "another client published to it: give the sink a dedicated stream",
        ));
    };
    origin.check(source, &format!("stream {name}"))?;
    Ok(Tail {
        position,
        sequence,
        timestamp: header(&message, "ce-time").and_then(parse_time),
        writer: header(&message, WRITER).unwrap_or_default().to_owned(),
    })
}

fn header<'a>(message: &'a StreamMessage, name: &str) -> Option<&'a str> {
    message.headers.get(name).map(|value| value.as_str())
}
