"""Each field of grants, limits, alerts and legs reaches the node and comes back. The ledger's tests have the rules."""

from datetime import datetime
from decimal import Decimal
from typing import Any

import pytest
from sdk_cluster import Books, new_id
from sdk_driver import Driver, Json
from sdk_proxy import Proxy
from sdk_shop import Shop, amounts

pytestmark = pytest.mark.wiring


def by_key(shop: Shop, kind: str, key: str, **options: Any) -> Json:
    return {"kind": kind, "original_key": shop.prefix + key, **options}


def moved(result: Json) -> list[list[Decimal]]:
    """The amount, credit, shortfall and debt of each movement."""
    assert result["status"] == "ok", result
    return [
        amounts(movement, "amount") + amounts(movement.get("draw") or {}, "credit_amount", "shortfall", "debt")
        for movement in result["movements"]
    ]


def test_grants(sdk: Driver, shop: Shop, witness: Driver) -> None:
    late = shop.grant("5", remainder_to=shop.revenue, expires_in_s=3600, payees=[shop.prefix + "fees:"])
    early = shop.grant("1.25", priority=0)
    shop.book("cash", shop.charge("4") | {"cash_only": True})
    wallet = sdk.ok("get_wallet", account=shop.wallet)
    account, revenue = sdk.ok("get_accounts", references=[shop.wallet, shop.revenue])
    assert amounts(wallet, "cash", "credit") + amounts(account, "credit") == [16, 6.25, 6.25]
    assert [
        (it["id"], *amounts(it, "remaining", "priority"), it.get("payee_id") or "", it.get("remainder_to_id") or "")
        for it in wallet["grants"]
    ] == [(early, 1.25, 0, revenue["id"], ""), (late, 5, 50, "", revenue["id"])]
    assert [set(it["payees"]) for it in wallet["grants"]] == [{revenue["id"]}, {revenue["id"], shop.prefix + "fees:"}]

    result = shop.send("credit", shop.charge("4") | {"spender": "agent", "include_balances": True})
    view, top_up = sdk.ok("get_transfers", references=[*result["transfer_ids"], shop.top_up])
    for transfer in (*result["movements"], view):
        parts = [(part["grant_id"], Decimal(part["amount"])) for part in transfer["draw"]["grants"]]
        assert (transfer["spender"], *amounts(transfer["draw"], "credit_amount")) == ("agent", 4)
        assert parts == [(early, 1.25), (late, 2.75)]
    assert not top_up.get("spender")

    [expires_at] = [
        it["expires_at"] for it in witness.ok("get_wallet", account=shop.wallet)["grants"] if it["id"] == late
    ]
    [granted] = witness.ok("get_transfers", references=[late])
    assert int(expires_at) - int(granted["transfer"]["timestamp"]) == pytest.approx(3600e9, abs=120e9)
    shop.change("change_wallet", account=shop.wallet, revoke=late)
    assert shop.funds() == (16, 16)
    assert not sdk.ok("get_wallet", account=shop.prefix + "nobody")


def test_limits(sdk: Driver, shop: Shop) -> None:
    agent, charge = {"period": "lifetime", "spender": "agent"}, shop.charge("2") | {"spender": "agent"}
    shop.change("change_wallet", account=shop.wallet, limit=agent | {"amount": "3"})
    shop.book("first", charge)
    [listed] = sdk.ok("get_wallet", account=shop.wallet)["limits"]
    for limit in (listed, shop.send("second", charge)["exceeded_limit"]):
        assert [limit["spender"], limit["period"], *amounts(limit, "amount", "remaining")] == [
            "agent",
            "lifetime",
            3,
            1,
        ]
    shop.change("change_wallet", account=shop.wallet, limit=agent)
    shop.book("third", charge)
    # Zero must not turn into "no limit".
    shop.change("change_wallet", account=shop.wallet, limit={"period": "month", "amount": "0"})
    declined = sdk.ok("change_stream", key=shop.key(), **shop.stream("7"))
    assert (declined["status"], declined["exceeded_limit"]["period"]) == ("exceeds_credits", "month")


