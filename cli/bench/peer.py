"""Runs TigerBeetle's own benchmark against three fresh replicas on loopback, with default settings."""

from __future__ import annotations

import contextlib
import os
import re
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from cluster import Failed

REPLICAS = 3
START_TIMEOUT_S = 120
RUN_TIMEOUT_S = 900
# One caller sends one transfer per request.
FLAGS = {"--callers 1": "--transfer-batch-count=1"}
SHARED_FLAGS = ("--account-count", "--transfer-count")


def translate(flags: str) -> list[str]:
    """TigerBeetle's flags for the same workload as these flags of `farthing bench`."""
    words = flags.split()
    pairs = zip(words[::2], words[1::2], strict=True)
    return [f"{flag}={value}" if flag in SHARED_FLAGS else FLAGS[f"{flag} {value}"] for flag, value in pairs]


def peak_rss_mib(pid: int) -> int | None:
    """Peak resident memory of a running process. Only Linux reports it."""
    status = Path(f"/proc/{pid}/status")
    found = re.search(r"^VmHWM:\s+(\d+) kB", status.read_text(), re.MULTILINE) if status.exists() else None
    return int(found[1]) // 1024 if found else None


def parse(output: str) -> dict[str, Any]:
    """The rate and latency that the benchmark printed. It rounds latency down to milliseconds."""
    rate = re.search(r"^load accepted = ([1-9]\d*) tx/s", output, re.MULTILINE)
    latency = dict(re.findall(r"^batch latency (p50|p99) *= (\d+) ms", output, re.MULTILINE))
    if rate is None or len(latency) != 2:
        raise Failed(f"cannot parse TigerBeetle's output:\n{output[-500:]}")
    return {"transfers_per_second": int(rate[1]), "latency_us": {name: int(ms) * 1000 for name, ms in latency.items()}}


def free_addresses() -> str:
    """An unused loopback port for each replica."""
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(REPLICAS)]
        return ",".join(f"127.0.0.1:{listener.getsockname()[1]}" for listener in listeners)


class Process:
    """A TigerBeetle command that logs to a file, and is killed when `stack` closes."""

    def __init__(self, stack: contextlib.ExitStack, log: Path, *command: str | Path) -> None:
        self.log = log
        with log.open("w") as file:
            self.child = stack.enter_context(subprocess.Popen(command, stdout=file, stderr=file))
        stack.callback(self.child.kill)

    def failure(self, what: str) -> Failed:
        """An error that quotes the end of the log."""
        return Failed(f"{self.log.stem} {what}:\n{self.log.read_text()[-500:]}")

    def wait_until_listening(self) -> None:
        """Waits for a replica to start."""
        deadline = time.monotonic() + START_TIMEOUT_S
        while "listening on" not in self.log.read_text():
            if self.child.poll() is not None or time.monotonic() > deadline:
                raise self.failure("did not start")
            time.sleep(0.1)

    def finish(self, replicas: list[Process]) -> str:
        """Waits for the output. Fails if a replica exits, because the client would hide that or retry forever."""
        deadline = time.monotonic() + RUN_TIMEOUT_S
        while self.child.poll() is None:
            time.sleep(0.2)
            for replica in replicas:
                if replica.child.poll() is not None:
                    raise replica.failure(f"exited with {replica.child.returncode}")
            if time.monotonic() > deadline:
                raise self.failure(f"timed out after {RUN_TIMEOUT_S} s")
        if self.child.returncode != 0:
            raise self.failure(f"exited with {self.child.returncode}")
        return self.log.read_text()


def benchmark(binary: Path, directory: Path, logs: Path, flags: str, settle_s: float) -> dict[str, Any]:
    """One run of the workload that `flags` describe. The replicas and their data are removed afterwards."""
    logs.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=directory) as data, contextlib.ExitStack() as stack:

        def start(name: str, *words: str) -> Process:
            return Process(stack, logs / f"tigerbeetle-{name}.log", binary, *words)

        files = [f"{data}/{index}.tigerbeetle" for index in range(REPLICAS)]
        for index, file in enumerate(files):
            identity = ("--cluster=0", f"--replica={index}", f"--replica-count={REPLICAS}")
            start("format", "format", *identity, file).finish([])
        addresses = f"--addresses={free_addresses()}"
        replicas = [start(f"replica-{index}", "start", addresses, file) for index, file in enumerate(files)]
        for replica in replicas:
            replica.wait_until_listening()
        os.sync()
        time.sleep(settle_s)
        output = start("benchmark", "benchmark", addresses, "--query-count=0", *translate(flags)).finish(replicas)
        return parse(output) | {"peak_rss_mib": [peak_rss_mib(replica.child.pid) for replica in replicas]}
