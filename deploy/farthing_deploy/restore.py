"""Restores a backup on the first node's host, then adds the other nodes. An interrupted restore resumes."""

import hashlib
import json

from . import checks, membership, rollout
from .cluster import Cluster
from .errors import Refused
from .model import NODE, require_ipv4
from .survey import Member
from .units import CLUSTER_ID

# In the ops directory while a restore is unfinished. It holds the arguments.
MARKER = "restore-arguments"
# The sequence that the restore reached.
SEQUENCE = "restored-sequence"


def arguments(cluster: Cluster) -> list[str]:
    options = cluster.options
    limits = {"time": options.until_time, "sequence": options.until_sequence}
    return [str(options.restore), *(f"--until-{key}={value}" for key, value in limits.items() if value is not None)]


def check(cluster: Cluster) -> None:
    ops, source = cluster.ops, str(cluster.options.restore)
    first = next(iter(cluster.nodes.values()))
    if "://" not in source and not source.startswith("/"):
        raise Refused(f"--restore needs a URL, or an absolute path on {first.host.address}")
    if ops.cluster_id and not ops.has(MARKER):
        raise Refused(f"a restore creates a new cluster, but {ops.name} is for {ops.cluster_id}. Use a new --ops.")
    if ops.has(SEQUENCE) and ops.read(MARKER) != " ".join(arguments(cluster)):
        raise Refused(f"the data is already restored. To finish, repeat: --restore {ops.read(MARKER)}")
    if ops.has(SEQUENCE) and (first.stored.cluster_id, first.stored.node_id) != (ops.cluster_id, 1):
        raise Refused(f"{first.host.address} lacks the restored data. Keep the order of the hosts, or use a new --ops.")
    if first.stored.is_mount_point:
        raise Refused(f"{first.host.address}:{first.dir} is a mount point. Set dir to a directory inside it.")
    for service in cluster.inventory.services:
        if service.kind == "backup" and service.argument.rstrip("/") == source.rstrip("/"):
            raise Refused(f"the restored cluster needs its own backup. Change backup.destination from {source}.")
    for address, host in cluster.hosts.items():
        require_ipv4(address)
        if not (other := checks.other_cluster(cluster, address)):
            continue
        if (node := cluster.nodes.get(address)) and node.stored.members:
            raise Refused(f"{address} still has the data of cluster {other} in {node.dir}. Move it away first.")
        if running := [unit for unit, state in host.states.items() if state not in ("inactive", "failed")]:
            raise Refused(
                f"{address} still runs for cluster {other}. If that is lost: systemctl stop {' '.join(running)}"
            )


def run(cluster: Cluster) -> None:
    ops = cluster.ops
    ops.create()
    ops.write(MARKER, " ".join(arguments(cluster)))
    release_hosts(cluster)
    first, *others = cluster.nodes.values()
    cluster.members = cluster.members or {1: Member.at(1, first.host.address)}
    if not first.stored.node_id:
        print(f"restore: {' '.join(arguments(cluster))} on {first.host.address}")
        # The configuration comes later, so that nothing can start this node before it has its data.
        first.host.change("prepare", "farthing", "/var/lib/farthing")
        first.host.write(ops.binaries.files("farthing", NODE))
        backups = [service for service in cluster.inventory.services if service.kind == "backup"]
        variables = "".join(f"{name}={value}\0" for backup in backups for name, value in backup.environment.items())
        # Only the same restore may resume a download.
        work = f"{first.dir}.restoring-{hashlib.sha256((ops.cluster_id + ops.read(MARKER)).encode()).hexdigest()[:8]}"
        command = ["restore", first.dir, work, ops.cluster_id, first.host.address, *arguments(cluster)]
        reports = first.host.change(*command, stdin=variables.encode(), timeout_s=cluster.options.copy_timeout_s)
        for report in reports["restored"].values():
            ops.write(SEQUENCE, str(json.loads(report)["sequence"]))
    for node in cluster.nodes.values():
        if cluster.is_voter(node) and not node.host.is_running(NODE):
            if node is not first:
                checks.matches_membership(cluster, node)
            rollout.start(cluster, node)
    if len(cluster.members) == 1:
        rollout.wait_until_ready(cluster)
    for node in others:
        if not cluster.is_voter(node):
            membership.join(cluster, node, None)


def release_hosts(cluster: Cluster) -> None:
    """Detaches reused hosts from the lost cluster. Its services must not return at the next boot."""
    for address, host in cluster.hosts.items():
        if not checks.other_cluster(cluster, address):
            continue
        for unit in host.managed_units():
            if unit != NODE:
                host.retire(unit)
        node = cluster.nodes.get(address)
        if node and node.stored.cluster_id != cluster.ops.cluster_id:
            membership.quarantine(node, f"{node.dir}.before-restore")
        host.write({}, CLUSTER_ID)


def finish(cluster: Cluster) -> None:
    cluster.ops.remove(MARKER)
    if sequence := cluster.ops.read(SEQUENCE):
        print(f"Restored up to sequence {sequence}.")
    print(
        "Sinks and edges stay stopped, and payouts are held. Continue with 'Restore' in docs/operating/production.md, "
        "then run this command without --restore."
    )
