"""The vectors that every SDK must agree with: ../vectors.json."""

from __future__ import annotations

import contextlib
import json
import pathlib
import pickle
import socket
import threading
import time
from dataclasses import replace
from typing import Any, Optional

import grpc
import pytest
from google.protobuf import any_pb2
from google.rpc import error_details_pb2, status_pb2

import farthing
from farthing import Account, AccountFilter, AccountFlag, Balances, Client, Ledger, Transfer, TransferFilter, TransferFlag
from farthing import amounts, ids
from farthing._failure import failure_of

VECTORS = json.loads((pathlib.Path(__file__).resolve().parents[2] / "vectors.json").read_text())


@pytest.mark.parametrize("vector", VECTORS["ids"], ids=lambda it: it["text"] or "empty")
def test_ids(vector: dict) -> None:
    if vector["value"] is None:
        with pytest.raises(ValueError):
            ids.parse_id(vector["text"])
        return
    number = int(vector["value"], 16)
    assert ids.parse_id(vector["text"]) == number
    assert ids.parse_id(ids.format_id(number)) == number


@pytest.mark.parametrize("vector", VECTORS["amounts"], ids=lambda it: f"{it['text']}@{it['scale']}")
def test_amounts(vector: dict) -> None:
    if vector["units"] is None:
        with pytest.raises(ValueError):
            amounts.to_units(vector["text"], vector["scale"])
        return
    units = int(vector["units"])
    assert amounts.to_units(vector["text"], vector["scale"]) == units
    text = amounts.to_text(units, vector["scale"])
    assert amounts.to_units(text, vector["scale"]) == units
    if "shortest" in vector:
        assert text == vector["shortest"]
    assert amounts.to_units(amounts.to_decimal(units, vector["scale"]), vector["scale"]) == units


def test_the_scenario_while_the_leader_is_killed(cluster) -> None:
    with Client(cluster.endpoints(), identity=cluster.identity(), deadline_s=30) as client:
        runner = Runner(client, cluster)
        for number, step in enumerate(VECTORS["scenario"]):
            found = getattr(runner, step["call"])(step)
            assert found == step.get("expect"), f"step {number}: {step['call']}"


def _hex(text: Optional[str]) -> int:
    return int(text or "0", 16)


def _name(number: int) -> str:
    return f"{number:x}"


