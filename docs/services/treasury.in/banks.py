"""Plays the two banks of the treasury guide. Each step runs a payout worker until it has booked the banks' statements.

open          report the opening balances
execute RAIL  wait for a file with one order, and debit it with its fee
credit        credit the last order of the funding rail to pay
"""

import json
import subprocess
import sys
import time
from collections.abc import Callable
from datetime import datetime, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

SPOOL = Path("spool")
IBANS = {"main": "DE89370400440532013000", "pay": "NL91ABNA0417164300"}
RAILS = {"instant": ("pay", "1.00"), "next-day": ("pay", "0.05"), "funding": ("main", "0.25")}
TODAY = datetime.now(timezone.utc).date()
CHARGE = "<BkTxCd><Domn><Fmly><SubFmlyCd>CHRG</SubFmlyCd></Fmly></Domn></BkTxCd>"


def wait_for(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting for {what}\n{Path('worker.log').read_text()}")
        time.sleep(0.1)


def proof(account: str) -> Any:
    done = subprocess.run(["farthing", "-o", "json", "bank", "proof", account], capture_output=True)
    return json.loads(done.stdout or "{}")


def money(amount: Decimal) -> str:
    return f'<Amt Ccy="EUR">{abs(amount)}</Amt><CdtDbtInd>{"DBIT" if amount < 0 else "CRDT"}</CdtDbtInd>'


def report(account: str, entries: list[tuple[Decimal, str]]) -> None:
    """Writes a camt.053 statement, and waits until the worker has booked it."""
    balance = SPOOL / f"{account}.balance"
    opening = Decimal(balance.read_text())
    closing = opening + sum(amount for amount, _ in entries)
    number = len(list((SPOOL / account).iterdir())) + 1
    body = f"<Id>{number}</Id><Acct><Id><IBAN>{IBANS[account]}</IBAN></Id></Acct>"
    for code, amount in [("OPBD", opening), ("CLBD", closing)]:
        body += f"<Bal><Tp><CdOrPrtry><Cd>{code}</Cd></CdOrPrtry></Tp>{money(amount)}<Dt><Dt>{TODAY}</Dt></Dt></Bal>"
    for index, (amount, details) in enumerate(entries):
        body += f"<Ntry>{money(amount)}<Sts><Cd>BOOK</Cd></Sts><BookgDt><Dt>{TODAY}</Dt></BookgDt>"
        body += f"<AcctSvcrRef>{number}-{index}</AcctSvcrRef>{details}</Ntry>"
    (SPOOL / "new").write_text(
        '<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt>'
        f"<GrpHdr><MsgId>{number}</MsgId></GrpHdr><Stmt>{body}</Stmt></BkToCstmrStmt></Document>"
    )
    (SPOOL / "new").rename(SPOOL / account / f"{number}.xml")
    balance.write_text(str(closing))
    wait_for("the statement to be read", lambda: proof(account).get("bank_balance") == str(closing))
    if entries:
        wait_for("its entries to be booked", lambda: proof(account).get("our_balance") == str(closing))
        # Our balance includes a move before its arrival is booked.
        wait_for("moves to arrive", lambda: proof(account).get("moves") == [])
    print(f"{account}: the bank reports {closing}")


def last_order(rail: str) -> tuple[Decimal, str]:
    file = ElementTree.parse(SPOOL / f"{rail}.xml")
    reference = f"<EndToEndId>{file.findtext('.//{*}EndToEndId')}</EndToEndId>"
    details = f"<NtryDtls><TxDtls><Refs>{reference}</Refs></TxDtls></NtryDtls>"
    return Decimal(file.findtext(".//{*}InstdAmt", "")), details


def play(step: list[str]) -> None:
    match step:
        case ["open"]:
            for account, balance in [("main", "50000.00"), ("pay", "1000.00")]:
                (SPOOL / f"{account}.balance").write_text(balance)
                report(account, [])
        case ["execute", rail] if rail in RAILS:
            outbox = SPOOL / rail
            wait_for("a payment file", lambda: any(file.stat().st_nlink == 1 for file in outbox.iterdir()))
            next(outbox.iterdir()).rename(SPOOL / f"{rail}.xml")
            (account, fee), (amount, details) = RAILS[rail], last_order(rail)
            report(account, [(-amount, details), (-Decimal(fee), CHARGE)])
        case ["credit"]:
            report("pay", [last_order("funding")])
        case _:
            sys.exit(__doc__)


def main() -> None:
    for name in [*IBANS, *RAILS, "staging"]:
        (SPOOL / name).mkdir(parents=True, exist_ok=True)
    command = ["farthing", "payout", "run", "--rails", "rails.toml"]
    with open("worker.log", "w") as log, subprocess.Popen(command, stdout=log, stderr=log) as worker:
        try:
            play(sys.argv[1:])
        finally:
            worker.terminate()


if __name__ == "__main__":
    main()
