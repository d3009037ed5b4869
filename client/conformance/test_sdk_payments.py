"""The payment object, with shares and refunds. The ledger's tests have the rules."""

from decimal import Decimal

import pytest
from sdk_cluster import Books, new_id
from sdk_driver import Driver, Json
from sdk_shop import TEXT, Shop, amounts

pytestmark = pytest.mark.wiring

SUMS = ("held", "charged", "paid_by_credit", "shared", "refunded", "shortfall", "debt")


def decimals(text: str) -> list[Decimal]:
    return [Decimal(number) for number in text.split()]


def moved(result: Json) -> list[tuple[str, bool]]:
    assert result["status"] == "ok", result
    return [(f"{Decimal(movement['amount']):.2f}", bool(movement.get("is_share"))) for movement in result["movements"]]


def test_a_payment_with_shares_and_refunds(sdk: Driver, shop: Shop, books: Books) -> None:
    provider, agent = shop.prefix + "provider", shop.prefix + "agent"
    opened = sdk.ok("open_accounts", items=[{"name": name, "ledger": books.ledger} for name in (provider, agent)])
    shop.grant("2")
    hold = shop.book("hold", shop.charge("5", "hold"), metadata={"model": TEXT})
    assert sdk.ok("get_payment", id=hold)["status"] == "held"

    # 70.05 % of 10.00 is 7.005, which rounds down.
    shares = [{"account": provider, "percent": "70.05"}, {"account": agent, "amount": "0.50"}]
    settle = {"kind": "capture", "settle": True, "original": hold, "amount": "10", "shares": shares}
    settled = shop.send("settle", settle, description=TEXT)
    assert moved(settled) == [("10.00", False), ("7.00", True), ("0.50", True)]
    charge, share = sdk.ok("get_transfers", references=settled["transfer_ids"][:2])
    assert (charge["kind"], charge.get("share_of") or "", share["share_of"]) == ("capture", "", charge["id"])

    refund = {"kind": "refund", "original_key": shop.prefix + "hold", "include_balances": True}
    proportional = shop.send("proportional", refund | {"amount": "4"})
    assert moved(proportional) == [("2.80", True), ("0.20", True), ("4.00", False)]
    borne = shop.send("borne", refund | {"amount": "1", "payee_bears": True})
    assert moved(borne) == [("1.00", False)]
    accounts = sdk.ok("get_accounts", references=[shop.wallet, shop.revenue, provider, agent])
    assert [Decimal(account["balance"]) for account in accounts] == decimals("17 0.50 4.20 0.30")

    payment = sdk.ok("get_payment", key=shop.prefix + "settle")
    assert sdk.ok("get_payment", id=hold) == sdk.ok("get_payment", id=charge["id"]) == payment
    expected = {
        "id": hold,
        "status": "partly_refunded",
        "key": shop.prefix + "hold",
        "client": "client/admin",
        "description": TEXT,
        "metadata": {"model": TEXT},
        "payer_id": accounts[0]["id"],
        "payer_name": shop.wallet,
        "payee_id": accounts[1]["id"],
        "payee_name": shop.revenue,
        "currency": "USD",
    }
    assert {name: payment[name] for name in expected} == expected and not payment.get("decline")
    assert amounts(payment, *SUMS) == decimals("5 10 2 7.50 5 0 0")
    assert [(it["account_id"], it["account_name"], amounts(it, "amount", "refunded")) for it in payment["shares"]] == [
        (opened[0]["id"], provider, decimals("7 2.80")),
        (opened[1]["id"], agent, decimals("0.50 0.20")),
    ]
    assert [(it["kind"], *amounts(it, "amount"), it["transfer_id"], it["key"]) for it in payment["timeline"]] == [
        ("held", 5, hold, shop.prefix + "hold"),
        ("charged", 10, charge["id"], shop.prefix + "settle"),
        ("refunded", 4, proportional["transfer_ids"][-1], shop.prefix + "proportional"),
        ("refunded", 1, borne["transfer_ids"][-1], shop.prefix + "borne"),
    ]


def test_short_declined_missing_and_ambiguous_payments(sdk: Driver, shop: Shop) -> None:
    shop.send("two", shop.charge("1"), shop.charge("2"))
    several = sdk.call("get_payment", key=shop.prefix + "two")
    assert several.get("error") == "invalid", several
    assert not sdk.ok("get_payment", key=shop.key()) and not sdk.ok("get_payment", id=new_id())

    hold = shop.book("hold", shop.charge("1", "hold"))
    shop.book("settle", {"kind": "capture", "settle": True, "original": hold, "amount": "20"})
    short = sdk.ok("get_payment", id=hold)
    assert (short["status"], amounts(short, *SUMS)) == ("paid", decimals("1 17 0 0 0 3 0"))

    shop.send("declined", shop.charge("1"))
    declined = sdk.ok("get_payment", key=shop.prefix + "declined")
    assert [declined["status"], declined["decline"]["status"], declined["decline"]["cause"]] == [
        "declined",
        "exceeds_credits",
        "funds",
    ]
