"""Period reports, liabilities, usage and the journal, over HTTP and the command line."""

import csv
import io
import subprocess
import time
from collections import Counter
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from urllib.parse import unquote, urlencode
from zoneinfo import ZoneInfo

import pytest
from gateway_support import ENVIRONMENT, Api, new_cluster, unique, wait_until
from test_time_ranges import just_after
from test_wallets import grant

UTF8 = ENVIRONMENT | {"LC_ALL": "C.UTF-8"}
PARTS = ["cash", "credit", "expired_credit", "debt"]
HOSTILE = ["=cmd|' /C calc'!A0", "a  1000 EUR ; b", "(virtual)", 'say "x", y', "\u00a0[z]\u2003\u2003", "* 50%", "0400"]


def report(api, name, **query):
    """Every row, in the smallest pages."""
    rows, cursor = [], {}
    while True:
        page = api.get(f"reports/{name}", limit=1, **query, **cursor)
        rows += page["data"]
        if not page["next_cursor"]:
            assert page["progress"] == 1
            return rows
        cursor = {"cursor": page["next_cursor"]}


def figures(row, *names):
    return [Decimal(row[name]) for name in names]


def download(api, name, **query):
    with api.send("GET", f"/v1/reports/{name}?{urlencode(query)}") as response:
        assert response.status == 200
        return response.read().decode()


def hledger_balances(journal, *flags):
    command = ["hledger", "--file=-", "balance", "--output-format=csv", "--no-total", *flags]
    done = subprocess.run(command, input=journal, capture_output=True, text=True, env=UTF8)
    assert done.returncode == 0, done.stderr
    return {row["account"]: Decimal(row["balance"].split()[0]) for row in csv.DictReader(io.StringIO(done.stdout))}


def test_liabilities_keep_cash_credit_and_debt_apart_at_any_time(cluster, api, books):
    def owed(**query):
        [row] = report(api, "liabilities", name_prefix=books.wallet, **query)
        return figures(row, *PARTS)

    past = {}

    def step(result, *expected):
        assert owed() == list(expected)
        past[just_after(result["created_at"])] = list(expected)

    debtor = f"{books.wallet}:2"
    api.post("accounts", {"name": debtor, "ledger": 978, "overdraft_limit": "50"})
    given = grant(api, books, "30")
    step(given, 100, 30, 0, 0)
    charge = api.post("transfers", books.charge("7"))
    step(charge, 100, 23, 0, 0)
    step(api.post("transfers", books.charge("9") | {"debit_account": debtor}), 100, 23, 0, 9)
    step(api.post("transfers", books.charge("10", cash_only=True)), 90, 23, 0, 9)
    hold = api.post("holds", books.charge("20"))
    step(hold, 90, 23, 0, 9)
    step(api.post(f"transfers/{charge['id']}/refund", {"amount": "2"}), 90, 25, 0, 9)
    # The hold keeps its part of the revoked grant until it ends.
    step(api.post(f"grants/{given['id']}/revoke", {}), 90, 0, 20, 9)
    step(api.post(f"holds/{hold['id']}/settle", {"amount": "26"}), 84, 0, 0, 9)

    given = grant(api, books, "6")
    hold = api.post("holds", books.charge("6"))
    step(api.post(f"grants/{given['id']}/revoke", {}), 84, 0, 6, 9)
    api.post(f"holds/{hold['id']}/void", {})
    wait_until(lambda: owed() == [84, 0, 0, 9])

    step(grant(api, books, "5", expires_in_s=3), 84, 5, 0, 9)
    expired = just_after(api.get(f"accounts/{books.wallet}/wallet")["grants"][0]["expires_at"])
    wait_until(lambda: owed() == [84, 0, 0, 9])
    past[expired] = [84, 0, 5, 9]
    assert {moment: owed(as_of=moment) for moment in past} == past

    rows = cluster.json("report", "liabilities", "--prefix", books.wallet, "--by", "account", "--as-of", expired)
    assert {row["group"]: figures(row, *PARTS) for row in rows} == {books.wallet: [84, 0, 5, 0], debtor: [0, 0, 0, 9]}