def test_limits_beyond_one_page(sdk: Driver, shop: Shop) -> None:
    spenders = [f"agent-{n:03}" for n in range(205)]
    change = {"op": "change_wallet", "account": shop.wallet}
    limits = [{"period": "day", "spender": it, "amount": "1"} for it in spenders]
    sdk.ok("concurrent", calls=[change | {"key": shop.key(), "limit": it} for it in limits])
    assert [it["spender"] for it in sdk.ok("get_wallet", account=shop.wallet)["limits"]] == spenders


def test_anchors(sdk: Driver, shop: Shop) -> None:
    cases = [
        ({"anchor": "2026-03-01T00:00:00+09:00"}, "+09:00", "01 00:00:00"),
        ({"anchor": "2026-02-28T23:00:00-03:30"}, "-03:30", "28 23:00:00"),
        ({"anchor": "2026-03-01T00:00:00+09:00", "utc_offset_minutes": 0}, "+00:00", "28 15:00:00"),
        ({"anchor": "2026-02-28T15:00:00Z", "utc_offset_minutes": 540}, "+09:00", "01 00:00:00"),
    ]
    for number, (schedule, _, _) in enumerate(cases):
        limit = {"period": "month", "spender": f"agent-{number}", "amount": "5", **schedule}
        shop.change("change_wallet", account=shop.wallet, limit=limit)
    for limit, (schedule, zone, reset) in zip(sdk.ok("get_wallet", account=shop.wallet)["limits"], cases, strict=True):
        resets_at = datetime.fromtimestamp(limit["resets_at_s"], datetime.strptime(zone, "%z").tzinfo)
        assert f"{resets_at:%d %H:%M:%S}" == reset, schedule


def test_alerts(sdk: Driver, shop: Shop) -> None:
    def alert() -> list[object]:
        shown = sdk.ok("get_wallet", account=shop.wallet)["alert"]
        return [*amounts(shown, "below", "rearm_at"), bool(shown.get("is_low"))]

    shop.change("change_wallet", account=shop.wallet, alert={"below": "3"})
    assert alert() == [3, 3, False]
    shop.change("change_wallet", account=shop.wallet, alert={"below": "5", "rearm_at": "10"})
    shop.book("charge", shop.charge("16"))
    assert alert() == [5, 10, True]
    [event] = sdk.ok("decoded_events", account=shop.wallet, kinds=["wallet.low_balance"], count=1)
    assert event["kind"] == "wallet.low_balance"


def test_balances_in_results(shop: Shop) -> None:
    shop.book("hold", shop.charge("3", "hold"))
    paid, declined = (shop.send(key, shop.charge("9") | {"include_balances": True}) for key in ("paid", "declined"))
    assert {it["name"]: amounts(it, "balance", "held") for it in paid["balances"]} == {
        shop.wallet: [11, 3],
        shop.revenue: [9, 0],
    }
    assert (declined["status"], declined["cause"]) == ("exceeds_credits", "funds")
    assert [amounts(it, "balance", "held") for it in declined["balances"]] == [[11, 3]]


def test_options_for_a_shortfall(shop: Shop) -> None:
    settle = {"kind": "capture", "original": shop.book("hold", shop.charge("3", "hold")), "amount": "7", "settle": True}
    fallback = shop.send("fallback", shop.charge("23") | {"fallback_accounts": [shop.bank]})
    assert (moved(fallback), len(fallback["transfer_ids"])) == ([[17, 0, 0, 0], [6, 0, 0, 0]], 2)
    shop.grant("2")
    assert moved(shop.send("collect", shop.charge("5") | {"on_shortfall": "collect"})) == [[2, 2, 3, 0]]
    assert moved(shop.send("debt", settle | {"on_shortfall": "debt"})) == [[7, 0, 0, 4]]
    assert moved(shop.send("incurred", shop.charge("1") | {"incurred": True})) == [[1, 0, 0, 1]]


