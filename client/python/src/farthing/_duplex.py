"""A bidirectional gRPC call on which each message gets one reply.

grpcio's public API passes every message through two threads of its own, which costs more CPU time than the rest of a
call. So the SDK uses the binding below that API where it can. That binding is private, and only this module names it.
"""

from __future__ import annotations

import contextlib
import queue
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any, Protocol

import grpc

from . import _process
from ._headers import Metadata

_REENTRANT = type(threading.RLock())


class Duplex(Protocol):
    def read(self, on_headers: Callable[[Any], None], on_reply: Callable[[bytes], None]) -> Any:
        """Blocks until the call ends. Returns its status, with the methods of a gRPC error."""

    def send(self, message: bytes) -> bool:
        """Does not block. The previous message must have its reply. False if the call had ended, so nothing is sent."""

    def cancel(self) -> None: ...

    def join(self, deadline: float) -> None:
        """After the call has ended, waits for any thread that gRPC ran for it."""


def start(channel: grpc.Channel, path: str, metadata: Metadata) -> Duplex:
    # Under gevent, each direct call would occupy a thread of the hub's small pool.
    if not _process.has_gevent():
        # A later grpcio may change the binding, and an interceptor hides it.
        with contextlib.suppress(ImportError, AttributeError, TypeError):
            return _Direct(channel, path, metadata)
    return _Public(channel, path, metadata)


def release_locks(error: BaseException) -> None:
    """Releases a lock of gRPC that this thread kept because a signal handler raised `error`.

    gRPC guards a channel with a Condition, whose `with` methods are Python code. A signal that arrives during a write
    is handled on entry to `__exit__`, and every other thread that uses the channel would then block forever.
    """
    for frame, _ in traceback.walk_tb(error.__traceback__):
        if frame.f_code.co_name in ("__enter__", "__exit__"):
            condition = frame.f_locals.get("self")
            # gRPC's locks are reentrant, so they refuse a release by a thread that does not hold them.
            if isinstance(condition, threading.Condition) and isinstance(vars(condition)["_lock"], _REENTRANT):
                with contextlib.suppress(RuntimeError):
                    condition.release()


class _Direct:
    """The sender's thread writes. The reader wakes once per reply, because one batch both sends and receives."""

    def __init__(self, channel: Any, path: str, metadata: Metadata) -> None:
        from grpc._cython import cygrpc  # type: ignore[attr-defined]

        self._send, self._receive = cygrpc.SendMessageOperation, cygrpc.ReceiveMessageOperation
        headers, status = cygrpc.ReceiveInitialMetadataOperation(0), cygrpc.ReceiveStatusOnClientOperation(0)
        batches = [((cygrpc.SendInitialMetadataOperation(metadata, 0), headers), headers), ((status,), status)]
        flags = cygrpc.PropagationConstants.GRPC_PROPAGATE_DEFAULTS
        self._call = channel._channel.segregated_call(flags, path.encode(), None, None, metadata, None, batches)
        self._headers, self._status = headers, status

    def read(self, on_headers: Callable[[Any], None], on_reply: Callable[[bytes], None]) -> Any:
        while True:
            operation = self._call.next_event().tag
            if operation is self._headers:
                on_headers(operation.initial_metadata())
            elif operation is self._status:
                # Other batches may complete after the status. gRPC frees the call with the last one, and a further
                # read would crash. Until then it accepts an empty batch, which brings the loop back here.
                if not self._call.operate((), self._status):
                    return _Status(self._status)
            elif (reply := operation.message()) is not None:
                on_reply(reply)

    def send(self, message: bytes) -> bool:
        receive = self._receive(0)
        return bool(self._call.operate((self._send(message, 0), receive), receive))

    def cancel(self) -> None:
        self._call.cancel(grpc.StatusCode.CANCELLED.value[0], "cancelled by the client")

    def join(self, deadline: float) -> None:
        pass


class _Status:
    def __init__(self, operation: Any) -> None:
        self._number, self.details = operation.code(), operation.details
        self.trailing_metadata = operation.trailing_metadata

    def code(self) -> grpc.StatusCode:
        return next((it for it in grpc.StatusCode if it.value[0] == self._number), grpc.StatusCode.UNKNOWN)


class _Public:
    def __init__(self, channel: grpc.Channel, path: str, metadata: Metadata) -> None:
        self._messages: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        method: Any = channel.stream_stream(path)
        self._call = method(iter(self._messages.get, None), metadata=metadata)
        self._pollers: queue.SimpleQueue[threading.Thread] = queue.SimpleQueue()
        self._call.add_callback(lambda: self._pollers.put(threading.current_thread()))

    def read(self, on_headers: Callable[[Any], None], on_reply: Callable[[bytes], None]) -> Any:
        on_headers(self._call.initial_metadata())
        with contextlib.suppress(grpc.RpcError):
            for reply in self._call:
                on_reply(reply)
        self._messages.put(None)
        return self._call

    def send(self, message: bytes) -> bool:
        if self._call.done():
            return False
        self._messages.put(message)
        return True

    def cancel(self) -> None:
        self._call.cancel()

    def join(self, deadline: float) -> None:
        with contextlib.suppress(queue.Empty):
            self._pollers.get(timeout=max(deadline - time.monotonic(), 0)).join(deadline - time.monotonic())
