"""What `deploy/` says starts a cluster: the same commands and the same environment, with loopback addresses for the hosts' names.

No container engine, Kubernetes or second host is needed, so what those add (images, volumes, probes by the kubelet, ssh) is not tried
here. FARTHING_BIN names the tool; farthing-node stands beside it.
"""

import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import pytest
import yaml

HERE = Path(__file__).parent
TOOL = Path(os.environ["FARTHING_BIN"])
PATIENCE_S = 60


class Hosts:
    """Three hosts on one machine: `names` stand for them in the files."""

    def __init__(self, directory: Path, names: list[str], subnet: int):
        self.directory = directory
        self.addresses = {name: f"127.0.{subnet}.{number}" for number, name in enumerate(names, 1)}
        self.nodes: list[subprocess.Popen] = []

    def here(self, text: str, moved: dict[str, str], admin: str | None = None) -> str:
        """The text with loopback addresses and other folders."""
        for name, address in sorted(self.addresses.items(), key=lambda it: -len(it[0])):
            text = re.sub(rf"(?<![\w/.-]){re.escape(name)}(?=[:\s]|$)", address, text)
        for place, instead in moved.items():
            text = text.replace(place, instead)
        return text.replace("127.0.0.1:4003", f"{admin}:4003") if admin else text

    def environment(self, given: dict[str, object], moved: dict[str, str], admin: str) -> dict[str, str]:
        path = f"{TOOL.parent}:{os.environ['PATH']}"
        return {"PATH": path} | {name: self.here(str(value), moved, admin) for name, value in given.items()}

    def start(self, command: list[str], environment: dict[str, str]) -> None:
        log = open(self.directory / f"node-{len(self.nodes) + 1}.log", "wb")
        self.nodes.append(subprocess.Popen(command, env=environment, stdout=log, stderr=log))

    def serve(self, identity: Path) -> str:
        """Waits until one leads and all know it; what the status then says."""
        endpoints = ",".join(f"{address}:4001" for address in self.addresses.values())
        command = [TOOL, "--endpoints", endpoints, "--identity", identity, "cluster", "status"]
        began = time.monotonic()
        while True:
            status = subprocess.run(command, capture_output=True, text=True)
            if re.search(r"\bleader\b", status.stdout) and status.stdout.count("follower") == 2:
                return status.stdout
            if time.monotonic() - began > PATIENCE_S:
                logs = "\n".join(log.read_text()[-2000:] for log in self.directory.glob("node-*.log"))
                pytest.fail(f"{status.stdout}{status.stderr}\n{logs}")
            time.sleep(0.2)

    def end(self) -> None:
        for node in self.nodes:
            node.terminate()
        for node in self.nodes:
            assert node.wait(PATIENCE_S) == 0


@pytest.fixture
def hosts(tmp_path, request):
    names, subnet = request.param
    hosts = Hosts(tmp_path, names, subnet)
    yield hosts
    for node in hosts.nodes:
        if node.poll() is None:
            node.kill()


def run(command: list[str], environment: dict[str, str]) -> None:
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 0, done.stdout + done.stderr


def expiring(directory: Path) -> set[str]:
    """Whose certificates expire soon."""
    command = [TOOL, "--dir", directory, "-o", "json", "cert", "list"]
    listed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return {row["holder"] for row in json.loads(listed)["certificates"] if row["folder"] and row["state"] != "good"}


@pytest.mark.parametrize("hosts", [(["node-1", "node-2", "node-3"], 71)], indirect=True)
def test_compose(hosts, tmp_path):
    services = yaml.safe_load((HERE / "docker/compose.yml").read_text())["services"]
    (tmp_path / "setup").mkdir()
    moved = {"/setup": str(tmp_path / "setup")}
    setup = services["setup"]
    [script] = setup["command"]
    # Run twice: it is at every start.
    for _ in range(2):
        command = [*setup["entrypoint"], script.replace("$$", "$").replace("/setup", moved["/setup"])]
        run(command, hosts.environment(setup["environment"], moved, "127.0.0.1"))
    run([TOOL, "--dir", tmp_path / "setup", "cert", "renew", "node/1", "--valid-for", "10d"], dict(os.environ))
    assert expiring(tmp_path / "setup") == {"node/1"}
    run(command, hosts.environment(setup["environment"], moved, "127.0.0.1"))
    assert not expiring(tmp_path / "setup")
    probes = []
    for name, address in hosts.addresses.items():
        moved["/data"] = str(tmp_path / name)
        service = services[name]
        hosts.start(["farthing-node"], hosts.environment(service["environment"], moved, address))
        probes.append([hosts.here(word, {"127.0.0.1/4003": f"{address}/4003"}) for word in service["healthcheck"]["test"][1:]])
    hosts.serve(tmp_path / "setup/certs/client-admin")
    for probe in probes:
        run(probe, {"PATH": os.environ["PATH"]})
    hosts.end()
    assert subprocess.run(probes[0], capture_output=True).returncode != 0


