"""Metered calls through an edge, with the Python SDK. `services/edge/tests/schedules` has more crashes and races."""

import contextlib
import socket
import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import pytest
from decoded_support import events, kinds, newest
from edge_support import ACT, EDGE_GRANT, Edge, endpoint, payment
from farthing import AlreadyMetered, ByKey, Client, Declined, Leg, Refused, Share, Unsettled
from gateway_support import open_books, unique, wait_until
from test_wallets import funds, grant, limit


def connect(cluster, edge=None, client="admin"):
    identity = cluster.directory / f"certs/client-{client}"
    return Client(endpoint(cluster), identity=identity, metering_edge=edge and edge.address, deadline_s=60)


def bill(client, books, key, cost="1.00", estimate="2.00", **options):
    with client.meter(key, books.wallet, books.shop, estimate=estimate, **options) as call:
        call.charge(cost, {"tokens": 7})
    return call.result


def repeat(client, books, key):
    with pytest.raises(AlreadyMetered) as caught:
        bill(client, books, key)
    return caught.value.payment


@contextlib.contextmanager
def partition(edge):
    connected = edge.command
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        nowhere = f"--endpoints=127.0.0.1:{closed.getsockname()[1]}"
        edge.command = [nowhere if flag.startswith("--endpoints") else flag for flag in connected]
        edge.restart()
        yield
    edge.command = connected
    edge.restart()


def test_a_call_reaches_the_ledger_as_one_payment(cluster, api, books):
    key, provider = unique(), f"{books.prefix}:provider"
    api.post("accounts", {"name": provider, "ledger": 978})
    grant(api, books, "0.40")
    start, shares = newest(api), [Share.percent(provider, "70")]
    details = {"spenders": ["model:small"], "metadata": {"call": key}, "description": "chat"}
    with Edge(cluster) as edge, connect(cluster, edge) as client, connect(cluster) as direct:
        edge.allow(books)
        began = datetime.now(timezone.utc)
        result = bill(client, books, key, shares=shares, **details)
        assert [movement.amount for movement in result.movements] == [1, Decimal("0.70")]
        assert direct.get_payment(ByKey(key)) is None
        assert (repeat(client, books, key).status, repeat(client, books, key).charged) == ("paid", 1)
        edge.restart()
        edge.run("edge", "release")

        paid = direct.get_payment(ByKey(key))
        assert (paid.id, paid.status, paid.quantities) == (result.transfer_ids[0], "paid", {"tokens": 7})
        assert (paid.charged, paid.paid_by_credit, paid.shared) == (1, Decimal("0.40"), Decimal("0.70"))
        assert {name: getattr(paid, name) for name in details} == details | {"spenders": paid.spenders}
        assert (list(paid.spenders), paid.timeline[0].client) == (["model:small"], "client/admin")
        assert abs(paid.used_at / 1e9 - began.timestamp()) < 30 and paid.used_at < paid.timeline[0].timestamp
        assert kinds(events(api, start, account=books.wallet)) == ["transaction.created"]
        for either in (client, direct):
            assert repeat(either, books, key).quantities == {"tokens": 7}
            assert either.settle_call(key, "1.00", shares, {"tokens": 7}).replayed
            with pytest.raises(Unsettled):
                either.settle_call(key, "1.50", shares, {"tokens": 7})
        direct.transact(unique(), Leg.refund(ByKey(f"{key}:cost")))
    assert (funds(api, books), api.funds(provider)[0]) == (("100.00", "0.40"), "0.00")
    cluster.run("verify")


def test_holds_outlive_a_crash_and_unpaid_calls_reach_the_ledger(cluster, api, books):
    crashed, voided, expired, over = (unique() for _ in range(4))
    with Edge(cluster) as edge, connect(cluster, edge) as client:
        edge.allow(books)
        with client.meter(crashed, books.wallet, books.shop, estimate="15") as call:
            edge.restart()
            assert repeat(client, books, crashed).status == "held"
            assert "running calls" in edge.run("edge", "release", status=3)
            assert api.funds(books.wallet) == ("100.00", "85.00")
            call.charge("3")
        edge.run("edge", "release")
        edge.allow(books)
        with pytest.raises(ZeroDivisionError), client.meter(voided, books.wallet, books.shop, estimate="1"):
            raise ZeroDivisionError
        with pytest.raises(ValueError), client.meter(expired, books.wallet, books.shop, estimate="1", timeout_s=1):
            pass
        wait_until(lambda: getattr(client.get_payment(ByKey(expired)), "status", "") == "expired")
        client.settle_call(expired, "2")
        # The ledger collects the part that the reservation does not cover.
        bill(client, books, over, cost="120")
        edge.run("edge", "release")
        statuses = [client.get_payment(ByKey(key)).status for key in (crashed, voided, expired)]
        assert statuses == ["paid", "voided", "paid"]
        assert (client.get_payment(ByKey(over)).charged, client.get_payment(ByKey(over)).shortfall) == (95, 25)
    assert api.funds(books.wallet) == ("0.00", "0.00")
    cluster.run("verify")


