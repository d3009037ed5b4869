"""JSON calls to the HTTP gateway. They use no proxy and follow no redirect."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import re
import ssl
import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar
from urllib.parse import quote, urlsplit

from . import errors
from ._failure import Failure, lost, unsent
from ._headers import TRACEPARENT, checked_api_key, is_loopback
from ._retries import Retries, Unknown
from ._waiting import in_thread

T = TypeVar("T")

_ATTEMPT_TIMEOUT_S = 5.0
_IN_FLIGHT_MAX = 64
_RESPONSE_BYTES_MAX = 4 << 20
_REASONS = {
    400: "INVALID_FIELD",
    401: "UNAUTHENTICATED",
    403: "PERMISSION_DENIED",
    404: "NOT_FOUND",
    413: "TOO_LARGE",
    415: "INVALID_FIELD",
    422: "INVALID_FIELD",
}


class Gateway(Retries):
    """Each attempt has its own connection and thread, so neither a busy executor nor a slow peer delays a deadline."""

    def __init__(
        self, url: str, api_key: str, *, ca: str | os.PathLike[str] | bytes | None = None, deadline_s: float = 10.0
    ) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or re.search(r"[@?#\s]", url):
            raise ValueError("expected a gateway URL such as https://ledger.example:8443, without a user or query")
        if parts.scheme == "http" and not is_loopback(parts.netloc):
            raise ValueError("an API key requires https, unless the gateway is on a loopback address")
        self._address, self._prefix = parts.netloc, quote(parts.path.rstrip("/"), safe="/%")
        self._tls = _tls(ca) if parts.scheme == "https" else None
        self._host, self._port = parts.hostname, parts.port or (443 if self._tls else 80)
        self._api_key, self._deadline_s = checked_api_key(api_key), deadline_s
        self._slots = threading.Semaphore(_IN_FLIGHT_MAX)

    async def _request(
        self,
        path: str,
        read: Callable[[Any], T],
        deadline_s: float | None,
        unknown: Unknown | None = None,
        body: Any = None,
        key: str | None = None,
    ) -> T:
        """A GET, or with `unknown` a POST. `read` converts the response."""
        until, data = self._until(deadline_s), None if body is None else json.dumps(body).encode()
        headers = {"Authorization": f"Bearer {self._api_key}", "Content-Type": "application/json"}
        if key is not None:
            if not re.fullmatch(r"[!-~]{1,255}", key):
                raise ValueError("an idempotency key for the gateway has 1 to 255 visible ASCII characters")
            headers["Idempotency-Key"] = key
        if traceparent := TRACEPARENT.get():
            headers["traceparent"] = traceparent

        def exchange(connection: http.client.HTTPConnection) -> T | errors.Declined:
            try:
                connection.request("POST" if unknown else "GET", self._prefix + path, data, headers)
                with connection.getresponse() as response:
                    return self._result(response, read)
            except Failure:
                raise
            except Exception as error:
                raise lost(f"{self._address}: no valid response ({type(error).__name__})") from None

        result, _ = await self._retry(lambda: self._attempt(exchange, until), until, unknown)
        if isinstance(result, errors.Declined):
            raise result
        return result

    async def _attempt(self, exchange: Callable[[http.client.HTTPConnection], T], until: float) -> T:
        left = min(until - time.monotonic(), _ATTEMPT_TIMEOUT_S)
        if left <= 0:
            raise unsent(errors.DeadlineExceeded("timed out before the request was sent"))
        timed_out = unsent(errors.NotReachable(f"{self._address}: timed out connecting"))
        # The thread takes this to send, and the caller to give up. So a call that ended unsent is never sent.
        permit = threading.Lock()

        def work() -> T:
            try:
                with contextlib.closing(self._connect(left)) as connection:
                    if not permit.acquire(blocking=False):
                        raise timed_out.copy()
                    return exchange(connection)
            finally:
                self._slots.release()

        if not self._slots.acquire(blocking=False):
            raise unsent(errors.Overloaded("OVERLOADED", f"{_IN_FLIGHT_MAX} requests are in flight"))
        try:
            response = in_thread(work)
        except RuntimeError as error:
            self._slots.release()
            raise unsent(errors.Overloaded("OVERLOADED", str(error))) from None
        signal = self._waiter.signal()
        response.add_done_callback(lambda _: self._waiter.wake([signal]))
        try:
            await self._waiter.wait(signal, time.monotonic() + left)
        finally:
            sent = not permit.acquire(blocking=False)
        if not response.done():
            raise lost(f"{self._address}: timed out waiting for the response") if sent else timed_out
        return response.result()

    def _connect(self, timeout_s: float) -> http.client.HTTPConnection:
        connection = (
            http.client.HTTPSConnection(self._host, self._port, timeout=timeout_s, context=self._tls)
            if self._tls
            else http.client.HTTPConnection(self._host, self._port, timeout=timeout_s)
        )
        try:
            connection.connect()
        except OSError as error:
            connection.close()
            untrusted = isinstance(error, ssl.SSLCertVerificationError)
            raise unsent(errors.NotReachable(f"{self._address}: {error}"), retryable=not untrusted) from None
        return connection

    def _result(self, response: http.client.HTTPResponse, read: Callable[[Any], T]) -> T | errors.Declined:
        """A decline is returned, because it ends doubt as a success does."""
        status, body = response.status, response.read(_RESPONSE_BYTES_MAX)
        if 200 <= status < 300:
            return read(json.loads(body))
        code, message = "", f"{self._address}: HTTP {status}"
        with contextlib.suppress(ValueError, KeyError, TypeError):
            problem = json.loads(body)
            code = str(problem["code"])
            message += f": {problem.get('detail', code)}".replace(self._api_key, "<redacted>")
        if code and status == 409:
            return errors.declined(code)
        if code and status in _REASONS:
            raise Failure(
                errors.Refused(_REASONS[status], message), retryable=False, nothing_happened=True, leaves=False
            )
        failure = lost(message)
        if status == 429:
            failure.error = errors.Overloaded("OVERLOADED", message)
        elif 300 <= status < 400:
            failure.error, failure.retryable = (
                errors.Refused("REDIRECT", f"{message}: redirects are not followed"),
                False,
            )
        with contextlib.suppress(ValueError):
            failure.retry_after_s = int(response.getheader("Retry-After", ""))
        raise failure


def _tls(ca: str | os.PathLike[str] | bytes | None) -> ssl.SSLContext:
    try:
        if isinstance(ca, bytes):
            if not ca:
                raise ValueError("it is empty")
            return ssl.create_default_context(cadata=ca.decode())
        return ssl.create_default_context(cafile=ca)
    except (OSError, ValueError) as error:
        raise errors.IdentityUnusable(f"the gateway's CA is unusable: {error}") from None
