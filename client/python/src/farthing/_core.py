"""What all calls share: connections, deadlines and retries."""

from __future__ import annotations

import inspect
import os
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from typing import Any, TypeVar

from . import _process, errors, ids
from ._batcher import Batcher, Method, Part
from ._channels import Channels, host_and_port
from ._failure import unsent
from ._headers import checked_api_key
from ._identity import EDGE_NAME, NODE_NAME, Certificates, Identity
from ._retries import Retries, Unknown
from ._router import Router
from .types import Page

T = TypeVar("T")

QUEUE_BYTES = 64 << 20


class Core(Retries):
    def __init__(
        self,
        endpoints: Iterable[str],
        *,
        identity: str | os.PathLike[str] | Certificates | None = None,
        cluster_id: ids.Id | None = None,
        deadline_s: float = 10.0,
        queue_bytes: int = QUEUE_BYTES,
        api_key: str | None = None,
        metering_edge: str | None = None,
        on_unsettled: Callable[[errors.Unsettled], None] | None = None,
    ) -> None:
        if inspect.iscoroutinefunction(on_unsettled):
            raise TypeError("on_unsettled must be a plain function, because it runs outside the event loop")
        if metering_edge is not None and api_key is not None:
            raise ValueError("metering_edge cannot be used with api_key: an edge identifies callers by certificate")
        if metering_edge is not None and not host_and_port(metering_edge):
            raise ValueError("metering_edge is empty: pass host:port, or None to meter at the ledger")
        self._metering_edge = metering_edge
        self._on_unsettled = on_unsettled
        self._identity = None if identity is None else Identity(identity)
        self._api_key = None if api_key is None else checked_api_key(api_key)
        self._deadline_s = deadline_s
        self._queue_bytes = queue_bytes
        self._scales: dict[int, int] = {}
        self._ledger_numbers: dict[str, int] = {}
        addresses = endpoints.split(",") if isinstance(endpoints, str) else list(endpoints)
        self._start(addresses, None if cluster_id is None else ids.parse_id(ids.format_id(cluster_id)))

    def _start(self, addresses: list[str], cluster_id: int | None, position: str = "") -> None:
        """Creates everything that belongs to one process: connections, queues and their locks."""
        _process.prepare()
        self._router = Router(addresses, cluster_id, Channels(self._identity, NODE_NAME, self._api_key), position)
        self._edges = Channels(self._identity, EDGE_NAME)
        self._batchers: dict[Method, Batcher] = {}
        self._process_id = os.getpid()

    def _until(self, deadline_s: float | None) -> float:
        # Every call starts here. A server that forks in C runs no Python hook, so compare the process id.
        if self._process_id != os.getpid():
            _process.keep_inherited()
            self._start(*self._router.cluster())
        return super()._until(deadline_s)

    async def close(self) -> None:
        """Ends all connections. Calls in progress raise Closed or UnknownOutcome; a later call connects again."""
        self._close_count += 1
        if self._process_id != os.getpid():
            return
        for batcher in list(self._batchers.values()):
            batcher.fail_queued(unsent(errors.Closed("the client was closed")))
        self._router.channels.close()
        self._edges.close()

    async def _call(
        self,
        method: str,
        request: Any,
        reply: Any,
        until: float,
        unknown: Unknown | None = None,
        *,
        any_node: bool = False,
        idempotent: bool = True,
    ) -> tuple[Any, bool]:
        data = request.SerializeToString()

        async def attempt() -> Any:
            address = self._router.any_node() if any_node else await self._router.leader(self._waiter, until)
            return await self._router.attempt(self._waiter, address, method, data, reply, until)

        return await self._retry(attempt, until, unknown, lambda in_doubt: idempotent or not in_doubt)

    async def _read(self, method: str, request: Any, reply: Any, until: float | None = None) -> Any:
        any_node = request.HasField("consistency")
        return (await self._call(method, request, reply, until or self._until(None), any_node=any_node))[0]

    async def _pages(self, method: str, request: Any, reply: Any) -> AsyncIterator[Any]:
        while True:
            page = await self._read(method, request, reply)
            yield page
            if not page.next_page_token:
                return
            request.page.token = page.next_page_token

    def _batched(
        self, method: Method, part: Part, until: float, unknown: Unknown | None = None
    ) -> Awaitable[tuple[tuple[Any, Any], bool]]:
        check_size("items", part.weight, method.weight_max)
        batcher = self._batchers.get(method) or self._batchers.setdefault(
            method, Batcher(self._router, self._waiter, method, self._queue_bytes)
        )
        return self._retry(lambda: batcher.attempt(part, until), until, unknown)

    async def _lookup(self, method: Method, request: Any, count: int, until: float) -> tuple[Any, Any]:
        """The results and the response. Linearizable lookups are batched; the others go to any node."""
        if not count:
            return [], method.reply()
        if request.HasField("consistency"):
            reply = await self._read(method.name, request, method.reply, until)
            return method.results(reply), reply
        return (await self._batched(method, Part(request.SerializeToString(), count, count), until))[0]


def check_size(what: str, size: int, limit: int) -> None:
    if size > limit:
        raise errors.Refused("TOO_LARGE", f"{size} {what} in one call; the limit is {limit}")


async def all_rows(page_of: Callable[[str], Awaitable[Page[T]]]) -> AsyncIterator[T]:
    token: str | None = ""
    while token is not None:
        page = await page_of(token)
        for row in page.rows:
            yield row
        token = page.next