@pytest.mark.parametrize("cash", ["0.00", "100.00"])
def test_credit_pays_in_a_partition_although_it_expires_before_the_settlement(cluster, api, books, cash):
    if cash == "0.00":
        api.post("transfers", {"debit_account": books.wallet, "credit_account": books.bank, "amount": "100"})
    sold = grant(api, books, "50", remainder_to=books.shop)["id"]
    with Edge(cluster) as edge, connect(cluster, edge) as client:
        edge.allow(books)
        bill(client, books, unique())
        with partition(edge):
            keys = unique(), unique()
            bill(client, books, keys[0], cost="2")
            assert edge.pay(books, keys[1], "3")["paid_by"] == "edge"
            cluster.run("credit", "revoke", sold)
        edge.run("edge", "release")
        assert [client.get_payment(ByKey(key)).paid_by_credit for key in keys] == [2, 3]
    wait_until(lambda: api.funds(books.wallet) == (cash, cash))
    assert api.funds(books.shop)[0] == "50.00"
    cluster.run("verify")


def test_usage_counts_in_the_period_of_its_call(cluster, api, books):
    with Edge(cluster) as edge:
        edge.allow(books)
        edge.pay(books, unique(), "4")
        time.sleep(1.1)
        limit(api, books, "50", period="hour", anchor=datetime.now(timezone.utc).isoformat(timespec="seconds"))
        edge.pay(books, unique(), "1")
        edge.run("edge", "release")
    assert api.get(f"accounts/{books.wallet}/wallet")["limits"][0]["spent"] == "1.00"


def test_calls_under_a_budget_go_to_the_ledger(cluster, api, books):
    limit(api, books, "3", spender="model:large")
    with Edge(cluster) as edge, connect(cluster, edge) as client:
        edge.allow(books)
        bill(client, books, unique(), spenders=["model:small"])
        bill(client, books, unique(), cost="2", spenders=["model:large"])
        assert api.funds(books.wallet) == ("98.00", "78.00")
        with pytest.raises(Declined) as declined:
            bill(client, books, unique(), spenders=["model:large"])
        assert declined.value.cause == "limit"
        edge.run("edge", "release")
    assert api.funds(books.wallet) == ("97.00", "97.00")


def test_a_cost_above_its_estimate_leaves_the_funds_of_running_calls(cluster, api, books):
    over, running = unique(), unique()
    with Edge(cluster) as edge, connect(cluster, edge) as client:
        edge.allow(books)
        with client.meter(running, books.wallet, books.shop, estimate="5") as call:
            bill(client, books, over, cost="120")
            edge.run("edge", "settle")
            assert client.get_payment(ByKey(over)).charged == 95
            call.charge("5")
        edge.run("edge", "release")
        assert (client.get_payment(ByKey(running)).charged, edge.run("edge", "unpaid")) == (5, [])


@pytest.mark.parametrize("change", ["freeze", "limit", "lower limit", "budget", "revocation", "chargeback"])
def test_an_idle_edge_follows_a_change_of_the_wallet(cluster, api, books, change):
    if change == "lower limit":
        limit(api, books, "90")
    top_up = api.post("transfers", {"debit_account": books.bank, "credit_account": books.wallet, "amount": "1"})
    if change == "revocation":
        api.post("transfers", {"debit_account": books.wallet, "credit_account": books.bank, "amount": "101"})
        credit = grant(api, books, "50")["id"]
    with Edge(cluster) as edge, connect(cluster, edge) as client:
        edge.allow(books)
        bill(client, books, unique(), spenders=["agent"])
        edge.run("edge", "settle")
        settled = edge.run("edge", "status")["transfers"]
        match change:
            case "freeze":
                cluster.run("account", "freeze", books.wallet)
            case "limit" | "lower limit":
                limit(api, books, "1")
            case "budget":
                limit(api, books, "1", spender="agent")
            case "revocation":
                cluster.run("credit", "revoke", credit)
            case "chargeback":
                api.post("transfers", {"debit_account": books.wallet, "credit_account": books.bank, "amount": "80"})
                cluster.run("transaction", "refund", top_up["id"], "--key", unique(), "--incurred")
        wait_until(lambda: edge.run("edge", "status")["transfers"] > settled)
        with pytest.raises(Declined):
            bill(client, books, unique(), estimate="19.50" if change == "chargeback" else "2", spenders=["agent"])
        edge.run("edge", "release")
    assert api.funds(books.shop)[0] == "1.00"


