"""The ways in which a run ends early, and the one polling loop."""

import sys
import time
from collections.abc import Callable


class Failed(Exception):
    """A step failed or timed out."""

    def __init__(self, message: str, status: int = 1) -> None:
        super().__init__(message)
        self.status = status


class Refused(Failed):
    """The input is invalid, or the hosts are in a state that makes the run unsafe."""

    def __init__(self, message: str) -> None:
        super().__init__(message, 2)


def warn(message: str) -> None:
    print(f"warning: {message}", file=sys.stderr)


def wait(obstacle: Callable[[], str], timeout_s: float, status: int = 1) -> None:
    """Polls until `obstacle` returns no text."""
    started = reported = time.monotonic()
    while reason := obstacle():
        now = time.monotonic()
        if now - started >= timeout_s:
            raise Failed(f"timed out after {timeout_s:g} s: {reason}", status)
        if now - reported >= 30:
            reported = now
            print(f"waiting for {now - started:.0f} s: {reason}", file=sys.stderr)
        time.sleep(0.2 if now - started < 10 else 1)
