"""Polling for the tests in this folder."""

import time
from collections.abc import Callable


def wait_for(condition: Callable[[], object], failure: str = "timed out", every_s: float = 0.1) -> None:
    deadline = time.monotonic() + 90
    while not condition():
        assert time.monotonic() < deadline, failure
        time.sleep(every_s)
