"""Refusals that keep a run from starting a node on the wrong data, or from creating a second cluster."""

import uuid

from .cluster import Cluster
from .errors import Refused
from .model import require_ipv4
from .survey import Member, Node
from .units import CLUSTER_ID


def other_cluster(cluster: Cluster, address: str) -> str:
    """The id of another cluster that a host's data or configuration names. The latter outlives a missing disk."""
    ids = [cluster.hosts[address].texts.get(CLUSTER_ID, "").strip()]
    if node := cluster.nodes.get(address):
        ids = [node.stored.cluster_id] + ([] if node.stored.members else [node.effective.get("cluster_id", ""), *ids])
    return next((id for id in ids if id and canonical(id) != canonical(cluster.ops.cluster_id)), "")


def canonical(cluster_id: str) -> str:
    try:
        return str(uuid.UUID(cluster_id))
    except ValueError:
        return cluster_id


def same_cluster(cluster: Cluster) -> None:
    ops = cluster.ops
    for address in cluster.hosts:
        if other := other_cluster(cluster, address):
            raise Refused(
                f"{address} belongs to cluster {other}, but {ops.name} is for {ops.cluster_id or 'a new cluster'}. "
                "Check --ops and the host list."
            )


def all_inspected(cluster: Cluster) -> None:
    if cluster.uninspected:
        raise Refused("\n".join(cluster.uninspected.values()))


def initial_members(cluster: Cluster) -> dict[int, Member]:
    """Numbers the hosts of a new cluster by position."""
    ops = cluster.ops
    if cluster.options.add or cluster.options.replace:
        raise Refused("--add and --replace need an existing cluster, and none of these hosts belongs to one")
    was_installed = any(node.configured for node in cluster.nodes.values()) and not ops.has("new-cluster")
    if ops.was_deployed() or was_installed:
        raise Refused(
            f"{ops.name} belongs to a deployed cluster, but none of these hosts has its data. "
            "Name its members and mount their disks, or use another --ops directory with --restore."
        )
    for id, (address, node) in enumerate(cluster.nodes.items(), 1):
        require_ipv4(address)
        if node.stored.node_id not in (0, id):
            raise Refused(
                f"{address} is already node {node.stored.node_id}: "
                "keep the order of the first run until the cluster has started"
            )
    return {id: Member.at(id, address) for id, address in enumerate(cluster.nodes, 1)}


def was_numbered_differently(cluster: Cluster) -> bool:
    """Whether an earlier run gave one of these positions to another host. Its files may have been installed by hand."""
    for id, address in enumerate(cluster.nodes, 1):
        own = cluster.ops.read(f"host-{id}/node.toml").partition("[[members]]")[0]
        if own and f'client_address = "{address}:' not in own:
            return True
    return False


def matches_membership(cluster: Cluster, node: Node) -> None:
    address, stored = node.host.address, node.stored.node_id
    if not (id := cluster.id_at(address)):
        raise Refused(f"{address} is not a member. {cluster.describe()} Leave it out, or pass --add or --replace ID.")
    if stored not in (0, id):
        raise Refused(
            f"{address} should be node {id} but holds the data of node {stored}. "
            f"If that node is being replaced, pass --replace {stored}."
        )
    if cluster.members[id].voter and not node.stored.members:
        raise Refused(
            f"node {id} at {address} has no data in {node.dir} and must not start empty under its old id. "
            f"Mount its disk, or pass --replace {id}."
        )


def all_named(cluster: Cluster) -> None:
    """A membership change reaches a majority of the previous members, so a run that read them all has missed none."""
    for id, member in cluster.members.items():
        if member.address not in cluster.nodes or cluster.id_at(member.address) != id:
            raise Refused(
                f"the host list lacks node {id}. {cluster.describe()} "
                f"Name them all, or pass --replace {id} if that node is lost."
            )