def test_the_journal_keeps_debts_apart_from_deposits(api, books):
    def journal(**query):
        lines = report(api, "journal", name_prefix=books.wallet, name_depth=2, **query)
        return [(line["kind"], line["account"], line["debit"], line["credit"]) for line in lines]

    debtor, debts = f"{books.wallet}:2", f"debt:{books.wallet}"
    api.post("accounts", {"name": debtor, "ledger": 978, "overdraft_limit": "50"})
    api.post("transfers", books.charge("40") | {"debit_account": debtor})
    assert journal()[:2] == [("account", books.wallet, "0.00", "100.00"), ("debt", debts, "40.00", "0.00")]
    # Credit does not repay a debt.
    given = api.post(f"accounts/{debtor}/grants", {"from_account": books.bank, "amount": "45", "payee": books.shop})
    assert journal()[:2] == [("account", books.wallet, "0.00", "145.00"), ("debt", debts, "40.00", "0.00")]
    assert report(api, "liabilities", name_prefix=books.wallet)[0]["debt"] == "40.00"

    since = just_after(given["created_at"])
    api.post("transfers", {"debit_account": books.bank, "credit_account": debtor, "amount": "55"})
    assert journal(since=since)[:2] == [("account", books.wallet, "0.00", "15.00"), ("debt", debts, "0.00", "40.00")]
    # The bank's negative balance is no debt.
    text = download(api, "journal.hledger", name_prefix=books.prefix, name_depth=2, since=since, include_opening="true")
    assert hledger_balances(text) == {books.bank: 200, books.wallet: -160, books.shop: -40}


def test_liabilities_include_suspense_accounts(api):
    prefix = unique()
    api.post("ledgers", {"number": 756, "currency": "CHF", "scale": 2})
    bank, unmatched, named, revenue = (f"{prefix}:{name}" for name in ["bank", "unmatched", "suspense", "revenue"])
    for name in [bank, unmatched, named, revenue]:
        api.post("accounts", {"name": name, "ledger": 756})
    wallet = f"{prefix}:users:suspense"
    api.post("accounts", {"name": wallet, "ledger": 756, "overdraft_limit": "0"})

    def owed(**query):
        [row] = report(api, "liabilities", ledger=756, **query)
        return figures(row, "account_count", "cash", "suspense", "balance")

    past = {}
    for payer, payee, amount, options, expected in [
        (bank, revenue, "9", {}, [1, 0, 0, 0]),
        (bank, f"{prefix}:nobody", "25", {"suspense_account": unmatched}, [2, 0, 25, 25]),
        (bank, named, "7", {}, [3, 0, 32, 32]),
        (unmatched, wallet, "25", {}, [2, 25, 7, 32]),
    ]:
        result = api.post("transfers", {"debit_account": payer, "credit_account": payee, "amount": amount, **options})
        assert owed() == expected
        past[just_after(result["created_at"])] = expected
    assert {moment: owed(as_of=moment) for moment in past} == past


def test_what_a_stream_has_earned_is_not_owed_to_its_payer(api):
    payer, payee = unique(), unique()
    api.post("ledgers", {"number": 826, "currency": "GBP", "scale": 9})
    api.post("accounts", {"name": payer, "ledger": 826, "overdraft_limit": "0"})
    api.post("accounts", {"name": payee, "ledger": 826})
    api.post("transfers", {"debit_account": payee, "credit_account": payer, "amount": "100"})
    # One minor unit a nanosecond.
    stream = api.post("streams", {"payer": payer, "payee": payee, "amount": "90", "rate": "1"})["id"]

    def owed(**query):
        [row] = report(api, "liabilities", ledger=826, **query)
        return figures(row, "cash", "earned_by_streams", "balance")

    past = {}
    for path, body in [
        (f"accounts/{payer}/freeze", {}),
        (f"accounts/{payer}/freeze", {}),
        (f"accounts/{payer}/unfreeze", {}),
        (f"streams/{stream}/pause", {}),
        (f"streams/{stream}/resume", {}),
        (f"streams/{stream}/settle", {}),
        (f"accounts/{payer}/freeze", {}),
        (f"accounts/{payer}/unfreeze", {}),
        (f"streams/{stream}/set-rate", {"rate": "1000000"}),
        (f"streams/{stream}/top-up", {"amount": "4"}),
    ]:
        time.sleep(0.02)
        view = api.get(f"streams/{stream}")
        paid, due = figures(view, "paid", "due")
        past[just_after(view["as_of"])] = [100 - paid - due, due, 100 - paid]
        time.sleep(0.05)
        api.post(path, body, 200)
    assert owed() == [6, 94 - paid, 100 - paid]
    api.post(f"streams/{stream}/close", {}, 200)
    assert owed() == [6, 0, 6]
    assert {moment: owed(as_of=moment) for moment in past} == past


