"""Edge processes, and the command line and gRPC as their clients."""

import contextlib
import json
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import grpc
from gateway_support import ENVIRONMENT, TIMEOUT_S, Books, Cluster, unique

# Its log odds are 8 * device_unfamiliar + 4 * payee_risk_month - 4.
NEW_DEVICE = pathlib.Path(__file__).resolve().parents[2] / "risk/tests/golden/new_device.onnx"
ACT = ("--risk", "act", "--model", NEW_DEVICE, "--review-cost", "300")
EDGE_GRANT = "transfer,open_accounts,read,reserve,follow"


def endpoint(cluster: Cluster) -> str:
    return json.loads(cluster.run("-o", "json", "cluster", "status"))["nodes"][0]["client_address"]


def call(cluster: Cluster, address: str, role: str, method: str, request: Any, reply: Any) -> Any:
    """One gRPC call as the admin, to a "node" or an "edge"."""
    folder = cluster.directory / "certs/client-admin"
    files = [(folder / name).read_bytes() for name in ("ca.pem", "key.pem", "certificate.pem")]
    options = [("grpc.ssl_target_name_override", f"{role}.farthing.internal"), ("grpc.enable_http_proxy", 0)]
    with grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), options) as channel:
        return reply.FromString(channel.unary_unary(method)(request.SerializeToString(), timeout=TIMEOUT_S))


class Edge(contextlib.AbstractContextManager):
    def __init__(self, cluster: Cluster, *flags: Any, grant: str = EDGE_GRANT) -> None:
        name = unique()
        self.cluster, self.directory = cluster, cluster.directory.parent / name
        self.address = f"{ENVIRONMENT['FARTHING_LOOPBACK']}:0"
        self.log = cluster.directory.parent / f"{name}.log"
        cluster.run("cert", "edge", name)
        cluster.run("role", "set", "edge", *grant.split(";"))
        cluster.run("role", "assign", f"edge/{name}", "edge")
        self.command = ["farthing-edge", f"--dir={self.directory}", f"--endpoints={endpoint(cluster)}"]
        self.command += [f"--certificates={cluster.directory}/certs/edge-{name}", "--settle-ms=600000"]
        self.command += ["--trust=client/gateway,client/admin", *map(str, flags)]
        self.start()

    def __exit__(self, *_: object) -> None:
        self.kill()
        print(self.log.read_text())

    def start(self) -> None:
        command = [*self.command, "--address", self.address]
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, env=ENVIRONMENT, stdout=subprocess.PIPE, stderr=log, text=True)
        started = self.process.stdout.readline()
        assert started, self.log.read_text()
        self.address = json.loads(started)["address"]

    def kill(self) -> None:
        with self.process:
            self.process.kill()

    def restart(self, lose_disk: bool = False) -> None:
        self.kill()
        if lose_disk:
            shutil.rmtree(self.directory)
        self.start()

    @contextlib.contextmanager
    def gateway(self, *flags: Any, timeout: str = "30s") -> Iterator[str]:
        with self.cluster.gateway("--scorer", self.address, "--scorer-timeout", timeout, *flags) as url:
            yield url

    def run(self, *args: Any, status: int = 0, client: str = "admin") -> Any:
        """The command's JSON, or its error text."""
        flags = ["--identity", self.cluster.directory / f"certs/client-{client}", *([] if status else ["-o", "json"])]
        text = self.cluster.run(*flags, *args, "--edge", self.address, status=status)
        return text if status else json.loads(text or "null")

    def allow(self, books: Books, *flags: Any) -> str:
        """Reserves 20.00 of the wallet, and returns the token."""
        return self.run("edge", "allow", books.wallet, "--min=20", "--max=20", "--valid=1h", *flags)[0]["right"]

    def pay(self, books: Books, key: str, amount: str, *flags: Any, **options: Any) -> Any:
        return self.run("edge", "pay", *payment(books, amount), "--key", key_of(books, key), *flags, **options)

    def replay(self) -> Any:
        return json.loads(subprocess.check_output([*self.command, "--replay"], env=ENVIRONMENT))

    def await_replay(self, verdicts: int, labels: int) -> None:
        """Waits until the ledger has exactly this feedback, and checks that the verdicts replay."""
        until = time.monotonic() + TIMEOUT_S
        while True:
            report = self.replay()
            if (report["equal"], report["labels"]) == (verdicts, labels):
                return
            assert time.monotonic() < until, report
            time.sleep(0.2)


def payment(books: Books, amount: str = "10") -> list[str]:
    return ["--debit", books.wallet, "--credit", books.shop, "--amount", amount]


def key_of(books: Books, key: str) -> str:
    """All tests share a key space, so a plain word gets the prefix of its books."""
    return f"{books.prefix}/{key}" if key.isalpha() else key
