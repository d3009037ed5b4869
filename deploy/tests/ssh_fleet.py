"""Hosts for `deploy/bootstrap`, with a real sshd and sudo, and a stand-in for systemctl."""

import re
import shutil
import socket
import subprocess
import sys

from deploy_lab import BIN, DEPLOY, HERE, PATH, address, require


def login(host):
    return f"{'operator' if host == 2 else 'root'}@{address(host)}"


class Fleet:
    def __init__(self, lab):
        require("sshd", "ssh", "ssh-keygen", "sudo", "useradd", "setpriv")
        self.lab = lab
        self.ops = lab.files / "ops"
        self.key = lab.files / "key"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key], check=True)
        self.public_key = self.key.with_suffix(".pub").read_text()
        (lab.files / "known_hosts").write_text(f"* {self.public_key}")
        (lab.files / "ssh_config").write_text(
            f"IdentityFile {self.key}\nIdentityAgent none\nUserKnownHostsFile {lab.files}/known_hosts\n"
            "BatchMode yes\nKexAlgorithms curve25519-sha256\n"
        )
        # Bootstrap copies launchers, because sending debug binaries on every run would dominate the test's time.
        self.bin = lab.files / "bin"
        self.bin.mkdir()
        launchers = {name: f'"{BIN / name}"' for name in ("farthing", "farthing-node", "farthing-edge")}
        for name, command in (launchers | {"ssh": f"{shutil.which('ssh')} -F {lab.files}/ssh_config"}).items():
            (self.bin / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
            (self.bin / name).chmod(0o755)
        self.roots = {host: self.provision(host) for host in range(1, len(lab.networks))}
        self.running = {}
        for host in self.roots:
            self.boot(host)

    def provision(self, host):
        root = self.lab.root(f"host-{host}")
        for folder in ("etc/systemd/system", "etc/pam.d", "local/bin", "var/lib"):
            (root / folder).mkdir(parents=True)
        files = {
            "passwd": "root:*:0:0::/:/bin/sh\nsshd:*:100:100::/:/bin/false\noperator:*:1000:100::/:/bin/bash",
            "group": "root:*:0:\nusers:*:100:",
            "hosts": f"127.0.1.1 {socket.gethostname()}",
            "login.defs": "USERGROUPS_ENAB yes",
            "sudoers": f'Defaults secure_path="{PATH}"\noperator ALL=(ALL) NOPASSWD: ALL',
            "pam.d/sudo": "\n".join(f"{step} required pam_permit.so" for step in ("auth", "account", "session")),
            "authorized_keys": self.public_key,
            "sshd_config": "HostKey /etc/key\nAuthorizedKeysFile /etc/authorized_keys\nPasswordAuthentication no",
        }
        for name, text in files.items():
            (root / "etc" / name).write_text(f"{text}\n")
        shutil.copy(self.key, root / "etc/key")
        shutil.copy(HERE / "systemctl", root / "local/bin")
        return root

    def boot(self, host):
        """Starts sshd and leaves the node stopped."""
        root = self.roots[host]
        mounts = [f"{root}/local/bin:/usr/local/bin:rw", f"{BIN}:{BIN}:ro"]
        self.running[host] = self.lab.sandbox(host, root, 0, mounts, ["/usr/sbin/sshd", "-Def", "/etc/sshd_config"])
        self.running[host].expect("Server listening on 0.0.0.0")

    def crash(self, *hosts):
        for host in hosts:
            self.running[host].kill()
            self.boot(host)

    def bootstrap(self, hosts, *flags, status=0):
        command = [
            sys.executable,
            DEPLOY / "bootstrap",
            "--ops",
            self.ops,
            "--bin",
            self.bin,
            *flags,
            *map(login, hosts),
        ]
        return self.lab.start(0, "env", f"PATH={self.bin}:{PATH}", *command).finish(status)

    def ssh(self, host, command, status=0):
        return self.lab.start(0, self.bin / "ssh", f"root@{address(host)}", command).finish(status)

    def pids(self, *hosts):
        return [self.ssh(host, "cat /run/farthing-*.pid") for host in hosts]

    def refusal(self, hosts, *flags):
        def configurations():
            paths = [*self.lab.files.glob("host-*/etc/farthing/node.toml"), *self.ops.glob("host-*/node.toml")]
            return {path: path.stat().st_mtime_ns for path in paths}

        before = configurations()
        output = self.bootstrap(hosts, *flags, status=2)
        assert configurations() == before
        return output

    def cli(self, *hosts):
        endpoints = ",".join(f"{address(host)}:4001" for host in hosts)
        command = [BIN / "farthing", "--dir", self.ops, "--endpoints", endpoints]
        return lambda arguments: self.lab.start(0, *command, *arguments.split())


def installed(output):
    """The (node id, host) pairs in the order of installation."""
    return [(int(node), int(host)) for node, host in re.findall(r"^node (\d+): \w+@.*\.(\d+)$", output, re.M)]
