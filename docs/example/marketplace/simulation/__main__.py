"""Runs one month of the metered API on this machine, and audits it."""

import argparse
import math
import shutil
import signal
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing
from datetime import datetime, timezone
from pathlib import Path

from farthing import Client, TransferFilter, ids
from metered.settings import CUSTOMERS, PROMOTIONS

from . import audit, processor
from .bank import Bank
from .customers import DORMANT, REGULAR, Customers
from .stack import SCHEDULE, Stack

VICTIMS = ["leader", "gateway", "worker", "application", "sink", "webhook", "edge"]
CALLS_MIN = 20
CALLERS_MIN, CALLERS_MAX = 4, 128
ROUND_CALLS_MAX = 5_000


def now() -> str:
    return datetime.now(timezone.utc).isoformat(timespec="seconds")


def wait_for_bonuses(stack: Stack, client: Client, customers: Customers) -> None:
    def count(account: str, code: int) -> int:
        return len(list(client.list_transfers(account, filter=TransferFilter(code=code))))

    stack.wait_for("the bonuses", lambda: count(PROMOTIONS, audit.GRANT_CODE) >= customers.deposits)
    stack.wait_for("credit to expire", lambda: count(CUSTOMERS + DORMANT, audit.EXPIRY_CODE))


def make_calls(stack: Stack, customers: Customers, calls: int, kill: bool) -> None:
    # The scorer learns each customer's device from the first call.
    for number in range(len(REGULAR)):
        customers.call(number)
    numbers = range(len(REGULAR), calls)
    # Each victim needs a round, however few the calls are.
    rounds = max(len(VICTIMS), math.ceil(len(numbers) / ROUND_CALLS_MAX))
    webhooks = processor.month_of_webhooks(stack, DORMANT)
    pool = ThreadPoolExecutor(min(max(calls // 40, CALLERS_MIN), CALLERS_MAX))
    try:
        for index in range(rounds):
            first, end = (len(numbers) * position // rounds for position in (index, index + 1))
            futures = [pool.submit(processor.deliver, stack, webhook) for webhook in webhooks[index::rounds]]
            futures += [pool.submit(customers.call, number) for number in numbers[first:end]]
            futures[len(futures) // 10].result()
            if kill:
                stack.crash(VICTIMS[index % len(VICTIMS)])
            customers.pay_in()
            while wait(futures, timeout=1).not_done:
                customers.pay_in()
            for future in futures:
                future.result()
    finally:
        pool.shutdown(wait=False, cancel_futures=True)


def end_month(stack: Stack, bank: Bank, start: str, kill: bool) -> None:
    # The period ends on a whole second after the last transfer.
    time.sleep(1)
    end = now()
    stack.month_end(start, end)
    if kill:
        stack.crash("worker")
    stack.wait_for("the SEPA file", bank.collect)
    if kill:
        # The bank has paid, and the ledger may not know it yet.
        stack.crash("worker")
        stack.crash("leader")
    stack.wait_for("the payout", lambda: audit.read_run(stack.directory)["status"] == "finished")
    if kill:
        stack.month_end(start, end)
    print(stack.farthing("payout", "schedule", "report", SCHEDULE))
    bank.collect()
    bank.send_statement()
    stack.wait_for("the proof of cash", lambda: not list(audit.check_proof(stack.directory)))
    print(stack.farthing("bank", "proof", "sepa"))


def wait_for_sink(stack: Stack, client: Client) -> None:
    last = ids.format_id(next(client.list_transfers(reversed=True, size=1)).id).encode()

    def has_last() -> bool:
        return any(last in file.read_bytes() for file in sorted(stack.directory.glob("events/*.ndjson"))[-2:])

    stack.wait_for("the sink", has_last)


def run(stack: Stack, calls: int, kill: bool) -> list[str]:
    start, bank = now(), Bank(stack.directory / "bank")
    stack.up()
    customers = Customers(stack, bank, calls)
    with audit.connect(stack.directory) as client:
        bank.deposit("promotions", customers.top_up * 20, stack.farthing("bank", "reference", PROMOTIONS))
        stack.wait_for("the promotion's budget", lambda: client.totals(name_prefix=PROMOTIONS)[0].balance)
        customers.sign_up()
        customers.pay_in()
        wait_for_bonuses(stack, client, customers)

        began = time.monotonic()
        make_calls(stack, customers, calls, kill)
        results = Counter("paid" if audit.is_cost(result) else result for result in customers.receipts.values())
        counts = ", ".join(f"{count} {result}" for result, count in results.most_common())
        print(f"{calls} calls in {time.monotonic() - began:.0f} s: {counts}")
        notices = customers.deposits - len(customers.tokens)
        print(f"{customers.deposits} deposits, {notices} of them after a low-balance notice", flush=True)
        wait_for_bonuses(stack, client, customers)

        end_month(stack, bank, start, kill)
        wait_for_sink(stack, client)
    stack.farthing("verify")
    logged = audit.read_log(stack.directory)
    return [
        *audit.compare("responses", customers.receipts.items(), "request log", logged),
        *audit.check(stack.directory),
    ]


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m simulation", description=__doc__)
    parser.add_argument("directory", type=Path, help="a new directory for all data and logs")
    parser.add_argument("--calls", type=int, default=1_000, help=f"1000 by default, and at least {CALLS_MIN}")
    parser.add_argument("--kill", action="store_true", help="kill the leader, each service and the application")
    options = parser.parse_args()
    if options.calls < CALLS_MIN:
        parser.error(f"--calls must be at least {CALLS_MIN}")
    if options.directory.exists():
        parser.error(f"{options.directory} already exists")
    if not shutil.which("farthing") or not shutil.which("farthing-edge"):
        parser.error("farthing and farthing-edge must be on PATH")
    options.directory.mkdir(mode=0o700, parents=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with closing(Stack(options.directory.resolve())) as stack:
        differences = run(stack, options.calls, options.kill)
    audit.report(differences)


if __name__ == "__main__":
    main()
