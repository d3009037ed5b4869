"""A bidirectional gRPC call."""

from __future__ import annotations

import contextlib
import queue
import threading
import time
from collections.abc import Callable
from typing import Any

import grpc

from ._headers import Metadata


class Duplex:
    def __init__(self, channel: grpc.Channel, path: str, metadata: Metadata) -> None:
        self._messages: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        method: Any = channel.stream_stream(path)
        self._call = method(iter(self._messages.get, None), metadata=metadata)
        self._pollers: queue.SimpleQueue[threading.Thread] = queue.SimpleQueue()
        self._call.add_callback(lambda: self._pollers.put(threading.current_thread()))

    def read(self, on_headers: Callable[[Any], None], on_reply: Callable[[bytes], None]) -> Any:
        """Blocks until the call ends. Returns its status, with the methods of a gRPC error."""
        on_headers(self._call.initial_metadata())
        with contextlib.suppress(grpc.RpcError):
            for reply in self._call:
                on_reply(reply)
        self._messages.put(None)
        return self._call

    def send(self, message: bytes) -> bool:
        """Does not block. False if the call had ended, so nothing is sent."""
        if self._call.done():
            return False
        self._messages.put(message)
        return True

    def cancel(self) -> None:
        self._call.cancel()

    def join(self, deadline: float) -> None:
        """After the call has ended, waits for the thread that gRPC ran for it."""
        with contextlib.suppress(queue.Empty):
            self._pollers.get(timeout=max(deadline - time.monotonic(), 0)).join(deadline - time.monotonic())
