"""The two ways to wait: by blocking a thread, or on an asyncio loop.

Every call is written once, as a coroutine that waits only through a Waiter. With BLOCKING it never suspends, so `run`
completes it on the caller's thread without an event loop.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import threading
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from concurrent.futures import Future
from typing import Any, Concatenate, Generic, ParamSpec, Protocol, TypeVar

T = TypeVar("T")
P = ParamSpec("P")


class Waiter(Protocol):
    def signal(self) -> Any:
        """A new signal, to be woken at most once."""

    def wake(self, signals: list[Any]) -> None:
        """Wakes signals from any thread."""

    async def wait(self, signal: Any, deadline: float) -> None:
        """Returns when the signal is woken or the deadline passes."""

    async def checkpoint(self) -> None:
        """Lets a cancellation reach a caller that has nothing to wait for."""

    async def rpc(self, method: Any, request: bytes, **options: Any) -> tuple[Any, Any]:
        """The response and context of a unary gRPC call."""


class _Blocking:
    def signal(self) -> Any:
        lock = threading.Lock()
        lock.acquire()
        return lock

    def wake(self, signals: list[Any]) -> None:
        for lock in signals:
            lock.release()

    async def wait(self, signal: Any, deadline: float) -> None:
        signal.acquire(timeout=min(max(deadline - time.monotonic(), 0), threading.TIMEOUT_MAX))

    async def checkpoint(self) -> None:
        pass

    async def rpc(self, method: Any, request: bytes, **options: Any) -> tuple[Any, Any]:
        response, context = method.with_call(request, **options)
        return response, context


class _Asyncio:
    _suspended_at = 0.0

    def signal(self) -> Any:
        return asyncio.get_running_loop().create_future()

    def wake(self, signals: list[Any]) -> None:
        # Waking a loop is a system call, so it is done once per batch.
        by_loop: dict[asyncio.AbstractEventLoop, list[Any]] = {}
        for signal in signals:
            by_loop.setdefault(signal.get_loop(), []).append(signal)
        for loop, futures in by_loop.items():
            try:
                loop.call_soon_threadsafe(_resolve, futures)
            except RuntimeError:
                # A loop that was closed has no callers left.
                pass

    async def wait(self, signal: Any, deadline: float) -> None:
        timer = signal.get_loop().call_later(deadline - time.monotonic(), _resolve, [signal])
        try:
            await signal
        finally:
            timer.cancel()

    async def checkpoint(self) -> None:
        # Suspending is slow, so do it only when cancelled, or every millisecond. Python 3.10 cannot tell the former.
        cancelling = getattr(asyncio.current_task(), "cancelling", None)
        if not cancelling or cancelling() or time.monotonic() > self._suspended_at + 0.001:
            await asyncio.sleep(0)
            self._suspended_at = time.monotonic()

    async def rpc(self, method: Any, request: bytes, **options: Any) -> tuple[Any, Any]:
        signal, call = self.signal(), method.future(request, **options)
        call.add_done_callback(lambda _: self.wake([signal]))
        try:
            await signal
        except asyncio.CancelledError:
            call.cancel()
            raise
        return call.result(), call


def _resolve(futures: list[asyncio.Future[None]]) -> None:
    for future in futures:
        if not future.done():
            future.set_result(None)


BLOCKING: Waiter = _Blocking()
ASYNCIO: Waiter = _Asyncio()


def run(call: Awaitable[T]) -> T:
    """Completes a coroutine that waits only through BLOCKING."""
    try:
        next(call.__await__())
    except StopIteration as done:
        result: T = done.value
        return result
    raise AssertionError("a blocking call suspended")


def blocking(method: Callable[Concatenate[Any, P], Awaitable[T]]) -> Callable[Concatenate[Any, P], T]:
    """The blocking form of a method, for a class that keeps the method's owner in `_calls`."""

    @functools.wraps(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return run(method(self._calls, *args, **kwargs))

    return call


def iterating(method: Callable[Concatenate[Any, P], AsyncIterator[T]]) -> Callable[Concatenate[Any, P], Iterator[T]]:
    """The same for a method that returns an iterator."""

    @functools.wraps(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        rows = method(self._calls, *args, **kwargs)
        with contextlib.suppress(StopAsyncIteration):
            while True:
                yield run(anext(rows))

    return call


class _Entered(Generic[T]):
    def __init__(self, manager: contextlib.AbstractAsyncContextManager[T]) -> None:
        self._manager = manager

    def __enter__(self) -> T:
        return run(self._manager.__aenter__())

    def __exit__(self, *error: Any) -> None:
        run(self._manager.__aexit__(*error))


def entering(
    method: Callable[Concatenate[Any, P], contextlib.AbstractAsyncContextManager[T]],
) -> Callable[Concatenate[Any, P], _Entered[T]]:
    """The same for a method that returns a context manager."""

    @functools.wraps(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> _Entered[T]:
        return _Entered(method(self._calls, *args, **kwargs))

    return call


def in_thread(function: Callable[..., T], *args: Any) -> Future[T]:
    """Runs a function on a new thread. Unlike an executor's, it does not delay the exit of the process."""
    future: Future[T] = Future()

    def work() -> None:
        try:
            future.set_result(function(*args))
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=work, name="farthing", daemon=True).start()
    return future
