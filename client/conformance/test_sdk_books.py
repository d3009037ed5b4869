"""Reports for the month end, and lookups for support staff."""

import csv
import io
from decimal import Decimal

import pytest
from sdk_cluster import Cluster, new_id
from sdk_driver import Driver, Json
from sdk_shop import TEXT, Shop, amounts

pytestmark = pytest.mark.wiring

KIRITIMATI = {"period": "month", "time_zone": "Pacific/Kiritimati"}


def trade(shop: Shop) -> Json:
    """Cash 20 and credit 5; a purchase of 3 in two legs, of which 1 is refunded; and one of 4 by the spender bot."""
    shop.grant("5")
    first = shop.send("first", shop.charge("2"), shop.charge("1"), metadata={"product": TEXT}, description="First")
    shop.book("second", shop.charge("4") | {"spender": "bot"}, metadata={"product": "b"})
    shop.book("refund", {"kind": "refund", "original": first["transfer_ids"][1]})
    return first


def test_periods_and_liabilities(sdk: Driver, shop: Shop) -> None:
    trade(shop)
    accounts = {"name_prefix": shop.prefix, "group_by": "name", "name_depth": 2}
    rows = sdk.ok("list_periods", accounts=accounts, size=1)
    figures = {it["group"]: amounts(it, "opening_balance", "debits", "credits", "closing_balance") for it in rows}
    assert figures == {shop.bank: [0, 25, 0, -25], shop.revenue: [0, 1, 7, 6], shop.wallet: [0, 7, 26, 19]}
    row = sdk.ok("list_periods", accounts={"account": shop.wallet, "group_by": "account"}, range=KIRITIMATI)[-1]
    assert (len(row["period"]), row["currency"], row["account_count"]) == (len("2026-12"), "USD", 1)
    assert row["account_id"] == sdk.ok("get_accounts", references=[shop.wallet])[0]["id"]
    assert sdk.ok("list_periods", accounts=accounts, range={"since": "2001-01", "until": "2001-02"}) == []

    [row] = sdk.ok("list_liabilities", accounts={"name_prefix": shop.prefix})
    assert amounts(row, "cash", "credit", "expired_credit", "debt", "balance") == [24, 1, 0, 25, 0]
    assert sdk.ok("list_liabilities", accounts={"account": shop.wallet}, as_of="2001-01", time_zone="Asia/Tokyo") == []
    assert sdk.error("list_liabilities", time_zone="Mars/Olympus") == "invalid"
    assert sdk.error("list_periods", range={"period": "day", "since": "December"}) == "invalid"


def test_usage(sdk: Driver, shop: Shop) -> None:
    first = trade(shop)
    rows = sdk.ok("list_usage", accounts={"account": shop.revenue}, metadata_keys=["product"])["rows"]
    sums = {it["metadata"]["product"]: amounts(it, "transaction_count", "credits", "refunded_credits") for it in rows}
    assert sums == {TEXT: [1, 2, 1], "b": [1, 4, 0]}

    report = sdk.ok("list_usage", accounts={"account": shop.wallet}, by_transaction=True, by_spender=True, size=1)
    assert amounts(report, "opening_balance", "closing_balance") == [0, 19]
    assert report["progress"] == 1
    assert [
        (it.get("label") or "", it.get("spender") or "", *amounts(it, "net", "balance")) for it in report["rows"]
    ] == [("", "", 20, 20), ("Credit grant", "", 5, 25), ("", "", -3, 22), ("", "bot", -4, 18), ("Refund", "", 1, 19)]
    assert (report["rows"][2]["transaction_id"], report["rows"][2]["description"]) == (
        first["transfer_ids"][0],
        "First",
    )
    assert amounts(report["rows"][4], "debits", "refunded_debits") == [-1, 1]


def test_the_journal(sdk: Driver, shop: Shop) -> None:
    shop.book("charge", shop.charge("0.5"))
    query = {"accounts": {"name_prefix": shop.prefix, "group_by": "account"}, "decimals": 0, "include_opening": True}
    lines = sdk.ok("list_journal", **query, size=1)
    assert [(it["kind"], it["account"], *amounts(it, "debit", "credit")) for it in lines] == [
        ("account", shop.bank, 20, 0),
        ("account", shop.revenue, 0, 1),
        ("account", shop.wallet, 0, 20),
        ("rounding", "Rounding differences", 1, 0),
    ]
    rows = list(csv.DictReader(io.StringIO(sdk.ok("export_journal", format="csv", **query))))
    assert [(it["account"], Decimal(it["credit"])) for it in rows] == [
        (it["account"], *amounts(it, "credit")) for it in lines
    ]
    del query["decimals"]
    assert f"    {shop.revenue}  -0.50 USD\n" in sdk.ok("export_journal", format="hledger", **query)


@pytest.fixture(scope="module")
def staff(cluster: Cluster) -> str:
    return cluster.new_client("read,support")


def test_staff_find_what_another_client_sent(
    sdk: Driver, shop: Shop, cluster: Cluster, staff: str, gateway: Json
) -> None:
    first = trade(shop)
    shop.change("change_wallet", account=shop.wallet, limit={"period": "lifetime", "spender": "bot", "amount": "1"})
    assert shop.send("too-much", shop.charge("100"))["status"] == "exceeds_credits"
    assert shop.send("over", shop.charge("2") | {"spender": "bot"})["status"] == "exceeds_credits"
    payout = sdk.ok("payouts_create", **gateway, **shop.payout("1"))["id"]
    sdk.ok("connect", endpoints=cluster.endpoints, identity=staff)

    found = sdk.ok("find_transaction", id=first["transfer_ids"][1])
    assert (found["id"], found["status"], found["key"]) == (first["transfer_ids"][0], "ok", shop.prefix + "first")
    assert (found["client"], found["description"], found["metadata"]) == ("client/admin", "First", {"product": TEXT})
    assert [(leg["id"], leg["transaction_id"]) for leg in found["legs"]] == [
        (it, found["id"]) for it in first["transfer_ids"]
    ]
    assert not sdk.ok("find_transaction", id=new_id())
    assert [it["id"] for it in sdk.ok("find_by_key", key=shop.prefix + "first")["transactions"]] == [found["id"]]
    missing = sdk.ok("find_by_key", key=shop.prefix + "first", client="nobody")
    assert not missing.get("transactions") and "client/nobody" in missing["searched"]
    [declined] = sdk.ok("find_by_key", key=shop.prefix + "too-much", client="admin")["transactions"]
    assert (declined["status"], *amounts(declined["decline"], "amount")) == ("exceeds_credits", 100)

    over, too_much = sdk.ok("list_declines", account=shop.wallet, size=1)
    assert (over["key"], over["spender"], over["exceeded_limit"]["period"]) == (shop.prefix + "over", "bot", "lifetime")
    assert (too_much["transaction_id"], too_much["credit_account_name"]) == (declined["id"], shop.revenue)
    assert (over["cause"], too_much["cause"]) == ("limit", "funds")
    assert "funds" in too_much["reason"] and amounts(too_much["balance"], "balance") == [19]
    assert sdk.ok("list_declines", account=shop.wallet, range={"until": "2001-01"}) == []

    view = sdk.ok("find_payout", id=payout)
    assert (view["status"], view["debit_account_name"], *amounts(view, "amount")) == ("ready", shop.wallet, 1)
    assert not sdk.ok("find_payout", id=new_id())
    [hold] = sdk.ok("get_transfers", references=[payout])
    assert (hold["label"], hold["credit_account_label"], hold["payout_id"]) == ("Payout", "Payouts in transit", payout)
