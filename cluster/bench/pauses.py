"""Whether the host stops this machine: `python3 cluster/bench/pauses.py [DIR]`, on one that is idle and has two cores or more.

A hypervisor may count the work of a virtual disk against the machine's share of processor time, and stop all of it until the next
period begins (100 ms in Linux, `cpu.max`). Here one process only reads the clock while three sync. Pauses that all end at the same
place in the period are the host's, and decide the p99 of whatever is measured here.
"""

from __future__ import annotations

import os
import sys
import tempfile
import time
from collections import Counter
from multiprocessing import get_context

SECONDS, SYNCERS = 6, 3
PERIOD_MS, PAUSE_MIN_MS = 100, 5


def sync(dir: str, end: float) -> None:
    """One block, again and again."""
    with tempfile.TemporaryFile(dir=dir) as file:
        while time.monotonic() < end:
            os.pwrite(file.fileno(), bytes(4_096), 0)
            os.fdatasync(file.fileno())


def main(dir: str = ".") -> None:
    """The program."""
    before, pauses = time.monotonic(), []
    end = before + SECONDS
    syncers = [get_context("fork").Process(target=sync, args=(dir, end)) for _ in range(SYNCERS)]
    for syncer in syncers:
        syncer.start()
    while before < end:
        now = time.monotonic()
        if (now - before) * 1_000 >= PAUSE_MIN_MS:
            pauses.append((round(now * 1_000) % PERIOD_MS, now - before))
        before = now
    for syncer in syncers:
        syncer.join()
    print(f"{len(pauses)} pauses of {PAUSE_MIN_MS} ms or more in {SECONDS} s, {sum(s for _, s in pauses) / SECONDS:.0%} of the time")
    for place, count in Counter(place for place, _ in pauses).most_common(3):
        print(f"  {count} ended {place} ms into a period of {PERIOD_MS} ms")


if __name__ == "__main__":
    main(*sys.argv[1:2])
