"""What support staff can find with a role that moves no money."""

import pytest
from decoded_support import events, newest
from gateway_support import Api, unique
from test_custody import payout
from test_wallets import grant, limit


@pytest.fixture(scope="module")
def staff(cluster, api):
    return cluster.tenant(api.url, "read,support")


def test_a_reader_gets_a_transaction_by_any_of_its_ids(cluster, api, books):
    fee = {"debit_account": books.shop, "credit_account": books.bank, "amount": "1", "kind": "transfer"}
    key = unique()
    sent = api.post("transactions", {"legs": [books.charge("5", kind="transfer"), fee], "description": "Hat"}, key=key)
    first, second = sent["transfer_ids"]
    reader, flags = cluster.tenant(api.url, "read")
    found = reader.get(f"lookup/transactions/{second}")
    assert (found["id"], found["description"], found["key"], found["client"]) == (first, "Hat", None, None)
    assert [leg["id"] for leg in found["legs"]] == [first, second]
    assert [row["transaction_id"] for row in reader.rows("transfers", account=books.shop)] == [first, first]
    assert books.bank in cluster.run(*flags, "transaction", "get", first)

    customer = Api(api.url, cluster.key(f"read,support accounts={books.wallet}"))
    assert [leg["id"] for leg in customer.get(f"lookup/transactions/{second}")["legs"]] == [first]
    stranger = Api(api.url, cluster.key(f"read,support prefix={unique()}"))
    stranger.get(f"lookup/transactions/{first}", 404)
    assert stranger.get(f"lookup/keys/{key}")["data"] == []


def test_another_clients_key_needs_support_and_no_advice_pays_twice(cluster, api, books, staff):
    key = unique()
    sent = api.post("transfers", books.charge("5"), key=key)
    [found] = staff[0].get(f"lookup/keys/{key}")["data"]
    assert (found["id"], found["status"]) == (sent["id"], "ok")
    assert sent["id"] in cluster.run(*staff[1], "transaction", "get", "--key", key, "--client", found["client"])

    operator, flags = cluster.tenant(api.url, "read,transfer")
    missing = operator.get(f"lookup/keys/{key}")
    assert missing["data"] == [] and "only the keys of client/" in missing["searched"]
    operator.get(f"lookup/keys/{key}", 403, client=found["client"])
    advice = cluster.run(*flags, "transaction", "get", "--key", key, status=2)
    assert "only the keys of client/" in advice and "the same key space" in advice
    staff[0].post("transfers", books.charge("1"), 403)


def test_declines_are_listed_with_their_reasons(cluster, api, books, staff):
    keys = [unique() for _ in range(3)]
    for _ in range(2):
        api.post("transfers", books.charge("101"), 409, keys[0])
    limit(api, books, "3", spender="bot")
    api.post("holds", books.charge("4", spender="bot"), 409, keys[1])
    api.post("transfers", books.charge("40"))
    api.post(f"accounts/{books.wallet}/freeze", {}, 200)
    api.post("transfers", books.charge("1"), 409, keys[2])

    path = f"accounts/{books.wallet}/declines"
    assert [(it["key"], it["amount"], it["balance"], it["reason"]) for it in staff[0].rows(path)] == [
        (keys[2], "1.00", "60.00", "The paying account was frozen"),
        (keys[1], "4.00", "100.00", "Spender bot's limit is 3.00 in total, and 0.00 was already spent or held"),
        (keys[0], "101.00", "100.00", "The paying account did not have enough funds"),
    ]
    assert staff[0].rows(f"accounts/{books.shop}/declines") == []
    assert staff[0].get(f"lookup/keys/{keys[0]}")["data"][0]["status"] == "exceeds_credits"
    assert "did not have enough funds" in cluster.run(*staff[1], "account", "declines", books.wallet)

    declined = staff[0].rows(path)[0]["transaction_id"]
    for role, status in [
        ("read", 403),
        (f"read;read,support accounts={books.shop}", 403),
        ("read,support ledgers=5", 404),
    ]:
        other = Api(api.url, cluster.key(role))
        other.get(path, status)
        other.get(f"lookup/transactions/{declined}", 404)
    cluster.run("verify")


