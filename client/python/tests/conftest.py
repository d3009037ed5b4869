"""Real clusters for the tests.

The programs are those of ``make dev``: FARTHING_BIN names ``farthing``, beside which farthing-node lies.
"""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import time

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
# Nodes that set little of the disk aside, as those of the other tests.
SMALL = {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}


def _program() -> pathlib.Path:
    named = os.environ.get("FARTHING_BIN")
    target = pathlib.Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    program = pathlib.Path(named) if named else target / "debug" / "farthing"
    if not program.exists():
        pytest.fail(f"{program} is missing: run `make dev`, or set FARTHING_BIN")
    return program


class Cluster:
    """Nodes in a directory."""

    def __init__(self, directory: pathlib.Path, nodes: int) -> None:
        self._command = [str(_program()), "--dir", str(directory)]
        self.certificates = directory / "certs"
        self.run("cluster", "up", "--nodes", str(nodes))

    def run(self, *arguments: str) -> str:
        command = [*self._command, *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, env=os.environ | SMALL)
        assert done.returncode == 0, f"farthing {' '.join(arguments)}: {done.stderr}"
        return done.stdout

    def status(self) -> dict:
        return json.loads(self.run("-o", "json", "cluster", "status"))

    def endpoints(self) -> list[str]:
        return [node["client_address"] for node in self.status()["nodes"]]

    def identity(self, name: str = "admin") -> pathlib.Path:
        """The folder of a client's certificate."""
        return self.certificates / f"client-{name}"

    def leader(self) -> int:
        until = time.monotonic() + 30
        while time.monotonic() < until:
            leader = self.status()["leader"]
            if leader is not None:
                return leader
            time.sleep(0.05)
        raise AssertionError("nobody leads")

    def kill_leader(self) -> None:
        self.run("cluster", "kill", str(self.leader()))

    def end(self) -> None:
        subprocess.run([*self._command, "cluster", "kill", "all"], capture_output=True, timeout=60)


@pytest.fixture
def cluster(tmp_path: pathlib.Path):
    cluster = Cluster(tmp_path / "cluster", nodes=1)
    yield cluster
    cluster.end()


@pytest.fixture
def trio(tmp_path: pathlib.Path):
    """Three nodes, for tests of failover."""
    cluster = Cluster(tmp_path / "cluster", nodes=3)
    yield cluster
    cluster.end()


@pytest.fixture
def dev():
    """The addresses and credentials of an empty development server, which has one node and a gateway."""
    command = [_program(), "-o", "json", "dev", "--end-with-stdin"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        yield json.loads(process.stdout.readline())