class Runner:
    """One method for each call of the scenario."""

    def __init__(self, client: Client, cluster: Any) -> None:
        self.client = client
        self.cluster = cluster
        self.scales: dict[int, int] = {}

    def kill_leader(self, _: dict) -> None:
        self.cluster.kill_leader()

    def restart_killed(self, _: dict) -> None:
        self.cluster.restart_killed()

    def create_ledgers(self, step: dict) -> list[str]:
        items = [Ledger(it["number"], it["currency"], it["scale"]) for it in step["items"]]
        self.scales.update({it.number: it.scale for it in items})
        return [outcome.status for outcome in self.client.create_ledgers(items)]

    def create_accounts(self, step: dict) -> list[str]:
        items = [
            Account(
                id=_hex(it["id"]),
                ledger=it["ledger"],
                code=it["code"],
                flags=frozenset(AccountFlag[flag.upper()] for flag in it.get("flags", [])),
                user_data_64=it.get("user_data_64", 0),
            )
            for it in step["items"]
        ]
        return [outcome.status for outcome in self.client.create_accounts(items)]

    def create_transfers(self, step: dict) -> list[str]:
        items = [self._transfer(it) for it in step["items"]]
        return [outcome.status for outcome in self.client.create_transfers(items)]

    def _transfer(self, it: dict) -> Transfer:
        words = {"all": farthing.ALL, "as_much_as_possible": farthing.AS_MUCH_AS_POSSIBLE}
        amount = it.get("amount", "0")
        scale = self.scales.get(it.get("ledger", 0), 0)
        return Transfer(
            id=_hex(it["id"]),
            debit_account_id=_hex(it.get("debit")),
            credit_account_id=_hex(it.get("credit")),
            amount=words[amount] if amount in words else amounts.to_units(amount, scale),
            pending_id=_hex(it.get("pending")),
            ledger=it.get("ledger", 0),
            code=it.get("code", 0),
            flags=frozenset(TransferFlag[flag.upper()] for flag in it.get("flags", [])),
            timeout_s=it.get("timeout_s", 0),
            user_data_128=_hex(it.get("user_data_128")),
        )

    def _balances(self, balances: Optional[Balances]) -> Optional[dict]:
        return balances and {name: amounts.to_text(units, 2) for name, units in vars(balances).items()}

    def lookup_accounts(self, step: dict) -> list[Optional[dict]]:
        found = self.client.lookup_accounts(_hex(it) for it in step["ids"])
        return [it and self._balances(it.balances) for it in found]

    def lookup_transfers(self, step: dict) -> list[Optional[dict]]:
        def short(it: Transfer) -> dict:
            debit, credit = _name(it.debit_account_id), _name(it.credit_account_id)
            return {"amount": amounts.to_text(it.amount, 2), "debit": debit, "credit": credit}

        return [it and short(it) for it in self.client.lookup_transfers(_hex(it) for it in step["ids"])]

    def query_transfers(self, step: dict) -> list[str]:
        asked = dict(step["filter"])
        if "account" in asked:
            asked["account_id"] = _hex(asked.pop("account"))
        if "user_data_128" in asked:
            asked["user_data_128"] = _hex(asked["user_data_128"])
        filter = TransferFilter(**asked)
        options = {"size": step["size"], "reversed": step.get("reversed", False)}
        return [_name(it.id) for it in self.client.query_transfers(filter, **options)]

    def query_accounts(self, step: dict) -> list[str]:
        options = {"size": step["size"], "reversed": step.get("reversed", False)}
        return [_name(it.id) for it in self.client.query_accounts(AccountFilter(**step["filter"]), **options)]

    def account_balances(self, step: dict) -> list[dict]:
        rows, token = [], ""
        while True:
            opening, page = self.client.account_balances_page(_hex(step["id"]), token=token, size=step["size"])
            for row in page.rows:
                rows.append(
                    {
                        "transfer": _name(row.transfer.id),
                        "opening": amounts.to_text(opening.credits_posted, 2),
                        "credits_posted": amounts.to_text(row.balances.credits_posted, 2),
                        "debits_posted": amounts.to_text(row.balances.debits_posted, 2),
                    }
                )
            if page.next is None:
                return rows
            token = page.next

    def balance_at(self, step: dict) -> Optional[dict]:
        return self._balances(self.client.balance_at(_hex(step["id"])))

    def sum_transfers(self, step: dict) -> list[dict]:
        filter = TransferFilter(account_id=_hex(step["id"]))
        return [
            {
                "code": row.code,
                "debit_count": row.debit_count,
                "debits_posted": amounts.to_text(row.debits_posted, 2),
                "credit_count": row.credit_count,
            }
            for row in self.client.sum_transfers(filter, by_code=step["by_code"])
        ]


def test_a_leader_that_hangs_is_left(cluster, monkeypatch) -> None:
    monkeypatch.setattr("farthing._channels._ATTEMPT_TIMEOUT_S", 2)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        with Client(cluster.endpoints(), identity=cluster.identity(), deadline_s=30) as client:
            client._calls._router._leader = f"127.0.0.1:{silent.getsockname()[1]}"
            [outcome] = client.create_accounts([Account(ledger=1, code=1)])
            assert outcome.is_success


