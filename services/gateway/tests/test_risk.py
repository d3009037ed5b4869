"""The gateway scores payments at a real edge, and passes on fraud reports."""

import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from edge_support import ACT, NEW_DEVICE, Edge, payment
from gateway_support import Api, Books, Cluster, open_books, wait_until


@pytest.fixture
def edge(cluster: Cluster) -> Iterator[Edge]:
    with Edge(cluster, *ACT) as started:
        yield started


@pytest.fixture
def scored(cluster: Cluster, edge: Edge) -> Iterator[Api]:
    with edge.gateway() as url:
        yield Api(url, cluster.key())


def charge(books: Books, device: str, amount: str = "10", **more: Any) -> dict[str, Any]:
    return books.charge(amount, risk_context={"device_id": device}, **more)


def bulk(api: Api, books: Books, **devices: str) -> list[str]:
    """One transaction per key. An empty device sends no context."""
    legs = [books.charge("10", kind="transfer")]
    items = [
        {"key": key, "legs": legs} | ({"risk_context": {"device_id": device}} if device else {})
        for key, device in devices.items()
    ]
    results = api.post("bulk/transactions", {"transactions": items}, 200)["results"]
    return [it["error"]["code"] if "error" in it else it["receipt"].get("risk", "ok") for it in results]


@pytest.mark.parametrize("path", ["transfers", "holds"])
def test_a_retry_gets_the_first_decision(path: str, scored: Api, edge: Edge, books: Books) -> None:
    first = scored.post(path, charge(books, "phone"), key="paid")
    assert first.pop("risk") == "allow"
    score = scored.post("risk/scores", charge(books, "stolen"), 200)
    assert (score["advice"], score["reasons"][0]["feature"]) == ("deny", "device_unfamiliar")
    assert score == edge.run("risk", "score", *payment(books), "--device=stolen")
    denied = scored.post(path, charge(books, "stolen"), 409, "denied")
    assert (denied["code"], denied["replayed"]) == ("risk_denied", False)
    assert scored.post(path, charge(books, "phone", "500"), 409)["code"] == "risk_review"

    for body in [charge(books, "stolen"), charge(books, "phone", "10.000"), books.charge("10")]:
        assert scored.post(path, body, key="paid") == first | {"replayed": True}
        assert scored.post(path, body, 409, "denied") == denied | {"replayed": True}
    assert scored.get("transactions/denied", 409)["code"] == "risk_denied"
    assert scored.post(path, charge(books, "stolen", "11"), 409, "paid")["code"] == "key_conflict"
    assert scored.funds(books.wallet)[1] == "90.00"
    edge.await_replay(verdicts=1, labels=0)


def test_racing_verdicts_agree(cluster: Cluster, scored: Api, books: Books) -> None:
    def status(number: int) -> int:
        body = charge(books, "phone" if number % 4 in (0, 3) else "stolen", "1")
        with scored.send("POST", "/v1/transfers", body, idempotency_key=f"race-{number // 2}") as response:
            return response.status

    scored.post("transfers", charge(books, "phone"))
    with ThreadPoolExecutor(8) as pool:
        statuses = list(pool.map(status, range(40)))
    assert statuses[::2] == statuses[1::2] and set(statuses) <= {201, 409}
    assert scored.funds(books.shop)[0] == f"{10 + statuses[::2].count(201)}.00"
    cluster.run("verify")


def test_every_leg_and_bulk_item_is_scored(scored: Api, books: Books) -> None:
    hold = scored.post("holds", charge(books, "phone"))["id"]
    legs = [
        {"kind": "capture", "original_id": hold},
        books.charge("1", kind="transfer", debit_account=books.bank),
        books.charge("10", kind="transfer"),
    ]
    denied = scored.post("transactions", {"legs": legs, "risk_context": {"device_id": "stolen"}}, 409)
    assert (denied["code"], denied["failed_leg"]) == ("risk_denied", 2)
    assert bulk(scored, books, a="", b="stolen", c="phone") == ["allow", "risk_denied", "allow"]
    assert scored.funds(books.shop)[0] == "20.00"


def knows_device(api: Api, books: Books) -> bool:
    """Whether the edge has learned a payment of the wallet. Before the first, no device counts as new."""
    return api.post("risk/scores", charge(books, "stolen"), 200)["advice"] == "deny"


