"""Archiving meets kills, a lost store and damaged objects. FARTHING_TEST_S3 selects a real S3 server."""

import contextlib
import json
import os
import re
import socket
import subprocess
import threading
import time
import urllib.parse

import boto3
import pytest
from farthing import Client, Ledger, Leg, NewAccount, Transaction
from moto.server import ThreadedMotoServer
from waiting import wait_for

REQUEST = re.compile(rb"[A-Z]+ /\S* HTTP/1.1")


class Link:
    """Forwards to the store, and shows each request line to a hook first."""

    def __init__(self, target):
        self.target, self.hook, self.is_up = target, lambda line: None, True
        self.listener = socket.create_server(("127.0.0.1", 0))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near = self.listener.accept()[0]
                far = socket.create_connection(self.target)
                for ends in [(near, far), (far, near)]:
                    threading.Thread(target=self.pump, args=ends, daemon=True).start()

    def pump(self, source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                if line := REQUEST.match(data):
                    self.hook(line[0].decode())
                if not self.is_up:
                    break
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Site:
    def __init__(self, directory, endpoint):
        self.directory, address = directory, urllib.parse.urlsplit(endpoint)
        self.link = Link((address.hostname, address.port))
        keys = {"aws_access_key_id": "test", "aws_secret_access_key": "secret"}
        s3 = boto3.resource("s3", endpoint_url=endpoint, region_name="us-east-1", **keys)
        self.bucket = s3.create_bucket(Bucket=f"a{time.time_ns()}")
        self.url, self.count = f"s3://{self.bucket.name}/prod", 0
        (directory / "scratch").mkdir()
        self.env = (
            os.environ
            | {name.upper(): value for name, value in keys.items()}
            | {
                "AWS_ENDPOINT": f"http://127.0.0.1:{self.link.listener.getsockname()[1]}",
                "AWS_ALLOW_HTTP": "true",
                "FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608",
                "FARTHING_NODE_DISK_BALLAST_BYTES": "0",
                "TMPDIR": str(directory / "scratch"),
            }
        )

    def start(self, line, cluster="live", errors=subprocess.PIPE):
        command = [os.environ["FARTHING_BIN"], "-o", "json", "--dir", self.directory / cluster, *line.split()]
        return subprocess.Popen(command, env=self.env, stdout=subprocess.PIPE, stderr=errors, text=True)

    def run(self, line, cluster="live", succeeds=True):
        process = self.start(line, cluster)
        out, errors = process.communicate(timeout=180)
        assert (process.returncode == 0) == succeeds, errors
        return json.loads(out or "null") if succeeds else errors

    def client(self, cluster="live"):
        endpoints = [node["client_address"] for node in self.run("cluster status", cluster)["nodes"]]
        return Client(endpoints, identity=self.directory / cluster / "certs/client-admin")

    def pay(self, client):
        """Returns the first transfer's id."""
        keys, self.count = range(self.count, self.count + 300), self.count + 300
        results = client.create_transactions(Transaction(f"k{key}", [Leg.transfer("a", "b", "1")]) for key in keys)
        assert all(results)
        return results[0].transfer_ids[0]

    def archived(self):
        return self.run("archive list")["archived_sequence"]

    def assert_whole(self, client, cluster="live"):
        assert client.get_accounts(["b"])[0].balance == self.count
        assert self.run("verify", cluster)["ok"]

    def assert_served(self, transfer_id):
        """The live cluster names the archive that has the transfer."""

        def error():
            process = self.start(f"transfer get {transfer_id}")
            return process.communicate()[1]

        wait_for(lambda: "ARCHIVED" in error())
        self.run(f"archive serve {re.search(r's3://[^ ,]+', error())[0]}", "old")
        with self.client("old") as old:
            assert old.get_transfers([transfer_id])[0].amount == 1


@pytest.fixture
def site(tmp_path):
    with contextlib.ExitStack() as stack:
        if not (endpoint := os.environ.get("FARTHING_TEST_S3")):
            server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
            server.start()
            stack.callback(server.stop)
            endpoint = f"http://127.0.0.1:{server.get_host_and_port()[1]}"
        site = Site(tmp_path, endpoint)
        stack.callback(site.link.listener.close)
        for cluster in ("live", "old", "restored"):
            stack.callback(lambda cluster=cluster: site.start("cluster kill all", cluster).communicate())
        site.run("cluster up --nodes 1")
        site.run("archive retention 1s --allow-short")
        yield site


@pytest.fixture
def client(site):
    with site.client() as client:
        assert all(client.create_ledgers([Ledger(1, "XXX", scale=0)]))
        assert all(client.open_accounts([NewAccount("a", 1), NewAccount("b", 1)]))
        yield client


def test_nothing_is_pruned_until_a_restore_has_verified(site, client):
    first = site.pay(client)
    site.pay(client)
    time.sleep(1.1)
    for step in [
        "PUT .*/pending/",
        "PUT .*/files/",
        "PUT .*/bases/",
        "GET .*/archives/.*/files/",
        "PUT .*/archive.json",
    ]:
        process = site.start(f"archive create {site.url}")

        def kill(line, step=step, process=process):
            if re.match(step, line):
                process.kill()

        site.link.hook = kill
        assert "archived:" not in process.communicate(timeout=120)[1]
        assert (process.returncode, site.archived()) == (-9, 0), step
        assert client.get_transfers([first])[0].amount == 1
        site.pay(client)
    assert site.run("archive list")["sealed_sequence"] > 0
    # The seal alone already refuses what would change the archived rows.
    assert client.create_transactions([Transaction("r", [Leg.refund(first)])])[0].refusal.reason == "ORIGINAL_ARCHIVED"

    def corrupt(line):
        """A store that returns other bytes than it took."""
        if found := re.match(r"PUT /[^/]+/(\S+)/bases/", line):
            damage(found[1])

    def damage(folder):
        for item in site.bucket.objects.filter(Prefix=f"{folder}/files/"):
            if item.key.endswith(".sst"):
                item.put(Body=bytes(item.size))

    damage(f"prod/archives/{site.run('archive list')['sealed_sequence']:020}")
    site.link.hook = corrupt
    assert "corrupt" in site.run(f"archive create {site.url}", succeeds=False)
    assert site.archived() == 0

    site.link.hook = lambda line: None
    [archive] = site.run(f"archive create {site.url}")["archives"]
    site.assert_served(first)
    site.assert_whole(client)
    assert list((site.directory / "scratch").iterdir()) == []
    assert "only copy" in site.run(f"backup prune {archive['location']} --keep 1", succeeds=False)
    damage(f"prod/archives/{archive['last_sequence']:020}")
    advice = site.run(f"backup verify {archive['location']}", succeeds=False)
    assert "versioning or a copy" in advice and "backup create" not in advice


def test_the_backup_service_waits_out_an_outage_and_retention_spares_archives(site, client):
    first, log = site.pay(client), site.directory / "follow.log"
    site.pay(client)

    def fail(line):
        if re.match("PUT .*/archives/.*/files/", line):
            site.link.is_up = False

    site.link.hook = fail
    with log.open("w") as errors:
        follow = site.start(f"backup follow {site.url} --archive --every 200ms --base-every 2s --keep 1", errors=errors)
    try:
        wait_for(lambda: not site.link.is_up)
        for _ in range(5):
            site.pay(client)
            time.sleep(0.4)
        assert site.archived() == 0
        site.link.hook, site.link.is_up = lambda line: None, True
        wait_for(lambda: site.pay(client) and len(site.run("archive list")["archives"]) >= 2)
        removals = log.read_text().count("removed:")
        wait_for(lambda: site.pay(client) and log.read_text().count("removed:") > removals)
    finally:
        follow.kill()
        follow.communicate()
    site.assert_served(first)
    site.run(f"backup create {site.url}")
    site.run(f"backup restore {site.url} --nodes 1", "restored")
    site.run("cluster up", "restored")
    with site.client("restored") as restored:
        site.assert_whole(restored, "restored")
        [repeat] = restored.create_transactions([Transaction("k0", [Leg.transfer("a", "b", "1")])])
        assert repeat.refusal.reason == "ARCHIVED"


def test_the_backup_role_archives_but_sets_no_retention_and_operates_no_cluster(site, client):
    site.run("cert client backup")
    site.run("role assign client/backup service.backup")
    assert "built in" in site.run("role set service.backup operate", succeeds=False)
    identity = f"--identity {site.directory}/live/certs/client-backup"
    assert "govern" in site.run(f"{identity} archive retention 30d", succeeds=False)
    assert "operate" in site.run(f"{identity} cluster transfer-leader 1", succeeds=False)
    first = site.pay(client)
    site.pay(client)
    time.sleep(1.1)
    assert len(site.run(f"{identity} archive create {site.url}")["archives"]) == 1
    site.assert_served(first)
