"""The services of an inventory. Each runs as its own user, so that it cannot read another's keys."""

import json

from .cluster import Cluster
from .errors import Failed, Refused, warn
from .host import File, Host
from .model import KINDS, NODE, Service
from .units import CLUSTER_ID, Unit, quote, unit_files

# In the ops directory: the logins of the hosts that have services.
RECORD = "service-hosts.json"


def metrics_address(cluster: Cluster, service: Service, address: str) -> str:
    return f"{address if cluster.inventory.prometheus else '127.0.0.1'}:{service.metrics_port}"


def validate(cluster: Cluster) -> None:
    if not cluster.inventory.is_complete and json.loads(cluster.ops.read(RECORD) or "[]"):
        binaries = cluster.ops.binaries.files("farthing", NODE)
        if any(node.stored.members and node.host.outdated(binaries) for node in cluster.nodes.values()):
            raise Refused("a list of hosts would upgrade the nodes without their services. Use --inventory.")
    for service in cluster.inventory.services:
        command = KINDS[service.kind].command.split() + ([service.argument] if service.argument else [])
        # The binary checks the flags that come before --help.
        done = cluster.ops.binaries.run(*command, *service.options, "--help")
        if done.returncode != 0:
            raise Refused(f"invalid options for {service.name}:\n{done.stderr.strip()}")
        for address in service.addresses:
            host, path = cluster.hosts[address], f"/etc/farthing/{service.name}.env"
            if path in host.hashes and service.unit not in host.managed_units():
                raise Refused(
                    f"{address}:{path} was not written by bootstrap. Move its settings to the inventory and rename it."
                )


def identity(cluster: Cluster, service: Service) -> dict[str, File]:
    return cluster.ops.identity(service.principal, service.identity_directory, service.user)


def environment(cluster: Cluster, service: Service, address: str) -> str:
    folder = service.identity_directory
    if service.kind == "edge":
        variables = {"FARTHING_EDGE_ENDPOINTS": cluster.endpoints, "FARTHING_EDGE_CERTIFICATES": folder}
        variables["FARTHING_EDGE_ADDRESS"] = f"{address}:4004"
    else:
        variables = {"FARTHING_ENDPOINTS": cluster.endpoints, "FARTHING_IDENTITY": folder}
    if service.argument:
        variables["KIND" if service.kind == "sink" else "DESTINATION"] = service.argument
    options = [*service.options, f"--metrics={metrics_address(cluster, service, address)}"]
    options += ["--metrics-public"] if cluster.inventory.prometheus else []
    # systemd unquotes twice: when it reads the file, and when it splits $OPTIONS into words.
    variables |= service.environment | {"OPTIONS": " ".join(map(quote, options))}
    lines = [name + "=" + quote(value, '\\"$`') for name, value in variables.items()]
    return "\n".join(["# Written by bootstrap.", *lines, ""])


def unit(cluster: Cluster, service: Service, address: str) -> Unit:
    startup = cluster.ops.binaries.files(KINDS[service.kind].command.split()[0])
    startup |= unit_files(service.unit, service.writable, f"User={service.user}")
    startup[f"/etc/farthing/{service.name}.env"] = File(environment(cluster, service, address).encode(), mode=0o600)
    for name, content in service.files.items():
        startup[f"{service.directory}/files/{name}"] = File(content, service.user, 0o600)
    live = identity(cluster, service) | {CLUSTER_ID: File(cluster.ops.cluster_id.encode())}
    host, exclusive = cluster.hosts[address], [service.directory + "/"]
    # Open connections keep the old certificate, and the nodes' expiry alarm with it, so a renewal needs a restart.
    certificate = (cluster.ops.folder(service.principal) / "certificate.pem").read_text()
    return Unit(host, service.unit, service.user, startup, live, exclusive, service.writable, certificate)


def export(cluster: Cluster) -> None:
    """Writes each host's files under /etc to OPS/services/ADDRESS, for an installation by other means."""
    for service in cluster.inventory.services:
        for address in service.addresses:
            wanted = unit(cluster, service, address)
            for path, file in (wanted.startup_files | wanted.live_files).items():
                if path.startswith("/etc/"):
                    cluster.ops.write(f"services/{address}{path}", file.content, file.mode)


def retire_unlisted(cluster: Cluster) -> None:
    """Runs before any service starts, so that one which moves never runs twice."""
    wanted = {(address, service.unit) for service in cluster.inventory.services for address in service.addresses}
    hosts = list(cluster.hosts.values())
    for login in json.loads(cluster.ops.read(RECORD) or "[]"):
        former = Host(login, cluster.options.timeout_s, cluster.options.plan)
        if former.address not in cluster.hosts:
            try:
                former.survey()
            except Failed as error:
                warn(f"{former.address} left the inventory. If it returns, disable its services yourself. ({error})")
            if former.texts.get(CLUSTER_ID) == cluster.ops.cluster_id:
                hosts.append(former)
    for host in hosts:
        for name in host.managed_units():
            if name != NODE and (host.address, name) not in wanted:
                host.retire(name)
    cluster.ops.write(RECORD, json.dumps(sorted({cluster.hosts[address].login for address, _ in wanted})))


def why_deferred(cluster: Cluster, service: Service, revoked: list[str]) -> str:
    """What the operator must do before a service can start, if anything."""
    if cluster.options.restore and service.kind in ("sink", "edge"):
        return "its state or its consumers may be ahead of the restored ledger"
    if service.principal in revoked:
        command = f"farthing --dir {cluster.ops.name} cert {service.principal.replace('/', ' ')}"
        return f"its certificate is revoked. Issue a new one with `{command}`, and run this again"
    # The rules name accounts, which a new cluster lacks.
    if service.kind == "treasury":
        try:
            cluster.admin("treasury", "rules")
        except Failed as error:
            if "NOT_FOUND" not in str(error):
                raise
            return "it has no rules. Store them with `farthing treasury rules FILE`, and run this again"
    return ""


def update(cluster: Cluster, only_running: bool = False) -> None:
    revoked, timeout_s = cluster.ops.holders("revoked"), cluster.options.timeout_s
    backups = []
    for service in cluster.inventory.services:
        if reason := why_deferred(cluster, service, revoked):
            warn(f"{service.unit} is not started: {reason}")
            continue
        # Stopped instances come first, so that a bad change fails before it stops the last one that works.
        for address in sorted(service.addresses, key=lambda at: cluster.hosts[at].is_running(service.unit)):
            wanted, metrics = unit(cluster, service, address), metrics_address(cluster, service, address)
            if only_running and not wanted.host.is_running(service.unit):
                continue
            if cluster.options.restart or not wanted.is_current():
                print(f"{service.unit}: {'restart' if wanted.host.is_running(service.unit) else 'start'} on {address}")
                wanted.install()
                wanted.restart()
            # A backup is ready only after its first base, for which the other services need not wait.
            wanted.wait_until_up(metrics, timeout_s, "/healthz" if service.kind == "backup" else "/readyz")
            if service.kind == "backup":
                backups.append((wanted, metrics))
    for wanted, metrics in backups:
        wanted.wait_until_up(metrics, timeout_s, "/readyz")
