"""The cluster that the scenarios share, and the accounts that each of them gets."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from uuid import UUID

from sdk_driver import ROOT, Driver, Json

TOOL = Path(os.environ.get("FARTHING_BIN") or ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "debug/farthing")
SMALL = {"FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608", "FARTHING_NODE_DISK_BALLAST_BYTES": "0"}
_NOT_REACHABLE = 3
_numbers = itertools.count(1000)


def unique() -> int:
    return next(_numbers)


def new_id() -> str:
    return str(UUID(int=unique() << 96))


def principal(identity: str) -> str:
    return Path(identity).name.replace("-", "/", 1)


def eventually(check: Callable[[], Any]) -> Any:
    until = time.monotonic() + 120
    while not (result := check()):
        assert time.monotonic() < until, "the condition did not hold within two minutes"
        time.sleep(0.05)
    return result


def deadlines() -> Iterator[int]:
    """For a call that must get somewhere and then time out. How long it needs depends on the machine."""
    yield from (200 << doublings for doublings in range(9))
    raise AssertionError("no deadline was long enough")


class Cluster:
    endpoints: list[str]

    def __init__(self, directory: Path, settings: dict[str, str]) -> None:
        self.directory = directory
        # These two would send the commands to the user's own cluster.
        inherited = {k: v for k, v in os.environ.items() if k not in ("FARTHING_ENDPOINTS", "FARTHING_IDENTITY")}
        self._environment = inherited | {"FARTHING_DEADLINE": "60s"} | settings
        self._killed: list[int] = []

    @contextlib.contextmanager
    def running(self, *options: str) -> Iterator[Cluster]:
        try:
            self.run("cluster", "up", *options)
            self.endpoints = [node["client_address"] for node in eventually(self._status)["nodes"]]
            yield self
        finally:
            self.run("cluster", "kill", "all")

    def run(self, *arguments: object, check: bool = True) -> Any:
        command = [str(it) for it in (TOOL, "--dir", self.directory, "-o", "json", *arguments)]
        until = time.monotonic() + 60
        while True:
            done = subprocess.run(command, capture_output=True, text=True, timeout=120, env=self._environment)
            # The CLI does not wait for a stalled edge to accept its connection.
            if arguments[0] != "edge" or done.returncode != _NOT_REACHABLE or time.monotonic() > until:
                break
        assert done.returncode == 0 or not check, f"{arguments}: {done.stdout}{done.stderr}"
        return json.loads(done.stdout or "null")

    def identity(self, name: str = "admin") -> str:
        return str(self.directory / "certs" / f"client-{name}")

    def new_client(self, grant: str, *options: str) -> str:
        """The identity of a new principal with this grant."""
        name = f"user{unique()}"
        self.run("cert", "client", name)
        self.run("role", "set", name, grant)
        self.run("role", "assign", f"client/{name}", name, *options)
        return self.identity(name)

    def new_api_key(self, identity: str) -> str:
        return str(self.run("api-key", "create", principal(identity))["key"])

    @contextlib.contextmanager
    def edge(self, *options: object) -> Iterator[str]:
        """The address of a new edge that trusts the admin."""
        name = f"edge{unique()}"
        self.run("cert", "edge", name)
        self.run("role", "set", "edge", "transfer,open_accounts,read,reserve,follow")
        self.run("role", "assign", f"edge/{name}", "edge")
        command = [TOOL.with_name("farthing-edge"), "--dir", self.directory.parent / name, "--address", "127.0.0.1:0"]
        command += ["--endpoints", ",".join(self.endpoints), "--certificates", self.directory / f"certs/edge-{name}"]
        with self._service(*command, "--trust", "client/admin", *options) as line:
            yield json.loads(line)["address"]

    def gateway(self, *options: object) -> contextlib.AbstractContextManager[str]:
        """The URL of a new gateway."""
        return self._service(TOOL, "--dir", self.directory, "gateway", "--listen", "127.0.0.1:0", *options)

    @contextlib.contextmanager
    def _service(self, *command: object) -> Iterator[str]:
        arguments = [str(it) for it in command]
        with subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True, env=self._environment) as process:
            try:
                assert process.stdout
                line = process.stdout.readline().strip()
                assert line, f"{arguments} did not start"
                yield line
            finally:
                process.kill()

    def _status(self) -> Any:
        """None during an election."""
        status = self.run("cluster", "status", check=False)
        return status if status and status.get("leader") else None

    def leader(self) -> int:
        return int(eventually(self._status)["leader"])

    def kill_leader(self) -> None:
        self._killed.append(self.leader())
        self.run("cluster", "kill", self._killed[-1])

    @contextlib.contextmanager
    def paused(self, node: int) -> Iterator[None]:
        self.run("cluster", "pause", node)
        try:
            yield
        finally:
            self.run("cluster", "resume", node)

    def restart_killed(self) -> None:
        while self._killed:
            self.run("cluster", "restart", self._killed.pop())


class Books:
    """A new ledger with a payer and a payee. Calls have the same form in both modes: transfers and transactions."""

    def __init__(self, sdk: Driver) -> None:
        self._sdk, self.ledger = sdk, unique()
        assert sdk.statuses("create_ledgers", {"number": self.ledger, "currency": "USD", "scale": 2}) == ["created"]
        self.payer, self.payee = self.account(), self.account()

    def account(self, *flags: str) -> str:
        account: Json = {"id": new_id(), "ledger": self.ledger, "code": 1, "flags": flags}
        assert self._sdk.statuses("create_accounts", account) == ["created"]
        return str(account["id"])

    def transfer(self, units: int = 1, *flags: str, **fields: Any) -> Json:
        sides = {"debit": self.payer, "credit": self.payee, "ledger": self.ledger}
        return {"id": new_id(), **sides, "units": str(units), "code": 1, "flags": flags, **fields}

    def transaction(self, units: int = 1) -> Json:
        amount = f"{units // 100}.{units % 100:02}"
        leg = {"kind": "transfer", "debit": self.payer, "credit": self.payee, "amount": amount}
        return {"key": f"key-{unique()}", "legs": [leg]}

    def call(self, mode: str, units: int = 1, count: int = 1) -> Json:
        items = [self.transfer(units) if mode == "transfers" else self.transaction(units) for _ in range(count)]
        return {"op": f"create_{mode}", "items": items}

    def load(self, mode: str, count: int, callers: int, batch: int = 1) -> Json:
        sides = {"debit": self.payer, "credit": self.payee, "ledger": self.ledger}
        shape = {"mode": mode, "count": count, "callers": callers, "batch": batch}
        return {"op": "load", "first": unique() << 28, **sides, **shape}

    def received(self) -> int:
        return int(self._sdk.ok("lookup_accounts", ids=[self.payee])[0].get("credits_posted") or 0)


def matches(found: list[str], expected: list[str]) -> bool:
    """If a stall makes an SDK resend a declined transfer, the ledger reports only that its id has failed."""
    return all(
        it == wanted
        or (
            it == "id_already_failed"
            and wanted in ("exceeds_credits", "debit_account_not_found", "pending_transfer_not_found")
        )
        for it, wanted in zip(found, expected, strict=True)
    )


def succeeded(response: Json) -> bool:
    results = response.get("ok") or []
    return bool(results) and all(it.get("ok") or it["status"] == "ok" for it in results)
