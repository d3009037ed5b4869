"""Apache Kafka: one broker that can be killed."""

import fcntl
import pathlib
import shutil
import subprocess
import sys
from contextlib import closing

from confluent_kafka import OFFSET_BEGINNING, OFFSET_END, Consumer, KafkaError, Producer, TopicPartition, admin
from sink_support import TIMEOUT_S, free_port, listens, wait_for

POM = pathlib.Path(__file__).parents[1] / "kafka/pom.xml"


def jars():
    """The download, lock and marker are shared with the Rust tests."""
    directory = pathlib.Path(sys.prefix).with_name("sinks-kafka")
    marker = directory / "installed"
    with directory.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not marker.exists() or marker.read_text() != POM.read_text():
            shutil.rmtree(directory, ignore_errors=True)
            goal = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies"
            subprocess.run(["mvn", "-B", "-q", "-f", POM, goal, f"-DoutputDirectory={directory}"], check=True)
            marker.write_text(POM.read_text())
    return directory / "*"


class Kafka:
    def __init__(self, directory):
        self.port, controller = free_port(), f"127.0.0.1:{free_port()}"
        self.address, self.logs, self.file = f"127.0.0.1:{self.port}", directory / "logs", directory / "settings"
        self.settings = {"bootstrap.servers": self.address, "log_level": 0}
        self.file.write_text(f"""
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://{self.address},CONTROLLER://{controller}
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@{controller}
            broker.heartbeat.interval.ms=300
            broker.session.timeout.ms=4000
            offsets.topic.replication.factor=1
            offsets.topic.num.partitions=1
            group.initial.rebalance.delay.ms=0
            group.min.session.timeout.ms=1000
            auto.create.topics.enable=true
            log.cleaner.enable=false
            log.dirs={self.logs}""")
        self.java = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", jars()]
        self.java.append("-Dorg.slf4j.simpleLogger.defaultLogLevel=error")
        subprocess.run([*self.java, "kafka.tools.StorageTool", "format", "-t", "tests", "-c", self.file], check=True)

    def start(self):
        self.process = subprocess.Popen([*self.java, "kafka.Kafka", self.file])
        wait_for(lambda: listens(self.port))
        self.admin = admin.AdminClient(self.settings)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def partitions(self, topic):
        found = self.admin.list_topics(timeout=TIMEOUT_S).topics.get(topic)
        return len(found.partitions) if found else 0

    def create(self, topic, partitions, config=None):
        self.admin.create_topics([admin.NewTopic(topic, partitions, 1, config=config or {})])[topic].result()
        wait_for(lambda: self.partitions(topic))

    def delete(self, topic):
        self.admin.delete_topics([topic])[topic].result()
        wait_for(lambda: not self.partitions(topic))

    def configure(self, topic, name, value):
        entry = admin.ConfigEntry(name, value, incremental_operation=admin.AlterConfigOpType.SET)
        resource = admin.ConfigResource("topic", topic, incremental_configs=[entry])
        self.admin.incremental_alter_configs([resource])[resource].result()

    def expire(self, topic):
        """Removes all messages, as retention does."""
        ends = [TopicPartition(topic, number, OFFSET_END) for number in range(self.partitions(topic))]
        for deleted in self.admin.delete_records(ends).values():
            deleted.result()

    def write(self, topic, records):
        producer = Producer(self.settings | {"max.in.flight": 1})
        for record in records:
            producer.produce(topic, **record)
        assert producer.flush(TIMEOUT_S) == 0

    def read(self, topic):
        """The messages of each partition."""
        partitions = [[] for _ in range(self.partitions(topic))]
        unfinished = set(range(len(partitions)))
        settings = {"group.id": "reader", "enable.auto.commit": False, "enable.partition.eof": True}
        with closing(Consumer(self.settings | settings | {"fetch.wait.max.ms": 10})) as consumer:
            consumer.assign([TopicPartition(topic, number, OFFSET_BEGINNING) for number in unfinished])
            while unfinished:
                message = consumer.poll(TIMEOUT_S)
                if message.error():
                    assert message.error().code() == KafkaError._PARTITION_EOF
                    unfinished.discard(message.partition())
                else:
                    partitions[message.partition()].append(message)
        return partitions


def header(message, name):
    return dict(message.headers())[name].decode()
