"""Scorers share history through the ledger, and the ledger returns it as advice and as training data."""

import csv
import math
import pathlib
import random
import time
from collections.abc import Iterator
from typing import Any

import onnx
import pytest
from edge_support import ACT, NEW_DEVICE, Edge, call, payment
from farthing._proto import risk_pb2 as pb
from farthing_risk_train.export import name_features
from gateway_support import Api, Books, Cluster, new_cluster, open_books, unique, wait_until


@pytest.fixture
def fresh(tmp_path: pathlib.Path) -> Iterator[Cluster]:
    with new_cluster(tmp_path) as started:
        yield started


def score(edge: Edge, books: Books, device: str) -> Any:
    return edge.run("risk", "score", *payment(books), "--device", device)


def pay(api: Api, books: Books, device: str, amount: str = "10") -> Any:
    return api.post("transfers", books.charge(amount, risk_context={"device_id": device}))


def calls(api: Api, books: Books, device: str, amounts: list[str]) -> list[Any]:
    items = [
        {"key": unique(), "legs": [books.charge(amount, kind="transfer")], "risk_context": {"device_id": device}}
        for amount in amounts
    ]
    return list(api.post("bulk/transactions", {"transactions": items}, 200)["results"])


def test_other_scorers_decide_as_the_first(fresh: Cluster) -> None:
    def scores(edge: Edge) -> list[Any]:
        return [score(edge, books, device) for books in customers for device in ("phone", "stolen")]

    with Edge(fresh, *ACT) as first, Edge(fresh, *ACT) as second:
        with first.gateway() as url:
            api = Api(url, fresh.key())
            customers = by_gateway, at_edge, reported = [open_books(api) for _ in range(3)]
            pay(api, by_gateway, "phone")
            fraud = pay(api, reported, "phone")["id"]
        first.allow(at_edge)
        first.pay(at_edge, "order", "5", "--device=phone")
        first.run("edge", "release")
        assert not second.run("risk", "report", fraud)["replayed"]
        wait_until(lambda: scores(first) == scores(second))
        expected = scores(first)
        assert [found["advice"] for found in expected] == ["allow", "deny", "allow", "deny", "deny", "deny"]
        first.kill()

        with Edge(fresh, *ACT) as replacement, Edge(fresh, *ACT, "--risk-isolated") as isolated:
            assert scores(replacement) == expected
            assert replacement.run("risk", "report", fraud)["replayed"]
            assert score(isolated, by_gateway, "stolen")["advice"] == "allow"
        for count, lose_disk in enumerate([False, True], 1):
            second.restart(lose_disk)
            assert scores(second) == expected
            with second.gateway() as url:
                pay(Api(url, api.token), by_gateway, "phone")
            second.await_replay(verdicts=count, labels=1)
        first.await_replay(verdicts=3, labels=0)

        # The first one imports what it missed, and then needs no cluster to restart.
        with second.gateway() as url:
            pay(Api(url, api.token), late := open_books(Api(url, api.token)), "phone")
        second.await_replay(verdicts=3, labels=1)
        first.start()
        assert score(first, late, "stolen")["advice"] == "deny"
        assert len(fresh.run("risk", "export").splitlines()) == 1 + 6
        fresh.run("cluster", "kill", "all")
        first.restart()
        named = pb.NamedPayment(
            debit_account=late.wallet, credit_account=late.shop, amount="10", context={"device_id": "stolen"}
        )
        request = pb.AssessRequest(payments=[named])
        reply = call(fresh, first.address, "edge", "/farthing.edge.v1.Payments/Assess", request, pb.AssessReply)
        assert reply.assessments[0].action == pb.ADVICE_DENY


def test_a_scorer_starts_from_a_snapshot(fresh: Cluster) -> None:
    with Edge(fresh, *ACT, "--risk-snapshot-events=100") as first, first.gateway() as url:
        api = Api(url, fresh.key())
        before, after = open_books(api), open_books(api)
        fraud = pay(api, open_books(api), "phone")["id"]
        first.run("risk", "report", fraud)
        calls(api, before, "phone", ["1"] * 60)
        wait_until(lambda: "published a risk snapshot" in first.log.read_text())
        pay(api, after, "phone")
        first.await_replay(verdicts=62, labels=1)
        first.restart(lose_disk=True)
        with Edge(fresh, *ACT) as second, second.gateway() as other:
            assert [edge.log.read_text().count("loading a risk snapshot") for edge in (first, second)] == [1, 1]
            for edge, address in [(first, url), (second, other)]:
                assert [score(edge, books, "stolen")["advice"] for books in (before, after)] == ["deny"] * 2
                assert edge.run("risk", "report", fraud)["replayed"]
                pay(Api(address, api.token), before, "phone")
            second.await_replay(verdicts=1, labels=0)
        first.await_replay(verdicts=63, labels=1)
        assert len(fresh.run("risk", "export").splitlines()) == 1 + 64


def test_a_scorer_without_follow_warns_and_catches_up(fresh: Cluster) -> None:
    with Edge(fresh, *ACT) as first, Edge(fresh, *ACT, grant="read,reserve") as second, first.gateway() as url:
        wait_until(lambda: "unrestricted follow" in second.log.read_text())
        api = Api(url, fresh.key())
        paid = pay(api, books := open_books(api), "phone")["id"]
        assert "follow" in second.run("risk", "advice", paid, status=3)
        assert not second.run("risk", "report", paid)["replayed"]
        fresh.run("role", "set", "edge", "read,reserve,follow")
        wait_until(lambda: score(second, books, "stolen")["advice"] == "deny")