def test_options_for_a_frozen_or_closed_wallet(sdk: Driver, shop: Shop, witness: Driver) -> None:
    hold = shop.book("hold", {"kind": "hold", "debit": shop.wallet, "controlling_payee": shop.revenue, "amount": "3"})
    assert witness.ok("get_transfers", references=[hold])[0]["hold"]["payee_controls"]
    shop.change("change_account_state", account=shop.wallet, action="freeze")
    shop.book("capture", {"kind": "capture", "original": hold})
    frozen = sdk.call("transact", item={"key": shop.key(), "legs": [shop.charge("1")]})
    assert (frozen["error"], frozen["reason"], frozen["cause"]) == (
        "declined",
        "debit_account_already_closed",
        "freeze",
    )
    [movement] = shop.send("refund", by_key(shop, "refund", "top-up", amount="1", incurred=True))["movements"]
    assert (*amounts(movement, "amount"), bool(movement.get("suspended"))) == (1, False)

    shop.change("change_account_state", account=shop.wallet, action="unfreeze")
    shop.change("change_account_state", account=shop.wallet, action="close", sweep_to=shop.bank)
    assert shop.send("closed", shop.charge("1"))["status"] == "refused"
    terms = {"amount": "25", "suspense_account": shop.revenue}
    transfer = shop.send("transfer", terms | {"kind": "transfer", "debit": shop.bank, "credit": shop.wallet})
    terms |= {"from_account": shop.bank, "payee": shop.revenue}
    grant = shop.change("change_wallet", account=shop.wallet, grant=terms)
    for result in (transfer, grant):
        assert [(*amounts(it, "amount"), it["suspended"]) for it in result["movements"]] == [(25, True)]
    assert amounts(sdk.ok("get_accounts", references=[shop.revenue])[0], "balance") == [53]


def test_originals_by_key(shop: Shop) -> None:
    shop.send("holds", *(shop.charge(amount, "hold") for amount in ("1", "2", "4")))
    # An absent index must not turn into 0, nor 0 into an absent one.
    assert shop.send("ambiguous", by_key(shop, "void", "holds"))["status"] == "refused"
    shop.book("void", by_key(shop, "void", "holds", original_index=0))
    assert shop.funds() == (20, 14)
    shop.book("capture", by_key(shop, "capture", "holds", original_index=2))
    assert shop.funds() == (16, 14)
    shop.book("settle", by_key(shop, "capture", "holds", original_index=1, amount="3", settle=True))
    assert shop.funds() == (13, 13)
    shop.book("refund", by_key(shop, "refund", "holds", original_index=2))
    assert shop.funds() == (17, 17)
    shop.send("order", shop.charge("9"), shop.charge("1"))
    assert len(shop.change("refund_transaction", original_key=shop.prefix + "order")["transfer_ids"]) == 2
    assert shop.funds() == (17, 17)


def test_a_leg_that_arrives_before_its_original_keeps_its_key(witness: Driver, books: Books) -> None:
    shop = Shop(witness, books.ledger)
    capture = by_key(shop, "capture", "hold", amount="2")
    assert shop.send("capture", capture)["status"] == "refused"
    shop.book("hold", shop.charge("3", "hold"))
    shop.book("capture", capture)
    assert shop.funds() == (18, 18)


def test_extra_transfers_count_towards_the_largest_call(sdk: Driver, proxy: Proxy, books: Books) -> None:
    fallback = books.transaction()["legs"][0] | {"fallback_accounts": [new_id()]}
    settlement = {"kind": "capture", "original": new_id(), "amount": "1", "settle": True}
    shared = books.transaction()["legs"][0] | {"shares": [{"account": new_id(), "percent": "1"}]}
    for leg in (fallback, settlement, shared):
        items = [{"key": f"large-{number}", "legs": [leg]} for number in range(8189 // 3 + 1)]
        response = sdk.call("create_transactions", items=items)
        assert response["error"] == "invalid" and any(it in response["message"] for it in ("8190", "8,189")), response
    # The node would refuse it with the same error.
    assert not any("/CreateTransactions" in path for path, _, _ in proxy.requests)
