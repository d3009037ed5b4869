"""Registers the inventory's ledgers. Payout workers do not start without those of their rails."""

from .cluster import Cluster
from .errors import Refused
from .model import Ledger

# In the ops directory, so that a plan can list the new ledgers while the cluster is down.
RECORD = "ledgers"


def create_arguments(ledger: Ledger) -> list[str]:
    return [str(ledger.number), f"--currency={ledger.currency}", f"--scale={ledger.scale}"]


def validate(cluster: Cluster) -> None:
    registered = {line.split()[0]: line for line in cluster.ops.read(RECORD).splitlines()}
    for ledger in cluster.inventory.ledgers:
        line = " ".join(create_arguments(ledger))
        if (existing := registered.get(str(ledger.number), line)) != line:
            raise Refused(f"ledger {existing} exists and cannot be changed")


def register(cluster: Cluster) -> None:
    """The cluster accepts a ledger that it already has, and refuses one that differs."""
    registered = cluster.ops.read(RECORD).splitlines()
    for ledger in cluster.inventory.ledgers:
        arguments = create_arguments(ledger)
        if (line := " ".join(arguments)) not in registered:
            print(f"ledger: create {line}")
            cluster.admin("ledger", "create", *arguments)
            registered.append(line)
            cluster.ops.write(RECORD, "\n".join(registered))
