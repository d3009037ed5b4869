"""A pruning cluster and a twin that keeps everything get the same random operations."""

import contextlib
import dataclasses
import json
import os
import random
import subprocess
import time
from decimal import Decimal
from pathlib import Path

import pytest
from farthing import (
    AccountUpdate,
    ByKey,
    Client,
    FarthingError,
    GrantCredit,
    Ledger,
    Leg,
    NewAccount,
    RecordWrite,
    ReportAccounts,
    ReportRange,
    RevokeCredit,
    StreamChange,
    Transaction,
    Transfer,
    TransferFilter,
)
from waiting import wait_for

SEED = int(os.environ.get("FARTHING_TEST_SEED", "1"))
ENVIRONMENT = os.environ | {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}
WALLETS = [f"customers:{number}" for number in range(5)]
EACH = ReportAccounts(ledger=978, group_by="account")
# What depends on a cluster's own clock and log.
LOCAL = {
    "timestamp",
    "expires_at",
    "log_index",
    "applied_index",
    "sequence",
    "start",
    "end",
    "time",
    "entry",
    "period",
    "date",
}


class Site:
    def __init__(self, directory):
        self.directory = directory

    def attempt(self, line, **variables):
        command = [os.environ["FARTHING_BIN"], "-o", "json", "--dir", self.directory, *line.split()]
        environment = ENVIRONMENT | variables
        return subprocess.run(command, check=False, env=environment, capture_output=True, text=True, timeout=300)

    def run(self, line):
        done = self.attempt(line)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout or "null")

    def client(self):
        endpoints = [node["client_address"] for node in self.run("cluster status")["nodes"]]
        return Client(endpoints, identity=self.directory / "certs/client-admin")


@pytest.fixture
def sites(tmp_path):
    with contextlib.ExitStack() as stack:

        def make(name):
            site = Site(tmp_path / name)
            stack.callback(site.attempt, "cluster kill all")
            return site

        yield make


def plain(value):
    if dataclasses.is_dataclass(value):
        return {
            field.name: plain(getattr(value, field.name))
            for field in dataclasses.fields(value)
            if field.name not in LOCAL
        }
    return [plain(item) for item in value] if isinstance(value, list | tuple) else value


def refusal(call):
    with pytest.raises(FarthingError) as caught:
        call()
    return str(caught.value)


def period_reads(client, since, until):
    """Everything that a month end reads of one period."""
    period, times = (ReportRange(since, until), TransferFilter(since=since, until=until))
    return plain(
        [
            [client.list_statement_page(name, filter=times).summary for name in WALLETS],
            [list(client.list_statement(name, filter=times)) for name in WALLETS],
            list(client.list_transfers(filter=times, metadata={"model": "a"})),
            [(row.group, row.opening_balance, row.debits, row.credits) for row in client.list_periods(EACH, period)],
            list(client.list_usage(EACH, period)),
            list(client.list_journal(EACH, period)),
            list(client.list_liabilities(EACH, as_of=until)),
            client.totals(ledger=978, group_by="account", as_of=until),
        ]
    )


def current_reads(client):
    return plain(
        [
            client.get_accounts([*WALLETS, "revenue", "idle", "frozen"]),
            [list(client.list_holds(name)) for name in WALLETS],
            [client.get_wallet(name) for name in WALLETS],
            list(client.list_accounts(metadata={"plan": "pro"})),
            list(client.list_liabilities(EACH)),
        ]
    )


