"""Payments, shares, grant payees, refusals and key spaces reach the ledger over HTTP, and their results come back."""

from typing import Any

import pytest
from gateway_support import EVERYTHING, Api, Books, Cluster, unique
from test_custody import payout
from test_wallets import funds, grant


@pytest.fixture
def provider(api: Api, books: Books) -> str:
    name = f"{books.prefix}:provider"
    api.post("accounts", {"name": name, "ledger": 978, "overdraft_limit": "0"})
    return name


def moved(receipt: Any) -> list[tuple[str, bool]]:
    return [(movement["amount"], movement.get("is_share", False)) for movement in receipt["movements"]]


def test_any_id_or_key_finds_and_refunds_a_payment(api: Api, books: Books, provider: str) -> None:
    held, settled = unique(), unique()
    grant(api, books, "1")
    hold = api.post("holds", books.charge("3", metadata={"model": "mini"}), key=held)["id"]
    assert api.get(f"payments/{hold}")["status"] == "held"
    cost = {"amount": "10", "shares": [{"account": provider, "percent": "70"}]}
    receipt = api.post(f"holds/{hold}/settle", cost, key=settled)
    assert moved(receipt) == [("10.00", False), ("7.00", True)]
    assert api.get(f"transfers/{receipt['transfer_ids'][1]}")["share_of"] == receipt["id"]

    refund = api.post(f"payments/key:{held}/refund", {"amount": "5"})
    assert (moved(refund), refund["id"]) == ([("3.50", True), ("5.00", False)], refund["transfer_ids"][1])
    assert moved(api.post(f"payments/{receipt['id']}/refund", {"amount": "1", "payee_bears": True})) == [
        ("1.00", False)
    ]

    payment = api.get(f"payments/{hold}")
    for reference in [receipt["id"], f"key:{held}", f"key:{settled}", f"key:%22{settled}%22"]:
        assert api.get(f"payments/{reference}") == payment
    assert (payment["id"], payment["status"], payment["metadata"]) == (hold, "partly_refunded", {"model": "mini"})
    amounts = [payment[name] for name in ["held", "charged", "paid_by_credit", "shared", "refunded", "shortfall"]]
    assert amounts == ["3.00", "10.00", "1.00", "7.00", "6.00", "0.00"]
    assert [(share["account_name"], share["refunded"]) for share in payment["shares"]] == [(provider, "3.50")]
    assert [step["kind"] for step in payment["timeline"]] == ["held", "charged", "refunded", "refunded"]
    for unknown in ["7" * 32, f"key:{unique()}"]:
        api.get(f"payments/{unknown}", 404)


def test_the_id_of_a_share_or_refund_names_the_whole_payment(
    cluster: Cluster, api: Api, books: Books, provider: str
) -> None:
    paid = api.post("transfers", books.charge("10", shares=[{"account": provider, "percent": "70"}]))
    share, key = paid["transfer_ids"][1], unique()
    expected = [("0.70", True), ("1.00", False)]
    assert moved(api.post(f"payments/{share}/refund", {"amount": "1"}, key=key)) == expected
    assert moved(api.post(f"payments/key:{key}/refund", {"amount": "1"})) == expected
    cluster.run("payment", "refund", share, "--amount=1")
    assert api.get(f"payments/{share}")["refunded"] == "3.00"


def test_the_guides_refund_role_shares_keys_and_pays_customers_only_refunds(
    cluster: Cluster, api: Api, books: Books, provider: str
) -> None:
    name, ticket = unique(), unique()
    cluster.run("role", "set", name, "read,support", f"refund prefix={books.shop},{provider}")
    cluster.run("role", "assign", f"client/{name}", name)
    staff = Api(api.url, cluster.run("api-key", "create", f"client/{name}"))
    paid = api.post("transfers", books.charge("10", shares=[{"account": provider, "percent": "70"}]))["id"]
    staff.post(f"payments/{paid}/refund", {"amount": "1"}, key=ticket)
    cluster.run("payment", "refund", paid, "--amount=1", "--key", ticket)
    assert api.get(f"payments/{paid}")["refunded"] == "1.00"
    staff.post("transfers", {"debit_account": books.shop, "credit_account": provider, "amount": "1"}, 403)


def test_a_company_client_does_not_become_a_tenant_unnoticed(cluster: Cluster) -> None:
    client, wide, narrow = f"client/{unique()}", unique(), unique()
    cluster.run("role", "set", wide, "read")
    cluster.run("role", "set", narrow, "read,transfer prefix=acme:")
    cluster.run("role", "assign", client, wide)
    assert "would keep the key space company" in cluster.run("role", "assign", client, narrow, status=2)
    cluster.run("role", "assign", client, narrow, "--key-space=company")
    cluster.run("role", "assign", client, narrow)


def test_a_stream_is_no_payment(api: Api, books: Books) -> None:
    key = unique()
    api.post("streams", {"payer": books.wallet, "payee": books.shop, "amount": "3", "rate": "0.001"}, key=key)
    api.get(f"payments/key:{key}", 404)


def test_every_form_of_a_charge_takes_shares(api: Api, books: Books, provider: str) -> None:
    shares = {"shares": [{"account": provider, "amount": "0.25"}, {"account": books.bank, "percent": "12.5"}]}
    holds = [api.post("holds", books.charge("2"))["id"] for _ in range(3)]
    legs = [
        books.charge("2", kind="transfer"),
        {"kind": "capture", "original_id": holds[1]},
        {"kind": "settle", "original_id": holds[2], "amount": "2"},
    ]
    receipts = [api.post("transfers", books.charge("2") | shares), api.post(f"holds/{holds[0]}/capture", shares)]
    receipts += [api.post("transactions", {"legs": [leg | shares]}) for leg in legs]
    assert [moved(receipt) for receipt in receipts] == [[("2.00", False), ("0.25", True), ("0.25", True)]] * 5
    api.post(f"transfers/{receipts[0]['id']}/refund", {"payee_bears": True})
    api.post("transactions", {"legs": [{"kind": "refund", "original_id": holds[0], "payee_bears": True}]})
    assert (api.funds(books.wallet)[0], api.funds(provider)[0]) == ("94.00", "1.25")


