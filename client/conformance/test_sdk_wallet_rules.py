"""Incurred legs, suspense accounts, sold credit, originals by key, zoned anchors and what explains a charge."""

from datetime import datetime
from decimal import Decimal
from typing import Any

import pytest
from sdk_cluster import Books
from sdk_driver import Driver, Json
from sdk_shop import Shop, amounts


@pytest.fixture
def spare(sdk: Driver, shop: Shop, books: Books) -> str:
    """An empty account, for suspended top-ups or the remainder of a grant."""
    name = shop.prefix + "spare"
    assert sdk.statuses("open_accounts", {"name": name, "ledger": books.ledger}) == ["ok"]
    return name


def by_key(shop: Shop, kind: str, key: str, **options: Any) -> Json:
    return {"kind": kind, "original_key": shop.prefix + key, **options}


def balances(sdk: Driver, *accounts: str) -> list[Decimal]:
    return [Decimal(view["balance"]) for view in sdk.ok("get_accounts", references=accounts)]


def moved(result: Json) -> list[list[Decimal]]:
    """The amount, credit, shortfall and debt of each movement."""
    assert result["status"] == "ok", result
    return [
        amounts(movement, "amount") + amounts(movement.get("draw") or {}, "credit_amount", "shortfall", "debt")
        for movement in result["movements"]
    ]


def grants(draw: Json) -> list[tuple[str, Decimal]]:
    return [(part["grant_id"], Decimal(part["amount"])) for part in draw["grants"]]


def test_an_incurred_transfer_becomes_debt(shop: Shop) -> None:
    assert shop.send("new", shop.charge("23"))["status"] == "exceeds_credits"
    assert moved(shop.send("late", shop.charge("23") | {"incurred": True})) == [[23, 0, 0, 3]]
    assert shop.funds() == (-3, -3)


def test_an_incurred_settlement_exceeds_a_limit(shop: Shop) -> None:
    shop.change("change_wallet", account=shop.wallet, limit={"period": "lifetime", "amount": "10"})
    shop.book("hold", shop.charge("8", "hold"))
    settle = by_key(shop, "capture", "hold", amount="15", settle=True)
    assert shop.send("ordinary", settle)["status"] == "exceeds_credits"
    assert moved(shop.send("incurred", settle | {"incurred": True})) == [[8, 0, 0, 0], [7, 0, 0, 0]]
    assert amounts(shop.send("next", shop.charge("1"))["exceeded_limit"], "amount", "remaining") == [10, 0]
    assert shop.funds() == (5, 5)


def test_an_incurred_refund_debits_a_frozen_wallet(sdk: Driver, shop: Shop) -> None:
    shop.book("charge", shop.charge("7"))
    shop.book("refund", by_key(shop, "refund", "top-up", amount="2"))
    shop.change("change_account_state", account=shop.wallet, action="freeze")
    assert moved(shop.send("dispute", by_key(shop, "refund", "top-up", amount="20", incurred=True))) == [[18, 0, 2, 7]]
    assert balances(sdk, shop.wallet, shop.bank) == [-7, 0]


@pytest.mark.parametrize("kind", ["transfer", "grant"])
def test_a_top_up_for_a_frozen_wallet_is_suspended(sdk: Driver, shop: Shop, spare: str, kind: str) -> None:
    def top_up(key: str, amount: str) -> Json:
        terms = {"amount": amount, "suspense_account": spare}
        if kind == "transfer":
            return shop.send(key, terms | {"kind": "transfer", "debit": shop.bank, "credit": shop.wallet})
        grant = terms | {"from_account": shop.bank}
        return dict(sdk.ok("change_wallet", key=shop.prefix + key, account=shop.wallet, grant=grant))

    [accepted] = top_up("accepted", "4")["movements"]
    assert (*amounts(accepted, "amount"), bool(accepted.get("suspended"))) == (4, False)
    shop.change("change_account_state", account=shop.wallet, action="freeze")
    for replayed in (False, True):
        result = top_up("suspended", "25")
        [movement] = result["movements"]
        assert (*amounts(movement, "amount"), movement["suspended"]) == (25, True)
        assert bool(result.get("replayed")) == replayed
    assert balances(sdk, shop.wallet, spare, shop.bank) == [24, 25, -49]


def test_sold_credit(sdk: Driver, shop: Shop, spare: str) -> None:
    sold = shop.grant("100", remainder_to=spare)
    shop.grant("1", priority=100)
    listed = sdk.ok("get_wallet", account=shop.wallet)["grants"]
    [income] = sdk.ok("get_accounts", references=[spare])
    assert [grant.get("remainder_to_id") or None for grant in listed] == [income["id"], None]
    shop.book("charge", shop.charge("30"))
    shop.change("change_wallet", account=shop.wallet, revoke=sold)
    assert balances(sdk, shop.wallet, spare, shop.bank) == [21, 70, -121]
    dispute = shop.send("dispute", {"kind": "refund", "original": sold, "incurred": True})
    assert (moved(dispute), len(dispute["transfer_ids"])) == ([[30, 0, 0, 10], [70, 0, 0, 0]], 2)
    assert balances(sdk, shop.wallet, spare, shop.bank) == [-9, 0, -21]


