"""Bank accounts have names, on the command line and over HTTP."""

import datetime
import pathlib
from collections.abc import Iterator

import pytest
from gateway_support import Api, Books, Cluster, new_cluster, open_books, wait_until

IBAN = "NL91ABNA0417164300"
RAILS = """
[[rail]]
name = "{name}"
adapter = "sepa"
currencies.EUR.amount_max = 100000
[rail.settings]
bank_account = "pay"
debtor = {{ name = "Example BV", account = "{iban}" }}
files = {{ outbox = "{path}/out", staging = "{path}/staging", inbox = "{path}/in", poll_ms = 100 }}
"""
PARTNER = """
[[rail]]
name = "partner"
adapter = "simulated"
currencies = { EUR.amount_max = 100000, USD.amount_max = 100000 }
settings = { seed = 1, conditions = [{ success_rate = 1.0 }] }
"""
Site = tuple[Cluster, Api, Books, pathlib.Path]


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    path = tmp_path_factory.mktemp("bank")
    for name in ["out", "staging", "in"]:
        (path / name).mkdir()
    rails = [RAILS.format(name=name, iban=IBAN, path=path) for name in ["fast", "slow"]]
    (path / "rails.toml").write_text("".join(rails) + PARTNER)
    with new_cluster(tmp_path_factory.mktemp("cluster")) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        books = open_books(api)
        api.post("ledgers", {"number": 840, "currency": "USD", "scale": 6})
        with cluster.background("payout", "run", "--rails", path / "rails.toml"):
            wait_until(lambda: [len(row["positions"]) for row in api.rows("bank-accounts")] == [2, 1])
            yield cluster, api, books, path


def test_funding_is_booked_once_and_confirmed_by_a_statement(site: Site) -> None:
    cluster, api, books, path = site
    for name in ["pay", "fast"]:
        cluster.run("bank", "fund", name, "--amount=500", "--from", books.bank, "--key=capital")
    cluster.run("bank", "fund", "pay", "--amount=600", "--from", books.bank, "--key=capital", status=1)
    row = cluster.json("bank", "accounts")[-1]
    assert (row["name"], row["rails"], row["number"]) == ("pay", ["fast", "slow"], IBAN)
    assert (row["balance"], row["reserved"], row["arriving"], row["confirmed"]) == ("500.00", "0.00", "0.00", "0.00")
    [funding] = api.rows("transfers", account=row["account_id"])
    assert funding["code"] == 60010
    assert not api.get("bank-accounts/pay/proof")["passed"]

    day = f"{datetime.date.fromisoformat(funding['created_at'][:10]):%y%m%d}"
    statement = path / "statement"
    statement.write_text(
        f":20:A\n:25:{IBAN}\n:28C:1\n:60F:C{day}EUR0,00\n:61:{day}C500,00NTRFNONREF//B1\n:62F:C{day}EUR500,00\n-\n"
    )
    cluster.run("reconcile", "--statement", statement, "--account=bank/pay")
    statement.rename(path / "in/statement")
    wait_until(lambda: api.get("bank-accounts/pay/proof")["passed"])
    proof = api.get("bank-accounts/slow/proof")
    assert (proof["bank_account"], proof["bank_balance"], proof["moves"]) == ("pay", "500.00", [])
    page = api.get("bank-accounts", limit=1)
    [pay] = api.get("bank-accounts", limit=1, cursor=page["next_cursor"])["data"]
    assert pay["positions"][0]["confirmed"] == "500.00"


def test_funding_refuses_what_no_bank_would_show(site: Site) -> None:
    cluster, api, books, _ = site
    api.post("accounts", {"name": "dollars", "ledger": 840})
    for flags, problem in [
        ("pay --amount=5 --from=bank/partner/978", "tells no bank"),
        ("partner --amount=5 --from=slow", "write bank/slow"),
        ("partner --amount=5.001 --from=dollars", "decimals"),
        ("partner --amount=5 --from=dollars --ledger=978", "is on ledger 840"),
        ("pay --amount=5 --from=dollars", "only on 978"),
        (f"other --amount=5 --from={books.bank}", "not found"),
    ]:
        assert problem in cluster.run("bank", "fund", *flags.split(), status=2)


def test_a_bank_account_does_not_shadow_an_account(site: Site) -> None:
    cluster, api, _, _ = site
    api.post("accounts", {"name": "partner", "ledger": 840})
    for command in ["transfer", "transaction"]:
        cluster.run(command, "create", "--debit=bank/partner/840", "--credit=partner", "--amount=7")
    position = api.rows("bank-accounts")[0]["positions"][0]
    assert (position["ledger"], position["balance"], position["confirmed"]) == (840, "14.00", None)
    assert position["account_id"] in cluster.run("account", "get", "bank/partner/840")
    assert position["account_id"] not in cluster.run("account", "get", "partner")
    assert "14.000000" in cluster.run("account", "statement", "bank/partner/840")
    assert "840, 978" in cluster.run("account", "get", "bank/partner", status=2)


def test_the_routes_need_the_callers_permission(site: Site) -> None:
    cluster, api, _, _ = site
    for grant, status in [("read", 403), ("read,request_payouts", 403), ("read,settle", 200)]:
        caller = Api(api.url, cluster.key(grant))
        caller.get("bank-accounts", status)
        caller.get("bank-accounts/pay/proof", status)
    api.get("bank-accounts/partner/proof", 404)
