//! Kafka, NATS and SFTP, for the commands that need them.

use std::process::ExitCode;

use farthing_brokers::kafka::{self, Kafka, Settings};
use farthing_brokers::nats::{self, JetStream, Security};
use farthing_commands::cli::connectors::{Connectors, KafkaFlags, NatsFlags, With, sink_failure};
use farthing_commands::failure::Failure;

pub(crate) const ALL: Connectors = Connectors {
    kafka: |flags, with| Box::pin(kafka(flags, with)),
    nats: |flags, with| Box::pin(nats(flags, with)),
    sftp: farthing_sftp::open,
};

async fn kafka(flags: KafkaFlags, with: With) -> Result<ExitCode, Failure> {
    let read = |path: &std::path::Path| {
        std::fs::read_to_string(path).map_err(|error| Failure::io("read", path, &error))
    };
    let file = flags.config.as_deref().map(read).transpose()?;
    let mut settings = Settings::default();
    for text in file.iter().chain(&flags.property) {
        settings.add(text).map_err(sink_failure)?;
    }
    let config = kafka::Config {
        brokers: flags.brokers,
        topic: flags.topic,
        partition: flags.partition,
        name: flags.name,
        create: flags.create,
    };
    let mut sink = Kafka::new(&with.client, config, with.origin.clone()).with_settings(settings);
    if let Some(count) = flags.partitions {
        sink = sink
            .with_partitions(count, &flags.key_prefix.unwrap_or_default())
            .map_err(sink_failure)?;
    }
    with.run(&mut sink, &flags.run).await
}

async fn nats(flags: NatsFlags, with: With) -> Result<ExitCode, Failure> {
    let config = nats::Config {
        servers: flags.server,
        stream: flags.stream,
        subject: flags.subject,
        create: flags.create.map(usize::from),
    };
    let mut security = Security::default();
    security.credentials = flags.credentials;
    security.ca = flags.tls_ca;
    security.client_certificate = flags.tls_certificate.zip(flags.tls_key);
    let mut sink = JetStream::new(config, with.origin.clone())
        .with_security(security)
        .with_cursor(&with.client, flags.name);
    with.run(&mut sink, &flags.run).await
}
