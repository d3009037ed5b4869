"""Webhook cursors, failing events and secrets."""

import hmac
import http.server
import json
import pathlib
import re
import struct
import subprocess
import threading
from collections import defaultdict
from datetime import datetime, timezone

import pytest
from farthing import RecordWrite
from standardwebhooks import Webhook

GUIDE = pathlib.Path(__file__).resolve().parents[4] / "docs/services/sinks.md"
HEX_SECRET = "0123456789abcdef" * 4


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        sequences = [int(event["id"]) for event in json.loads(body)]
        fails = self.server.failing in sequences
        self.server.taken[self.path] += [] if fails else sequences
        self.server.last = body, dict(self.headers)
        self.send_response(500 if fails else 200)
        self.send_header("Retry-After", self.server.retry_after)
        self.end_headers()


@pytest.fixture
def receiver():
    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.taken, server.failing, server.retry_after = defaultdict(list), None, ""
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def start(receiver, books, sink, tmp_path):
    (tmp_path / "secret").write_text(HEX_SECRET)
    common = f"webhook --secret-file secret --name {books.name} {books.filter}"
    return lambda rest: sink(f"{common} --url http://127.0.0.1:{receiver.server_port}{rest}")


def test_a_cursor_serves_one_destination(receiver, books, start):
    start(f"/a --until {books.pay(10)}").exits()
    until = f"--until {books.pay(10)}"
    assert "another destination" in start(f"/a --kind refund {until}").exits(6)
    replaces = re.search("--replaces [0-9a-f]{16}", start(f"/b {until}").exits(6))[0]
    start(f"/a {until}").exits()
    for _ in range(2):
        start(f"/b {replaces} --until {books.pay(5)}").exits()
    for other in ("/a", f"/c {replaces}"):
        start(f"{other} {until}").exits(6)
    assert receiver.taken == {"/a": books.sequences[:20], "/b": books.sequences[20:]}


def test_a_cursor_of_an_earlier_release_resumes(receiver, books, start):
    cursor = RecordWrite(4, f"cursor/sink/{books.name}".encode(), struct.pack("<QQ", 1, books.pay(5)))
    assert all(books.client.write_records([cursor]))
    until = f"--until {books.pay(5)}"
    start(f"/a {until}").exits()
    start(f"/b {until}").exits(6)
    assert receiver.taken == {"/a": books.sequences[5:]}


@pytest.mark.parametrize("index", [0, 77, 200])
def test_only_the_failing_event_is_dead_lettered(receiver, books, start, tmp_path, index):
    end = books.pay(201)
    receiver.failing = books.sequences.pop(index)
    start(f"/a --attempts 3 --dead-letters dead --until {end}").exits(6)
    assert receiver.taken["/a"] == books.sequences
    letter = json.loads(next(tmp_path.glob("dead/*.ndjson")).read_text())
    assert int(letter["event"]["id"]) == receiver.failing and "3 times" in letter["reason"]


def test_a_stall_names_the_failing_event(receiver, books, start):
    receiver.failing, end = books.pay(20), books.pay(20)
    running = start("/a")
    running.stalls("rejected", f"event {receiver.failing}: the receiver answers 500")
    assert receiver.taken["/a"] == books.sequences[:19]
    receiver.failing = None
    running.reaches(end)
    assert receiver.taken["/a"] == books.sequences


def test_a_long_retry_after_is_reported_with_the_growing_lag(receiver, books, start):
    receiver.failing, receiver.retry_after = books.pay(1), "3600"
    running = start("/a")
    running.stalls("rejected", "500")
    end = books.pay(5)
    assert running.wait(lambda report: report["newest_sequence"] >= end)["retries"] == 1


def test_a_hex_secret_signs_as_before_and_rotates_to_the_guides_secret(receiver, books, start, tmp_path):
    start(f"/a --until {books.pay(1)}").exits()
    body, headers = receiver.last
    old, sent = Webhook(HEX_SECRET.encode()), datetime.fromtimestamp(int(headers["webhook-timestamp"]), timezone.utc)
    assert headers["webhook-signature"] == old.sign(headers["webhook-id"], sent, body.decode())

    generate = re.search("^(.*) > secret$", GUIDE.read_text(), re.MULTILINE)[1]
    secret = subprocess.check_output(generate, shell=True, text=True)
    (tmp_path / "next").write_text(secret)
    start(f"/a --next-secret-file next --until {books.pay(1)}").exits()
    body, headers = receiver.last
    assert old.verify(body, headers) and Webhook(secret.strip()).verify(body, headers)
    signature = hmac.new(HEX_SECRET.encode(), f"{headers['farthing-timestamp']}.".encode() + body, "sha256")
    assert headers["farthing-signature"] == f"v1={signature.hexdigest()}"

    (tmp_path / "next").replace(tmp_path / "secret")
    start(f"/a --until {books.pay(1)}").exits()
    assert Webhook(secret.strip()).verify(*receiver.last)
