"""A cluster for one measurement: `farthing` as a person would call it."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any


class Failed(Exception):
    """A command failed; the text says which and what it said."""


class Cluster:
    """Nodes made for one measurement, gone with their data when it ends; their logs stay in `logs`."""

    def __init__(self, farthing: Path, dir: Path, logs: Path, nodes: int = 3) -> None:
        self.farthing, self.dir, self.logs = farthing, dir, logs
        self.nodes = nodes

    def __enter__(self) -> Cluster:
        # What a run that was ended left behind.
        self._remove()
        self.call("cluster", "up", "--nodes", str(self.nodes))
        return self

    def __exit__(self, *_: object) -> None:
        self.logs.mkdir(parents=True, exist_ok=True)
        for log in self.dir.glob("node-*/node.log"):
            shutil.copy(log, self.logs / f"{log.parent.name}.log")
        self._remove()

    def _remove(self) -> None:
        if self.dir.exists():
            self.call("cluster", "down", may_fail=True)
            shutil.rmtree(self.dir)

    def command(self, *words: str) -> list[str]:
        """The whole command line."""
        return [str(self.farthing), "--dir", str(self.dir), "-o", "json", *words]

    def call(self, *words: str, may_fail: bool = False) -> Any:
        """What a command answers."""
        done = subprocess.run(self.command(*words), stdout=subprocess.PIPE, text=True)
        if done.returncode != 0 and not may_fail:
            raise Failed(f"`{' '.join(self.command(*words))}` exited with {done.returncode}: {done.stdout[-500:]}")
        return json.loads(done.stdout) if done.stdout.strip() else None

    def bench(self, *flags: str) -> dict[str, Any]:
        """A run of `farthing bench`."""
        return self.call("bench", *flags)

    def status(self) -> dict[int, dict[str, Any]]:
        """The nodes by id."""
        return {node["id"]: node for node in self.call("cluster", "status")["nodes"]}
