"""Hosts and containers made of Linux namespaces, on a bridge with no route to the outside."""

import json
import os
import re
import shutil
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
DEPLOY = HERE.parent
BIN = Path(os.environ["FARTHING_BIN"]).resolve().parent
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
TIMEOUT_S = 180
# The user in the Dockerfile.
IMAGE_UID = 10001


def address(host):
    return f"192.0.2.{host}"


def require(*commands):
    if missing := [command for command in commands if not shutil.which(command)]:
        pytest.skip(f"needs {', '.join(missing)}")


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)
    return result


class Process:
    def __init__(self, command, log):
        self.log = log
        with log.open("wb") as output:
            self.popen = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=output, umask=0o022)

    def wait(self):
        return self.popen.wait(TIMEOUT_S)

    def finish(self, status=0):
        assert self.wait() == status, self.log.read_text()
        return self.log.read_text()

    def expect(self, pattern):
        wait_for(lambda: self.popen.poll() is not None or re.search(pattern, self.log.read_text()))
        found = re.search(pattern, self.log.read_text())
        assert found, self.log.read_text()
        return found

    def kill(self):
        """Ends a sandbox or namespace holder. Both also end this way if pytest dies."""
        self.popen.stdin.close()
        self.wait()


class Lab:
    """Host 0 is the operator's machine and has the bridge. The other hosts are connected to it."""

    def __init__(self, directory):
        self.directory = directory
        self.files = directory / "files"
        self.files.mkdir()
        self.processes = []
        self.networks = []
        # Host names, as in /etc/hosts.
        self.names = {}
        # A development build may link to RocksDB outside /usr.
        libraries = re.findall(r"=> (/\S+)/", subprocess.check_output(["ldd", BIN / "farthing-node"], text=True))
        self.libraries = {path for path in libraries if not path.startswith(("/lib", "/usr"))}

    def connect(self, hosts):
        for _ in range(hosts + 1):
            holder = self.spawn(["unshare", "--net", "sh", "-ec", "ip link set lo up; echo up; exec cat"])
            holder.expect("^up")
            self.networks.append(holder.popen.pid)
        self.ip(0, "link add name br0 up type bridge", f"address add {address(254)}/24 dev br0")
        for host, pid in enumerate(self.networks[1:], 1):
            self.ip(0, f"link add name veth{host} up master br0 type veth peer name eth0 netns /proc/{pid}/ns/net")
            self.ip(host, f"address add {address(host)}/24 dev eth0", "link set eth0 up")

    def ip(self, host, *commands):
        for command in commands:
            self.start(host, "ip", *command.split()).finish()

    def spawn(self, command):
        process = Process([str(word) for word in command], self.directory / f"{len(self.processes):03}.log")
        self.processes.append(process)
        return process

    def start(self, host, *command):
        """Runs a command in a host's network, with this machine's files."""
        # The PID namespace ends the command's children with it.
        # `wait -n` can miss a command that has already exited.
        script = 'trap "exit 0" USR1; { cat >/dev/null; kill -USR1 $$; } <&0 & "$@" & wait $!'
        supervise = ["unshare", "--pid", "--fork", "bash", "-c", script, "-"]
        return self.spawn(["nsenter", "--net", "--target", self.networks[host], *supervise, *command])

    def root(self, name):
        root = self.files / name
        for folder in ("", "etc", "proc", "run", "tmp"):
            (root / folder).mkdir()
            (root / folder).chmod(0o1777 if folder == "tmp" else 0o755)
        for folder in ("bin", "sbin", "lib", "lib64"):
            (root / folder).symlink_to(f"usr/{folder}")
        (root / "etc/hosts").write_text("".join(f"{address(host)} {name}\n" for name, host in self.names.items()))
        (root / "etc/nsswitch.conf").write_text("hosts: files\n")
        return root

    def sandbox(self, host, root, uid, mounts, command):
        shared = [f"{path}:{path}:ro" for path in ("/usr", *self.libraries)]
        devices = [f"/dev/{name}:/dev/{name}:rw" for name in ("null", "urandom")]
        enter = ["nsenter", "--net", "--target", self.networks[host], HERE / "sandbox", root, uid]
        return self.spawn([*enter, *shared, *devices, *mounts, "--", *command])

    def volume(self, name):
        path = self.files / name
        path.mkdir(exist_ok=True)
        os.chown(path, IMAGE_UID, IMAGE_UID)
        return path

    def container(self, host, mounts, environment, command):
        root = self.root(f"container-{len(self.processes)}")
        variables = [f"{name}={value}" for name, value in environment.items()]
        command = ["env", "-i", f"PATH={PATH}", *variables, *command]
        return self.sandbox(host, root, IMAGE_UID, [f"{BIN}:/usr/local/bin:ro", *mounts], command)


@contextmanager
def open_lab(directory, hosts=4):
    require("ip", "unshare", "nsenter", "chroot")
    probe = "unshare --net --mount --pid --fork --mount-proc ip link add name br0 type bridge"
    if subprocess.run(probe.split(), capture_output=True).returncode != 0:
        pytest.skip("needs root with permission to create namespaces")
    lab = Lab(directory)
    try:
        lab.connect(hosts)
        yield lab
    finally:
        for process in reversed(lab.processes):
            process.kill()
        for log in lab.files.glob("*/node.log"):
            log.rename(directory / f"{log.parent.name}.log")
        shutil.rmtree(lab.files)


def write_data(cli):
    cli("ledger create 840 --currency USD --scale 2").finish()
    for account in (1, 2):
        cli(f"account create --id {account} --ledger 840 --code 1").finish()
    cli("transfer create --id 1 --debit 1 --credit 2 --amount 12.34 --ledger 840 --code 1").finish()


def check_data(cli, ids):
    """These nodes vote, each has the transfer, and their digests agree."""

    def voters():
        status = cli("-o json cluster status")
        status.wait()
        nodes = json.JSONDecoder().raw_decode(status.log.read_text())[0].get("nodes", [])
        return [node["id"] for node in nodes if node["role"] in ("leader", "follower") and node["transfer_count"] == 1]

    wait_for(lambda: voters() == ids)
    assert "12.34" in cli("account get 2").finish()
    cli("verify").finish()