def test_every_source_is_scored_and_those_that_pay_are_learned(scored: Api, edge: Edge, books: Books) -> None:
    second, unused = open_books(scored), open_books(scored)
    scored.post("transfers", books.charge("96"))
    body = charge(books, "phone", fallback_accounts=[second.wallet, unused.wallet])
    paid = scored.post("transfers", body)
    assert (paid["risk"], [part["amount"] for part in paid["movements"]]) == ("allow", ["4.00", "6.00", "0.00"])
    assert [knows_device(scored, source) for source in (books, second, unused)] == [True, True, False]

    legs = [unused.charge("1", kind="transfer", fallback_accounts=[name]) for name in (unused.bank, second.wallet)]
    for device in ["stolen", "phone"]:
        denied = scored.post("transactions", {"legs": legs, "risk_context": {"device_id": device}}, 409, "denied")
        assert (denied["code"], denied["failed_leg"]) == ("risk_denied", 1)
    scored.post("transfers", charge(unused, "phone", fallback_accounts=[second.wallet] * 64), 422)
    assert scored.funds(unused.wallet)[0] == "100.00"
    edge.await_replay(verdicts=3, labels=0)


@pytest.mark.parametrize("is_late", [False, True])
def test_a_payment_after_a_settlement_is_scored(is_late: bool, scored: Api, edge: Edge) -> None:
    holders = {cost: open_books(scored) for cost in ["0", "4", "10.000", "10.01", "150"]}
    timeout_s = 1 if is_late else 3600
    holds = {cost: scored.post("holds", it.charge("10", timeout_s=timeout_s))["id"] for cost, it in holders.items()}
    for cost, holder in holders.items():
        hold, payer = holds[cost], open_books(scored)
        if is_late:
            wait_until(lambda holder=holder: scored.funds(holder.wallet)[1] == "100.00")
            scored.post("transfers", holder.charge("97"))
        settle = {"kind": "settle", "original_id": hold, "amount": cost, "on_shortfall": "collect"}
        legs = [settle, payer.charge("10", kind="transfer")]
        assert scored.post("transactions", {"legs": legs, "risk_context": {"device_id": "phone"}})["risk"] == "allow"
        assert knows_device(scored, payer), cost
        if float(cost) > 10:
            legs[0] = settle | {"amount": "10"}
        denied = scored.post("transactions", {"legs": legs, "risk_context": {"device_id": "stolen"}}, 409)
        assert (denied["code"], denied["failed_leg"]) == ("risk_denied", 1)
    # Five holds and five payments, then either five charges of 97 or the four settlements that cost something.
    edge.await_replay(verdicts=15 if is_late else 14, labels=0)


def test_a_reversed_grant_and_an_incurred_cost_are_not_scored(scored: Api, edge: Edge, books: Books) -> None:
    sale = {"from_account": books.bank, "amount": "5", "payee": books.shop, "remainder_to": books.shop}
    sold, payer = scored.post(f"accounts/{books.wallet}/grants", sale)["id"], open_books(scored)
    legs = [{"kind": "refund", "original_id": sold}, payer.charge("10", kind="transfer")]
    scored.post("transactions", {"legs": legs, "risk_context": {"device_id": "phone"}})
    assert knows_device(scored, payer)
    assert "risk" not in scored.post("transfers", charge(payer, "stolen", incurred=True))


def test_a_watching_edge_only_advises(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster, "--risk=watch", "--model", NEW_DEVICE) as edge, edge.gateway() as url:
        receipts = [Api(url, api.token).post("transfers", charge(books, device)) for device in ["phone", "stolen"]]
    assert [receipt["risk"] for receipt in receipts] == ["allow", "deny"]


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP])
def test_the_scorer_is_down(fault: int, scored: Api, edge: Edge, books: Books) -> None:
    assert bulk(scored, books, paid="phone") + bulk(scored, books, denied="stolen") == ["allow", "risk_denied"]
    edge.process.send_signal(fault)
    with edge.gateway(timeout="200ms") as url, edge.gateway("--scorer-down=allow", timeout="200ms") as other:
        refusing, allowing = Api(url, scored.token), Api(other, scored.token)
        assert refusing.post("transfers", charge(books, "phone"), 503, "later")["code"] == "scorer_unavailable"
        assert bulk(refusing, books, later="phone", plain="") == ["scorer_unavailable"] * 2
        assert allowing.post("transfers", charge(books, "stolen"), key="unscored")["risk"] == "unscored"
        for api in (refusing, allowing):
            assert bulk(api, books, paid="phone", denied="stolen") == ["ok", "risk_denied"]
            api.post("risk/scores", charge(books, "phone"), 503)
            api.post("risk/reports", {"key": "paid"}, 503)
    edge.restart()
    assert bulk(scored, books, later="phone", unscored="stolen") == ["allow", "ok"]
    assert scored.funds(books.shop)[0] == "30.00"


