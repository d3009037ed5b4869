"""Compares the request log, the ledger, the sink's output, the statements, Stripe's report and the bank's files."""

import argparse
import contextlib
import csv
import json
import sys
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from decimal import Decimal
from pathlib import Path
from typing import Any, NamedTuple
from xml.etree import ElementTree

from farthing import Client, ids
from metered.settings import (
    CARD_FEES,
    CENT,
    CUSTOMERS,
    DEPOSIT_BONUS,
    NANO,
    PROVIDER,
    PROVIDER_PERCENT,
    REVENUE,
    STRIPE,
    SUSPENSE,
)

from .bank import text
from .stack import PROVIDER_IBAN, SCHEDULE, endpoints, farthing

DEPOSIT_CODE, GRANT_CODE, EXPIRY_CODE = 60011, 60031, 60032
POSTED = {"transfer", "capture", "refund", "share"}


class Posting(NamedTuple):
    """A transfer that moved money. The accounts of the bank rail have no name."""

    id: str
    debit: str
    credit: str
    amount: Decimal
    code: int
    call: str


def connect(directory: Path) -> Client:
    return Client(endpoints(directory), identity=directory / "cluster/certs/client-auditor", deadline_s=60)


def is_cost(result: str) -> bool:
    return result[0].isdigit()


def read_log(directory: Path) -> set[tuple[str, str]]:
    """Each call with its cost or error. A line that a crash cut short got no response, so its call was repeated."""
    results = set()
    for line in (directory / "requests.log").read_bytes().splitlines():
        with contextlib.suppress(json.JSONDecodeError):
            entry = json.loads(line)
            results.add((entry["call"], entry["cost"] or entry["error"]))
    return results


def read_ledger(client: Client) -> Iterator[Posting]:
    for view in client.list_transfers(size=1000):
        if view.kind in POSTED:
            debit, credit, call = view.debit_account_name, view.credit_account_name, view.metadata.get("call", "")
            yield Posting(ids.format_id(view.id), debit, credit, view.amount, view.transfer.code, call)


def read_sink(directory: Path) -> Iterator[Posting]:
    for file in sorted(directory.glob("events/*.ndjson")):
        # The sink may still be writing the last line.
        for line in file.read_bytes().split(b"\n")[:-1]:
            event = json.loads(line)["data"]
            call = event.get("transaction", {}).get("metadata", {}).get("call", "")
            for leg in event["legs"]:
                if leg["kind"] in POSTED:
                    debit, credit = leg.get("debit_account_name") or "", leg.get("credit_account_name") or ""
                    yield Posting(leg["id"], debit, credit, Decimal(leg["amount"]), leg["code"], call)


def read_run(directory: Path) -> Any:
    """The report of the schedule's newest run."""
    return json.loads(farthing(directory, "-o", "json", "payout", "schedule", "report", SCHEDULE))


def compare(left_name: str, left: Iterable[object], right_name: str, right: Iterable[object]) -> Iterator[str]:
    """Both sides must have the same items, equally often."""
    surplus = Counter(left)
    surplus.subtract(right)
    for item, count in surplus.items():
        if count:
            yield f"{left_name} and {right_name} differ: extra in the {left_name if count > 0 else right_name}: {item}"


