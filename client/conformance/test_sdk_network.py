"""Slow links, silent connections, replaced certificates and proxy variables."""

import shutil
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from sdk_cluster import Books, Cluster, eventually, principal, succeeded
from sdk_driver import Driver, Json, started, together
from sdk_http import HttpProxy
from sdk_link import Link
from sdk_shop import Shop

# Leaves room for a busy machine, and is well below the minute that gRPC libraries take to give up a connection.
RECOVERY_MS = 30_000


@pytest.fixture(scope="module", autouse=True)
def hidden_node(cluster: Cluster, closed_port: str) -> Iterator[None]:
    """The node advertises an address that does not work, so that no SDK can go around its link."""
    cluster.run("cluster", "set-address", 1, "--client-address", closed_port)
    yield
    cluster.run("cluster", "set-address", 1, "--client-address", cluster.endpoints[0])


def pay_every_way(sdk: Driver, books: Books, edge: Link) -> None:
    payment = {"debit_account": books.payer, "credit_account": books.payee, "amount": "0.01"}
    keyed = {"op": "pay_keyed", "edge": edge.address, "key": books.transaction()["key"], "payment": payment}
    calls = [books.call("transfers"), books.call("transactions"), keyed]
    responses = sdk.ok("concurrent", calls=[call | {"deadline_ms": RECOVERY_MS} for call in calls])
    assert not any(it.get("error") for it in responses), responses


def test_a_round_trip_of_600_ms(drivers: dict[str, Driver], cluster: Cluster, witness: Driver, scorer: str) -> None:
    def scenario(sdk: Driver) -> None:
        books = Books(witness)
        with closing(Link(cluster.endpoints[0], 0.6)) as node, closing(Link(scorer, 0.6)) as edge:
            sdk.ok("connect", endpoints=[node.address], identity=cluster.identity(), deadline_ms=RECOVERY_MS)
            pay_every_way(sdk, books, edge)
        assert books.received() == 3

    together(drivers.values(), scenario)


def test_a_black_holed_connection(drivers: dict[str, Driver], cluster: Cluster, witness: Driver, scorer: str) -> None:
    def scenario(sdk: Driver) -> None:
        books = Books(witness)
        with closing(Link(cluster.endpoints[0])) as node, closing(Link(scorer)) as edge:
            sdk.ok("connect", endpoints=[node.address], identity=cluster.identity())
            pay_every_way(sdk, books, edge)
            node.black_hole()
            edge.black_hole()
            pay_every_way(sdk, books, edge)
        assert books.received() == 6

    together(drivers.values(), scenario)


def test_another_identity_after_a_lost_response(
    drivers: dict[str, Driver], cluster: Cluster, witness: Driver, limited: str, tmp_path: Path
) -> None:
    def scenario(sdk: Driver) -> None:
        books, identity = Books(witness), shutil.copytree(limited, tmp_path / sdk.name)
        with closing(Link(cluster.endpoints[0])) as link:
            sdk.ok("connect", endpoints=[link.address], identity=str(identity))
            assert succeeded(sdk.call(**books.call("transactions", 1)))
            call = books.call("transactions", 10)
            link.lose_responses()
            sdk.send(**call, deadline_ms=15_000)
            try:
                eventually(lambda: books.received() == 11)
                shutil.copytree(cluster.identity(), identity, dirs_exist_ok=True)
                link.drop_connections()
            finally:
                response = sdk.receive()
            assert succeeded(response) or response.get("error") == "unknown_outcome", response
            # The application's own retry must not pay again either.
            sdk.call(**call, deadline_ms=2000)
        assert books.received() == 11

    together(drivers.values(), scenario)


def test_a_renewed_certificate_is_used(
    drivers: dict[str, Driver], cluster: Cluster, books: Books, tmp_path: Path
) -> None:
    identity, call = cluster.new_client("transfer,read"), books.call("transactions")
    name, old = principal(identity), shutil.copytree(identity, tmp_path / "old")

    def pay(sdk: Driver) -> None:
        assert succeeded(response := sdk.call(**call)), response

    def is_old_accepted() -> bool:
        found = cluster.run("--identity", old, "--deadline", "2s", "account", "get", books.payer, check=False)
        return isinstance(found, list)

    with closing(Link(cluster.endpoints[0])) as link:
        for sdk in drivers.values():
            sdk.ok("connect", endpoints=[link.address], identity=identity)
            pay(sdk)
        eventually(is_old_accepted)
        cluster.run("cert", "revoke", name)
        cluster.run("cert", "client", name.removeprefix("client/"))
        eventually(lambda: not is_old_accepted())
        link.drop_connections()
        together(drivers.values(), pay)
    assert books.received() == 1


def test_proxy_variables(drivers: dict[str, Driver], cluster: Cluster, witness: Driver, gateway: Json) -> None:
    def scenario(driver: Driver) -> None:
        books = Books(witness)
        with closing(HttpProxy(gateway["gateway"])) as proxy:
            variables = {f"{it}_proxy": proxy.url for it in ("http", "https", "grpc", "all")}
            variables |= {"no_proxy": "", "no_grpc_proxy": ""}
            with started(driver.name, **variables, **{name.upper(): it for name, it in variables.items()}) as sdk:
                response = sdk.call("connect", endpoints=cluster.endpoints, identity=cluster.identity())
                if not response.get("error"):
                    response = sdk.call(**books.call("transactions"), deadline_ms=RECOVERY_MS)
                assert succeeded(response) or "proxy" in response["message"].lower(), response
                assert (
                    sdk.ok("payouts_create", **gateway, **Shop(witness, books.ledger).payout("1"))["status"] == "ready"
                )
            assert not proxy.requests, "the proxy saw an API key in clear text"

    together(drivers.values(), scenario)
