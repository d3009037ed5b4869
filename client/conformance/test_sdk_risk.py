"""Payments by name and key at an edge that scores them."""

from contextlib import closing
from typing import Any

import pytest
from farthing._proto import risk_pb2
from sdk_cluster import Cluster
from sdk_driver import Driver, Json
from sdk_proxy import Proxy, channel
from sdk_shop import TEXT, Shop


def allow(cluster: Cluster, edge: str, shop: Shop, amount: str) -> str:
    return cluster.run("edge", "allow", shop.wallet, "--edge", edge, "--min", amount, "--max", amount)[0]["right"]


def outcome(receipt: Json) -> tuple[str, str, bool]:
    return receipt["via"], receipt["status"], bool(receipt.get("paid"))


@pytest.mark.wiring
def test_the_context_decides_a_keyed_payment(sdk: Driver, shop: Shop, cluster: Cluster, scorer: str) -> None:
    def pay(key: str, amount: str, device: str) -> Any:
        return sdk.ok("pay_keyed", edge=scorer, key=shop.prefix + key, payment=shop.payment(amount, device_id=device))

    allow(cluster, scorer, shop, "20")
    first, again = pay(TEXT, "1", "phone"), pay(TEXT, "1", "phone")
    assert outcome(first) == outcome(again) == ("edge", "accepted", True)
    assert again["replayed"] and again["transfer_id"] == first["transfer_id"]
    assert outcome(pay(TEXT, "2", "phone")) == ("refused", "id_taken", False)
    assert outcome(pay("stolen", "10", "laptop")) == ("refused", "too_risky", False)
    assert outcome(pay("genuine", "10", "phone")) == ("edge", "accepted", True)
    cluster.run("edge", "release", shop.wallet, "--edge", scorer)
    assert shop.funds() == (9, 9)
    assert (
        sdk.ok("report", edge=scorer, key=shop.prefix + TEXT, debit_account=shop.wallet)["transfer_id"]
        == first["transfer_id"]
    )
    assert sdk.ok("report", edge=scorer, transfer_id=first["transfer_id"])["replayed"]


def test_a_keyed_payment_falls_back_only_when_told(sdk: Driver, shop: Shop, scorer: str, closed_port: str) -> None:
    call = {"key": shop.key(), "payment": shop.payment("3")}
    assert sdk.error("pay_keyed", edge=closed_port, **call, deadline_ms=300) == "unknown_outcome"
    assert shop.funds() == (20, 20)
    for _ in range(2):
        receipt = sdk.ok("pay_keyed", edge=scorer, **call)
        assert (receipt["via"], receipt["paid"]) == ("ledger", True)
    declined = outcome(sdk.ok("pay_keyed", edge=scorer, key=shop.key(), payment=shop.payment("18")))
    assert declined in [("ledger", "exceeds_credits", False), ("ledger", "id_already_failed", False)]
    assert shop.funds() == (17, 17)


@pytest.mark.wiring
def test_the_edge_learns_from_observed_payments(sdk: Driver, shop: Shop, scorer: str) -> None:
    booked = {"transfer_id": shop.book("charge", shop.charge("1")), "context": {"device_id": "phone"}}
    assert sdk.ok("observe", edge=scorer, payments=[booked]) == 1
    payments = [shop.payment("10", device_id=it) for it in ("phone", "laptop")]
    payments.append(shop.payment("10") | {"debit_account": shop.prefix + "nobody"})
    known, new, unknown = sdk.ok("assess", edge=scorer, payments=payments)
    assert (known["action"], new["action"]) == ("allow", "deny")
    assert 0.01 < known["probability"] < 0.03 and 0.97 < new["probability"] < 0.99
    assert unknown["error"] and unknown.get("action") != "allow"
    assert shop.funds() == (19, 19)


def test_lost_responses_of_an_edge(sdk: Driver, shop: Shop, proxy: Proxy, cluster: Cluster, scorer: str) -> None:
    context = {"device_id": TEXT, "network": "AS3320", "country": "DE", "channel": "app"}
    token = allow(cluster, scorer, shop, "10")
    with channel(scorer, cluster.identity(), "edge") as upstream, closing(Proxy(upstream)) as edge:
        edge.lose = 2
        receipt = sdk.ok(
            "pay_keyed", edge=edge.address, key=shop.key(), token=token, payment=shop.payment("3", **context)
        )
        assert receipt["paid"]
        [sent] = map(risk_pb2.PayRequest.FromString, set(edge.writes))
        assert (sent.payment.context, sent.right.hex()) == (risk_pb2.PaymentContext(**context), token)
        edge.lose = 1
        assert sdk.call("observe", edge=edge.address, payments=[{"transfer_id": shop.top_up, "context": context}])[
            "error"
        ]
        assert sum(it.path.endswith("/Observe") for it in edge.requests) == 1
    cluster.run("edge", "release", shop.wallet, "--edge", scorer)
    assert shop.funds() == (17, 17)


def test_a_refusal_by_the_edge_does_not_end_doubt(
    sdk: Driver, shop: Shop, proxy: Proxy, cluster: Cluster, scorer: str, limited: str
) -> None:
    allow(cluster, scorer, shop, "10")
    with channel(scorer, cluster.identity(), "edge") as upstream, closing(Proxy(upstream)) as edge:
        with channel(scorer, limited, "edge") as edge.after_loss:
            edge.lose = 1
            response = sdk.call("pay_keyed", edge=edge.address, key=shop.key(), payment=shop.payment("3"))
    cluster.run("edge", "release", shop.wallet, "--edge", scorer)
    assert shop.funds() == (17, 17)
    assert response.get("error") == "unknown_outcome" or (response.get("ok") or {}).get("paid"), response
