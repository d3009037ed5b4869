"""Credit, limits, settlements and alerts over HTTP and the command line. `ledger/rules` tests the rules."""

import http.server
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from decoded_support import events, newest, sink, wait_for
from gateway_support import Api, new_cluster, open_books, unique
from test_custody import payout


def grant(api, books, amount, status=201, **more):
    body = {"from_account": books.bank, "amount": amount, "payee": books.shop, **more}
    return api.post(f"accounts/{books.wallet}/grants", body, status)


def limit(api, books, amount, status=200, **more):
    return api.post(f"accounts/{books.wallet}/limits", {"period": "lifetime", "amount": amount, **more}, status)


def funds(api, books):
    wallet = api.get(f"accounts/{books.wallet}/wallet")
    return wallet["cash"], wallet["credit"]


def balances(result):
    return {row["name"]: (row["balance"], row["held"]) for row in result.get("balances", [])}


def test_a_replay_has_the_original_balances(cluster, api, books):
    api.post("holds", books.charge("5"))
    keys = unique(), unique()
    paid = api.post("transfers", books.charge("30"), key=keys[0])
    declined = api.post("transfers", books.charge("66"), 409, keys[1])
    assert balances(paid) == {books.wallet: ("70.00", "5.00"), books.shop: ("30.00", "0.00")}
    assert balances(declined) == {books.wallet: ("70.00", "5.00")}
    api.post("transfers", books.charge("1"))
    for key, amount, status, first in [(keys[0], "30", 201, paid), (keys[1], "66", 409, declined)]:
        assert api.post("transfers", books.charge(amount), status, key) == first | {"replayed": True}
        assert api.get(f"transactions/{key}", 200 if status == 201 else 409) == first | {"replayed": True}
    blind = Api(api.url, cluster.key(f"transfer;read accounts={books.shop}"))
    assert list(balances(blind.post("transfers", books.charge("1")))) == [books.shop]
    assert balances(blind.post("transfers", books.charge("999"), 409)) == {}
    pay = ["transaction", "create", "--debit", books.wallet, "--credit", books.shop, "--amount"]
    assert balances(cluster.json(*pay, 8, "--key", unique(), "--balances"))[books.wallet] == ("60.00", "5.00")
    assert "was 60.00, with 5.00 held" in cluster.run(*pay, 56, "--key", unique(), status=1)


def test_credit_leaves_only_to_its_payee(cluster, api, books):
    given = grant(api, books, "50")["id"]
    api.post("payouts", payout(books, "100.01"), 409)
    api.post("transfers", books.charge("100.01", cash_only=True), 409)
    api.post("streams", {"payer": books.wallet, "payee": books.bank, "amount": "100.01", "rate": "1"}, 409)
    api.post(f"accounts/{books.wallet}/close", {"sweep_to": books.bank}, 409)
    assert api.post(f"transfers/{given}/refund", {}, 409)["code"] == "not_refundable"
    charge = api.post("transfers", books.charge("60"))["id"]
    assert api.post(f"transfers/{charge}/refund", {"amount": "15"})["movements"][0]["credit_amount"] == "5.00"
    assert funds(api, books) == ("100.00", "5.00")
    lines = cluster.json("account", "statement", books.wallet)["lines"]
    assert [line.get("credit_amount") for line in lines] == [None, "50.00", "50.00", "5.00"]
    assert cluster.json("credit", "revoke", given)[0]["amount"] == "5.00"
    api.post(f"transfers/{charge}/refund", {})
    assert api.funds(books.wallet)[1] == "100.00"
    assert wait_for(api, account=books.wallet, kind="credit.expired")["wallet"]["grant"]["amount"] == "45.00"
    assert api.funds(books.bank)[0] == "-100.00"


def test_fallback_accounts_pay_in_order_and_need_their_own_permission(cluster, api, books):
    split = books.charge("130", fallback_accounts=[books.bank])
    Api(api.url, cluster.key(f"transfer accounts={books.wallet}")).post("transfers", split, 403)
    key, legs = unique(), [split | {"kind": "transfer"}, books.charge("1", kind="transfer")]
    assert api.post("transactions", {"legs": legs}, 409, key)["failed_leg"] == 1
    assert api.get(f"transactions/{key}", 409)["failed_leg"] == 1
    assert api.post("transfers", split, key=books.prefix)["movements"] == [{"amount": "100.00"}, {"amount": "30.00"}]
    assert api.post("transfers", books.charge("130"), 409, books.prefix)["code"] == "key_conflict"


