"""Metering through an edge with both clients, against a scripted edge and a scripted node on loopback."""

import asyncio
import socket
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import farthing as f
import grpc
import pytest
from farthing import metering
from farthing._proto.meter_pb2 import MeterReply, MeterRequest
from test_scripted import ID, LOST, OK, Server, done

HELD = MeterReply(result={"status": "ok"}, ticket=b"ticket")
DECIDED = MeterReply(result={"status": "ok"})
REFERRED = MeterReply()


class Listener(Server):
    """Also records the method of every call, including the search for a leader."""

    def __init__(self) -> None:
        super().__init__()
        self.methods: list[str] = []
        self.grpc = grpc.server(ThreadPoolExecutor(8), [self])
        self.address = f"127.0.0.1:{self.grpc.add_insecure_port('127.0.0.1:0')}"
        self.grpc.start()

    def service(self, details: Any) -> Any:
        self.methods.append(details.method)
        return super().service(details)

    def steps(self) -> list[tuple[str, bytes]]:
        return [(sent.transaction.key, sent.ticket) for sent in map(MeterRequest.FromString, self.requests)]


def listen() -> Iterator[Listener]:
    listener = Listener()
    yield listener
    listener.grpc.stop(None)
    assert not listener.script


node, edge = pytest.fixture(listen, name="node"), pytest.fixture(listen, name="edge")


@pytest.fixture(params=[f.Client, f.AsyncClient])
def client(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, node: Listener, edge: Listener) -> Any:
    # A stall must not cause a request that the script does not expect.
    monkeypatch.setattr("farthing._channels._ATTEMPT_TIMEOUT_S", 60)
    client = request.param(node.address, metering_edge=edge.address, deadline_s=60)
    yield client
    done(client.close())


def meter(client: Any, key: str, cost: str | None = "0.5", **options: Any) -> metering.MeteredCall:
    """Without a cost, the work raises ZeroDivisionError."""
    manager = client.meter(key, "wallet", "revenue", estimate="1", **options)

    def work(call: metering.MeteredCall) -> metering.MeteredCall:
        if cost is None:
            raise ZeroDivisionError
        call.charge(cost)
        return call

    async def run() -> metering.MeteredCall:
        async with manager as call:
            return work(call)

    if isinstance(client, f.AsyncClient):
        return asyncio.run(run())
    with manager as call:
        return work(call)


@pytest.mark.parametrize("background", [False, True])
def test_a_call_that_the_edge_decides_needs_no_node(
    client: Any, node: Listener, edge: Listener, background: bool
) -> None:
    edge.script = [HELD, DECIDED, HELD, DECIDED, DECIDED, DECIDED]
    assert meter(client, "a", background=background).result or background
    done(client.flush())
    with pytest.raises(ZeroDivisionError):
        meter(client, "b", None, background=background)
    done(client.flush())
    assert done(client.settle_call("c", "1"))
    done(client.void_call("d"))
    done(client.close())
    ended = [("a", b""), ("a:cost", b"ticket"), ("b", b""), ("b:void", b"ticket")]
    assert edge.steps() == [*ended, ("c:cost", b""), ("d:void", b"")]
    assert (set(edge.methods), node.methods) == ({"/farthing.edge.v1.Meter/Transact"}, [])


@pytest.mark.parametrize("background", [False, True])
def test_the_edge_can_leave_any_step_to_the_ledger(
    client: Any, node: Listener, edge: Listener, background: bool
) -> None:
    edge.script, node.script = [REFERRED, HELD, REFERRED, REFERRED], [OK] * 4
    for key in "ab":
        meter(client, key, background=background)
        done(client.flush())
    done(client.void_call("c"))
    assert edge.steps() == [("a", b""), ("b", b""), ("b:cost", b"ticket"), ("c:void", b"")]
    booked = [request.transactions[0] for request in node.submitted]
    assert [transaction.key for transaction in booked] == ["a", "a:cost", "b:cost", "c:void"]
    assert booked[0] == MeterRequest.FromString(edge.requests[0]).transaction


def test_a_conflict_has_the_edges_payment(client: Any, node: Listener, edge: Listener) -> None:
    conflict = {"status": "key_conflict"}
    edge.script = [MeterReply(result=conflict, payment={"id": ID, "status": "paid"}), MeterReply(result=conflict)]
    for status in ("paid", None):
        with pytest.raises(f.AlreadyMetered) as raised:
            meter(client, "a")
        assert getattr(raised.value.payment, "status", None) == status
    assert not node.methods


def test_a_refusal_is_certain_only_without_a_lost_response(client: Any, node: Listener, edge: Listener) -> None:
    refused = MeterReply(result={"status": "refused", "refusal": {"reason": "PERMISSION_DENIED"}})
    edge.script = [refused, LOST, refused, LOST, MeterReply(result={"status": "exceeds_credits"})]
    for kind in (f.Refused, f.UnknownOutcome, f.Declined):
        with pytest.raises(kind):
            meter(client, "a")
    assert edge.requests[1] == edge.requests[2]
    assert not node.methods


def test_an_unreachable_edge_is_an_unknown_outcome(client: Any, node: Listener) -> None:
    # A port that is bound and does not listen refuses connections.
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        cut_off = type(client)(node.address, metering_edge=f"127.0.0.1:{closed.getsockname()[1]}", deadline_s=0.3)
        with pytest.raises(f.UnknownOutcome):
            meter(cut_off, "a")
        with pytest.raises(f.Unsettled) as raised:
            done(cut_off.settle_call("a", "1"))
        done(cut_off.close())
    assert isinstance(raised.value.cause, f.UnknownOutcome)
    assert not node.methods


def test_the_background_settles_without_new_threads(
    client: Any, edge: Listener, monkeypatch: pytest.MonkeyPatch
) -> None:
    start = threading.Thread.start

    def refuse(thread: threading.Thread) -> None:
        if thread.name.startswith("farthing"):
            raise RuntimeError("can't create new thread at interpreter shutdown")
        start(thread)

    monkeypatch.setattr(threading.Thread, "start", refuse)
    edge.script = [HELD, DECIDED]
    meter(client, "a", background=True)
    done(client.flush())
    assert edge.steps()[1] == ("a:cost", b"ticket")


def test_an_api_key_is_invalid(client: Any, node: Listener, edge: Listener) -> None:
    with pytest.raises(ValueError, match="metering_edge cannot be used with api_key"):
        type(client)(node.address, metering_edge=edge.address, api_key=f"fk_{'1' * 16}_{'2' * 64}")
