"""What the machine itself takes: syncs and round trips, without anything of ours.

A write that is durable on a majority cannot be answered sooner than after two round trips, from the caller to the leader
and from there to a follower, and one sync.
"""

from __future__ import annotations

import os
import socket
import time
from pathlib import Path
from typing import Any

SYNCS, ROUND_TRIPS = 400, 4_000


def percentiles(times_ns: list[int]) -> dict[str, int]:
    """Of times in ns, in microseconds."""
    times_ns.sort()
    return {f"p{percent}": times_ns[len(times_ns) * percent // 100] // 1_000 for percent in (50, 99)}


def syncs(dir: Path) -> dict[str, int]:
    """Overwrites of 4 KiB in a file that is there already, each synced, as a log with spare segments does."""
    dir.mkdir(parents=True, exist_ok=True)
    path, block, times = dir / "floor", bytes(4_096), []
    file = os.open(path, os.O_CREAT | os.O_WRONLY, 0o600)
    try:
        os.write(file, block * SYNCS)
        os.fsync(file)
        for number in range(SYNCS):
            begun = time.perf_counter_ns()
            os.pwrite(file, block, number * len(block))
            os.fdatasync(file)
            times.append(time.perf_counter_ns() - begun)
    finally:
        os.close(file)
        path.unlink()
    return percentiles(times)


def echo(listener: socket.socket) -> None:
    """Sends back what comes."""
    with listener.accept()[0] as peer:
        peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := peer.recv(128):
            peer.sendall(data)


def round_trips() -> dict[str, int]:
    """128 bytes over loopback and back, between two processes."""
    listener = socket.create_server(("127.0.0.1", 0))
    child = os.fork()
    if child == 0:
        echo(listener)
        os._exit(0)
    times = []
    with listener, socket.create_connection(listener.getsockname()) as peer:
        peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for _ in range(ROUND_TRIPS):
            begun = time.perf_counter_ns()
            peer.sendall(bytes(128))
            peer.recv(128)
            times.append(time.perf_counter_ns() - begun)
    os.waitpid(child, 0)
    return percentiles(times)


def ticks(stat: Path = Path("/proc/stat")) -> list[int]:
    """What all processors have done so far, from user mode to stolen; nothing where the system does not tell."""
    return [int(field) for field in stat.read_text().split()[1:9]] if stat.exists() else []


def steal_percent(before: list[int], after: list[int]) -> float | None:
    """Of the time between two looks, how much a hypervisor gave to others while this machine had work.

    It comes in pieces of milliseconds, so that one percent of it is enough to decide a p99.
    """
    passed = [now - then for then, now in zip(before, after, strict=True)]
    return round(100 * passed[-1] / sum(passed), 2) if sum(passed) else None


def floor(dir: Path) -> dict[str, Any]:
    """Both, and what they make together, in microseconds."""
    sync, trip = syncs(dir), round_trips()
    together = {percentile: sync[percentile] + 2 * trip["p50"] for percentile in sync}
    return {"sync_us": sync, "round_trip_us": trip, "write_us": together}
