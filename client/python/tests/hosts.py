"""Programs that fork or use gevent. test_processes.py runs each as `hosts.py SCENARIO ENDPOINTS IDENTITY`."""

import sys

scenario, endpoints, identity = sys.argv[1:]
if scenario.startswith("gevent"):
    from gevent import monkey

    monkey.patch_all()
    if scenario == "gevent-initialised":
        from grpc.experimental import gevent

        gevent.init_gevent()

# gevent must patch the standard library before these imports.
# ruff: noqa: E402
import os
import signal
import threading
import time

import farthing as f


def pay(name: str, debit: str) -> None:
    """Prints the statuses of keyed and plain payments. Those from the empty account must all be declined."""
    payer, payee = client.get_accounts([debit, "shop"])
    results = []
    for _ in range(5):
        results += client.create_transactions([f.Transaction(str(f.ids.new()), [f.Leg.transfer(debit, "shop", "1")])])
        results += client.create_transfers([f.Transfer(f.ids.new(), payer.id, payee.id, 1, ledger=1, code=1)])
    os.write(1, f"{name}: {' '.join(sorted({result.status for result in results}))}\n".encode())


signal.alarm(120)
client = f.Client(endpoints, identity=identity, deadline_s=60)
client.create_ledgers([f.Ledger(1, "USD")])
client.open_accounts([f.NewAccount("bank", 1), f.NewAccount("shop", 1), f.NewAccount("empty", 1, overdraft_limit="0")])
if scenario != "fork-idle":
    threading.Thread(target=lambda: list(client.events(account="empty")), daemon=True).start()
pay("first", "bank")
if scenario.startswith("fork"):
    time.sleep(0.2)
    if child := os.fork():
        pay("parent", "empty")
        assert os.waitpid(child, 0)[1] == 0
        pay("last", "bank")
    else:
        signal.alarm(120)
        try:
            with client:
                pay("child", "bank")
        except f.Forked:
            os.write(1, b"child: Forked\n")
