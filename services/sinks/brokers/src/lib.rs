//! The sinks for Kafka and NATS JetStream. They are apart from `farthing-sinks` because their client libraries take long to compile.

pub mod kafka;
pub mod nats;
