"""One history with every kind of decoded event, read through every interface."""

import dataclasses
import http.server
import itertools
import json
import pathlib
import re
import threading
import time
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

import duckdb
import pytest
from decoded_support import KINDS, ROOT, balances, events, kinds, lines, newest, sink, wait_for
from gateway_support import EVERYTHING, TIMEOUT_S, Api, Books, Cluster, new_cluster, open_books, wait_until

IBAN = "NL91ABNA0417164300"
RAILS = """
[[rail]]
name = "fast"
adapter = "simulated"
currencies.EUR.amount_max = 100000
settings = { seed = 1, conditions = [{ success_rate = 1.0 }] }
[[rail]]
name = "rejecting"
adapter = "simulated"
only_if_named = true
currencies.EUR.amount_max = 100000
settings.conditions = [{ success_rate = 0.0, failures = { invalid_destination = 1.0 } }]
[[rail]]
name = "sepa"
adapter = "sepa"
currencies.EUR.amount_max = 100000
[rail.settings]
debtor = { name = "Example BV", account = "IBAN", bank = "ABNANL2A" }
[rail.settings.files]
outbox = "DIR/outbox"
staging = "DIR/staging"
inbox = "DIR/inbox"
poll_ms = 100
deposits = { ledger = 978, wallet_codes = [1], report = "camt.054" }
"""


@dataclasses.dataclass
class History:
    cluster: Cluster
    api: Api
    books: Books
    end: int
    events: list[Any]

    def of(self, name: str) -> list[Any]:
        return [event for event in self.events if name in event]


def notification(*texts: str) -> str:
    """A camt.054 report with credits of 1.00, 2.00 and so on."""
    day = time.strftime("%Y-%m-%d", time.gmtime())
    entries = "".join(
        f'<Ntry><Amt Ccy="EUR">{number}.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>'
        f"<BookgDt><Dt>{day}</Dt></BookgDt><AcctSvcrRef>R{number}</AcctSvcrRef><BkTxCd/>"
        f"<NtryDtls><TxDtls><RmtInf><Ustrd>{text}</Ustrd></RmtInf></TxDtls></NtryDtls></Ntry>"
        for number, text in enumerate(texts, 1)
    )
    return (
        '<?xml version="1.0"?><Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.054.001.08"><BkToCstmrDbtCdtNtfctn>'
        f"<GrpHdr><MsgId>M</MsgId><CreDtTm>{day}T00:00:00Z</CreDtTm></GrpHdr><Ntfctn><Id>N</Id>"
        f"<Acct><Id><IBAN>{IBAN}</IBAN></Id></Acct>{entries}</Ntfctn></BkToCstmrDbtCdtNtfctn></Document>"
    )


def use_a_payee_and_schedules(api: Api, books: Books) -> None:
    wallet, party = "sellers:ada", {"name": "Payee", "account": IBAN}
    api.post("accounts", {"name": wallet, "ledger": 978})
    api.post("transfers", {"debit_account": books.bank, "credit_account": wallet, "amount": "2"})
    api.post(f"accounts/{wallet}/payee", {"payee": party}, 200)
    payout = {"debit_account": wallet, "amount": "1", "currency": "EUR", "payer": party, "payee": party}
    api.post("payouts", payout | {"rail": "rejecting"})
    wait_for(api, kind="payee.suspended")
    for action, body in [("resume", {}), ("erase", None)]:
        api.post(f"accounts/{wallet}/payee/{action}", body, 200)
    # One run waits for a payee, and the other finds no wallet. Each finishes once its schedule is deleted.
    for name in ["sellers", "nobody"]:
        api.post(f"payout-schedules/{name}", {"prefix": f"{name}:", "ledger": 978}, 200)
        api.post(f"payout-schedules/{name}/trigger", None, 200)
    for kind in ["updated", "failed"]:
        wait_for(api, kind=f"payout_run.{kind}")
    for name in ["sellers", "nobody"]:
        api.post(f"payout-schedules/{name}/delete", None, 200)
    wait_until(lambda: len(events(api, kind="payout_run.finished")) == 2)


