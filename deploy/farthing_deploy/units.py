"""A systemd unit with its files: when it needs a restart, and how it gets one."""

import hashlib
import re
from dataclasses import dataclass

from .errors import Failed, wait
from .host import STARTED, STOPPED, File, Host
from .model import DEPLOY

CLUSTER_ID = "/etc/farthing/cluster-id"
# Probes that may find a new process stopped before it counts as failed.
STOPPED_PROBES_MAX = 10


@dataclass
class Unit:
    host: Host
    name: str
    user: str
    # Read at startup: a change needs a restart.
    startup_files: dict[str, File]
    # Replaced under the running process.
    live_files: dict[str, File]
    # Path prefixes under which every other file is deleted.
    exclusive: list[str]
    # Directories to create for the user.
    directories: list[str]
    # Anything else whose change needs a restart.
    settings: str = ""

    @property
    def stamp(self) -> str:
        digests = sorted((path, file.digest) for path, file in self.startup_files.items())
        return hashlib.sha256(repr((digests, self.settings)).encode()).hexdigest()

    def is_current(self) -> bool:
        """Files alone do not tell: units share binaries, and a run can be interrupted before a restart."""
        is_started = self.host.is_running(self.name) and self.host.texts.get(STARTED + self.name) == self.stamp
        return is_started and not self.host.outdated(self.startup_files)

    def install(self) -> None:
        self.host.change("prepare", self.user, *self.directories)
        self.host.write({STARTED + self.name: File(b"")} | self.startup_files | self.live_files, *self.exclusive)

    def restart(self) -> None:
        try:
            self.host.change("restart", self.name, self.stamp)
        except Failed as error:
            raise self.failure(error) from None
        self.host.texts[STARTED + self.name] = self.stamp
        self.host.hashes.pop(STARTED + self.name, None)
        self.host.states[self.name] = "active"

    def wait_until_up(self, address: str, timeout_s: float, url_path: str = "") -> None:
        """Waits until the process listens and, if a path is given, responds to it with 200."""
        stopped_probes = 0

        def obstacle() -> str:
            nonlocal stopped_probes
            reports = self.host.query("probe", self.name, *address.rsplit(":", 1), *url_path.split())
            state, response = reports["state"][self.name], reports["response"].get(self.name, "")
            stopped_probes += state in STOPPED
            if state == "failed" or stopped_probes > STOPPED_PROBES_MAX:
                raise Failed("it exited")
            if state in STOPPED or not reports["listening"]:
                return f"{self.name} does not listen on {address}"
            if url_path and not re.match(r"\S+ 200 ", response):
                return f"{self.name} responds: " + response.rpartition("\n")[2]
            return ""

        try:
            if not self.host.is_plan:
                wait(obstacle, timeout_s)
        except Failed as error:
            raise self.failure(error) from None

    def failure(self, cause: Failed) -> Failed:
        return Failed(
            f"{self.name} did not start on {self.host.address}: {cause}\n{self.host.journal(self.name)}"
            "The run stopped here. Fix the cause, or return to the previous binaries and settings, and run it again."
        )


def quote(text: str, special: str = '\\"') -> str:
    return '"' + "".join("\\" + letter if letter in special else letter for letter in text) + '"'


def unit_files(name: str, writable: list[str], *directives: str) -> dict[str, File]:
    """The shipped unit, and a drop-in that waits for these directories' mounts and opens the sandbox to them."""
    shipped = [re.sub("@.*", "@", name) + ".service", "farthing-time-sync.service"]
    files = {f"/etc/systemd/system/{file}": File((DEPLOY / "systemd" / file).read_bytes()) for file in shipped}
    paths = [path.replace("%", "%%") for path in writable]
    lines = ["# Written by bootstrap.", "[Unit]", *(f"RequiresMountsFor={quote(path)}" for path in paths)]
    lines += ["[Service]", *(f"ReadWritePaths={quote(path)}" for path in paths), *directives, ""]
    return files | {f"/etc/systemd/system/{name}.service.d/bootstrap.conf": File("\n".join(lines).encode())}
