"""Streams and files that expire, reject or lose events."""

import asyncio
import json
import os
import shutil

import nats
import pytest
from sink_support import free_port, listens, wait_for


class Stream:
    def __init__(self, port):
        self.url = f"nats://127.0.0.1:{port}"

    def call(self, method, *arguments, **options):
        async def call():
            async with await nats.connect(self.url) as connection:
                return await getattr(connection.jetstream(), method)(*arguments, **options)

        return asyncio.run(call())

    def set(self, method, **limits):
        self.call(method, name="FARTHING", subjects=["farthing.>"], **limits)

    def state(self):
        return self.call("stream_info", "FARTHING").state

    def sequences(self):
        positions = range(self.state().first_seq, self.state().last_seq + 1)
        return [int(self.call("get_msg", "FARTHING", position).headers["ce-id"]) for position in positions]


@pytest.fixture
def stream(spawn):
    port = free_port()
    spawn(shutil.which("nats-server") or "/usr/sbin/nats-server", *f"-js -a 127.0.0.1 -p {port} -sd nats".split())
    wait_for(lambda: listens(port))
    return Stream(port)


def test_a_stream_whose_messages_have_expired_resumes(stream, books, sink):
    flags = f"nats --server {stream.url} {books.filter}"
    stream.set("add_stream", max_age=0.2)
    sink(f"{flags} --until {books.pay(10)}").exits()
    wait_for(lambda: stream.state().messages == 0)
    stream.set("update_stream", max_age=3600)
    sink(f"{flags} --until {books.pay(5)}").exits()
    assert stream.sequences() == books.sequences[10:]

    # The checkpoint does not apply to another stream of the same name.
    stream.call("delete_stream", "FARTHING")
    stream.set("add_stream", max_age=3600)
    for _ in range(15):
        stream.call("publish", "farthing.other")
    stream.call("purge_stream", "FARTHING")
    sink(f"{flags} --until {books.pay(1)}").exits()
    assert stream.sequences() == books.sequences


def test_an_event_above_max_msg_size_stalls_the_sink(stream, books, sink):
    stream.set("add_stream", max_msg_size=16384)
    _, large, end = books.pay(3), books.pay(1, legs=64), books.pay(3)
    running = sink(f"nats --server {stream.url} {books.filter}")
    assert "max_msg_size" in running.stalls("too_large", f"event {large}")["waiting_for"]
    assert stream.sequences() == books.sequences[:3]
    stream.set("update_stream", max_msg_size=-1)
    running.reaches(end)
    assert stream.sequences() == books.sequences


def test_an_idle_sink_refills_a_deleted_stream(stream, books, sink):
    running = sink(f"nats --server {stream.url} --create {books.filter}")
    running.reaches(books.pay(5))
    stream.call("delete_stream", "FARTHING")
    running.wait(lambda report: report["delivered"] == 10)
    assert stream.sequences() == books.sequences


@pytest.mark.parametrize("damage", [os.remove, lambda path: os.truncate(path, 2000)], ids=["deleted", "truncated"])
def test_the_open_file_is_rewritten(books, sink, tmp_path, damage):
    running = sink(f"file --to events {books.filter}")
    running.reaches(books.pay(10))
    [path] = tmp_path.glob("events/*.ndjson")
    damage(path)
    running.reaches(books.pay(10))
    assert [int(json.loads(line)["id"]) for line in path.read_text().splitlines()] == books.sequences
    assert "will be delivered again" in running.log.read_text()
