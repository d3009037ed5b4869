//! Where a stream ended, for when all its messages have expired.
//!
//! A stream has no id, and servers change its creation time. So a checkpoint belongs to the sink's name, and applies
//! unless the stream's last message contradicts it.

use async_nats::jetstream::stream::{Info, State};
use farthing_client::Client;
use farthing_sinks::record::{self, fingerprint};
use farthing_sinks::{Error, Origin};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Checkpoint {
    /// The fingerprint of the events' source.
    pub(super) source: u64,
    /// The last event that the stream has acknowledged.
    pub(super) sequence: u64,
    /// The stream's own number of its last message.
    pub(super) position: u64,
    /// When the server stored that message; 0 if unknown.
    pub(super) stored_ns: u64,
}

impl Checkpoint {
    /// The end of a stream whose last event is `sequence`.
    pub(super) fn at_end(state: &State, origin: &Origin, sequence: u64) -> Self {
        Self {
            source: fingerprint(&[origin.as_str()]),
            sequence,
            position: state.last_sequence,
            // A server that restarts with an empty stream can forget it, and then reports 1970 or the year 1.
            stored_ns: u64::try_from(state.last_timestamp.unix_timestamp_nanos()).unwrap_or(0),
        }
    }

    pub(super) fn from_words(words: &[u64]) -> Option<Self> {
        let &[source, sequence, position, stored_ns] = words else {
            return None;
        };
        Some(Self {
            source,
            sequence,
            position,
            stored_ns,
        })
    }

    pub(super) fn words(&self) -> Vec<u64> {
        vec![self.source, self.sequence, self.position, self.stored_ns]
    }

    /// The checkpoint that release 0.4.0 stored for this stream.
    pub(super) async fn released(
        client: &Client,
        info: &Info,
        origin: &Origin,
    ) -> Result<Option<Self>, Error> {
        let created = info.created.unix_timestamp_nanos().to_string();
        let stream = fingerprint(&[&info.config.name, &created, origin.as_str()]);
        let key = record::checkpoint_key(&format!("nats/{stream:016x}"));
        Ok(match record::read(client, &key).await?[..] {
            [position, sequence] => Some(Self {
                source: fingerprint(&[origin.as_str()]),
                sequence,
                position,
                stored_ns: 0,
            }),
            _ => None,
        })
    }

    /// Whether a stream that ends at `end` has held this checkpoint's message. One that was recreated has not.
    pub(super) fn precedes(&self, end: &Self) -> bool {
        let is_other_message = self.position == end.position
            && self.stored_ns != 0
            && end.stored_ns != 0
            && self.stored_ns != end.stored_ns;
        self.source == end.source && self.position <= end.position && !is_other_message
    }
}
