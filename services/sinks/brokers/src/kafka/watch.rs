//! Notices changes to the topic before the sink writes to it, and while there is nothing to write.

use std::sync::Arc;
use std::time::Duration;

use farthing_sinks::{Cause, Error};
use rdkafka::consumer::{BaseConsumer, Consumer as _};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};

use super::checkpoint::End;
use super::{ANSWER, Destination, blocking, misconfigured, passing};

pub(super) struct Watch(Arc<BaseConsumer>);

impl Watch {
    pub(super) fn new(client: &ClientConfig) -> Result<Self, Error> {
        let consumer = client
            .clone()
            .remove("group.id")
            .create()
            .map_err(misconfigured)?;
        Ok(Self(Arc::new(consumer)))
    }

    /// Fails unless each partition ends where the sink left it.
    pub(super) async fn check(&self, to: &Destination, ends: &[End]) -> Result<(), Error> {
        let (topic, partitions) = (&to.config.topic, to.layout.partitions());
        let mut wanted = TopicPartitionList::new();
        for partition in &partitions {
            wanted
                .add_partition_offset(topic, *partition, Offset::End)
                .map_err(passing)?;
        }
        let consumer = self.0.clone();
        let found = blocking(move || {
            // Connection errors queue up until they are polled.
            while consumer.poll(Duration::ZERO).is_some() {}
            consumer.offsets_for_times(wanted, ANSWER).map_err(passing)
        })
        .await?;
        for (partition, end) in partitions.into_iter().zip(ends) {
            let Some(Offset::Offset(offset)) = found
                .find_partition(topic, partition)
                .map(|entry| entry.offset())
            else {
                return Err(Error::transient(format!(
                    "Kafka: partition {partition} of topic {topic} is unavailable"
                )));
            };
            expect_offset(topic, partition, offset, end.offset)?;
        }
        Ok(())
    }
}

pub(super) fn expect_offset(
    topic: &str,
    partition: i32,
    found: i64,
    expected: i64,
) -> Result<(), Error> {
    if found == expected {
        return Ok(());
    }
    Err(Cause::Changed.error(format!(
        "partition {partition} of topic {topic} is at offset {found}, expected {expected}"
    )))
}
