"""The state of one run: the hosts as surveyed, the membership, and the nodes' health."""

import time
from dataclasses import dataclass
from typing import Any

from .errors import Failed, Refused
from .host import Host
from .model import Inventory
from .ops import Ops
from .survey import Member, Node, read_data, survey_node

# Alarms of a node that responds but cannot help to commit.
UNREADY_ALARMS = ("no quorum", "the disk is stalled", "refuses clients", "serves nothing")


@dataclass(frozen=True)
class Options:
    plan: bool
    write_only: bool
    add: bool
    replace: int | None
    restore: str | None
    until_time: str | None
    until_sequence: int | None
    restart: bool
    raise_level: bool
    reset_roles: bool
    timeout_s: int
    copy_timeout_s: int


class Cluster:
    def __init__(self, inventory: Inventory, options: Options, ops: Ops) -> None:
        self.inventory = inventory
        self.options = options
        self.ops = ops
        self.hosts = {at: Host(login, options.timeout_s, options.plan) for at, login in inventory.logins.items()}
        self.nodes = {address: Node(self.hosts[address]) for address in inventory.nodes}
        for address, node in self.nodes.items():
            node.dir = inventory.nodes[address].get("dir", node.dir)
        self.members: dict[int, Member] = {}
        # Why a host could not be inspected, by address.
        self.uninspected: dict[str, str] = {}

    def survey(self) -> None:
        for address, host in self.hosts.items():
            try:
                host.survey()
                if address in self.nodes:
                    self.nodes[address] = survey_node(host, self.ops.binaries, self.inventory.nodes[address].get("dir"))
            except Refused as error:
                self.uninspected[address] = str(error)
            except Failed as error:
                what, flag = ("node id", " and pass --replace ID") if address in self.nodes else ("services", "")
                advice = f"If the host is lost, name a new one instead{flag}."
                self.uninspected[address] = f"cannot read the {what} of {address}. {advice} ({error})"
        self.adopt_newest_membership()

    def refresh_membership(self) -> None:
        for node in self.nodes.values():
            read_data(node, self.ops.binaries)
        self.adopt_newest_membership()

    def adopt_newest_membership(self) -> None:
        newest = max((node.stored for node in self.nodes.values()), key=lambda stored: stored.members_index)
        self.members = {member.id: member for member in newest.members}

    def id_at(self, address: str) -> int:
        """0 if no member is there. A replacement on the same host has two, and this is the new one."""
        ids = [member.id for member in self.members.values() if member.address == address]
        return max((id for id in ids if id != self.options.replace), default=0)

    def member(self, node: Node) -> Member:
        return self.members[self.id_at(node.host.address)]

    def is_voter(self, node: Node) -> bool:
        return self.id_at(node.host.address) != 0 and self.member(node).voter

    def describe(self) -> str:
        return f"The members are: {', '.join(f'node {id} at {member.address}' for id, member in self.members.items())}."

    @property
    def endpoints(self) -> str:
        return ",".join(member.client_address for member in self.members.values() if member.address in self.nodes)

    @property
    def connection(self) -> list[str]:
        return ["--endpoints", self.endpoints, "--identity", str(self.ops.folder("client/admin"))]

    def admin(self, *arguments: str) -> str:
        return "" if self.options.plan else self.ops.farthing(*self.connection, *arguments)

    def unready(self) -> dict[int, str]:
        """The members not known to be ready, with the reason. It asks the client port, which every node serves."""
        first = self.status()
        committed = max((row["committed_index"] for row in first["nodes"]), default=0)
        status = first
        if any(row["reachable"] and row["applied_index"] < committed for row in first["nodes"]):
            # Under load, followers always trail a little.
            time.sleep(0.5)
            status = self.status()
        rows = {row["client_address"]: row for row in status["nodes"]}
        reasons = {}
        for id, member in self.members.items():
            if reason := why_unready(rows.get(member.client_address), status["leader"], committed):
                reasons[id] = f"node {id} at {member.address} {reason}"
        return reasons

    def status(self) -> Any:
        report = self.ops.binaries.report("farthing", *self.connection, "-o", "json", "cluster", "status")
        if "nodes" not in report:
            raise Failed(f"cannot probe the nodes: {report.get('error')}")
        return report


def why_unready(row: Any, leader: int | None, committed_index: int) -> str:
    if not row or not row["reachable"]:
        return f"cannot be probed from this machine ({'; '.join(row['alarms']) if row else 'not named'})"
    if leader is None or row["leader"] != leader:
        return "has no leader"
    alarms = [alarm for alarm in row["alarms"] if any(word in alarm for word in UNREADY_ALARMS)]
    if row["suspect"] or alarms:
        return f"is not ready ({row['suspect'] or alarms[0]})"
    return "is catching up" if row["applied_index"] < committed_index else ""
