"""HTTP, sinks, the command line and the console on a cluster that has pruned its history."""

import dataclasses
import http.cookiejar
import json
import pathlib
import re
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from edge_support import ACT, Edge
from gateway_support import ENVIRONMENT, TIMEOUT_S, Api, Books, Cluster, new_cluster, open_books, wait_until


@dataclasses.dataclass
class Pruned:
    cluster: Cluster
    api: Api
    books: Books
    old_id: str
    last_archived: int
    followed: pathlib.Path
    """The directory of a file sink that ran throughout."""


def sequences(directory):
    lines = [line for file in sorted(directory.glob("events-*")) for line in file.read_text().split("\n")[:-1]]
    return [int(json.loads(line)["id"]) for line in lines]


def item(key, charge):
    return {"key": key, "legs": [charge | {"kind": "transfer"}]}


@pytest.fixture(scope="module")
def pruned(tmp_path_factory):
    """The wallet has archived transfers, and then the retained `new-0` to `new-2`."""
    directory = tmp_path_factory.mktemp("archived")
    followed = directory / "followed"
    with (
        new_cluster(directory) as cluster,
        cluster.gateway() as url,
        cluster.background("sink", "run", "file", "--to", followed),
    ):
        api = Api(url, cluster.key())
        books = open_books(api)
        [old_id] = api.post("transfers", books.charge("1"), key="old")["transfer_ids"]
        plain = ["transfer", "create", "--debit", books.bank, "--credit", books.shop, "--amount", 1]
        cluster.run(*plain, "--id", 70)
        for batch in range(3):
            filler = [item(f"{batch}-{n}", books.charge("1", debit_account=books.bank)) for n in range(200)]
            api.post("bulk/transactions", {"transactions": filler}, 200)
        wait_until(lambda: len(sequences(followed)) > 600)
        cluster.run("archive", "retention", "1s", "--allow-short")
        time.sleep(1.5)
        cluster.run("backup", "create", directory / "backups")
        cluster.run("archive", "create", directory / "backups")
        last_archived = wait_until(lambda: cluster.json("archive", "list")["pruned_sequence"])
        for number in range(3):
            api.post("transfers", books.charge("2", metadata={"age": "new"}), key=f"new-{number}")
        cluster.run(*plain, "--id", 71)
        yield Pruned(cluster, api, books, old_id, last_archived, followed)


def test_writes_that_meet_the_archive_are_gone(pruned):
    api, books = pruned.api, pruned.books
    repeat = api.post("transfers", books.charge("1"), 410, key="old")
    assert repeat["code"] == "archived" and repeat["detail"].startswith("never repeat this under a new")
    for original in (pruned.old_id, "key:old"):
        for path in (f"transfers/{original}/refund", f"transactions/{original}/refund"):
            assert api.post(path, {}, 410, key="refund")["code"] == "original_archived"
    assert api.funds(books.wallet)[0] == "93.00"
    assert "410" in api.call(200, "GET", "/openapi.json")["paths"]["/v1/transfers"]["post"]["responses"]


def test_an_archived_item_does_not_fail_its_neighbours(pruned):
    api, books = pruned.api, pruned.books
    old, new = books.charge("1"), books.charge("1", debit_account=books.bank)
    results = api.post("bulk/transactions", {"transactions": [item("old", old), item("next", new)]}, 200)["results"]
    assert results[0]["error"]["code"] == "archived"
    [new_id] = results[1]["receipt"]["transfer_ids"]

    calls = [
        lambda: api.post("transfers", old, 410, key="old"),
        lambda: api.post("transfers", new),
        lambda: api.get(f"transfers/{pruned.old_id}", 410),
        lambda: api.get(f"transfers/{new_id}"),
    ]
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda call: call(), calls * 20))


def test_required_scoring_does_not_decline_an_archived_repeat(pruned):
    books = pruned.books
    with (
        Edge(pruned.cluster, *ACT) as edge,
        edge.gateway("--require-scoring", "--customer-prefix", books.wallet) as url,
    ):
        api = Api(url, pruned.api.token)
        # Without a context, the gateway would refuse an unused key.
        assert api.post("transfers", books.charge("1"), 410, key="old")["code"] == "archived"
        assert api.post(f"holds/{pruned.old_id}/settle", {"amount": "1"}, 410)["code"] == "original_archived"