def test_fallback_accounts_must_share_the_ledger(api, books):
    api.post("ledgers", {"number": 392, "currency": "JPY", "scale": 0})
    other = api.post("accounts", {"name": unique(), "ledger": 392})["account"]["name"]
    api.post("transfers", books.charge("130", fallback_accounts=[other]), 409)
    assert api.funds(books.wallet)[0] == "100.00"


def test_a_spender_cannot_raise_or_avoid_its_limit(cluster, api, books):
    label = unique()
    name = f"client/{label}"
    agent = Api(api.url, cluster.key(f"transfer,manage_wallets prefix={books.prefix}:", label))
    limit(api, books, "10", spender=name, period="month", anchor="2020-01-31T00:00:00+01:00", utc_offset="+01:00")
    agent.post("transfers", books.charge("6", spender="someone-else"))
    named = agent.post("holds", books.charge("5"), 409)["limit"]
    assert (named["spender"], named["remaining"], named["resets_at"][10:19]) == (name, "4.00", "T23:00:00")
    limit(agent, books, "99", 403, spender=name, period="month")
    agent.post(f"accounts/{books.wallet}/limits/remove", {"period": "month", "spender": name}, 403)
    assert [row["spent"] for row in cluster.json("limit", "list", books.wallet)["limits"]] == ["6.00"]


def test_wallet_changes_need_their_permissions(cluster, api, books):
    given, hold = grant(api, books, "1")["id"], api.post("holds", books.charge("1"))["id"]
    for role in ["read,transfer,open_accounts,settle", "transfer;manage_wallets,record_debt prefix=others:"]:
        caller = Api(api.url, cluster.key(role))
        grant(caller, books, "1", 403)
        limit(caller, books, "1", 403)
        caller.post(f"grants/{given}/revoke", {}, 403)
        caller.post(f"accounts/{books.wallet}/alert", {"below": "1"}, 403)
        caller.post(f"holds/{hold}/settle", {"amount": "500", "on_shortfall": "debt"}, 403)
    caller.get(f"accounts/{books.wallet}/wallet", 403)
    Api(api.url, cluster.key("read prefix=others:")).get(f"accounts/{books.wallet}/wallet", 404)
    grant(Api(api.url, cluster.key("manage_wallets")), books, "1", 403)
    controlled = api.post("holds", books.charge("1", payee_controls=True))["id"]
    payee = Api(api.url, cluster.key(f"transfer accounts={books.shop}"))
    payee.post(f"holds/{controlled}/settle", {"amount": "50"}, 403)
    api.post(f"holds/{api.post('payouts', payout(books, '5'))['id']}/settle", {"amount": "1"}, 403)


@pytest.mark.parametrize("expires", [False, True])
def test_a_settlement_works_once_and_leaves_other_holds(api, books, expires):
    api.post("holds", books.charge("60"))
    hold = api.post("holds", books.charge("10", timeout_s=1 if expires else 3600))["id"]
    if expires:
        wait_for(api, account=books.wallet, kind="hold.expired")
    settled = api.post(f"holds/{hold}/settle", {"amount": "55"})
    assert settled["movements"] == [{"amount": "40.00", "shortfall": "15.00"}]
    capture = api.get(f"transfers/{settled['id']}")
    assert (capture["kind"], capture["original_id"]) == ("capture", hold)
    assert api.get(f"holds/{hold}")["hold"]["resolved_by"] == settled["id"]
    assert api.get(f"holds/{hold}")["hold"]["state"] == "posted"
    again = api.post(f"holds/{hold}/settle", {"amount": "1", "on_shortfall": "debt"}, 409)
    assert again["code"] == "pending_transfer_already_posted"
    api.post(f"transactions/{hold}/refund", {})
    assert api.funds(books.wallet) == ("100.00", "40.00")


def test_a_chargeback_becomes_debt_that_credit_does_not_repay(api, books):
    [top_up] = api.rows("transfers", account=books.wallet)
    api.post("transfers", books.charge("70"))
    grant(api, books, "20")
    limit(api, books, "1")
    reversal = api.post(f"transfers/{top_up['id']}/refund", {"on_shortfall": "debt"})
    assert reversal["movements"] == [{"amount": "100.00", "debt": "70.00"}]
    assert (funds(api, books), api.funds(books.wallet)) == (("-70.00", "20.00"), ("-50.00", "20.00"))
    assert api.post(f"accounts/{books.wallet}/close", {}, 409)["code"] == "account_not_empty"


