"""Freezing and closing accounts, over HTTP and the command line."""

import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from gateway_support import Api, Books, Cluster, unique

TENANT = "read,transfer,open_accounts"


def change(api: Api, account: str, action: str, status: int = 200, key: str = "", **body: Any) -> Any:
    return api.post(f"accounts/{account}/{action}", body, status, key)


def state(api: Api, account: str) -> str:
    return api.get(f"accounts/{account}")["state"]


def close_by_recipe(cluster: Cluster, books: Books, *identity: Any) -> str:
    hold, accounts = str(uuid.uuid4()), f"debit={books.wallet} credit={books.bank}"
    links = [f"{accounts} amount=max balancing-debit", f"id={hold} {accounts} amount=0 pending closing-debit"]
    cluster.run(*identity, "transfer", "chain", *links)
    return hold


def test_every_transition(cluster: Cluster, api: Api, books: Books) -> None:
    for action, decline, after in [
        ("unfreeze", "account_not_frozen", "open"),
        ("reopen", "account_not_closed", "open"),
        ("freeze", None, "frozen"),
        ("freeze", None, "frozen"),
        ("reopen", "account_not_closed", "frozen"),
        ("unfreeze", None, "open"),
        ("close", None, "closed"),
        ("close", None, "closed"),
        ("freeze", "account_closed", "closed"),
        ("unfreeze", "account_not_frozen", "closed"),
        ("reopen", None, "open"),
    ]:
        assert change(api, books.shop, action, 409 if decline else 200).get("code") == decline
        assert state(api, books.shop) == after
        api.post("transfers", books.charge("0"), 422 if after == "closed" else 201)
    for action, after in [("freeze", "frozen"), ("unfreeze", "open"), ("close", "closed"), ("reopen", "open")]:
        assert cluster.json("account", action, books.shop)[0]["state"] == after
    change(api, unique(), "freeze", 404)
    change(api, books.shop, "freeze", 400, sweep_to=books.bank)
    cluster.run("verify")


def test_late_retries_change_nothing(cluster: Cluster, api: Api, books: Books) -> None:
    tenant = Api(api.url, cluster.key(f"{TENANT} accounts={books.wallet}"))
    with ThreadPoolExecutor(4) as pool:
        frozen = list(pool.map(lambda _: change(tenant, books.wallet, "freeze", key="f"), range(4)))
    assert sorted(receipt["replayed"] for receipt in frozen) == [False, True, True, True]
    unfrozen = change(tenant, books.wallet, "unfreeze", key="u")
    assert change(tenant, books.wallet, "freeze", key="f") == frozen[0] | {"replayed": True}
    assert state(api, books.wallet) == "open"
    change(api, books.wallet, "freeze")
    assert change(tenant, books.wallet, "unfreeze", key="u") == unfrozen | {"replayed": True}
    assert change(tenant, books.wallet, "close", 409, key="u")["code"] == "key_conflict"
    opened = api.post("accounts", {"name": books.wallet, "ledger": 978, "overdraft_limit": "0"})
    assert (opened["replayed"], opened["account"]["state"]) == (True, "frozen")
    api.post("accounts", {"name": books.wallet, "ledger": 978, "overdraft_limit": "1"}, 409)


def test_closing_strands_no_funds(cluster: Cluster, api: Api, books: Books) -> None:
    hold = api.post("holds", books.charge("10"))["id"]
    change(api, books.wallet, "freeze")
    assert change(api, books.wallet, "close", 409, sweep_to=books.shop)["code"] == "account_has_holds"
    api.post(f"holds/{hold}/capture", {"amount": "4"})
    assert change(api, books.wallet, "close", 409)["code"] == "account_not_empty"
    assert change(api, books.wallet, "close", 422, sweep_to=unique())["code"] == "credit_account_not_found"
    change(Api(api.url, cluster.key("read,open_accounts")), books.wallet, "close", 403, sweep_to=books.shop)
    assert (state(api, books.wallet), api.funds(books.wallet)[0]) == ("frozen", "96.00")
    change(api, books.wallet, "close", sweep_to=books.shop)
    assert (state(api, books.wallet), api.funds(books.shop)[0]) == ("closed", "100.00")


def test_a_debtor_with_a_lowered_limit_closes(cluster: Cluster, api: Api, books: Books) -> None:
    cluster.run("account", "update", books.wallet, "--overdraft-limit", 50)
    api.post("transfers", books.charge("130"))
    cluster.run("account", "update", books.wallet, "--overdraft-limit", 0)
    cluster.run("account", "close", books.wallet, "--sweep-to", books.bank)
    assert (state(api, books.wallet), api.funds(books.wallet)[0]) == ("closed", "-30.00")


@pytest.mark.parametrize("limit", ["accounts={}", "ledgers=978"])
def test_a_tenant_cannot_lift_an_operators_closure(cluster: Cluster, api: Api, books: Books, limit: str) -> None:
    tenant, identity = cluster.tenant(api.url, f"{TENANT} {limit.format(books.wallet)}")

    def assert_stays(expected: str, *actions: str) -> None:
        for action in actions:
            change(tenant, books.wallet, action, 403)
        assert state(api, books.wallet) == expected

    close_by_recipe(cluster, books)
    (hold,) = tenant.rows(f"accounts/{books.wallet}/holds")
    assert hold["hold"]["closes_account"]
    tenant.post(f"holds/{hold['id']}/void", {}, 403)
    void = ["--void", hold["id"], "--debit", hold["debit_account_id"], "--ledger", 978]
    assert "another client" in cluster.run(*identity, "transfer", "create", *void, status=3)
    assert_stays("closed", "reopen", "close")
    change(api, books.wallet, "reopen")
    change(tenant, books.wallet, "freeze")
    change(api, books.wallet, "freeze")
    assert tenant.rows(f"accounts/{books.wallet}/holds") == []
    assert_stays("frozen", "unfreeze", "freeze", "close")


def test_a_tenant_changes_only_its_own(cluster: Cluster, api: Api, books: Books) -> None:
    tenant, identity = cluster.tenant(api.url, "read,transfer ledgers=978")
    tenant.post(f"holds/{close_by_recipe(cluster, books, *identity)}/void", {})
    change(tenant, books.wallet, "freeze", 403)
    change(Api(api.url, cluster.key(f"{TENANT} accounts={books.shop}")), books.wallet, "freeze", 403)
    assert state(api, books.wallet) == "open"


def test_streams_and_payouts_of_a_frozen_account(api: Api, books: Books) -> None:
    new_stream = {"payer": books.wallet, "payee": books.shop, "amount": "30", "rate": "0.00000001"}
    party = {"name": "Payee", "account": "12345678"}
    new_payout = {"debit_account": books.wallet, "amount": "20", "currency": "EUR", "payer": party, "payee": party}
    stream, payout = api.post("streams", new_stream)["id"], api.post("payouts", new_payout)["id"]
    change(api, books.wallet, "freeze")
    assert api.get(f"streams/{stream}")["state"] == "paused"
    assert change(api, stream, "reopen", 409)["code"] == "account_closed"
    api.post("streams", new_stream, 409)
    api.post("payouts", new_payout, 409)
    assert change(api, books.wallet, "close", 409, sweep_to=books.bank)["code"] == "account_has_holds"
    api.post(f"payouts/{payout}/cancel", {}, 200)
    assert api.post(f"streams/{stream}/close", {}, 200)["refunded"] == "30.00"
    change(api, books.wallet, "unfreeze")
    assert api.funds(books.wallet) == ("100.00", "100.00")
