"""Runs the example application on a cluster that setup.sh has prepared."""

import json
import os
import random
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from farthing import Client

EXAMPLE = Path(__file__).resolve().parents[1]
OPERATOR = "operator-token"


def free_port() -> int:
    """It is below the ephemeral range, so that no connection takes it while its server restarts."""
    while True:
        with socket.socket() as listener, suppress(OSError):
            listener.bind(("127.0.0.1", port := random.randrange(20_000, 30_000)))
            return port


def wait_for(what: str, attempt: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + 300
    while not (result := attempt()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.05)
    return result


def wait_for_port(process: subprocess.Popen[bytes], port: int) -> None:
    def listens() -> bool:
        assert process.poll() is None, f"{process.args} exited"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    wait_for(f"port {port}", listens)


def send(port: int, path: str, token: str, body: object = None, extra: dict[str, str] | None = None) -> HTTPConnection:
    connection = HTTPConnection("127.0.0.1", port, timeout=120)
    data = body if body is None or isinstance(body, str) else json.dumps(body)
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"} | (extra or {})
    connection.request("GET" if data is None else "POST", path, data, headers)
    return connection


def request(port: int, path: str, token: str, body: object = None) -> tuple[int, str]:
    with closing(send(port, path, token, body)) as connection:
        response = connection.getresponse()
        return response.status, response.read().decode()


class Service:
    def __init__(self, directory: Path, nodes: int = 1) -> None:
        self.directory, self.nodes, self.port = directory, nodes, free_port()
        self.process: subprocess.Popen[bytes] | None = None
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("FARTHING_")} | {
            "PATH": f"{Path(os.environ['FARTHING_BIN']).parent}:{os.environ['PATH']}",
            "FARTHING_NODE_DISK_BALLAST_BYTES": "0",
            "FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608",
            "FARTHING_LOOPBACK": os.environ["FARTHING_LOOPBACK"],
        }

    def __enter__(self) -> "Service":
        try:
            self.run("farthing", "cluster", "up", f"--nodes={self.nodes}")
            self.run("sh", EXAMPLE / "setup.sh")
            nodes = json.loads(self.run("farthing", "-o", "json", "cluster", "status"))["nodes"]
            endpoints = ",".join(node["client_address"] for node in nodes)
            identity = str(self.directory / "farthing-data/certs/client-billing")
            self.settings = self.environment | {"FARTHING_ENDPOINTS": endpoints, "FARTHING_IDENTITY": identity}
            self.settings |= {"APP_SECRET": "secret", "APP_OPERATOR_TOKEN": OPERATOR}
            self.client = Client(endpoints, identity=identity, deadline_s=60)
            self.start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.client.close()
        self.stop()

    def stop(self) -> None:
        self.kill()
        self.run("farthing", "cluster", "kill", "all")

    def run(self, *command: object) -> str:
        return subprocess.check_output(command, cwd=self.directory, env=self.environment, text=True, timeout=600)

    def start(self) -> None:
        command = [sys.executable, EXAMPLE / "app.py", str(self.port)]
        self.process = subprocess.Popen(command, cwd=self.directory, env=self.settings, stdout=subprocess.DEVNULL)
        wait_for_port(self.process, self.port)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def ok(self, path: str, token: str, body: object = None) -> Any:
        """The last line of a successful response."""
        status, text = request(self.port, path, token, body)
        assert status == 200, text
        return json.loads(text.splitlines()[-1])

    def sign_up(self, name: str, amount: str) -> str:
        token = self.ok("/customers", OPERATOR, {"customer": name})["token"]
        self.ok("/top-ups", OPERATOR, {"customer": name, "payment": name, "amount": amount})
        return token

    def logged_costs(self) -> list[dict[str, Any]]:
        files = (self.directory / "costs").iterdir()
        return [json.loads(line) for file in files for line in file.read_bytes().split(b"\n")[:-1]]