def test_a_voided_call_is_a_hold_and_its_void(cluster, api, books):
    key, start = unique(), newest(api)
    with Edge(cluster) as edge, connect(cluster, edge) as client, connect(cluster) as direct:
        edge.allow(books)
        with pytest.raises(ZeroDivisionError), client.meter(key, books.wallet, books.shop, estimate="1"):
            raise ZeroDivisionError
        edge.run("edge", "release")
        assert kinds(events(api, start, account=books.wallet)) == ["hold.created", "hold.voided"]
        assert direct.get_payment(ByKey(f"{key}:void")).status == "voided"
        direct.void_call(key)
    cluster.run("verify")


def test_usage_cannot_be_dated_before_its_hold(cluster, api, books):
    key, now = unique(), datetime.now(timezone.utc)
    with Edge(cluster) as edge, connect(cluster, edge) as client:
        edge.allow(books)
        with pytest.raises(ValueError), client.meter(key, books.wallet, books.shop, estimate="1"):
            pass
        with pytest.raises(Unsettled, match="between the hold and its settlement"):
            client.settle_call(key, "1", used_at=now - timedelta(days=1))
        client.settle_call(key, "1", used_at=now)
        edge.run("edge", "release")


def test_a_scorer_learns_the_estimates_of_its_own_calls(cluster, api, books):
    with Edge(cluster, "--risk=act") as edge, connect(cluster, edge) as client:
        edge.allow(books)
        for _ in range(30):
            bill(client, books, unique(), cost="0.01", estimate="0.02")
        with pytest.raises(Declined, match="risk_"):
            bill(client, books, unique(), cost="19", estimate="19")
        bill(client, books, unique(), cost="0.01", estimate="0.02")
        edge.run("edge", "release")


def test_a_key_pays_once_at_an_edge_and_at_the_ledger(cluster, api, books):
    first, second, declined = unique(), unique(), unique()

    def create(key, amount, status=0):
        return cluster.run("transaction", "create", "--key", key, *payment(books, amount), status=status)

    with Edge(cluster) as edge:
        edge.allow(books)
        receipt = edge.pay(books, first, "1")["id"]
        edge.run("edge", "settle")
        assert receipt in create(first, "1") and "key_conflict" in create(first, "2", 1)
        assert edge.pay(books, second, "4")["id"] in create(second, "4")
        api.post("transfers", books.charge("75"))
        edge.pay(books, declined, "8")
        assert "exceeds_credits" in create(declined, "8", 1)
        edge.run("edge", "release")
        assert edge.run("edge", "unpaid") == []
        create(declined, "8")
    assert api.funds(books.shop)[0] == "88.00"
    cluster.run("payment", "refund", f"key:{declined}")
    assert api.funds(books.shop)[0] == "80.00"


def test_support_finds_the_declines_of_an_edge(cluster, api, books):
    keys = unique(), unique()
    with Edge(cluster) as edge, connect(cluster, edge) as client, connect(cluster) as direct:
        edge.allow(books, "--cap=3/1h")
        bill(direct, books, paid := unique(), estimate="4")
        with pytest.raises(AlreadyMetered):
            bill(client, books, paid, estimate="4")
        assert "over_cap" in edge.pay(books, keys[0], "4", status=1)
        with client.meter(unique(), books.wallet, books.shop, estimate="2") as call:
            with pytest.raises(Declined, match="over_cap"):
                bill(client, books, keys[1])
            call.charge("1")
        bill(client, books, unique())
        edge.restart()
        edge.run("edge", "settle")
        assert [client.get_payment(ByKey(key)).status for key in keys] == ["declined"] * 2
    listed = cluster.run("account", "declines", books.wallet)
    assert all(key in listed for key in keys) and listed.count("exceeded a cap") == 2


