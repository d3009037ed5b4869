//! Kafka: each event at least once, in order, in one partition.
//!
//! The partition's end says how far the sink is: the newest message carries the sequence of its event. The idempotent
//! producer keeps order and repeats nothing while one process lives. What a process that died had under way may arrive beside
//! what the next one sends, so an event can be there more than once, and never one before those that precede it: whoever
//! drops sequences that are not larger than the last one has each event once and misses none.
//!
//! Kafka does not tell two sinks apart. A cursor in the ledger does: the sink that was started last owns the name.

mod connect;
mod limits;
mod produce;
mod settings;
mod tail;

use std::time::Duration;

use farthing_client::Client;
use rdkafka::error::KafkaError;

use self::limits::Limits;
use self::produce::Producer;
pub use self::settings::Settings;
use crate::cloud_event::Origin;
use crate::delivery::Delivery;
use crate::error::Error;
use crate::place::Place;
use crate::sink::Sink;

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
    /// How many brokers keep the topic, when it is to be made, with one partition, if it is not there.
    pub create: Option<i32>,
}

/// The sink. See the module.
#[derive(Debug)]
pub struct Kafka {
    settings: Settings,
    config: Config,
    origin: Origin,
    place: Place,
    /// `None` after a failure: what it had under way is given up.
    producer: Option<Producer>,
    /// The topic was seen.
    was_there: bool,
    resumed_timestamp: Option<u64>,
}

impl Kafka {
    /// A sink into a partition. Nothing is sent yet.
    #[must_use]
    pub fn new(client: &Client, config: Config, origin: Origin) -> Kafka {
        Kafka {
            place: Place::new(client, &config.name),
            config,
            origin,
            producer: None,
            was_there: false,
            resumed_timestamp: None,
            settings: Settings::default(),
        }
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
        let saved = self.place.resume().await?;
        let (config, origin) = (self.config.clone(), self.origin.clone());
        let was_there = self.was_there;
        let client = self.settings.client(&config);
        let read =
            tokio::task::spawn_blocking(move || tail::read(&client, &config, &origin, was_there));
        let tail = read
            .await
            .map_err(|error| Error::transient(format!("Kafka: {error}")))??;
        self.was_there = true;
        let client = self.settings.client(&self.config);
        let limits = Limits::read(&client, &self.config.topic).await;
        self.producer = Some(Producer::new(client, &self.config, limits)?);
        self.resumed_timestamp = None;
        Ok(match tail {
            tail::Tail::Event {
                sequence,
                timestamp,
            } => {
                self.resumed_timestamp = timestamp;
                sequence
            }
            tail::Tail::New => 0,
            // The topic's retention has dropped everything; what the ledger remembers was there.
            tail::Tail::Dropped => saved,
        })
    }

    fn resumed_timestamp(&self) -> Option<u64> {
        self.resumed_timestamp
    }

    async fn deliver(&mut self, batch: &[Delivery]) -> Result<(), Error> {
        let Some(producer) = &self.producer else {
            return Err(Error::transient("Kafka: the producer was closed"));
        };
        let produced = producer.produce(&self.origin, batch).await;
        if produced.is_err() {
            self.producer = None;
        }
        produced?;
        self.place.handled(batch);
        self.place.save_if_due().await
    }

    async fn idle(&mut self) -> Result<(), Error> {
        self.place.save_if_due().await
    }

    async fn finish(&mut self) -> Result<(), Error> {
        self.place.save().await
    }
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
