"""Paying at a real edge, and falling back to the ledger."""

import time
from collections.abc import Iterator
from contextlib import closing
from typing import Any
from uuid import UUID

import pytest
from sdk_cluster import Books, Cluster, deadlines, eventually
from sdk_driver import Driver, Json
from sdk_proxy import Proxy, channel

DECLINED = ("ledger exceeds_credits", "ledger id_already_failed")


@pytest.fixture(scope="session")
def edge(cluster: Cluster) -> Iterator[str]:
    with cluster.edge() as address:
        yield address


def allow(cluster: Cluster, edge: str, books: Books, *terms: str) -> str:
    limits = ("--ledger", books.ledger, "--min", "10", "--max", "10", *terms)
    return cluster.run("edge", "allow", books.payer, "--edge", edge, *limits)[0]["right"]


def pay(sdk: Driver, edge: str, token: str, item: Json, **fields: Any) -> str:
    response = sdk.call("pay", edge=edge, token=token, item=item, **fields)
    return response.get("error") or "{via} {status}".format(**response["ok"])


def insist(sdk: Driver, edge: str, token: str, item: Json, *, despite: str = "not_reachable", **fields: Any) -> str:
    """An SDK gives up quickly on connecting to an edge, so a stalled edge counts as unreachable."""
    return eventually(lambda: (result := pay(sdk, edge, token, item, **fields)) != despite and result)


def pay_until_accepted(sdk: Driver, edge: str, token: str, books: Books) -> list[Json]:
    """Payments of one unit. The edge accepted the last one; any others fell back while it was stalled."""
    payments = [books.transfer()]
    while (result := pay(sdk, edge, token, payments[-1])) != "edge accepted":
        assert result == "ledger created" and len(payments) < 60, result
        time.sleep(1)
        payments.append(books.transfer())
    return payments


def test_pays_once_at_the_edge_or_the_ledger(
    sdk: Driver, cluster: Cluster, books: Books, edge: str, closed_port: str
) -> None:
    token = allow(cluster, edge, books, "--payment-max", "1")
    small = pay_until_accepted(sdk, edge, token, books)
    eventually(lambda: pay(sdk, edge, token, small[-1]) == "edge accepted")
    assert pay(sdk, edge, token, books.transfer(200)) == "ledger created"
    assert pay(sdk, closed_port, token, books.transfer(30)) == "ledger created"
    cluster.run("edge", "settle", "--edge", edge)
    assert pay(sdk, closed_port, token, small[-1]) == "ledger exists"
    assert books.received() == 230 + len(small)


def test_caps_and_tokens_are_not_bypassed(
    sdk: Driver, cluster: Cluster, books: Books, edge: str, closed_port: str, limited: str
) -> None:
    token = allow(cluster, edge, books, "--cap", "1.00/24h")
    sdk.ok("connect", endpoints=cluster.endpoints, identity=limited)
    assert insist(sdk, edge, "", books.transfer()) == "refused not_permitted"
    assert insist(sdk, edge, token, books.transfer(60)) == "edge accepted"
    assert insist(sdk, edge, token, books.transfer(60)) == "refused over_cap"
    assert pay(sdk, closed_port, token, books.transfer(60)) == "not_reachable"
    cluster.run("edge", "settle", "--edge", edge)
    assert books.received() == 60


def test_a_payment_settled_under_its_second_id_is_found(
    sdk: Driver, cluster: Cluster, books: Books, edge: str, closed_port: str
) -> None:
    token, payment = allow(cluster, edge, books), books.transfer(7)
    empty = books.account("debits_must_not_exceed_credits")
    assert sdk.statuses("create_transfers", payment | {"debit": empty}) == ["exceeds_credits"]
    assert insist(sdk, edge, token, payment, despite="unknown_outcome") == "edge accepted"
    cluster.run("edge", "settle", "--edge", edge)
    assert pay(sdk, closed_port, token, payment) == "ledger exists"
    assert books.received() == 7


