"""Statements, lists of streams and payouts, and their filters."""

import json
import time

from gateway_support import TIMEOUT_S, Api, Books, Cluster, unique
from test_time_ranges import just_after

PARTY = {"name": "Payee", "account": "12345678"}


def payout(account: str, currency: str = "EUR") -> dict[str, object]:
    return {"debit_account": account, "amount": "1", "currency": currency, "payer": PARTY, "payee": PARTY}


def test_a_statement_adds_up(cluster: Cluster, api: Api, books: Books) -> None:
    path = f"accounts/{books.wallet}/statement"
    first = api.post("transfers", books.charge("30"))
    api.post(f"holds/{api.post('holds', books.charge('9'))['id']}/capture", {"amount": "5"})
    api.post(f"holds/{api.post('holds', books.charge('8'))['id']}/void", {})
    expiring, deadline = api.post("holds", books.charge("7", timeout_s=1))["id"], time.monotonic() + TIMEOUT_S
    while api.get(f"holds/{expiring}")["hold"]["state"] != "expired":
        assert time.monotonic() < deadline
        time.sleep(0.1)
    last = api.post(f"transfers/{first['id']}/refund", {"amount": "2"})["id"]
    period = {"since": first["created_at"], "until": just_after(api.get(f"transfers/{last}")["created_at"])}
    page = api.get(path, since=period["since"], limit=1)
    api.post("transfers", books.charge("1"))

    summary = {"opening_balance": "100.00", "debits": "35.00", "credits": "2.00", "closing_balance": "67.00"}
    rest = api.get(path, since=period["since"], cursor=page["next_cursor"])
    assert page["summary"] == rest["summary"] == api.get(path, **period, order="desc")["summary"] == summary
    lines = api.rows(path, **period)
    assert lines == page["data"] + rest["data"] == api.rows(path, **period, order="desc")[::-1]
    assert [line["expired"] for line in lines] == [False] * 6 + [True, False]
    assert api.rows(path, since=lines[6]["time"], until=just_after(lines[6]["time"])) == [lines[6]]
    assert [line["balance"] for line in api.rows(path, **period, posted_only="true")] == ["70.00", "65.00", "67.00"]
    shown = cluster.json(
        "account", "statement", books.wallet, "--from", period["since"], "--to", period["until"], "--posted-only"
    )
    assert [line["kind"] for line in shown.pop("lines")] == ["transfer", "capture", "refund"]
    assert shown == summary | {"currency": "EUR"}
    for bound, balance in [({"since": "2200-01-01T00:00:00Z"}, "66.00"), ({"until": "2000-01-01T00:00:00Z"}, "0.00")]:
        empty = api.get(path, **bound)
        assert (empty["data"], list(empty["summary"].values())) == ([], [balance, "0.00", "0.00", balance])
    Api(api.url, cluster.key(f"read accounts={books.shop}")).get(path, 404)


def test_both_parties_list_their_streams(cluster: Cluster, api: Api, books: Books) -> None:
    new = {"payer": books.wallet, "payee": books.shop, "amount": "1", "rate": "0.000001"}
    ids = [api.post("streams", new)["id"] for _ in range(5)]
    api.post("streams", new | {"payee": books.bank})
    api.post(f"streams/{ids[0]}/pause", {"rate": "1"}, 400)
    api.post(f"streams/{ids[0]}/pause", {}, 200)
    seller = Api(api.url, cluster.key(f"read accounts={books.shop}"))
    listed = [(row["id"], row["payer_name"], row["payee_name"]) for row in seller.rows("streams")]
    assert listed == [(id, None, books.shop) for id in ids]
    assert len(api.rows("streams", account=books.wallet)) == 6
    assert [row["id"] for row in seller.rows("streams", state="paused")] == ids[:1]
    assert [row["id"] for row in cluster.json("stream", "list", "--account", books.shop)] == ids
    assert seller.rows("streams", ledger=1) == []
    for query in [{"account": books.wallet}, {"account": unique()}, {"state": "pause"}]:
        seller.get("streams", 422, **query)


def test_a_requester_lists_its_own_payouts(cluster: Cluster, api: Api, books: Books) -> None:
    francs = f"{books.prefix}:francs"
    api.post("ledgers", {"number": 756, "currency": "CHF", "scale": 2})
    for name in [francs, f"{francs}:other", f"{francs}:bank"]:
        api.post("accounts", {"name": name, "ledger": 756})
    for source, name in [(books.bank, books.shop), (f"{francs}:bank", francs), (f"{francs}:bank", f"{francs}:other")]:
        api.post("transfers", {"debit_account": source, "credit_account": name, "amount": "3"})
    foreign = [api.post("payouts", new)["id"] for new in [payout(books.shop), payout(f"{francs}:other", "CHF")]]
    shop = Api(api.url, cluster.key(f"read,request_payouts accounts={books.wallet},{francs}"))
    ids = [
        shop.post("payouts", payout(francs, "CHF") if at in (1, 2, 3) else payout(books.wallet))["id"]
        for at in range(6)
    ]
    cluster.run("payout", "cancel", ids[0])
    assert [row["id"] for row in shop.rows("payouts")] == ids
    assert [row["id"] for row in shop.rows("payouts", order="desc")] == ids[::-1]
    assert [row["id"] for row in shop.rows("payouts", account=francs)] == ids[1:4]
    cancelled = shop.call(200, "GET", "/v1/payouts?status=cancelled")["data"]
    assert [(row["id"], row["amount"]) for row in cancelled] == [(ids[0], "1.00")]
    assert api.rows("payouts", account=francs) == []
    shop.get("payouts", 422, account=books.bank)
    shop.call(422, "GET", "/v1/payouts?status=payed")
    Api(api.url, cluster.key("read,transfer")).get("payouts", 403)
    _, identity = cluster.tenant(api.url, f"request_payouts accounts={books.wallet}")
    for command in [[*identity, "payout", "list"], ["payout", "list", "--account", books.wallet]]:
        assert [row["id"] for row in cluster.json(*command)] == [ids[5], ids[4], ids[0]]
    for id in ids[1:] + foreign:
        cluster.run("payout", "cancel", id)


def test_a_metadata_key_with_an_equals_sign(cluster: Cluster, api: Api, books: Books) -> None:
    pairs = {"a=b": books.prefix}
    in_key, in_value = (
        api.post("transfers", books.charge("1", metadata=tags))["id"] for tags in [pairs, {"a": f"b={books.prefix}"}]
    )
    assert [row["id"] for row in api.rows("transfers", metadata_json=json.dumps(pairs))] == [in_key]
    assert [row["id"] for row in cluster.json("transfer", "list", "--metadata-json", json.dumps(pairs))] == [in_key]
    assert [row["id"] for row in api.rows("transfers", metadata=f"a=b={books.prefix}")] == [in_value]
    api.get("accounts", 422, metadata_json="[]")


def test_a_mistyped_account_is_named(api: Api, books: Books) -> None:
    assert f"{books.shop}s does not exist" in api.get("transfers", account=f"{books.shop}s")["warning"]
    assert api.get("transfers", account=books.shop) == {"data": [], "next_cursor": None}


def test_key_scopes_are_separate(api: Api, books: Books) -> None:
    key = unique()
    api.post("transfers", books.charge("1"), key=key)
    api.post("streams", {"payer": books.wallet, "payee": books.shop, "amount": "1", "rate": "1"}, key=key)
    started = api.post("payouts", payout(books.wallet), key=key)["id"]
    assert api.funds(books.wallet) == ("98.00", "97.00")
    api.post(f"payouts/{started}/cancel", None, 200)