def use_the_bank(cluster: Cluster, api: Api, books: Books, folder: pathlib.Path) -> None:
    for name in ("outbox", "staging", "inbox"):
        (folder / name).mkdir()
    (folder / "inbox/credits.xml").write_text(notification(books.wallet, "rent", "unknown"))
    (folder / "rails.toml").write_text(RAILS.replace("IBAN", IBAN).replace("DIR", str(folder)))
    with cluster.background("payout", "run", "--rails", folder / "rails.toml"):
        wait_for(api, kind="deposit")
        for rail in api.rows("accounts", code=60003, ledger=978):
            api.post("transfers", {"debit_account": rail["id"], "credit_account": books.bank, "amount": "50"})
        after, party = newest(api), {"name": "Payee", "account": IBAN}
        api.post(
            "payouts",
            {
                "debit_account": books.wallet,
                "amount": "10",
                "currency": "EUR",
                "payer": party,
                "payee": party,
                "rail": "fast",
            },
        )
        wait_for(api, after=after, kind="hold.captured")
        use_a_payee_and_schedules(api, books)
    rent, unknown = (it["deposit"]["id"] for it in events(api, kind="deposit.suspended"))
    cluster.run("bank", "clear", rent, "--to", books.wallet)
    cluster.run("bank", "clear", unknown, "--already-booked")


def trade(cluster: Cluster, api: Api, books: Books) -> None:
    api.post("ledgers", {"number": 392, "currency": "JPY", "scale": 0})
    api.post("accounts", {"name": "yen:pool", "ledger": 392})
    cluster.run(*"account create --id 7 --ledger 392 --code 1".split())
    yen = {"kind": "transfer", "debit_account": "yen:pool", "credit_account": f"{7:032x}", "amount": "1600"}
    order = api.post(
        "transactions",
        {"legs": [books.charge("9.70", kind="transfer"), yen], "description": 'a\n\n"b"\x1b'},
        key="order-7",
    )
    cluster.run(*"account update 7 --name yen:late".split())
    api.post(f"transfers/{order['id']}/refund", {"amount": "2"})
    for action, body in [("capture", {"amount": "3"}), ("void", {})]:
        api.post(f"holds/{api.post('holds', books.charge('5'))['id']}/{action}", body)
    api.post("holds", books.charge("4"))
    api.post("holds", books.charge("6", timeout_s=1))
    stream = api.post("streams", {"payer": books.wallet, "payee": books.shop, "amount": "20", "rate": "0.05"})["id"]
    wait_for(api, kind="hold.expired")
    deadline = time.monotonic() + TIMEOUT_S
    while api.get(f"streams/{stream}")["due"] == "0.00":
        assert time.monotonic() < deadline
    for action, body in [
        ("pause", None),
        ("set-rate", {"rate": "0.0125"}),
        ("resume", None),
        ("top-up", {"amount": "1"}),
        ("settle", None),
        ("close", None),
    ]:
        api.post(f"streams/{stream}/{action}", body, 200)
    closing = "transfer create --debit yen:late --credit yen:pool --amount 0 --ledger 392 --pending --closing-debit"
    for action in ["freeze", "unfreeze"]:
        cluster.run("account", action, "yen:late")
    cluster.run(*f"{closing} --code 1".split())


def use_a_wallet(api: Api, books: Books) -> None:
    api.post("accounts", {"name": "promoted", "ledger": 978, "overdraft_limit": "0"})
    grant = {"from_account": books.bank, "amount": "5", "payee": books.shop}
    usage = {"quantities": {"input_tokens": 12}, "spenders": ["key:1", "model:mini"]}
    lasting = api.post("accounts/promoted/grants", grant)["id"]
    api.post("accounts/promoted/alert", {"below": "1"}, 200)
    api.post("accounts/promoted/limits", {"period": "day", "amount": "9", "thresholds": [10]}, 200)
    api.post("transfers", {"debit_account": "promoted", "credit_account": books.shop, "amount": "1", **usage})
    api.post("accounts/promoted/limits/remove", {"period": "day"}, 200)
    api.post(f"grants/{lasting}/revoke", {})
    api.post("accounts/promoted/grants", grant | {"expires_in_s": 1})
    wait_for(api, kind="credit.expired")


@pytest.fixture(scope="module")
def history(tmp_path_factory: pytest.TempPathFactory) -> Iterator[History]:
    folder = tmp_path_factory.mktemp("history")
    with new_cluster(folder) as cluster, cluster.gateway() as url:
        api = Api(url, cluster.key(f"{EVERYTHING},manage_payees"))
        books = open_books(api)
        trade(cluster, api, books)
        use_a_wallet(api, books)
        use_the_bank(cluster, api, books, folder)
        # The history ends with records that have no event.
        cluster.key()
        yield History(cluster, api, books, newest(api), events(api))


