"""Services size their threads and connections from the machine, unless a setting overrides that."""

import collections
import concurrent.futures
import contextlib
import os
import pathlib
import re
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import pytest
from edge_support import Edge, endpoint
from gateway_support import ENVIRONMENT, TIMEOUT_S, Api, Books, Cluster

GATEWAY = ("gateway", "--listen", "127.0.0.1:0")
SERVICES = ["gateway", "console", "backup follow x", "sink run file --to x", "payout run --rails x", "treasury run"]


@contextlib.contextmanager
def service(command: list[Any], **variables: str) -> Iterator[tuple[subprocess.Popen[str], dict[str, int]]]:
    """The process, and the sizes that it logged."""
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=ENVIRONMENT | variables, stdout=pipe, stderr=pipe, text=True) as process:
        try:
            line = next(line for line in process.stderr if "worker_threads" in line)
            yield process, {name: int(value) for name, value in re.findall(r"(\w+)=(\d+)", line)}
        finally:
            process.kill()


def sockets_to(pid: int, address: str) -> set[str]:
    """The local addresses of a process's established connections to a port."""
    own = set()
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            own.add(os.readlink(descriptor))
    port = f":{int(address.rsplit(':', 1)[1]):04X}"
    rows = [line.split() for line in pathlib.Path(f"/proc/{pid}/net/tcp").read_text().splitlines()[1:]]
    return {row[1] for row in rows if row[2].endswith(port) and row[3] == "01" and f"socket:[{row[9]}]" in own}


def thread_count(pid: int) -> int:
    return len(os.listdir(f"/proc/{pid}/task"))


def test_the_defaults_follow_the_available_cpus(cluster: Cluster) -> None:
    one_cpu = ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))]
    with service([*one_cpu, *cluster.command(*GATEWAY)]) as (process, sizes):
        assert sizes == {"cpus": 1, "worker_threads": 2, "node_connections": 1}
        assert "connections_max=1024" in next(line for line in process.stderr if "connections_max" in line)
    with service(cluster.command(*GATEWAY)) as (_, sizes):
        cpus = sizes["cpus"]
        assert 1 <= cpus <= len(os.sched_getaffinity(0))
        assert (sizes["worker_threads"], sizes["node_connections"]) == (max(2, cpus), min(8, (cpus + 3) // 4))


def test_a_flag_overrides_the_variable_which_overrides_the_machine(cluster: Cluster) -> None:
    for flags, threads in [((), 23), (("--worker-threads", 1), 1)]:
        with service(cluster.command(*GATEWAY, *flags), FARTHING_GATEWAY_WORKER_THREADS="23") as (process, sizes):
            assert sizes["worker_threads"] == threads
            # The main thread and the log's come on top.
            assert threads < thread_count(process.pid) < threads + 10


@pytest.mark.parametrize("connections", [1, 5])
def test_the_gateway_opens_its_pools_and_books_each_charge_once(
    cluster: Cluster, api: Api, books: Books, connections: int
) -> None:
    command = cluster.command(*GATEWAY, "--worker-threads", 4, "--node-connections", connections)
    with service(command) as (process, _):
        own = Api(process.stdout.readline().strip(), api.token)

        def charge(number: int) -> str:
            return own.post("transfers", books.charge("0.01"), key=f"{books.prefix}/{number // 2}")["transfer_ids"][0]

        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            ids = collections.Counter(pool.map(charge, range(400)))
        assert len(ids) == 200 and set(ids.values()) == {2}
        assert own.funds(books.wallet) == ("98.00", "98.00")
        # Pools for transactions, reads and key checks. Each also has a connection that finds the leader.
        assert len(sockets_to(process.pid, endpoint(cluster))) == 3 * (connections + 1)


@pytest.mark.parametrize("words", [words for words in SERVICES[1:] if "backup" not in words])
def test_the_other_services_have_the_same_settings(cluster: Cluster, tmp_path: pathlib.Path, words: str) -> None:
    words = words.replace(" x", f" {tmp_path}/x")
    with service(cluster.command(*words.split(), "--worker-threads", 7, "--node-connections", 3)) as (_, sizes):
        assert (sizes["worker_threads"], sizes["node_connections"]) == (7, 3)


def test_a_backup_has_them_too_and_first_reports_its_base(cluster: Cluster, tmp_path: pathlib.Path) -> None:
    command = cluster.command("backup", "follow", tmp_path / "x", "--worker-threads", 40)
    with subprocess.Popen(command, env=ENVIRONMENT, stderr=subprocess.PIPE, text=True) as process:
        try:
            assert process.stderr.readline().startswith("base:")
            assert thread_count(process.pid) > 40
        finally:
            process.kill()


def test_an_edge_opens_its_connections(cluster: Cluster) -> None:
    with Edge(cluster, "--node-connections", 9) as edge:
        deadline = time.monotonic() + TIMEOUT_S
        while len(sockets_to(edge.process.pid, endpoint(cluster))) < 9:
            assert time.monotonic() < deadline
            time.sleep(0.05)


@pytest.mark.parametrize("words", SERVICES)
def test_bad_values_are_refused(cluster: Cluster, words: str) -> None:
    for flag, limit in [("--worker-threads", 1024), ("--node-connections", 64)]:
        for value in (0, limit + 1):
            error = cluster.run(*words.split(), flag, value, status=2)
            assert flag in error and f"1..={limit}" in error
