"""Payment streams, account states, whole refunds and statements."""

from decimal import Decimal

import pytest
from sdk_cluster import Cluster, eventually, new_id
from sdk_driver import Driver
from sdk_proxy import Proxy, channel
from sdk_shop import Shop, amounts


@pytest.mark.wiring
def test_streams(sdk: Driver, shop: Shop) -> None:
    first, second = (shop.change("change_stream", **shop.stream(it))["stream_id"] for it in ("5", "4"))
    shop.change("change_stream", action="top_up", stream_id=first, amount="2")
    shop.change("change_stream", action="pause", stream_id=first)
    view = sdk.ok("get_stream", id=first)
    assert (view["state"], *amounts(view, "rate", "funded", "remaining")) == ("paused", Decimal("1e-9"), 7, 7)
    assert sorted(it["id"] for it in sdk.ok("list_streams", account=shop.wallet, size=1)) == sorted([first, second])
    assert [it["id"] for it in sdk.ok("list_streams", account=shop.wallet, state="running")] == [second]

    shop.change("change_stream", action="set_rate", stream_id=first, rate="1000")
    shop.change("change_stream", action="resume", stream_id=first)
    eventually(lambda: sdk.ok("get_stream", id=first)["state"] == "dry")
    assert amounts(sdk.ok("get_stream", id=first), "due", "paid") == [7, 0]
    assert amounts(shop.change("change_stream", action="close", stream_id=second), "paid", "refunded") == [0, 4]
    assert amounts(shop.change("change_stream", action="settle", stream_id=first), "paid", "refunded") == [7, 0]
    assert [amounts(sdk.ok("get_stream", id=it), "paid", "refunded") for it in (first, second)] == [[7, 0], [0, 4]]

    assert sdk.ok("change_stream", key=shop.key(), action="resume", stream_id=second)["status"] == "stream_closed"
    assert sdk.ok("change_stream", key=shop.key(), **shop.stream("14"))["status"] == "exceeds_credits"
    assert not sdk.ok("get_stream", id=new_id())
    assert shop.funds() == (13, 13)


@pytest.mark.wiring
def test_account_states(sdk: Driver, shop: Shop) -> None:
    def change(action: str, **fields: str) -> tuple[str, str]:
        result = sdk.ok("change_account_state", key=shop.key(), account=shop.wallet, action=action, **fields)
        return result["status"], sdk.ok("get_accounts", references=[shop.wallet])[0]["state"]

    assert change("freeze") == ("ok", "frozen")
    assert change("unfreeze") == ("ok", "open")
    assert change("close") == ("account_not_empty", "open")
    assert change("close", sweep_to=shop.bank) == ("ok", "closed")
    assert change("reopen") == ("ok", "open")
    assert shop.funds() == (0, 0)


@pytest.mark.wiring
def test_a_whole_refund_and_its_statement(sdk: Driver, shop: Shop) -> None:
    original = shop.send("order", shop.charge("9"), shop.charge("1"))["transfer_ids"][0]
    assert len(shop.change("refund_transaction", original_id=original)["transfer_ids"]) == 2
    assert sdk.ok("refund_transaction", key=shop.key(), original_id=original)["status"] == "exceeds_refundable"
    shop.book("hold", shop.charge("1", "hold"))
    statement = sdk.ok("list_statement", account=shop.wallet, posted_only=True, size=2)
    assert [Decimal(it) for it in statement["rows"]] == [20, 11, 10, 11, 20]
    assert amounts(statement["summary"], "opening_balance", "debits", "credits", "closing_balance") == [0, 10, 30, 20]
    assert len(sdk.ok("list_statement", account=shop.wallet)["rows"]) == 6


@pytest.mark.wiring
def test_an_incurred_whole_refund_becomes_debt(sdk: Driver, shop: Shop) -> None:
    shop.book("charge", shop.charge("5"))
    assert sdk.ok("refund_transaction", key=shop.key(), original_id=shop.top_up)["status"] == "exceeds_credits"
    shop.change("refund_transaction", original_id=shop.top_up, incurred=True)
    assert shop.funds()[0] == -5


@pytest.fixture(scope="module")
def follower(cluster: Cluster) -> str:
    """An identity that may write nothing."""
    return cluster.new_client("follow")


@pytest.mark.parametrize("op", ["change_wallet", "change_stream", "change_account_state", "refund_transaction"])
def test_a_change_with_a_lost_response_applies_once(
    sdk: Driver, shop: Shop, proxy: Proxy, cluster: Cluster, follower: str, op: str
) -> None:
    grant = {"from_account": shop.bank, "amount": "5", "payee": shop.revenue}
    fields, balance = {
        "change_wallet": ({"account": shop.wallet, "grant": grant}, 25),
        "change_stream": (shop.stream("5"), 15),
        "change_account_state": ({"account": shop.wallet, "action": "close", "sweep_to": shop.bank}, 0),
        "refund_transaction": ({"original_id": shop.top_up}, 0),
    }[op]
    key, admin = shop.key(), proxy.upstream
    with channel(cluster.endpoints[0], follower) as proxy.after_loss:
        proxy.lose = 1
        assert sdk.error(op, key=key, **fields) == "unknown_outcome"
        proxy.upstream = admin
    proxy.lose, proxy.after_loss = 2, admin
    result = sdk.ok(op, key=key, **fields)
    assert (result["status"], result["replayed"], proxy.lose) == ("ok", True, 0)
    assert shop.funds()[0] == balance
