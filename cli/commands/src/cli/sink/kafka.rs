//! `farthing sink run kafka`.

use clap::Args;
use farthing_sinks::PARTITIONS_MAX;

use super::flags::{RunFlags, place_name};

/// Produces every event to a Kafka topic, at least once and in order within each partition.
///
/// The sink checks the offset of every message. If the topic loses events, it delivers them again.
///
/// Brokers cannot tell a sink that was replaced from the one that replaced it; the ledger can. Of two sinks with one name the
/// one that was started first ends with FENCED within a second or so. Until then both write, which consumers do not notice.
#[derive(Debug, Args)]
pub struct KafkaFlags {
    /// Brokers, HOST:PORT, separated by commas.
    #[arg(long, default_value = "127.0.0.1:9092", value_name = "ADDRESSES")]
    pub brokers: String,
    /// The topic.
    #[arg(long, default_value = "farthing", value_name = "NAME")]
    pub topic: String,
    /// The partition, exclusive to this sink.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(i32).range(0..), value_name = "NUMBER")]
    pub partition: i32,
    /// Spread events over the topic's first COUNT partitions, keyed by account. Events with the same key stay in order.
    #[arg(long, conflicts_with = "partition", value_parser = clap::value_parser!(u8).range(1..=i64::from(PARTITIONS_MAX)), value_name = "COUNT")]
    pub partitions: Option<u8>,
    /// Key each event by its first account with this name prefix, such as users: [default: its first account].
    #[arg(long, requires_all = ["partitions", "decoded"], value_name = "PREFIX")]
    pub key_prefix: Option<String>,
    /// Sink name, which identifies its cursor. A new sink with the same name, topic and filters takes over.
    #[arg(long, default_value = "kafka", value_parser = place_name, value_name = "NAME")]
    pub name: String,
    /// Create the topic if missing, with this replication factor and unlimited retention.
    #[arg(long, num_args = 0..=1, default_missing_value = "1", value_parser = clap::value_parser!(i32).range(1..=100), value_name = "REPLICAS")]
    pub create: Option<i32>,
    /// A file of librdkafka properties, KEY=VALUE on each line: TLS, SASL, compression. Keep secrets here.
    #[arg(long, value_name = "FILE")]
    pub config: Option<std::path::PathBuf>,
    /// A librdkafka property that overrides the file; repeatable.
    #[arg(short = 'X', long, hide_env_values = true, value_name = "KEY=VALUE")]
    pub property: Vec<String>,
    #[command(flatten)]
    #[allow(missing_docs)] // clap would show them
    pub run: RunFlags,
}
