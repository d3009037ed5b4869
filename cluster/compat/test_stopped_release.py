"""A cluster that release 452279d2 stopped recovers by the runbook for fatal log entries."""

import contextlib
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from binaries import RECORDED_AT, Binaries, environment_at, wait_until
from record_stopped import ARCHIVE, CREDIT, FATAL, PAYER, SETTINGS


@pytest.fixture
def today(tmp_path: Path) -> Iterator[Binaries]:
    subprocess.run(["tar", "--no-same-owner", "-xf", ARCHIVE, "-C", tmp_path], check=True)
    environment = environment_at(RECORDED_AT + 600) | SETTINGS
    binaries = Binaries(Path(os.environ["FARTHING_BIN"]).parent, tmp_path, "--dir cluster", environment)
    yield binaries
    binaries.run("cluster kill all")


def logs(today: Binaries) -> str:
    return "".join(log.read_text() for log in today.directory.glob("cluster/node-*/node.log"))


def assert_serves(today: Binaries, credits_posted: str) -> None:
    (payer,) = today.run(f"account get {PAYER}")
    assert (payer["debits_pending"], payer["debits_posted"]) == ("1.00", "0.05")
    assert payer["credits_posted"] == credits_posted
    today.run(f"{CREDIT} --id 21 --amount 2.00")
    today.run("verify")


def test_an_upgrade_applies_the_entry_once(today: Binaries) -> None:
    today.run("cluster up")
    today.run("transfer get 20")
    today.run(FATAL)
    assert_serves(today, "1.01")


def test_the_entry_is_discarded_if_the_upgrade_does_not_help(today: Binaries) -> None:
    (index,) = set(re.findall(r"entry (\d+) breaks an invariant", logs(today)))
    assert today.environment
    today.environment["FARTHING_NODE_FAILPOINTS"] = "state.poison=return(broken:1)"
    with contextlib.suppress(RuntimeError):
        today.run("cluster up")
    wait_until("the stop", lambda: f"log entry {index} " in logs(today))
    today.run("cluster down")
    with pytest.raises(RuntimeError, match="older release"):
        today.run(f"cluster discard-entry {index}")
    today.run(f"cluster discard-entry {index} --assume-unapplied 1,2,3")
    today.run("cluster up")
    assert_serves(today, "1.00")
