"""HTTP and the command line tell apart the causes of `exceeds_credits`."""

import pytest
from edge_support import Edge
from gateway_support import Api, Books, Cluster, unique
from test_custody import payout
from test_wallet_options import pay, warnings
from test_wallets import grant, limit


@pytest.mark.parametrize(
    ("amount", "name", "cause"),
    [
        (60, "limit", "limit of 50.00 per lifetime"),
        (110, "unusable_credit", "include granted credit"),
        (130, "funds", "insufficient"),
    ],
)
def test_every_debit_names_its_cause(
    cluster: Cluster, api: Api, books: Books, amount: int, name: str, cause: str
) -> None:
    stream = {"payer": books.wallet, "payee": books.shop, "amount": "1", "rate": "0.00000001"}
    running, text = api.post("streams", stream)["id"], str(amount)
    grant(api, books, "20", payee=books.bank)
    limit(api, books, "50" if name == "limit" else "500")
    limit(api, books, "1", spender="someone-else")
    bulk = {"transactions": [{"key": unique(), "legs": [books.charge(text, kind="transfer")]}]}
    for problem in [
        api.post("transfers", books.charge(text), 409),
        api.post("bulk/transactions", bulk, 200)["results"][0]["error"],
        api.post("streams", stream | {"amount": text}, 409),
        api.post(f"streams/{running}/top-up", {"amount": text}, 409),
        api.post("payouts", payout(books, text), 409),
    ]:
        assert cause in problem["detail"] and problem["cause"] == name
        assert (problem["code"], "limit" in problem) == ("exceeds_credits", amount == 60)
    link = f"debit={books.wallet} credit={books.shop} amount="
    payee = ["--currency", "EUR", "--to", "Ann", "--to-account", "DE89370400440532013000"]
    for command in [
        ["transfer", "create", "--debit", books.wallet, "--credit", books.shop, "--amount", amount],
        pay(books, amount, "--key", unique()),
        ["transfer", "chain", f"{link}40", f"{link}{amount - 40}"],
        ["stream", "top-up", running, "--amount", amount],
        ["payout", "create", "--from", books.wallet, "--amount", amount, *payee],
    ]:
        assert cause in cluster.run(*command, status=1)


def test_a_grant_and_a_whole_refund_name_the_limit(cluster: Cluster, api: Api, books: Books) -> None:
    top_up = api.rows("transfers", account=books.wallet)[0]["id"]
    limit(api, books, "5")
    gift = {"from_account": books.wallet, "amount": "6", "payee": books.shop}
    api.post("accounts", {"name": books.prefix, "ledger": 978, "overdraft_limit": "0"})
    assert api.post(f"accounts/{books.prefix}/grants", gift, 409)["limit"]["amount"] == "5.00"
    # A role that manages wallets would pass the limit.
    bound, flags = cluster.tenant(api.url, "read,transfer")
    assert bound.post(f"transactions/{top_up}/refund", {}, 409)["limit"]["amount"] == "5.00"
    assert "limit of 5.00" in cluster.run(*flags, "transaction", "refund", top_up, status=1)
    api.post(f"transactions/{top_up}/refund", {})


def test_a_caller_without_read_is_told_no_cause(cluster: Cluster, api: Api, books: Books) -> None:
    blind, flags = cluster.tenant(api.url, "transfer")
    limit(api, books, "5")
    for amount in [6, 600]:
        stream = {"payer": books.wallet, "payee": books.shop, "amount": str(amount), "rate": "1"}
        for text in [
            blind.post("transfers", books.charge(str(amount)), 409)["detail"],
            blind.post("streams", stream, 409)["detail"],
            cluster.run(*flags, *pay(books, amount, "--key", unique()), status=1),
        ]:
            assert "usable funds or one of its spending limits" in text


def test_an_edge_names_the_limit(cluster: Cluster, api: Api, books: Books) -> None:
    with Edge(cluster) as edge:
        allow = ["edge", "allow", books.wallet, "--edge", edge.address, "--max=20"]
        assert "warning" not in warnings(cluster, *allow)
        edge.run("edge", "release")
        limit(api, books, "5")
        assert "limit of 5.00" in warnings(cluster, *allow, "--min=20")
        assert "limit of 5.00" in edge.pay(books, unique(), "10", status=1)
        limit(api, books, "1", spender="agent")
        assert "spender limits" in warnings(cluster, *allow, "--min=20")
