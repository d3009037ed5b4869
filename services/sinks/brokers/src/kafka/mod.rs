//! Kafka: each event at least once, in order within its partition.
//!
//! Kafka has no conditional append, and accepts any first message from a producer that it does not know. So a partition's
//! last message does not prove that the earlier ones are there. Each message therefore names the offset that it should
//! get. It is confirmed only if it got that offset, and each partition resumes after its newest confirmed message.
//! A checkpoint in the ledger covers partitions that are quiet, or that retention has emptied.
//!
//! Kafka does not tell two sinks apart. A cursor in the ledger does: the sink that was started last owns the name.

mod checkpoint;
mod connect;
mod layout;
mod limits;
mod produce;
mod settings;
mod tail;
mod topic;
mod watch;

use std::time::Duration;

use farthing_client::Client;
use farthing_sinks::cause::lost_after;
use farthing_sinks::place::Place;
use farthing_sinks::record::fingerprint;
use farthing_sinks::{Cause, Delivery, Error, Origin, PARTITIONS_MAX, Sink};
use rdkafka::error::KafkaError;

use self::checkpoint::{Checkpoint, End};
use self::layout::Layout;
use self::limits::{GUESSED_BATCH_BYTES, Limits};
use self::produce::Producer;
pub use self::settings::Settings;

/// How long the brokers may take to answer a question.
const ANSWER: Duration = Duration::from_secs(10);

/// Where to.
#[derive(Debug, Clone)]
pub struct Config {
    /// Addresses of brokers, `HOST:PORT`, with commas between.
    pub brokers: String,
    /// The topic.
    pub topic: String,
    /// The partition, which is this sink's alone.
    pub partition: i32,
    /// Whose place in the ledger this is: 1 to 52 bytes.
    pub name: String,
    /// How many brokers keep the topic, when it is to be made if it is not there.
    pub create: Option<i32>,
}

#[derive(Debug, Clone)]
struct Destination {
    config: Config,
    layout: Layout,
    origin: Origin,
}

/// The sink. See the module.
#[derive(Debug)]
pub struct Kafka {
    settings: Settings,
    to: Destination,
    place: Place,
    /// `None` after a failure: what it had under way is given up.
    producer: Option<Producer>,
    /// The topic was seen.
    was_there: bool,
    checkpoint: Checkpoint,
    newest_found: Option<(u64, u64)>,
    /// For a topic whose limit is unknown. Halved whenever a batch is too large.
    guessed_batch_bytes: i64,
}

impl Kafka {
    /// A sink into a partition. Nothing is sent yet.
    #[must_use]
    pub fn new(client: &Client, config: Config, origin: Origin) -> Kafka {
        // The layout is not a part of it, because the topic's messages name theirs.
        let partition = config.partition.to_string();
        let destination = fingerprint(&["kafka", &config.topic, &partition, origin.selection()]);
        let mut place = Place::new(Some(client), destination);
        // Release 0.4.0 stored this for every topic.
        place.replaces = Some(fingerprint(&["kafka"]));
        Kafka {
            place,
            to: Destination {
                layout: Layout::Single(config.partition),
                config,
                origin,
            },
            producer: None,
            was_there: false,
            checkpoint: Checkpoint::default(),
            newest_found: None,
            guessed_batch_bytes: GUESSED_BATCH_BYTES,
            settings: Settings::default(),
        }
    }

    /// Spreads events over the topic's first `count` partitions. An event's key is the id of its first account whose name
    /// starts with `key_prefix`, or else of its first account.
    ///
    /// # Errors
    /// [`Error::Permanent`] unless `count` is 1 to [`PARTITIONS_MAX`].
    pub fn with_partitions(mut self, count: u8, key_prefix: &str) -> Result<Kafka, Error> {
        if !(1..=PARTITIONS_MAX).contains(&count) {
            return Err(Error::permanent(
                format!("cannot use {count} partitions"),
                format!("use 1 to {PARTITIONS_MAX}"),
            ));
        }
        self.to.layout = Layout::Keyed {
            count,
            prefix: key_prefix.to_owned(),
        };
        Ok(self)
    }

