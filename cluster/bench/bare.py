"""A quorum with nothing in it, under the load of a measure: the floor of a p99.

`floor.py` times one sync after another on a processor that never sleeps. A write that arrives every millisecond has to wake each
process on its way, shares the device with two other syncs, and waits behind whatever the machine stalls for. Here five processes do
only that: a caller, a leader that passes bytes on, and three logs that write and sync all that waits for them. There is no consensus,
no TLS and no ledger; there is the interpreter, some microseconds at each step.
"""

from __future__ import annotations

import os
import select
import socket
import time
from collections.abc import Callable
from multiprocessing import get_context
from pathlib import Path

from cluster import Failed
from floor import percentiles

LOGS, QUORUM = 3, 2
WRITE_BYTES = 128
# The most that is read, and so written and synced, at a time.
READ_BYTES = 64 << 10
LONGEST_S = 30


def connection() -> tuple[socket.socket, socket.socket]:
    """Both ends of one over loopback."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        ends = socket.create_connection(listener.getsockname()), listener.accept()[0]
    for end in ends:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return ends


def log(leader: socket.socket, file: int, sync: Callable[[int], None]) -> None:
    """Sends back what it has synced."""
    while data := leader.recv(READ_BYTES):
        os.write(file, data)
        sync(file)
        leader.sendall(data)


def lead(caller: socket.socket, logs: list[socket.socket]) -> None:
    """Sends back as many bytes as a quorum of the logs has."""
    synced, answered = dict.fromkeys(logs, 0), 0
    while True:
        for ready in select.select([caller, *logs], [], [])[0]:
            data = ready.recv(READ_BYTES)
            if ready is caller:
                for one in logs:
                    one.sendall(data)
                continue
            synced[ready] += len(data)
            committed = sorted(synced.values())[-QUORUM]
            if committed > answered:
                caller.sendall(bytes(committed - answered))
                answered = committed


def call(leader: socket.socket, rate: int, count: int) -> list[int]:
    """The latency of each write in ns, from when it was due, whether those before it are answered or not."""
    begun, pause_ns = time.perf_counter_ns(), 10**9 // rate
    sent, answered_bytes, times = 0, 0, []
    while len(times) < count:
        wait_s = (begun + sent * pause_ns - time.perf_counter_ns()) / 1e9 if sent < count else LONGEST_S
        if select.select([leader], [], [], max(wait_s, 0))[0]:
            answered_bytes += len(leader.recv(READ_BYTES))
            now = time.perf_counter_ns()
            times += [now - begun - number * pause_ns for number in range(len(times), answered_bytes // WRITE_BYTES)]
        elif sent < count:
            leader.sendall(bytes(WRITE_BYTES))
            sent += 1
        else:
            raise Failed(f"the bare quorum has answered {len(times)} of {count} writes and nothing for {LONGEST_S} s")
    return times


def filled(path: Path, size: int) -> int:
    """An open file without a name whose blocks are there already, as those of a spare segment."""
    file = os.open(path, os.O_CREAT | os.O_WRONLY, 0o600)
    path.unlink()
    # In small writes: a sync of a large page of the cache takes longer.
    for _ in range(size // 4_096 + 1):
        os.write(file, bytes(4_096))
    os.fsync(file)
    os.lseek(file, 0, os.SEEK_SET)
    return file


def bare(dir: Path, rate: int, count: int, syncs: tuple[Callable[[int], None], ...] = (os.fdatasync,) * LOGS) -> dict[str, int]:
    """Percentiles in microseconds of `count` writes, `rate` a second. `syncs`: how each log syncs its file."""
    dir.mkdir(parents=True, exist_ok=True)
    files = [filled(dir / "bare", count * WRITE_BYTES) for _ in syncs]
    (caller, called), pairs = connection(), [connection() for _ in syncs]
    work = [(log, (pair[1], file, sync)) for pair, file, sync in zip(pairs, files, syncs, strict=True)]
    work.append((lead, (called, [pair[0] for pair in pairs])))
    processes = [get_context("fork").Process(target=target, args=args, daemon=True) for target, args in work]
    try:
        for process in processes:
            process.start()
        return percentiles(call(caller, rate, count))
    finally:
        for process in filter(lambda it: it.pid, processes):
            process.kill()
            process.join()
        for end in (caller, called, *(end for pair in pairs for end in pair)):
            end.close()
        for file in files:
            os.close(file)
