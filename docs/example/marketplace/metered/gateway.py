"""JSON over HTTP, for the gateway's scored holds and deposit references."""

import json
import threading
from concurrent.futures import Future
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from queue import Queue
from typing import Any
from urllib.parse import urlsplit


class JsonClient(threading.local):
    """Keeps one connection per thread."""

    def __init__(self, url: str) -> None:
        parts = urlsplit(url)
        self.connection = (HTTPConnection if parts.scheme == "http" else HTTPSConnection)(parts.netloc, timeout=30)

    def request(self, path: str, token: str, body: object = None, key: str = "") -> tuple[int, Any]:
        """Returns the status and body. After a ConnectionError, repeat the request with the same key."""
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        if key:
            headers["Idempotency-Key"] = key
        data = None if body is None else json.dumps(body).encode()
        # The server may have closed an idle connection, so a failure gets one more attempt on a new one.
        for _ in range(2):
            try:
                self.connection.request("POST" if data else "GET", path, data, headers)
                response = self.connection.getresponse()
                reply = json.load(response)
            except (OSError, HTTPException, ValueError):
                self.connection.close()
                continue
            if response.status == 429 or response.status >= 500:
                raise ConnectionError(f"{path}: {reply}")
            return response.status, reply
        raise ConnectionError(f"{path}: no response")


class Transactions:
    """Sends concurrent transactions in one bulk request, so that the gateway scores and books them together."""

    def __init__(self, url: str, api_key: str) -> None:
        self.gateway, self.api_key = JsonClient(url), api_key
        self.waiting: Queue[tuple[object, Future[Any]]] = Queue(maxsize=500)
        threading.Thread(target=self.send_forever, daemon=True).start()

    def apply(self, transaction: object) -> Any:
        """Returns an object with a `receipt` or an `error`."""
        result: Future[Any] = Future()
        self.waiting.put((transaction, result))
        return result.result()

    def send_forever(self) -> None:
        while True:
            batch = [self.waiting.get()]
            batch += [self.waiting.get() for _ in range(self.waiting.qsize())]
            body = {"transactions": [transaction for transaction, _ in batch]}
            try:
                status, reply = self.gateway.request("/v1/bulk/transactions", self.api_key, body)
            except ConnectionError as error:
                status, reply = 503, {"status": 503, "detail": str(error)}
            for index, (_, result) in enumerate(batch):
                result.set_result(reply["results"][index] if status == 200 else {"error": reply})
