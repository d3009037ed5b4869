"""Programs that predate wallets still work on them. `make compat` runs this file with the drivers of db213702."""

from decimal import Decimal

from sdk_cluster import Books, Cluster, matches
from sdk_driver import Driver
from sdk_shop import Shop, amounts


def test_released_operations_spend_credit_and_obey_limits(
    sdk: Driver, shop: Shop, books: Books, cluster: Cluster
) -> None:
    def cash_and_credit() -> list[Decimal]:
        return amounts(cluster.run("credit", "list", shop.wallet), "cash", "credit")

    cluster.run("credit", "grant", shop.wallet, "--from", shop.bank, "--amount", 5, "--expires-in", "30d")
    cluster.run("limit", "set", shop.wallet, "--amount", 10, "--per", "lifetime")
    cluster.run("account", "alert", shop.wallet, "--below", 20)

    charge = shop.book("charge", shop.charge("2"))
    assert cash_and_credit() == [20, 3]
    hold = shop.book("hold", shop.charge("6", "hold"))
    assert shop.funds() == (23, 17)
    assert [it["id"] for it in sdk.ok("list_holds", account=shop.wallet)] == [hold]
    capture = shop.book("capture", {"kind": "capture", "original": hold, "amount": "4"})
    refund = shop.book("refund", {"kind": "refund", "original": capture, "amount": "3"})
    assert cash_and_credit() == [20, 2]

    # The limit has 4.00 left. A plain transfer takes only cash.
    assert shop.send("over", shop.charge("4.01"))["status"] == "exceeds_credits"
    wallet = sdk.ok("get_accounts", references=[shop.wallet])[0]["id"]
    over, plain = (books.transfer(units, debit=wallet) for units in (401, 400))
    assert matches(sdk.statuses("create_transfers", over, plain), ["exceeds_credits", "created"])
    assert cash_and_credit() == [16, 2]

    results = sdk.ok("get_transactions", references=[shop.prefix + it for it in ("charge", "over")])
    assert [it["status"] for it in results] == ["ok", "exceeds_credits"]
    assert shop.book("charge", shop.charge("2")) == charge
    assert amounts(sdk.ok("get_transfers", references=[capture])[0], "amount", "refunded") == [4, 3]
    assert amounts(sdk.ok("lookup_accounts", ids=[wallet])[0], "debits_posted", "credits_posted") == [1000, 2800]
    assert [Decimal(it) for it in sdk.ok("list_balances", account=shop.wallet)] == [20, 25, 23, 23, 19, 22, 18]
    ids = [it["id"] for it in sdk.ok("list_transfers", account=shop.wallet, size=3)]
    assert ids[2:] == [charge, hold, capture, refund, plain["id"]]
    # The first two events open the account.
    assert [it["id"] for it in sdk.ok("events", account=shop.wallet, count=9)] == [wallet, wallet, *ids]
