"""The metering helper: each way in which a call can end."""

from decimal import Decimal
from typing import Any

import pytest
from sdk_cluster import Cluster, deadlines, eventually
from sdk_driver import Driver, Json
from sdk_proxy import Proxy
from sdk_shop import TEXT, Shop, amounts

TOKENS = {"input_tokens": 12, "output_tokens": 2**53 - 1}
CHARGES = [{"cost": "1", "quantities": {"chunks": 1}}, {"cost": "4", "quantities": TOKENS}]


def request(shop: Shop, key: str, **fields: Any) -> Json:
    return {"op": "meter", "key": key, "debit": shop.wallet, "credit": shop.revenue, "estimate": "5", **fields}


def meter(shop: Shop, key: str, **fields: Any) -> Json:
    return dict(shop.sdk.ok(**request(shop, key, **fields)))


def outcome(response: Json) -> tuple[bool, str | None]:
    """Whether the work ran, and the kind of the helper's error."""
    return bool(response.get("ran")), (response.get("failure") or {}).get("error")


def shares(shop: Shop) -> list[Json]:
    return [{"account": shop.bank, "percent": "70"}]


def assert_unsettled(error: Json, shop: Shop, key: str, cause: str) -> None:
    assert (error["error"], error["key"], error["cause"]["error"]) == ("unsettled", key, cause), error
    assert (Decimal(error["cost"]), error["quantities"]) == (4, TOKENS)
    assert [(it["account"], Decimal(it["percent"])) for it in error["shares"]] == [(shop.bank, 70)]


def test_the_last_charge_is_settled(sdk: Driver, shop: Shop, witness: Driver) -> None:
    key, details = shop.key(), {"description": TEXT, "metadata": {"model": TEXT}, "spenders": ["key:a", "model:b"]}
    response = meter(shop, key, charges=CHARGES, shares=shares(shop), **details)
    assert outcome(response) == (True, None)
    assert [Decimal(it["amount"]) for it in response["result"]["movements"]] == [4, Decimal("2.80")]
    payment = witness.ok("get_payment", key=key)
    assert {name: payment[name] for name in details} == details
    assert (payment["status"], payment["quantities"]) == ("paid", TOKENS)
    assert [step["key"] for step in payment["timeline"]] == [key, key + ":cost"]
    [hold] = witness.ok("get_transfers", references=[payment["id"]])
    assert (Decimal(hold["amount"]), hold["transfer"]["timeout_s"]) == (5, 600)

    short = meter(shop, shop.key(), charges=[{"cost": "17"}])
    assert amounts(short["result"]["movements"][0]["draw"], "shortfall") == [1]
    assert shop.funds() == (0, 0)


def test_a_declined_hold_runs_no_work(sdk: Driver, shop: Shop) -> None:
    response = meter(shop, shop.key(), estimate="21", charges=CHARGES)
    assert outcome(response) == (False, "declined")
    assert (response["failure"]["reason"], response["failure"]["cause"]) == ("exceeds_credits", "funds")
    assert shop.funds() == (20, 20)


@pytest.mark.parametrize(("end", "error"), [("fail", "work"), ("cancel", "cancelled")])
def test_work_that_ends_early_pays_what_it_has_charged(sdk: Driver, shop: Shop, end: str, error: str) -> None:
    key = shop.key()
    assert outcome(meter(shop, key, end=end)) == (True, error)
    assert shop.funds() == (20, 20)
    assert [step["key"] for step in sdk.ok("get_payment", key=key)["timeline"]] == [key, key + ":void"]
    assert outcome(meter(shop, shop.key(), end=end, charges=CHARGES)) == (True, error)
    assert shop.funds() == (16, 16)


def test_success_needs_a_charge(sdk: Driver, shop: Shop) -> None:
    assert outcome(meter(shop, shop.key())) == (True, "invalid")
    assert shop.funds() == (20, 15)
    assert outcome(meter(shop, shop.key(), charges=[{"cost": "0"}])) == (True, None)
    assert shop.funds() == (20, 15)


@pytest.mark.wiring
def test_bad_input_is_refused_at_once(sdk: Driver, shop: Shop) -> None:
    for key in (shop.key().ljust(251, "k"), shop.key() + "é" * 125, shop.key() + ":cost", shop.key() + ":void"):
        assert outcome(meter(shop, key, charges=CHARGES)) == (False, "invalid"), key
    for quantities in ({"input tokens": 1}, {"t" * 33: 1}, {f"q{number}": 1 for number in range(9)}):
        response = meter(shop, shop.key(), charges=[{"cost": "1", "quantities": quantities}])
        assert outcome(response) == (True, "invalid"), quantities
    assert shop.funds() == (20, 20)
    assert outcome(meter(shop, shop.key().ljust(250, "k"), charges=CHARGES)) == (True, None)


