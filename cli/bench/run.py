"""Runs one measure once. Each kind of measure is a method of `Runner` that returns its report."""

from __future__ import annotations

import os
import time
from pathlib import Path
from typing import Any

from gateway import http_load
from measures import Measure
from peer import benchmark, peak_rss_mib

from cluster import Cluster, Failed

# New nodes preallocate 576 MiB of log segments, which would distort a short run.
SETTLED_S = 12


class Runner:
    """Runs a measure on a fresh cluster in a directory. What its nodes log is kept in `logs`, also when it fails."""

    def __init__(self, farthing: Path, dir: Path, logs: Path, peer: Path | None = None) -> None:
        self.farthing, self.dir, self.logs, self.peer = farthing, dir, logs, peer

    def run(self, measure: Measure) -> dict[str, Any]:
        """One run of a measure."""
        before = ticks()
        report: dict[str, Any] = getattr(self, measure.kind)(measure)
        return report | {"steal_percent": steal_percent(before, ticks())}

    def cluster(self) -> Cluster:
        """Three nodes without anything in them."""
        return Cluster(self.farthing, self.dir / "cluster", self.logs)

    def bench(self, measure: Measure) -> dict[str, Any]:
        """A run of `farthing bench`."""
        with self.cluster() as cluster:
            time.sleep(SETTLED_S if measure.is_settled else 0)
            return cluster.bench(*measure.flags.split())

    def compare(self, measure: Measure) -> dict[str, Any]:
        """A run of `farthing bench`, then the same workload on TigerBeetle if its binary was given."""
        settle_s = SETTLED_S if measure.is_settled else 0
        with self.cluster() as cluster:
            os.sync()
            time.sleep(settle_s)
            report = cluster.bench(*measure.flags.split())
            nodes = cluster.status().values()
            if not all(node["pid"] for node in nodes):
                raise Failed("a node exited during the run")
            report["peak_rss_mib"] = [peak_rss_mib(node["pid"]) for node in nodes]
        if self.peer:
            report["peer"] = benchmark(self.peer, self.dir, self.logs, measure.flags, settle_s)
            report["ratio"] = round(report["transfers_per_second"] / report["peer"]["transfers_per_second"], 3)
        return report

    def http(self, measure: Measure) -> dict[str, Any]:
        """Load through a gateway; the flags are the arguments of its script."""
        with self.cluster() as cluster:
            return http_load(cluster, measure.flags.split())


def ticks(stat: Path = Path("/proc/stat")) -> list[int]:
    """CPU time so far by category, with steal time last. Empty where the system does not report it."""
    return [int(field) for field in stat.read_text().split()[1:9]] if stat.exists() else []


def steal_percent(before: list[int], after: list[int]) -> float | None:
    """The share of CPU time between two readings that the hypervisor withheld."""
    passed = [now - then for then, now in zip(before, after, strict=True)]
    return round(100 * passed[-1] / sum(passed), 2) if sum(passed) else None