def test_a_prefix_leases_only_busy_wallets(cluster, api, books):
    quiet = f"{books.prefix}:quiet"
    api.post("accounts", {"name": quiet, "ledger": 978, "overdraft_limit": "0"})
    api.post("transfers", {"debit_account": books.bank, "credit_account": quiet, "amount": "1"})
    terms = ["edge", "allow", "--ledger=978", "--max=5"]
    with Edge(cluster, *ACT) as edge, connect(cluster, edge) as client:
        assert "punctuation" in edge.run(*terms, f"--prefix={books.prefix}", status=2)
        edge.run(*terms, f"--prefix={books.prefix}:")
        edge.restart()
        first = unique()
        for key in [first, *(unique() for _ in range(99))]:
            bill(client, books, key, cost="0.01", estimate="0.02")
        with client.meter(unique(), quiet, books.shop, estimate="0.02") as call:
            call.charge("0.01")
        assert repeat(client, books, first).status == "paid"
        assert [row.get("account_name") for row in edge.run("edge", "list")] == [None, books.wallet]
        edge.run("edge", "release", f"--prefix={books.prefix}:")
        assert edge.run("edge", "list") == []
        edge.await_replay(101, 0)
    assert api.funds(books.wallet) == ("99.00", "99.00")
    # The top-up, and 200 for direct calls.
    assert len(api.rows("transfers", account=books.wallet)) < 150
    assert "reservation" not in cluster.run("account", "statement", books.wallet).lower()


def test_only_trusted_clients_meter_and_only_an_unlimited_edge_decides(cluster, api, books):
    foreign, tenant, stranger = open_books(api), unique(), unique()
    for name in (tenant, stranger):
        cluster.run("cert", "client", name)
        cluster.key(f"read,transfer prefix={books.prefix}:", name)
    with Edge(cluster, f"--trust=client/{tenant}={books.prefix}:") as edge:
        edge.allow(books)
        edge.allow(foreign)
        with connect(cluster, edge, stranger) as client, pytest.raises(Refused, match="--trust"):
            bill(client, books, unique())
        with connect(cluster, edge, tenant) as client, connect(cluster, edge) as admin:
            key = unique()
            bill(client, books, key)
            bill(admin, books, key)
            with pytest.raises(Refused):
                bill(client, foreign, unique())
            edge.run("edge", "release")
            assert client.get_payment(ByKey(key)).timeline[0].client == f"client/{tenant}"
    assert (api.funds(books.shop)[0], api.funds(foreign.shop)[0]) == ("2.00", "0.00")

    limited = f"{EDGE_GRANT.replace(',reserve', '')} ledgers=978"
    with Edge(cluster, grant=f"{limited};reserve") as edge, connect(cluster, edge) as client:
        edge.allow(books)
        bill(client, books, unique())
        assert api.funds(books.shop)[0] == "3.00"
        assert "no limits" in edge.run("edge", "allow", "--prefix=a:", "--ledger=978", "--max=1", status=2)
        assert edge.pay(books, "order", "1")["id"].startswith("ed6e4b59")
        edge.run("edge", "release")


def test_a_tenant_credits_only_the_payees_of_its_role(cluster, api, books):
    company, foreign, tenant = open_books(api), open_books(api), unique()
    cluster.run("cert", "client", tenant)
    cluster.key(f"read,transfer prefix={books.prefix}: payees={company.prefix}:", tenant)
    allowed, other = (replace(books, shop=api.get(f"accounts/{it.shop}")["id"]) for it in (company, foreign))
    with Edge(cluster, f"--trust=client/{tenant}={books.prefix}:") as edge, connect(cluster, edge, tenant) as client:
        edge.allow(books)
        unsettled = []

        def check():
            edge.pay(allowed, unique(), "1", client=tenant)
            assert "not permitted" in edge.pay(other, unique(), "1", client=tenant, status=3)
            bill(client, replace(books, shop=company.shop), unique())
            bill(client, books, unique(), shares=[Share.percent(allowed.shop, "50")])
            unsettled.append(unique())
            with pytest.raises(Unsettled, match="may pay"):
                bill(client, books, unsettled[-1], shares=[Share.percent(other.shop, "50")])

        check()
        with pytest.raises(Refused, match="payees"):
            bill(client, other, unique())
        unseen = f"{company.prefix}:unseen"
        api.post("accounts", {"name": unseen, "ledger": 978})
        late, shares = unique(), [Share.percent(api.get(f"accounts/{unseen}")["id"], "50")]
        with ThreadPoolExecutor() as pool:
            with partition(edge):
                check()
                waiting = pool.submit(bill, client, books, late, shares=shares)
                assert not wait([waiting], timeout=5).done
            assert [movement.amount for movement in waiting.result().movements] == [1, Decimal("0.50")]

        cluster.run("role", "set", tenant, f"read,transfer prefix={books.prefix}:")
        time.sleep(3)
        assert "not permitted" in edge.pay(allowed, unique(), "1", client=tenant, status=3)
        edge.pay(books, unique(), "1", client=tenant)
        for key in unsettled:
            client.settle_call(key, "0")
        edge.run("edge", "release")
    assert (api.funds(company.shop)[0], api.funds(foreign.shop)[0]) == ("5.00", "0.00")
    assert api.funds(unseen)[0] == "0.50"