def test_reviews_and_reports_decide_which_device_is_familiar(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster, "--risk=watch", "--model", NEW_DEVICE) as edge, edge.gateway() as url:
        watched = Api(url, api.token)
        pay(watched, books, "phone")
        probe = pay(watched, books, "tablet", "0.01")["id"]
        assert score(edge, books, "tablet")["advice"] == "deny"
        edge.run("risk", "approve", probe)
        assert score(edge, books, "tablet")["advice"] == "allow"
        watched.post("risk/reports", {"transfer_id": probe})
        assert score(edge, books, "tablet")["advice"] == "deny"

        unscored = api.post("transfers", books.charge("0.01"))["id"]
        watched.get(f"risk/advice/{unscored}", 404)
        assert "device" in edge.run("risk", "approve", unscored, status=2)
        edge.run("risk", "approve", unscored, "--device=laptop")
        assert score(edge, books, "laptop")["probability"] < 0.5

        # The second one is learned after the first has made its device known.
        for result in calls(watched, books, "stolen", ["10"] * 2):
            advice = watched.get(f"risk/advice/{result['receipt']['id']}")
            assert advice["advice"] == result["receipt"]["risk"] == "deny"
            assert advice == edge.run("risk", "advice", result["receipt"]["id"])
        Api(url, cluster.key("read ledgers=1")).get(f"risk/advice/{probe}", 404)
        edge.await_replay(verdicts=5, labels=3)


def test_the_defaults_limit_a_burst_and_the_owner_can_still_pay(fresh: Cluster) -> None:
    with fresh.gateway() as url:
        books = open_books(Api(url, token := fresh.key()))
    for days_ago in range(12, 0, -1):
        made_at = time.time_ns() - days_ago * 87_000 * 10**9
        fresh.run("transfer", "create", *payment(books, "0.10"), "--code=7", f"--user-data-64={made_at}")
    history = ["--load-history", "--history-code=7", "--payment-time=user-data-64"]
    with Edge(fresh, "--risk=act", *history) as edge, edge.gateway() as url:
        api = Api(url, token)
        pay(api, books, "server", "0.10")
        burst = calls(api, books, "stolen", ["0.10"] * 200)
        assert all("receipt" in result for result in burst[:32])
        assert all(result["error"]["code"] in ("risk_review", "risk_denied") for result in burst[64:])
        assert score(edge, books, "stolen")["advice"] == "deny"
        assert pay(api, books, "server", "0.10")["risk"] == "allow"
        edge.await_replay(verdicts=2 + sum("receipt" in result for result in burst), labels=0)


def test_the_export_has_what_the_scorer_served(fresh: Cluster) -> None:
    prices = random.Random(1)
    with Edge(fresh, "--risk=act") as edge, edge.gateway() as url:
        api, paid = Api(url, fresh.key()), []
        for scale in (6, 9):
            books = Books("", "", f"wallet{scale}", f"shop{scale}")
            api.post("ledgers", {"number": scale, "currency": "USD", "scale": scale})
            for name in (books.wallet, books.shop):
                api.post("accounts", {"name": name, "ledger": scale})
            honest = calls(api, books, "server", [f"{prices.lognormvariate(-6.9, 1):.6f}" for _ in range(600)])
            assert [result for result in honest if "error" in result] == []
            burst = calls(api, books, "stolen", ["0.001"] * 200)
            paid += [result["receipt"] for result in honest + burst if "receipt" in result]
        edge.run("risk", "report", paid[-1]["id"])
        assert edge.run("risk", "advice", paid[700]["id"])["advice"] == "allow"
        edge.await_replay(verdicts=len(paid), labels=1)

        def export(*flags: str) -> list[dict[str, str]]:
            return list(csv.DictReader(fresh.run("risk", "export", *flags).splitlines()))

        rows = export()
        assert [row["transfer_id"] for row in rows] == [receipt["id"] for receipt in paid]
        assert [row["transfer_id"] for row in rows if row["fraud"] == "1"] == [paid[-1]["id"]]
        assert len({row["device_id"] for row in rows}) == 2
        assert export("--since", rows[600]["time"]) == rows[600:]
        sample = export("--sample=4")
        assert len(rows) / 8 < len(sample) < len(rows) / 2 and all(row in rows for row in sample)

        # A model that reads the exported features must return the probabilities that it served.
        model = fresh.directory / "every_feature.onnx"
        weights = write_linear_model(model, [name for name in rows[0] if name.startswith("feature.")])
        with Edge(fresh, "--risk=watch", "--model", model) as other, other.gateway() as address:
            served = other.run("risk", "advice", pay(Api(address, api.token), books, "server", "0.002")["id"])
        row = export()[-1]
        odds = sum(weight * float(row[name]) for name, weight in weights.items())
        assert served["probability"] == pytest.approx(1 / (1 + math.exp(-odds)), abs=2e-6)


def write_linear_model(path: pathlib.Path, columns: list[str]) -> dict[str, float]:
    weights = {column: 0.02 * (-1) ** index for index, column in enumerate(columns)}
    model = onnx.load(NEW_DEVICE)
    model.graph.input[0].type.tensor_type.shape.dim[1].dim_value = len(columns)
    replaced = {"coefficients": list(weights.values()), "intercepts": [0.0]}
    for attribute in model.graph.node[0].attribute:
        if values := replaced.get(attribute.name):
            attribute.floats[:] = values
    del model.metadata_props[:]
    name_features(model, [column.removeprefix("feature.") for column in columns])
    onnx.save(model, path)
    return weights
