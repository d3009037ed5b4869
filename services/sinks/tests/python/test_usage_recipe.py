"""Runs docs/coding/recipes/kafka_usage.py against a real broker and ledger."""

import json
import os
import pathlib
import signal
import sys
from decimal import Decimal

from farthing import NewAccount
from kafka_support import header
from sink_support import TIMEOUT_S, TOOL, wait_for

RECIPES = pathlib.Path(__file__).resolve().parents[4] / "docs/coding/recipes"
PRICE = "0.000125"
# Runs the recipe, which signals itself the first time that it reaches a step.
INTERRUPTED = """
import signal, sys
sys.path.insert(0, {directory!r})
import kafka_usage
step = kafka_usage.{step}
def interrupt(*arguments):
    kafka_usage.{step} = step
    signal.raise_signal(signal.{name})
    return step(*arguments)
kafka_usage.{step} = interrupt
kafka_usage.main()
"""


def usage(number, **fields):
    return json.dumps({"id": f"call-{number}", "customer": "alice", "amount": PRICE} | fields).encode()


def test_usage_is_booked_once(kafka, client, dev, spawn):
    def operate(line):
        assert spawn(TOOL, "--dir", dev["dir"], *line.split()).wait(TIMEOUT_S) == 0

    for line in ("cert client meter", "role set meter transfer,read", "role assign client/meter meter"):
        operate(line)
    python = ["env", f"FARTHING_IDENTITY={dev['dir']}/certs/client-meter", sys.executable]
    settings = [f"bootstrap.servers={kafka.address}", "session.timeout.ms=1500", "heartbeat.interval.ms=200"]

    def interrupted(step, name):
        program = INTERRUPTED.format(directory=str(RECIPES), step=step, name=name)
        return spawn(*python, "-B", "-c", program, "usage", *settings)

    def send(values, partitions=3):
        kafka.write("usage", ({"value": value, "partition": at % partitions} for at, value in enumerate(values)))

    def booked():
        return client.get_accounts(["revenue"])[0].balance / Decimal(PRICE)

    def rejected():
        return {message.value(): header(message, "reason") for message in kafka.read("usage.rejected")[0]}

    assert all(client.open_accounts([NewAccount("revenue", 840), NewAccount("users:alice", 840, overdraft_limit="0")]))
    kafka.create("usage", 3)
    kafka.create("usage.rejected", 1)
    invalid = [b"", b"\xff", b"[]", b"[" * 900_000, usage(-1, customer="a:b"), usage(-2, attempts="2")]
    invalid += [usage(-3, amount=amount) for amount in (0.1, "-1", "NaN", "0.0000001")]
    unknown = usage(1, customer="bob")
    # The producer resends some messages, to other partitions.
    send([*map(usage, range(3)), *invalid, unknown, *map(usage, range(3, 1000)), *map(usage, range(100))])

    # A missing permission stops the consumer before booking. The next one dies between booking and committing.
    assert interrupted("commit", "SIGKILL").wait(TIMEOUT_S) == 1 and booked() == 0
    operate("role set meter transfer,read,record_debt")
    assert interrupted("dead_letter", "SIGKILL").wait(TIMEOUT_S) == -9
    assert 0 < booked() < 1000

    # One consumer hangs with a batch, loses its partitions to another, and then books that batch too.
    stale = interrupted("book", "SIGSTOP")
    os.waitpid(stale.pid, os.WUNTRACED)
    healthy = spawn(*python, RECIPES / "kafka_usage.py", "usage", *settings)
    wait_for(lambda: booked() >= 1000)
    stale.send_signal(signal.SIGCONT)
    conflict = usage(1, amount="5", attempts=2)
    send([conflict, *map(usage, range(1000, 1100))])
    wait_for(lambda: booked() >= 1100 and len(rejected()) == len(invalid) + 2)
    reasons = rejected()
    assert reasons.pop(conflict) == "key_conflict" and "debit_account_not_found" in reasons[unknown]
    assert all(reason.startswith("invalid") for reason in reasons.values()), reasons
    healthy.terminate()
    assert healthy.wait(TIMEOUT_S) == 0

    # Another attempt books refused usage once, and usage that was booked not again.
    assert all(client.open_accounts([NewAccount("users:bob", 840)]))
    retries = [usage(1, customer=customer, attempts=attempts) for customer in ("alice", "bob") for attempts in (2, 3)]
    send([*retries, b"end"], partitions=1)
    wait_for(lambda: b"end" in rejected())
    assert booked() == 1101

    # The new topic is longer than the old one, so the old offsets are valid in it.
    stale.send_signal(signal.SIGSTOP)
    kafka.delete("usage")
    kafka.create("usage", 3)
    ends = [b"end 1", b"end 2", b"end 3"]
    send([*map(usage, range(1000, 2500)), *ends])
    stale.send_signal(signal.SIGCONT)
    wait_for(lambda: rejected().keys() >= set(ends) and booked() >= 2501)
    assert booked() == 2501
