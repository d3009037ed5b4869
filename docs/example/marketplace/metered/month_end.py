"""Writes the statements and reports of a period that has ended. It is safe to run again."""

import argparse
import csv
import time
from collections.abc import Iterable, Iterator
from datetime import datetime, timezone
from pathlib import Path

from farthing import Client, ReportAccounts, ReportRange

from .settings import CURRENCY, CUSTOMERS, PROVIDER, REVENUE, connect


def write_csv(path: Path, header: str, rows: Iterable[Iterable[object]]) -> None:
    with path.open("w", newline="", encoding="utf-8") as file:
        csv.writer(file).writerows([header.split(), *rows])


def statement(client: Client, account: str, days: ReportRange) -> Iterator[list[object]]:
    """A line for each day and kind of movement, however many calls the account made."""
    ends = client.list_usage_page(ReportAccounts(account), days, size=1, by_booking_time=True)
    yield ["", "Opening balance", "", "", ends.opening_balance]
    for row in client.list_usage(ReportAccounts(account), days, by_booking_time=True):
        yield [row.period, row.label or "Calls and card payments", row.transaction_count, row.net, row.balance]
    yield ["", "Closing balance", "", "", ends.closing_balance]


def write_books(client: Client, start_ns: int, end_ns: int, directory: Path) -> None:
    days = ReportRange(start_ns, end_ns, "day")
    for account in [PROVIDER, *(it.name for it in client.list_accounts(name_prefix=CUSTOMERS))]:
        path = directory / f"{account.replace(':', '-')}.csv"
        write_csv(path, "day description count amount balance", statement(client, account, days))

    earnings = client.list_periods(ReportAccounts(REVENUE), days)
    write_csv(directory / "revenue.csv", "day sales shares", ([it.period, it.credits, it.debits] for it in earnings))

    owed = client.list_liabilities(ReportAccounts(name_prefix=CUSTOMERS), as_of=end_ns)
    rows = ([it.cash, it.credit, it.expired_credit, it.debt] for it in owed)
    write_csv(directory / "liabilities.csv", "cash credit expired_credit debt", rows)

    # An account with the metadata key gl_account has its own line. Others are grouped by the first part of their name.
    accounts, period = ReportAccounts(ledger=CURRENCY, account_key="gl_account"), ReportRange(start_ns, end_ns)
    (directory / "journal.csv").write_text(client.export_journal("csv", accounts, period), encoding="utf-8")


def timestamp(text: str) -> int:
    moment = datetime.fromisoformat(text)
    return int(moment.replace(tzinfo=moment.tzinfo or timezone.utc).timestamp()) * 10**9


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m metered.month_end", description=__doc__)
    parser.add_argument("start", type=timestamp, help="the end of the last period: a date or time, UTC by default")
    parser.add_argument("end", type=timestamp, help="the start of the next period")
    parser.add_argument("directory", type=Path, help="for the statements and reports")
    options = parser.parse_args()
    if not 0 < options.start < options.end <= time.time_ns():
        parser.error("the period must start before its end, and must have ended")
    options.directory.mkdir(parents=True, exist_ok=True)
    with connect("finance") as client:
        write_books(client, options.start, options.end, options.directory)


if __name__ == "__main__":
    main()
