//! `farthing sink run kafka`.

use std::process::ExitCode;

use clap::Args;
use farthing_sinks::kafka::{Config, Kafka, PARTITIONS_MAX, Settings};

use super::With;
use super::flags::{RunFlags, place_name};
use crate::failure::Failure;

/// Produces every event to a Kafka topic, at least once and in order within each partition.
///
/// The sink checks the offset of every message. If the topic loses events, it delivers them again.
///
/// Brokers cannot tell a sink that was replaced from the one that replaced it; the ledger can. Of two sinks with one name the
/// one that was started first ends with FENCED within a second or so. Until then both write, which consumers do not notice.
#[derive(Debug, Args)]
pub(in crate::cli) struct KafkaFlags {
    /// Brokers, HOST:PORT, separated by commas.
    #[arg(long, default_value = "127.0.0.1:9092", value_name = "ADDRESSES")]
    brokers: String,
    /// The topic.
    #[arg(long, default_value = "farthing", value_name = "NAME")]
    topic: String,
    /// The partition, exclusive to this sink.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(i32).range(0..), value_name = "NUMBER")]
    partition: i32,
    /// Spread events over the topic's first COUNT partitions, keyed by account. Events with the same key stay in order.
    #[arg(long, conflicts_with = "partition", value_parser = clap::value_parser!(u8).range(1..=i64::from(PARTITIONS_MAX)), value_name = "COUNT")]
    partitions: Option<u8>,
    /// Key each event by its first account with this name prefix, such as users: [default: its first account].
    #[arg(long, requires_all = ["partitions", "decoded"], value_name = "PREFIX")]
    key_prefix: Option<String>,
    /// Sink name, which identifies its cursor. A new sink with the same name, topic and filters takes over.
    #[arg(long, default_value = "kafka", value_parser = place_name, value_name = "NAME")]
    name: String,
    /// Create the topic if missing, with this replication factor and unlimited retention.
    #[arg(long, num_args = 0..=1, default_missing_value = "1", value_parser = clap::value_parser!(i32).range(1..=100), value_name = "REPLICAS")]
    create: Option<i32>,
    /// A file of librdkafka properties, KEY=VALUE on each line: TLS, SASL, compression. Keep secrets here.
    #[arg(long, value_name = "FILE")]
    config: Option<std::path::PathBuf>,
    /// A librdkafka property that overrides the file; repeatable.
    #[arg(short = 'X', long, hide_env_values = true, value_name = "KEY=VALUE")]
    property: Vec<String>,
    #[command(flatten)]
    pub(super) run: RunFlags,
}

impl KafkaFlags {
    pub(super) async fn run(self, with: With) -> Result<ExitCode, Failure> {
        let read = |path: &std::path::Path| {
            std::fs::read_to_string(path).map_err(|error| Failure::io("read", path, &error))
        };
        let file = self.config.as_deref().map(read).transpose()?;
        let mut settings = Settings::default();
        for text in file.iter().chain(&self.property) {
            settings.add(text).map_err(super::sink_failure)?;
        }
        let config = Config {
            brokers: self.brokers,
            topic: self.topic,
            partition: self.partition,
            name: self.name,
            create: self.create,
        };
        let mut sink =
            Kafka::new(&with.client, config, with.origin.clone()).with_settings(settings);
        if let Some(count) = self.partitions {
            sink = sink
                .with_partitions(count, &self.key_prefix.unwrap_or_default())
                .map_err(super::sink_failure)?;
        }
        with.run(&mut sink, &self.run).await
    }
}
