"""Each wallet option reaches the ledger from HTTP and the command line, and its result comes back."""

import subprocess
from datetime import datetime, timedelta, timezone
from typing import Any
from urllib.parse import quote

from gateway_support import ENVIRONMENT, Api, Books, Cluster, unique
from test_wallets import funds, grant, limit


def pay(books: Books, amount: int, *flags: Any) -> list[Any]:
    return ["transaction", "create", "--debit", books.wallet, "--credit", books.shop, "--amount", amount, *flags]


def warnings(cluster: Cluster, *args: Any) -> str:
    return subprocess.run(cluster.command(*args), env=ENVIRONMENT, capture_output=True, text=True, check=True).stderr


def test_http_names_originals_by_key(api: Api, books: Books) -> None:
    key, retry = f"{unique()}/a?b:c", unique()
    name = f"key:{quote(key, safe='')}"
    assert "original_key" in api.post(f"holds/{name}/void", {"original_index": 0}, 422, retry)["detail"]
    holds = api.post("transactions", {"legs": [books.charge("10", kind="hold")] * 4}, key=key)["transfer_ids"]
    api.post(f"holds/{name}/void", {}, 422)
    leg = {"kind": "capture", "original_key": key, "original_index": 3}
    api.post("transactions", {"legs": [leg | {"original_id": holds[3]}]}, 422)
    api.post("transactions", {"legs": [{"kind": "void"}]}, 400)
    ends = [
        api.post(f"holds/{name}/void", {"original_index": 0}, key=retry),
        api.post(f"holds/{name}/capture", {"original_index": 1, "amount": "4"}),
        api.post(f"holds/{quote(f'key:{key}', safe='')}/settle", {"original_index": 2, "amount": "2"}),
        api.post("transactions", {"legs": [leg]}, key=books.prefix),
    ]
    assert [api.get(f"transfers/{end['id']}")["original_id"] for end in ends] == holds
    api.post(f"transfers/{name}/refund", {"original_index": 1})
    api.post(f"transactions/key:{books.prefix}/refund", {})
    assert api.funds(books.wallet) == ("98.00", "98.00")
    for wrong in ["key:", "call-1"]:
        api.post(f"holds/{wrong}/void", {}, 400)
    paths = api.call(200, "GET", "/openapi.json")["paths"]
    assert paths["/v1/holds/key:{key}/settle"]["post"]["operationId"] == "settle_hold_by_key"


def test_the_cli_names_originals_by_key(cluster: Cluster, api: Api, books: Books) -> None:
    key, last = unique(), unique()
    hold, name = f"--leg=hold debit={books.wallet} credit={books.shop} amount=10", f"key:{key}"
    cluster.run("transaction", "create", *[hold] * 4, "--key", key)
    cluster.run("hold", "void", name, "--original-index", 0)
    cluster.run("hold", "capture", name, "--original-index", 1, "--amount", 4)
    cluster.run("hold", "settle", name, "--original-index", 2, "--amount", 2, "--key", last)
    legs = [f"--leg=void={name} original-index=3", f"--leg=refund={name} original-index=1 amount=1"]
    cluster.run("transaction", "create", *legs)
    assert api.funds(books.wallet) == ("95.00", "95.00")
    cluster.run("transaction", "refund", name, "--original-index", 1)
    cluster.run("transaction", "refund", f"key:{last}")
    assert api.funds(books.wallet) == ("100.00", "100.00")
    assert "key:KEY" in cluster.run("transaction", "refund", key, status=2)


def test_incurred_legs_are_booked_on_a_frozen_wallet(cluster: Cluster, api: Api, books: Books) -> None:
    top_up = api.rows("transfers", account=books.wallet)[0]["id"]
    first, second = (api.post("holds", books.charge("1"))["id"] for _ in range(2))
    api.post(f"accounts/{books.wallet}/freeze", {}, 200)
    api.post(f"holds/{first}/capture", {"incurred": True}, 422)
    api.post(f"holds/{first}/settle", {"amount": "2", "incurred": True})
    cluster.run("hold", "settle", second, "--amount", 4, "--incurred")
    api.post("transfers", books.charge("8", incurred=True))
    cluster.run(*pay(books, 16, "--incurred"))
    api.post(f"transfers/{top_up}/refund", {"amount": "50", "incurred": True})
    assert cluster.json("transaction", "create", f"--leg=refund={top_up} incurred")[0]["debt"] == "30.00"
    assert funds(api, books) == ("-30.00", "0.00")


