"""An accepted payment is booked, or listed until it is."""

from edge_support import Edge
from gateway_support import unique, wait_until
from test_edge_keys import received


def listed(edge):
    rows = edge.run("edge", "unpaid")
    return [(row["key"].split("/")[-1], row["reason"], bool(row["hold_id"]), row["next"]) for row in rows]


def test_the_funds_for_a_closed_payee_wait_in_suspense(cluster, api, books):
    with Edge(cluster) as edge:
        edge.allow(books)
        cluster.run("account", "close", books.shop)
        kept, dropped = (edge.pay(books, key, "5", "--metadata=call=7")["id"] for key in ["kept", "dropped"])
        edge.run("edge", "settle")
        edge.restart()
        assert "credit_account_already_closed" in edge.pay(books, "later", "5", status=2)
        edge.run("edge", "release")
        assert listed(edge) == [(key, "credit_account_already_closed", True, "retry") for key in ["kept", "dropped"]]
        row = edge.run("edge", "unpaid", "--account", books.shop)[0]
        assert (row["payer"], row["payee"], row["amount"]) == (books.wallet, books.shop, "5.00")
        assert api.get(f"holds/{row['hold_id']}")["metadata"] == {"call": "7"}
        assert (api.funds(books.wallet), edge.run("edge", "status")["listed"]) == (("100.00", "90.00"), 2)
        for command in [["unpaid"], ["resolve", kept, "--cancel"]]:
            assert "not an operator" in edge.run("edge", *command, client="gateway", status=3)
        assert "remain unpaid" in edge.run("edge", "resolve", kept, "--book", status=1)
        edge.run("edge", "resolve", dropped, "--cancel")
        assert "already resolved" in edge.run("edge", "resolve", dropped, "--book", status=2)
        cluster.run("account", "reopen", books.shop)
        wait_until(lambda: not listed(edge))
        assert api.funds(books.wallet) == ("95.00", "95.00")
        booked = api.get(f"transfers/{kept}")
        assert (booked["id"], booked["metadata"]) == (kept, {"call": "7"})
        edge.allow(books)
        assert edge.pay(books, "again", "1")["paid_by"] == "edge"


def test_a_payment_that_lost_its_reservation_is_retried(cluster, api, books):
    with Edge(cluster) as edge:
        edge.allow(books)
        paid = edge.pay(books, "late", "5")["id"]
        [reservation] = api.rows(f"accounts/{books.wallet}/holds")
        cluster.run("transfer", "create", "--void", reservation["id"])
        api.post("transfers", books.charge("100"))
        edge.run("edge", "release")
        edge.restart()
        assert listed(edge) == [("late", "exceeds_credits", False, "retry")]
        api.post("transfers", {"debit_account": books.bank, "credit_account": books.wallet, "amount": "6"})
        wait_until(lambda: not listed(edge))
        assert (api.get(f"transfers/{paid}")["id"], api.funds(books.wallet)) == (paid, ("1.00", "1.00"))


def test_caps_outlive_freezes_new_terms_and_disks(cluster, api, books):
    with Edge(cluster) as edge, Edge(cluster) as other:
        edge.allow(books, "--cap=5/24h")
        edge.pay(books, "before", "3")
        cluster.run("account", "freeze", books.wallet)
        edge.run("edge", "settle")
        assert listed(edge) == [("before", "debit_account_already_closed", True, "retry")]
        cluster.run("account", "unfreeze", books.wallet)
        wait_until(lambda: not listed(edge))
        for asked in (edge, other):
            assert "over_cap" in asked.pay(books, "large", "30", status=1)
        edge.allow(books, "--cap=4/24h")
        assert "over_cap" in edge.pay(books, "lowered", "2", status=1)
        edge.restart(lose_disk=True)
        assert "over_cap" in edge.pay(books, "forgotten", "30", status=1)
        assert api.funds(books.shop)[0] == "3.00"


def test_a_key_has_one_answer_while_its_edge_is_down(cluster, api, books):
    with Edge(cluster) as edge, Edge(cluster) as other:
        edge.run("edge", "allow", books.wallet, "--min=100", "--max=100", "--valid=1h")
        paid = edge.pay(books, "order", "60")["id"]
        edge.kill()
        assert "may have accepted" in other.pay(books, "order", "60", "--deadline=2s", status=4)
        edge.start()
        edge.run("edge", "settle")
        assert other.pay(books, "order", "60")["id"] == api.get(f"transfers/{paid}")["id"] == paid
        assert "exceeds_credits" in other.pay(books, "another", "60", status=1)


def test_a_conflict_between_edges_waits_for_an_operator(cluster, api, books):
    key = unique()
    with Edge(cluster) as edge, Edge(cluster) as other:
        for asked, amount in [(edge, "3"), (other, "4")]:
            asked.allow(books)
            first = asked.pay(books, key, amount)["id"]
        assert received(api, books, edge, other) == "3.00"
        other.run("edge", "resolve", "--account", books.shop, "--book")
        assert listed(other) == [(key, "key_conflict", True, "operator")]
        assert "key_conflict" in other.pay(books, key, "4", status=1)
        assert "resolve the conflict" in cluster.run("transaction", "create", f"--leg=refund={first}", status=2)
        other.run("edge", "resolve", first, "--book")
        second = other.pay(books, key, "4")["id"]
        assert [api.get(f"transfers/{it}")["amount"] for it in [first, second]] == ["3.00", "4.00"]
        assert api.funds(books.wallet) == ("93.00", "93.00")
        cluster.run("transaction", "create", f"--leg=refund=key:{key}")
        assert api.funds(books.wallet) == ("96.00", "96.00")


def test_a_refused_payment_does_not_lock_the_wallet(cluster, api, books):
    with Edge(cluster) as edge:
        edge.run("edge", "allow", books.wallet, "--min=0", "--max=500", "--valid=1h")
        cluster.run("account", "close", books.shop)
        edge.pay(books, "suspended", "50")
        assert "credit_account_already_closed" in edge.pay(books, "refused", "50", status=2)
        wait_until(lambda: api.funds(books.wallet) == ("100.00", "37.50"))
