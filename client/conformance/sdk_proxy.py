"""Two intermediaries on loopback: a gRPC proxy that injects faults into writes, and a TCP load balancer."""

from __future__ import annotations

import contextlib
import itertools
import select
import socket
import socketserver
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

import grpc
from farthing._proto import admin_pb2, billing_pb2

_WRITES = ("/Submit", "/Create", "/Open", "/Update", "/Authorise", "/Change", "/Refund", "/Pay", "/Observe", "/Import")
_FORWARDED = ("farthing-in-doubt", "farthing-api-key")


class Request(NamedTuple):
    """What a proxy received."""

    path: str
    headers: dict[str, str]
    body: bytes


@contextlib.contextmanager
def refusing_port() -> Iterator[str]:
    """An address that is reserved and refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


def channel(address: str, identity: str, kind: str = "node") -> grpc.Channel:
    files = [(Path(identity) / name).read_bytes() for name in ("ca.pem", "key.pem", "certificate.pem")]
    options = [("grpc.ssl_target_name_override", f"{kind}.farthing.internal")]
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), options)


class Proxy(grpc.GenericRpcHandler):
    """Looks like a plaintext cluster of one node, and forwards every message to a real one."""

    def __init__(self, upstream: grpc.Channel) -> None:
        self.upstream = upstream
        self.lose = 0
        """How many more writes are applied and then lose their response."""
        self.after_loss = upstream
        """Becomes the upstream once a response is lost."""
        self.delay_s = 0.0
        """How long the response to a write is held back."""
        self.withhold = False
        """Writes fail for the client, but remain on their way until `deliver`."""
        self.withhold_next = False
        """The same, for one write."""
        self.withhold_containing: bytes | None = None
        """The same, for the writes that contain these bytes."""
        self.withheld: list[tuple[str, bytes]] = []
        self._closed = threading.Event()
        self.requests: list[Request] = []
        self.writes: list[bytes] = []
        options = [("grpc.http2.max_ping_strikes", 0), ("grpc.so_reuseport", 0)]
        self._server = grpc.server(ThreadPoolExecutor(64), [self], options=options)
        self.address = f"127.0.0.1:{self._server.add_insecure_port('127.0.0.1:0')}"
        self._server.start()

    def close(self) -> None:
        self._closed.set()
        self._server.stop(None).wait()

    def service(self, handler_call_details: Any) -> Any:
        path = handler_call_details.method

        # On the wire, a unary call is a stream of one message.
        def handle(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
            if path.endswith("Stream"):
                context.send_initial_metadata([("via", "proxy")])
            for request in requests:
                yield self._forward(path, request, context)

        return grpc.stream_stream_rpc_method_handler(handle)

    def deliver(self) -> None:
        for path, request in self.withheld:
            self._send(path, request)

    def _send(self, path: str, request: bytes, headers: tuple[tuple[str, str], ...] = ()) -> bytes:
        method: Any = self.upstream.stream_unary(path)
        return bytes(method(iter([request]), timeout=120, metadata=headers, wait_for_ready=True))

    def _forward(self, path: str, request: bytes, context: Any) -> bytes:
        received = dict(context.invocation_metadata())
        if path.endswith("/CreateTransactionsStream"):
            assert "traceparent" not in received, "a stream outlives the trace of its first call"
            if trace := billing_pb2.TransactionsRequest.FromString(request).traceparent:
                received["traceparent"] = trace
        self.requests.append(Request(path, received, request))
        is_write = any(name in path for name in _WRITES)
        marker = self.withhold_containing
        if is_write and (self.withhold or self.withhold_next or (marker and marker in request)):
            self.withhold_next = False
            self.withheld.append((path, request))
            context.abort(grpc.StatusCode.UNAVAILABLE, "the connection was lost")
        headers = tuple((key, value) for key, value in context.invocation_metadata() if key in _FORWARDED)
        try:
            reply = self._send(path, request, headers)
        except grpc.RpcError as error:
            context.set_trailing_metadata(error.trailing_metadata())
            context.abort(error.code(), error.details())
        if path.endswith("Admin/Status"):
            status = admin_pb2.StatusReply.FromString(reply)
            status.role, status.leader_address = admin_pb2.ROLE_LEADER, self.address
            del status.members[:]
            return bytes(status.SerializeToString())
        if is_write:
            self.writes.append(request)
            self._closed.wait(self.delay_s)
            if self.lose:
                self.lose, self.upstream = self.lose - 1, self.after_loss
                context.abort(grpc.StatusCode.UNAVAILABLE, "the response was lost")
        return reply


class Balancer(socketserver.ThreadingTCPServer):
    """Gives each connection to the next node in turn."""

    daemon_threads = True

    def __init__(self, nodes: list[str]) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self._nodes = itertools.cycle(nodes)
        self._clients: list[socket.socket] = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request: Any, client_address: Any) -> None:
        self._clients.append(request)
        host, port = next(self._nodes).rsplit(":", 1)
        with contextlib.suppress(OSError), socket.create_connection((host, int(port))) as node:
            other = {request: node, node: request}
            for side in other:
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                for side in select.select(list(other), [], [])[0]:
                    if not (data := side.recv(1 << 16)):
                        return
                    other[side].sendall(data)

    def drop_connections(self) -> None:
        clients, self._clients = self._clients, []
        for client in clients:
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.shutdown()
        self.drop_connections()
        self.server_close()