def test_a_payment_remembers_a_lost_response(
    sdk: Driver, proxy: Proxy, cluster: Cluster, books: Books, edge: str, closed_port: str
) -> None:
    token = allow(cluster, edge, books)
    with channel(edge, cluster.identity(), "edge") as upstream, closing(Proxy(upstream)) as lossy:
        lossy.lose = 1
        payments = pay_until_accepted(sdk, lossy.address, token, books)
        lossy.lose, empty = 1_000_000, books.account("debits_must_not_exceed_credits")
        for deadline_ms in deadlines():
            unfunded = books.transfer(debit=empty)
            packed_id = UUID(unfunded["id"]).bytes[::-1] + UUID(empty).bytes[::-1]
            result = pay(sdk, lossy.address, token, unfunded, deadline_ms=deadline_ms)
            if packed_id in b"".join(lossy.writes):
                break
        assert result == "unknown_outcome" and packed_id not in b"".join(proxy.writes)
    # The ledger declines it, but the SDK never heard the edge's decision.
    assert pay(sdk, closed_port, token, unfunded) == "unknown_outcome"
    cluster.run("edge", "settle", "--edge", edge)
    assert books.received() == len(payments)


def test_only_the_edge_that_lost_a_response_ends_the_doubt(
    sdk: Driver, proxy: Proxy, cluster: Cluster, books: Books, edge: str, limited: str
) -> None:
    """SDKs tell edges apart by address, so each proxy counts as another edge."""
    empty = books.account("debits_must_not_exceed_credits")
    with (
        channel(edge, cluster.identity(), "edge") as trusted,
        channel(edge, limited, "edge") as untrusted,
        closing(Proxy(trusted)) as lossy,
        closing(Proxy(trusted)) as falling_back,
        closing(Proxy(untrusted)) as refusing,
    ):
        lossy.lose = 1_000_000
        for deadline_ms in deadlines():
            payment = books.transfer(debit=empty)
            result = pay(sdk, lossy.address, "", payment, deadline_ms=deadline_ms)
            if UUID(payment["id"]).bytes[::-1] + UUID(empty).bytes[::-1] in b"".join(lossy.writes):
                break
        assert result == "unknown_outcome"
        for other in (refusing, falling_back):
            assert pay(sdk, other.address, "", payment) == "unknown_outcome"
        lossy.lose, refusing.upstream = 0, trusted
        # A stall may have left any of them in doubt.
        eventually(lambda: any(pay(sdk, it.address, "", payment) in DECLINED for it in (lossy, refusing, falling_back)))


def test_a_resumed_payment_starts_in_doubt(
    sdk: Driver, cluster: Cluster, books: Books, edge: str, closed_port: str, limited: str
) -> None:
    empty = books.account("debits_must_not_exceed_credits")
    unheard, unpaid, paid = books.transfer(debit=empty), books.transfer(debit=empty), books.transfer(200)
    for address in (closed_port, edge):
        assert pay(sdk, address, "", unheard, resumed=True) == "unknown_outcome"
    eventually(lambda: pay(sdk, edge, "", unpaid, resumed=True) in DECLINED)

    token = allow(cluster, edge, books, "--payment-max", "1")
    assert pay(sdk, edge, token, paid) == "ledger created"
    # The driver forgets its payments, and the ledger refuses this identity's fallback.
    sdk.ok("connect", endpoints=cluster.endpoints, identity=limited)
    assert pay(sdk, edge, token, paid, resumed=True) == "unknown_outcome"
    assert insist(sdk, edge, "", paid, despite="unknown_outcome") == "ledger exists"
    assert books.received() == 200


