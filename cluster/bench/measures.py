"""What is measured, on which cluster, and what it shall reach.

Every measure runs on three nodes of its own, made for it, with the settings they are shipped with. Aims are those of
docs/internals/performance.md; a measure without one is there for its picture.
"""

from __future__ import annotations

import sys
from dataclasses import dataclass


@dataclass(frozen=True)
class Aim:
    """A figure of the report, by its path, and what it shall be at least or at most."""

    figure: str
    least: float | None = None
    most: float | None = None
    # The limit counts in the same figure of this measure: its median, times `least` or `most`.
    of: str | None = None

    def is_met(self, value: float, other: float | None) -> bool:
        """Whether a value is within the limit; `other` is the median of the measure it counts in."""
        unit = 1.0 if self.of is None else (other or 0.0)
        if self.least is not None:
            return value >= self.least * unit
        return value <= (self.most or 0.0) * unit


@dataclass(frozen=True)
class Measure:
    """One row of the table."""

    name: str
    what: str
    # Flags of `farthing bench`; the other kinds have their own way.
    flags: str = ""
    aims: tuple[Aim, ...] = ()
    # Transfers that the cluster holds before.
    held: int = 0
    # Whether it waits until the new nodes have filled their spare segments: a measure of seconds would be one of that.
    is_settled: bool = False
    # Figures without an aim that the table shows too.
    shown: tuple[str, ...] = ()
    # How it is run: a function of run.py.
    kind: str = "bench"
    # The figure whose median run is drawn.
    main: str = "transfers_per_second"


