"""Time ranges in every interface, time zone rules, and ranges that a node does not have in full."""

import json
import shutil
import subprocess
import time
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import pytest
from farthing import Client, FarthingError, GrantCredit, ReportAccounts, SetLimit, TransferFilter
from gateway_support import ENVIRONMENT, Api, Cluster, new_cluster, wait_until

NEW_YEAR, FEBRUARY, MARCH = (f"2026-0{month}-01T00:00:00Z" for month in (1, 2, 3))


def nanoseconds(text):
    whole, _, fraction = text.removesuffix("Z").partition(".")
    return int(datetime.fromisoformat(f"{whole}+00:00").timestamp()) * 10**9 + int(fraction.ljust(9, "0"))


def just_after(text):
    return str(nanoseconds(text) + 1)


def book(cluster, payments):
    """Imports what Ann paid the shop, as pairs of a time and an amount."""
    file = cluster.directory.parent / "payments.csv"
    rows = [f"p{nanoseconds(when)},{when},ann,shop,{amount}" for when, amount in payments]
    file.write_text("\n".join(["payment_id,time,customer_id,terminal_id,amount", *rows]))
    cluster.run("import", file, "--named-accounts", "--original-times", "--ledger=978", "--currency=EUR", "--scale=2")


@pytest.fixture(scope="module")
def year(tmp_path_factory):
    with new_cluster(tmp_path_factory.mktemp("ranges")) as cluster, cluster.gateway() as url:
        cluster.run("ledger", "create", 978, "--currency=EUR", "--scale=2")
        boundaries = [("2026-01-31T23:59:59.999999999Z", 100), (FEBRUARY, 200), (MARCH, 400)]
        # 23:30 on 31 December in Vancouver, and an hour later.
        book(cluster, [*boundaries, ("2027-01-01T06:30:00Z", 1), ("2027-01-01T07:30:00Z", 10)])
        yield cluster, Api(url, cluster.key())


@pytest.mark.parametrize(
    ("since", "until", "opening", "amount"),
    [
        (NEW_YEAR, FEBRUARY, 0, 100),
        (FEBRUARY, MARCH, 100, 200),
        ("2026-01-01", "2026-01-31", 0, 100),
        ("2026-02-01", "2026-02-01", 100, 200),
        ("2026-02", "2026-02", 100, 200),
    ],
)
def test_a_payment_at_midnight_is_in_one_range(year, since, until, opening, amount):
    cluster, api = year
    flags, query = ["--from", since, "--to", until], {"since": since, "until": until}
    over_http = api.get("accounts/shop/statement", **query)
    statement = cluster.json("account", "statement", "shop", *flags)
    ends = [
        over_http["summary"],
        statement,
        cluster.json("account", "statement", "shop", "--by=day", *flags),
        *cluster.json("report", "periods", "--account=shop", *flags),
    ]
    assert {(Decimal(it["opening_balance"]), Decimal(it["closing_balance"])) for it in ends} == {
        (opening, opening + amount)
    }
    lists = [
        [line["transfer"] for line in over_http["data"]],
        statement["lines"],
        api.rows("transfers", **query),
        cluster.json("transfer", "list", *flags),
        cluster.json("account", "balances", "shop", *flags),
    ]
    assert [[Decimal(row["amount"]) for row in rows] for rows in lists] == [[amount]] * len(lists)
    [sums] = cluster.json("account", "sums", "shop", *flags)
    assert Decimal(sums["credits_posted"]) == amount
    past = [
        *api.rows("reports/trial-balance", name_prefix="shop", as_of=until),
        *api.get("reports/totals", name_prefix="shop", as_of=until)["data"],
        *api.rows("reports/liabilities", account="shop", as_of=until),
        *cluster.json("report", "totals", "--prefix=shop", "--as-of", until)["rows"],
        *cluster.json("account", "balances", "shop", "--at", until),
    ]
    assert [Decimal(row["balance"]) for row in past] == [opening + amount] * 5


