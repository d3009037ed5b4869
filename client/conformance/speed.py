"""Measures payments per second of each SDK, in alternating runs on one new cluster.

FARTHING_BIN names the `farthing` binary and FARTHING_SDKS the SDKs. FARTHING_DRIVER_RUST names an optimised driver:
cargo build --release -p farthing-client --example conformance

With --against, each SDK alternates with an earlier version of itself.
"""

import argparse
import contextlib
import statistics
import tempfile
from pathlib import Path

from sdk_cluster import Books, Cluster
from sdk_driver import DRIVERS, Driver, started

# The drivers take turns of this length, so that a change in the machine's speed affects them alike.
TURN_S = 0.25


def rate(sdk: Driver, mode: str, shape: str, payments: float) -> float:
    callers, batch = map(int, shape.split("x"))
    books, count = Books(sdk), max(callers, int(payments / batch)) * batch
    result = sdk.ok(**books.load(mode, count, callers, batch))
    assert result["ok"] == books.received() == count, result
    return count / float(result["seconds"])


def measure(sdks: list[Driver], mode: str, shape: str, runs: int, seconds: float) -> list[list[float]]:
    """Each driver's rate in each run. One more run comes first, as a warm-up."""
    turns = max(1, round(seconds / TURN_S))
    rates = {sdk: [rate(sdk, mode, shape, 5000)] for sdk in sdks}
    for turn in range((1 + runs) * turns):
        for sdk in sdks[:: -1 if turn % 2 else 1]:
            rates[sdk].append(rate(sdk, mode, shape, rates[sdk][-1] * TURN_S))
    return [
        [statistics.harmonic_mean(it[at : at + turns]) for at in range(1 + turns, len(it), turns)]
        for it in rates.values()
    ]


def summary(values: list[float], style: str) -> str:
    return f"{statistics.median(values):9{style}} ({min(values):{style}} to {max(values):{style}})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("shapes", nargs="*", default=["64x1", "1000x1", "1x250"], help="CALLERSxBATCH")
    parser.add_argument("--mode", choices=["transfers", "transactions"], default="transfers")
    parser.add_argument("--nodes", default="1")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="approximate length of a run")
    parser.add_argument("--against", type=Path, help="a directory with an earlier driver named after each language")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        sdks = {name: stack.enter_context(started(name)) for name in DRIVERS}
        earlier = {
            name: stack.enter_context(started(name, str(options.against / name.split("-")[0])))
            for name in DRIVERS
            if options.against
        }
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "cluster"
        cluster = stack.enter_context(Cluster(directory, {}).running("--nodes", options.nodes))
        for sdk in (*sdks.values(), *earlier.values()):
            sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity())
        for shape in options.shapes:
            order = [side[name] for name in DRIVERS for side in (sdks, earlier) if name in side]
            rates = dict(zip(order, measure(order, options.mode, shape, options.runs, options.seconds), strict=True))
            for name, sdk in sdks.items():
                line = f"{shape:8} {name:13} {summary(rates[sdk], ',.0f')} per second"
                if name in earlier:
                    ratios = [new / old for new, old in zip(rates[sdk], rates[earlier[name]], strict=True)]
                    line += f", {summary(ratios, '.2f')} times the earlier rate"
                print(line, flush=True)


if __name__ == "__main__":
    main()
