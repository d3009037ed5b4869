"""Finds out how a host's node is configured and what its data directory holds. No node has to run."""

import os
import re
import shlex
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from .errors import Refused
from .host import Host, contents
from .model import DATA, DERIVED, NODE, Settings
from .ops import Binaries

CONFIG = "/etc/farthing/node.toml"
DROP_INS = f"/etc/systemd/system/{NODE}.service.d/"
QUARANTINED = re.compile(r"/removed-node-[^/]*$|\.(before-|recovering|restoring)[^/]*$")


@dataclass
class Member:
    id: int
    client_address: str
    peer_address: str
    voter: bool = True

    @classmethod
    def at(cls, id: int, address: str) -> "Member":
        return cls(id, f"{address}:4001", f"{address}:4002")

    @property
    def address(self) -> str:
        return self.client_address.rpartition(":")[0]


@dataclass
class Stored:
    """The contents of a data directory."""

    cluster_id: str = ""
    node_id: int = 0
    # Empty if the node has never been part of a cluster.
    members: list[Member] = field(default_factory=list)
    members_index: int = -1
    is_mount_point: bool = False


@dataclass
class Node:
    host: Host
    dir: str = DATA
    # From node.toml, and from the unit's variables and flags, which take precedence.
    configured: Settings = field(default_factory=dict)
    overridden: Settings = field(default_factory=dict)
    # The operator's own drop-ins and environment files, by path.
    extras: dict[str, str] = field(default_factory=dict)
    # Those of them that a new host has yet to receive.
    inherited: dict[str, str] = field(default_factory=dict)
    stored: Stored = field(default_factory=Stored)
    is_listening: bool = False

    @property
    def effective(self) -> Settings:
        return self.configured | self.overridden

    @property
    def custom(self) -> Settings:
        return {key: value for key, value in self.configured.items() if key not in DERIVED}


def survey_node(host: Host, binaries: Binaries, wanted_dir: str | None) -> Node:
    node = Node(host)
    try:
        flags, variables = read_unit(node)
    except ValueError as error:
        raise Refused(f"cannot parse the {NODE} unit on {host.address}: {error}") from None
    if CONFIG in host.texts:
        node.configured, problems = read_settings(binaries, host.texts[CONFIG], [], {})
        if problems and not node.configured:
            raise Refused(f"cannot read {host.address}:{CONFIG}: {problems}")
    if flags or variables:
        node.overridden = read_settings(binaries, "", flags, variables)[0]
    node.dir = os.path.normpath(os.path.join("/", node.effective.get("dir") or wanted_dir or DATA))
    read_data(node, binaries)
    if wanted_dir and wanted_dir != node.dir:
        if node.stored.node_id or "dir" in node.overridden:
            raise Refused(f"{host.address} has its data in {node.dir}, but the inventory sets dir to {wanted_dir}")
        node.dir = wanted_dir
        read_data(node, binaries)
    for other in host.data_directories:
        if not node.stored.members and other != node.dir and not QUARANTINED.search(other):
            raise Refused(f"{host.address} has a node's data in {other}. Set dir to it, or move it away.")
    if node.is_listening and host.query("state", NODE)["state"][NODE] in ("inactive", "failed"):
        raise Refused(f"a process outside the {NODE} unit listens on the client port of {host.address}. Stop it first.")
    return node


def read_unit(node: Node) -> tuple[list[str], dict[str, str]]:
    """The node's flags and variables at its next start. `systemctl show` would miss edits since the last reload."""
    host = node.host
    # The survey lists directories in ascending precedence.
    paths = {Path(path).name: path for path in host.texts if f"/{NODE}.service" in path}
    directives: dict[str, list[str]] = {"ExecStart": [], "Environment": [], "EnvironmentFile": []}
    for name in sorted(paths, key=lambda name: (name.endswith(".conf"), name)):
        text = host.texts[paths[name]]
        if paths[name].startswith(DROP_INS) and not name.startswith("bootstrap"):
            node.extras[paths[name]] = text
        for key, value in assignments(text):
            if key in directives:
                directives[key] = [*directives[key], value.replace("%%", "%")] if value else []
    variables = dict(assignments("\n".join(shlex.split(" ".join(directives["Environment"])))))
    if files := [path.removeprefix("-") for path in directives["EnvironmentFile"]]:
        for path, content in contents(host.query("contents", *files)).items():
            node.extras[path] = content.decode()
            variables |= {key: " ".join(shlex.split(value)) for key, value in assignments(node.extras[path])}
    flags: list[str] = []
    for command in directives["ExecStart"]:
        found = re.fullmatch(rf'.*farthing-node"? (.*)--config[ =]{CONFIG}( .*|)', command)
        if not found:
            raise Refused(f"the {NODE} unit on {host.address} must run farthing-node --config {CONFIG}")
        flags = shlex.split(re.sub(r"\$\{?(\w+)\}?", lambda name: variables.get(name[1], ""), found[1] + found[2]))
    return flags, {name: value for name, value in variables.items() if name.startswith("FARTHING_NODE_")}


def assignments(text: str) -> list[tuple[str, str]]:
    return re.findall(r"(?m)^[ \t]*(\w+)[ \t]*=[ \t]*(.*?)[ \t\r]*$", text.replace("\\\n", " "))


def read_settings(binaries: Binaries, config: str, flags: list[str], variables: dict[str, str]) -> tuple[Settings, str]:
    """The settings that are not defaults, and the problems that the node finds."""
    with tempfile.NamedTemporaryFile("w", suffix=".toml", encoding="utf-8") as file:
        file.write(config)
        file.flush()
        report = binaries.report(NODE, "--config", file.name, *flags, "settings", variables=variables)
    given = [row for row in report["settings"] if row["origin"]["from"] != "default" and row["value"] is not None]
    problems = "; ".join(f"{problem['key'] or 'file'}: {problem['what']}" for problem in report["problems"])
    return {row["key"]: row["value"] for row in given}, problems


def read_data(node: Node, binaries: Binaries) -> None:
    """`inspect` refuses a directory in use, so it gets a copy of the metadata files, which nodes replace atomically."""
    address = node.host.address
    port = node.effective.get("client_address", "4001").rpartition(":")[2]
    reports = node.host.query("node_data", node.dir, address, port)
    node.is_listening = bool(reports["listening"])
    node.stored = Stored(is_mount_point=bool(reports["mount"]))
    if not reports["content"]:
        return
    with tempfile.TemporaryDirectory() as copy:
        for path, content in contents(reports).items():
            Path(copy, Path(path).name).write_bytes(content)
        report = binaries.report(NODE, "inspect", copy)
    if not (identity := report.get("identity")):
        raise Refused(
            f"cannot read the node id in {address}:{node.dir}. If it is corrupt, move it away and pass --replace ID."
        )
    node.stored.cluster_id, node.stored.node_id = identity["cluster_id"], identity["node_id"]
    if membership := report.get("members"):
        node.stored.members_index = membership["index"]
        for row in membership["members"]:
            node.stored.members.append(Member(row["id"], row["client_address"], row["peer_address"], row["voter"]))