def test_usage_is_net_of_refunds_under_the_original_metadata(cluster, api, books):
    def sell(amount, product, **more):
        return api.post("transfers", books.charge(amount, metadata={"product": product}, **more))["id"]

    refunded = sell("3", HOSTILE[0], spender="ann")
    sell("2", HOSTILE[0], spender="bob")
    hold = api.post("holds", books.charge("50", metadata={"product": "b"}, spender="ann"))["id"]
    api.post(f"holds/{hold}/settle", {"amount": "4"})
    api.post("holds", books.charge("50", metadata={"product": "open"}))
    api.post(f"transfers/{refunded}/refund", {"amount": "1", "metadata": {"product": "other"}})
    grant(api, books, "5")

    rows = report(api, "usage", account=books.shop, metadata_key="product")
    sums = {row["metadata"]["product"]: figures(row, "transaction_count", "net", "refunded_credits") for row in rows}
    assert sums == {HOSTILE[0]: [2, 4, 1], "b": [1, 4, 0]}
    rows = report(api, "usage", account=books.wallet, by_spender="true")
    assert [(row["spender"], row["label"], *figures(row, "net", "balance")) for row in rows] == [
        (None, None, 100, 100),
        (None, "Credit grant", 5, 105),
        ("ann", None, -6, 99),
        ("bob", None, -2, 97),
    ]

    table = cluster.run("-o", "csv", "account", "statement", books.shop, "--by", "metadata:product")
    lines = [(line["metadata:product"], line["net"], line["balance"]) for line in csv.DictReader(io.StringIO(table))]
    assert lines == [("'" + HOSTILE[0], "4.00", "4.00"), ("b", "4.00", "8.00")]


def test_a_tenants_reports_cover_only_its_accounts(cluster, api, books):
    api.post("transfers", books.charge("3"))
    api.post("transfers", {"debit_account": books.bank, "credit_account": books.shop, "amount": "11"})
    tenant = Api(api.url, cluster.key(f"read prefix={books.wallet}"))
    for name in ["periods", "liabilities", "usage"]:
        assert [row["group"] for row in report(tenant, name, group_by="account")] == [books.wallet]
        assert report(tenant, name, name_prefix=books.shop) == []
        hidden, unknown = (tenant.get(f"reports/{name}", 422, account=it) for it in [books.shop, unique()])
        assert hidden["detail"] == unknown["detail"]
    lines = report(tenant, "journal", group_by="account")
    assert [(line["account"], line["debit"], line["credit"]) for line in lines] == [
        (books.wallet, "0.00", "97.00"),
        ("Other accounts", "97.00", "0.00"),
    ]
    query = {"name_prefix": books.prefix, "group_by": "account", "limit": 1}
    borrowed = api.get("reports/periods", **query)["next_cursor"]
    assert [row["group"] for row in tenant.get("reports/periods", cursor=borrowed, **query)["data"]] == [books.wallet]
    Api(api.url, cluster.key("transfer")).get("reports/periods", 403)


def test_metadata_stays_text_in_the_journal(api, books):
    for number, text in enumerate(HOSTILE, 1):
        name = f"{books.prefix}:gl:{number}"
        api.post("accounts", {"name": name, "ledger": 978, "metadata": {"gl": text}})
        api.post("transfers", {"debit_account": books.bank, "credit_account": name, "amount": str(number)})
    query = {"name_prefix": f"{books.prefix}:gl:", "account_key": "gl"}
    found = hledger_balances(download(api, "journal.hledger", **query), "--real")
    assert {unquote(name): -amount for name, amount in found.items()} == {
        **{text: number for number, text in enumerate(HOSTILE, 1)},
        "Other accounts": -28,
    }
    lines = csv.DictReader(io.StringIO(download(api, "journal.csv", **query)))
    assert {line["account"] for line in lines} == {"'" + HOSTILE[0], *HOSTILE[1:-1], "'0400", "Other accounts"}
    lines = csv.DictReader(io.StringIO(download(api, "journal.csv", raw="true", **query)))
    assert {line["account"] for line in lines} == {*HOSTILE, "Other accounts"}


@pytest.mark.parametrize(
    "query",
    [
        {"time_zone": "Berlin"},
        {"period": "week"},
        {"since": "2026-13"},
        {"since": "2026-12", "until": "2026-11"},
        {"since": "2001-01", "period": "hour"},
        {"metadata_key": list("abcde")},
        {"cursor": "AAAA"},
    ],
)
def test_a_bad_question_is_refused(api, books, query):
    api.get("reports/usage", 422, **query)


