"""Runs one measure once. Every function here is a kind of measure and returns its report."""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from bare import bare
from cluster import Cluster, Failed
from floor import floor, steal_percent, ticks
from gateway import http_load
from measures import Measure
from peer import benchmark, peak_rss_mib

# Seconds of the load without a new node: every node writes a run in them, as it does while one joins.
CALM_S = 60
# Seconds in which a load has made its accounts and runs.
BEGUN_S = 1
# Seconds until the files of what was brought before are merged: the load would be compared with that.
MERGED_S = 20
# Seconds until new nodes have filled their spare segments, and the device has taken those 576 MiB in.
SETTLED_S = 12
LONGEST_S = 600


class Runner:
    """Runs a measure on a fresh cluster in a directory. What its nodes log is kept in `logs`, also when it fails."""

    def __init__(self, farthing: Path, dir: Path, logs: Path, cargo: str, peer: Path | None = None) -> None:
        self.farthing, self.dir, self.logs, self.cargo = farthing, dir, logs, cargo
        self.peer = peer

    def run(self, measure: Measure) -> dict[str, Any]:
        """One run of a measure."""
        # A comparison has the other product as its baseline.
        machine = None if measure.kind == "compare" else floor(self.dir)
        before = ticks()
        report = getattr(self, measure.kind)(measure)
        report["steal_percent"] = steal_percent(before, ticks())
        report["floor"] = machine
        latency = report.get("latency_us")
        if latency and machine:
            over = {name: latency[name] - us for name, us in machine["write_us"].items()}
            report["over_floor_us"] = over
        return report

    def cluster(self) -> Cluster:
        """Three nodes without anything in them."""
        return Cluster(self.farthing, self.dir / "cluster", self.logs)

    def bench(self, measure: Measure) -> dict[str, Any]:
        """A run of `farthing bench`."""
        with self.cluster() as cluster:
            cluster.hold(measure.held)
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

    def offered(self, measure: Measure) -> dict[str, Any]:
        """The same at a fixed rate, and then as many writes at that rate to a quorum with nothing in it."""
        words = measure.flags.split()
        rate, count = (int(words[words.index(flag) + 1]) for flag in ("--rate", "--transfer-count"))
        with self.cluster() as cluster:
            time.sleep(SETTLED_S)
            report = cluster.bench(*words)
            # Before the nodes' files are deleted, which would keep the device busy.
            cluster.call("cluster", "down")
            least = bare(self.dir, rate, count)
        return report | {"bare_us": least, "over_bare_us": {name: report["latency_us"][name] - us for name, us in least.items()}}

    def http(self, measure: Measure) -> dict[str, Any]:
        """Load through a gateway; the flags are the arguments of its script."""
        with self.cluster() as cluster:
            return http_load(cluster, measure.flags.split())

    def sinks(self, measure: Measure) -> dict[str, Any]:
        """Raw and decoded file sinks deliver one history, twice each, in an order that favours neither."""
        words = measure.flags.split()
        count = int(words[words.index("--transfer-count") + 1])
        seconds = {"raw": 0.0, "decoded": 0.0}
        with self.cluster() as cluster:
            cluster.bench(*words)
            time.sleep(SETTLED_S if measure.is_settled else 0)
            until = cluster.call("report", "totals")["sequence"]
            folder = cluster.dir / "sink"
            sink = ["sink", "run", "file", "--to", str(folder), "--until", str(until), "--progress", "1h"]
            for form in ("raw", "decoded", "decoded", "raw"):
                begun = time.monotonic()
                progress = cluster.call(*sink, *(["--decoded"] if form == "decoded" else []))
                seconds[form] += time.monotonic() - begun
                if progress["delivered"] < count:
                    raise Failed(f"the {form} sink delivered {progress['delivered']} events for {count} transactions")
                shutil.rmtree(folder)
        return {
            "transfers_per_second": round(2 * count / seconds["decoded"]),
            "raw_per_second": round(2 * count / seconds["raw"]),
            "decoded_of_raw": round(seconds["raw"] / seconds["decoded"], 2),
        }

    def growth(self, measure: Measure) -> dict[str, Any]:
        """A run of `farthing bench`, and a restart of a node that holds all of it."""
        with self.cluster() as cluster:
            report = cluster.bench(*measure.flags.split())
            return report | {"restart": restart(cluster), "sizes": sizes(report)}

    def restart(self, measure: Measure) -> dict[str, Any]:
        """A node is killed while its newest transfers are in its log alone."""
        with self.cluster() as cluster:
            report = cluster.hold(measure.held)
            return restart(cluster) | {"sizes": sizes(report)}

    def catch_up(self, measure: Measure) -> dict[str, Any]:
        """A new node learns everything while load is offered."""
        return self.learning(measure, added)

    def replace(self, measure: Measure) -> dict[str, Any]:
        """The same of a node that takes the place of one whose disk is gone."""
        return self.learning(measure, replaced)

    def learning(self, measure: Measure, join: Callable[[Cluster], None]) -> dict[str, Any]:
        """A load beside a node that joins."""
        with self.cluster() as cluster:
            cluster.hold(measure.held)
            time.sleep(MERGED_S)
            calm = cluster.bench(*measure.flags.split(), "--duration", f"{CALM_S}s")
            load = subprocess.Popen(
                cluster.command("bench", *measure.flags.split(), "--duration", f"{LONGEST_S}s"),
                stdout=subprocess.PIPE,
                text=True,
            )
            try:
                return catch_up(cluster, load, join, calm)
            finally:
                load.kill()
                load.wait()

    def state(self, measure: Measure) -> dict[str, Any]:
        """The state of one node, in one process, without log, Raft and network."""
        command = [*self.cargo.split(), "bench", "--locked", "--profile", "dist", *measure.flags.split()]
        done = subprocess.run([*command, "ordered", str(self.dir / "state")], stdout=subprocess.PIPE, text=True)
        subprocess.run(["rm", "-rf", str(self.dir / "state")], check=True)
        if done.returncode != 0:
            raise Failed(f"`{' '.join(command)}` exited with {done.returncode}")
        return state_report(done.stdout)