def test_every_kind_occurs_and_every_transfer_appears_once(history: History) -> None:
    assert set(kinds(history.events)) == set(KINDS)
    legs = [leg["id"] for event in history.events for leg in event["legs"] if leg["kind"] != "expiry"]
    assert legs == [it["id"] for it in history.api.rows("transfers")]


def test_streams(history: History) -> None:
    found = history.of("stream")
    assert [(it["kind"], it["stream"]["state"], it["stream"]["rate"], it["stream"]["funded"]) for it in found] == [
        ("stream.opened", "running", "0.05", "20.00"),
        ("stream.updated", "paused", "0.05", "20.00"),
        ("stream.updated", "paused", "0.0125", "20.00"),
        ("stream.updated", "running", "0.0125", "20.00"),
        ("stream.funded", "running", "0.0125", "21.00"),
        ("stream.settled", "running", "0.0125", "21.00"),
        ("stream.closed", "closed", "0.0125", "21.00"),
    ]
    assert balances(found[0])[history.books.wallet] == "69.30"
    assert found[-1]["legs"][-1]["amount"] == found[-1]["stream"]["refunded"]


def test_payouts(history: History) -> None:
    found = [it["payout"] for it in history.of("payout") if it["payout"]["amount"] == "10.00"]
    assert list(dict.fromkeys(it["status"] for it in found)) == ["ready", "sent", "paid"]
    paid = found[-1]
    assert (paid["amount"], paid["rail"], paid["debit_account_name"]) == ("10.00", "fast", history.books.wallet)
    legs = [leg for event in history.events for leg in event["legs"] if leg.get("payout_id") == paid["id"]]
    assert [leg["kind"] for leg in legs if leg["debit_account_name"]] == ["hold", "capture"]


def test_payout_runs(history: History) -> None:
    found = [(it["payout_run"], it["kind"].removeprefix("payout_run.")) for it in history.of("payout_run")]
    for schedule, expected in [
        ("sellers", [("started", "running", 0), ("updated", "waiting", 1), ("finished", "finished", 0)]),
        ("nobody", [("started", "running", 0), ("failed", "failed", 0), ("finished", "finished", 0)]),
    ]:
        assert [(kind, run["status"], run["waiting"]) for run, kind in found if run["schedule"] == schedule] == expected
    assert [run["problem"] for run, _ in found if run["problem"]] == ["prefix: no account on ledger 978 has 'nobody:'"]


def test_deposits(history: History) -> None:
    found, wallet = history.of("deposit"), history.books.wallet
    assert [
        (it["kind"], it["deposit"]["bank_reference"], leg["amount"], leg["credit_account_name"])
        for it in found
        for leg in it["legs"]
    ] == [
        ("deposit.credited", "R1", "1.00", wallet),
        ("deposit.suspended", "R2", "2.00", None),
        ("deposit.suspended", "R3", "3.00", None),
        ("deposit.credited", "R2", "2.00", wallet),
        ("deposit.reversed", "R3", "3.00", None),
    ]
    assert found[1]["deposit"] == found[3]["deposit"] and found[1]["deposit"]["remittance"] == "rent"


def test_every_starting_point_and_filter_gives_the_same_events(history: History) -> None:
    queries = [{}, {"account": history.books.wallet}, {"account": history.books.shop}, {"name_prefix": "yen:pool"}]
    for query in queries:
        selected = [it for it in history.events if all(f'name": "{name}"' in json.dumps(it) for name in query.values())]
        for after in range(history.end + 1):
            assert events(history.api, after, **query) == [it for it in selected if it["sequence"] > after], (
                query,
                after,
            )


def test_tail_and_server_sent_events_agree(history: History) -> None:
    tail = ["events", "tail", "--decoded", "--until", history.end]
    assert list(map(json.loads, history.cluster.run("-o", "json", *tail).splitlines())) == history.events
    [line] = history.cluster.run(*tail, "--kind", "transaction", "--name-prefix", "yen:").splitlines()
    assert f"transfer 9.70 EUR {history.books.wallet} -> {history.books.shop}" in line
    assert 'key="order-7"' in line and "\x1b" not in line
    first, *rest = history.events
    with history.api.send(
        "GET", "/v1/events/decoded", accept="text/event-stream", last_event_id=str(first["sequence"])
    ) as stream:
        data = (json.loads(line[5:]) for line in stream if line.startswith(b"data:"))
        assert list(itertools.islice(data, len(rest))) == rest


