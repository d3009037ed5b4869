"""Verification and snapshot copies on real nodes: both continue where they ended."""

import json
import os
import random
import re
import subprocess
import time
from decimal import Decimal

import pytest
from farthing import Client, GrantCredit, Ledger, Leg, NewAccount, Transaction
from waiting import wait_for

SMALL = {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}


class Site:
    def __init__(self, directory):
        self.directory, self.environment = directory, os.environ | SMALL

    def command(self, line):
        return [os.environ["FARTHING_BIN"], "--dir", self.directory, *line.split()]

    def attempt(self, line):
        return subprocess.run(self.command(line), env=self.environment, capture_output=True, text=True, timeout=300)

    def run(self, line):
        done = self.attempt(f"-o json {line}")
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout or "null")

    def client(self):
        endpoints = [node["client_address"] for node in self.run("cluster status")["nodes"]]
        return Client(endpoints, identity=self.directory / "certs/client-admin")

    def log(self, node):
        return "".join(path.read_text() for path in (self.directory / f"node-{node}").glob("*.log"))


@pytest.fixture
def site(tmp_path):
    site = Site(tmp_path / "cluster")
    yield site
    site.attempt("cluster kill all")


def test_verify_continues_across_holds_credit_and_refunds(site):
    """Each round ends, settles late or refunds what an earlier verification has seen."""
    site.run("cluster up --nodes 1")
    chance, wallets = random.Random(1), [f"customers:{number}" for number in range(6)]
    holds, charges, reached = [], [], 0
    with site.client() as client:
        assert all(client.create_ledgers([Ledger(978, "EUR", scale=6)]))
        assert all(client.open_accounts(NewAccount(name, 978) for name in ("bank", "promotions", "revenue")))
        assert all(client.open_accounts(NewAccount(name, 978, overdraft_limit="0") for name in wallets))
        assert all(client.create_transactions(Transaction(name, [Leg.transfer("bank", name, "9")]) for name in wallets))
        for turn in range(5):
            grants = [
                GrantCredit(f"{turn}/{name}", name, "0.03", from_account="promotions", payee="revenue")
                for name in wallets[:4]
            ]
            assert all(client.change_wallets(grants))
            chance.shuffle(holds)
            legs = [Leg.refund(charge, "0.001") for charge in charges[::3]]
            settled = [Leg.settle(hold, Decimal(chance.randrange(2, 15)) / 1000) for hold in holds[:20]]
            opened = [Leg.hold(chance.choice(wallets), "revenue", "0.01", timeout_s=n % 3 // 2) for n in range(30)]
            results = client.create_transactions(
                Transaction(f"{turn}/{number}", [leg]) for number, leg in enumerate(legs + settled + opened)
            )
            assert all(results), results
            ids = [result.transfer_ids[0] for result in results[len(legs) :]]
            charges, holds = ids[: len(settled)], holds[20:] + ids[len(settled) :]

            report = site.run("verify --continue")
            skipped = [node["after_sequence"] for node in report["continued"]]
            assert report["ok"]
            assert len(skipped) == (turn > 0) and all(sequence > reached for sequence in skipped)
            reached = max([reached, *skipped])
            time.sleep(1.2)
            if turn == 2:
                site.run(f"backup create {site.directory.parent / 'backup'}")
                site.run("cluster kill 1")
                site.run("cluster restart 1")
    continued, full = site.run("verify --continue"), site.run("verify")
    assert full["continued"] == []
    assert continued["nodes"][0]["transfer_count"] == full["nodes"][0]["transfer_count"]
    assert "Node 1 continued after sequence" in site.attempt("verify --continue").stdout


def test_old_files_are_not_rewritten(site):
    site.run("cluster up --nodes 1")
    options = max(site.directory.rglob("OPTIONS-*")).read_text()
    assert set(re.findall(r"\n  (?:ttl|periodic_compaction_seconds)=(\d+)", options)) == {"0"}


def test_a_snapshot_copy_resumes_after_a_crash_of_either_side(site):
    site.environment |= {"FARTHING_NODE_LOG_KEEP_BYTES": "65536"}
    site.run("cluster up --nodes 1")
    site.run("bench --warmup 0 --transfer-count 120000 --id-order random")
    site.run(f"backup create {site.directory.parent / 'backup'}")
    first_segment = site.directory / "node-1/data/log/0000000000000001.log"
    wait_for(lambda: not first_segment.exists(), "the log was not purged, so a new node would need no snapshot")
    site.run("cluster down")
    site.environment |= {"FARTHING_NODE_BACKGROUND_BYTES_PER_S": str(2 << 20)}
    site.run("cluster up")

    def received():
        try:
            return sum(path.stat().st_size for path in site.directory.glob("node-2/data/incoming/*/*.sst*"))
        except FileNotFoundError:
            return 0

    def copies():
        return [(int(total), int(held)) for total, held in re.findall(r" bytes=(\d+) held_bytes=(\d+)", site.log(2))]

    with subprocess.Popen(site.command("cluster add"), env=site.environment) as adding:
        try:
            wait_for(lambda: received() > 2 << 20, "the copy did not start")
        finally:
            adding.kill()
    assert copies()[0][1] == 0
    # First the receiver, then the sender.
    for killed in (2, 1):
        site.run(f"cluster kill {killed}")
        before, count = received(), len(copies())
        site.run(f"cluster restart {killed}")
        wait_for(lambda count=count: len(copies()) > count, "the copy did not resume")
        total, held = copies()[-1]
        assert 2 << 20 < before <= held < total, copies()
    site.run("verify --wait 1m")
    assert not list(site.directory.glob("node-2/data/incoming/*"))
