"""A client that has seen a payment is refused by a cluster whose disks were put back to before it."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from sdk_cluster import SMALL, Books, Cluster, deadlines, new_id, succeeded
from sdk_driver import Driver, Json, started, together
from sdk_shop import Shop


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with Cluster(tmp_path_factory.mktemp("rollback") / "cluster", SMALL).running("--nodes", "1") as cluster:
        yield cluster


@pytest.fixture(scope="module")
def witness(cluster: Cluster) -> Iterator[Driver]:
    with started("python") as witness:
        connect(witness, cluster)
        yield witness


def connect(sdk: Driver, cluster: Cluster) -> None:
    sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity())


@contextmanager
def rolled_back(cluster: Cluster, witness: Driver) -> Iterator[None]:
    """Loses what happens inside. The snapshot is taken without a restart, so that open streams stay open."""
    data, snapshot = cluster.directory / "node-1/data", cluster.directory.parent / "snapshot"
    with cluster.paused(1):
        shutil.copytree(data, snapshot)
    yield
    cluster.run("cluster", "kill", 1)
    shutil.rmtree(data)
    snapshot.rename(data)
    cluster.run("cluster", "restart", 1)
    connect(witness, cluster)


def other_writes(shop: Shop, books: Books) -> list[Json]:
    grant = {"from_account": shop.bank, "amount": "1", "payee": shop.revenue}
    return [
        {"op": "create_accounts", "items": [{"id": new_id(), "ledger": books.ledger, "code": 1}]},
        {"op": "open_accounts", "items": [{"name": shop.prefix + "new", "ledger": books.ledger}]},
        {"op": "change_wallet", "key": shop.key(), "account": shop.wallet, "grant": grant},
        {"op": "change_stream", "key": shop.key(), **shop.stream("1")},
        {"op": "change_account_state", "key": shop.key(), "account": shop.wallet, "action": "freeze"},
        {"op": "refund_transaction", "key": shop.key(), "original_id": shop.top_up},
    ]


def test_a_lost_payment_is_noticed(drivers: dict[str, Driver], cluster: Cluster, witness: Driver, mode: str) -> None:
    ledgers = {sdk: Books(witness) for sdk in drivers.values()}
    shops = {sdk: Shop(witness, books.ledger) for sdk, books in ledgers.items()}

    def connect_and_pay(sdk: Driver) -> None:
        connect(sdk, cluster)
        assert succeeded(sdk.call(**ledgers[sdk].call(mode)))

    together(ledgers, connect_and_pay)
    with rolled_back(cluster, witness):
        for sdk, books in ledgers.items():
            # Only the response to this write tells the client of anything that is lost.
            assert succeeded(sdk.call(**books.call(mode, units=2000))), sdk.name

    def be_refused(sdk: Driver) -> None:
        books = ledgers[sdk]
        # The read comes first, because a write to a dead connection would be in doubt.
        calls = [{"op": "lookup_accounts", "ids": [books.payee]}, books.call("transfers"), books.call("transactions")]
        for call in calls + other_writes(shops[sdk], books):
            response = sdk.call(**call)
            assert (response.get("error"), response.get("reason")) == ("refused", "HISTORY_MISMATCH"), (call, response)

    # The new history is first shorter than the lost one, and then longer.
    for received in (1, 101):
        together(ledgers, be_refused)
        for books in ledgers.values():
            assert books.received() == received
            assert succeeded(witness.call(**books.call("transfers", count=100)))

    together(ledgers, connect_and_pay)


def test_a_payout_is_refused_by_the_gateway(
    drivers: dict[str, Driver], cluster: Cluster, witness: Driver, books: Books
) -> None:
    shop = Shop(witness, books.ledger)
    key = cluster.new_api_key(cluster.new_client("read,transfer,open_accounts,register_ledgers,follow,settle"))

    def pay_out(sdk: Driver) -> None:
        for deadline_ms in deadlines():
            response = sdk.call("payouts_create", **gateway, **shop.payout("20"), deadline_ms=deadline_ms)
            assert response.get("error"), response
            if "another history" in response["message"]:
                return

    with cluster.gateway() as url:
        gateway = {"gateway": url, "api_key": key}
        with rolled_back(cluster, witness):
            witness.ok("payouts_create", **gateway, **shop.payout("20"))
        together(drivers.values(), pay_out)
    # The command line would honour the position that the gateway has saved.
    (cluster.directory / "history-position").unlink()
    assert shop.funds() == (20, 20)
