"""Quantities, times of use and budgets reach the node and come back. The ledger's tests have the rules."""

from datetime import datetime, timedelta, timezone
from typing import Any

import pytest
from sdk_cluster import Books, eventually
from sdk_driver import Driver, Json
from sdk_shop import Shop, amounts

pytestmark = pytest.mark.wiring


def in_days(days: int) -> tuple[str, int]:
    """A time as a request has it, and as a response has it."""
    time = datetime.now(timezone.utc).replace(microsecond=0) + timedelta(days=days)
    return time.strftime("%Y-%m-%dT%H:%M:%SZ"), int(time.timestamp())


def test_views_show_quantities_times_of_use_and_spenders(sdk: Driver, shop: Shop) -> None:
    used_at, used_at_s = in_days(-3)
    quantities, spenders = {"input_tokens": 2**53 - 1, "images": 2}, ["member:7", "key:" + "f" * 96]
    fields = {"legs": [shop.charge("1")], "quantities": quantities, "used_at": used_at, "spenders": spenders}
    results = [sdk.ok("transact", item={"key": shop.key(), **fields})]
    results += sdk.ok("create_transactions", items=[{"key": shop.key(), **fields}])
    for result in results:
        [id] = result["transfer_ids"]
        [transfer], payment = sdk.ok("get_transfers", references=[id]), sdk.ok("get_payment", id=id)
        for view in (transfer, payment, sdk.ok("find_transaction", id=id)):
            assert (view["quantities"], view["used_at_s"]) == (quantities, used_at_s)
        assert transfer["spenders"] == payment["spenders"] == spenders
    [top_up] = sdk.ok("get_transfers", references=[shop.top_up])
    assert not any(top_up.get(name) for name in ("quantities", "used_at_s", "spenders"))
    listed = sdk.ok("list_transfers", account=shop.wallet, spender=spenders[1], size=1)
    assert [[it["id"]] for it in listed] == [result["transfer_ids"] for result in results]

    key = shop.key()
    hold = sdk.ok("transact", item={"key": key, "legs": [shop.charge("1", "hold")]})["transfer_ids"][0]
    sdk.ok("settle_call", key=key, cost="1", used_at=used_at)
    assert sdk.ok("get_payment", id=hold)["used_at_s"] == used_at_s


def test_usage_follows_labels_and_times_of_use(sdk: Driver, shop: Shop) -> None:
    used_at, _ = in_days(-3)
    shop.grant("3")
    charge = shop.book("a", shop.charge("5"), quantities={"tokens": 10}, spenders=["m:1", "key:a"], used_at=used_at)
    shop.book("refund", {"kind": "refund", "original": charge, "amount": "1"}, quantities={"tokens": 4})
    shop.book("b", shop.charge("2"), quantities={"tokens": 7}, spenders=["m:1", "key:b"])

    def rows(**query: Any) -> list[Json]:
        return list(sdk.ok("list_usage", **query).get("rows") or [])

    by_key = rows(accounts={"account": shop.wallet}, spender_prefix="key:")
    assert {it["spender"]: it["quantities"]["tokens"] for it in by_key if it.get("spender")} == {"key:a": 6, "key:b": 7}
    earlier = {"accounts": {"account": shop.revenue}, "range": {"until": in_days(-2)[0]}}
    [row] = rows(**earlier)
    assert (row["quantities"], amounts(row, "credits", "paid_by_credit")) == ({"tokens": 10}, [5, 3])
    assert rows(**earlier, by_booking_time=True) == []
    assert not rows(**earlier, only_paid_quantities=True)[0].get("quantities")
    each = rows(accounts={"account": shop.revenue}, by_transaction=True, by_booking_time=True)
    assert [it["quantities"]["tokens"] for it in each] == [10, -4, 7]


def test_thresholds_and_counters(sdk: Driver, shop: Shop) -> None:
    def change(**fields: Any) -> list[Any]:
        shop.change("change_wallet", account=shop.wallet, limit={"period": "lifetime", "spender": "key:a", **fields})
        [limit] = sdk.ok("get_wallet", account=shop.wallet)["limits"]
        return [*amounts(limit, "amount", "spent"), limit.get("thresholds") or []]

    assert change(amount="10", thresholds=[50, 100], spent="3") == [10, 3, [50, 100]]
    shop.book("charge", shop.charge("2"), spenders=["member:7", "key:a"])
    [event] = sdk.ok("decoded_events", account=shop.wallet, kinds=["limit.threshold_reached"], count=1)
    assert event["kind"] == "limit.threshold_reached"
    assert change(amount="12") == [12, 5, [50, 100]]
    assert change(spent="0") == [12, 0, [50, 100]]
    assert change(thresholds=[]) == [12, 0, []]


def test_liabilities_show_suspense_and_what_streams_have_earned(sdk: Driver, shop: Shop, books: Books) -> None:
    suspense = shop.prefix + "suspense"
    assert sdk.statuses("open_accounts", {"name": suspense, "ledger": books.ledger}) == ["ok"]
    top_up = {"kind": "transfer", "debit": shop.bank, "credit": shop.prefix + "nobody", "amount": "25"}
    shop.book("suspended", top_up | {"suspense_account": suspense})
    shop.change("change_stream", **shop.stream("5", rate="0.01"))

    def columns() -> list[Any]:
        [row] = sdk.ok("list_liabilities", accounts={"ledger": books.ledger})
        return amounts(row, "suspense", "earned_by_streams")

    assert columns()[0] == 25
    eventually(lambda: columns()[1] > 0)


def test_a_grant_starts_later(sdk: Driver, shop: Shop) -> None:
    starts_at, starts_at_s = in_days(3)
    shop.grant("5", starts_at=starts_at)
    wallet = sdk.ok("get_wallet", account=shop.wallet)
    assert (amounts(wallet, "credit"), [grant["starts_at_s"] for grant in wallet["grants"]]) == ([0], [starts_at_s])
