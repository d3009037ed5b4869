"""The client in processes that fork or use gevent. `make oldest` runs this with a gRPC that forks badly."""

import subprocess
import sys
from pathlib import Path

from farthing._process import _GRPC_VERSION


def run(cluster, scenario: str) -> dict[str, str]:
    program = [sys.executable, Path(__file__).with_name("hosts.py")]
    done = subprocess.run(
        [*program, scenario, ",".join(cluster.endpoints()), cluster.identity()], capture_output=True, text=True
    )
    assert done.returncode == 0, done.stderr
    return dict(line.split(": ") for line in done.stdout.splitlines())


def test_parent_and_child_get_their_own_results(cluster) -> None:
    parent = {"first": "created ok", "parent": "exceeds_credits", "last": "created ok"}
    assert run(cluster, "fork-idle") == parent | {"child": "created ok"}
    busy = run(cluster, "fork-busy")
    child = busy.pop("child")
    assert busy == parent
    assert child == "created ok" or (child == "Forked" and _GRPC_VERSION < (1, 80))


def test_gevent_needs_no_setup(cluster) -> None:
    for scenario in ("gevent", "gevent-initialised"):
        assert run(cluster, scenario) == {"first": "created ok"}