    /// The ledger's checkpoint if it belongs to this destination, and otherwise an empty one.
    fn load(&self, destination: u64) -> Checkpoint {
        let cursor = self.place.position();
        match Checkpoint::from_words(&self.place.checkpoint) {
            Some(saved) if saved.destination == destination => saved,
            // Earlier releases kept only the cursor, for a single partition that once held a message.
            None if self.to.layout.name().is_none() => Checkpoint {
                destination,
                sequence: cursor,
                ends: vec![End {
                    last: cursor,
                    offset: 1,
                }],
            },
            _ => Checkpoint {
                destination,
                ..Checkpoint::default()
            },
        }
    }

    /// Keeps a producer that has worked, and saves the position if that is due.
    async fn continue_with(&mut self, producer: Producer) -> Result<(), Error> {
        self.producer = Some(producer);
        self.place.save_if_due().await
    }

    fn take_producer(&mut self) -> Result<Producer, Error> {
        self.producer
            .take()
            .ok_or_else(|| Error::transient("Kafka: the producer was closed"))
    }

    /// Connects with these properties.
    #[must_use]
    pub fn with_settings(self, settings: Settings) -> Kafka {
        Kafka { settings, ..self }
    }
}

impl Sink for Kafka {
    fn kind(&self) -> &'static str {
        "kafka"
    }

    async fn resume(&mut self) -> Result<u64, Error> {
        // Before the end is read nothing of this process may be on its way.
        self.producer = None;
        let client = self.settings.client(&self.to.config);
        let (reader, to, was_there) = (client.clone(), self.to.clone(), self.was_there);
        let (destination, tails) = blocking(move || tail::read(&reader, &to, was_there)).await?;
        // Only after the topic is accepted, so that a misconfigured sink fences no other.
        self.place.open(&self.to.config.name).await?;
        self.was_there = true;
        if self.checkpoint.destination != destination {
            self.checkpoint = self.load(destination);
        }
        let expected = self.checkpoint.sequence;
        self.checkpoint.reconcile(&tails);
        let sequence = self.checkpoint.sequence;
        self.place.checkpoint = self.checkpoint.words();
        self.place.move_to(sequence).await?;
        // The runner reports later losses, but does not know an earlier run's position.
        if sequence < expected && !was_there {
            return Err(lost_after(sequence));
        }
        self.newest_found = tails
            .iter()
            .filter_map(|tail| tail.sequence.zip(tail.timestamp))
            .max();
        self.producer = Some(Producer::new(client, &self.to, self.guessed_batch_bytes).await?);
        Ok(sequence)
    }

    fn advance(&mut self, sequence: u64) {
        self.checkpoint.sequence = self.checkpoint.sequence.max(sequence);
        self.place.checkpoint = self.checkpoint.words();
        self.place.advance(sequence);
    }

    fn newest_found(&self) -> Option<(u64, u64)> {
        self.newest_found
    }

    async fn deliver(&mut self, batch: &[Delivery]) -> Result<(), Error> {
        let Some(last) = batch.last() else {
            return Ok(());
        };
        let mut producer = self.take_producer()?;
        let produced = producer.produce(batch, &self.checkpoint.ends).await;
        if let Err(Error::Transient { message, .. }) = &produced
            && Cause::of(message) == Cause::TooLarge
        {
            self.guessed_batch_bytes = (self.guessed_batch_bytes / 2).max(4 << 10);
        }
        self.checkpoint.ends = produced?;
        self.advance(last.sequence);
        self.place.handled(batch);
        self.continue_with(producer).await
    }

    async fn idle(&mut self) -> Result<(), Error> {
        let mut producer = self.take_producer()?;
        producer.check(&self.checkpoint.ends).await?;
        self.continue_with(producer).await
    }

    async fn finish(&mut self) -> Result<(), Error> {
        self.place.save().await
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    tokio::task::spawn_blocking(work).await.map_err(passing)?
}

fn passing(error: impl std::fmt::Display) -> Error {
    Error::transient(format!("Kafka: {error}"))
}

/// A client of the brokers that cannot be made at all: waiting does not mend that.
fn misconfigured(error: KafkaError) -> Error {
    let message = match error {
        // Its own text quotes the value, which may be a secret.
        KafkaError::ClientConfig(_, _, key, _) => {
            format!("Kafka settings: {key} is unknown or has an invalid value")
        }
        error => format!("Kafka: {error}"),
    };
    Error::permanent(message, "check the brokers and the librdkafka properties")
}