RATE, P50, P99 = "transfers_per_second", "latency_us.p50", "latency_us.p99"
# What a history costs; `restart`, `batches` and `growth` have them at 4, 10 and 30 million.
SIZES = ("restart.restart_s", "sizes.rss_mib", "sizes.disk_bytes_per_transfer")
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
        main=P50,
    ),
    Measure(
        "compare-10k",
        "batches of 8,189, 10,000 accounts",
        "--account-count 10000 --transfer-count 3000000",
        (Aim("ratio", least=2.5),),
        kind="compare",
    ),
    Measure(
        "compare-5m",
        "batches of 8,189, 5 million accounts",
        "--account-count 5000000 --transfer-count 1000000",
        (Aim("ratio", least=3), Aim(RATE, least=0.4, of="compare-10k")),
        kind="compare",
    ),
    Measure(
        "compare-single",
        "single transfers, one caller",
        "--account-count 10000 --transfer-count 4000 --callers 1",
        (Aim("ratio", least=1),),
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
        (Aim(RATE, least=0.4, of="keyed-baseline"),),
    ),
    Measure(
        "keyed-prepaid",
        "the same between wallets with two grants and two limits each",
        "--mix prepaid --transfer-count 2000000",
        (Aim(RATE, least=0.6, of="keyed-batches"),),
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
        (Aim(RATE, least=0.8, of="http-1"),),
        shown=("gateway_rss_mib",),
        kind="http",
    ),
    Measure(
        "sink-decoded",
        "keyed transactions into a raw file sink, then into a decoded one",
        "--mix keyed --transfer-count 500000",
        (Aim("decoded_of_raw", least=0.5),),
        is_settled=True,
        shown=("raw_per_second",),
        kind="sinks",
    ),
    Measure("streams-baseline", "full batches, 5 million after a warmup", "--transfer-count 5000000 --warmup 1000000"),
    Measure(
        "streams-million",
        "the same beside a million open payment streams",
        "--open-streams 1000000 --transfer-count 5000000 --warmup 1000000",
        (Aim(RATE, least=0.95, of="streams-baseline"),),
    ),
    Measure(
        "batches",
        "batches of 8,189, 10 million, 1 % random ids",
        "--transfer-count 10000000 --random-id-percent 1",
        (Aim(RATE, least=200_000),),
        shown=SIZES,
        kind="growth",
    ),
    Measure(
        "batches-random-ids",
        "the same, all ids random",
        "--transfer-count 10000000 --id-order random",
        (Aim(RATE, least=0.5, of="batches"),),
    ),
    Measure(
        "batches-offered",
        "batches of 8,189 at 100,000/s offered",
        "--rate 100000 --transfer-count 3000000 --random-id-percent 1",
        (Aim(P99, most=60_000),),
        main=P99,
    ),
    Measure(
        "single-1",
        "single transfers, one caller",
        "--callers 1 --transfer-count 10000 --warmup 500",
        (Aim(P50, most=900), Aim(P99, most=2_500)),
        is_settled=True,
        main=P50,
    ),
    Measure(
        "single-32-connections",
        "single transfers, 32 clients with one caller each",
        "--clients 32 --callers 32 --transfer-count 200000 --warmup 5000",
        (Aim(RATE, least=12_000),),
    ),
    Measure(
        "single-100",
        "single transfers, 100 callers in one client",
        "--callers 100 --transfer-count 500000 --warmup 10000",
        (Aim(RATE, least=40_000),),
    ),
    Measure(
        "single-1000",
        "single transfers, 1,000 callers in one client",
        # So many that several runs are written: in its first 12 s a node takes new memory from the system all the time.
        "--callers 1000 --transfer-count 6000000 --warmup 50000",
        (Aim(RATE, least=120_000), Aim(P99, most=30_000)),
    ),
    Measure(
        "single-offered",
        "single transfers, 1,000/s offered",
        "--callers 100 --rate 1000 --transfer-count 20000 --warmup 1000",
        (Aim(P99, most=2_000), Aim("over_bare_us.p99", most=1_000)),
        shown=("bare_us.p50", "bare_us.p99", "over_bare_us.p50", "over_floor_us.p99"),
        kind="offered",
        main=P99,
    ),
    Measure(
        "batches-100",
        "batches of 100, one client",
        "--transfer-batch-size 100 --transfer-count 600000 --warmup 20000",
        (Aim(RATE, least=60_000),),
    ),
    Measure(
        "batches-100-8-clients",
        "batches of 100, eight clients",
        "--transfer-batch-size 100 --clients 8 --transfer-count 1000000 --warmup 20000",
        (Aim(RATE, least=1, of="batches-100"),),
    ),
    Measure(
        "batches-1000",
        "batches of 1,000, one client",
        "--transfer-batch-size 1000 --transfer-count 2000000 --warmup 50000",
        (Aim(RATE, least=180_000),),
    ),
    Measure(
        "batches-1000-8-clients",
        "batches of 1,000, eight clients",
        "--transfer-batch-size 1000 --clients 8 --transfer-count 2000000 --warmup 50000",
        (Aim(RATE, least=1, of="batches-1000"),),
    ),
    Measure(
        "growth",
        "30 million in batches: the last 3 million against the first; a restart then",
        "--shape soak --transfer-count 30000000",
        (Aim("finding.last_of_first_percent", least=80),),
        shown=SIZES,
        kind="growth",
    ),
    Measure(
        "contention",
        "batches, one account in every transfer against all alike, in turn",
        "--shape contention --transfer-count 8000000",
        (Aim("finding.hot_of_uniform_percent", least=80),),
    ),
    Measure(
        "lookups-1000",
        "lookups, 1,000 callers in one client",
        "--lookups --callers 1000 --transfer-count 3000000 --warmup 50000",
        (Aim(RATE, least=250_000),),
    ),
    Measure(
        "lookups-1",
        "lookups, one caller",
        "--lookups --callers 1 --transfer-count 10000 --warmup 500",
        (Aim(P50, most=500),),
        main=P50,
    ),
    Measure(
        "queries",
        "an account's newest 100 transfers, 50 times a second beside 25,000 transfers/s",
        "--rate 25000 --transfer-batch-size 500 --transfer-count 1500000 --queries 50",
        (Aim("queries.latency_us.p99", most=10_000),),
        held=3_000_000,
        main="queries.latency_us.p99",
    ),
    Measure(
        "history",
        "the same beside 50,000 transfers/s, 10 million held",
        # After so many nearly every account has a hundred.
        "--rate 50000 --transfer-batch-size 500 --warmup 600000 --transfer-count 3000000 --queries 50",
        (Aim("queries.latency_us.p99", most=10_000),),
        held=10_000_000,
        main="queries.latency_us.p99",
    ),
    Measure(
        "restart",
        "a follower killed (SIGKILL) as 4 million end, started again",
        aims=(Aim("replayed_per_second", least=500_000),),
        held=4_000_000,
        shown=("restart_s", *SIZES[1:]),
        kind="restart",
        main="replayed_per_second",
    ),
    Measure(
        "catch-up",
        "a fourth node learns 10 million beside 25,000/s offered in batches of 500",
        "--rate 25000 --transfer-batch-size 500",
        (Aim("caught_up_s", most=60), Aim("p99_times", most=1.5)),
        held=10_000_000,
        kind="catch_up",
        main="caught_up_s",
    ),
    Measure(
        "replace",
        "a follower killed and its disk gone: another one instead, beside 25,000/s offered in batches of 100, 10 million held",
        "--rate 25000 --transfer-batch-size 100",
        (Aim("caught_up_s", most=120), Aim("p99_times", most=1.5)),
        held=10_000_000,
        kind="replace",
        main="caught_up_s",
    ),
    Measure(
        "ramp",
        "batches, ten steps up to 400,000/s offered",
        "--shape ramp --rate 400000 --duration 100s",
        main="finding.kept_up_per_second",
    ),
    Measure(
        "spike",
        "batches of 100: 10,000/s offered, ten times as much for 12 s, 10,000/s",
        "--shape spike --rate 10000 --transfer-batch-size 100 --duration 60s",
        main="finding.normal_again_s",
    ),
    Measure(
        "state-100m",
        "the state of one node alone, 100 million transfers",
        "-p farthing-node --bench state -- 100000000 10000",
        (Aim("last_of_first_percent", least=80),),
        shown=SIZES[1:],
        kind="state",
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