def test_a_decline_keeps_its_cause_and_a_refusal_is_not_listed(api, books, staff):
    hold = api.post("holds", books.charge("4"))
    api.post(f"accounts/{books.wallet}/freeze", {}, 200)
    api.post(f"holds/{hold['id']}/void", {})
    api.post("transfers", books.charge("1"), 409)
    api.post(f"accounts/{books.wallet}/unfreeze", {}, 200)
    api.post(f"accounts/{books.wallet}/close", {"sweep_to": books.shop}, 200)
    api.post("transfers", {"debit_account": books.shop, "credit_account": books.wallet, "amount": "1"}, 422)
    api.post(f"accounts/{books.wallet}/reopen", {}, 200)

    reasons = [(it["cause"], it["reason"]) for it in staff[0].rows(f"accounts/{books.wallet}/declines")]
    assert reasons == [("freeze", "The paying account was frozen")]


def test_payouts_grants_and_freezes_appear_in_words(cluster, api, books, staff):
    after = newest(api)
    grant(api, books, "5")
    sent = api.post("payouts", payout(books, "10"))
    api.post(f"accounts/{books.wallet}/freeze", {}, 200)

    found = staff[0].get(f"lookup/payouts/{sent['id']}")
    assert (found["status"], found["amount"]) == ("ready", "10.00")
    assert [it["id"] for it in staff[0].rows("lookup/payouts", account=books.wallet)] == [sent["id"]]
    assert "ready" in cluster.run(*staff[1], "payout", "get", sent["id"])
    staff[0].post(f"payouts/{sent['id']}/cancel", {}, 404)
    Api(api.url, cluster.key("read")).get(f"lookup/payouts/{sent['id']}", 403)
    Api(api.url, cluster.key(f"read,support accounts={books.shop}")).get(f"lookup/payouts/{sent['id']}", 404)

    words = ["Credit grant", "Payout", "Freeze"]
    assert [row.get("label") for row in staff[0].rows("transfers", account=books.wallet)] == [None, *words]
    assert [leg.get("label") for event in events(api, after, account=books.wallet) for leg in event["legs"]] == words
    for command in [["account", "statement"], ["transfer", "list", "--account"]]:
        table = cluster.run(*staff[1], *command, books.wallet)
        assert all(word in table for word in [*words, "Payouts in transit"]), table

    # A client chooses its own codes and user data, which must not earn a label.
    forged = [
        "--debit",
        books.bank,
        "--credit",
        books.shop,
        "--amount",
        1,
        "--code",
        60011,
        "--user-data-128",
        sent["id"],
    ]
    cluster.run("transfer", "create", *forged)
    assert [row.get("label") for row in api.rows("transfers", account=books.shop)] == [None]


def test_a_decline_shows_the_payers_details_only_to_its_readers(cluster, api, books, staff):
    key = unique()
    empty = api.post("accounts", {"name": unique(), "ledger": 978, "overdraft_limit": "0"})["account"]["name"]
    api.post("transfers", books.charge("500", debit_account=empty, fallback_accounts=[books.wallet]), 409)
    [split] = staff[0].rows(f"accounts/{empty}/declines")
    assert (split["debit_account_name"], split["balance"]) == (books.wallet, "100.00")

    full = unique()
    api.post("accounts", {"name": full, "ledger": 978, "credits_must_not_exceed_debits": True})
    api.post("transfers", books.charge("1", credit_account=full, spender="ann@example.com"), 409, key)
    assert staff[0].rows(f"accounts/{full}/declines")[0]["spender"] == "ann@example.com"

    payee = Api(api.url, cluster.key(f"read,support accounts={full}"))
    listed = payee.rows(f"accounts/{full}/declines")[0]
    assert [listed[name] for name in ["key", "spender", "balance", "debit_account_name"]] == [key, None, None, None]
    assert payee.get(f"lookup/keys/{key}")["data"][0]["decline"] == listed


def test_a_streams_key_is_found(api, books, staff):
    key = unique()
    api.post("streams", {"payer": books.wallet, "payee": books.shop, "amount": "20", "rate": "0.01"}, key=key)
    [found] = staff[0].get(f"lookup/keys/{key}")["data"]
    assert [(leg["label"], leg["amount"]) for leg in found["legs"]] == [("Stream deposit", "20.00")]
