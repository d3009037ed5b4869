"""Pages, reports and the audit trail agree with what happened."""

import json

import pytest
from gateway_support import Api, unique
from test_time_ranges import just_after


@pytest.mark.parametrize("order", ["asc", "desc"])
def test_paging_returns_each_account_once_while_all_are_edited(api, books, order):
    names = [f"{books.prefix}:{number}" for number in range(6)]
    for name in names:
        api.post("accounts", {"name": name, "ledger": 978, "metadata": {"plan": books.prefix}})
    query, seen = {"metadata": f"plan={books.prefix}", "limit": 2, "order": order}, []
    for _ in range(4):
        page = api.get("accounts", **query)
        seen += [account["name"] for account in page["data"]]
        for name in names:
            api.call(200, "PATCH", f"/v1/accounts/{name}", {"description": unique()}, idempotency_key=unique())
        if not page["next_cursor"]:
            break
        query["cursor"] = page["next_cursor"]
    assert (seen, page["next_cursor"]) == (sorted(names, reverse=order == "desc"), None)


def test_a_report_has_the_whole_transaction_from_its_receipt_on(cluster, api, books):
    api.post("ledgers", {"number": 392, "currency": "JPY", "scale": 0})
    desk, yen = [
        api.post("accounts", {"name": f"{books.prefix}:{name}", "ledger": 392})["account"] for name in ["desk", "yen"]
    ]
    second = {"debit_account": desk["name"], "credit_account": yen["name"], "amount": "4800"}
    receipt = api.post("transactions", {"legs": [leg | {"kind": "transfer"} for leg in [books.charge("30"), second]]})

    def balances(time):
        rows = api.rows("reports/trial-balance", name_prefix=books.prefix, as_of=time)
        return {row["group"]: row["balance"] for row in rows if row["group"] in (books.wallet, yen["name"])}

    assert balances(receipt["created_at"]) == {books.wallet: "100.00", yen["name"]: "0"}
    for time in [just_after(receipt["created_at"]), api.get(f"transfers/{receipt['id']}")["created_at"]]:
        assert balances(time) == {books.wallet: "70.00", yen["name"]: "4800"}
        assert '"4800"' in cluster.run("-o", "json", "account", "balances", yen["name"], "--at", time)


def test_totals_beyond_128_bits_are_exact(cluster, api, books):
    api.post("ledgers", {"number": 127, "currency": "BIG", "scale": 0})
    names = [api.post("accounts", {"name": unique(), "ledger": 127})["account"]["name"] for _ in range(4)]
    for debit, credit in [names[:2], names[2:]]:
        api.post("holds", {"debit_account": debit, "credit_account": credit, "amount": str(2**127)})
    rows = {row["ledger"]: row for row in api.get("reports/totals")["data"]}
    assert (rows[127]["totals"]["debits_pending"], rows[978]["balance"]) == (str(2**128), "0.00")
    assert str(2**128) in cluster.run("-o", "json", "report", "totals")


def test_listed_rows_count_against_the_rate_limit(cluster, api, books):
    name = unique()
    limited = Api(api.url, cluster.key("read", name))
    cluster.run("role", "assign", f"client/{name}", name, "--items-per-s", 50)
    items = [{"key": unique(), "legs": [books.charge("0.01", kind="transfer")]} for _ in range(200)]
    api.post("bulk/transactions", {"transactions": items}, 200)
    assert len(limited.get("transfers", account=books.shop, limit=250)["data"]) == 50
    # Ten requests alone stay far below the limit; their rows do not.
    for _ in range(10):
        if overloads(cluster):
            return
        limited.send("GET", f"/v1/transfers?account={books.shop}").close()
    pytest.fail("no list was refused")


def overloads(cluster):
    return [line for line in cluster.metrics().splitlines() if "ListTransfers" in line and "EXHAUSTED" in line]


def test_the_audit_trail_says_who_changed_what(cluster):
    name = unique()
    key = cluster.key("read", name).split("_")[1]
    cluster.run("role", "set", name, "follow")
    cluster.run("api-key", "revoke", key)
    cluster.run("role", "delete", name)
    cluster.wait_for_audit(f"deleted role/{name}")
    lines = [
        json.loads(line)
        for line in cluster.run("-o", "json", "audit", "--who", "client/admin").splitlines()
        if "about" in line
    ]
    changes = [line["about"] for line in lines if name in line["about"] or key in line["about"]]
    member = changes.pop(1).removeprefix(f"set client/{name} to ")
    assert json.loads(member) == {"roles": [name], "key_space": name}
    assert changes == [
        f'set role/{name} to {{"grants":[{{"verbs":["read"]}}]}}',
        f"created API key {key} for client/{name}",
        f'set role/{name} to {{"grants":[{{"verbs":["follow"]}}]}}',
        f"revoked API key {key}",
        f"deleted role/{name}",
    ]
