"""An HTTP proxy on loopback that records requests and spoils the gateway's responses."""

from __future__ import annotations

import contextlib
import http.client
import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Literal
from urllib.parse import urlsplit

from sdk_proxy import Request

Fault = Literal["lost", "truncated", "html"] | int


class HttpProxy(ThreadingHTTPServer):
    """Sends every request to one gateway, whatever host the request names. It opens no tunnels."""

    def __init__(self, gateway: str) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.upstream = urlsplit(gateway).netloc
        self.faults: Iterator[Fault] = iter(())
        """What replaces the next responses, after the gateway has acted. A number is a status."""
        self.requests: list[Request] = []
        """Those that the gateway responded to. Each path starts with the method."""
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: HttpProxy

    def do_POST(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        request = self.rfile.read(int(headers.get("content-length", 0)))
        with contextlib.closing(http.client.HTTPConnection(self.server.upstream, timeout=120)) as gateway:
            gateway.request(self.command, self.path, request, headers)
            response = gateway.getresponse()
            status, body = response.status, response.read()
        self.server.requests.append(Request(f"{self.command} {self.path}", headers, request))
        fault = next(self.server.faults, None)
        self.close_connection |= fault in ("lost", "truncated")
        if fault == "lost":
            return
        if fault == "html":
            status, body = 200, b"<html>Back soon</html>"
        elif isinstance(fault, int):
            status, body = fault, json.dumps({"status": fault, "code": "injected", "detail": "injected"}).encode()
        with contextlib.suppress(OSError):
            self.send_response(status)
            self.send_header("Content-Type", "application/json" if status < 400 else "application/problem+json")
            self.send_header("Content-Length", str(len(body)))
            if 300 <= status < 400:
                self.send_header("Location", f"{self.server.url}/moved")
            self.end_headers()
            self.wfile.write(body[:10] if fault == "truncated" else body)

    do_GET = do_POST

    def log_message(self, format: str, *args: Any) -> None:
        """Tests read `requests` instead."""
