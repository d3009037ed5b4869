"""Recomputes every report of a finished simulation with DuckDB, from the sink's files alone."""

import csv
import io
import subprocess
from decimal import ROUND_HALF_UP, Decimal

import duckdb
from farthing import ReportAccounts, ReportRange, ids
from metered.settings import CENT, CUSTOMERS, REVENUE
from simulation import audit
from simulation.stack import ENVIRONMENT

# It has no daylight saving time, so DuckDB needs only its offset.
ZONE, OFFSET = "Asia/Kathmandu", "INTERVAL 345 MINUTES"
PERIODS = {"hour": "%Y-%m-%dT%H:00+05:45", "day": "%Y-%m-%d", "month": "%Y-%m"}
TABLES = f"""
CREATE TABLE events AS
SELECT data, epoch_ns((data ->> 'time')::TIMESTAMP_NS) AS ns,
       (data ->> 'time')::TIMESTAMP + {OFFSET} AS local
FROM read_ndjson('DIRECTORY/events/*.ndjson', columns = {{data: 'JSON'}});

CREATE TABLE legs AS
SELECT *, leg ->> 'id' AS id, leg ->> 'kind' AS kind, (leg ->> 'amount')::DECIMAL(38, 9) AS amount
FROM (SELECT *, unnest(json_extract(data, '$.legs[*]')) AS leg FROM events)
WHERE (leg ->> 'kind') IN ('transfer', 'capture', 'refund', 'share');

CREATE TABLE entries AS
SELECT l.ns, l.local, l.kind = 'refund' AS is_refund, side.sign, side.sign * l.amount AS net, l.leg,
       l.leg ->> (side.name || '_account_id') AS account, l.leg ->> (side.name || '_account_name') AS name,
       coalesce(o.leg, l.leg) ->> 'label' AS label,
       -- A plain transfer is its own transaction, also in a chain.
       if((l.data ->> '$.transaction.key') IS NULL, l.id, l.data ->> '$.transaction.id') AS transaction,
       coalesce(o.data ->> '$.transaction.metadata.call', l.data ->> '$.transaction.metadata.call') AS call
FROM legs l LEFT JOIN legs o ON l.kind = 'refund' AND o.id = (l.leg ->> 'original_id'),
     (VALUES ('debit', -1), ('credit', 1)) side(name, sign);

CREATE TABLE grants AS
SELECT data ->> '$.wallet.grant.id' AS id, epoch_ns((data ->> '$.wallet.grant.expires_at')::TIMESTAMP_NS) AS expires
FROM events WHERE (data ->> 'kind') = 'credit.granted';

CREATE TABLE credit AS
SELECT ns, account, part ->> 'grant_id' AS id, sign * (part ->> 'amount')::DECIMAL(38, 9) AS net
FROM (SELECT *, unnest(json_extract(leg, '$.grants[*]')) AS part FROM entries WHERE name LIKE '{CUSTOMERS}%');
"""
BY_ACCOUNT = ReportAccounts(group_by="account")


def same(found, expected):
    differences = list(audit.compare("report", found, "query", expected))
    assert found and not differences, differences[:10]


def check_periods(client, query):
    for period, form in PERIODS.items():
        rows = client.list_periods(BY_ACCOUNT, ReportRange(period=period, time_zone=ZONE), size=7)
        same(
            [
                (it.period, ids.format_id(it.account_id), it.opening_balance, it.debits, it.credits, it.closing_balance)
                for it in rows
                if it.debits or it.credits
            ],
            query(f"""
                SELECT period, account, closing - credits + debits, debits, credits, closing FROM (
                    SELECT *, sum(credits - debits) OVER (PARTITION BY account ORDER BY period) AS closing FROM (
                        SELECT strftime(local, '{form}') AS period, account,
                               sum(greatest(-net, 0)) AS debits, sum(greatest(net, 0)) AS credits
                        FROM entries WHERE net <> 0 GROUP BY ALL))"""),
        )


def check_usage(client, query, since, until):
    within = f"FROM entries WHERE ns >= {since} AND ns < {until}"
    sums = """count(DISTINCT transaction) FILTER (NOT is_refund), sum(net),
              coalesce(sum(-net) FILTER ((sign = -1) <> is_refund), 0)"""
    hours = ReportRange(since, until, "hour", ZONE)
    same(
        [
            (it.period, ids.format_id(it.account_id), it.label or None, it.transaction_count, it.net, it.debits)
            for it in client.list_usage(BY_ACCOUNT, hours, size=7)
        ],
        query(f"SELECT strftime(local, '{PERIODS['hour']}'), account, label, {sums} {within} GROUP BY ALL"),
    )
    wallets = f"{within} AND name LIKE '{CUSTOMERS}%'"
    rows = client.list_usage(
        ReportAccounts(name_prefix=CUSTOMERS), ReportRange(since, until), by_transaction=True, metadata_keys=["call"]
    )
    same(
        [(it.metadata["call"], it.transaction_count, it.net, it.debits) for it in rows if it.metadata],
        query(f"SELECT call, {sums} {wallets} AND call IS NOT NULL GROUP BY ALL"),
    )


