"""A read examines about as many rows after other tenants' data has grown fourfold."""

import json
import re
import time

import farthing
import pytest
from gateway_support import ENVIRONMENT, Api, new_cluster, open_books

PLAN = {"plan": "pro"}
# Background work, such as the audit trail, reads a few rows at any time.
NOISE_ROWS = 30
# A tenant's query first tries two steps over all rows. Each reads nothing, a block or one of this test's log entries,
# depending on when the node last wrote to disk.
PROBE_ROWS = 2 * 100


def examined(cluster):
    return float(re.search(r"^farthing_rows_examined_total (\S+)", cluster.metrics(), re.MULTILINE)[1])


def least_cost(cluster, read, count):
    """The counter is the whole node's, so the least of three reads leaves out bursts of background work."""
    costs = []
    for _ in range(3):
        before = examined(cluster)
        assert read() == count
        costs.append(examined(cluster) - before)
    return min(costs)


def add_others(cluster, numbers):
    address = json.loads(cluster.run("-o", "json", "cluster", "status"))["nodes"][0]["client_address"]
    with farthing.Client([address], identity=cluster.directory / "certs/client-admin") as client:
        for start in range(0, len(numbers), 100):
            names = [f"users:{number}" for number in numbers[start : start + 100]]
            client.open_accounts([farthing.NewAccount(name=name, ledger=1, metadata=PLAN) for name in names])
            legs = {name: [farthing.Leg.transfer(name, "revenue", "1")] for name in names}
            client.create_transactions([farthing.Transaction(key, legs[key], metadata=PLAN) for key in legs])


def reads(cluster, api):
    """Each read as a function, with the number of rows that it must return."""

    def http(caller, path, **query):
        def read():
            page = caller.get(path, **query)
            assert not page.get("next_cursor")
            return len(page["data"])

        return read

    def lines(word, *command):
        return lambda: cluster.run(*command).count(word)

    def start():
        cluster.run("cluster", "restart", 1)
        api.post("transfers", {"debit_account": "users:0", "credit_account": "revenue", "amount": "1"})
        return 1

    found = {
        "account and metadata": (http(api, "transfers", account="users:z:a", metadata="plan=pro"), 2),
        "the same reversed": (http(api, "transfers", account="users:z:a", metadata="plan=pro", order="desc"), 2),
        "prefix and metadata": (http(api, "accounts", name_prefix="users:z:", metadata="plan=pro"), 2),
        "prefix": (http(api, "accounts", name_prefix="users:z:"), 2),
        "a ledger's totals": (http(api, "reports/totals", ledger=2), 1),
        "an account's events": (http(api, "events", account="users:z:a", after=0), 4),
        "role list": (lines("client/", "role", "list"), 4),
        "api-key list": (lines("client/", "api-key", "list"), 4),
        "audit": (lines("created API key", "audit"), 4),
    }
    for limit in ["ledgers=2", "prefix=users:z:", "accounts=users:z:a,users:z:b"]:
        tenant = Api(api.url, cluster.key(f"read,follow {limit}"))
        found |= {
            f"{limit} {path} {query}": (http(tenant, path, **query), count)
            for path, query, count in [
                ("accounts", {}, 2),
                ("accounts", {"order": "desc"}, 2),
                ("accounts", {"name_prefix": "users:"}, 2),
                ("accounts", {"metadata": "plan=pro"}, 2),
                ("transfers", {}, 2),
                ("transfers", {"order": "desc"}, 2),
                ("transfers", {"metadata": "plan=pro"}, 2),
                ("reports/trial-balance", {}, 2),
                ("events", {"after": 0}, 6),
            ]
        }
    return found | {"start": (start, 1)}


@pytest.mark.parametrize("run_transfers", ["1000000", "300"], ids=["in memory", "on disk"])
def test_a_read_costs_what_it_returns(tmp_path, monkeypatch, run_transfers):
    monkeypatch.setitem(ENVIRONMENT, "FARTHING_NODE_RUN_TRANSFERS", run_transfers)
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        for ledger, names in [(1, ["revenue"]), (2, ["users:z:a", "users:z:b"])]:
            api.post("ledgers", {"number": ledger, "currency": "JPY", "scale": 0})
            for name in names:
                api.post("accounts", {"name": name, "ledger": ledger, "metadata": PLAN})
        wanted = reads(cluster, api)
        payment = {"debit_account": "users:z:a", "credit_account": "users:z:b", "amount": "1", "metadata": PLAN}
        for numbers in [range(700), range(700, 1_400)]:
            api.post("transfers", payment)
            add_others(cluster, numbers)
        cluster.wait_for_audit("created API key", 4)

        def cost(name):
            read, count = wanted[name]
            if name != "start":
                return least_cost(cluster, read, count)
            assert read() == count
            return examined(cluster)

        small = {name: cost(name) for name in wanted}
        add_others(cluster, range(1_400, 5_600))
        # Finding the newest event reads those after the last checkpoint.
        newest, deadline = api.get("events/decoded")["newest_sequence"], time.monotonic() + 60
        while cluster.json("events", "checkpoint")["size"] < newest:
            assert time.monotonic() < deadline
        costs = {name: (small[name], cost(name)) for name in wanted}
        print(json.dumps(costs))
        slack = NOISE_ROWS + PROBE_ROWS
        assert {name: rows for name, rows in costs.items() if not 0 < rows[1] <= 1.5 * rows[0] + slack} == {}
        assert api.funds("revenue")[0] == "5602"
        cluster.run("verify")


def test_lists_of_streams_and_payouts_skip_other_tenants(tmp_path):
    party = {"name": "Payee", "account": "12345678"}

    def add(caller, books):
        caller.post("streams", {"payer": books.wallet, "payee": books.shop, "amount": "0.01", "rate": "1"})
        payout = {"debit_account": books.wallet, "amount": "0.01", "currency": "EUR", "payer": party, "payee": party}
        caller.post("payouts", payout)

    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        own, other = open_books(api), open_books(api)
        tenant = Api(url, cluster.key(f"read,transfer,request_payouts prefix={own.prefix}:"))
        for number in range(200):
            add(api, other)
            if number == 100:
                add(tenant, own)
        for read in [
            lambda: len(tenant.rows("streams")),
            lambda: len(tenant.rows("payouts")),
            lambda: len(api.rows("streams", account=own.shop)),
        ]:
            assert 0 < least_cost(cluster, read, 1) < 100
        assert len(api.get("streams", limit=250)["data"]) == 201
