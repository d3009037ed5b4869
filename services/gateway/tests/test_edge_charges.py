"""An edge payment looks like any other charge, and its allowance stays out of the way."""

import pytest
from decoded_support import events, kinds, newest
from edge_support import Edge, payment
from gateway_support import unique, wait_until
from test_wallets import funds, grant, limit


@pytest.mark.parametrize(("amount", "paid_by"), [("2.00", "edge"), ("30.00", "ledger")])
def test_a_payment_has_its_key_and_metadata_and_can_be_refunded(cluster, api, books, amount, paid_by):
    key = unique()
    grant(api, books, "1")
    start = newest(api)
    with Edge(cluster) as edge:
        edge.allow(books)
        paid = edge.pay(books, key, amount, f"--metadata=call={key}")
        assert paid["paid_by"] == paid_by
        refund = ["transaction", "refund", paid["id"], "--amount=0.50", f"--key={key}:refund"]
        if paid_by == "edge":
            assert "not booked yet" in cluster.run(*refund, status=2)
        edge.restart()
        edge.run("edge", "release")
        assert "key_conflict" in edge.pay(books, key, amount, "--metadata=call=other", status=1)
        assert "256 bytes" in edge.pay(books, "long", amount, "--metadata=call=" + "x" * 257, status=2)
    assert paid["id"] in cluster.run("transaction", "get", "--key", key)
    api.get(f"transactions/{key}", 404)
    [event] = events(api, start, account=books.wallet)
    assert (event["transaction"]["key"], event["transaction"]["metadata"]) == (key, {"call": key})
    assert [(leg["id"], leg["credit_amount"]) for leg in event["legs"]] == [(paid["id"], "1.00")]
    [_, _, line] = cluster.json("account", "statement", books.wallet)["lines"]
    assert (line["key"], line["metadata"]) == (key, {"call": key})
    assert paid["id"] in cluster.run("-o", "json", "transfer", "list", f"--metadata=call={key}")
    cluster.run(*refund)
    cluster.run("transaction", "create", f"--leg=refund=key:{key}")
    assert funds(api, books) == ("100.00", "1.00")
    cluster.run("verify")


@pytest.mark.parametrize("settles_while_frozen", [False, True])
def test_a_receipt_is_refundable_although_a_decline_used_up_its_id(cluster, api, books, settles_while_frozen):
    with Edge(cluster) as edge, Edge(cluster) as other:
        edge.allow(books)
        paid = edge.pay(books, "order", "5")["id"]
        cluster.run("account", "freeze", books.wallet)
        if settles_while_frozen:
            edge.run("edge", "settle")
        other.pay(books, "order", "5", status=1)
        cluster.run("account", "unfreeze", books.wallet)
        edge.run("edge", "release")
        # An edge also settles when it learns of a freeze. The payment then waits for a retry.
        wait_until(lambda: not edge.run("edge", "unpaid"))
        assert other.pay(books, "order", "5")["id"] == paid
    assert api.get(f"transfers/{paid}")["amount"] == "5.00"
    cluster.run("transaction", "create", f"--leg=refund={paid}")
    assert api.funds(books.wallet) == ("100.00", "100.00")


def test_the_guides_allowance_leaves_the_wallet_usable(cluster, api, books):
    api.post("transfers", books.charge("50"))
    api.post(f"accounts/{books.wallet}/alert", {"below": "41"}, 200)
    limit(api, books, "20")
    start = newest(api)
    with Edge(cluster) as edge:
        edge.run("edge", "allow", books.wallet, "--max=500", "--payment-max=20", "--cap=100/24h")
        # A tenth of the maximum is more than a quarter of what the limit admits.
        assert api.funds(books.wallet) == ("50.00", "45.00")
        assert edge.pay(books, "more-than-reserved", "8")["paid_by"] == "edge"
        edge.run("edge", "settle")
        # A quarter of what the limit has left.
        assert api.funds(books.wallet) == ("42.00", "39.00")
        assert "limit of 20.00" in edge.pay(books, "over-the-limit", "19", status=1)
        assert api.funds(books.wallet) == ("42.00", "39.00")
        api.post("transfers", books.charge("0.01"))
        assert kinds(events(api, start, account=books.wallet)) == ["transaction.created"] * 2
        # A client cannot hide a hold by copying a reservation's marks.
        [reservation] = cluster.json("transfer", "get", api.rows(f"accounts/{books.wallet}/holds")[0]["id"])
        marks = [f"--user-data-{bits}={reservation[f'user_data_{bits}']}" for bits in (32, 128)]
        cluster.run("transfer", "create", *payment(books, "1"), "--pending", *marks)
        assert len(cluster.json("account", "statement", books.wallet)["lines"]) == 5
        assert reservation["id"] in [row["transfer_id"] for row in cluster.json("account", "balances", books.wallet)]


def test_a_new_limit_counts_payments_from_an_older_reservation(cluster, api, books):
    with Edge(cluster) as edge:
        edge.allow(books)
        limit(api, books, "5")
        edge.pay(books, "order", "4")
        edge.run("edge", "release")
    assert api.get(f"accounts/{books.wallet}/wallet")["limits"][0]["spent"] == "4.00"
