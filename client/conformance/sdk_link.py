"""A bad network on loopback. It works on TCP, so TLS runs end to end."""

from __future__ import annotations

import contextlib
import queue
import socket
import socketserver
import threading
import time
from typing import Any


class Link(socketserver.ThreadingTCPServer):
    """Forwards connections to one address."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, target: str, round_trip_s: float = 0) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self._target, self._round_trip_s, self._is_cut = target, round_trip_s, False
        self._clients: list[socket.socket] = []
        self._servers: list[socket.socket] = []
        self._silenced: set[socket.socket] = set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def lose_responses(self) -> None:
        """The open connections deliver only requests from now on. New connections work."""
        self._silenced.update(self._servers)

    def black_hole(self) -> None:
        """The open connections deliver nothing more, not even their end. New connections work."""
        self._silenced.update(self._servers + self._clients)

    def drop_connections(self) -> None:
        for side in self._clients + self._servers:
            with contextlib.suppress(OSError):
                side.shutdown(socket.SHUT_RDWR)

    def cut(self) -> None:
        """Drops all connections, including new ones."""
        self._is_cut = True
        self.drop_connections()

    def close(self) -> None:
        self.cut()
        self.shutdown()
        self.server_close()

    def finish_request(self, request: Any, client_address: Any) -> None:
        self._clients.append(request)
        if self._is_cut:
            return
        # The TCP handshake.
        time.sleep(self._round_trip_s)
        host, port = self._target.rsplit(":", 1)
        with contextlib.suppress(OSError), socket.create_connection((host, int(port))) as server:
            self._servers.append(server)
            responses = threading.Thread(target=self._carry, args=(server, request), daemon=True)
            responses.start()
            self._carry(request, server)
            responses.join()

    def _carry(self, source: socket.socket, sink: socket.socket) -> None:
        in_flight: queue.Queue[tuple[float, bytes]] = queue.Queue(1024)

        def receive() -> None:
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    in_flight.put((time.monotonic() + self._round_trip_s / 2, data))
            in_flight.put((0, b""))

        threading.Thread(target=receive, daemon=True).start()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for arrival, data in iter(in_flight.get, (0, b"")):
                time.sleep(max(0, arrival - time.monotonic()))
                if source not in self._silenced:
                    sink.sendall(data)
            if source not in self._silenced:
                sink.shutdown(socket.SHUT_RDWR)
