"""Quantities, times of use and budgets over HTTP, on the command line and in events."""

import pathlib
import re
from datetime import datetime, timedelta, timezone
from typing import Any

import duckdb
import pytest
from decoded_support import ROOT, events, lines, newest, sink
from gateway_support import EVERYTHING, Api, Books, Cluster, unique
from test_wallets import funds, grant, limit

TOKENS = {"input_tokens": 1200, "output_tokens": 2**53 - 1}
LABELS = ["key:" + "f" * 96, "model:mini"]
# Always in an earlier month.
EARLIER = (datetime.now(timezone.utc) - timedelta(days=40)).replace(microsecond=0)
USED_AT = f"{EARLIER:%Y-%m-%dT%H:%M:%S}.000000000Z"
USAGE = {"quantities": TOKENS, "used_at": USED_AT, "spenders": LABELS}


@pytest.fixture(scope="module")
def meter(cluster: Cluster, api: Api) -> Api:
    return Api(api.url, cluster.key(f"{EVERYTHING},backdate_usage"))


def usage(view: Any) -> dict[str, Any]:
    return {name: view.get(name) for name in USAGE}


def limits(api: Api, books: Books) -> list[tuple[str, str, list[int]]]:
    return [
        (it["amount"], it["spent"], it["thresholds"]) for it in api.get(f"accounts/{books.wallet}/wallet")["limits"]
    ]


def test_every_route_that_charges_takes_usage(api: Api, meter: Api, books: Books) -> None:
    legs = [books.charge("1", kind="transfer")]
    bulk = meter.post("bulk/transactions", {"transactions": [{"key": unique(), "legs": legs, **USAGE}]}, 200)
    receipts = [
        bulk["results"][0]["receipt"],
        meter.post("transactions", {"legs": legs, **USAGE}),
        meter.post("transfers", books.charge("1", **USAGE)),
    ]
    for action in ["capture", "settle"]:
        hold = meter.post("holds", books.charge("2", spenders=LABELS))["id"]
        receipts.append(meter.post(f"holds/{hold}/{action}", {"amount": "1", "quantities": TOKENS, "used_at": USED_AT}))
    for receipt in receipts:
        found = meter.get(f"lookup/transactions/{receipt['id']}")
        assert (found["quantities"], found["used_at"]) == (TOKENS, USED_AT)
        for view in [meter.get(f"transfers/{receipt['id']}"), meter.get(f"payments/{receipt['id']}")]:
            assert usage(view) == USAGE
    for path, receipt in zip(["transfers", "payments"], receipts, strict=False):
        refund = meter.post(f"{path}/{receipt['id']}/refund", {"quantities": {"input_tokens": 7.0}})
        assert meter.get(f"transfers/{refund['id']}")["quantities"] == {"input_tokens": 7}
    api.post("transfers", books.charge("1", used_at=USED_AT), 403)


def test_bad_usage_is_refused_with_its_field(meter: Api, books: Books) -> None:
    counts = [-1, 1.5, "1", True, 2**53, 2**53 + 1]
    for status, field, value in [
        *((400, "quantities", {"tokens": count}) for count in counts),
        (400, "quantities", {"input tokens": 1}),
        (400, "quantities", {f"n{number}": 1 for number in range(9)}),
        (400, "spenders", [f"n{number}" for number in range(7)]),
        (400, "spenders", ["f" * 101]),
        (400, "spender", "client/agent"),
        (400, "used_at", "yesterday"),
        (422, "used_at", "1970-01-01T00:00:00Z"),
        (422, "used_at", "2200-01-01T00:00:00Z"),
    ]:
        assert field in str(meter.post("transfers", books.charge("1", **{field: value}), status)), value
    paid = meter.post("transfers", books.charge("1"))["id"]
    assert "used_at" in meter.post(f"transfers/{paid}/refund", {"used_at": USED_AT}, 422)["detail"]
    assert meter.funds(books.wallet)[0] == "99.00"


def test_the_cli_sends_and_shows_usage(cluster: Cluster, api: Api, books: Books) -> None:
    flags = ["--used-at", USED_AT, *(f"--quantity={name}={count}" for name, count in TOKENS.items())]
    labels = [f"--spender={label}" for label in LABELS]
    parties = ["--debit", books.wallet, "--credit", books.shop, "--amount", 2]
    paid = [cluster.json("transaction", "create", *parties, *flags, *labels)[0]]
    for action in ["capture", "settle"]:
        hold = cluster.json("hold", "create", *parties, *labels)[0]["id"]
        paid += cluster.json("hold", action, hold, "--amount", 1, *flags)
    for row in paid:
        assert usage(row) == USAGE | {"used_at": int(EARLIER.timestamp()) * 10**9}
    charge, until = paid[0]["id"], newest(api)
    for command in ["transfer get", "-o csv transfer get", "transaction get", "payment get"]:
        shown = cluster.run(*command.split(), charge)
        for text in [f"input_tokens=1200 output_tokens={2**53 - 1}", USED_AT[:19], " ".join(LABELS)]:
            assert text in shown, command
    tail = cluster.run("events", "tail", "--decoded", "--account", books.wallet, "--until", until)
    assert all(text in tail for text in ['"input_tokens":1200', USED_AT[:19], "spender model:mini"]), tail

    for noun in ["payment", "transaction"]:
        [refund] = cluster.json(noun, "refund", charge, "--amount", "0.5", "--quantity", "input_tokens=7")
        assert refund["quantities"] == {"input_tokens": 7}
    assert "--amount" in cluster.run("transaction", "refund", charge, "--quantity", "input_tokens=7", status=2)
    for wrong, words in [
        ("--quantity a=1 --quantity a=2", "twice"),
        ("--quantity a=-1", "whole number"),
        ("--quantity a-b=1", "quantities"),
        ("--used-at 1970-01-01", "used_at"),
    ]:
        assert words in cluster.run("transaction", "create", *parties, *wrong.split(), status=2)


