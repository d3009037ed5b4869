//! Finds or creates the topic.

use farthing_sinks::{Cause, Error};
use rdkafka::ClientConfig;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::Consumer as _;
use rdkafka::error::RDKafkaErrorCode;
use tokio::runtime::Handle;

use super::connect::Reader;
use super::{ANSWER, Config, passing};

/// That topic and partition are there; `was_there`: they have been.
pub(super) fn exists(
    client: &ClientConfig,
    consumer: &Reader,
    config: &Config,
    wanted: &[i32],
    was_there: bool,
) -> Result<(), Error> {
    use RDKafkaErrorCode as Code;
    let metadata = consumer
        .fetch_metadata(Some(&config.topic), ANSWER)
        .map_err(passing)?;
    let topic = metadata
        .topics()
        .iter()
        .find(|topic| topic.name() == config.topic);
    let code = topic.and_then(|topic| topic.error()).map(Code::from);
    let partitions = match (topic, code) {
        (Some(topic), None) => topic.partitions(),
        // A broker that has just started may not know yet what is there.
        (_, None | Some(Code::UnknownTopic | Code::UnknownTopicOrPartition))
            if !was_there || config.create.is_some() =>
        {
            return create(client, config, wanted.len() as i32);
        }
        (_, Some(Code::UnknownTopic | Code::UnknownTopicOrPartition)) => {
            return Err(Cause::Changed.error(format!(
                "topic {} no longer exists; create it again",
                config.topic
            )));
        }
        (_, Some(Code::TopicAuthorizationFailed)) => {
            return Err(Error::permanent(
                format!("access to topic {} is denied", config.topic),
                "grant the sink permission to describe, read and write it",
            ));
        }
        _ => {
            let topic = &config.topic;
            let message = format!("Kafka: no broker has metadata for topic {topic}");
            return Err(Error::transient(message));
        }
    };
    let Some(missing) = wanted
        .iter()
        .find(|id| !partitions.iter().any(|found| found.id() == **id))
    else {
        return Ok(());
    };
    Err(Error::permanent(
        format!("topic {} has no partition {missing}", config.topic),
        "add partitions to the topic, or correct --partition or --partitions",
    ))
}

fn create(client: &ClientConfig, config: &Config, partitions: i32) -> Result<(), Error> {
    let Some(replicas) = config.create else {
        return Err(Error::permanent(
            format!("there is no topic {}", config.topic),
            "use an existing topic, or pass --create",
        ));
    };
    let admin: AdminClient<DefaultClientContext> = client.create().map_err(passing)?;
    // Events are for ever unless somebody decides otherwise.
    let topic = NewTopic::new(&config.topic, partitions, TopicReplication::Fixed(replicas))
        .set("cleanup.policy", "delete")
        .set("retention.ms", "-1")
        .set("retention.bytes", "-1");
    let options = AdminOptions::new().operation_timeout(Some(ANSWER));
    let topics = [topic];
    // On a thread that may wait.
    let made = Handle::current().block_on(admin.create_topics(&topics, &options));
    match made.map_err(passing)?.into_iter().next() {
        Some(Err((_, code))) if code != RDKafkaErrorCode::TopicAlreadyExists => {
            Err(Error::permanent(
                format!("cannot create topic {}: {code}", config.topic),
                "create it manually, with cleanup.policy=delete",
            ))
        }
        // It is seen a moment later.
        _ => Err(Error::transient(format!("created topic {}", config.topic))),
    }
}