@pytest.fixture(scope="module")
def client(year):
    cluster, _ = year
    endpoints = [node["client_address"] for node in cluster.json("cluster", "status")["nodes"]]
    with Client(endpoints, identity=cluster.directory / "certs/client-admin") as client:
        yield client


@pytest.mark.parametrize("form", [nanoseconds, lambda text: datetime.fromisoformat(text.replace("Z", "+00:00"))])
def test_the_sdk_follows_the_same_rule(client, form):
    since, until = form(FEBRUARY), form(MARCH)
    summary = client.list_statement_page("shop", filter=TransferFilter(since=since, until=until)).summary
    [total] = client.totals(name_prefix="shop", as_of=until)
    [owed] = client.list_liabilities(ReportAccounts("shop"), as_of=until)
    assert (summary.opening_balance, summary.closing_balance, total.balance, owed.balance) == (100, 300, 300, 300)
    assert client.balance_at("shop", until).credits_posted == 30_000
    assert client.balance_at("shop", nanoseconds(MARCH) + 1).credits_posted == 70_000


@pytest.mark.parametrize(
    ("wrong", "error", "cause"),
    [
        (1796083200, FarthingError, "looks like seconds"),
        (1796083200_000, FarthingError, "looks like milliseconds"),
        (1796083200_000_000, FarthingError, "looks like microseconds"),
        (1796083200.5, TypeError, "nanoseconds since 1970"),
        ("2026-11", TypeError, "a datetime with a time zone"),
        (datetime(2026, 11, 1), ValueError, "must have a time zone"),
    ],
)
def test_a_time_that_is_not_in_nanoseconds_is_refused(client, wrong, error, cause):
    for call in [
        lambda: client.sum_transfers(TransferFilter("shop", since=wrong)),
        lambda: client.list_statement_page("shop", filter=TransferFilter(until=wrong)),
        lambda: client.balance_at("shop", wrong),
        lambda: client.totals(as_of=wrong),
        lambda: client.change_wallet(SetLimit("limit", "shop", "1", "month", anchor=wrong)),
        lambda: client.change_wallet(
            GrantCredit("grant", "shop", "1", from_account="ann", payee="ann", expires_at=wrong)
        ),
    ]:
        with pytest.raises(error, match=cause):
            call()


def test_lists_take_a_time_zone(year):
    cluster, _ = year
    zone = "--time-zone=America/Vancouver"
    flags = ["--from=2026-12", "--to=2026-12", zone]
    for command in ["transfer list", "account history shop", "account balances shop"]:
        assert [row["amount"] for row in cluster.json(*command.split(), *flags)] == ["1.00"], command
    assert [row["credits_posted"] for row in cluster.json("account", "sums", "shop", *flags)] == ["1.00"]
    assert [row["balance"] for row in cluster.json("account", "balances", "shop", "--at=2026-12", zone)] == ["701.00"]
    assert "report periods" in cluster.run("account", "sums", "shop", "--period=24h", zone, status=2)


def test_a_range_must_end_after_its_start(year):
    cluster, api = year
    assert "excludes its end" in api.get("transfers", 422, since=FEBRUARY, until=FEBRUARY)["detail"]
    assert "--from" in cluster.run("transfer", "list", "--from", FEBRUARY, "--to", FEBRUARY, status=2)


def test_vancouver_stays_on_summer_time(year):
    _, api = year
    query = {"since": "2026-12", "until": "2026-12", "time_zone": "America/Vancouver"}
    assert api.rows("reports/periods", account="shop", **query)[0]["credits"] == "1.00"
    assert api.get("accounts/shop/statement", **query)["summary"]["credits"] == "1.00"


