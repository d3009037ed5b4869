"""Reads an inventory file. docs/operating/deploy.md describes the format."""

import os
import re
from pathlib import Path

from .model import DERIVED, KINDS, Access, Inventory, Ledger, Service, Settings, require_ipv4
from .table import Table, decode

SERVICE_KEYS = ("hosts", "options", "environment", "files", "writable", "metrics_port", "identity", "grants")
ARGUMENT_KEYS = {"backup": ["destination"], "sink": ["kind"]}
DERIVED_OPTIONS = ("endpoints", "identity", "certificates", "insecure", "metrics", "metrics-public")
DERIVED_VARIABLES = ("OPTIONS", "DESTINATION", "KIND", "FARTHING_ENDPOINTS", "FARTHING_IDENTITY")


def read(file: Path) -> Inventory:
    root = Table.read(file)
    root.allow("ops", "bin", "prometheus", "nodes", "ledger", "client", *KINDS)
    inventory = Inventory(root.path(root.string("ops", "ops")), is_complete=True)
    inventory.bin = root.path(root.string("bin", str(inventory.bin)))
    inventory.prometheus = root.get("prometheus", bool, False)
    if inventory.prometheus:
        inventory.principals["client/prometheus"] = Access([])
    read_nodes(inventory, root.table("nodes"))
    read_ledgers(inventory, root.table("ledger"))
    for kind in KINDS:
        section = root.table(kind)
        if kind in ("edge", "sink"):
            for name in names(section, 18 if kind == "sink" else 40):
                read_service(inventory, section.table(name), kind, name)
        elif kind in root.values:
            read_service(inventory, section, kind, kind)
    clients = root.table("client")
    for name in names(clients, 40):
        client = clients.table(name)
        client.allow("grants", "items_per_s")
        access = Access(client.strings("grants"), client.get("items_per_s", int, 0))
        if "items_per_s" in client.values and access.items_per_s < 1:
            raise client.error("items_per_s", "must be at least 1; omit it for no limit")
        add_principal(inventory, client, f"client/{name}", access)
    return inventory


def names(section: Table, length_max: int) -> list[str]:
    """A sink's name is short because it becomes part of a user name."""
    for name, value in section.values.items():
        if not isinstance(value, dict):
            raise section.error(name, f"belongs in a table with a name: [{section.prefix}NAME]")
        check_name(section, name, name, length_max)
    return list(section.values)


def check_name(table: Table, key: str, name: str, length_max: int) -> None:
    if not re.fullmatch(r"[a-z0-9][a-z0-9_-]*", name) or len(name) > length_max:
        raise table.error(key, f"needs a name of at most {length_max} lower-case letters, digits, - and _")


def add_principal(inventory: Inventory, table: Table, principal: str, access: Access) -> None:
    if principal == "client/admin" or inventory.principals.setdefault(principal, access) != access:
        raise table.error("grants", f"cannot be set: {principal} already has other permissions")


def hosts(inventory: Inventory, table: Table) -> list[str]:
    if not (logins := table.strings("hosts")):
        raise table.error("hosts", "is empty")
    return inventory.add_hosts(logins)


def directory(table: Table, key: str, path: str) -> str:
    if not re.fullmatch(r"""/+[^/"'\\][^"'\\]*""", path) or ".." in path.split("/"):
        raise table.error(key, "must be an absolute path, without quotes, backslashes or ..")
    return os.path.normpath(path)


def scalar(table: Table, key: str, value: object) -> str:
    return str(value).lower() if isinstance(value, int | float) else table.line(key, value)


def read_nodes(inventory: Inventory, table: Table) -> None:
    table.allow("hosts", "settings", "overrides")
    addresses, overrides = hosts(inventory, table), table.table("overrides")
    overrides.allow(*addresses)
    for address in addresses:
        inventory.nodes[address] = settings(table.table("settings")) | settings(overrides.table(address))


def settings(table: Table) -> Settings:
    """The node binary validates the keys and values later."""
    found: Settings = {}
    for key, value in table.values.items():
        if key in DERIVED:
            raise table.error(key, "is set by bootstrap")
        if not re.fullmatch(r"[a-z0-9_.]+", key):
            raise table.error(key, "is not a node setting")
        if isinstance(value, dict):
            found |= {f"{key}.{inner}": text for inner, text in settings(table.table(key)).items()}
        elif key in ("dir", "log.dir"):
            found[key] = directory(table, key, table.string(key))
        else:
            found[key] = scalar(table, key, value)
    return found


def read_ledgers(inventory: Inventory, section: Table) -> None:
    for currency in section.values:
        table = section.table(section.line(currency, currency))
        table.allow("number", "scale")
        ledger = Ledger(currency, table.get("number", int), table.get("scale", int))
        if ledger.number < 1 or any(other.number == ledger.number for other in inventory.ledgers):
            raise table.error("number", "must be positive and unique")
        if not 0 <= ledger.scale <= 38:
            raise table.error("scale", "must be between 0 and 38")
        inventory.ledgers.append(ledger)