@pytest.mark.parametrize("hosts", [([f"farthing-{number}.farthing" for number in range(3)], 72)], indirect=True)
def test_kubernetes(hosts, tmp_path):
    text = (HERE / "kubernetes/farthing.yaml").read_text()
    # What the file tells to do first.
    told = [line[4:] for line in text.splitlines() if line.startswith("#   ") and "kubectl" not in line]
    run(["bash", "-euc", f"cd {tmp_path}\n" + "\n".join(told)], hosts.environment({}, {}, "127.0.0.1"))
    spec = next(it for it in yaml.safe_load_all(text) if it["kind"] == "StatefulSet")["spec"]["template"]["spec"]
    (tmp_path / "certs").mkdir()
    moved = {"/secret": str(tmp_path), "/certs": str(tmp_path / "certs")}
    unpack = [word.replace("/secret", str(tmp_path)) for word in spec["initContainers"][0]["command"]]
    run([str(tmp_path / "certs") if word == "/certs" else word for word in unpack], {"PATH": os.environ["PATH"]})
    [container] = spec["containers"]
    given = {variable["name"]: variable["value"] for variable in container["env"]}
    for number, (name, address) in enumerate(hosts.addresses.items()):
        environment = hosts.environment(given, moved | {"/data": str(tmp_path / name)}, address)
        script = container["command"][-1].replace("/certs", moved["/certs"]).replace("$HOSTNAME.farthing", address)
        hosts.start([*container["command"][:-1], script], environment | {"HOSTNAME": f"farthing-{number}"})
    hosts.serve(tmp_path / "ops/certs/client-admin")
    hosts.end()


@pytest.mark.parametrize("hosts", [(["127.0.73.1", "127.0.73.2", "127.0.73.3"], 73)], indirect=True)
def test_bootstrap(hosts, tmp_path):
    ops = tmp_path / "ops"
    script = [HERE / "bootstrap", "--ops", ops, "--bin", TOOL.parent, "--write-only"]
    users = [f"root@{address}" for address in hosts.addresses]
    for _ in range(2):
        run([*script, *users], dict(os.environ))
    run([TOOL, "--dir", ops, "cert", "renew", "node/1", "--valid-for", "10d"], dict(os.environ))
    assert expiring(ops) == {"node/1"}
    run([*script, *users], dict(os.environ))
    assert not expiring(ops)
    # An id is a place in the list: another order would give a node another's data.
    (ops / "began").write_text(" ".join(hosts.addresses) + "\n")
    run([*script, *users], dict(os.environ))
    for others in (users[::-1], users[:2], ["host.example"]):
        refused = subprocess.run([*script, *others], capture_output=True, text=True)
        assert refused.returncode == 2, refused.stderr
    for number, address in enumerate(hosts.addresses, 1):
        config = ops / f"host-{number}/node.toml"
        moved = {"/var/lib/farthing": str(tmp_path / f"data-{number}"), "/etc/farthing": str(config.parent)}
        config.write_text(hosts.here(config.read_text(), moved, address))
        hosts.start(["farthing-node", "--config", str(config)], hosts.environment({}, {}, address))
    hosts.serve(ops / "certs/client-admin")
    # Run again while the third is away: that one comes first, and nobody else is stopped before it is back.
    ssh = tmp_path / "ssh"
    ssh.write_text(f"""#!/bin/bash
case $2 in
  *GET*) [[ $1 != *.3 || -e {tmp_path}/back ]] && echo "HTTP/1.0 200 OK" ;;
  *) cat >/dev/null; echo "$1" >>{tmp_path}/order; [[ $1 != *.3 ]] || touch {tmp_path}/back ;;
esac
""")
    ssh.chmod(0o755)
    run([*script[:-1], *users], os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    assert (tmp_path / "order").read_text().split() == [users[2], users[0], users[1]]
    hosts.end()


def test_unit(tmp_path):
    """systemd reads the unit without a complaint."""
    if not shutil.which("systemd-analyze"):
        pytest.skip("needs systemd")
    unit = (HERE / "systemd/farthing-node.service").read_text()
    unit = unit.replace("/usr/local/bin/farthing-node", str(TOOL.parent.resolve() / "farthing-node"))
    path = tmp_path / "farthing-node.service"
    path.write_text(unit)
    checked = subprocess.run(["systemd-analyze", "verify", path], capture_output=True, text=True)
    assert (checked.returncode, checked.stderr) == (0, "")