def test_a_part_of_a_hold_is_never_posted_in_another_unit(cluster) -> None:
    with Client(cluster.endpoints(), identity=cluster.identity(), deadline_s=30) as client:
        client.create_ledgers([Ledger(840, "USD", scale=2)])
        client.create_accounts([Account(id=1, ledger=840, code=1), Account(id=2, ledger=840, code=1)])
        both = {"debit_account_id": 1, "credit_account_id": 2, "ledger": 840, "code": 1}
        hold = Transfer(**both, amount=500_00, flags=frozenset({TransferFlag.PENDING}))
        assert client.create_transfers([hold])[0].is_success
        part = Transfer(pending_id=hold.id, amount=3_21, flags=frozenset({TransferFlag.POST_PENDING_TRANSFER}))
        elsewhere = replace(hold, id=405, ledger=999)
        outcomes = client.create_transfers([replace(part, id=403, pending_id=404), elsewhere, part])
        statuses = ["pending_transfer_not_found", "transfer_must_have_the_same_ledger_as_accounts", "created"]
        assert [it.status for it in outcomes] == statuses
        assert client.lookup_transfers([part.id])[0].amount == 3_21


def test_one_endpoint_is_enough(cluster) -> None:
    clients = [Client([it], identity=cluster.identity(), deadline_s=30) for it in cluster.endpoints()]
    for client in clients:
        client.lookup_ledgers([1])
    cluster.kill_leader()
    for client in clients:
        assert client.create_accounts([Account(ledger=1, code=1)])[0].is_success
        client.close()


@pytest.mark.parametrize(
    "error",
    [
        farthing.UnknownOutcome([1, 2], "lost"),
        farthing.UnknownOutcome([], "lost", ["key"]),
        farthing.Declined("exceeds_credits", 1),
        farthing.Refused("INVALID_FIELD", "no", [farthing.FieldViolation("a", "b")]),
    ],
)
def test_errors_travel_between_processes(error: Exception) -> None:
    again = pickle.loads(pickle.dumps(error))
    assert (type(again), str(again), vars(again)) == (type(error), str(error), vars(error))


def test_a_node_that_is_away_is_looked_for_every_second() -> None:
    tried = []

    def hang_up(listener: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                listener.accept()[0].close()
                tried.append(1)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=hang_up, args=(listener,), daemon=True).start()
        with Client([f"127.0.0.1:{listener.getsockname()[1]}"], deadline_s=0.2) as client:
            # With gRPC's own pauses, twelve attempts take over four minutes.
            until = time.monotonic() + 60
            while len(tried) < 12:
                assert time.monotonic() < until
                with pytest.raises(farthing.FarthingError):
                    client.lookup_ledgers([1])


def test_a_stale_read_needs_no_leader(cluster) -> None:
    endpoints = cluster.endpoints()
    with Client(endpoints, identity=cluster.identity(), deadline_s=30) as client:
        client.create_accounts([Account(id=1, ledger=1, code=1)])
    cluster.run("verify")  # every node has it
    for node in ("1", "2"):
        cluster.run("cluster", "kill", node)
    with Client(endpoints, identity=cluster.identity(), deadline_s=30) as client:
        assert client.lookup_accounts([1], stale=True) != [None]


@pytest.mark.parametrize(
    "reason, kind, certain",
    [
        ("NO_LEADER", farthing.NotReachable, True),
        ("DEADLINE", farthing.DeadlineExceeded, True),
        ("TOO_LARGE", farthing.Refused, True),
        ("OF_A_NEWER_NODE", farthing.Refused, False),
    ],
)
def test_reasons_mean_what_they_do_in_rust(reason: str, kind: type, certain: bool) -> None:
    info = any_pb2.Any()
    info.Pack(error_details_pb2.ErrorInfo(reason=reason, domain="farthing"))
    details = status_pb2.Status(details=[info]).SerializeToString()
    told = grpc.RpcError()
    told.trailing_metadata = lambda: [("grpc-status-details-bin", details)]
    failure = failure_of("a node", told)
    assert (type(failure.error), failure.nothing_happened) == (kind, certain)


def test_a_dead_follower_does_not_cost_the_leader() -> None:
    with Client(["127.0.0.1:1", "127.0.0.1:2"], deadline_s=0.2) as client:
        client._calls._router._leader = "127.0.0.1:3"
        with pytest.raises(farthing.FarthingError):
            client.lookup_accounts([1], stale=True)
        assert client._calls._router._leader == "127.0.0.1:3"