def read_service(inventory: Inventory, table: Table, kind: str, label: str) -> None:
    table.allow(*SERVICE_KEYS, *ARGUMENT_KEYS.get(kind, []))
    name = f"sink-{label}" if kind == "sink" else kind
    identity = table.string("identity", label if kind == "edge" else name)
    check_name(table, "identity", identity, 40)
    principal = f"{'edge' if kind == 'edge' else 'client'}/{identity}"
    port = table.get("metrics_port", int, KINDS[kind].metrics_port)
    service = Service(kind, name, principal, hosts(inventory, table), port)
    check_placement(inventory, table, service)
    service.writable = [directory(table, "writable", path) for path in table.strings("writable", [])]
    for key in ARGUMENT_KEYS.get(kind, []):
        service.argument = table.string(key)
    if kind == "backup" and "://" not in service.argument:
        service.writable.append(directory(table, "destination", service.argument))
    for file in table.strings("files", []):
        attach(service, table, "files", file)
    read_options(service, table.table("options"))
    read_environment(service, table.table("environment"))
    check_options(table, service)
    add_principal(inventory, table, principal, Access(table.strings("grants", KINDS[kind].grant.split())))
    inventory.services.append(service)


def check_placement(inventory: Inventory, table: Table, service: Service) -> None:
    if not 1024 <= service.metrics_port <= 65535:
        raise table.error("metrics_port", "must be between 1024 and 65535")
    if service.kind in ("backup", "edge", "sink") and len(service.addresses) > 1:
        raise table.error("hosts", f"must name one host: two instances of one {service.kind} would conflict")
    for address in service.addresses:
        require_ipv4(address)
        if address in inventory.nodes and service.metrics_port in (4001, 4002, 4003):
            raise table.error("metrics_port", f"is used by the node on {address}")
        for other in inventory.services:
            if other.kind == service.kind == "edge" and (
                address in other.addresses or other.principal == service.principal
            ):
                raise table.error("hosts", f"and identity must differ from those of {other.principal}")
            if address in other.addresses and other.metrics_port == service.metrics_port:
                raise table.error("metrics_port", f"must differ from {other.metrics_port}, which {other.name} uses")


def check_options(table: Table, service: Service) -> None:
    """Refuses what the service would refuse only after a restart has stopped the working one."""
    prefix = "FARTHING_GATEWAY_"
    options = {name.removeprefix(prefix).lower().replace("_", "-"): text for name, text in service.environment.items()}
    options |= {flag[2:]: text for flag, _, text in (option.partition("=") for option in service.options)}
    is_public = not options.get("listen", "127.").startswith(("127.", "[::1]"))
    if service.kind == "gateway" and is_public and options.keys().isdisjoint(("tls-certificate", "allow-plaintext")):
        raise table.error("options", "need tls-certificate and tls-key, or allow-plaintext, to listen beyond loopback")
    state = f"/var/lib/{service.user}"
    for flag in ("to", "dead-letters", "dir", "state-dir"):
        path = Path(os.path.normpath(Path(state, options.get(flag, ""))))
        if not any(path.is_relative_to(parent) for parent in (state, *service.writable)):
            raise table.error("writable", f"must include {path}, because the service writes there")


def attach(service: Service, table: Table, key: str, file: str) -> str:
    """Returns the file's path on the host."""
    name, content = Path(file).name, table.content(key, file)
    if service.files.setdefault(name, content) != content:
        raise table.error(key, f"is a second file named {name}")
    return f"{service.directory}/files/{name}"


def read_options(service: Service, table: Table) -> None:
    for key, values in table.values.items():
        flag = key.replace("_", "-").removeprefix("--")
        if flag in DERIVED_OPTIONS:
            raise table.error(key, "is set by bootstrap")
        if isinstance(values, dict):
            table.table(key).allow("file")
            values = attach(service, table, key, table.table(key).string("file"))
        for value in values if isinstance(values, list) else [values]:
            if value is not False:
                service.options.append(f"--{flag}" if value is True else f"--{flag}={scalar(table, key, value)}")


def read_environment(service: Service, table: Table) -> None:
    for key, value in table.values.items():
        if key in DERIVED_VARIABLES:
            raise table.error(key, "is set by bootstrap")
        if not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_]*", key):
            raise table.error(key, "is not a variable name")
        service.environment[key] = secret(table.table(key)) if isinstance(value, dict) else scalar(table, key, value)


def secret(table: Table) -> str:
    table.allow("from_env" if "from_env" in table.values else "from_file")
    if "from_env" in table.values:
        name = table.string("from_env")
        if not os.environ.get(name):
            raise table.error("from_env", f"names {name}, which is not set")
        return os.environ[name]
    try:
        text = decode(table.content("from_file", table.string("from_file"))).rstrip("\r\n")
    except UnicodeError:
        text = ""
    if not text or "\0" in text:
        raise table.error("from_file", "names a file that is empty or not text")
    return text
