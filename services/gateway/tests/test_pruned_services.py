"""Edges, imports, payout workers and the treasury on a cluster that has pruned its history."""

import datetime
import json
import re
import subprocess
import time
import uuid

import pytest
from edge_support import ACT, Edge, call, endpoint, key_of, payment
from farthing import Archived, Client, NamedPayment
from farthing._proto import edge_pb2
from farthing.billing import Leg, NewAccount, Transaction
from gateway_support import ENVIRONMENT, Api, new_cluster, open_books, unique, wait_until
from test_bank_accounts import IBAN, RAILS
from test_edge_keys import received


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with new_cluster(tmp_path_factory.mktemp("pruned")) as started:
        started.run("archive", "retention", "1s", "--allow-short")
        yield started


@pytest.fixture(scope="module")
def api(cluster):
    with cluster.gateway() as url:
        yield Api(url, cluster.key())


def prune(cluster):
    """Archives everything so far. The newest changes are never sealed, so it adds some."""
    names = [unique(), unique()]
    with Client(endpoint(cluster), identity=str(cluster.directory / "certs/client-admin")) as client:
        assert all(client.open_accounts([NewAccount(name, 978) for name in names]))
        leg = Leg("transfer", debit=names[0], credit=names[1], amount="1")
        for _ in range(3):
            assert all(client.create_transactions([Transaction(unique(), [leg]) for _ in range(200)]))
    time.sleep(1.1)
    cluster.run("backup", "create", cluster.directory.parent / "archives")
    cluster.run("archive", "create", cluster.directory.parent / "archives")
    wait_until(lambda: (state := cluster.json("archive", "list"))["pruned_sequence"] == state["archived_sequence"])


def pay_by_id(edge, api, books, number):
    """Pays 1.00 under a transfer id, which a netting edge must claim."""
    accounts = [uuid.UUID(api.get(f"accounts/{name}")["id"]).int for name in (books.wallet, books.shop)]
    fields = [(value, 16) for value in (number, *accounts, 100)] + [(0, 48), (978, 4), (1, 2), (0, 10)]
    request = edge_pb2.AuthoriseRequest(transfers=b"".join(value.to_bytes(size, "little") for value, size in fields))
    reply = call(
        edge.cluster, edge.address, "edge", "/farthing.edge.v1.Edge/Authorise", request, edge_pb2.AuthoriseReply
    )
    assert reply.decisions[0].answer == edge_pb2.ANSWER_ACCEPTED


