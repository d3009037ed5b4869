"""A currency stands for its ledger, if no other ledger has it."""

import pytest
from gateway_support import Api, new_cluster

FILTERED = [
    "accounts",
    "transfers",
    "streams",
    "payouts",
    "lookup/payouts",
    "events",
    "events/decoded",
    "reports/totals",
    "reports/trial-balance",
    "reports/liabilities",
    "reports/periods",
    "reports/journal",
]


@pytest.fixture(scope="module")
def own(tmp_path_factory):
    with new_cluster(tmp_path_factory.mktemp("currencies")) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key())
        for number, currency in [(1, "USD"), (2, "EUR"), (3, "GBP"), (4, "GBP")]:
            api.post("ledgers", {"number": number, "currency": currency, "scale": 6})
        yield api


def test_an_account_is_opened_in_a_currency(own):
    own.post("accounts", {"name": "euros", "ledger": "EUR"})
    own.post("accounts", {"name": "dollars", "ledger": "USD"})
    assert [own.get(f"accounts/{name}")["ledger"] for name in ["dollars", "euros"]] == [1, 2]
    assert [row["name"] for row in own.rows("accounts", ledger="EUR")] == ["euros"]
    assert own.rows("accounts", ledger="USD") == own.rows("accounts", ledger=1)


@pytest.mark.parametrize(
    ("ledger", "status", "detail"),
    [("GBP", 422, "3 or 4"), ("CHF", 422, "no ledger"), *((bad, 400, "expected") for bad in ["usd", "1", "", 0])],
)
def test_anything_else_opens_nothing(own, ledger, status, detail):
    assert detail in str(own.post("accounts", {"name": "other", "ledger": ledger}, status=status))
    own.get("accounts/other", status=404)


@pytest.mark.parametrize("path", FILTERED)
def test_an_unknown_currency_does_not_widen_a_filter(own, path):
    own.get(path, ledger="USD")
    assert "no ledger has the currency CHF" in str(own.get(path, status=422, ledger="CHF"))
