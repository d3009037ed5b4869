"""A cluster, gateways and an HTTP client for the tests. FARTHING_BIN names the `farthing` binary."""

import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlencode, urlsplit

TOOL = os.environ["FARTHING_BIN"]
ENVIRONMENT = {
    **os.environ,
    "FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608",
    "FARTHING_NODE_DISK_BALLAST_BYTES": "0",
    "PATH": f"{pathlib.Path(TOOL).parent}:{os.environ['PATH']}",
    "no_proxy": f"127.0.0.1,{os.environ['FARTHING_LOOPBACK']}",
}
EVERYTHING = "read,transfer,open_accounts,register_ledgers,follow,settle,manage_wallets,record_debt"
TIMEOUT_S = 60


def unique() -> str:
    return f"t{uuid.uuid4().hex[:12]}"


def wait_until(condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + TIMEOUT_S
    while not (found := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    return found


def connect(url: str) -> socket.socket:
    return socket.create_connection(("127.0.0.1", urlsplit(url).port), TIMEOUT_S)


@dataclasses.dataclass
class Api:
    url: str
    token: str

    def send(self, method: str, path: str, body: Any = None, **headers: str | None) -> http.client.HTTPResponse:
        defaults = {"authorization": f"Bearer {self.token}", "content_type": "application/json", "connection": "close"}
        sent = {name.replace("_", "-"): value for name, value in (defaults | headers).items() if value is not None}
        connection = http.client.HTTPConnection(urlsplit(self.url).netloc, timeout=TIMEOUT_S)
        connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, sent)
        return connection.getresponse()

    def call(self, status: int, method: str, path: str, body: Any = None, **headers: str | None) -> Any:
        with self.send(method, path, body, **headers) as response:
            text = response.read()
        assert response.status == status, text
        value = json.loads(text)
        if status >= 400:
            assert (response.getheader("content-type"), value["status"]) == ("application/problem+json", status)
        return value

    def get(self, path: str, status: int = 200, **query: Any) -> Any:
        return self.call(status, "GET", f"/v1/{path}?{urlencode(query, doseq=True)}")

    def post(self, path: str, body: Any, status: int = 201, key: str = "") -> Any:
        return self.call(status, "POST", f"/v1/{path}", body, idempotency_key=key or unique())

    def rows(self, path: str, **query: Any) -> list[Any]:
        page = self.get(path, limit=2, **query)
        assert len(page["data"]) <= 2
        cursor = page["next_cursor"]
        return page["data"] + (self.rows(path, **query | {"cursor": cursor}) if cursor else [])

    def funds(self, name: str) -> tuple[str, str]:
        account = self.get(f"accounts/{name}")
        return account["balance"], account["available"]


@dataclasses.dataclass
class Books:
    """A prepaid wallet with 100.00 from the bank, and a shop."""

    prefix: str
    bank: str
    wallet: str
    shop: str

    def charge(self, amount: Any, **more: Any) -> dict[str, Any]:
        return {"debit_account": self.wallet, "credit_account": self.shop, "amount": amount, **more}


@dataclasses.dataclass
class Cluster:
    directory: pathlib.Path

    def command(self, *args: Any) -> list[str]:
        return [TOOL, "--dir", str(self.directory), *map(str, args)]

    def run(self, *args: Any, status: int = 0) -> str:
        done = subprocess.run(self.command(*args), env=ENVIRONMENT, capture_output=True, text=True, timeout=120)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stderr if status else done.stdout.strip()

    def json(self, *args: Any) -> Any:
        return json.loads(self.run("-o", "json", *args))

    def tenant(self, url: str, grant: str) -> tuple[Api, list[Any]]:
        """One client with this grant: over HTTP, and as flags of the command line."""
        name = unique()
        self.run("cert", "client", name)
        return Api(url, self.key(grant, name)), ["--identity", self.directory / f"certs/client-{name}"]

    def key(self, grant: str = EVERYTHING, name: str = "", key_space: str = "") -> str:
        """An API key. The client has idempotency keys of its own, unless it joins a key space."""
        name = name or unique()
        self.run("role", "set", name, *grant.split(";"))
        self.run("role", "assign", f"client/{name}", name, "--key-space", key_space or name)
        return self.run("api-key", "create", f"client/{name}")

    def metrics(self) -> str:
        address = re.findall(r'^admin_address = "(.+)"', (self.directory / "node-1/node.toml").read_text(), re.M)[0]
        with Api(f"http://{address}", "").send("GET", "/metrics") as response:
            return response.read().decode()

    def wait_for_audit(self, text: str, count: int = 1) -> str:
        deadline = time.monotonic() + TIMEOUT_S
        while (trail := self.run("audit")).count(text) < count:
            assert time.monotonic() < deadline, trail
            time.sleep(0.2)
        return trail

    @contextlib.contextmanager
    def background(self, *args: Any) -> Iterator[subprocess.Popen[str]]:
        with subprocess.Popen(self.command(*args), env=ENVIRONMENT, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    @contextlib.contextmanager
    def gateway(self, *flags: Any, identity: str = "gateway") -> Iterator[str]:
        folder = self.directory / f"certs/client-{identity}"
        with self.background("--identity", folder, "gateway", "--listen", "127.0.0.1:0", *flags) as process:
            url = process.stdout.readline().strip()
            assert urlsplit(url).hostname == "127.0.0.1", url
            yield url
            process.terminate()
            assert process.wait(TIMEOUT_S) == 0


@contextlib.contextmanager
def new_cluster(directory: pathlib.Path, nodes: int = 1) -> Iterator[Cluster]:
    cluster = Cluster(directory / "cluster")
    try:
        cluster.run("cluster", "up", "--nodes", nodes)
        cluster.run("cert", "client", "gateway")
        yield cluster
    finally:
        subprocess.run(cluster.command("cluster", "kill", "all"), env=ENVIRONMENT, capture_output=True)


def open_books(api: Api) -> Books:
    prefix = unique()
    books = Books(prefix, f"{prefix}:bank", f"{prefix}:wallet", f"{prefix}:shop")
    api.post("ledgers", {"number": 978, "currency": "EUR", "scale": 2})
    for name, more in [(books.bank, {}), (books.wallet, {"overdraft_limit": "0"}), (books.shop, {})]:
        api.post("accounts", {"name": name, "ledger": 978, **more})
    api.post("transfers", {"debit_account": books.bank, "credit_account": books.wallet, "amount": "100"})
    return books
