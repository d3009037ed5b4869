"""What the operator wants deployed, from an inventory file or a list of hosts."""

import ipaddress
import re
from dataclasses import dataclass, field
from pathlib import Path

from .errors import Refused

DEPLOY = Path(__file__).resolve().parent.parent
DATA = "/var/lib/farthing/node"
NODE = "farthing-node"
# Node settings that follow from the ops directory and the membership.
DERIVED = set("node_id cluster_id client_address peer_address certificates insecure members join auto_init".split())
# Node settings by dotted key, with values as `farthing config show` prints them.
Settings = dict[str, str]


@dataclass(frozen=True)
class Kind:
    command: str
    grant: str
    job: str
    metrics_port: int


KINDS = {
    "backup": Kind("farthing backup follow", "backup", "farthing-backup", 9404),
    "edge": Kind("farthing-edge", "read,transfer,open_accounts,reserve,follow", "farthing-edge", 9401),
    "gateway": Kind("farthing gateway", "", "farthing-gateway", 9406),
    "payouts": Kind("farthing payout run", "read,transfer,open_accounts,settle", "farthing-payments", 9402),
    "treasury": Kind("farthing treasury run", "read,transfer,open_accounts,settle", "farthing-treasury", 9403),
    "sink": Kind("farthing sink run", "follow", "farthing-sinks", 9405),
}


@dataclass
class Service:
    kind: str
    # Unique on a host: the kind, or sink-NAME.
    name: str
    principal: str
    addresses: list[str]
    metrics_port: int
    # The positional argument: a backup's destination or a sink's kind.
    argument: str = ""
    options: list[str] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    writable: list[str] = field(default_factory=list)

    @property
    def unit(self) -> str:
        return "farthing-" + self.name.replace("sink-", "sink@", 1)

    @property
    def user(self) -> str:
        return f"farthing-{self.name}"

    @property
    def directory(self) -> str:
        return f"/etc/farthing/services/{self.name}"

    @property
    def identity_directory(self) -> str:
        """Named after the principal, so that a running process never reloads another principal's keys."""
        return f"{self.directory}/{self.principal.replace('/', '-')}"


@dataclass
class Access:
    grants: list[str]
    # 0 for no limit.
    items_per_s: int = 0


@dataclass
class Ledger:
    currency: str
    number: int
    scale: int


@dataclass
class Inventory:
    ops: Path = Path("ops")
    bin: Path = DEPLOY.parent / "target/dist"
    # A list of hosts describes only the nodes. It leaves settings, services and roles as they are.
    is_complete: bool = False
    prometheus: bool = False
    # ssh destinations by address.
    logins: dict[str, str] = field(default_factory=dict)
    nodes: dict[str, Settings] = field(default_factory=dict)
    ledgers: list[Ledger] = field(default_factory=list)
    services: list[Service] = field(default_factory=list)
    principals: dict[str, Access] = field(default_factory=dict)

    def add_hosts(self, logins: list[str]) -> list[str]:
        """Returns their addresses. A host's user needs to be named only once."""
        addresses: list[str] = []
        for login in logins:
            if not re.fullmatch(r"(\w[\w.@-]*@)?\w[\w.-]*", login, re.ASCII):
                raise Refused(f"{login!r} is not ADDRESS or USER@ADDRESS")
            address = login.rpartition("@")[2]
            # A member that was added with the CLI may have a host name.
            if re.fullmatch(r"[0-9.]+", address):
                require_ipv4(address)
            if address in addresses:
                raise Refused(f"{address} is named twice")
            known = self.logins.get(address, address)
            if known == address:
                self.logins[address] = login
            elif login not in (known, address):
                raise Refused(f"{address} has two logins: {known} and {login}")
            addresses.append(address)
        return addresses


def require_ipv4(address: str) -> None:
    """A host often resolves its own name to 127.0.1.1, where its peers cannot reach it."""
    try:
        ipaddress.IPv4Address(address)
    except ValueError:
        raise Refused(f"{address} is not an IPv4 address: give the address at which the other hosts reach it") from None