@pytest.fixture(scope="module")
def year(tmp_path_factory):
    """A cluster in which Ann paid each of two shops 0.0007 every hour, from March to October 2026."""
    directory, start = tmp_path_factory.mktemp("year"), datetime(2026, 3, 1, 0, 30, tzinfo=timezone.utc)
    times = [start + timedelta(hours=hour) for hour in range(244 * 24)]
    rows = [f"{shop}{it:%j%H},{it.isoformat()},ann,{shop},0.0007" for it in times for shop in ["left", "right"]]
    (directory / "in.csv").write_text("\n".join(["payment_id,time,customer_id,terminal_id,amount", *rows]))
    with new_cluster(directory) as cluster:
        cluster.run("ledger", "create", 978, "--currency=EUR", "--scale=6")
        flags = [
            "--named-accounts",
            "--original-times",
            "--ledger=978",
            "--currency=EUR",
            "--scale=6",
            "--allow-similar",
        ]
        cluster.run("import", directory / "in.csv", *flags)
        yield cluster, times


@pytest.mark.parametrize("name", ["periods", "usage"])
def test_periods_follow_daylight_saving_time(year, name):
    cluster, times = year

    def hours(period, zone, *flags):
        rows = cluster.json("report", name, "--account=left", "--by", period, "--time-zone", zone, *flags)
        rows = rows["rows"] if name == "usage" else rows
        return {row["period"]: Decimal(row["credits"]) / Decimal("0.0007") for row in rows if Decimal(row["credits"])}

    days = hours("day", "Europe/Berlin")
    assert [days[day] for day in ["2026-03-28", "2026-03-29", "2026-10-25", "2026-10-26"]] == [24, 23, 25, 24]
    assert hours("hour", "Europe/Berlin", "--from=2026-10-25T01:00", "--to=2026-10-25T04:00") == {
        f"2026-10-25T{hour}": 1 for hour in ["01:00+02:00", "02:00+02:00", "02:00+01:00", "03:00+01:00"]
    }
    # Santiago skips a midnight, and Lord Howe shifts by half an hour.
    for zone in ["Europe/Berlin", "America/Santiago", "Australia/Lord_Howe", "Asia/Kathmandu"]:
        for period, form in [("day", "%Y-%m-%d"), ("month", "%Y-%m")]:
            assert hours(period, zone) == Counter(it.astimezone(ZoneInfo(zone)).strftime(form) for it in times)


def test_rounding_has_its_own_line_and_never_accumulates(year):
    cluster, times = year

    def journal(*flags):
        return cluster.run("report", "journal", "--hledger", "--time-zone=Europe/Berlin", *flags) + "\n"

    # Each day's 0.0168 would round to 0.02, which is 19 % too much.
    daily = journal("--by=day")
    earned = Decimal("0.0007") * len(times)
    assert earned == Decimal("4.0992")
    whole = {"ann": Decimal("8.20"), "left": Decimal("-4.10"), "right": Decimal("-4.10")}
    assert hledger_balances(daily) == whole
    assert daily.count("Rounding differences") > 50
    for end in ["2026-03-03", "2026-05-17", "2026-08-01"]:
        assert abs(hledger_balances(daily, f"--end={end}").get("Rounding differences", 0)) <= Decimal("0.01")
    months = [journal(f"--from=2026-{month:02}", f"--to=2026-{month:02}") for month in range(3, 12)]
    assert hledger_balances("".join(months)) == whole
    assert hledger_balances(journal("--from=2026-07-04", "--opening")) == whole
    assert hledger_balances(journal("--decimals=6"))["left"] == -earned


def test_refunding_all_refunds_every_leg(cluster, api, books):
    legs = [books.charge(amount) | {"kind": "transfer"} for amount in ["8.50", "1.50"]]
    first = api.post("transactions", {"legs": legs})["transfer_ids"][0]
    cluster.run("transaction", "refund", first, "--amount=all")
    assert api.funds(books.wallet) == ("100.00", "100.00")


def test_reports_refuse_a_wildcard(cluster):
    for name in ["totals", "trial-balance", "usage", "liabilities"]:
        assert "without wildcards" in cluster.run("report", name, "--prefix", "acme*", status=2)
