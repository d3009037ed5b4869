"""Dated keys leave a flat state over ten periods of retention, and no repeat pays twice."""

import json
import os
import subprocess
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
from farthing import ByKey, Client, Ledger, Leg, NewAccount, Refused, Transaction, dated_key
from waiting import wait_for

ENVIRONMENT = os.environ | {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}
PERIODS, CALLS, DECLINES = 10, 40, 10
# A log entry of more than 256 changes stays on the nodes, so every archive ends just before its period's batch.
BATCH = 260
HOLD, CHARGE = Leg.hold("wallet", "revenue", "2", timeout_s=600), Leg.transfer("wallet", "revenue", "1")


class Site:
    """A cluster of three nodes."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.identity = directory, directory / "certs/client-admin"

    def run(self, line: str) -> Any:
        command = [os.environ["FARTHING_BIN"], "-o", "json", "--dir", str(self.directory), *line.split()]
        done = subprocess.run(command, check=False, env=ENVIRONMENT, capture_output=True, text=True, timeout=300)
        assert done.returncode == 0, done.stdout + done.stderr
        return json.loads(done.stdout or "null")

    def endpoints(self) -> list[str]:
        return [node["client_address"] for node in self.run("cluster status")["nodes"]]

    def wait_for_pruning(self, sequence: int) -> None:
        for address in self.endpoints():
            line = f"--endpoints {address} --identity {self.identity} archive list"
            wait_for(lambda line=line: self.run(line)["pruned_sequence"] == sequence, "no pruning")
        # A node forgets the keys after it has pruned their transfers, and then compacts.
        wait_for(lambda: not any(self.directory.glob("node-*/data/compaction-due")), "no compaction")

    def rows(self) -> dict[str, int]:
        """Stops a follower to count the rows of each column family."""
        node = next(node["id"] for node in self.run("cluster status")["nodes"] if node["role"] == "follower")
        self.run(f"cluster kill {node}")
        families = self.run(f"inspect {self.directory}/node-{node}/data --verify")["state"]["families"]
        self.run(f"cluster restart {node}")
        return {family["name"]: family["rows"] for family in families}


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    site = Site(tmp_path / "live")
    try:
        site.run("cluster up --nodes 3")
        yield site
    finally:
        site.run("cluster kill all")


def outcomes(client: Client, transactions: list[Transaction]) -> set[str]:
    results = client.create_transactions(transactions)
    return {it.refusal.reason if it.refusal else "replayed" if it.replayed else it.status for it in results}


def book_period(client: Client, period: int) -> tuple[list[Transaction], list[Transaction]]:
    """Returns repeats of the metered calls and declines, and the batch of charges that follows them."""
    # A key expires once a transfer of a later second is archived.
    at = datetime.now(UTC) - timedelta(seconds=1)
    calls = []
    for number in range(CALLS):
        key = dated_key(f"call/{period}/{number}", at)
        with client.meter(key, "wallet", "revenue", estimate="2") as call:
            call.charge("1")
        calls += [Transaction(key, [HOLD]), Transaction(f"{key}:cost", [Leg.settle(ByKey(key), "1")])]
    unfunded = [Leg.transfer("empty", "revenue", "1")]
    declines = [Transaction(dated_key(f"decline/{period}/{number}", at), unfunded) for number in range(DECLINES)]
    assert outcomes(client, declines) == {"exceeds_credits"}
    batch = [Transaction(dated_key(f"charge/{period}/{number}", at), [CHARGE]) for number in range(BATCH)]
    assert outcomes(client, batch) == {"ok"}
    # The helper's hold has a nonce, so another attempt is a conflict.
    assert outcomes(client, calls + declines + batch) == {"key_conflict", "replayed"}
    return calls + declines, batch


def test_ten_periods_leave_a_flat_state_and_no_repeat_pays_twice(site: Site, tmp_path: Path) -> None:
    with Client(site.endpoints(), identity=site.identity, deadline_s=60) as client:

        def revenue() -> Decimal:
            return client.get_accounts(["revenue"])[0].balance

        assert all(client.create_ledgers([Ledger(840, "USD", scale=2)]))
        assert all(client.open_accounts(NewAccount(name, 840) for name in ("bank", "revenue")))
        assert all(client.open_accounts(NewAccount(name, 840, overdraft_limit="0") for name in ("wallet", "empty")))
        client.transact("top-up", Leg.transfer("bank", "wallet", "100000"))
        left_open = dated_key()
        client.transact(left_open, HOLD)
        site.run("archive retention 1s --allow-short")
        site.run(f"backup create {tmp_path / 'store'}")

        archived, rows = [], []
        for period in range(PERIODS):
            calls, batch = book_period(client, period)
            archived += calls
            time.sleep(1.1)
            state = site.run(f"archive create {tmp_path / 'store'}")
            # The result is the same before and after the nodes forget the keys.
            assert outcomes(client, archived) == {"KEY_EXPIRED"}
            site.wait_for_pruning(state["archived_sequence"])
            assert outcomes(client, archived) == {"KEY_EXPIRED"}
            assert outcomes(client, batch) == {"replayed"}
            archived += batch
            assert revenue() == (period + 1) * (CALLS + BATCH)
            if period >= PERIODS - 3:
                rows.append(site.rows())

        for family in ("ids", "id_lists"):
            assert len({counts[family] for counts in rows}) == 1, rows
        # Each archive adds about three rows. A row for each call or decline would exceed this bound.
        assert all(after["current"] - before["current"] < DECLINES for before, after in pairwise(rows)), rows

        # A forgotten decline does not pay once the funds are there, and a forgotten call gets no free work.
        paid = revenue()
        client.transact("late top-up", Leg.transfer("bank", "empty", "1000"))
        assert outcomes(client, archived[:-BATCH]) == {"KEY_EXPIRED"}
        with pytest.raises(Refused, match="KEY_EXPIRED"):
            with client.meter(archived[0].key, "wallet", "revenue", estimate="2"):
                pytest.fail("the work ran")
        assert revenue() == paid

        # An expired key ends its open hold, once.
        assert not client.settle_call(left_open, "1").replayed
        assert client.settle_call(left_open, "1").replayed
        with pytest.raises(Refused, match="KEY_EXPIRED"):
            client.void_call(left_open)
        assert revenue() == paid + 1 and not list(client.list_holds("wallet"))

        future = dated_key("future", datetime.now(UTC) + timedelta(minutes=10))
        with pytest.raises(Refused, match="ahead of the cluster's clock"):
            client.transact(future, CHARGE)
        assert client.get_transactions([future])[0].status == "key_not_found"
        assert revenue() == paid + 1
    assert site.run("verify")["ok"]


def test_an_expired_key_moves_no_money_but_that_of_an_open_hold(site: Site, tmp_path: Path) -> None:
    with Client(site.endpoints(), identity=site.identity, deadline_s=60) as client:
        assert all(client.create_ledgers([Ledger(840, "USD", scale=2)]))
        assert all(client.open_accounts(NewAccount(name, 840) for name in ("bank", "revenue")))
        assert all(client.open_accounts(NewAccount(name, 840, overdraft_limit="0") for name in ("wallet", "empty")))
        client.transact("top-up", Leg.transfer("bank", "wallet", "100000"))
        at = datetime.now(UTC) - timedelta(seconds=1)
        paid, early, excessive, refund = (dated_key(name, at) for name in ("paid", "early", "excessive", "refund"))
        client.transact("hold", HOLD)
        client.transact(paid, CHARGE)
        client.transact("to refund", CHARGE)
        client.refund_transaction(refund, ByKey("to refund"))
        declined = Transaction(excessive, [Leg.capture(ByKey("hold"), "3")])
        assert outcomes(client, [declined]) == {"exceeds_pending_transfer_amount"}
        site.run("archive retention 1s --allow-short")
        site.run(f"backup create {tmp_path / 'store'}")
        book_period(client, 0)
        time.sleep(1.1)
        site.wait_for_pruning(site.run(f"archive create {tmp_path / 'store'}")["archived_sequence"])
        revenue = client.get_accounts(["revenue"])[0].balance

        # An open hold does not revive the other legs of a key, or a key that was declined.
        settle = Leg.settle(ByKey("hold"), "1")
        assert outcomes(client, [Transaction(paid, [CHARGE, settle])]) == {"KEY_EXPIRED"}
        assert outcomes(client, [declined]) == {"replayed"}
        with pytest.raises(Refused, match="KEY_EXPIRED"):
            client.refund_transaction(refund, ByKey("to refund"))
        assert client.get_accounts(["revenue"])[0].balance == revenue

        assert outcomes(client, [Transaction(early, [settle])]) == {"ok"}
        assert client.get_accounts(["revenue"])[0].balance == revenue + 1
        assert site.run(f"transaction get --key {early}")
    assert site.run("verify")["ok"]
