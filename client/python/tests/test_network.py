"""Proxies and HTTP deadlines. The conformance suite has the other network faults."""

import asyncio
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import farthing as f
import pytest

API_KEY = f"fk_{'0' * 16}_{'1' * 64}"


def test_loopback_bypasses_a_proxy_and_other_errors_name_it(cluster, monkeypatch) -> None:
    endpoints = cluster.endpoints()
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        for name in ("grpc_proxy", "no_proxy", "no_grpc_proxy"):
            monkeypatch.delenv(name, raising=False)
        monkeypatch.setenv("https_proxy", f"http://127.0.0.1:{closed.getsockname()[1]}")
        with f.Client(endpoints, identity=cluster.identity(), deadline_s=60) as client:
            assert client.identify() == "client/admin"
        monkeypatch.setattr("farthing._channels.is_loopback", lambda _: False)
        with f.Client(endpoints, identity=cluster.identity(), deadline_s=3) as client:
            with pytest.raises(f.NotReachable, match="https_proxy"):
                client.identify()
        with f.Client(endpoints, api_key=API_KEY, deadline_s=60) as client:
            with pytest.raises(f.Refused, match="requires TLS"):
                client.identify()


def test_a_payout_times_out_while_the_default_executor_is_blocked() -> None:
    async def cancel(url: str) -> None:
        loop, release = asyncio.get_running_loop(), threading.Event()
        loop.set_default_executor(ThreadPoolExecutor(1))
        blocked = loop.run_in_executor(None, release.wait, 60)
        with pytest.raises(f.UnknownOutcome):
            await f.AsyncPayouts(url, API_KEY).cancel(7, deadline_s=3)
        assert not blocked.done()
        release.set()

    with socket.create_server(("127.0.0.1", 0)) as silent:
        asyncio.run(cancel(f"http://127.0.0.1:{silent.getsockname()[1]}"))
