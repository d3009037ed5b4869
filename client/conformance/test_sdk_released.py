"""Programs that predate wallets and archives still work on them. `make compat` runs this file with released drivers."""

import os
import time
from decimal import Decimal
from pathlib import Path

from sdk_cluster import SMALL, Books, Cluster, eventually, matches, succeeded
from sdk_driver import Driver, Json, together
from sdk_shop import Shop, amounts

RELEASED = bool(os.environ.get("FARTHING_RELEASED_BINARIES"))
# This release's drivers send a transaction only in a batch, where a refusal is the item's status.
ONLY_BATCHES = os.environ.get("FARTHING_RELEASE") == "db213702"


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


def test_an_archived_repeat_is_an_error_and_never_a_decline(drivers: dict[str, Driver], tmp_path: Path) -> None:
    with Cluster(tmp_path / "cluster", SMALL).running("--nodes", "1") as cluster:
        for sdk in drivers.values():
            sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity())
        first = next(iter(drivers.values()))
        books = Books(first)
        keyed, plain = books.call("transactions"), books.call("transfers")
        assert succeeded(first.call(**keyed)) and succeeded(first.call(**plain))
        for _ in range(3):
            assert succeeded(first.call(**books.call("transfers", count=200)))
        cluster.run("archive", "retention", "1s", "--allow-short")

        def is_pruned() -> bool:
            cluster.run("archive", "create", tmp_path / "backups", check=False)
            return bool(first.call("lookup_transfers", ids=[plain["items"][0]["id"]]).get("error"))

        eventually(is_pruned)
        refund = {"key": "late", "legs": [{"kind": "refund", "original": plain["items"][0]["id"], "amount": "0.01"}]}

        def transact(item: Json) -> Json:
            return {"op": "create_transactions", "items": [item]} if ONLY_BATCHES else {"op": "transact", "item": item}

        def check(response: Json, reason: str, *kinds: str) -> None:
            if ONLY_BATCHES and "ok" in response:
                response = {**response, "error": response["ok"][0]["status"]}
            assert response.get("error") in kinds and (RELEASED or response["reason"] == reason), response

        def scenario(sdk: Driver) -> None:
            def among_others(repeat: Json, mode: str) -> tuple[Json, list[Json]]:
                calls = [repeat if number == 20 else books.call(mode) for number in range(31)]
                responses = sdk.ok("concurrent", calls=calls)
                return responses.pop(20), responses

            # Rust has `Error::is_archived`. The other released SDKs pass a key's refusal on, with the node's words.
            is_rust = sdk.name == "rust"
            repeat, others = among_others(transact(keyed["items"][0]), "transactions")
            check(repeat, "ARCHIVED", "unknown_outcome", *["refused"] * (is_rust or RELEASED))
            assert all(map(succeeded, others)), others
            check(sdk.call(**transact(refund)), "ORIGINAL_ARCHIVED", "refused", "unknown_outcome")

            repeat, others = among_others(plain, "transfers")
            check(repeat, "ARCHIVED", "unknown_outcome", *["refused"] * is_rust)
            # A released SDK leaves the other calls of a shared request in doubt.
            assert all(succeeded(it) or (RELEASED and it["error"] == "unknown_outcome") for it in others), others

        started = time.monotonic()
        together(drivers.values(), scenario)
        assert time.monotonic() - started < 100, "an SDK retried until its deadline of two minutes"
        assert books.received() == 602 + 60 * len(drivers)
