"""A keyed edge payment looks like any other charge, whether the edge or the ledger decided it."""

from collections.abc import Iterator
from contextlib import closing

import pytest
from sdk_cluster import Books, Cluster, deadlines
from sdk_driver import Driver, Json
from sdk_proxy import Proxy, channel
from sdk_shop import TEXT, Shop

METADATA = {"model_name": TEXT, "tokens": "17"}


@pytest.fixture(scope="module")
def edge(cluster: Cluster) -> Iterator[str]:
    with cluster.edge() as address:
        yield address


@pytest.fixture
def plaintext_edge(cluster: Cluster, edge: str) -> Iterator[str]:
    """The edge, for an SDK that is connected through a proxy."""
    with channel(edge, cluster.identity(), "edge") as upstream, closing(Proxy(upstream)) as proxy:
        yield proxy.address


def new_payment(shop: Shop, edge: str, amount: str = "3") -> Json:
    return {
        "op": "pay_keyed",
        "edge": edge,
        "key": shop.key(),
        "payment": shop.payment(amount) | {"metadata": METADATA},
    }


def changed(call: Json, **fields: object) -> Json:
    return call | {"payment": call["payment"] | fields}


def assert_booked(sdk: Driver, call: Json, receipt: Json) -> None:
    [result] = sdk.ok("get_transactions", references=[call["key"]])
    assert (result["status"], result["transfer_ids"]) == ("ok", [receipt["transfer_id"]])
    assert result["is_edge_payment"]
    [view] = sdk.ok("get_transfers", references=[receipt["transfer_id"]])
    assert (view["key"], view["metadata"]) == (call["key"], METADATA)


@pytest.mark.wiring
@pytest.mark.parametrize("via", ["edge", "ledger"])
def test_a_payment_has_its_key_and_metadata(sdk: Driver, shop: Shop, cluster: Cluster, edge: str, via: str) -> None:
    if via == "edge":
        cluster.run("edge", "allow", shop.wallet, "--edge", edge, "--min", "20", "--max", "20")
    call = new_payment(shop, edge)
    receipt = sdk.ok(**call)
    if via == "edge":
        cluster.run("edge", "settle", "--edge", edge)
    assert (receipt["via"], receipt["paid"]) == (via, True)
    assert_booked(sdk, call, receipt)

    for other in (METADATA | {"tokens": "18"}, {}):
        conflict = sdk.ok(**changed(call, metadata=other))
        assert conflict["status"] == "id_taken" and not conflict.get("paid")
    again = sdk.ok(**changed(call, metadata=dict(reversed(METADATA.items()))))
    assert again["paid"] and again["replayed"]
    assert shop.funds()[0] == 17


@pytest.mark.parametrize("via", ["edge", "ledger"])
def test_a_payment_is_refunded_by_key_or_id(
    witness: Driver, books: Books, cluster: Cluster, edge: str, via: str
) -> None:
    shop = Shop(witness, books.ledger)
    if via == "edge":
        cluster.run("edge", "allow", shop.wallet, "--edge", edge, "--min", "20", "--max", "20")
    calls = [new_payment(shop, edge, amount) for amount in ("1", "2", "4")]
    receipts = [witness.ok(**call) for call in calls]
    cluster.run("edge", "settle", "--edge", edge)
    assert ({receipt["via"] for receipt in receipts}, shop.funds()[0]) == ({via}, 13)
    shop.change("refund_transaction", original_key=calls[0]["key"])
    shop.change("refund_transaction", original_id=receipts[1]["transfer_id"])
    shop.book("part", {"kind": "refund", "original_key": calls[2]["key"], "amount": "1"})
    shop.book("rest", {"kind": "refund", "original": receipts[2]["transfer_id"], "amount": "3"})
    assert shop.funds()[0] == 20


@pytest.mark.wiring
def test_a_key_pays_once_whoever_the_payer_is(sdk: Driver, shop: Shop, edge: str) -> None:
    call = new_payment(shop, edge)
    assert sdk.ok(**call)["paid"] and sdk.ok(**changed(call, debit_account=shop.bank))["status"] == "id_taken"
    paid, other = sdk.ok("get_transactions", references=[call["key"], shop.prefix + "top-up"])
    assert paid["is_edge_payment"] and not other.get("is_edge_payment")
    assert sdk.ok("transact", item={"key": call["key"], "legs": [shop.charge("3")], "metadata": METADATA})["replayed"]
    assert shop.funds() == (17, 17)


def test_invalid_metadata_does_not_use_the_key(witness: Driver, books: Books, edge: str) -> None:
    call = new_payment(Shop(witness, books.ledger), edge)
    assert witness.error(**changed(call, metadata={f"key{number}": "a" for number in range(17)})) == "invalid"
    assert_booked(witness, call, witness.ok(**call))


@pytest.mark.wiring
def test_a_declined_fallback_stays_declined(sdk: Driver, shop: Shop, edge: str) -> None:
    call = new_payment(shop, edge, "21")
    assert sdk.ok(**call)["status"] in ("exceeds_credits", "id_already_failed")
    shop.book("more", {"kind": "transfer", "debit": shop.bank, "credit": shop.wallet, "amount": "5"})
    assert sdk.ok(**call)["status"] == "id_already_failed"
    assert shop.funds() == (25, 25)


def test_a_fallback_survives_lost_responses(sdk: Driver, shop: Shop, proxy: Proxy, plaintext_edge: str) -> None:
    proxy.lose, call = 2, new_payment(shop, plaintext_edge)
    receipt = sdk.ok(**call)
    assert (receipt["status"], receipt["paid"], proxy.lose) == ("created", True, 0)
    assert_booked(sdk, call, receipt)

    proxy.withhold, call = True, new_payment(shop, plaintext_edge)
    for deadline_ms in deadlines():
        error = sdk.error(**call, deadline_ms=deadline_ms)
        if proxy.withheld:
            break
    assert error == "unknown_outcome"
    proxy.withhold = False
    assert_booked(sdk, call, sdk.ok(**call))
    proxy.deliver()
    assert shop.funds() == (14, 14)


def test_a_refused_retry_of_a_fallback_is_unknown(
    sdk: Driver, shop: Shop, proxy: Proxy, plaintext_edge: str, cluster: Cluster, limited: str
) -> None:
    with channel(cluster.endpoints[0], limited) as proxy.after_loss:
        proxy.lose = 1
        assert sdk.error(**new_payment(shop, plaintext_edge)) == "unknown_outcome"
        assert sdk.call(**new_payment(shop, plaintext_edge))["reason"] == "PERMISSION_DENIED"
        assert shop.funds() == (17, 17)
