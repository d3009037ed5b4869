//! The position of a stream with `max_age`, for when all its messages have expired.

use async_nats::jetstream::stream::Info;
use farthing_client::{Client, VERSION_ANY};

use crate::cloud_event::Origin;
use crate::error::Error;
use crate::record::{Record, fingerprint};

/// A message that a stream has acknowledged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Mark {
    /// The stream's number for it.
    position: u64,
    /// Its event.
    sequence: u64,
}

#[derive(Debug, Default)]
pub(super) struct Checkpoint {
    pub(super) client: Option<Client>,
    /// The fingerprint of the stream. A recreated stream has another.
    stream: u64,
    /// `None` unless messages expire.
    record: Option<Record>,
    newest: Mark,
    saved: Mark,
    /// An event other than a cursor's is unsaved. Saving after those would never end, because a save is one.
    is_due: bool,
}

impl Checkpoint {
    /// Follows the stream's current identity and settings.
    pub(super) fn attach(&mut self, info: &Info, origin: &Origin) {
        let created = info.created.unix_timestamp_nanos().to_string();
        let stream = fingerprint(&[&info.config.name, &created, origin.as_str()]);
        if stream != self.stream {
            *self = Self {
                client: self.client.take(),
                stream,
                ..Self::default()
            };
        }
        let client = self
            .client
            .as_ref()
            .filter(|_| !info.config.max_age.is_zero());
        self.record =
            client.map(|client| Record::checkpoint(client, &format!("nats/{stream:016x}")));
    }

    /// The last event known to have been in the stream, whose messages up to `end` have expired; 0 if none.
    pub(super) async fn expired(&self, end: u64) -> Result<u64, Error> {
        let mut marks = vec![self.newest];
        if let Some(record) = &self.record
            && let [position, sequence] = record.read().await?.words[..]
        {
            marks.push(Mark { position, sequence });
        }
        Ok(marks
            .iter()
            .filter(|mark| mark.position <= end)
            .map(|mark| mark.sequence)
            .max()
            .unwrap_or(0))
    }

    pub(super) fn advance(&mut self, position: u64, sequence: u64, needs_save: bool) {
        self.newest = Mark { position, sequence };
        self.is_due |= needs_save;
    }

    pub(super) async fn save_if_due(&mut self) -> Result<(), Error> {
        if self.is_due {
            self.save().await?;
        }
        Ok(())
    }

    pub(super) async fn save(&mut self) -> Result<(), Error> {
        if let Some(record) = &self.record {
            if self.newest != self.saved {
                record
                    .write(&[self.newest.position, self.newest.sequence], VERSION_ANY)
                    .await?;
            }
            (self.saved, self.is_due) = (self.newest, false);
        }
        Ok(())
    }
}
