"""Registers the inventory's ledgers. Payout workers do not start without those of their rails."""

from .cluster import Cluster

# In the ops directory, so that a plan can list the new ledgers while the cluster is down.
RECORD = "ledgers"


def register(cluster: Cluster) -> None:
    """The cluster accepts a ledger that it already has, and refuses one that differs."""
    registered = cluster.ops.read(RECORD).splitlines()
    for ledger in cluster.inventory.ledgers:
        arguments = [str(ledger.number), f"--currency={ledger.currency}", f"--scale={ledger.scale}"]
        if (line := " ".join(arguments)) not in registered:
            print(f"ledger: create {line}")
            cluster.admin("ledger", "create", *arguments)
            registered.append(line)
            cluster.ops.write(RECORD, "\n".join(registered))