def test_a_bad_share_books_nothing(api: Api, books: Books, provider: str) -> None:
    paid, hold = (api.post("transfers", books.charge("1"))["id"], api.post("holds", books.charge("1"))["id"])
    for size, status in [
        ({}, 400),
        ({"percent": "1", "amount": "1"}, 400),
        ({"percent": 70}, 400),
        ({"percent": "70%"}, 400),
        ({"percent": "0.0000001"}, 400),
        ({"percent": "101"}, 422),
    ]:
        api.post("transfers", books.charge("1", shares=[{"account": provider, **size}]), status)
    api.post(f"transfers/{paid}/refund", {"shares": [{"account": provider, "percent": "1"}]}, 422)
    api.post(f"holds/{hold}/capture", {"payee_bears": True}, 422)
    assert api.funds(books.wallet) == ("99.00", "98.00")


@pytest.mark.parametrize("resource", ["payments", "transactions"])
def test_an_incurred_refund_puts_a_paid_provider_in_debt(api: Api, books: Books, provider: str, resource: str) -> None:
    paid = api.post("transfers", books.charge("1", shares=[{"account": provider, "percent": "70"}]))["id"]
    api.post("transfers", {"debit_account": provider, "credit_account": books.bank, "amount": "0.70"})
    declined = api.post(f"{resource}/{paid}/refund", {}, 409)
    assert (declined["code"], declined["cause"]) == ("exceeds_credits", "funds")
    api.post(f"{resource}/{paid}/refund", {"incurred": True})
    assert (api.funds(books.wallet)[0], api.funds(provider)[0]) == ("100.00", "-0.70")


def test_staff_refund_another_clients_payment(cluster: Cluster, api: Api, books: Books) -> None:
    key, name = unique(), unique()
    paid = Api(api.url, cluster.key(name=name)).post("transfers", books.charge("5"), key=key)["id"]
    other = api.post("transfers", books.charge("1"), key=key)["id"]
    staff = Api(api.url, cluster.key(f"read,support;transfer accounts={books.shop}"))
    several = staff.get(f"payments/key:{key}", 422)
    assert several["code"] == "several_payments" and paid in several["detail"] and other in several["detail"]
    assert staff.get(f"payments/key:{key}", client=f"client/{name}")["id"] == paid
    staff.get(f"payments/{paid}", 422, client=f"client/{name}")
    staff.post(f"payments/{paid}/refund", {})
    assert staff.get(f"payments/{paid}")["status"] == "refunded"


def test_a_grant_names_its_payees(api: Api, books: Books) -> None:
    path, gift = (f"accounts/{books.wallet}/grants", {"from_account": books.bank, "amount": "5"})
    assert "payee" in api.post(path, gift, 422)["detail"]
    prefix = f"{books.prefix}:revenue:"
    api.post("accounts", {"name": f"{prefix}search", "ledger": 978})
    api.post(path, gift | {"payee": books.shop, "payees": [prefix]})
    [shown] = api.get(f"accounts/{books.wallet}/wallet")["grants"]
    assert set(shown["payees"]) == {api.get(f"accounts/{books.shop}")["id"], prefix}
    for payee in [books.shop, f"{prefix}search", books.bank]:
        api.post("transfers", books.charge("1", credit_account=payee))
    assert funds(api, books) == ("99.00", "3.00")


def test_a_missing_or_closed_account_leaves_the_key_unused(api: Api, books: Books) -> None:
    key, name = unique(), f"{books.prefix}:late"
    top_up = {"debit_account": books.bank, "credit_account": name, "amount": "25"}
    assert api.post("transfers", top_up, 422, key)["code"] == "credit_account_not_found"
    api.post("accounts", {"name": name, "ledger": 978})
    api.post(f"accounts/{name}/close", {}, 200)
    assert api.post("transfers", top_up, 422, key)["code"] == "credit_account_already_closed"
    api.post(f"accounts/{name}/reopen", {}, 200)
    assert not api.post("transfers", top_up, key=key)["replayed"]


def test_a_declined_payment_has_its_cause(api: Api, books: Books) -> None:
    key = unique()
    api.post(f"accounts/{books.wallet}/freeze", {}, 200)
    problem = api.post("transfers", books.charge("1"), 409, key)
    assert (problem["code"], problem["cause"]) == ("debit_account_already_closed", "freeze")
    payment = api.get(f"payments/key:{key}")
    assert (payment["status"], payment["decline"]["cause"]) == ("declined", "freeze")


def test_the_companys_clients_share_keys_and_payouts(cluster: Cluster, api: Api, books: Books) -> None:
    first, second = (Api(api.url, cluster.key(EVERYTHING, key_space="company")) for _ in range(2))
    key = unique()
    first.post("transfers", books.charge("1"), key=key)
    assert second.post("transfers", books.charge("1"), key=key)["replayed"]
    started = first.post("payouts", payout(books, "10"), key=key)["id"]
    assert second.post("payouts", payout(books, "10"), key=key)["id"] == started
    assert [row["id"] for row in second.rows("payouts", account=books.wallet)] == [started]
    assert api.funds(books.wallet) == ("99.00", "89.00")
    api.get(f"payouts/{started}", 404)
    assert second.post(f"payouts/{started}/cancel", None, 200)["status"] == "cancelled"