def test_a_repeated_key_gets_no_work(sdk: Driver, shop: Shop) -> None:
    attempts: dict[str, Json] = {
        "paid": {"charges": CHARGES},
        "voided": {"end": "fail"},
        "held": {},
        "declined": {"estimate": "100"},
    }
    for status, fields in attempts.items():
        meter(shop, key := shop.key(), **fields)
        repeat = meter(shop, key, **fields)
        assert outcome(repeat) == (False, "already_metered"), status
        assert repeat["failure"]["payment"]["status"] == status
    racing = sdk.ok("concurrent", calls=[request(shop, shop.prefix + "race", charges=CHARGES)] * 8)
    assert sorted(outcome(it["ok"]) for it in racing) == [(False, "already_metered")] * 7 + [(True, None)]
    assert shop.funds() == (12, 7)


def test_the_helpers_own_retries_replay(sdk: Driver, shop: Shop, proxy: Proxy) -> None:
    proxy.lose = 2
    assert outcome(meter(shop, shop.key(), charges=CHARGES)) == (True, None)
    assert shop.funds() == (16, 16)


def test_a_hold_in_doubt_runs_no_work(sdk: Driver, shop: Shop, proxy: Proxy) -> None:
    proxy.withhold = True
    for deadline_ms in deadlines():
        sdk.ok("connect", endpoints=[proxy.address], default_deadline_ms=deadline_ms)
        response = meter(shop, shop.key(), charges=CHARGES, deadline_ms=deadline_ms)
        if proxy.withheld:
            break
    assert outcome(response) == (False, "unknown_outcome")


def test_the_background_answers_before_the_settlement(sdk: Driver, shop: Shop, proxy: Proxy, witness: Driver) -> None:
    keys, proxy.withhold_containing = [shop.key() for _ in range(4)], b":cost"
    for key in keys:
        assert outcome(meter(shop, key, charges=CHARGES, shares=shares(shop), background=True)) == (True, None)
        # Only the first settlement is withheld, because a later hold could share a request with it.
        if proxy.withhold_containing:
            assert witness.ok("get_payment", key=key)["status"] == "held"
            proxy.withhold_containing = None
    assert not (sdk.ok("flush") or {}).get("handled")
    payments = [witness.ok("get_payment", key=key) for key in keys]
    assert [amounts(it, "charged", "shared") for it in payments] == [[4, Decimal("2.80")]] * 4


@pytest.mark.parametrize("way", ["waiting", "handler", "flush"])
def test_a_lost_settlement_is_reported(sdk: Driver, shop: Shop, proxy: Proxy, cluster: Cluster, way: str) -> None:
    proxy.withhold_containing = b":cost"
    for deadline_ms in deadlines():
        sdk.ok("connect", endpoints=[proxy.address], default_deadline_ms=deadline_ms, on_unsettled=way == "handler")
        fields = {"estimate": "1", "charges": CHARGES, "shares": shares(shop), "background": way != "waiting"}
        response = meter(shop, key := shop.key(), **fields, deadline_ms=deadline_ms)
        flushed = sdk.call("flush")
        if proxy.withheld:
            break
    if way == "waiting":
        error = response["failure"]
    else:
        assert outcome(response) == (True, None)
        [error] = flushed["ok"]["handled"] if way == "handler" else [flushed]
    assert_unsettled(error, shop, key, "unknown_outcome")

    # The lost request arrives after all, so the recovery must be an exact repeat of it.
    proxy.deliver()
    sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity())
    assert sdk.ok("settle_call", **{name: error[name] for name in ("key", "cost", "shares", "quantities")})["replayed"]


def test_a_call_is_finished_after_a_crash(sdk: Driver, shop: Shop, witness: Driver) -> None:
    late, expired, abandoned = shop.key(), shop.key(), shop.key()
    for key, timeout_s in ((late, 1), (expired, 1), (abandoned, 600)):
        witness.ok(**request(shop, key, timeout_s=timeout_s))
    eventually(lambda: shop.funds() == (20, 15))

    cost = {"cost": "4", "shares": shares(shop), "quantities": TOKENS}
    assert [bool(sdk.ok("settle_call", key=late, **cost).get("replayed")) for _ in range(2)] == [False, True]
    assert all(sdk.ok("void_call", key=key) for key in (late, expired, abandoned) * 2)
    assert shop.funds() == (16, 16)

    meter(shop, paid := shop.key(), charges=[{"cost": "0"}])
    assert sdk.error("void_call", key=paid) == "declined"
    assert_unsettled(sdk.call("settle_call", key=abandoned, **cost), shop, abandoned, "declined")
    assert sdk.error("settle_call", key=shop.key(), **cost) == "unsettled"
    assert shop.funds() == (16, 16)