def test_an_edge_settles_and_pays_nothing_twice(cluster, api, books):
    netted, late, conflict = (open_books(api) for _ in range(3))
    with Edge(cluster) as edge, Edge(cluster) as other, Edge(cluster) as offline:
        other.allow(books, "--payment-max=5")
        old = {
            key: other.pay(books, key, amount)["id"] for key, amount in [("small", "2"), ("large", "30"), ("far", "3")]
        }
        for each in (netted, conflict):
            other.allow(each)
        pay_by_id(other, api, netted, 7001)
        other.pay(conflict, "order", "1")
        other.run("edge", "release")
        edge.allow(conflict)
        disputed = edge.pay(conflict, "order", "4")["id"]
        edge.run("edge", "release")

        offline.run("edge", "allow", late.wallet, "--min=20", "--max=20", "--valid=3s", "--grace=3s")
        assert offline.pay(late, "late", "5")["paid_by"] == "edge"
        offline.kill()
        wait_until(lambda: api.funds(late.wallet) == ("100.00", "100.00"))
        prune(cluster)
        assert "ARCHIVED" in cluster.run("transfer", "get", old["small"], status=3)

        def listed():
            wait_until(lambda: all(row["hold_id"] for row in edge.run("edge", "unpaid")))
            rows = edge.run("edge", "unpaid")
            return {row["amount"]: row["transfer_id"] for row in rows if row["reason"] == "archived_key"}

        # This edge has not seen the keys. It refers one to the ledger, accepts two and refuses one.
        edge.allow(books, "--payment-max=5")
        assert "ARCHIVED" in edge.pay(books, "large", "31", status=7)
        for key, amount in [("before", "1"), ("small", "2"), ("far", "5"), ("after", "1")]:
            assert edge.pay(books, key, amount)["paid_by"] == "edge"
        edge.run("edge", "settle")
        edge.allow(books, "--cap=1/24h")
        assert "ARCHIVED" in edge.pay(books, "large", "31", status=7)
        with Client(endpoint(cluster), identity=str(cluster.directory / "certs/client-admin")) as client:
            with pytest.raises(Archived):
                client.pay_keyed(
                    key_of(books, "large"), NamedPayment(books.wallet, books.shop, "31"), edge=edge.address
                )
        assert "key_conflict" in other.pay(books, "small", "4", status=1)
        assert received(api, books, edge) == "37.00"
        assert api.funds(books.wallet) == ("63.00", "56.00")
        unpaid = listed()
        assert unpaid == {"2.00": old["small"], "5.00": old["far"]}
        edge.run("edge", "resolve", unpaid["2.00"], "--cancel")
        edge.run("edge", "resolve", unpaid["5.00"], "--book")
        assert (api.funds(books.wallet), api.funds(books.shop)[0]) == (("58.00", "58.00"), "42.00")
        booked = edge.pay(books, "far", "5")["id"]
        assert booked != old["far"] and api.get(f"transfers/{booked}")["amount"] == "5.00"
        assert "ARCHIVED" in edge.pay(books, "small", "2", status=7)

        edge.allow(netted, "--net")
        for number in (7002, 7001, 7003):
            pay_by_id(edge, api, netted, number)
        assert received(api, netted, edge) == "3.00"
        edge.run("edge", "resolve", listed()["1.00"], "--book")
        assert (api.funds(netted.wallet), api.funds(netted.shop)[0]) == (("96.00", "96.00"), "4.00")

        edge.run("edge", "resolve", disputed, "--book")
        assert api.funds(conflict.wallet) == ("95.00", "95.00")
        assert edge.run("edge", "unpaid") == []

        offline.start()
        assert received(api, late, offline) == "5.00"
        assert api.funds(late.wallet) == ("95.00", "95.00")


def test_scorers_start_and_learn_from_retained_payments(cluster, api, books):
    def score(edge):
        return edge.run("risk", "score", *payment(books))["probability"]

    with Edge(cluster, *ACT) as old:
        old.allow(books)
        archived = old.pay(books, "old", "5")["id"]
        old.run("edge", "release")
        old.run("risk", "report", archived)
        old.await_replay(verdicts=1, labels=1)
        prune(cluster)
        old.restart(lose_disk=True)
        old.allow(books)
        retained = old.pay(books, "new", "5")["id"]
        old.run("edge", "release")
        replay = subprocess.run([*old.command, "--replay"], env=ENVIRONMENT, capture_output=True, text=True)
        assert replay.returncode == 1 and "archived in" in replay.stderr
        with Edge(cluster, *ACT) as cold, Edge(cluster, *ACT, "--load-history") as warm:
            before = score(cold), score(warm)
            warm.run("risk", "report", retained)
            wait_until(lambda: score(cold) > before[0] and score(warm) > before[1])


def test_an_import_books_archived_rows_once(cluster, api, books, tmp_path):
    def load(numbers, *flags, text="{}", status=0):
        rows = [
            f"{text.format(n)},2026-03-01T10:{n // 60:02}:{n % 60:02}Z,{books.bank},{books.shop},1" for n in numbers
        ]
        (tmp_path / "in.csv").write_text("\n".join(["payment_id,time,customer_id,terminal_id,amount", *rows]))
        command = ["import", tmp_path / "in.csv", "--ledger=978", "--currency=EUR", *flags]
        if status:
            return cluster.run(*command, status=status)
        report = cluster.json(*command)
        return report["created"], report["existed"] + report["rows_passed_over"]

    # An earlier test may have archived this period.
    assert load(range(1, 41), "--named-accounts", "--allow-similar") == (40, 0)
    prune(cluster)
    assert load(range(1, 41), "--named-accounts") == (0, 40)
    assert "archived periods" in load(range(21, 101), "--named-accounts", status=1)
    assert load(range(21, 101), "--named-accounts", "--allow-similar") == (60, 20)
    assert load([101], "--named-accounts", "--allow-similar") == (1, 0)
    # Respelled ids of archived rows, and new ids for retained ones.
    for numbers, text in [(range(1, 21), "{:04}"), (range(41, 101), "x{}"), ([101], "x{}")]:
        assert "looks like a copy" in load(numbers, "--named-accounts", text=text, status=1)
    assert api.funds(books.shop)[0] == "101.00"
    assert load([5, 102], "--exact-names", "--skip-changed", "--allow-similar") == (1, 1)


