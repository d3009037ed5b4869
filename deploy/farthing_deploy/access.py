"""Certificates and roles."""

import json
from dataclasses import asdict

from . import services
from .cluster import Cluster
from .errors import Failed, Refused
from .host import File, Host
from .node_files import CERTIFICATES

# In the ops directory: the access that each principal was last given.
RECORD = "roles.json"


def distribute_certificates(cluster: Cluster) -> None:
    """Updates the keys and revocation lists that hosts already have. Processes reload them, so this needs no quorum."""

    def update(host: Host, principal: str, files: dict[str, File]) -> None:
        if host.address in cluster.uninspected or not host.outdated(files) or host.hashes.keys().isdisjoint(files):
            return
        print(f"certificate: update {principal} on {host.address}")
        try:
            host.write(files)
        except Failed as error:
            # A full disk on one host must not keep a revocation from the others.
            cluster.uninspected[host.address] = str(error)

    for address, node in cluster.nodes.items():
        if node.stored.node_id and node.stored.node_id == cluster.id_at(address):
            principal = f"node/{node.stored.node_id}"
            update(node.host, principal, cluster.ops.identity(principal, CERTIFICATES, "farthing"))
    for service in cluster.inventory.services:
        for address in service.addresses:
            update(cluster.hosts[address], service.principal, services.identity(cluster, service))


def role(principal: str) -> str:
    """The prefix keeps these roles apart from the operator's own."""
    return "bootstrap." + principal.replace("/", ".")


def validate(cluster: Cluster) -> None:
    for principal, access in cluster.inventory.principals.items():
        # The binary checks the arguments that come before --help.
        done = cluster.ops.binaries.run("farthing", "role", "set", role(principal), *access.grants, "--help")
        if done.returncode != 0:
            raise Refused(f"invalid grants for {principal}:\n{done.stderr.strip()}")


def assign_roles(cluster: Cluster) -> None:
    """Applies only changes to the inventory, so that a routine run does not undo a revocation made with the CLI."""
    applied = json.loads(cluster.ops.read(RECORD) or "{}")
    wanted = {principal: access for principal, access in cluster.inventory.principals.items() if access.grants}
    for principal in sorted(applied.keys() | wanted.keys()):
        if not (access := wanted.get(principal)):
            print(f"role: remove all from {principal}")
            cluster.admin("role", "assign", principal)
            del applied[principal]
        elif applied.get(principal) != asdict(access):
            print(f"role: {principal} gets {'; '.join(access.grants)}")
            limit = [f"--items-per-s={access.items_per_s}"] if access.items_per_s else []
            cluster.admin("role", "set", role(principal), *access.grants)
            cluster.admin("role", "assign", principal, role(principal), *limit)
            applied[principal] = asdict(access)
        cluster.ops.write(RECORD, json.dumps(applied, indent=2))