def test_a_file_sink_resumes_inside_a_transaction_and_after_a_torn_write(history: History, tmp_path) -> None:
    flags = ["file", "--to", tmp_path, "--batch-events", 1, "--file-events", 5, "--until"]
    order = next(at for at, event in enumerate(history.events) if len(event["legs"]) == 2)
    assert sink(history.cluster, *flags, history.events[order]["sequence"] - 1)["delivered"] == order
    last = max(tmp_path.glob("*.ndjson"))
    last.write_bytes(last.read_bytes()[:-9])
    progress = sink(history.cluster, *flags, history.end)
    assert (progress["delivered"], progress["last_sequence"]) == (len(history.events) - order + 1, history.end)
    max(tmp_path.glob("*.ndjson")).write_bytes(b"")
    sink(history.cluster, *flags, history.end)
    assert [(it["id"], it["type"], it["data"]) for it in lines(tmp_path)] == [
        (str(it["sequence"]), f"farthing.decoded.v1.{it['kind']}", it) for it in history.events
    ]
    assert {path.read_text().count("\n") for path in sorted(tmp_path.glob("*.ndjson"))[:-1]} == {5}
    for other in ([], ["--decoded", "--kind", "hold"]):
        assert "separate destination" in history.cluster.run("sink", "run", *flags, history.end, *other, status=6)


def test_a_filtered_sink_reports_no_lag_for_other_events(history: History, tmp_path) -> None:
    flags = ["--to", tmp_path, "--decoded", "--kind", "refund", "--progress", "50ms"]
    with history.cluster.background("-o", "json", "sink", "run", "file", *flags) as process:
        reports = map(json.loads, itertools.islice(process.stdout, 2 * TIMEOUT_S))
        assert next(it for it in reports if it["last_sequence"] >= history.end and it["lag"] == 0)["delivered"] == 1


def test_a_webhook_gets_each_event_despite_failures_and_no_api_keys(history: History, tmp_path) -> None:
    received = []
    # The sink halves the rejected batch, so the failure comes in the middle of it.
    statuses = iter([413, 200, 503])

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body, status = json.loads(self.rfile.read(int(self.headers["content-length"]))), next(statuses, 200)
            received.extend(body if status == 200 else [])
            self.send_response(status)
            self.end_headers()

    (tmp_path / "secret").write_text("0123456789abcdef")
    with http.server.HTTPServer(("127.0.0.1", 0), Receiver) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        flags = ["webhook", "--url", f"http://127.0.0.1:{server.server_port}", "--secret-file", tmp_path / "secret"]
        runs = [sink(history.cluster, *flags, "--until", until) for until in (history.end // 2, history.end)]
        server.shutdown()
    assert [it["data"] for it in received] == history.events
    assert sum(it["delivered"] for it in runs) == len(received) and runs[0]["retries"] > 0
    assert history.api.token.split("_")[1] not in json.dumps(received)
    assert not re.search("[A-Za-z0-9+]{40}", json.dumps(received))


def test_duckdb_reproduces_the_trial_balance(history: History, tmp_path, monkeypatch) -> None:
    report = json.loads(history.cluster.run("-o", "json", "report", "trial-balance"))
    monkeypatch.chdir(tmp_path)
    sink(
        history.cluster,
        "file",
        "--to",
        "events",
        "--until",
        report["sequence"],
        "--batch-events",
        9,
        "--file-events",
        9,
    )
    [query, _] = re.findall(r"```sql\n(.*?)```", (ROOT / "docs/coding/recipes/duckdb.md").read_text(), re.DOTALL)
    rows = duckdb.connect(config={"autoinstall_known_extensions": False}).execute(query).fetchall()
    assert rows == sorted(
        (it["ledger"], it["account"], Decimal(it["debit"]), Decimal(it["credit"])) for it in report["rows"]
    )
    assert (392, "yen:late", 0, 1600) in rows and (978, history.books.bank, 0, 47) in rows
