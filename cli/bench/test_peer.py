"""The comparison with TigerBeetle, which these tests do not need installed."""

from pathlib import Path

import pytest
from measures import chosen
from peer import benchmark, parse, translate
from report import Samples, pairs, rows

from cluster import Failed


def test_both_sides_get_the_same_workload() -> None:
    assert [translate(measure.flags) for measure in chosen(["compare"])] == [
        ["--account-count=10000", "--transfer-count=3000000"],
        ["--account-count=5000000", "--transfer-count=1000000"],
        ["--account-count=10000", "--transfer-count=4000", "--transfer-batch-count=1"],
    ]


def test_output_is_parsed_or_refused() -> None:
    output = "load accepted = 500 tx/s\nbatch latency p50  = 2 ms\nbatch latency p99  = 9 ms\n"
    assert parse(output) == {"transfers_per_second": 500, "latency_us": {"p50": 2000, "p99": 9000}}
    with pytest.raises(Failed, match="cannot parse"):
        parse(output.replace("accepted", "offered"))


def test_the_report_has_each_pair_and_the_median_ratio(tmp_path: Path) -> None:
    samples, [measure] = Samples(tmp_path), chosen(["compare-5m"])
    for number, (ours, theirs) in enumerate([(100, 100), (200, 50), (900, 300)], 1):
        peer = {"transfers_per_second": theirs, "peak_rss_mib": [7, 8, 9]}
        run = {"transfers_per_second": ours, "peak_rss_mib": [4, 5, 6], "peer": peer, "ratio": ours / theirs}
        samples.add(measure, number, run)
    assert "| compare-5m | 2 | 200 | - | 4 / 5 / 6 | 50 | - | 7 / 8 / 9 | 4.00 |" in pairs(samples)
    assert [row["median"] for row in rows(samples) if row["figure"] == "ratio"] == [3]


def test_a_replica_that_cannot_start_fails_the_run_and_leaves_no_data(tmp_path: Path) -> None:
    binary = tmp_path / "server"
    binary.write_text('#!/bin/sh\necho "out of memory"\ntest "$1" = format\n')
    binary.chmod(0o755)
    with pytest.raises(Failed, match="replica-0 did not start:\nout of memory"):
        benchmark(binary, tmp_path, tmp_path / "logs", "", 0)
    assert {path.name for path in tmp_path.iterdir()} == {"server", "logs"}