def test_reads_never_look_complete(pruned):
    api, wallet = pruned.api, pruned.books.wallet
    page = api.get("transfers", account=wallet, order="desc")
    assert [row["key"] for row in page["data"]] == ["new-2", "new-1", "new-0"]
    assert api.get("transfers", 410, account=wallet, order="desc", cursor=page["next_cursor"])["code"] == "archived"
    for path in ("transactions/old", f"accounts/{wallet}/statement", "events", "events/decoded"):
        assert api.get(path, 410)["code"] == "archived"
    assert api.get("events/decoded", after=pruned.last_archived)["data"]


@pytest.mark.parametrize("flags", [[], ["--decoded"]])
def test_a_new_sink_starts_after_the_archive_only_when_told_to(pruned, tmp_path, flags):
    cluster, first = pruned.cluster, pruned.last_archived + 1
    sink = ["sink", "run", "file", "--to", tmp_path, *flags]
    error = cluster.run(*sink, status=6)
    assert f"from change {first}" in error and "--from" in error and not sequences(tmp_path)
    cluster.run(*sink, "--from", first, "--until", first + 99)
    # Later runs need no flag.
    cluster.run(*sink, "--until", first + 199)
    found = sequences(tmp_path)
    expected = list(range(first, first + 200))
    if flags:
        # The saves of the other sink's cursor fall anywhere, and are no decoded events.
        events = pruned.api.get("events", after=first - 1)["data"]
        expected = [event["sequence"] for event in events if event["sequence"] in expected]
    assert found == expected and len(found) > 90


def test_a_running_sink_misses_nothing(pruned):
    newest = pruned.api.get("events", after=pruned.last_archived)["newest_sequence"]
    wait_until(lambda: sequences(pruned.followed)[-1] >= newest)
    assert sequences(pruned.followed)[:newest] == list(range(1, newest + 1))


def test_commands_say_what_is_archived(pruned, tmp_path):
    cluster, books, first = pruned.cluster, pruned.books, pruned.last_archived + 1
    for command in (["tail"], ["tail", "--decoded"]):
        error = cluster.run("events", *command, status=3)
        assert f"from change {first}" in error and "--from" in error
    error = cluster.run("events", "export", status=3)
    [exportable] = re.findall(r"can export from change (\d+)", error)
    cluster.run("events", "export", "--from", exportable, "--out", tmp_path / "events")
    cluster.run("verify", "--proof", tmp_path / "events")
    assert "backups" in cluster.run("events", "prove", int(exportable) - 1, status=3)

    for command in ("history", "balances"):
        newest = ["-o", "json", "account", command, books.wallet, "--reversed"]
        done = subprocess.run(cluster.command(*newest), env=ENVIRONMENT, capture_output=True, text=True)
        assert (done.returncode, len(json.loads(done.stdout))) == (3, 3) and "incomplete" in done.stderr
        assert len(json.loads(cluster.run(*newest, "--limit", 3))) == 3

    repeat = ["transfer", "create", "--debit", books.bank, "--credit", books.shop, "--amount", 1, "--id", 70]
    assert "do not repeat it" in cluster.run(*repeat, status=7)
    assert "ORIGINAL_ARCHIVED" in cluster.run("transaction", "create", "--leg=refund=70", "--key", "late", status=3)


def test_console_pages_show_what_is_retained(pruned):
    cookies = urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar())
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), cookies)
    with pruned.cluster.background("console", "--listen", "127.0.0.1:0") as console:
        address = console.stdout.readline().strip()
        browser.open(address, timeout=TIMEOUT_S).close()

        def page(path, status=200):
            try:
                response = browser.open(urllib.parse.urljoin(address, path), timeout=TIMEOUT_S)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                assert response.status == status, path
                return response.read().decode()

        account = page(f"/accounts/{pruned.books.wallet}")
        assert "93.00 EUR" in account and account.count('title="new-') == 3
        for text in (account, page("/payments?field=age&value=new")):
            assert "Any older rows are archived." in text and 'rel="next"' not in text
        report = page("/reports/usage", 410)
        assert '<form class="filter"' in report and "This needs archived history." in report
        # Transfer 70 has a neighbouring id.
        assert "1.00 EUR" in page("/payments/71")
        for path in ("/payments/70", "/transfers/70", f"/accounts/{pruned.books.wallet}/statement?format=csv"):
            assert "archive serve" in page(path, 410)
