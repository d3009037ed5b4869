"""Installs and restarts nodes, one at a time."""

from . import node_files
from .cluster import Cluster
from .errors import Failed, wait
from .model import NODE
from .survey import Node, read_data


def start(cluster: Cluster, node: Node) -> None:
    """Waits only until the node listens, because it may need the next one for a quorum."""
    unit, member = node_files.unit(cluster, node), cluster.member(node)
    print(f"node {member.id}: {node.host.login}")
    before, after = node.custom, node_files.settings(cluster, node)
    for key in sorted(before | after):
        if before and before.get(key) != after.get(key):
            print(f"  {key}: {before.get(key, 'default')} -> {after.get(key, 'default')}")
    unit.install()
    if node.host.is_running(NODE):
        # The copy takes time, in which another node can fail.
        wait_until_safe(cluster, [node])
    if cluster.options.plan:
        print(f"  {'restart' if node.host.is_running(NODE) else 'start'} {NODE}")
    unit.restart()
    node.configured = after
    unit.wait_until_up(member.client_address, cluster.options.timeout_s)


def wait_until_safe(cluster: Cluster, candidates: list[Node]) -> Node:
    """The first node that can be restarted: systemd reports it stopped, or every other voter is known to be ready.

    A failed probe therefore never causes a restart, and one failed node blocks all others.
    """
    safe: list[Node] = []

    def obstacle() -> str:
        # Before a cluster exists, and for a learner, there is no quorum to lose.
        safe.extend(node for node in candidates if not node.stored.members or not cluster.is_voter(node))
        if safe:
            return ""
        unready = {id: reason for id, reason in cluster.unready().items() if cluster.members[id].voter}
        for node in candidates:
            id = cluster.member(node).id
            if id in unready:
                node.host.states |= node.host.query("state", NODE)["state"]
            if set(unready) <= {id} or (id in unready and not node.host.is_running(NODE)):
                safe.append(node)
        return "" if safe else "; ".join(unready.values())

    if cluster.options.plan:
        return min(candidates, key=lambda node: node.host.is_running(NODE))
    try:
        wait(obstacle, cluster.options.timeout_s)
    except Failed as error:
        raise Failed(
            f"{error}\nNo running node is restarted until all others are ready. See: journalctl -u {NODE}\n"
            f"To update a node regardless, stop it first: systemctl stop {NODE}"
        ) from None
    return safe[0]


def update(cluster: Cluster) -> None:
    pending = [
        node
        for node in cluster.nodes.values()
        if cluster.options.restart
        or not node_files.unit(cluster, node).is_current()
        or node.custom != node_files.settings(cluster, node)
    ]
    if len(pending) > 1 and any(node.is_listening for node in pending):
        # With the leader last, leadership moves only once.
        leader = cluster.status()["leader"]
        pending.sort(key=lambda node: cluster.member(node).id == leader)
    if all(node.stored.members and not node.host.is_running(NODE) for node in cluster.nodes.values()):
        # If the first node then fails on a fatal log entry, the recovery needs the new binaries on every host.
        print("cluster: all nodes are stopped; install their files")
        for node in pending:
            node_files.unit(cluster, node).install()
    while pending:
        node = wait_until_safe(cluster, pending)
        start(cluster, node)
        pending.remove(node)


def permit_init(cluster: Cluster) -> None:
    """An ops directory permits this once, so a rerun cannot replace a cluster that formed after an interruption."""
    ops, first = cluster.ops, cluster.nodes[cluster.members[1].address]
    if ops.has("initialised"):
        return
    first.host.change("permit_init", first.dir)
    ops.write("initialised", "")


def wait_until_ready(cluster: Cluster) -> None:
    """Also waits until the members have saved the membership, which the next run reads."""

    def obstacle() -> str:
        if unready := cluster.unready():
            return "; ".join(unready.values()) + f". See: journalctl -u {NODE}"
        nodes = [cluster.nodes[member.address] for member in cluster.members.values()]
        for node in nodes:
            if not node.stored.members:
                read_data(node, cluster.ops.binaries)
        return "" if all(node.stored.members for node in nodes) else "the nodes have not saved the membership"

    if not cluster.options.plan:
        wait(obstacle, cluster.options.timeout_s)


def update_live_files(cluster: Cluster) -> None:
    for node in cluster.nodes.values():
        unit = node_files.unit(cluster, node)
        if node.host.write(unit.live_files, *unit.exclusive):
            node.host.change("systemctl", "daemon-reload")
