"""Merges concurrent calls into requests. It makes one attempt per call; each caller retries for itself."""

from __future__ import annotations

import contextlib
import math
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import _stream, errors
from ._failure import ARCHIVE_REASONS, Failure, lost, unsent
from ._headers import TRACEPARENT, merged
from ._router import Router
from ._waiting import BLOCKING, Waiter, in_thread, run

ITEMS_MAX = 8189
BYTES_MAX = 2 << 20
_IN_FLIGHT_MAX = 4
# A request costs far more CPU time than an item. So calls wait for the one in flight, unless it is slow or many wait.
_SLOW_S = 0.025
_MANY_BYTES = 64 << 10
_IDLE_S = 5.0
# Reasons that one item can cause for a whole request.
_MAY_BE_ONE_ITEM = {"PERMISSION_DENIED", "INVALID_FIELD", "TOO_LARGE", "DISK_FULL"}


@dataclass(frozen=True, eq=False)
class Method:
    """A call whose requests can be merged. Concatenating protobuf messages concatenates their lists."""

    name: str
    reply: Any
    results: Callable[[Any], Any]
    """Extracts a response's list, with one result per item."""
    request: Callable[[bytes], bytes] = bytes
    """Makes a request from concatenated parts."""
    weight_max: int = ITEMS_MAX


@dataclass(slots=True)
class Part:
    """One caller's encoded items."""

    data: bytes
    count: int
    weight: int
    """What it counts towards the method's limit."""
    alone: bool = False


@dataclass(slots=True, eq=False)
class _Call:
    part: Part
    deadline: float
    signal: Any
    calls_max: int
    """The most calls that its request may carry."""
    traceparent: str
    sent: bool = False
    result: tuple[Any, Any] | Failure | None = None


