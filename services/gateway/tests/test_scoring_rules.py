"""Which payments the gateway scores, and how an operator requires scoring."""

import csv
from collections.abc import Iterator
from typing import Any

import pytest
from edge_support import ACT, Edge
from gateway_support import Api, Books, Cluster, open_books, unique, wait_until

PHONE, STOLEN = ({"risk_context": {"device_id": device}} for device in ("phone", "stolen"))
PARTY = {"name": "Payee", "account": "12345678"}


@pytest.fixture(scope="module")
def edge(cluster: Cluster) -> Iterator[Edge]:
    with Edge(cluster, *ACT) as started:
        yield started


@pytest.fixture
def required(api: Api, edge: Edge, books: Books) -> Iterator[Api]:
    flags = ["--require-scoring", "--customer-prefix", books.wallet, f"--reviewer=client/{books.prefix}"]
    with edge.gateway(*flags) as url:
        required = Api(url, api.token)
        required.post("transfers", books.charge("10") | PHONE)
        yield required


def leg(debit: str, credit: str, amount: str) -> dict[str, str]:
    return {"kind": "transfer", "debit_account": debit, "credit_account": credit, "amount": amount}


def test_fee_splits_and_top_ups_are_one_purchase(cluster: Cluster, api: Api, edge: Edge, books: Books) -> None:
    bank, revenue, seller = books.bank, books.shop, open_books(api).shop
    sale = {"from_account": bank, "amount": "5", "payee": revenue, "remainder_to": revenue}
    originals = [api.post(f"accounts/{books.wallet}/grants", sale), api.post("transfers", leg_body(bank, seller))]
    refunds = [{"kind": "refund", "original_id": receipt["id"]} for receipt in originals]
    wallets = [open_books(api).wallet for _ in range(5)]
    shapes = [
        [leg(wallets[0], revenue, "10"), leg(revenue, seller, "9")],
        [leg(revenue, seller, "9"), leg(wallets[1], revenue, "10")],
        [leg(wallets[2], seller, "1"), leg(wallets[2], revenue, "9")],
        [leg(bank, wallets[3], "10"), leg(wallets[3], revenue, "10"), leg(revenue, seller, "9")],
        [*refunds, leg(wallets[4], revenue, "10")],
    ]
    booked = []
    with edge.gateway() as url:
        # Finding the customer must not depend on the caller's permission to read.
        scored = Api(url, cluster.key("transfer,manage_wallets"))
        for wallet, legs in zip(wallets, shapes, strict=True):
            own = {"risk_context": {"device_id": wallet}}
            assert "risk" not in scored.post("transfers", leg_body(bank, wallet) | own)
            receipt = scored.post("transactions", {"legs": legs} | own)
            assert receipt["risk"] == "allow"
            booked += receipt["transfer_ids"]
            denied = scored.post("transactions", {"legs": legs} | STOLEN, 409)
            assert (denied["code"], legs[denied["failed_leg"]]["debit_account"]) == ("risk_denied", wallet)
    edge.run("risk", "advice", booked[-1])
    rows = [row for row in csv.DictReader(cluster.run("risk", "export").splitlines()) if row["transfer_id"] in booked]
    payee = api.get(f"accounts/{revenue}")["id"]
    expected = [(api.get(f"accounts/{wallet}")["id"], payee, "1000") for wallet in wallets]
    assert [(row["customer_id"], row["terminal_id"], row["amount"]) for row in rows] == expected
    assert edge.replay()["equal"] >= len(wallets)


def test_the_scorer_learns_a_settlements_cost_and_no_share(
    cluster: Cluster, api: Api, edge: Edge, books: Books
) -> None:
    shares, key = {"shares": [{"account": books.bank, "percent": "70"}]}, unique()
    with edge.gateway() as url:
        scored = Api(url, api.token)
        booked = scored.post("transfers", books.charge("9") | shares | PHONE, key=key)["transfer_ids"]
        booked += scored.post("holds", books.charge("10") | PHONE)["transfer_ids"]
        booked += scored.post(f"holds/{booked[-1]}/settle", {"amount": "14"} | shares | PHONE)["transfer_ids"]

        # A share gives away what the wallet received, so its next leg is no fee split.
        income = leg(open_books(api).wallet, books.wallet, "10") | {
            "shares": [{"account": books.bank, "percent": "100"}]
        }
        denied = scored.post("transactions", {"legs": [income, leg(books.wallet, books.shop, "10")]} | STOLEN, 409)
        assert (denied["code"], denied["failed_leg"]) == ("risk_denied", 1)
        assert scored.post("risk/reports", {"key": key})["transfer_ids"] == booked[:1]

    def amounts() -> list[str]:
        rows = csv.DictReader(cluster.run("risk", "export").splitlines())
        return [row["amount"] for row in rows if row["transfer_id"] in booked]

    wait_until(lambda: len(amounts()) >= 2)
    assert amounts() == ["900", "1400"]


