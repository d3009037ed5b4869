//! Finds out why brokers cannot be used. A request only times out; librdkafka reports the cause to a callback.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use farthing_sinks::Error;
use rdkafka::ClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer as _, ConsumerContext};
use rdkafka::error::{KafkaError, RDKafkaErrorCode as Code};

use super::{ANSWER, Config};

pub(super) type Reader = BaseConsumer<Cause>;

/// The most telling error so far, and whether it is about credentials.
#[derive(Default)]
pub(super) struct Cause(Mutex<(bool, String)>);

impl Cause {
    fn lock(&self) -> MutexGuard<'_, (bool, String)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ClientContext for Cause {
    fn error(&self, error: KafkaError, reason: &str) {
        let (code, mut known) = (error.rdkafka_error_code(), self.lock());
        let is_refused =
            code == Some(Code::Authentication) || reason.contains("certificate verify failed");
        if !known.0 && code != Some(Code::AllBrokersDown) {
            *known = (is_refused, reason.to_owned());
        }
    }
}

impl ConsumerContext for Cause {}

/// Waits for a broker. Credentials that worked before are retried, because a broker that restarts may refuse them briefly.
pub(super) fn connect(reader: &Reader, config: &Config, worked_before: bool) -> Result<(), Error> {
    let mut message = String::new();
    for timeout in [ANSWER / 5, ANSWER] {
        let fetched = reader.fetch_metadata(Some(&config.topic), timeout);
        // Runs the callback, and clears errors about brokers that are down while others work.
        while reader.poll(Duration::from_millis(10)).is_some() {}
        let Err(error) = fetched else { return Ok(()) };
        let (is_refused, cause) = reader.context().lock().clone();
        message = format!(
            "Kafka: {}",
            if cause.is_empty() {
                error.to_string()
            } else {
                cause
            }
        );
        if is_refused && !worked_before {
            return Err(Error::permanent(
                message,
                "check security.protocol and the sasl.* and ssl.* settings",
            ));
        }
    }
    Err(Error::transient(message))
}
