"""The workloads. Each runs on three new nodes with default settings."""

from __future__ import annotations

import sys
from dataclasses import dataclass


@dataclass(frozen=True)
class Measure:
    """One row of the table."""

    name: str
    what: str
    # Flags of `farthing bench`; the other kinds have their own way.
    flags: str = ""
    # Whether it waits until the new nodes have filled their spare segments: a measure of seconds would be one of that.
    is_settled: bool = False
    # Further figures for the table.
    shown: tuple[str, ...] = ()
    # How it is run: a function of run.py.
    kind: str = "bench"


METERED = (
    "metered.hold_latency_us.p50",
    "metered.hold_latency_us.p99",
    "metered.settlement_latency_us.p50",
    "metered.settlement_latency_us.p99",
    "metered.node_cpu_us_per_call",
    "metered.stored_bytes_per_call",
)

# What runs when no measure is named.
DEFAULT = ["metered", "compare", "wallet", "keyed", "http", "single-100", "lookups-1000"]

MEASURES = [
    Measure(
        "metered-batches",
        "metered calls (a hold, then a settlement with a share) in batches of 1,000",
        "--mix metered --transfer-count 300000 --warmup 10000",
        shown=METERED,
    ),
    Measure(
        "metered-1m",
        "the same among 1 million wallets",
        "--mix metered --account-count 1000000 --transfer-count 300000 --warmup 10000",
        shown=METERED,
    ),
    Measure(
        "metered-single",
        "single metered calls, 1,000/s offered",
        "--mix metered --rate 1000 --transfer-batch-size 1 --transfer-count 20000 --warmup 1000",
        is_settled=True,
        shown=METERED,
    ),
    Measure(
        "compare-10k",
        "batches of 8,189, 10,000 accounts",
        "--account-count 10000 --transfer-count 3000000",
        kind="compare",
    ),
    Measure(
        "compare-5m",
        "batches of 8,189, 5 million accounts",
        "--account-count 5000000 --transfer-count 1000000",
        kind="compare",
    ),
    Measure(
        "compare-single",
        "single transfers, one caller",
        "--account-count 10000 --transfer-count 4000 --callers 1",
        is_settled=True,
        kind="compare",
    ),
    Measure(
        "wallet",
        "the wallet mix, 1 million Zipfian accounts",
        "--mix wallet --account-distribution zipfian --account-count 1000000 --transfer-count 1000000",
        shown=("wallet.transfers_created", "wallet.declined"),
    ),
    Measure("keyed-baseline", "full batches of plain transfers, 2 million", "--transfer-count 2000000"),
    Measure(
        "keyed-batches",
        "the same with a key and 100 bytes of metadata each",
        "--mix keyed --transfer-count 2000000",
    ),
    Measure(
        "keyed-prepaid",
        "the same between wallets with two grants and two limits each",
        "--mix prepaid --transfer-count 2000000",
    ),
    Measure(
        "keyed-100",
        "single keyed transfers, 100 callers in one client",
        "--mix keyed --callers 100 --transfer-count 500000 --warmup 10000",
    ),
    Measure("http-1", "keyed transfers over 64 HTTP connections, one API key", "10 1000 1", kind="http"),
    Measure(
        "http-1000",
        "the same with 1,000 API keys of 100 clients",
        "10 1000 1000",
        shown=("gateway_rss_mib",),
        kind="http",
    ),
    Measure(
        "single-1",
        "single transfers, one caller",
        "--callers 1 --transfer-count 10000 --warmup 500",
        is_settled=True,
    ),
    Measure(
        "single-100",
        "single transfers, 100 callers in one client",
        "--callers 100 --transfer-count 500000 --warmup 10000",
    ),
    Measure(
        "growth",
        "30 million in batches: the last 3 million against the first",
        "--shape soak --transfer-count 30000000",
        shown=("finding.last_of_first_percent",),
    ),
    Measure(
        "lookups-1000",
        "lookups, 1,000 callers in one client",
        "--lookups --callers 1000 --transfer-count 3000000 --warmup 50000",
    ),
]


def chosen(names: list[str]) -> list[Measure]:
    """The measures named, `DEFAULT` without names, or `all`. What is no whole name means all that begin so."""
    wanted = []
    for name in names or DEFAULT:
        name = "" if name == "all" else name
        found = [it for it in MEASURES if it.name == name] or [it for it in MEASURES if it.name.startswith(name)]
        if not found:
            sys.exit(f"there is no measure {name}; --list names them")
        wanted += found
    return [it for it in MEASURES if it in wanted]
