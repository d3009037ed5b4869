"""`farthing bench --mix metered` on real clusters. FARTHING_BIN names the `farthing` binary."""

import contextlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Iterator
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from measures import chosen
from report import figure, text

from cluster import Cluster

pytestmark = pytest.mark.skipif("FARTHING_BIN" not in os.environ, reason="FARTHING_BIN names the program `farthing`")

METERED = ("bench", "--mix", "metered")
TIMEOUT_S = 120


@contextlib.contextmanager
def started(directory: Path, *flags: str) -> Iterator[Cluster]:
    cluster = Cluster(Path(os.environ["FARTHING_BIN"]), directory / "cluster", directory / "logs")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("FARTHING_NODE_LOG_SEGMENT_BYTES", "8388608")
        patch.setenv("FARTHING_NODE_DISK_BALLAST_BYTES", "0")
        try:
            cluster.call("cluster", "up", *flags)
            yield cluster
        finally:
            cluster.call("cluster", "kill", "all", may_fail=True)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with started(tmp_path_factory.mktemp("metered"), "--nodes=1") as cluster:
        yield cluster


def run(cluster: Cluster, *words: str) -> subprocess.CompletedProcess[str]:
    command = [cluster.farthing, "--dir", cluster.dir, *words]
    return subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)


def balance(cluster: Cluster, account: str) -> Decimal:
    return Decimal(cluster.call("account", "get", account)[0]["balance"])


def transfer_count(cluster: Cluster) -> int:
    return max(node["transfer_count"] for node in cluster.status().values())


def access(cluster: Cluster) -> Any:
    return cluster.call("role", "list"), cluster.call("api-key", "list")


@contextlib.contextmanager
def running(cluster: Cluster) -> Iterator[tuple[subprocess.Popen[str], str]]:
    """A run that has settled its first call, and the prefix of its accounts."""
    flags = "--account-count 10 --rate 50 --transfer-batch-size 1 --duration 10min".split()
    command = cluster.command(*METERED, *flags)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            line = next(line for line in process.stderr if "calling as" in line)
            name = line.split("client/")[1].split(",")[0]
            deadline = time.monotonic() + TIMEOUT_S
            while not balance(cluster, f"{name}:provider"):
                assert time.monotonic() < deadline
            yield process, name
        finally:
            process.kill()


def test_calls_are_counted_and_the_books_agree(cluster: Cluster) -> None:
    before, roles = transfer_count(cluster), access(cluster)
    report = cluster.call(*METERED, *"--account-count 1201 --transfer-count 2500 --warmup 300".split())
    metered = report["metered"]
    assert (metered["calls"], report["transfers"], report["calls"]) == (2500, 2500, 3)
    assert (report["balances_ok"], report["refused"]) == (True, {})
    assert (metered["wrong_accounts"], metered["held"], metered["has_own_role"]) == (0, "0.000000", True)
    # A deposit for each wallet, a grant for every second one, and three transfers for each call.
    assert transfer_count(cluster) - before == 1201 + 601 + 3 * 2800

    name = metered["principal"].removeprefix("client/")
    revenue, provider = (balance(cluster, f"{name}:{account}") for account in ("revenue", "provider"))
    assert (revenue, provider) == (Decimal(metered["revenue"]), Decimal(metered["provider"]))
    assert revenue * 7 == provider * 3
    assert Decimal("0.004") < (revenue + provider) / 2800 < Decimal("0.005")
    for index, grants in [(1199, 0), (1200, 1)]:
        wallet = f"{name}:customers:{index}"
        assert len(cluster.call("credit", "list", wallet)["grants"]) == grants
        assert [limit["period"] for limit in cluster.call("limit", "list", wallet)["limits"]] == ["month"]

    assert 100 < metered["stored_bytes_per_call"] < 2000
    for measure in chosen(["metered"]):
        assert all(figure(report, path) for path in ("transfers_per_second", "latency_us.p50", *measure.shown))
    assert access(cluster) == roles
    cluster.call("verify")


