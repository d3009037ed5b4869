"""No API key can free a payout's funds, and `request_payouts` gives nothing but payouts."""

import time

import pytest
from gateway_support import Api, Books, Cluster, new_cluster, open_books

PARTY = {"name": "Payee", "account": "12345678"}


def payout(books: Books, amount: str, **more) -> dict:
    return {"debit_account": books.wallet, "amount": amount, "currency": "EUR", "payer": PARTY, "payee": PARTY, **more}


@pytest.mark.parametrize("action", ["void", "capture"])
def test_a_settle_key_cannot_end_the_hold(cluster: Cluster, api: Api, books: Books, action: str) -> None:
    hold = api.post("payouts", payout(books, "100.00"))["id"]
    assert "belongs to payout" in api.post(f"holds/{hold}/{action}", {}, 403)["detail"]
    cluster.run("transfer", "create", "--void", hold, status=1)
    assert api.post("transfers", books.charge("99.99"), 409)["code"] == "exceeds_credits"
    api.post(f"payouts/{hold}/cancel", None, 200)
    assert api.funds(books.wallet) == ("100.00", "100.00")


def test_a_paid_payout_comes_back_once(cluster: Cluster, api: Api, books: Books, tmp_path) -> None:
    rails = tmp_path / "rails.toml"
    rails.write_text(
        '[[rail]]\nname = "custody"\nadapter = "simulated"\ncurrencies.EUR.amount_max = 100000\n'
        "settings = { seed = 1, conditions = [{ success_rate = 1.0 }] }\n"
    )
    deadline = time.monotonic() + 60
    with cluster.background("payout", "run", "--rails", rails):
        while not (accounts := api.rows("accounts", code=60003, ledger=978)):
            assert time.monotonic() < deadline
        for account in accounts:
            api.post("transfers", {"debit_account": account["id"], "credit_account": books.bank, "amount": "100.00"})
        started = api.post("payouts", payout(books, "100.00"))["id"]
        while api.get(f"payouts/{started}")["status"] != "paid":
            assert time.monotonic() < deadline
    for balance in ["0.00", "100.00"]:
        last = api.rows("transfers", account=books.wallet)[-1]["id"]
        assert api.post(f"transfers/{last}/refund", {}, 409)["code"] == "not_refundable"
        assert api.funds(books.wallet) == (balance, balance)
        cluster.run("payout", "tell", started, "returned", status=0 if balance == "0.00" else 3)
    found = api.get(f"lookup/payouts/{started}")
    assert (found["status"], found["rail"], found["last_failure"]) == ("returned", "custody", "recorded_by_operator")
    assert books.wallet in cluster.run("payout", "get", started)


def test_request_payouts_honours_its_limits(cluster: Cluster, api: Api, books: Books) -> None:
    unfunded = payout(books, "1.00", debit_account=books.shop)
    assert api.post("payouts", unfunded, 409)["code"] == "exceeds_credits"
    api.post("transfers", books.charge("1.00", debit_account=books.bank))
    other = api.post("payouts", unfunded)["id"]
    limited = Api(api.url, cluster.key(f"read,request_payouts accounts={books.wallet} amount-max=5000"))
    started = limited.post("payouts", payout(books, "50.00"), key="once")["id"]
    assert limited.post("payouts", payout(books, "50.00"), key="once")["id"] == started
    assert limited.get(f"payouts/{started}")["status"] == "ready"
    limited.post("payouts", payout(books, "50.01"), 403)
    limited.post("payouts", payout(books, "1.00", code=60011), 403)
    limited.post("transfers", books.charge("1.00"), 403)
    limited.post(f"payouts/{started}/cancel", None, 403)
    assert api.funds(books.wallet) == ("100.00", "50.00")
    for id in [other, started]:
        cluster.run("payout", "cancel", id)


@pytest.mark.parametrize("grant", ["read,request_payouts", "read,request_payouts prefix={}", "read,transfer,settle"])
def test_the_first_payout_needs_no_worker(grant: str, tmp_path) -> None:
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        books = open_books(api)
        shop = Api(url, cluster.key("read;request_payouts ledgers=840", "shop"))
        shop.post("payouts", payout(books, "10.00"), 403, "first")
        assert api.rows("accounts", code=60001) == []

        grant = grant.format(books.prefix)
        cluster.run("role", "set", "shop", grant)
        assert shop.post("payouts", payout(books, "10.00"), key="first")["status"] == "ready"
        assert api.funds(books.wallet) == ("100.00", "90.00")

        # The permission covers only the account that a worker would open.
        [transit] = api.rows("accounts", code=60001)
        _, flags = cluster.tenant(url, grant)
        create = [*flags, "account", "create", "--ledger=978", "--code=60001"]
        for changed in [["--id=7"], ["--id", transit["id"], "--user-data-32=1"]]:
            assert "PERMISSION_DENIED" in cluster.run(*create, *changed, status=3)
