"""Runs the benchmarks of docs/internals/performance.md and writes a table and JSON.

    python3 cli/bench --out DIR [--runs 3] [MEASURE...]

Each run of each measure is a file in DIR/samples. What is there is not run again, so a series that was ended goes on when
it is called again, and `--runs 9` adds to those that are there. If TIGERBEETLE_BIN names a TigerBeetle server, the
`compare` measures alternate with it.
"""

from __future__ import annotations

import argparse
import hashlib
import os
import shutil
import sys
import tempfile
import time
from pathlib import Path

from cluster import Failed
from measures import MEASURES, chosen
from report import Samples, write
from run import Runner

RUNS = 3
# The default suite starts no round that it expects to end later than this.
BUDGET_S = 27 * 60


def arguments() -> argparse.Namespace:
    """What was asked for."""
    parser = argparse.ArgumentParser(prog="bench", description=__doc__.splitlines()[0])
    parser.add_argument("measures", nargs="*", metavar="MEASURE", help="benchmarks to run, by name or prefix, or `all`")
    parser.add_argument("--list", action="store_true", help="list the benchmarks and exit")
    parser.add_argument("--report", action="store_true", help="only report existing results")
    parser.add_argument("--runs", type=int, help=f"runs of each; the report has medians [{RUNS}]")
    target = Path(os.environ.get("CARGO_TARGET_DIR") or "target")
    parser.add_argument("--out", type=Path, default=target / "bench", help="directory of results")
    parser.add_argument("--farthing", type=Path, default=target / "dist/farthing", help="the farthing binary")
    options = parser.parse_args()
    options.peer = None
    if name := os.environ.get("TIGERBEETLE_BIN"):
        options.peer = Path(shutil.which(name) or parser.error(f"TIGERBEETLE_BIN={name} is not an executable")).resolve()
    return options


def same_build(out: Path, farthing: Path, peer: Path | None) -> None:
    """Medians over different programs would say nothing."""
    node = farthing.with_name("farthing-node")
    digest = hashlib.sha256(node.read_bytes() + (peer.read_bytes() if peer else b"")).hexdigest()
    path = out / "node.sha256"
    if path.exists() and path.read_text().strip() != digest:
        sys.exit(f"{out} has results of another build of {node} or another TIGERBEETLE_BIN: remove it, or name another directory")
    out.mkdir(parents=True, exist_ok=True)
    path.write_text(digest + "\n")


def copied(farthing: Path, folder: Path) -> Path:
    """The tool and its node, out of cargo's reach: another build would replace them during the series."""
    for program in (farthing, farthing.with_name("farthing-node")):
        shutil.copy(program, folder)
    return folder / farthing.name


def measure_all(options: argparse.Namespace, farthing: Path, samples: Samples) -> bool:
    """Runs what is missing, every measure once before any is run again, so that a machine whose speed drifts is fair."""
    done = True
    runs = RUNS if options.runs is None else options.runs
    is_default = options.runs is None and not options.measures
    rounds_s: list[float] = []
    for number in range(1, runs + 1):
        if is_default and sum(rounds_s) + max(rounds_s, default=0) > BUDGET_S:
            print(f"stopping after {number - 1} of {runs} runs to stay under 30 minutes; run again to continue")
            break
        round_begun = time.monotonic()
        for measure in chosen(options.measures):
            if samples.path(measure, number).exists():
                continue
            begun = time.monotonic()
            print(f"{measure.name}, run {number} of {runs}: {measure.what}", flush=True)
            logs = options.out / "logs" / f"{time.strftime('%Y%m%d-%H%M%S')}-{measure.name}.{number}"
            runner = Runner(farthing, options.out.resolve() / "running", logs, options.peer)
            try:
                report = runner.run(measure)
            except Failed as failed:
                print(f"  failed: {failed}\n  the nodes' logs: {logs}", flush=True)
                done = False
                continue
            samples.add(measure, number, report)
            print(f"  {samples.line(measure, report)}; {time.monotonic() - begun:.0f} s", flush=True)
        rounds_s.append(time.monotonic() - round_begun)
    shutil.rmtree(options.out / "running", ignore_errors=True)
    return done


def main() -> int:
    """The program."""
    options = arguments()
    if options.list:
        for measure in MEASURES:
            print(f"{measure.name:24} {measure.what}")
        return 0
    samples = Samples(options.out / "samples")
    done = True
    if not options.report:
        same_build(options.out, options.farthing, options.peer)
        with tempfile.TemporaryDirectory(prefix="programs-", dir=options.out.resolve()) as folder:
            done = measure_all(options, copied(options.farthing, Path(folder)), samples)
    print(write(options.out, samples))
    return 0 if done else 1


if __name__ == "__main__":
    sys.exit(main())
