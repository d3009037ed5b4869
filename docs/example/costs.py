"""Logs each call's cost before its settlement, so that the next start can finish what a crash interrupted."""

import asyncio
import json
import logging
import time
from decimal import Decimal
from pathlib import Path

from farthing import AsyncClient

BATCH_CALLS = 1000


class CostLog:
    """Each run writes one file, which ends in .open until a later run has settled all of it."""

    def __init__(self, directory: Path) -> None:
        directory.mkdir(exist_ok=True)
        self.earlier = sorted(directory.glob("*.open"))
        self.file = (directory / f"{time.time_ns()}.open").open("xb", buffering=0)

    def write(self, key: str, cost: Decimal, quantities: dict[str, int]) -> None:
        self.file.write(json.dumps({"key": key, "cost": f"{cost:f}", "quantities": quantities}).encode() + b"\n")

    async def settle_earlier_runs(self, client: AsyncClient) -> None:
        """Most of these calls are already settled. Repeating a settlement moves no money."""
        for path in self.earlier:
            # A crash may have cut the last line short.
            lines, has_failed = path.read_bytes().split(b"\n")[:-1], False
            for start in range(0, len(lines), BATCH_CALLS):
                settlements = [client.settle_call(**json.loads(line)) for line in lines[start : start + BATCH_CALLS]]
                for result in await asyncio.gather(*settlements, return_exceptions=True):
                    if isinstance(result, BaseException):
                        logging.error("%s stays open: %s", path, result)
                        has_failed = True
            if not has_failed:
                path.rename(path.with_suffix(".settled"))