def test_a_top_up_says_when_it_went_to_suspense(cluster: Cluster, api: Api, books: Books) -> None:
    terms = ["--amount", 1, "--suspense", books.shop]
    top_up = ["transaction", "create", "--debit", books.bank, *terms, "--credit"]
    body = {"debit_account": books.bank, "credit_account": books.wallet, "amount": "1", "suspense_account": books.shop}
    assert "suspense" not in warnings(cluster, *top_up, books.wallet)
    assert api.post("transfers", body)["movements"] == [{"amount": "1.00"}]
    api.post(f"accounts/{books.wallet}/close", {"sweep_to": books.bank}, 200)
    for receipt in [api.post("transfers", body), grant(api, books, "1", suspense_account=books.shop)]:
        assert receipt["movements"] == [{"amount": "1.00", "suspended": True}]
    for command in [
        [*top_up, unique()],
        [*top_up, books.wallet, "--key", books.prefix, "--balances"],
        ["credit", "grant", books.wallet, "--from", books.bank, "--payee", books.shop, *terms],
    ]:
        assert "went to the suspense account" in warnings(cluster, *command)
    assert api.funds(books.shop)[0] == "5.00"


def test_a_charge_shows_its_grants_and_spender(cluster: Cluster, api: Api, books: Books) -> None:
    first = grant(api, books, "1", remainder_to=books.shop)["id"]
    sale = ["credit", "grant", books.wallet, "--from", books.bank, "--amount", 5, "--remainder-to", books.shop]
    sale += ["--payee", books.shop]
    second, shop = cluster.json(*sale)[0]["id"], api.get(f"accounts/{books.shop}")["id"]
    for wallet in [api.get(f"accounts/{books.wallet}/wallet"), cluster.json("credit", "list", books.wallet)]:
        assert [row["remainder_to_id"] for row in wallet["grants"]] == [shop, shop]
    paid = api.post("transfers", books.charge("3", spender="agent"))
    parts = [{"grant_id": first, "amount": "1.00"}, {"grant_id": second, "amount": "2.00"}]
    get, statement = ["transfer", "get", paid["id"]], ["account", "statement", books.wallet]
    line = cluster.json(*statement)["lines"][-1]
    for shown in [*paid["movements"], api.get(f"transfers/{paid['id']}"), *cluster.json(*get), line]:
        assert (shown["grants"], shown["spender"]) == (parts, "agent")
    for command in [get, statement]:
        assert f"2.00 of grant {second}, spender agent" in cluster.run(*command)


def test_an_alert_follows_the_posted_funds(cluster: Cluster, api: Api, books: Books) -> None:
    api.post("holds", books.charge("99"))
    api.post(f"accounts/{books.wallet}/alert", {"below": "10"}, 200)
    expected = {"below": "10.00", "rearm_at": "10.00", "is_low": False}
    assert api.get(f"accounts/{books.wallet}/wallet")["alert"] == expected
    assert cluster.json("wallet", "alert", books.wallet, "--below", 10) == expected


def test_an_anchor_supplies_its_utc_offset(cluster: Cluster, api: Api, books: Books) -> None:
    # In UTC this is 28 February, so without its offset the limit would reset on the 29th in Tokyo.
    anchor = "2026-03-01T00:00:00+09:00"
    command = ["limit", "set", books.wallet, "--amount", 5, "--per", "month", "--anchor", anchor, "--spender"]
    limit(api, books, "5", period="month", anchor=anchor, spender="http")
    limit(api, books, "5", period="month", anchor=anchor, spender="http-utc", utc_offset="+00:00")
    cluster.run(*command, "cli")
    cluster.run(*command, "cli-utc", "--utc-offset", "Z")
    resets = {}
    for row in cluster.json("limit", "list", books.wallet)["limits"]:
        zone = timezone(timedelta(hours=0 if "utc" in row["spender"] else 9))
        resets[row["spender"]] = f"{datetime.fromtimestamp(row['resets_at'] // 10**9, zone):%d %H}"
    assert resets == {"http": "01 00", "cli": "01 00", "http-utc": "28 15", "cli-utc": "28 15"}