def test_bad_input_books_nothing_even_if_outages_allow(cluster: Cluster, api: Api, edge: Edge, books: Books) -> None:
    assert api.post("transfers", charge(books, "phone"), 422)["code"] == "scorer_not_configured"
    with edge.gateway("--scorer-down=allow") as url:
        allowing = Api(url, api.token)
        for path in ["transfers", "risk/scores"]:
            assert "device_id" in allowing.post(path, charge(books, "é" * 200), 422)["detail"]
            assert "decimals" in allowing.post(path, charge(books, "phone", "1.001"), 422)["detail"]
            allowing.post(path, books.charge("1", risk_context={"device": "phone"}), 400)
        unknown = allowing.post("transfers", charge(books, "phone", credit_account="nobody"), 422)
        assert unknown["code"] == "credit_account_not_found"
        for body in [{}, {"key": "a", "transfer_id": "1" * 32}, {"transfer_id": "7"}]:
            allowing.post("risk/reports", body, 400)
        cluster.run("role", "set", "edge", "read ledgers=1", "reserve")
        assert (
            allowing.post("transfers", charge(books, "phone", debit_account=books.bank), 409)["code"]
            == "risk_not_scored"
        )
    assert api.funds(books.shop)[0] == "0.00"


def test_a_report_counts_once(cluster: Cluster, scored: Api, edge: Edge, books: Books) -> None:
    def probability() -> float:
        return scored.post("risk/scores", charge(books, "phone"), 200)["probability"]

    hold = scored.post("holds", charge(books, "phone"), key="order")["id"]
    capture = scored.post(f"holds/{hold}/capture", {})["id"]
    scored.post("risk/reports", {"transfer_id": scored.post(f"transfers/{capture}/refund", {})["id"]}, 422)
    before = probability()
    with ThreadPoolExecutor(6) as pool:
        bodies = [{"key": "order"}, {"transfer_id": hold}, {"transfer_id": capture}] * 2
        reports = list(pool.map(lambda body: scored.post("risk/reports", body), bodies))
    assert all(report["transfer_ids"] == [hold] for report in reports)
    assert [report["replayed"] for report in reports].count(False) == 1
    assert probability() > before
    edge.await_replay(verdicts=2, labels=1)
    for lose_disk in (False, True):
        edge.restart(lose_disk)
        assert scored.post("risk/reports", {"key": "order"})["replayed"]

    cluster.run("transaction", "create", *payment(books), "--key", books.prefix)
    assert [edge.run("risk", "report", "--key", books.prefix)["replayed"] for _ in range(2)] == [False, True]


def test_a_tenant_cannot_reach_other_accounts(cluster: Cluster, scored: Api, edge: Edge, books: Books) -> None:
    own = open_books(scored)
    ids = [scored.get(f"accounts/{name}")["id"] for name in (own.wallet, own.shop, books.shop)]
    tenant = Api(scored.url, cluster.key(f"read,transfer accounts={ids[0]}..{ids[0]},{ids[1]}..{ids[1]}"))
    theirs = scored.post("transfers", charge(books, "phone"), key="order")["id"]

    tenant.post("risk/scores", charge(own, "phone"), 200)
    missing = tenant.post("risk/scores", charge(own, "phone", debit_account="nobody"), 404)
    for side in ["debit_account", "credit_account"]:
        for account in [books.wallet, ids[2]]:
            assert tenant.post("risk/scores", charge(own, "phone", **{side: account}), 404) == missing
    forbidden = tenant.post("transfers", books.charge("10"), 403)
    for device in ["phone", "stolen"]:
        assert tenant.post("transfers", charge(books, device), 403) == forbidden

    tenant.post("risk/reports", {"transfer_id": theirs}, 404)
    tenant.post("risk/reports", {"key": "order"}, 404)
    outgoing = tenant.post("transfers", own.charge("1", credit_account=ids[2]))
    booked_by_another = scored.post("transfers", own.charge("1"))
    for receipt in (outgoing, booked_by_another):
        tenant.post("risk/reports", {"transfer_id": receipt["id"]}, 403)
    tenant.post("risk/reports", {"transfer_id": tenant.post("transfers", own.charge("1"))["id"]})
    edge.await_replay(verdicts=4, labels=1)


@pytest.mark.parametrize("path", ["transfers", "holds"])
def test_a_payment_of_zero_makes_no_device_familiar(path: str, scored: Api, books: Books) -> None:
    scored.post(path, charge(books, "phone"))
    scored.post(path, charge(books, "stolen") | {"amount": "0.00"})
    assert scored.post(path, charge(books, "stolen"), 409)["code"] == "risk_denied"