@pytest.mark.parametrize(("release", "credits"), [(None, "1.00"), ("2025b", "1.00"), ("2999a", "11.00")])
def test_the_hosts_rules_apply_only_if_they_are_newer(year, tmp_path, release, credits):
    cluster, _ = year
    rules = tmp_path / "zoneinfo"
    if release:
        (rules / "America").mkdir(parents=True)
        shutil.copy("/usr/share/zoneinfo/America/Los_Angeles", rules / "America/Vancouver")
        (rules / "tzdata.zi").write_text(f"# version {release}\n")
    flags = ["--from=2026-12", "--to=2026-12", "--time-zone=America/Vancouver"]
    command = cluster.command("-o", "json", "account", "statement", "shop", *flags)
    done = subprocess.run(command, env=ENVIRONMENT | {"TZDIR": str(rules)}, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout)["credits"] == credits


RANGE_READS = [
    "report journal",
    "report periods --account shop",
    "report usage --account shop",
    "account statement shop",
    "account statement shop --by day",
    "account sums shop",
    "account balances shop --limit 0",
    "account history shop --limit 0",
    "transfer list --limit 0",
    "transfer list --limit 0 --reversed",
    "transfer list --limit 0 --metadata a=b",
]
PAST_READS = [
    "report trial-balance --as-of",
    "report totals --as-of",
    "report liabilities --account shop --as-of",
    "account balances shop --at",
]


def attempt(cluster, line):
    """The rows, or None if the read was refused because the node lacks some of them."""
    done = subprocess.run(cluster.command("-o", "csv", *line.split()), env=ENVIRONMENT, capture_output=True, text=True)
    if done.returncode == 3 and "ARCHIVED" in done.stderr:
        return None
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_a_range_is_answered_in_full_or_refused(tmp_path):
    first = datetime(2026, 1, 1, tzinfo=timezone.utc)
    hourly = [(f"{first + timedelta(hours=hour):%FT%TZ}", 1) for hour in range(900)]
    end = "2026-01-25T23:00:00.000000001Z"
    within = [f"{read} --from 2026-01-02 --to {end}" for read in RANGE_READS] + [f"{it} {end}" for it in PAST_READS]
    early = [f"{read} {start} --to 2026-01-24" for read in RANGE_READS for start in ("", "--from 2026-01-02")]
    early += [f"{read} 2026-01-02" for read in PAST_READS]
    served = Cluster(tmp_path / "served")
    with new_cluster(tmp_path) as cluster:
        cluster.run("ledger", "create", 978, "--currency=EUR", "--scale=2")
        # An archive ends between two log entries.
        book(cluster, hourly[:200])
        book(cluster, hourly[200:600])
        expected = {line: attempt(cluster, line) for line in within + early}
        assert None not in expected.values()
        cluster.run("archive", "retention", "1s", "--allow-short")
        time.sleep(1.1)
        cluster.run("backup", "create", tmp_path / "backups")
        cluster.run("archive", "create", tmp_path / "backups")
        wait_until(lambda: cluster.json("archive", "list")["pruned_sequence"])
        # These are older than the copy, and yet not in it.
        book(cluster, hourly[600:])
        found = {line: attempt(cluster, line) for line in early}
        assert {line: rows for line, rows in found.items() if rows not in (None, expected[line])} == {}
        assert None in found.values()
        try:
            served.run("archive", "serve", cluster.json("archive", "list")["archives"][0]["location"])
            for line in within:
                assert attempt(served, line) == expected[line], line
            late = [f"{read} {flags}" for read in RANGE_READS for flags in ("", "--from 2026-01-02 --to 2026-01-31")]
            late += [f"{read} 2026-01-31" for read in PAST_READS]
            late += ["report totals", "report liabilities", "account declines shop", "account list --to 2026-01-31"]
            late += ["account list --prefix shop --from 2026-01-01"]
            for line in late:
                assert f"this archive ends at {end}" in served.run(*line.split(), status=3), line
            assert len(served.json("account", "list")) == 2
        finally:
            subprocess.run(served.command("cluster", "kill", "all"), env=ENVIRONMENT, capture_output=True)