@pytest.mark.parametrize(
    "flags, calls, batches",
    [
        ("--rate 1000 --transfer-batch-size 1", 300, 300),
        ("--callers 8 --clients 2", 300, 300),
        ("--transfer-batch-size 2047 --account-distribution zipfian", 3000, 2),
    ],
)
def test_single_calls_and_full_batches(cluster: Cluster, flags: str, calls: int, batches: int) -> None:
    report = cluster.call(*METERED, "--account-count=2", f"--transfer-count={calls}", *flags.split())
    assert (report["metered"]["calls"], report["calls"], report["balances_ok"]) == (calls, batches, True)


def test_the_table_counts_calls(cluster: Cluster) -> None:
    table = run(cluster, *METERED, "--account-count=2", "--transfer-count=7").stdout
    rows = dict(map(str.strip, line.split("  ", 1)) for line in table.splitlines())
    assert [rows[name] for name in ("calls", "batches", "balances", "still held")] == ["7", "1", "right", "0.000000"]
    assert {"hold latency", "settle latency", "latency p99", "CPU", "stored per call"} <= rows.keys()
    assert "disk per transfer" not in rows
    assert text("metered.node_cpu_us_per_call", 41.25) == "41.2 us"


@pytest.mark.parametrize("flags, held", [((), "0.000000"), (("--pending",), "0.000001")])
def test_one_stray_unit_fails_the_run(cluster: Cluster, flags: tuple[str, ...], held: str) -> None:
    with running(cluster) as (process, name):
        accounts = ("--debit", f"{name}:customers:1", "--credit", f"{name}:customers:3")
        cluster.call("transfer", "create", *accounts, "--amount", "0.000001", *flags)
        process.send_signal(signal.SIGINT)
        report, _ = json.JSONDecoder().raw_decode(process.stdout.read())
        assert process.wait(TIMEOUT_S) == 1
        assert f"{name}:customers:1 has" in process.stderr.read()
    assert (report["balances_ok"], report["metered"]["wrong_accounts"], report["metered"]["held"]) == (False, 2, held)


def test_calls_depend_on_their_role_and_a_failed_run_deletes_it(cluster: Cluster) -> None:
    before = access(cluster)
    with running(cluster) as (process, name):
        cluster.call("role", "set", name, "read")
        assert process.wait(TIMEOUT_S) == 3
    assert access(cluster) == before


def test_an_operator_who_cannot_create_roles_calls_as_itself(cluster: Cluster) -> None:
    cluster.call("cert", "client", "tester")
    cluster.call("role", "set", "tester", "read,transfer,open_accounts,register_ledgers,manage_wallets")
    cluster.call("role", "assign", "client/tester", "tester")
    identity = f"--identity={cluster.dir}/certs/client-tester"
    done = run(cluster, identity, "-o", "json", *METERED, "--account-count=2", "--transfer-count=10")
    assert done.returncode == 0 and "cannot create a role" in done.stderr, done.stderr
    metered = json.loads(done.stdout)["metered"]
    assert (metered["calls"], metered["principal"], metered["has_own_role"]) == (10, "client/tester", False)
    assert metered["stored_bytes_per_call"] is None


def test_the_role_applies_without_tls(tmp_path: Path) -> None:
    with started(tmp_path, "--nodes=1", "--insecure") as cluster, running(cluster) as (process, name):
        cluster.call("role", "set", name, "read")
        assert process.wait(TIMEOUT_S) == 3


@pytest.mark.parametrize(
    "flag", ["--lookups", "--transfer-pending", "--user-data", "--queries=1", "--transfer-batch-size=2048"]
)
def test_flags_that_do_not_apply_are_refused(cluster: Cluster, flag: str) -> None:
    done = run(cluster, *METERED, flag)
    assert done.returncode == 2 and "--mix metered cannot be used with" in done.stderr