def liabilities(query, time):
    return query(f"""
        WITH parts AS (
            SELECT account, sum(net) FILTER (coalesce(expires > {time}, true)) AS valid, sum(net) AS granted
            FROM credit JOIN grants USING (id) WHERE ns <= {time} GROUP BY ALL
        ), wallets AS (
            SELECT name, sum(net) - coalesce(granted, 0) AS cash,
                   coalesce(valid, 0) AS valid, coalesce(granted, 0) AS granted
            FROM entries LEFT JOIN parts USING (account) WHERE ns <= {time} AND name LIKE '{CUSTOMERS}%'
            GROUP BY name, parts.valid, parts.granted
        )
        SELECT name, greatest(cash, 0), valid, granted - valid, greatest(-cash, 0) FROM wallets""")


def check_liabilities(client, query, times):
    accounts = ReportAccounts(name_prefix=CUSTOMERS, group_by="account")
    for time in times:
        rows = client.list_liabilities(accounts, as_of=time + 1, size=3)
        found = {(it.group, it.cash, it.credit, it.expired_credit, it.debt) for it in rows}
        same([it for it in found if any(it[1:])], [it for it in liabilities(query, time) if any(it[1:])])


def check_journal(client, query, middle):
    """Two periods, exported separately, give hledger our balances in cents."""
    ranges = [ReportRange(until=middle), ReportRange(since=middle, period="hour")]
    journal = "".join(client.export_journal("hledger", BY_ACCOUNT, it) for it in ranges)
    command = ["hledger", "--file=-", "balance", "--output-format=csv", "--no-total"]
    table = subprocess.run(command, input=journal, env=ENVIRONMENT, text=True, capture_output=True, check=True).stdout
    found = {row["account"]: -Decimal(row["balance"].split()[0]) for row in csv.DictReader(io.StringIO(table))}
    found.pop("Rounding differences", None)
    exact = query("SELECT coalesce(name, 'Funds in bank account sepa'), sum(net) FROM entries GROUP BY ALL")
    cents = {name: balance.quantize(CENT, ROUND_HALF_UP) for name, balance in exact}
    assert found == {name: balance for name, balance in cents.items() if balance}


def check_files(directory, query):
    def read(name):
        with (directory / "statements" / name).open(newline="") as file:
            return list(csv.reader(file))[1:]

    [(end,)] = query("SELECT min(ns) - 1 FROM entries WHERE label = 'Payout'")
    day = f"strftime(local - {OFFSET}, '%Y-%m-%d')"
    same(
        [(period, Decimal(sales), Decimal(shares)) for period, sales, shares in read("revenue.csv") if Decimal(sales)],
        query(f"""SELECT {day}, sum(greatest(net, 0)), sum(greatest(-net, 0))
                  FROM entries WHERE name = '{REVENUE}' GROUP BY ALL"""),
    )
    [owed] = read("liabilities.csv")
    assert list(map(Decimal, owed)) == [sum(column) for column in list(zip(*liabilities(query, end), strict=True))[1:]]
    lines = {account: Decimal(credit) - Decimal(debit) for *_, account, debit, credit in read("journal.csv")}
    [(wallets,)] = query(f"SELECT sum(net) FROM entries WHERE name LIKE '{CUSTOMERS}%'")
    assert (sum(lines.values()), lines["customers"]) == (0, wallets.quantize(CENT, ROUND_HALF_UP))


def check_reports(directory):
    database = duckdb.connect()
    database.execute(TABLES.replace("DIRECTORY", str(directory)))

    def query(text):
        return database.sql(text).fetchall()

    # An event has the time of its last leg, so each of these is between two transactions.
    [(times,)] = query("SELECT quantile_disc(ns, [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 1]) FROM entries")
    [(first, expiry)] = query("SELECT min(ns), (SELECT min(expires) FROM grants) FROM entries")
    with audit.connect(directory) as client:
        check_periods(client, query)
        check_usage(client, query, first - 10**9, times[-1] + 1)
        check_usage(client, query, times[2] + 1, times[7] + 1)
        check_liabilities(client, query, [*times, expiry - 1, expiry])
        check_journal(client, query, times[4] + 1)
    check_files(directory, query)