def check_calls(directory: Path, ledger: list[Posting]) -> Iterator[str]:
    expected = []
    for call, result in read_log(directory):
        if is_cost(result):
            expected.append((call, CUSTOMERS + call.split("/")[0], REVENUE, Decimal(result)))
            expected.append((call, REVENUE, PROVIDER, Decimal(result) * PROVIDER_PERCENT / 100 // NANO * NANO))
    # Whatever is not a deposit, payout, grant, expiry or card entry must belong to a call.
    booked = [row for row in ledger if row.debit and row.credit and row.code not in (GRANT_CODE, EXPIRY_CODE)]
    booked = [row for row in booked if STRIPE not in (row.debit, row.credit)]
    yield from compare(
        "request log", expected, "ledger", ((row.call, row.debit, row.credit, row.amount) for row in booked)
    )


def check_cards(directory: Path, ledger: list[Posting]) -> Iterator[str]:
    expected: dict[str, Decimal] = defaultdict(Decimal)
    with (directory / "stripe.csv").open(newline="") as file:
        for charge in csv.DictReader(file):
            amount, fees = int(charge["amount"]) * CENT, int(charge["fees"]) * CENT
            expected[CUSTOMERS + charge["customer"] if charge["customer"] else SUSPENSE] += amount
            expected[CARD_FEES] -= fees
            expected[STRIPE] -= amount - fees
    booked: dict[str, Decimal] = defaultdict(Decimal)
    for row in ledger:
        if STRIPE in (row.debit, row.credit):
            booked[row.debit] -= row.amount
            booked[row.credit] += row.amount
    yield from compare("Stripe report", expected.items(), "ledger", booked.items())


def check_bank(directory: Path, ledger: list[Posting], balances: dict[str, Decimal]) -> Iterator[str]:
    statement = ElementTree.parse(directory / "bank/inbox/statement.xml")
    entries = [
        (text(entry, "CdtDbtInd"), text(entry, "Nm"), Decimal(text(entry, "Amt")))
        for entry in statement.iterfind(".//{*}Ntry")
    ]
    deposits = [row for row in ledger if row.code == DEPOSIT_CODE]
    payouts = [row for row in ledger if row.debit and not row.credit]
    booked = [("CRDT", row.credit.partition(":")[2], row.amount) for row in deposits]
    yield from compare("bank statement", entries, "ledger", booked + [("DBIT", "", row.amount) for row in payouts])
    closing = Decimal(text(statement.findall(".//{*}Bal")[-1], "Amt"))
    yield from compare("bank balance", [closing], "sum of the accounts", [sum(balances.values())])

    orders = [
        (text(order, "CdtrAcct/Id/IBAN"), Decimal(text(order, "InstdAmt")))
        for file in [*directory.glob("bank/collected/*"), *directory.glob("bank/outbox/*")]
        for order in ElementTree.parse(file).iterfind(".//{*}CdtTrfTxInf")
    ]
    earned = sum(row.amount for row in ledger if row.credit == PROVIDER)
    share = earned // CENT * CENT
    yield from compare("SEPA files", orders, "provider's share", [(PROVIDER_IBAN, share)])
    lines = [(line["account_name"], line["status"], Decimal(line["amount"])) for line in read_run(directory)["wallets"]]
    yield from compare("payout run", lines, "provider's share", [(PROVIDER, "paid", share)])

    due = [(row.credit, row.amount * DEPOSIT_BONUS) for row in deposits if row.credit.startswith(CUSTOMERS)]
    yield from compare(
        "bonuses due", due, "grants", [(row.credit, row.amount) for row in ledger if row.code == GRANT_CODE]
    )


def check_statements(directory: Path, ledger: list[Posting]) -> Iterator[str]:
    changes = defaultdict(list)
    for row in ledger:
        # The payout belongs to the next period.
        if row.credit:
            changes[row.debit].append(-row.amount)
            changes[row.credit].append(row.amount)
    for account, amounts in changes.items():
        if account.startswith((CUSTOMERS, PROVIDER)):
            with (directory / f"statements/{account.replace(':', '-')}.csv").open(newline="") as file:
                _, *lines, last = csv.DictReader(file)
            stated = [("lines", sum(Decimal(line["amount"]) for line in lines)), ("closing", Decimal(last["balance"]))]
            expected = [("lines", sum(amounts)), ("closing", sum(amounts))]
            yield from compare(f"statement of {account}", stated, "ledger", expected)


def check_proof(directory: Path) -> Iterator[str]:
    try:
        proof = json.loads(farthing(directory, "-o", "json", "bank", "proof", "sepa"))
    except RuntimeError as error:
        yield f"the proof of cash failed: {error}"
    else:
        if proof["in_transit"] or proof["bank_balance"] != proof["our_balance"]:
            yield f"the proof of cash has open items: {proof}"


def check(directory: Path) -> Iterator[str]:
    """Every difference. Amounts are compared exactly, to a billionth of a euro."""
    with connect(directory) as client:
        ledger, accounts = list(read_ledger(client)), list(client.list_accounts())
    balances = {view.name: view.balance or Decimal(0) for view in accounts if view.name}
    yield from (f"{view.name or view.id} has open holds" for view in accounts if view.account.balances.debits_pending)
    yield from check_calls(directory, ledger)
    yield from compare("sink", read_sink(directory), "ledger", ledger)
    yield from check_cards(directory, ledger)
    yield from check_bank(directory, ledger, balances)
    yield from check_statements(directory, ledger)
    yield from check_proof(directory)


def report(differences: list[str]) -> None:
    if differences:
        sys.exit("\n".join([*differences[:20], f"Differences: {len(differences)}"]))
    print("The request log, the ledger, the sink, the statements, Stripe and the bank agree.")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m simulation.audit", description=__doc__)
    parser.add_argument("directory", type=Path, help="of a finished simulation, with its cluster running")
    report(list(check(parser.parse_args().directory)))