class Batcher:
    """A bounded queue for one method. Its sender threads start on demand and end when idle.

    A lone caller of a stream sends its own request, because handing it to a thread costs more than building it.
    """

    def __init__(self, router: Router, waiter: Waiter, method: Method, bytes_max: int) -> None:
        self._router, self._waiter, self._method, self._bytes_max = router, waiter, method, bytes_max
        self._lock = threading.Lock()
        self._arrived = threading.Condition(self._lock)
        self._queue: deque[_Call] = deque()
        self._bytes = self._senders = self._in_flight = 0
        self._sent_at = -math.inf
        self._is_stream = f"/farthing.v1.{method.name}" in _stream.REQUESTS
        self._is_caller_sending = False
        # After a shared request its callers return together, and the first must not leave without the others.
        self._was_shared = False

    async def attempt(self, part: Part, deadline: float) -> tuple[Any, Any]:
        """The part's own results and the shared response. Raises Failure."""
        if deadline <= time.monotonic():
            raise unsent(errors.DeadlineExceeded("timed out before the request was sent"))
        if self._is_stream and (address := self._router.known_leader()) and self._claim_if_idle():
            try:
                return await self._send(self._waiter, address, part.data, part.count, deadline)
            finally:
                with self._lock:
                    self._is_caller_sending = False
                    self._wake_sender()
        call = _Call(part, deadline, self._waiter.signal(), 1 if part.alone else ITEMS_MAX, TRACEPARENT.get())
        with self._lock:
            if self._bytes and self._bytes + len(part.data) > self._bytes_max:
                raise unsent(errors.Overloaded("OVERLOADED", "the client's queue is full"))
            self._bytes += len(part.data)
            self._queue.append(call)
            self._wake_sender()
        try:
            await self._waiter.wait(call.signal, deadline)
        finally:
            result = call.result or self._abandon(call)
        if isinstance(result, Failure):
            raise result.copy()
        return result

    def fail_queued(self, failure: Failure) -> None:
        with self._lock:
            calls = list(self._queue)
            self._queue.clear()
            self._bytes = 0
            for call in calls:
                call.result = failure
        self._waiter.wake([call.signal for call in calls])

    def _claim_if_idle(self) -> bool:
        with self._lock:
            if self._queue or self._in_flight or self._is_caller_sending or self._was_shared:
                return False
            self._is_caller_sending, self._sent_at = True, time.monotonic()
            return True

    def _abandon(self, call: _Call) -> tuple[Any, Any] | Failure:
        """Ends a call that timed out or was cancelled. Senders skip calls that have a result."""
        with self._lock:
            if call.result is None:
                queued = unsent(errors.DeadlineExceeded("timed out before the request was sent"))
                call.result = lost("timed out waiting for the response") if call.sent else queued
            return call.result

    def _is_due(self) -> bool:
        return bool(self._queue) and (
            not (self._in_flight or self._is_caller_sending)
            or self._queue[0].calls_max < ITEMS_MAX
            or self._bytes >= _MANY_BYTES
            or time.monotonic() > self._sent_at + _SLOW_S
        )

    def _wake_sender(self) -> None:
        if not self._is_due():
            return
        if self._senders > self._in_flight:
            self._arrived.notify()
        elif self._senders < _IN_FLIGHT_MAX:
            # If no thread can start, the calls wait for another sender or time out unsent.
            with contextlib.suppress(RuntimeError):
                in_thread(self._serve)
                self._senders += 1

    def _serve(self) -> None:
        while True:
            with self._lock:
                if not self._arrived.wait_for(self._is_due, _IDLE_S):
                    self._senders -= 1
                    return
            try:
                address = run(self._router.leader(BLOCKING, math.inf))
            except Exception as error:
                self.fail_queued(error if isinstance(error, Failure) else unsent(errors.NotReachable(repr(error))))
                continue
            if calls := self._take():
                self._finish(calls, self._send_shared(address, calls))

    def _take(self) -> list[_Call]:
        calls: list[_Call] = []
        weight, size, calls_max = 0, 0, ITEMS_MAX
        with self._lock:
            while self._queue:
                call = self._queue[0]
                if call.result is None:
                    weight, size = weight + call.part.weight, size + len(call.part.data)
                    calls_max = min(calls_max, call.calls_max)
                    if calls and (len(calls) >= calls_max or weight > self._method.weight_max or size > BYTES_MAX):
                        break
                    call.sent = True
                    calls.append(call)
                self._bytes -= len(self._queue.popleft().part.data)
            self._in_flight += bool(calls)
            self._was_shared = len(calls) > 1
            self._sent_at = time.monotonic()
            self._wake_sender()
        return calls

    def _send_shared(self, address: str, calls: list[_Call]) -> tuple[Any, Any] | Failure:
        TRACEPARENT.set(merged([call.traceparent for call in calls if call.traceparent]))
        data, count = b"".join([call.part.data for call in calls]), sum(call.part.count for call in calls)
        try:
            return run(self._send(BLOCKING, address, data, count, max(call.deadline for call in calls)))
        except Failure as failure:
            return failure

    async def _send(self, waiter: Waiter, address: str, data: bytes, count: int, deadline: float) -> tuple[Any, Any]:
        method = self._method
        try:
            reply = await self._router.attempt(
                waiter, address, method.name, method.request(data), method.reply, deadline
            )
            results = method.results(reply)
        except Failure:
            raise
        except Exception as error:
            raise lost(f"{address}: invalid response: {error!r}") from None
        if len(results) != count:
            raise lost(f"{address}: the results do not match the items")
        return results, reply

    def _finish(self, calls: list[_Call], result: tuple[Any, Any] | Failure) -> None:
        with self._lock:
            self._in_flight -= 1
            if not isinstance(result, Failure):
                start = 0
                for call in calls:
                    call.result = result[0][start : start + call.part.count], result[1]
                    start += call.part.count
            elif len(calls) > 1 and result.nothing_happened and getattr(result.error, "reason", "") in _MAY_BE_ONE_ITEM:
                # Smaller and smaller requests isolate the offending call in a few round trips.
                for call in reversed(calls):
                    call.sent, call.calls_max = False, math.ceil(len(calls) / 4)
                    self._bytes += len(call.part.data)
                    self._queue.appendleft(call)
                return
            elif len(calls) > 1 and getattr(result.error, "reason", "") in ARCHIVE_REASONS:
                # The request was applied in part, so each call retries alone and in doubt.
                shared = lost("an item of a shared request met archived history")
                for call in calls:
                    call.part.alone, call.result = True, shared
            else:
                for call in calls:
                    call.result = result
        self._waiter.wake([call.signal for call in calls])