class Pair:
    """The twin is restored from the other's backup, so that both derive the same ids from keys."""

    def __init__(self, site, live, twin, store):
        self.site, self.clients, self.store = site, (live, twin), store
        self.chance, self.next_id = random.Random(SEED), 1000
        self.filler = [view.account.id for view in live.get_accounts(["filler:a", "filler:b"])]

    def both(self, call):
        found, expected = (call(client) for client in self.clients)
        assert plain(found) == plain(expected)
        return found

    def book(self, transactions):
        return self.both(lambda client: client.create_transactions(transactions))

    def transfer(self, number):
        return Transfer(number, *self.filler, 1, ledger=1, code=1)

    def fill(self, count):
        ids, self.next_id = (range(self.next_id, self.next_id + count), self.next_id + count)
        results = [client.create_transfers(map(self.transfer, ids)) for client in self.clients]
        assert all(results[0]) and all(results[1])
        return [outcomes[-1].timestamp + 1 for outcomes in results]

    def period(self, turn, holds, charges):
        """Calls, and follow-ups of earlier ones. Returns the keys of the open holds and of the new charges."""
        chance = self.chance
        grants = [
            GrantCredit(f"grant/{turn}/{name}", name, "0.03", from_account="promotions", payee="revenue")
            for name in WALLETS[:3]
        ]
        assert all(self.both(lambda client: client.change_wallets(grants)))
        opened = {f"hold/{turn}/{number}": chance.choice(WALLETS) for number in range(30)}
        notes = {"description": "call", "metadata": {"model": chance.choice("ab")}}
        self.book(
            [
                Transaction(key, [Leg.hold(name, "revenue", "0.01", spender="k1")], **notes)
                for key, name in opened.items()
            ]
        )
        holds = [*holds, *opened]
        chance.shuffle(holds)
        ended = {f"end/{key}": key for key in holds[:24]}
        ends = [
            [Leg.void(ByKey(hold))]
            if number % 6 == 0
            else [
                Leg.settle(ByKey(hold), Decimal(chance.randrange(2, 15)) / 1000),
                Leg.transfer("revenue", "provider", "0.001"),
            ]
            for number, hold in enumerate(ended.values())
        ]
        assert all(
            self.book([Transaction(key, legs, metadata={"model": "a"}) for key, legs in zip(ended, ends, strict=True)])
        )
        refunds = [Transaction(f"refund/{key}", [Leg.refund(ByKey(key, 0), "0.001")]) for key in charges[::4]]
        assert all(self.book(refunds))
        assert not any(
            self.book([Transaction(f"declined/{turn}", [Leg.transfer("idle", "revenue", "99", include_balances=True)])])
        )
        return holds[24:], [key for key, legs in zip(ended, ends, strict=True) if len(legs) == 2]

    def archive(self):
        time.sleep(1.1)
        state = self.site.run(f"archive create {self.store}")
        identity = self.site.directory / "certs/client-admin"
        for node in self.site.run("cluster status")["nodes"]:
            line = f"--endpoints {node['client_address']} --identity {identity} archive list"
            wait_for(
                lambda line=line: self.site.run(line)["pruned_sequence"] == state["archived_sequence"], "no pruning"
            )
        return state["archives"][-1]


