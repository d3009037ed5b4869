//! The topic settings that decide batch size and record timestamps.

use farthing_sinks::Error;
use rdkafka::admin::{AdminClient, AdminOptions, ResourceSpecifier};
use rdkafka::client::DefaultClientContext;

use super::{ANSWER, Destination};

/// The first batch size tried if the topic's limit is unknown.
pub(super) const GUESSED_BATCH_BYTES: i64 = 64 << 10;

#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    pub(super) batch_bytes: i64,
    /// The oldest event that keeps its own time as the record timestamp.
    age_max_ms: i64,
    is_compacted: bool,
}

impl Limits {
    /// Without the DescribeConfigs permission, limits that suit any usual topic.
    pub(super) async fn read(
        admin: &AdminClient<DefaultClientContext>,
        to: &Destination,
        guessed_batch_bytes: i64,
    ) -> Result<Self, Error> {
        let topic = &to.config.topic;
        match Self::describe(admin, topic).await {
            Some(limits) if limits.is_compacted => Err(Error::permanent(
                format!("topic {topic} is compacted, which deletes events"),
                "set cleanup.policy=delete",
            )),
            Some(limits) => Ok(limits),
            // A compacted topic rejects messages without keys, but would accept these.
            None if to.layout.name().is_some() => Err(Error::transient(format!(
                "Kafka: cannot read cleanup.policy of topic {topic}; --partitions needs the DescribeConfigs permission"
            ))),
            None => Ok(Self {
                batch_bytes: guessed_batch_bytes,
                age_max_ms: 60_000,
                is_compacted: false,
            }),
        }
    }

    async fn describe(admin: &AdminClient<DefaultClientContext>, topic: &str) -> Option<Self> {
        let options = AdminOptions::new().request_timeout(Some(ANSWER));
        let resources = [ResourceSpecifier::Topic(topic)];
        let settings = admin
            .describe_configs(&resources, &options)
            .await
            .ok()?
            .pop()?
            .ok()?;
        let number = |name| {
            settings
                .get(name)?
                .value
                .as_ref()?
                .parse::<i64>()
                .ok()
                .filter(|it| *it >= 0)
        };
        let ages = [
            "retention.ms",
            "message.timestamp.before.max.ms",
            "message.timestamp.difference.max.ms",
        ];
        Some(Self {
            is_compacted: settings
                .get("cleanup.policy")?
                .value
                .as_ref()?
                .contains("compact"),
            // The margin is for the batch header.
            batch_bytes: (number("max.message.bytes")? / 10 * 9).clamp(1, 1_000_000),
            age_max_ms: ages
                .into_iter()
                .filter_map(number)
                .min()
                .unwrap_or(i64::MAX)
                / 100,
        })
    }

    /// Brokers expire records by their timestamp, so a backfilled event gets the current time. `ce_time` keeps its own.
    pub(super) fn timestamp_ms(self, event_ns: u64) -> i64 {
        let now =
            chrono::DateTime::<chrono::Utc>::from(std::time::SystemTime::now()).timestamp_millis();
        let own = (event_ns / 1_000_000) as i64;
        if now - own > self.age_max_ms {
            now
        } else {
            own
        }
    }
}
