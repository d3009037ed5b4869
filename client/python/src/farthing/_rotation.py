"""Spreads reads that need no leader over the nodes, and avoids those that fail."""

from __future__ import annotations

import threading
import time

# How long after a failure, and then how often, an avoided node is probed.
_PROBE_INTERVAL_S = 5.0


class Rotation:
    """Any thread may use it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._turn = 0
        # When to probe each avoided address.
        self._avoided: dict[str, float] = {}

    def choose(self, endpoints: list[str]) -> str:
        """The next endpoint. Avoided ones get a turn only if there is no other."""
        with self._lock:
            self._turn += 1
            self._avoided = {address: at for address, at in self._avoided.items() if address in endpoints}
            usable = [address for address in endpoints if address not in self._avoided] or endpoints
            return usable[self._turn % len(usable)]

    def take_probes(self) -> list[str]:
        """The avoided addresses that the caller must probe now."""
        with self._lock:
            now = time.monotonic()
            due = [address for address, at in self._avoided.items() if at <= now]
            self._avoided.update(dict.fromkeys(due, now + _PROBE_INTERVAL_S))
            return due

    def record(self, address: str, is_usable: bool) -> None:
        with self._lock:
            if is_usable:
                self._avoided.pop(address, None)
            else:
                self._avoided[address] = time.monotonic() + _PROBE_INTERVAL_S
