"""The metering helper through an edge."""

from collections.abc import Iterator
from decimal import Decimal

import pytest
from sdk_cluster import Cluster
from sdk_driver import Driver
from sdk_shop import Shop
from test_sdk_metering import CHARGES, TOKENS, meter, outcome, shares


@pytest.fixture(scope="module")
def edge(cluster: Cluster) -> Iterator[str]:
    with cluster.edge("--settle-ms", 600_000) as address:
        yield address


@pytest.mark.wiring
@pytest.mark.parametrize("via", ["edge", "ledger"])
def test_one_setting_meters_through_an_edge(
    sdk: Driver, shop: Shop, witness: Driver, cluster: Cluster, edge: str, via: str
) -> None:
    if via == "edge":
        cluster.run("edge", "allow", shop.wallet, "--edge", edge, "--min", "20", "--max", "20")
    # Only the edge can be reached, unless it leaves the calls to the ledger.
    endpoints = [edge] if via == "edge" else cluster.endpoints
    sdk.ok("connect", endpoints=endpoints, identity=str(cluster.identity()), metering_edge=edge)
    paid, queued, voided, finished = keys = [shop.key() for _ in range(4)]

    response = meter(shop, paid, charges=CHARGES, shares=shares(shop), spenders=["key:a"])
    assert outcome(response) == (True, None)
    assert [Decimal(it["amount"]) for it in response["result"]["movements"]] == [4, Decimal("2.80")]
    repeat = meter(shop, paid, charges=CHARGES)
    assert (outcome(repeat), repeat["failure"]["payment"]["status"]) == ((False, "already_metered"), "paid")
    assert outcome(meter(shop, queued, charges=CHARGES[:1], background=True)) == (True, None)
    assert outcome(meter(shop, voided, end="fail")) == (True, "work")
    assert outcome(meter(shop, finished)) == (True, "invalid")
    assert sdk.ok("settle_call", key=finished, cost="2")["status"] == "ok"
    assert sdk.ok("void_call", key=voided)
    sdk.ok("flush")

    cluster.run("edge", "release", "--edge", edge)
    payments = [witness.ok("get_payment", key=key) for key in keys]
    assert [(it["status"], Decimal(it["charged"])) for it in payments] == [
        ("paid", 4),
        ("paid", 1),
        ("voided", 0),
        ("paid", 2),
    ]
    assert (payments[0]["quantities"], payments[0]["spenders"]) == (TOKENS, ["key:a"])
    assert len(payments[0]["timeline"]) == {"edge": 1, "ledger": 2}[via]