def message(name, root, body):
    header = f"<GrpHdr><MsgId>{unique()}</MsgId><CreDtTm>2026-01-01T00:00:00Z</CreDtTm><NbOfTxs>1</NbOfTxs></GrpHdr>"
    return f'<Document xmlns="urn:iso:std:iso:20022:tech:xsd:{name}"><{root}>{header}{body}</{root}></Document>'


def test_payouts_deposits_and_the_proof_continue(cluster, api, books, tmp_path):
    for name in ["out", "staging", "in"]:
        (tmp_path / name).mkdir()
    deposits = 'deposits = { ledger = 978, wallet_codes = [1], report = "mt940" }, poll_ms'
    (tmp_path / "rails.toml").write_text(
        RAILS.format(name="sepa", iban=IBAN, path=tmp_path).replace("poll_ms", deposits)
    )
    day = f"{datetime.datetime.now(datetime.UTC):%y%m%d}"

    def deliver(text):
        (tmp_path / "report").write_text(text)
        (tmp_path / "report").rename(tmp_path / "in" / unique())

    def statement(number, opening, closing, *lines):
        entries = "".join(f":61:{day}{line}\n" for line in lines)
        deliver(
            f":20:S{number}\n:25:{IBAN}\n:28C:{number}\n:60F:C{day}EUR{opening},00\n{entries}:62F:C{day}EUR{closing},00\n-\n"
        )
        wait_until(
            lambda: (proof := api.get("bank-accounts/pay/proof"))["passed"] and proof["bank_balance"] == f"{closing}.00"
        )

    def start(amount):
        party = {"name": "Ada", "account": "DE89370400440532013000"}
        body = {"debit_account": books.wallet, "amount": amount, "currency": "EUR"}
        return api.post("payouts", body | {"payer": {"name": "Example BV", "account": IBAN}, "payee": party})["id"]

    def order():
        wait_until(lambda: list((tmp_path / "out").glob("*.xml")))
        [file] = (tmp_path / "out").glob("*.xml")
        return re.findall("<EndToEndId>(.+?)<", file.rename(tmp_path / file.name).read_text())[0]

    def status(payout):
        return api.get(f"payouts/{payout}")["status"]

    with cluster.background("payout", "run", "--rails", tmp_path / "rails.toml"):
        wait_until(lambda: api.rows("bank-accounts"))
        cluster.run("bank", "fund", "pay", "--amount=500", "--from", books.bank, "--key=capital")
        statement(1, 0, 507, "C500,00NTRFNONREF//B1", f"C7,00NTRFNONREF//B2\n:86:{books.wallet}")
        returned = start("10")
        first = order()
        statement(2, 507, 497, f"D10,00NTRFNONREF//B3\n:86:EREF+{first}")
        wait_until(lambda: status(returned) == "paid")
    waiting = start("20")
    prune(cluster)
    assert api.get("bank-accounts/pay/proof")["passed"]
    top_up = api.get(f"accounts/{books.wallet}")["deposit_reference"]

    with cluster.background("payout", "run", "--rails", tmp_path / "rails.toml"):
        second = order()
        amount = (
            '<RtrdIntrBkSttlmAmt Ccy="EUR">10.00</RtrdIntrBkSttlmAmt><RtrRsnInf><Rsn><Cd>AC04</Cd></Rsn></RtrRsnInf>'
        )
        deliver(
            message("pacs.004.001.09", "PmtRtr", f"<TxInf><OrgnlEndToEndId>{first}</OrgnlEndToEndId>{amount}</TxInf>")
        )
        wait_until(lambda: status(returned) == "returned")
        lines = [f"C10,00NRTINONREF//B4\n:86:EREF+{first}", f"D20,00NTRFNONREF//B5\n:86:EREF+{second}"]
        statement(3, 497, 490, *lines, f"C3,00NTRFNONREF//B6\n:86:{top_up}")
        wait_until(lambda: status(waiting) == "paid")
        assert api.funds(books.wallet) == ("90.00", "90.00")
        for reference, amount in [("B2", "7.00"), ("B6", "3.00")]:
            assert amount in cluster.run("bank", "deposit", reference)