def test_the_defaults_learn_costs_that_another_client_settles(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster, "--risk=act", "--risk-isolated") as edge, edge.gateway() as url:
        scored, settled = Api(url, api.token), []
        for _ in range(10):
            hold = scored.post("holds", books.charge("20"))
            assert hold["risk"] == "allow"
            settled.append(api.post(f"holds/{hold['id']}/settle", {"amount": "0.01"})["id"])
        edge.await_replay(verdicts=20, labels=0)
        hold = scored.post("holds", books.charge("20"))["id"]
        assert scored.post(f"holds/{hold}/settle", {"amount": "60"}, 409)["code"] == "risk_denied"
        assert scored.post("transfers", books.charge("60"), 409)["code"] == "risk_denied"
        approved = books.charge("60", risk_context={"approved": True})
        assert "--reviewer" in scored.post("transfers", approved, 403)["detail"]
    rows = csv.DictReader(cluster.run("risk", "export").splitlines())
    wallet = api.get(f"accounts/{books.wallet}")["id"]
    costs = [(row["transfer_id"], row["amount"]) for row in rows if row["customer_id"] == wallet]
    assert costs == [(transfer, "1") for transfer in settled]


def leg_body(debit: str, credit: str) -> dict[str, str]:
    return {"debit_account": debit, "credit_account": credit, "amount": "10"}


def test_every_debit_of_a_customer_needs_a_score(api: Api, required: Api, books: Books) -> None:
    other, wallet_id, hold_key = open_books(api), api.get(f"accounts/{books.wallet}")["id"], unique()
    assert "risk" not in required.post("transfers", leg_body(books.bank, books.wallet) | {"amount": "30"})
    hold = required.post("holds", books.charge("0.01") | PHONE)["id"]
    required.post("holds", books.charge("0.01") | PHONE, key=hold_key)
    stream = {"payer": books.wallet, "payee": books.shop, "amount": "10", "rate": "0.0001"}
    running = api.post("streams", stream)["id"]
    payout = {"debit_account": books.wallet, "amount": "10", "currency": "EUR", "payer": PARTY, "payee": PARTY}
    requests: list[tuple[str, dict[str, Any], int]] = [
        ("transfers", leg_body(wallet_id, books.shop), 201),
        ("transfers", other.charge("10", fallback_accounts=[books.wallet]), 201),
        ("holds", books.charge("10"), 201),
        (f"holds/{hold}/settle", {"amount": "10"}, 201),
        ("transactions", {"legs": [{"kind": "settle", "original_key": hold_key, "amount": "10"}]}, 201),
        ("streams", stream, 201),
        (f"streams/{running}/top-up", {"amount": "10"}, 200),
        ("payouts", payout, 201),
        (f"accounts/{other.wallet}/grants", {"from_account": books.wallet, "amount": "10", "payee": other.shop}, 201),
    ]
    for path, body, status in requests:
        key, before = unique(), api.funds(books.wallet)
        for context in [{}, {"risk_context": {}}, {"risk_context": {"country": "DE"}}]:
            assert required.post(path, body | context, 422, key)["code"] == "risk_context_required", path
        for denied_key in [unique()] * 2:
            assert required.post(path, body | STOLEN, 409, denied_key)["code"] == "risk_denied", path
        assert api.funds(books.wallet) == before, path
        first = required.post(path, body | PHONE, status, key)
        assert required.post(path, body | STOLEN, status, key)["id"] == first["id"], path
    bulk = {"transactions": [{"key": unique(), "legs": [leg(books.wallet, books.shop, "1")]}]}
    assert required.post("bulk/transactions", bulk, 200)["results"][0]["error"]["code"] == "risk_context_required"
    covered = required.post("holds", books.charge("2") | PHONE)["id"]
    required.post(f"holds/{covered}/settle", {"amount": "2"})


def test_a_sweep_needs_a_score(required: Api, books: Books) -> None:
    path, body = f"accounts/{books.wallet}/close", {"sweep_to": books.shop}
    assert required.post(path, body, 422)["code"] == "risk_context_required"
    assert required.post(path, body | STOLEN, 409)["code"] == "risk_denied"
    required.post(path, body | PHONE, 200)
    assert required.funds(books.shop)[0] == "100.00"


def test_only_a_reviewer_overrides_required_scoring(cluster: Cluster, required: Api, books: Books) -> None:
    approved = books.charge("10", risk_context={"device_id": "stolen", "approved": True})
    required.post("transfers", approved, 403)
    assert Api(required.url, cluster.key(name=books.prefix)).post("transfers", approved)["risk"] == "deny"
    assert required.post("transfers", books.charge("10") | STOLEN)["risk"] == "allow"
