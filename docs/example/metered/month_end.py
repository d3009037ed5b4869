"""Pays the provider and writes the statements of a period that has ended. It is safe to run again."""

import argparse
import csv
import time
from datetime import datetime, timezone
from decimal import ROUND_DOWN, Decimal
from os import environ
from pathlib import Path

from farthing import Client, Payouts, TransferFilter

from .settings import CENT, LEDGER, OUR_BANK_ACCOUNT, PROVIDER, PROVIDER_BANK_ACCOUNT, connect, sign

PAYOUT_CODE = 20
# By code, for the transfers that Farthing makes.
DESCRIPTIONS = {PAYOUT_CODE: "Payout", 60011: "Bank deposit", 60032: "Expired credit"}


def earned_before(client: Client, time_ns: int) -> Decimal:
    """In whole cents, as banks move them. The fraction counts towards the next period."""
    totals = client.totals(ledger=LEDGER, name_prefix=PROVIDER, group_by="account", as_of=time_ns - 1)
    earned = sum((total.credits_posted for total in totals if total.group == PROVIDER), Decimal(0))
    return earned.quantize(CENT, ROUND_DOWN)


def pay_provider(client: Client, start_ns: int, end_ns: int) -> None:
    # Past earnings never change, so the amount does not depend on when, how often or in which order the jobs run.
    amount = earned_before(client, end_ns) - earned_before(client, start_ns)
    if amount > 0:
        payouts = Payouts(environ["METERED_GATEWAY"], environ["METERED_FINANCE_KEY"], deadline_s=60)
        payout = payouts.create(
            sign(f"payout/{start_ns}"),
            PROVIDER,
            amount,
            "EUR",
            payer=OUR_BANK_ACCOUNT,
            payee=PROVIDER_BANK_ACCOUNT,
            remittance="Revenue share",
            code=PAYOUT_CODE,
        )
        print(f"Payout of {payout.amount} EUR to {payout.payee_name}: {payout.status}")


def write_statement(client: Client, account: str, period: TransferFilter, path: Path) -> None:
    summary = client.list_statement_page(account, filter=period, size=1).summary
    if summary is None:
        raise RuntimeError(f"cannot read {account}")
    with path.open("w", newline="", encoding="utf-8") as file:
        rows = csv.writer(file)
        rows.writerow(["time", "description", "call", "amount", "balance"])
        rows.writerow(["", "Opening balance", "", "", summary.opening_balance])
        for row in client.list_statement(account, filter=period, posted_only=True, size=1000):
            transfer = row.transfer
            amount = transfer.amount if transfer.credit_account_name == account else -transfer.amount
            booked = datetime.fromtimestamp(row.timestamp // 10**9, timezone.utc).isoformat()
            description = transfer.description or DESCRIPTIONS.get(transfer.transfer.code, "")
            rows.writerow([booked, description, transfer.metadata.get("call"), amount, row.balance])
        rows.writerow(["", "Closing balance", "", "", summary.closing_balance])


def timestamp(text: str) -> int:
    moment = datetime.fromisoformat(text)
    return int(moment.replace(tzinfo=moment.tzinfo or timezone.utc).timestamp()) * 10**9


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m metered.month_end", description=__doc__)
    parser.add_argument("start", type=timestamp, help="the end of the last period: a date or time, UTC by default")
    parser.add_argument("end", type=timestamp, help="the start of the next period")
    parser.add_argument("directory", type=Path, help="for the statements")
    options = parser.parse_args()
    if not 0 < options.start < options.end <= time.time_ns():
        parser.error("the period must start before its end, and must have ended")
    options.directory.mkdir(parents=True, exist_ok=True)
    period = TransferFilter(timestamp_min=options.start, timestamp_max=options.end - 1)
    with connect("finance") as client:
        # The role sees only customers and providers.
        for account in client.list_accounts():
            write_statement(client, account.name, period, options.directory / f"{account.name.replace(':', '-')}.csv")
        pay_provider(client, options.start, options.end)


if __name__ == "__main__":
    main()
