"""Adds and replaces nodes. Every step can be repeated."""

import re
import subprocess
import tempfile
from pathlib import PurePosixPath

from . import checks, node_files, rollout
from .cluster import Cluster
from .errors import Failed, Refused, wait, warn
from .host import File
from .model import DERIVED, require_ipv4
from .ops import ENVIRONMENT
from .survey import DROP_INS, Member, Node, Stored, read_data


def change(cluster: Cluster) -> None:
    """Carries out --add or --replace."""
    leaving = cluster.options.replace
    if leaving and leaving not in cluster.members:
        if not cluster.ops.folder(f"node/{leaving}").is_dir():
            raise Refused(f"there is no node {leaving}. {cluster.describe()}")
        print(f"Node {leaving} has already left the cluster.")
        return
    staying = [node for node in cluster.nodes.values() if cluster.is_voter(node)]
    for node in staying:
        checks.matches_membership(cluster, node)
    new = [address for address, node in cluster.nodes.items() if not cluster.is_voter(node)]
    if not new and not leaving:
        return
    if len(new) != 1:
        raise Refused(f"the new node needs exactly one host, found: {' '.join(new) or 'none'}. {cluster.describe()}")
    address, node = new[0], cluster.nodes[new[0]]
    require_ipv4(address)
    require_quorum(cluster, staying)
    inherit(cluster, node)
    if node.stored.node_id not in (0, leaving, cluster.id_at(address)):
        raise Refused(
            f"{address} holds the data of node {node.stored.node_id}. Stop that node and move {node.dir} away first."
        )
    if node.stored.node_id == leaving:
        quarantine(node, str(PurePosixPath(node.dir).with_name(f"removed-node-{leaving}")))
    join(cluster, node, leaving)


def require_quorum(cluster: Cluster, staying: list[Node]) -> None:
    voters = sum(member.voter for member in cluster.members.values())

    def obstacle() -> str:
        unready = cluster.unready()
        serving = sum(cluster.member(node).id not in unready for node in staying)
        return "" if 2 * serving > voters else "; ".join(unready.values())

    if 2 * len(staying) <= voters:
        raise Refused(f"no quorum: {len(staying)} of {voters} voters are named and staying")
    try:
        # The lost node may have been the leader a moment ago.
        wait(obstacle, min(cluster.options.timeout_s, 30))
    except Failed as error:
        raise Refused(f"no quorum: {error}. Start the others: systemctl start farthing-node") from None


def quarantine(node: Node, target: str) -> None:
    if node.stored.is_mount_point:
        raise Refused(f"{node.host.address}:{node.dir} is a mount point. Stop the node and move its files away.")
    print(f"data: move {node.host.address}:{node.dir} to {target}")
    node.host.change("quarantine", node.dir, target)
    node.stored = Stored()


def inherit(cluster: Cluster, node: Node) -> None:
    """Gives a host that never had a node the settings and drop-ins on which the members agree, with its own address."""
    peers = [peer for peer in cluster.nodes.values() if peer.stored.members and cluster.is_voter(peer)]
    address = node.host.address
    if node.configured or not peers:
        return

    def shared(values: list[dict[str, str]]) -> dict[str, str]:
        translated = []
        for peer, own in zip(peers, values, strict=True):
            pattern = re.compile(rf"(?<![\d.]){re.escape(peer.host.address)}(?!\d)")
            translated.append({(key, pattern.sub(address, text)) for key, text in own.items()})
        common = set.intersection(*translated)
        for key in sorted({key for key, _ in set.union(*translated) - common}):
            warn(f"the members differ in {key}, so {address} does not get it")
        return dict(common)

    overridden = shared([peer.overridden for peer in peers])
    node.overridden = {key: value for key, value in overridden.items() if key not in DERIVED} | node.overridden
    if not cluster.inventory.is_complete:
        node.configured = shared([peer.custom for peer in peers])
    extras = shared([peer.extras for peer in peers])
    node.inherited = {path: text for path, text in extras.items() if path not in node.extras}
    node.extras |= node.inherited
    if (dir := node.effective.get("dir", node.dir)) != node.dir:
        node.dir = dir
        read_data(node, cluster.ops.binaries)
        checks.same_cluster(cluster)


def install_learner(cluster: Cluster, node: Node) -> None:
    node_files.export(cluster, node)
    if cluster.options.write_only:
        return
    if node.inherited:
        node.host.change("prepare", "farthing")
        for path, text in node.inherited.items():
            node.host.write({path: File(text.encode(), mode=0o644 if path.startswith(DROP_INS) else 0o600)})
    rollout.start(cluster, node)


def join(cluster: Cluster, node: Node, leaving: int | None) -> None:
    """Runs `farthing cluster add` or `replace`, and installs the node that it waits for."""
    ops, options, address = cluster.ops, cluster.options, node.host.address
    print(f"membership: add a node at {address}" + (f" in place of node {leaving}" if leaving else ""))
    if options.plan:
        # The cluster assigns the real id, which may be higher.
        id = cluster.id_at(address) or max(cluster.members) + 1
        cluster.members[id] = Member.at(id, address)
        cluster.members.pop(leaving or 0, None)
        install_learner(cluster, node)
        node.stored.members = list(cluster.members.values())
        return
    command = [ops.binaries.path("farthing"), f"--dir={ops.path}", *cluster.connection, "cluster"]
    command += [*(["replace", str(leaving)] if leaving else ["add"]), "--host", address]
    # The output tells the operator to copy files, so it is shown only after a failure.
    with tempfile.TemporaryFile("w+") as output:
        process = subprocess.Popen(command, env=ENVIRONMENT, stdout=output, stderr=output)

        def unfinished() -> str:
            if status := process.poll():
                output.seek(0)
                raise Failed(f"the membership change failed:\n{output.read()}", status)
            return f"the node at {address} is catching up" if status is None else ""

        def unprepared() -> str:
            unfinished()
            cluster.refresh_membership()
            # The command adds a learner, issues its certificates, and writes this file last.
            return "" if ops.has(f"node-{cluster.id_at(address)}/node.toml") else "the learner has not been added"

        try:
            wait(unprepared, options.timeout_s)
            install_learner(cluster, node)
            wait(unfinished, options.copy_timeout_s)
        finally:
            process.kill()
            process.wait()

    def unsaved() -> str:
        cluster.refresh_membership()
        is_saved = cluster.is_voter(node) and node.stored.members and leaving not in cluster.members
        return "" if is_saved else "the hosts have not saved the new membership"

    wait(unsaved, options.timeout_s, status=2)
