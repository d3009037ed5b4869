"""How each SDK reports a write that refers to archived history."""

import time
from pathlib import Path

from sdk_cluster import SMALL, Books, Cluster, eventually, succeeded
from sdk_driver import Driver, Json, together


def test_an_archived_repeat_has_its_own_error(drivers: dict[str, Driver], tmp_path: Path) -> None:
    with Cluster(tmp_path / "cluster", SMALL).running("--nodes", "1") as cluster:
        for sdk in drivers.values():
            sdk.ok("connect", endpoints=cluster.endpoints, identity=cluster.identity())
        first = next(iter(drivers.values()))
        books = Books(first)
        keyed, plain = books.call("transactions"), books.call("transfers")
        assert succeeded(first.call(**keyed)) and succeeded(first.call(**plain))
        dated = books.transaction() | {"key": f"dated~{int(time.time()) - 60}~paid"}
        assert first.statuses("create_transactions", dated) == ["ok"]
        for _ in range(3):
            assert succeeded(first.call(**books.call("transfers", count=200)))
        cluster.run("archive", "retention", "1s", "--allow-short")
        cluster.run("backup", "create", tmp_path / "backups")

        def is_pruned() -> bool:
            cluster.run("archive", "create", tmp_path / "backups", check=False)
            return bool(first.call("lookup_transfers", ids=[plain["items"][0]["id"]]).get("error"))

        eventually(is_pruned)
        refund = {"key": "late", "legs": [{"kind": "refund", "original": plain["items"][0]["id"], "amount": "0.01"}]}

        def check(response: Json, reason: str, kind: str) -> None:
            assert response.get("error") == kind and response["reason"] == reason, response

        def scenario(sdk: Driver) -> None:
            def among_others(repeat: Json, mode: str) -> tuple[Json, list[Json]]:
                calls = [repeat if number == 20 else books.call(mode) for number in range(31)]
                responses = sdk.ok("concurrent", calls=calls)
                return responses.pop(20), responses

            repeat, others = among_others({"op": "transact", "item": keyed["items"][0]}, "transactions")
            check(repeat, "ARCHIVED", "archived")
            assert all(map(succeeded, others)), others
            check(sdk.call("transact", item=refund), "ORIGINAL_ARCHIVED", "refused")

            check(sdk.call("transact", item=dated), "KEY_EXPIRED", "refused")
            assert sdk.statuses("create_transactions", dated, books.transaction()) == ["refused", "ok"]
            metered = sdk.ok("meter", key=dated["key"], debit=books.payer, credit=books.payee, estimate="1")
            assert not metered.get("ran")
            check(metered["failure"], "KEY_EXPIRED", "refused")

            repeat, others = among_others(plain, "transfers")
            check(repeat, "ARCHIVED", "archived")
            assert all(map(succeeded, others)), others

        started = time.monotonic()
        together(drivers.values(), scenario)
        assert time.monotonic() - started < 100, "an SDK retried until its deadline of two minutes"
        assert books.received() == 603 + 61 * len(drivers)
