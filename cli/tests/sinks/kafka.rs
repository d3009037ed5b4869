//! Apache Kafka with TLS, SASL, ACLs and topics that are not the default.

use std::fs;
use std::time::{Duration, SystemTime};

use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer as _};
use rdkafka::{ClientConfig, Message as _, Offset, TopicPartitionList};

use super::servers::{Program, free_port};
use super::webhook::{certify, with_a_ledger};
use crate::e2e::support::succeeded;

const SECRET: &str = "s3cret-of-the-sink";

#[test]
fn tls_sasl_codecs_size_limits_retention_and_decoded_events() {
    let cluster = with_a_ledger();
    cluster.ok("bench --account-count 100 --transfer-count 2000".split(' '));
    certify(cluster.path());
    let file = |name: &str| cluster.path().join(name).display().to_string();
    let (store, ca) = (file("broker.pem"), file("authority.pem"));
    fs::write(
        &store,
        ["server.key", "server.pem"]
            .map(|name| fs::read(file(name)).unwrap())
            .concat(),
    )
    .unwrap();
    let (plain, secure) = (free_port(), free_port());
    let settings = [
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL".to_owned(),
        format!("ssl.keystore.type=PEM\nssl.keystore.location={store}\nssl.truststore.type=PEM\nssl.truststore.location={ca}"),
        "listener.name.sasl_ssl.ssl.client.auth=required\nsasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512".to_owned(),
        format!("listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_sink=\"{SECRET}\";"),
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;".to_owned(),
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:ANONYMOUS".to_owned(),
    ];
    let scram = format!("SCRAM-SHA-512=[name=sink,password={SECRET}]");
    let listener = format!(",SASL_SSL://127.0.0.1:{secure}");
    let _kafka = Program::kafka_with(
        plain,
        &cluster.path().join("kafka"),
        &listener,
        &settings.join("\n"),
        &["--add-scram", &scram],
    );
    let brokers = format!("127.0.0.1:{plain}");
    let mut operator = ClientConfig::new();
    operator
        .set("bootstrap.servers", &brokers)
        .set("group.id", "test");

    let codecs = ["gzip", "snappy", "lz4", "zstd"];
    let topic = |name| NewTopic::new(name, 1, TopicReplication::Fixed(1));
    let mut topics = Vec::from(codecs.map(|codec| topic(codec).set("compression.type", codec)));
    topics.push(
        topic("small")
            .set("max.message.bytes", "20000")
            .set("retention.ms", "100000"),
    );
    topics.push(topic("undescribed").set("max.message.bytes", "262144"));
    let admin: AdminClient<DefaultClientContext> = operator.create().unwrap();
    let created = tokio::runtime::Runtime::new()
        .unwrap()
        .block_on(admin.create_topics(&topics, &AdminOptions::new()));
    assert!(created.unwrap().iter().all(Result::is_ok));
    super::servers::read(
        "allow_kafka.py",
        &[
            &brokers,
            "sink",
            "*:READ",
            "*:WRITE",
            "small:DESCRIBE_CONFIGS",
        ],
    );

    let properties = [
        format!("# TLS\nsecurity.protocol = SASL_SSL\nssl.ca.location={ca}"),
        format!(
            "ssl.certificate.location={}\nssl.key.location={}",
            file("server.pem"),
            file("server.key")
        ),
        format!("sasl.mechanism=SCRAM-SHA-512\nsasl.username=sink\nsasl.password={SECRET}"),
    ];
    fs::write(file("sink.properties"), properties.join("\r\n")).unwrap();
    let run = |topic: &str, until: u64, property: &str| {
        let line = format!(
            "-o json sink run kafka --brokers 127.0.0.1:{secure} --topic {topic} --name {topic} --until {until} --patience 60s -X {property} --config"
        );
        let output = cluster.run(line.split(' ').chain([&*file("sink.properties")]));
        assert!(!format!("{output:?}").contains(SECRET), "{output:?}");
        output
    };
    let reader: BaseConsumer = operator.create().unwrap();
    let wait = Duration::from_secs(30);
    let count = |topic| reader.fetch_watermarks(topic, 0, wait).unwrap().1;

    for codec in codecs {
        // The second run reads the compressed end of the first.
        for until in [50, 100] {
            succeeded(run(codec, until, &format!("compression.type={codec}")));
        }
        assert_eq!(count(codec), 100, "{codec}");
    }

    let began_ms = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    for topic in ["small", "undescribed"] {
        succeeded(run(topic, 2_000, "sasl.mechanism=PLAIN"));
        assert_eq!(count(topic), 2_000);
    }
    let mut start = TopicPartitionList::new();
    start
        .add_partition_offset("small", 0, Offset::Beginning)
        .unwrap();
    reader.assign(&start).unwrap();
    let timestamp = reader.poll(wait).unwrap().unwrap().timestamp().to_millis();
    assert!(
        timestamp >= Some(began_ms),
        "a backfilled event would expire early"
    );

    for (property, expected) in [
        (format!("sasl.password={SECRET}2"), "uthentication"),
        (
            format!(
                "ssl.ca.location={}",
                file("cluster/certs/client-admin/ca.pem")
            ),
            "certificate verify failed",
        ),
        (format!("sasl.pasword={SECRET}"), "sasl.pasword is unknown"),
        (SECRET.to_owned(), "not KEY=VALUE"),
        ("acks=1".to_owned(), "acks cannot be changed"),
    ] {
        let output = run("gzip", 200, &property);
        assert!(
            output.status.code() == Some(6) && format!("{output:?}").contains(expected),
            "{output:?}"
        );
    }

    // A broker takes longer to start than this takes to run.
    decoded_events_resume_from_the_partition(&brokers);
}

fn decoded_events_resume_from_the_partition(brokers: &str) {
    let cluster = with_a_ledger();
    let messages = super::decoded::check(&cluster, &format!("kafka --brokers {brokers}"), || {
        super::servers::read("read_kafka.py", &[brokers, "farthing"])
    });
    assert_eq!(
        messages[0]["headers"]["ce_type"],
        "farthing.decoded.v1.transaction.created"
    );
}