def test_bad_input_changes_nothing(api, books):
    for _ in range(16):
        grant(api, books, "1")
    before = newest(api)
    assert grant(api, books, "1", 409)["code"] == "too_many_grants"
    for time in ["2020-01-01T00:00:00Z", "1970-01-01T00:00:00Z"]:
        assert grant(api, books, "1", 409, expires_at=time)["code"] == "expiry_in_past"
    grant(api, books, "0", 422)
    grant(api, books, "1", 400, priority=101)
    limit(api, books, "1", 400, period="year")
    limit(api, books, "1", 422, period="day", utc_offset="+15:00")
    limit(api, books, "1.001", 422)
    api.post(f"accounts/{books.wallet}/alert", {"below": "5", "rearm_at": "4"}, 422)
    api.post("transfers", books.charge("1", on_shortfall="debt"), 422)
    api.post("transfers", books.charge("1", fallback_accounts=[books.bank] * 64), 422)
    assert events(api, before, account=books.wallet) == []


def test_limits_are_listed_beyond_one_page(cluster, api, books):
    labels = [f"user-{number:03}" for number in range(205)]
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda label: limit(api, books, "1", spender=label), labels))
    limit(api, books, "5")
    assert [row["spender"] for row in cluster.json("limit", "list", books.wallet)["limits"]] == [None, *labels]


def test_a_webhook_gets_only_the_low_balance_events(cluster, api, books, tmp_path):
    cluster.run("wallet", "alert", books.wallet, "--below", 50, "--rearm-at", 70)
    api.post("transfers", books.charge("40"))
    for _ in range(3):
        api.post(f"holds/{api.post('holds', books.charge('20'))['id']}/void", {})
    api.post("transfers", books.charge("15"))
    grant(api, books, "30", expires_in_s=1)
    wait_for(api, account=books.wallet, kind="credit.expired")
    received = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.extend(json.loads(self.rfile.read(int(self.headers["content-length"]))))
            self.send_response(200)
            self.end_headers()

    (tmp_path / "secret").write_text("0123456789abcdef")
    with http.server.HTTPServer(("127.0.0.1", 0), Receiver) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        flags = ["--url", f"http://127.0.0.1:{server.server_port}", "--secret-file", tmp_path / "secret"]
        filters = ["--kind", "wallet.low_balance", "--name-prefix", books.prefix, "--until", newest(api)]
        sink(cluster, "webhook", *flags, *filters)
        server.shutdown()
    assert [event["data"]["wallet"]["alert"]["funds"] for event in received] == ["45.00", "45.00"]


def test_wallets_survive_compaction_and_a_restart(tmp_path):
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        books = open_books(api)
        given = grant(api, books, "5")["id"]
        limit(api, books, "8")
        grant(api, books, "7", expires_in_s=2)
        cluster.run("backup", "create", tmp_path / "backup")
        cluster.run("cluster", "restart", 1)
        wait_for(api, kind="credit.expired")
        receipt = api.post("transfers", books.charge("9", on_shortfall="collect"))
        assert receipt["movements"][0].pop("grants") == [{"grant_id": given, "amount": "5.00"}]
        assert receipt["movements"] == [{"amount": "8.00", "credit_amount": "5.00", "shortfall": "1.00"}]
        cluster.run("verify")


def test_a_plain_hold_for_another_payee_is_settled_in_cash(cluster, api, books):
    grant(api, books, "10")
    hold = cluster.json(
        "transfer", "create", "--debit", books.wallet, "--credit", books.bank, "--amount", 1, "--pending"
    )
    api.post(f"holds/{hold[0]['id']}/settle", {"amount": "108", "on_shortfall": "collect"})
    assert funds(api, books) == ("0.00", "10.00")


def test_funds_and_limits_stay_hidden_without_read(cluster, api, books):
    blind = Api(api.url, cluster.key("transfer"))
    limit(api, books, "5")
    blind.post("holds", books.charge("999", on_shortfall="collect"), 403)
    blind.post("transfers", books.charge("999", fallback_accounts=[books.bank]), 403)
    assert "limit" not in blind.post("transfers", books.charge("6"), 409)
