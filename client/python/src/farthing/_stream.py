"""Streams of transfers or transactions, with a number and a deadline for each request."""

from __future__ import annotations

import contextlib
import math
import os
import threading
import time
from typing import Any

import grpc

from . import _process, errors
from ._duplex import Duplex
from ._failure import Failure, failure_of, lost, refusal_of, unsent
from ._headers import LAST_SEEN, TRACEPARENT, Metadata
from ._proto import billing_pb2, packed_pb2
from ._waiting import Waiter, in_thread

TRANSACTIONS = "/farthing.v1.Billing/CreateTransactionsStream"
REQUESTS: dict[str, Any] = {
    "/farthing.v1.Packed/SubmitStream": packed_pb2.SubmitRequest,
    TRANSACTIONS: billing_pb2.TransactionsRequest,
}
"""The request type of each stream, by path."""

# A stream outlasts the work between a typical hold and its settlement, because opening one costs a round trip.
_IDLE_S = 30.0
_FORK_WAIT_S = 1.0
_open: set[Stream] = set()


class Streams:
    """The open streams of a client. It opens another only if all that fit are busy. Any thread may use it."""

    def __init__(self) -> None:
        self._streams: set[Stream] = set()

    async def exchange(
        self,
        waiter: Waiter,
        address: str,
        channel: grpc.Channel,
        path: str,
        request: bytes,
        reply: Any,
        deadline: float,
        metadata: Metadata,
    ) -> tuple[Any, dict[str, Any]]:
        """The reply, and the metadata of its stream. Raises Failure."""
        # A node's history cannot change while a stream is open.
        key = channel, path, [pair for pair in metadata if pair[0] != LAST_SEEN]
        stream = None
        try:
            for candidate in self._streams.copy():
                if candidate.key == key and candidate.claim():
                    stream = candidate
                    break
            else:
                stream = Stream(address, key, Duplex(channel, path, metadata), self._streams)
                await stream.open(waiter, deadline)
            response = await stream.exchange(waiter, path, request, reply, deadline)
        except BaseException:
            # Also after a cancellation. The stream may be silent, or may yet deliver this request's reply.
            if stream:
                stream.close()
            raise
        stream.release()
        if response.HasField("refusal"):
            raise refusal_of(address, response.refusal)
        return response, stream.headers


class Stream:
    """Carries one request at a time, so a timeout affects no other. The call that opened or claimed it may send."""

    def __init__(self, address: str, key: object, call: Duplex, pool: set[Stream]) -> None:
        self._address, self.key, self._call, self._pool = address, key, call, pool
        self.headers: dict[str, Any] = {}
        self._lock = threading.Lock()
        self._number = 0
        self._idle_since: float | None = None
        self._waiting: tuple[Waiter, Any] | None = None
        self._reply: bytes | None = None
        self._status: Any = None
        self._ended = threading.Event()

    async def open(self, waiter: Waiter, deadline: float) -> None:
        """Waits until the node accepts the stream. No request has been sent, so a failure leaves no doubt."""
        self._waiting = waiter, (signal := waiter.signal())
        _process.in_flight[self] = os.getpid()
        try:
            in_thread(self._read)
        except RuntimeError as error:
            self.close()
            self._read()
            raise unsent(errors.NotReachable(f"{self._address}: {error}")) from None
        await waiter.wait(signal, deadline)
        if self._status is not None:
            failure = failure_of(self._address, self._status)
        elif not self.headers:
            failure = lost(f"{self._address}: timed out opening a stream")
        else:
            return
        failure.nothing_happened = True
        raise failure

    async def exchange(self, waiter: Waiter, path: str, request: bytes, reply: Any, deadline: float) -> Any:
        self._number += 1
        left_ms = max(1, math.ceil((deadline - time.monotonic()) * 1000))
        envelope = REQUESTS[path](request_number=self._number, deadline_ms=left_ms)
        if (traceparent := TRACEPARENT.get()) and path == TRANSACTIONS:
            envelope.traceparent = traceparent
        self._reply, self._waiting = None, (waiter, signal := waiter.signal())
        if not self._call.send(request + envelope.SerializeToString()):
            raise unsent(errors.NotReachable(f"{self._address}: the stream ended before the request was sent"))
        await waiter.wait(signal, deadline)
        data, self._reply = self._reply, None
        if data is None:
            raise self._no_reply()
        response = reply.FromString(data)
        if response.request_number != self._number:
            raise lost(f"{self._address}: the stream has no response to the request")
        return response

    def claim(self) -> bool:
        """Takes an idle stream for a request. False if it is busy or has ended."""
        with self._lock:
            idle_since, self._idle_since = self._idle_since, None
            return idle_since is not None and self._status is None

    def release(self) -> None:
        self._idle_since = time.monotonic()

    def close(self) -> None:
        self._call.cancel()

    def close_if_idle(self, seconds: float = 0.0) -> bool:
        with self._lock:
            if self._idle_since is None or time.monotonic() - self._idle_since < seconds:
                return False
            self._idle_since = None
        self.close()
        return True

    def join(self, deadline: float) -> None:
        if self._ended.wait(deadline - time.monotonic()):
            self._call.join(deadline)

    def _no_reply(self) -> Failure:
        if self._status is None:
            return lost(f"{self._address}: timed out waiting for the response")
        # The status is about the stream. Whatever it says, the request may have been applied.
        return lost(f"{self._address}: {self._status.details() or 'the stream ended without a response'}")

    def _read(self) -> None:
        self._pool.add(self)
        _open.add(self)
        # If no thread can start, the stream stays open while it is idle.
        with contextlib.suppress(RuntimeError):
            in_thread(self._close_when_idle)
        try:
            self._status = self._call.read(self._on_headers, self._on_reply)
        finally:
            self._pool.discard(self)
            _open.discard(self)
            del _process.in_flight[self]
            self._ended.set()
            self._wake()

    def _on_headers(self, headers: Any) -> None:
        # A node always sends its cluster id. gRPC reports a failure as empty headers, and the status follows.
        if headers:
            self.headers = dict(headers)
            self._wake()

    def _on_reply(self, reply: bytes) -> None:
        self._reply = reply
        self._wake()

    def _wake(self) -> None:
        with self._lock:
            waiting, self._waiting = self._waiting, None
        if waiting:
            waiting[0].wake([waiting[1]])

    def _close_when_idle(self) -> None:
        while not self._ended.wait(_IDLE_S / 4):
            self.close_if_idle(_IDLE_S)


def _before_fork() -> None:
    """gRPC resets its connections in a child only if no call is open, so an idle client must have none."""
    deadline = time.monotonic() + _FORK_WAIT_S
    for stream in [it for it in _open.copy() if it.close_if_idle()]:
        stream.join(deadline)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_child=_open.clear)
