//! librdkafka properties from the operator: TLS, SASL, compression and tuning. No message quotes a value.

use std::collections::BTreeMap;
use std::fmt;

use farthing_sinks::Error;
use rdkafka::ClientConfig;

use super::{Config, misconfigured};

/// Ordering and durability depend on these.
const RESERVED: [&str; 12] = [
    "acks",
    "request.required.acks",
    "enable.idempotence",
    "enable.gapless.guarantee",
    "message.timeout.ms",
    "delivery.timeout.ms",
    "retries",
    "message.send.max.retries",
    "transactional.id",
    "delivery.report.only.error",
    "enable.partition.eof",
    "auto.offset.reset",
];

/// librdkafka properties.
#[derive(Clone, Default)]
pub struct Settings(BTreeMap<String, String>);

impl Settings {
    /// Adds `KEY=VALUE` lines. Blank lines and `#` comments are skipped, and a later value replaces an earlier one.
    ///
    /// # Errors
    /// [`Error::Permanent`] for a malformed line, or an unknown, invalid or reserved property.
    pub fn add(&mut self, text: &str) -> Result<(), Error> {
        for (line, number) in text
            .trim_start_matches('\u{feff}')
            .lines()
            .map(str::trim)
            .zip(1..)
        {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let is_key = |key: &str| {
                key.bytes()
                    .all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'_'))
            };
            let pair = line
                .split_once('=')
                .map(|(key, value)| (key.trim(), value.trim()));
            let Some((key, value)) = pair.filter(|(key, _)| is_key(key)) else {
                return Err(Error::permanent(
                    format!("Kafka settings: line {number} is not KEY=VALUE"),
                    "write one librdkafka property on each line",
                ));
            };
            if RESERVED.contains(&key)
                && !matches!(
                    (key, value),
                    ("acks", "all") | ("enable.idempotence", "true")
                )
            {
                return Err(Error::permanent(
                    format!("Kafka settings: {key} cannot be changed"),
                    "remove it; ordered, durable delivery depends on it",
                ));
            }
            ClientConfig::new()
                .set(key, value)
                .create_native_config()
                .map_err(misconfigured)?;
            self.0.insert(key.to_owned(), value.to_owned());
        }
        Ok(())
    }

    /// What the producer, consumer and admin client share.
    pub(super) fn client(&self, config: &Config) -> ClientConfig {
        let defaults = [
            ("bootstrap.servers", &*config.brokers),
            ("client.id", "farthing-sink"),
            ("reconnect.backoff.max.ms", "2000"),
        ];
        defaults
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .into_iter()
            .chain(self.0.clone())
            // A topic with the brokers' defaults would hide that the real one was deleted.
            .chain([("allow.auto.create.topics".to_owned(), "false".to_owned())])
            .collect()
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}