def test_losing_permission_does_not_hide_an_accepted_payment(
    sdk: Driver, proxy: Proxy, cluster: Cluster, books: Books, edge: str, limited: str
) -> None:
    allow(cluster, edge, books, "--cap", "1.00/24h")
    with (
        channel(edge, cluster.identity(), "edge") as trusted,
        closing(Proxy(trusted)) as lossy,
        channel(edge, limited, "edge") as lossy.after_loss,
    ):
        lossy.lose, payment = 1, books.transfer(7)
        for _ in range(2):
            assert insist(sdk, lossy.address, "", payment) in ("unknown_outcome", "ledger exists")
    cluster.run("edge", "settle", "--edge", edge)
    assert books.received() == 7


def test_a_refusal_does_not_hide_a_fallback_in_flight(
    sdk: Driver, proxy: Proxy, cluster: Cluster, books: Books, edge: str
) -> None:
    token, payment = allow(cluster, edge, books, "--payment-max", "1"), books.transfer(200)
    with channel(edge, cluster.identity(), "edge") as upstream, closing(Proxy(upstream)) as plain:
        proxy.withhold = True
        for deadline_ms in deadlines():
            result = pay(sdk, plain.address, token, payment, deadline_ms=deadline_ms)
            if proxy.withheld:
                break
        assert result == "unknown_outcome"
        proxy.withhold = False
        token = allow(cluster, edge, books, "--payment-max", "5", "--cap", "1.00/24h")
        assert insist(sdk, plain.address, token, books.transfer(200)) == "refused over_cap"
        assert pay(sdk, plain.address, token, payment) in ("ledger created", "ledger exists", "unknown_outcome")
    proxy.deliver()
    assert books.received() == 200


def test_a_delayed_fallback_cannot_pay_a_resumed_payment_that_was_refused(
    sdk: Driver, proxy: Proxy, cluster: Cluster, books: Books, edge: str, closed_port: str
) -> None:
    proxy.withhold, payment = True, books.transfer(200)
    for deadline_ms in deadlines():
        pay(sdk, closed_port, "", payment, deadline_ms=deadline_ms)
        if proxy.withheld:
            break
    token = allow(cluster, edge, books, "--payment-max", "5", "--cap", "1.00/24h")
    # The driver forgets its payments, as in a crash.
    sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity())
    assert insist(sdk, edge, token, payment, despite="unknown_outcome", resumed=True) == "refused over_cap"
    proxy.deliver()
    assert books.received() == 0

    # A fallback that arrives before the claim is reported as paid.
    arrived = books.transfer(200)
    assert sdk.statuses("create_transfers", arrived) == ["created"]
    assert insist(sdk, edge, token, arrived, despite="unknown_outcome", resumed=True) == "ledger exists"


def test_a_delayed_request_cannot_pay_after_its_retry_was_refused(
    sdk: Driver, proxy: Proxy, cluster: Cluster, books: Books, edge: str
) -> None:
    token = allow(cluster, edge, books, "--cap", "1.00/24h")
    resent, repeated, resumed, fresh = (books.transfer(amount) for amount in (101, 102, 104, 108))
    with channel(edge, cluster.identity(), "edge") as upstream, closing(Proxy(upstream)) as slow:
        slow.withhold_next = True
        eventually(lambda: pay(sdk, slow.address, token, resent) == "refused over_cap")
        slow.withhold = True
        for payment in (repeated, resumed):
            packed_id = UUID(payment["id"]).bytes[::-1] + UUID(payment["debit"]).bytes[::-1]
            for deadline_ms in deadlines():
                pay(sdk, slow.address, token, payment, deadline_ms=deadline_ms)
                if any(packed_id in request for _, request in slow.withheld):
                    break
        slow.withhold = False
        eventually(lambda: pay(sdk, slow.address, token, repeated) == "refused over_cap")
        # The driver forgets its payments, as in a crash.
        sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity())
        assert insist(sdk, edge, token, resumed, despite="unknown_outcome", resumed=True) == "refused over_cap"
        token = allow(cluster, edge, books, "--cap", "9.00/24h")
        slow.deliver()
    assert insist(sdk, edge, token, fresh) == "edge accepted"
    cluster.run("edge", "settle", "--edge", edge)
    assert books.received() == 108
