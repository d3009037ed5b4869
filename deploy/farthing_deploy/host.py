"""One host over ssh. Every change goes through `Host.change`, which a plan skips."""

import atexit
import base64
import hashlib
import re
import shlex
import shutil
import subprocess
import tempfile
from collections import defaultdict
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

from .errors import Failed

SCRIPT = Path(__file__).with_name("host.sh").read_text()
AS_ROOT = 'if [ "$(id -u)" = 0 ]; then exec "$@"; else exec sudo -n "$@"; fi'
SSH = ["ssh", "-T", "-o", "ConnectTimeout=20", "-o", "ServerAliveInterval=15"]
# Holds a digest of what each unit was last started with.
STARTED = "/etc/farthing/started/"
# systemd reports a unit that waits for its next restart as activating.
STOPPED = ("inactive", "failed", "activating")
# What host.sh reported, by kind and name.
Reports = dict[str, dict[str, str]]


@dataclass(frozen=True)
class File:
    content: bytes
    owner: str = "root"
    mode: int = 0o644

    @cached_property
    def digest(self) -> str:
        return hashlib.sha256(self.content).hexdigest()


@cache
def multiplexing() -> list[str]:
    """Options that make commands share a connection. TMPDIR can be too long for a socket's path."""
    sockets = tempfile.mkdtemp(prefix="farthing-ssh-", dir="/tmp")
    atexit.register(shutil.rmtree, sockets, ignore_errors=True)
    return ["-o", "ControlMaster=auto", "-o", f"ControlPath={sockets}/%C", "-o", "ControlPersist=30"]


def contents(reports: Reports) -> dict[str, bytes]:
    return {path: base64.b64decode(text) for path, text in reports["content"].items()}


class Host:
    def __init__(self, login: str, timeout_s: float, is_plan: bool) -> None:
        self.login = login
        self.address = login.rpartition("@")[2]
        # A restart may take 60 s for the clock and 60 s for the old process.
        self.timeout_s = timeout_s + 120
        self.is_plan = is_plan
        self.hashes: dict[str, str] = {}
        self.texts: dict[str, str] = {}
        self.states: dict[str, str] = {}
        self.data_directories: list[str] = []

    def run(self, *command: str, stdin: bytes = b"", timeout_s: float = 0) -> str:
        timeout_s = timeout_s or self.timeout_s
        # Ending ssh would leave the remote command running, so it has its own limit.
        remote = ["sh", "-c", AS_ROOT, "-", "timeout", f"{timeout_s:.0f}", "bash", "-c", SCRIPT, "host.sh", *command]
        try:
            done = subprocess.run(
                [*SSH, *multiplexing(), self.login, shlex.join(remote)],
                input=stdin,
                capture_output=True,
                timeout=timeout_s,
            )
        except subprocess.TimeoutExpired:
            raise Failed(f"{self.address}: {command[0]} timed out after {timeout_s:g} s") from None
        if done.returncode != 0:
            reason = done.stderr.decode(errors="replace").strip()
            raise Failed(f"{self.address}: {command[0]} exited with status {done.returncode}: {reason}")
        return done.stdout.decode(errors="replace")

    def query(self, *command: str, stdin: bytes = b"", timeout_s: float = 0) -> Reports:
        reports: Reports = defaultdict(dict)
        output = self.run(*command, stdin=stdin, timeout_s=timeout_s)
        for kind, name, value in re.findall("\0farthing\0(.*?)\0(.*?)\0(.*?)\0", output, re.DOTALL):
            reports[kind][name] = value
        return reports

    def change(self, *command: str, stdin: bytes = b"", timeout_s: float = 0) -> Reports:
        return defaultdict(dict) if self.is_plan else self.query(*command, stdin=stdin, timeout_s=timeout_s)

    def survey(self) -> None:
        reports = self.query("survey")
        if not reports["state"]:
            raise Failed(f"{self.address}: the login did not run the survey")
        self.hashes, self.states, self.data_directories = reports["hash"], reports["state"], list(reports["data"])
        self.texts = {path: content.decode(errors="replace") for path, content in contents(reports).items()}

    def managed_units(self) -> list[str]:
        return [path.removeprefix(STARTED) for path in self.texts if path.startswith(STARTED)]

    def is_running(self, unit: str) -> bool:
        return self.states.get(unit, "inactive") not in STOPPED

    def outdated(self, files: dict[str, File]) -> dict[str, File]:
        return {path: file for path, file in files.items() if self.hashes.get(path) != file.digest}

    def write(self, files: dict[str, File], *exclusive: str) -> bool:
        """Installs the files that differ, and deletes others whose paths start with one of `exclusive`."""
        changed = self.outdated(files)
        obsolete = [path for path in self.hashes if path.startswith(exclusive) and path not in files]
        arguments = []
        for path, file in changed.items():
            arguments += [path, file.owner, f"{file.mode:o}", str(len(file.content))]
        if changed:
            self.change("put", *arguments, stdin=b"".join(file.content for file in changed.values()))
            self.hashes |= {path: file.digest for path, file in changed.items()}
        if obsolete:
            self.change("rm", "-f", *obsolete)
            self.hashes = {path: digest for path, digest in self.hashes.items() if path not in obsolete}
        for path in [*changed, *obsolete]:
            if self.is_plan and not path.startswith(STARTED):
                print(f"  {'write' if path in changed else 'delete'} {self.address}:{path}")
        return bool(changed or obsolete)

    def retire(self, unit: str) -> None:
        print(f"{unit}: stop on {self.address}; its data stays")
        self.change("retire", unit)
        if not self.is_plan:
            self.survey()

    def journal(self, unit: str) -> str:
        try:
            return self.run("journalctl", "--no-pager", "--output=cat", "--lines=15", "--unit", unit)
        except Failed:
            return f"On {self.address}, see: journalctl -u {unit}\n"
