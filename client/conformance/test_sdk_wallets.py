"""Credit grants, spending limits, alerts and the options of legs."""

from sdk_cluster import Books, eventually, new_id
from sdk_driver import Driver
from sdk_proxy import Proxy
from sdk_shop import Shop, amounts


def test_grants(sdk: Driver, shop: Shop) -> None:
    late, early = shop.grant("5"), shop.grant("3", priority=0, payee=shop.revenue)
    charge = shop.book("credit", shop.charge("2"))
    shop.book("cash", shop.charge("4") | {"cash_only": True})
    wallet = sdk.ok("get_wallet", account=shop.wallet)
    account, revenue = sdk.ok("get_accounts", references=[shop.wallet, shop.revenue])
    assert amounts(wallet, "cash", "credit") == [16, 6]
    assert amounts(account, "balance", "credit") == [22, 6]
    assert [(it["id"], *amounts(it, "remaining", "priority")) for it in wallet["grants"]] == [
        (early, 1, 0),
        (late, 5, 50),
    ]
    assert wallet["grants"][0]["payee_id"] == revenue["id"]
    assert amounts(sdk.ok("get_transfers", references=[charge])[0]["draw"], "credit_amount") == [2]
    shop.change("change_wallet", account=shop.wallet, revoke=late)
    assert shop.funds() == (17, 17)
    shop.grant("9", expires_in_s=1)
    eventually(lambda: amounts(sdk.ok("get_wallet", account=shop.wallet), "credit") == [1])
    assert not sdk.ok("get_wallet", account=shop.prefix + "nobody")


def test_limits(sdk: Driver, shop: Shop) -> None:
    agent, charge = {"period": "lifetime", "spender": "agent"}, shop.charge("2") | {"spender": "agent"}
    shop.change("change_wallet", account=shop.wallet, limit=agent | {"amount": "3"})
    shop.book("first", charge)
    declined = shop.send("second", charge)
    assert declined["status"] == "exceeds_credits"
    [listed] = sdk.ok("get_wallet", account=shop.wallet)["limits"]
    for limit in (listed, declined["exceeded_limit"]):
        assert (limit["spender"], limit["period"], *amounts(limit, "amount", "remaining")) == (
            "agent",
            "lifetime",
            3,
            1,
        )
    shop.change("change_wallet", account=shop.wallet, limit=agent)
    shop.book("third", charge)
    # Zero must not turn into "no limit".
    shop.change("change_wallet", account=shop.wallet, limit={"period": "month", "amount": "0"})
    assert shop.send("fourth", shop.charge("1"))["exceeded_limit"]["period"] == "month"
    assert shop.funds() == (16, 16)


def test_limits_beyond_one_page(sdk: Driver, shop: Shop) -> None:
    spenders = [f"agent-{n:03}" for n in range(205)]
    change = {"op": "change_wallet", "account": shop.wallet}
    limits = [{"period": "day", "spender": it, "amount": "1"} for it in spenders]
    sdk.ok("concurrent", calls=[change | {"key": shop.key(), "limit": it} for it in limits])
    assert [it["spender"] for it in sdk.ok("get_wallet", account=shop.wallet)["limits"]] == spenders


def test_low_balance(sdk: Driver, shop: Shop) -> None:
    shop.change("change_wallet", account=shop.wallet, alert={"below": "5", "rearm_at": "10"})
    assert not sdk.ok("get_wallet", account=shop.wallet)["alert"].get("is_low")
    shop.book("charge", shop.charge("16"))
    alert = sdk.ok("get_wallet", account=shop.wallet)["alert"]
    assert (*amounts(alert, "below", "rearm_at"), alert["is_low"]) == (5, 10, True)
    [event] = sdk.ok("decoded_events", account=shop.wallet, kinds=["wallet.low_balance"], count=1)
    assert event["kind"] == "wallet.low_balance"


def test_balances_in_results(shop: Shop) -> None:
    shop.book("hold", shop.charge("3", "hold"))
    paid, declined = (shop.send(key, shop.charge("9") | {"include_balances": True}) for key in ("paid", "declined"))
    assert {it["name"]: amounts(it, "balance", "held") for it in paid["balances"]} == {
        shop.wallet: [11, 3],
        shop.revenue: [9, 0],
    }
    assert declined["status"] == "exceeds_credits"
    assert [amounts(it, "balance", "held") for it in declined["balances"]] == [[11, 3]]


def test_fallback_accounts(shop: Shop) -> None:
    result = shop.send("charge", shop.charge("26") | {"fallback_accounts": [shop.bank]})
    assert [amounts(it, "amount") for it in result["movements"]] == [[20], [6]]
    assert (len(result["transfer_ids"]), shop.funds()) == (2, (0, 0))


def test_a_shortfall_is_collected(shop: Shop) -> None:
    shop.grant("2")
    [moved] = shop.send("charge", shop.charge("25") | {"on_shortfall": "collect"})["movements"]
    assert amounts(moved, "amount") + amounts(moved["draw"], "credit_amount", "shortfall", "debt") == [22, 2, 3, 0]


def test_a_settlement_above_its_hold_becomes_debt(shop: Shop) -> None:
    settle = {
        "kind": "capture",
        "original": shop.book("hold", shop.charge("3", "hold")),
        "amount": "24",
        "settle": True,
    }
    assert shop.send("declined", settle)["status"] == "exceeds_credits"
    held, overrun = shop.send("debt", settle | {"on_shortfall": "debt"})["movements"]
    assert amounts(held, "amount") + amounts(overrun, "amount") + amounts(overrun["draw"], "debt") == [3, 21, 4]
    assert shop.funds() == (-4, -4)


def test_a_hold_that_the_payee_controls(shop: Shop) -> None:
    hold = shop.book("hold", {"kind": "hold", "debit": shop.wallet, "controlling_payee": shop.revenue, "amount": "3"})
    # Only such a hold can be captured from a frozen payer.
    shop.change("change_account_state", account=shop.wallet, action="freeze")
    shop.book("capture", {"kind": "capture", "original": hold})
    assert shop.funds()[0] == 17


def test_fallbacks_and_settlements_count_towards_the_largest_call(sdk: Driver, proxy: Proxy, books: Books) -> None:
    fallback = books.transaction()["legs"][0] | {"fallback_accounts": [new_id()]}
    settlement = {"kind": "capture", "original": new_id(), "amount": "1", "settle": True}
    for leg in (fallback, settlement):
        items = [{"key": f"large-{number}", "legs": [leg]} for number in range(8189 // 3 + 1)]
        response = sdk.call("create_transactions", items=items)
        assert response["error"] == "invalid" and any(it in response["message"] for it in ("8190", "8,189")), response
    # The node would refuse it with the same error.
    assert not any(path.endswith("/CreateTransactions") for path, _, _ in proxy.requests)