def test_a_charge_names_its_grants_and_spender(sdk: Driver, shop: Shop) -> None:
    late, early = shop.grant("5"), shop.grant("1.25", priority=0)
    expected = ("agent", [(early, Decimal("1.25")), (late, Decimal("2.75"))])
    result = shop.send("charge", shop.charge("4") | {"spender": "agent", "include_balances": True})
    [movement] = result["movements"]
    view, top_up = sdk.ok("get_transfers", references=[*result["transfer_ids"], shop.top_up])
    [listed] = sdk.ok("list_transfers", account=shop.revenue)
    for transfer in (movement, view, listed):
        assert (transfer["spender"], grants(transfer["draw"])) == expected
    assert not top_up.get("spender")
    [event] = sdk.ok("decoded_events", account=shop.revenue, kinds=["transaction.created"], count=1)
    assert [(leg["spender"], grants(leg)) for leg in event["legs"]] == [expected]


def test_an_index_selects_one_of_several_originals(shop: Shop) -> None:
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


def test_a_leg_that_arrives_before_its_original_keeps_its_key(shop: Shop) -> None:
    capture = by_key(shop, "capture", "hold", amount="2")
    assert shop.send("capture", capture)["status"] == "refused"
    shop.book("hold", shop.charge("3", "hold"))
    shop.book("capture", capture)
    assert shop.funds() == (18, 18)


def test_a_whole_refund_by_key(shop: Shop) -> None:
    shop.send("order", shop.charge("9"), shop.charge("1"))
    shop.book("other", shop.charge("3"))
    assert len(shop.change("refund_transaction", original_key=shop.prefix + "order")["transfer_ids"]) == 2
    assert shop.funds() == (17, 17)


@pytest.mark.parametrize(("ignore_holds", "rearm_at"), [(False, 12), (True, 10)])
def test_an_alert_can_ignore_holds(sdk: Driver, shop: Shop, ignore_holds: bool, rearm_at: int) -> None:
    shop.change("change_wallet", account=shop.wallet, alert={"below": "10", "ignore_holds": ignore_holds})
    hold = shop.book("hold", shop.charge("15", "hold"))
    alert = sdk.ok("get_wallet", account=shop.wallet)["alert"]
    assert amounts(alert, "below", "rearm_at") == [10, rearm_at]
    assert (bool(alert.get("ignore_holds")), bool(alert.get("is_low"))) == (ignore_holds, not ignore_holds)
    shop.book("capture", {"kind": "capture", "original": hold})
    assert sdk.ok("get_wallet", account=shop.wallet)["alert"]["is_low"] is True


def test_declines_that_involve_streams_name_their_cause(sdk: Driver, shop: Shop) -> None:
    shop.change("change_wallet", account=shop.wallet, limit={"period": "lifetime", "amount": "10"})
    assert not shop.change("change_stream", **shop.stream("4")).get("exceeded_limit")
    declined = sdk.ok("change_stream", key=shop.key(), **shop.stream("7"))
    assert (declined["status"], declined["exceeded_limit"]["period"]) == ("exceeds_credits", "lifetime")
    assert amounts(declined["exceeded_limit"], "amount", "remaining") == [10, 6]
    closed = sdk.ok("change_account_state", key=shop.key(), account=shop.wallet, action="close", sweep_to=shop.bank)
    assert (closed["status"], shop.funds()) == ("account_has_streams", (16, 16))


@pytest.mark.parametrize(
    ("schedule", "zone", "reset"),
    [
        ({"anchor": "2026-03-01T00:00:00+09:00"}, "+09:00", "01 00:00:00"),
        ({"anchor": "2026-02-28T23:00:00-03:30"}, "-03:30", "28 23:00:00"),
        ({"anchor": "2026-03-01T00:00:00+09:00", "utc_offset_minutes": 0}, "+00:00", "28 15:00:00"),
        ({"anchor": "2026-02-28T15:00:00Z", "utc_offset_minutes": 540}, "+09:00", "01 00:00:00"),
    ],
)
def test_a_monthly_limit_resets_in_its_zone(sdk: Driver, shop: Shop, schedule: Json, zone: str, reset: str) -> None:
    shop.change("change_wallet", account=shop.wallet, limit={"period": "month", "amount": "5", **schedule})
    [limit] = sdk.ok("get_wallet", account=shop.wallet)["limits"]
    resets_at = datetime.fromtimestamp(limit["resets_at_s"], datetime.strptime(zone, "%z").tzinfo)
    assert f"{resets_at:%d %H:%M:%S}" == reset