def sizes(report: dict[str, Any]) -> dict[str, float]:
    """Memory, and bytes on disk without the log, of the node that has most at the end of a run."""
    return {
        "rss_mib": max(node["rss_bytes"] for node in report["nodes"]) >> 20,
        "disk_bytes_per_transfer": max(node["disk_bytes_per_transfer"] for node in report["nodes"]),
    }


def state_report(text: str) -> dict[str, Any]:
    """What the benchmark of the state prints, as figures."""
    rates = [int(rate) for rate in re.findall(r"^ +\d+: +(\d+)/s,", text, re.MULTILINE)]
    whole = re.search(r"^rate (\d+)/s while applying", text, re.MULTILINE)
    memory = re.search(r"^memory: (\d+) MiB", text, re.MULTILINE)
    families = re.findall(r"^  \w+: ([\d.]+) B per transfer", text, re.MULTILINE)
    if not rates or not families or whole is None or memory is None:
        raise Failed(f"cannot parse the state benchmark's output:\n{text[-500:]}")
    tenth = max(1, len(rates) // 10)
    first, last = (statistics.mean(part) for part in (rates[:tenth], rates[-tenth:]))
    return {
        "transfers_per_second": int(whole[1]),
        "last_of_first_percent": round(100 * last / first),
        "sizes": {"rss_mib": int(memory[1]), "disk_bytes_per_transfer": round(sum(map(float, families)), 1)},
        "text": text,
    }


def restart(cluster: Cluster) -> dict[str, Any]:
    """Kills a follower and starts it again; what its state on disk lacks comes back out of its log."""
    node = cluster.follower()
    held = max(one["transfer_count"] for one in cluster.status().values())
    cluster.call("cluster", "kill", str(node))
    found = cluster.call("inspect", str(cluster.dir / f"node-{node}" / "data"))
    on_disk = (found["state"]["commit"] or {"transfer_count": 0})["transfer_count"]
    begun = time.monotonic()
    # In the background: it returns when the node is healthy, which may be later than it has everything.
    up = subprocess.Popen(cluster.command("cluster", "up"), stdout=subprocess.DEVNULL)
    took = cluster.wait(node, held, LONGEST_S) - begun
    up.wait()
    return {
        "held": held,
        "replayed": held - on_disk,
        "restart_s": round(took, 3),
        "replayed_per_second": round((held - on_disk) / took),
    }


def added(cluster: Cluster) -> None:
    """A node more; returns when it votes."""
    cluster.call("cluster", "add", "--wait", f"{LONGEST_S}s")


def replaced(cluster: Cluster) -> None:
    """Another node instead of a follower that is killed and loses its disk; returns when it votes."""
    node = str(cluster.follower())
    cluster.call("cluster", "kill", node)
    # Put aside: to delete so much would keep the disk busy, which a disk of its own does not.
    (cluster.dir / f"node-{node}" / "data").rename(cluster.dir / "lost")
    cluster.call("cluster", "replace", node, "--wait", f"{LONGEST_S}s")


def catch_up(
    cluster: Cluster, load: subprocess.Popen[str], join: Callable[[Cluster], None], calm: dict[str, Any]
) -> dict[str, Any]:
    """Lets a node join while a load runs, and ends the load when the node votes; `calm` is the same load before."""
    time.sleep(BEGUN_S)
    begun = time.monotonic()
    join(cluster)
    voted = time.monotonic()
    if load.poll() is not None:
        raise Failed("the load ended before the new node voted")
    # It ends as if its time were over, and reports.
    load.send_signal(signal.SIGINT)
    text, _ = load.communicate(timeout=LONGEST_S)
    report = json.loads(text)
    # Of all calls: the median second would hide a phase that is short and bad.
    before, meanwhile = (it["latency_us"]["p99"] for it in (calm, report))
    usual = [statistics.median(window["p99"] for window in it["timeline"]["windows"]) for it in (calm, report)]
    return report | {
        "caught_up_s": round(voted - begun, 1),
        "p99_before_us": before,
        "p99_times": round(meanwhile / before, 2),
        "median_second_p99_times": round(usual[1] / usual[0], 2),
    }