def test_the_treasury_moves_funds_between_pruned_accounts(cluster, api, books, tmp_path):
    rules = "prices.EUR = 1_000_000\nlimits = { cost_per_day = { EUR = 100 }, amount_min = 1, cool_down_s = 0 }\n"
    for pool, name, lowest, target in [("a", books.wallet, 0, 1000), ("b", books.shop, 2000, 3000)]:
        rules += f'[[pools]]\nid = "{pool}"\naccount = "{api.get(f"accounts/{name}")["id"]}"\ncurrency = "EUR"\n'
        rules += f'holds = "credits"\nlowest = {lowest}\ntarget = {target}\nhighest = 20000\nforecast_h = 6\n'
    (tmp_path / "rules.toml").write_text(rules + '[[ways]]\nfrom = "a"\nto = "b"\nrail = "books"\nmost = 10000\n')
    cluster.run("treasury", "rules", tmp_path / "rules.toml")
    cluster.run("treasury", "run", "--once")
    assert api.funds(books.shop)[0] == "30.00"
    api.post("transfers", {"debit_account": books.shop, "credit_account": books.bank, "amount": "30"})
    prune(cluster)
    cluster.run("treasury", "run", "--once")
    assert (api.funds(books.wallet)[0], api.funds(books.shop)[0]) == ("40.00", "30.00")
    for command in ["status", "trades"]:
        cluster.run("treasury", command)


@pytest.mark.usefixtures("books")
def test_the_treasury_learns_of_a_trade_that_ended_before_an_archive(cluster, api, tmp_path):
    cluster.run("ledger", "create", "840", "--currency=USD", "--scale=2")
    euros, dollars, capital = (unique() for _ in range(3))
    for name, ledger in [(euros, 978), (dollars, 840), (capital, 978)]:
        api.post("accounts", {"name": name, "ledger": ledger})
    api.post("transfers", {"debit_account": euros, "credit_account": capital, "amount": "100"})
    rules = "prices = { EUR = 1_000_000, USD = 500_000 }\n"
    rules += "limits = { cost_per_day = { EUR = 100 }, amount_min = 1, cool_down_s = 3600 }\n"
    for name, currency, lowest, target in [(euros, "EUR", 0, 1000), (dollars, "USD", 2000, 3000)]:
        rules += f'[[pools]]\nid = "{currency}"\naccount = "{api.get(f"accounts/{name}")["id"]}"\n'
        rules += f'currency = "{currency}"\nlowest = {lowest}\ntarget = {target}\nhighest = 20000\nforecast_h = 6\n'
    (tmp_path / "rules.toml").write_text(rules + '[[ways]]\nfrom = "EUR"\nto = "USD"\nrail = "books"\nmost = 10000\n')
    cluster.run("treasury", "rules", tmp_path / "rules.toml")
    cluster.run("treasury", "run", "--once")
    [trade] = cluster.json("treasury", "trades")
    cluster.run("treasury", "reject", trade["id"])
    prune(cluster)
    cluster.run("treasury", "run", "--once")
    with Client(endpoint(cluster), identity=str(cluster.directory / "certs/client-admin")) as client:
        [journal] = client.lookup_records(9, [b"journal/\0"])
    moves = json.loads(journal.value[4:])["moves"]
    assert [move["standing"] for move in moves if move["id"] == trade["id"]] == ["failed"]