def test_a_pruning_cluster_agrees_with_its_twin(sites, tmp_path):
    site, other = sites("live"), sites("twin")
    site.run("cluster up")
    with contextlib.ExitStack() as stack:
        live = stack.enter_context(site.client())
        assert all(live.create_ledgers([Ledger(978, "EUR", scale=6), Ledger(1, "XXX", scale=0)]))
        assert all(
            live.open_accounts(
                NewAccount(name, 978) for name in ("bank", "promotions", "revenue", "provider", "renter")
            )
        )
        assert all(live.open_accounts(NewAccount(name, 1) for name in ("filler:a", "filler:b")))
        prepaid = [*WALLETS, "idle", "frozen"]
        assert all(
            live.open_accounts(NewAccount(name, 978, overdraft_limit="0", metadata={"plan": "pro"}) for name in prepaid)
        )
        deposits = [Transaction(name, [Leg.transfer("bank", name, "9")]) for name in prepaid]
        deposit_ids = [result.transfer_ids[0] for result in live.create_transactions(deposits)]
        assert live.change_account_state("freeze", "frozen", "freeze")
        old_grant = GrantCredit("old grant", WALLETS[4], "5", from_account="promotions", payee="revenue")
        grant = live.change_wallet(old_grant).transfer_ids[0]
        sold = live.change_wallet(
            GrantCredit("sold", "idle", "5", from_account="bank", remainder_to="revenue", payee="provider")
        ).transfer_ids[0]
        assert live.transact("old hold", Leg.hold(WALLETS[0], "revenue", "1"), description="deposit for a room")
        stream = live.change_stream(
            StreamChange("stream", "open", payer="renter", payee="provider", amount="1", rate="0.000000001")
        )
        site.run(f"backup create {tmp_path / 'seed'}")
        other.run(f"backup restore {tmp_path / 'seed'} --nodes 1")
        other.run("cluster up")
        twin = stack.enter_context(other.client())
        pair = Pair(site, live, twin, tmp_path / "store")
        assert "no retention" in site.attempt(f"archive create {pair.store}").stderr
        assert "less than 7 days" in site.attempt("archive retention 90").stderr
        site.run("archive retention 1s --allow-short")
        site.run(f"backup create {pair.store}")

        starts, newest, holds, charges, archives, old_reads = ([pair.fill(1)], 0, [], [], [], [])
        for turn in range(4):
            # A cursor holds the seal at the start of this period, whatever the speed of the machine.
            newest = max(event.sequence for event in live.events(newest, follow=False))
            value = b"\1" + bytes(7) + newest.to_bytes(8, "little")
            assert all(live.write_records([RecordWrite(4, b"cursor/test", value)]))
            holds, charges = pair.period(turn, holds, charges)
            starts.append(pair.fill(300))
            if turn > 0:
                old_reads.append(period_reads(twin, starts[-3][1], starts[-2][1]))
                archives.append(pair.archive())
                assert archives[-1]["until"] == starts[-2][0]
            assert period_reads(live, starts[-2][0], starts[-1][0]) == period_reads(twin, starts[-2][1], starts[-1][1])
            assert current_reads(live) == current_reads(twin)
        assert site.run("archive list")["blocking_cursor"] == "test"
        assert site.run("archive forget-cursor test")["blocking_cursor"] == ""

        # Operations on archived rows are refused, and move nothing.
        before, first = current_reads(live), archives[0]["location"]
        results = live.create_transactions(
            [
                deposits[0],
                Transaction(WALLETS[1], [Leg.transfer("bank", WALLETS[1], "1")]),
                Transaction("late refund", [Leg.refund(deposit_ids[0], "1")]),
                Transaction("late refund by key", [Leg.refund(ByKey(WALLETS[0]))]),
            ]
        )
        assert [result.refusal.reason for result in results] == ["ARCHIVED"] * 2 + ["ORIGINAL_ARCHIVED"] * 2
        assert all(first in str(result.refusal) for result in results)
        assert "may have ended in a later archive" in str(results[2].refusal)
        assert "ORIGINAL_ARCHIVED" in refusal(lambda: live.refund_transaction("late whole refund", deposit_ids[0]))
        assert "ARCHIVED" in refusal(lambda: live.create_transfers([pair.transfer(1000)]))
        assert [result.status for result in live.get_transactions([WALLETS[0], "late refund"])] == [
            "refused",
            "key_not_found",
        ]
        assert current_reads(live) == before
        assert live.get_accounts(["filler:b"])[0].balance == twin.get_accounts(["filler:b"])[0].balance
        declined = Transaction("declined/0", [Leg.transfer("idle", "revenue", "99", include_balances=True)])
        assert live.create_transactions([declined])[0].status == "exceeds_credits"

        # A read that needs archived rows says where they are, after the retained rows of a newest-first list.
        assert first in refusal(lambda: live.get_transfers([deposit_ids[0]]))
        assert first in refusal(lambda: list(live.events(follow=False)))
        assert first in refusal(lambda: list(live.list_statement(WALLETS[0])))
        assert archives[1]["location"] in refusal(lambda: period_reads(live, starts[1][0] + 1, starts[2][0]))
        retained = []
        refusal(lambda: retained.extend(live.list_statement(WALLETS[0], reversed=True)))
        assert (
            retained and plain(retained) == plain(list(twin.list_statement(WALLETS[0], reversed=True)))[: len(retained)]
        )

        # What is open keeps working, and a refund's repeat gets its result although the original is archived.
        after = site.run("archive list")["archived_sequence"]
        assert all(pair.book([Transaction("old capture", [Leg.settle(ByKey("old hold"), "0.5")])]))
        assert pair.both(lambda client: client.change_wallet(RevokeCredit("revoke", grant)))
        assert all(pair.book([Transaction("refund of a sale", [Leg.refund(sold, "2")])]))
        assert all(pair.both(lambda client: client.update_accounts([AccountUpdate("edit", "frozen", description="x")])))
        assert pair.both(lambda client: client.change_account_state("thaw", "frozen", "unfreeze"))
        for client in pair.clients:
            assert client.change_stream(StreamChange("end", "close", stream.stream_id))
        assert current_reads(live) == current_reads(twin)
        events = [
            plain([event for event in client.events(start, ledger=978, follow=False)])
            for client, start in [(live, after), (twin, 0)]
        ]
        assert len(events[0]) > 80 and events[0] == events[1][-len(events[0]) :]
        assert len(list(live.decoded_events(after, follow=False))) > 80
        assert site.run("verify")["ok"] and site.run("verify --continue")["ok"]

        # Each archive answers as the twin did, and takes no write.
        for number in (0, 2):
            served = sites(f"archive-{number}")
            served.run(f"archive serve {archives[number]['location']}")
            with served.client() as old:
                assert period_reads(old, starts[number][0], starts[number + 1][0]) == old_reads[number]
                assert "read-only" in refusal(lambda old=old: old.transact("new", Leg.transfer("bank", "idle", "1")))
                earlier = old.get_streams([stream.stream_id])
                time.sleep(1.1)
                assert old.get_streams([stream.stream_id]) == earlier

        # A shell that points at the cluster still reads the archive that --dir names.
        exported = site.run("cluster env")
        variables = {"FARTHING_ENDPOINTS": ",".join(exported["endpoints"]), "FARTHING_IDENTITY": exported["identity"]}
        revenue = json.loads(served.attempt("account get revenue", **variables).stdout)
        assert revenue == served.run("account get revenue") != site.run("account get revenue")

        # Health notices an archive that has lost an object, unless it was erased.
        site.run(f"backup create {pair.store}")
        health = f"cluster health --backup {pair.store}"
        assert site.run(health)
        next(path for path in Path(first, "files").rglob("*.sst")).unlink()
        assert f"the archive in {first} is incomplete" in site.attempt(health).stderr
        assert site.run(f"{health} --erased-through {archives[0]['last_sequence']}")
