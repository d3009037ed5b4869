"""What a call sends beside its request: the API key, the history position and the trace context."""

from __future__ import annotations

import contextlib
import ipaddress
import re
from collections.abc import Iterator
from contextvars import ContextVar
from urllib.parse import urlsplit

Metadata = tuple[tuple[str, str], ...]

LAST_SEEN = "farthing-last-seen"
TRACEPARENT: ContextVar[str] = ContextVar("farthing.traceparent", default="")

_TRACEPARENT = re.compile(r"00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}")
_API_KEY = re.compile(r"fk_[0-9a-fA-F]{16}_[0-9a-fA-F]{64}")


@contextlib.contextmanager
def trace(traceparent: str | None) -> Iterator[None]:
    """Sends a W3C ``traceparent`` with the calls of this thread or task. A missing or malformed one is dropped."""
    token = TRACEPARENT.set(traceparent if traceparent and _TRACEPARENT.fullmatch(traceparent) else "")
    try:
        yield
    finally:
        TRACEPARENT.reset(token)


def merged(traceparents: list[str]) -> str:
    """The header of a shared request, which is a sampled one if there is any."""
    return max(traceparents, key=lambda header: int(header[-1], 16) & 1, default="")


def checked_api_key(key: str) -> str:
    if not _API_KEY.fullmatch(key):
        raise ValueError("the API key is malformed: expected fk_ID_SECRET, as `farthing api-key create` prints it")
    return key


def is_loopback(host_and_port: str) -> bool:
    """Whether traffic stays on this machine, so that it may carry an API key without TLS."""
    try:
        host = urlsplit(f"//{host_and_port}").hostname or ""
        return host == "localhost" or ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False