def test_charges_are_listed_by_label(cluster: Cluster, api: Api, books: Books) -> None:
    sent = [LABELS, [], [], [], LABELS[:1], LABELS[1:]]
    ids = [api.post("transfers", books.charge("1", spenders=labels))["id"] for labels in sent]
    for rows in [
        api.rows("transfers", account=books.wallet, spender=LABELS[1]),
        cluster.json("transfer", "list", "--account", books.wallet, "--spender", LABELS[1]),
        cluster.json("account", "history", books.wallet, "--spender", LABELS[1]),
    ]:
        assert [row["id"] for row in rows] == [ids[0], ids[-1]]
    api.get("transfers", 422, spender=LABELS[1])


def test_a_budget_over_http(api: Api, books: Books) -> None:
    path, name = f"accounts/{books.wallet}/limits", {"period": "lifetime", "spender": LABELS[0]}
    api.post(path, name | {"amount": "10", "thresholds": [50, 80, 100]}, 200)
    api.post("transfers", books.charge("8", spenders=LABELS))
    reached = events(api, account=books.wallet, kind="limit.threshold_reached")
    assert [event["wallet"]["limit"]["percent"] for event in reached] == [50, 80]
    api.post(path, name, 400)
    api.post(path, name | {"thresholds": [101]}, 400)
    assert limits(api, books) == [("10.00", "8.00", [50, 80, 100])]
    api.post(path, name | {"spent": "0"}, 200)
    assert limits(api, books) == [("10.00", "0.00", [50, 80, 100])]
    api.post(path, name | {"thresholds": []}, 200)
    assert limits(api, books) == [("10.00", "0.00", [])]


def test_a_budget_on_the_command_line(cluster: Cluster, api: Api, books: Books) -> None:
    target = [books.wallet, "--per", "lifetime", "--spender", "client/agent"]
    cluster.run("limit", "reset", *target, status=1)
    assert "50,80" in cluster.run("limit", "set", *target, "--amount", 10, "--notify-at", "50,80", "--spent", 3)
    cluster.run("limit", "set", *target, status=2)
    assert limits(api, books) == [("10.00", "3.00", [50, 80])]
    cluster.run("limit", "reset", *target)
    assert limits(api, books) == [("10.00", "0.00", [50, 80])]
    cluster.run("limit", "set", *target, "--notify-at", "none")
    assert limits(api, books) == [("10.00", "0.00", [])]


def test_a_label_does_not_bind_the_client_of_that_name(cluster: Cluster, api: Api, books: Books) -> None:
    name = unique()
    service = Api(api.url, cluster.key(name=name))
    limit(service, books, "0", spender=name)
    service.post("transfers", books.charge("1"))
    assert service.post("transfers", books.charge("1", spender=name), 409)["limit"]["spender"] == name


def test_a_grant_starts_later(cluster: Cluster, api: Api, books: Books) -> None:
    grant(api, books, "5", starts_at="2099-01-01T00:00:00Z")
    terms = ["--from", books.bank, "--payee", books.shop, "--amount", 5]
    cluster.run("credit", "grant", books.wallet, *terms, "--starts-at", "2099-01-01")
    grants = api.get(f"accounts/{books.wallet}/wallet")["grants"]
    assert [it["starts_at"] for it in grants] == ["2099-01-01T00:00:00.000000000Z"] * 2
    assert funds(api, books) == ("100.00", "0.00")
    assert cluster.run("credit", "list", books.wallet).count("2099-01-01T00:00:00") == 2


def test_duckdb_sums_the_quantities_that_a_sink_wrote(
    cluster: Cluster, meter: Api, books: Books, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    shares = [{"account": books.bank, "percent": "50"}]
    meter.post("transfers", books.charge("1", **USAGE))
    hold = meter.post("holds", books.charge("1"))["id"]
    meter.post(f"holds/{hold}/settle", {"amount": "4", "shares": shares, "quantities": {"input_tokens": 50}})
    refund = meter.post(f"payments/{hold}/refund", {"amount": "2", "quantities": {"input_tokens": 20}})
    monkeypatch.chdir(tmp_path)
    sink(cluster, "file", "--to", "events", "--until", newest(meter))
    written = [line["data"] for line in lines(tmp_path / "events")]
    assert written == events(meter)
    late = events(meter, account=books.wallet, kind="transaction")[1]
    assert usage(late["transaction"]) | {"spenders": late["legs"][0]["spenders"]} == USAGE

    query = re.findall(r"```sql\n(.*?)```", (ROOT / "docs/coding/recipes/duckdb.md").read_text(), re.DOTALL)[1]
    rows = duckdb.connect(config={"autoinstall_known_extensions": False}).execute(query).fetchall()
    assert [row[1:] for row in rows if row[0] == books.wallet] == [
        *((USED_AT[:7], name, count) for name, count in TOKENS.items()),
        (refund["created_at"][:7], "input_tokens", 30),
    ]
