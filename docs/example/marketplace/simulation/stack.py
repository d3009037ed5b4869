"""Sets up a cluster of three nodes, and runs the services and the application on this machine."""

import contextlib
import json
import os
import random
import secrets
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from metered.settings import CARD_FEES, CURRENCY, LEDGER, PROMOTIONS, PROVIDER, REVENUE, STRIPE, SUSPENSE, WALLET_CODE

T = TypeVar("T")
EXAMPLE = Path(__file__).resolve().parents[1]
TIMEOUT_S = 300
SCHEDULE = "providers"
PROVIDER_NAME, PROVIDER_IBAN = "Lexicon GmbH", "DE89370400440532013000"
ROLES = {
    "client/meter": [
        "read prefix=customers:",
        f"transfer prefix=customers:,{REVENUE} payees={PROVIDER} amount-max=1000000000",
    ],
    "client/wallets": [
        "read,open_prepaid,manage_wallets prefix=customers:",
        f"transfer prefix={PROMOTIONS} payees={REVENUE}",
    ],
    # A role can take an account below zero only if it names that account in full.
    "client/cards": [f"read,transfer,record_debt prefix={STRIPE},{SUSPENSE},{CARD_FEES},customers:"],
    "client/onboarding": ["read,manage_payees prefix=providers:"],
    "client/finance": ["read"],
    "client/auditor": ["read"],
    "client/worker": ["read,transfer,open_accounts,settle"],
    "client/webhook": ["follow prefix=customers:"],
    "client/sink": ["follow"],
    "client/gateway": [],
    "edge/scorer": ["read,reserve,follow"],
}
LOOPBACK = os.environ.get("FARTHING_LOOPBACK", "127.0.0.1")
# Settings such as FARTHING_ENDPOINTS would point the commands at another cluster.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("FARTHING_")} | {
    "FARTHING_LOOPBACK": LOOPBACK,
    "FARTHING_NODE_DISK_BALLAST_BYTES": "0",
    "FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608",
    "no_proxy": f"127.0.0.1,{LOOPBACK}",
    "NO_PROXY": f"127.0.0.1,{LOOPBACK}",
}


def farthing(directory: Path, *arguments: str) -> str:
    command = ["farthing", f"--dir={directory}/cluster", *arguments]
    done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, timeout=TIMEOUT_S)
    if done.returncode:
        raise RuntimeError(f"farthing {' '.join(arguments)}:\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


def endpoints(directory: Path) -> str:
    status = json.loads(farthing(directory, "-o", "json", "cluster", "status"))
    return ",".join(node["client_address"] for node in status["nodes"])


def free_ports(count: int) -> list[int]:
    """Ports below the ephemeral range, so that no connection takes one while its service restarts."""
    ports: set[int] = set()
    while len(ports) < count:
        with socket.socket() as listener, contextlib.suppress(OSError):
            listener.bind(("127.0.0.1", port := random.randrange(10_000, 20_000)))
            ports.add(port)
    return list(ports)


class Stack:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.is_stopped = False

    def farthing(self, *arguments: str) -> str:
        return farthing(self.directory, *arguments)

    def create_ledger(self) -> None:
        self.farthing("cluster", "up", "--nodes=3")
        self.farthing("ledger", "create", str(LEDGER), f"--currency={CURRENCY}", "--scale=9")
        for name, code in [(PROMOTIONS, WALLET_CODE), (REVENUE, 20), (PROVIDER, 30)]:
            details = [f"--code={code}", f"--metadata=gl_account={name}"]
            self.farthing("wallet", "create", name, f"--ledger={CURRENCY}", *details)
        for name in [STRIPE, SUSPENSE, CARD_FEES]:
            self.farthing("account", "create", name, f"--ledger={CURRENCY}", "--code=40")
        for principal, grants in ROLES.items():
            kind, name = principal.split("/")
            self.farthing("cert", kind, name)
            if grants:
                self.farthing("role", "set", name, *grants)
                self.farthing("role", "assign", principal, name)

    def schedule_payouts(self) -> None:
        onboarding = f"--identity={self.directory}/cluster/certs/client-onboarding"
        self.farthing(onboarding, "payee", "set", PROVIDER, f"--to={PROVIDER_NAME}", f"--to-account={PROVIDER_IBAN}")
        wallets = ["--prefix=providers:", f"--ledger={CURRENCY}"]
        # The shortest simulation earns the provider about ten cents.
        terms = ["--period=month", "--minimum=0.05", "--remittance=Revenue share", "--code=20"]
        self.farthing("payout", "schedule", "set", SCHEDULE, *wallets, *terms)

    def up(self, *only: str) -> None:
        """Starts the cluster and the named processes, by default all."""
        self.create_ledger()
        self.schedule_payouts()
        nodes, (edge, gateway, port) = endpoints(self.directory), free_ports(3)
        self.url = f"http://127.0.0.1:{port}"
        self.settings = {
            "METERED_ENDPOINTS": nodes,
            "METERED_CERTIFICATES": f"{self.directory}/cluster/certs",
            "METERED_GATEWAY": f"http://127.0.0.1:{gateway}",
        }
        for name in ["SECRET", "OPERATOR_TOKEN", "WEBHOOK_SECRET", "STRIPE_SECRET"]:
            self.settings[f"METERED_{name}"] = secrets.token_hex(32)
        for name in ["meter", "wallets"]:
            self.settings[f"METERED_{name.upper()}_KEY"] = self.farthing("api-key", "create", f"client/{name}")
        (self.directory / "webhook-secret").write_text(self.settings["METERED_WEBHOOK_SECRET"])
        for name in ["rails.toml", "new_device.onnx"]:
            (self.directory / name).write_bytes((EXAMPLE / name).read_bytes())
        (self.directory / "logs").mkdir()

        client = f"farthing --endpoints {nodes} --identity cluster/certs/client"
        services = {
            "edge": f"farthing-edge --dir edge --endpoints {nodes} --certificates cluster/certs/edge-scorer"
            f" --address 127.0.0.1:{edge} --trust client/gateway --risk act --model new_device.onnx"
            " --review-cost 3000000000 --denial-cost 200000",
            "gateway": f"{client}-gateway gateway --listen 127.0.0.1:{gateway} --scorer 127.0.0.1:{edge}"
            " --scorer-timeout 20s --customer-prefix customers:",
            "worker": f"{client}-worker payout run --rails rails.toml",
            "sink": f"{client}-sink sink run file --to events --decoded --linger 200ms",
            "webhook": f"{client}-webhook sink run webhook --url {self.url}/webhook --secret-file webhook-secret"
            " --decoded --kind deposit.credited,wallet.low_balance",
        }
        self.commands = {name: command.split() for name, command in services.items()}
        self.commands["application"] = [
            sys.executable,
            "-m",
            "metered.server",
            str(port),
            f"{self.directory}/requests.log",
        ]
        for name in only or self.commands:
            self.start(name)

    def start(self, name: str) -> None:
        directory, settings = (EXAMPLE, self.settings) if name == "application" else (self.directory, {})
        with (self.directory / f"logs/{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                self.commands[name], cwd=directory, env=ENVIRONMENT | settings, stdout=log, stderr=log
            )

    def kill(self, name: str) -> None:
        with self.processes.pop(name) as process:
            process.kill()

    def crash(self, name: str) -> None:
        """Sends SIGKILL to the leader or a process, and starts it again."""
        print(f"Killing the {name}", flush=True)
        if name == "leader":
            self.farthing("cluster", "kill", "leader")
            time.sleep(1)
            self.farthing("cluster", "up")
        else:
            self.kill(name)
            time.sleep(0.3)
            self.start(name)

    def month_end(self, start: str, end: str) -> None:
        command = [sys.executable, "-m", "metered.month_end", start, end, f"{self.directory}/statements"]
        subprocess.run(command, cwd=EXAMPLE, env=ENVIRONMENT | self.settings, check=True)
        # When a real month ends, the worker starts the run itself. A repeated trigger pays nothing more.
        self.farthing("payout", "schedule", "trigger", SCHEDULE)

    def wait_for(self, what: str, attempt: Callable[[], T | None]) -> T:
        """Repeats the attempt until its result is true."""
        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline and not self.is_stopped:
            with contextlib.suppress(ConnectionError):
                if result := attempt():
                    return result
            for name, process in list(self.processes.items()):
                if process.poll() is not None and self.processes.get(name) is process:
                    raise RuntimeError(f"the {name} exited; see {self.directory}/logs/{name}.log")
            time.sleep(0.25)
        raise RuntimeError(f"gave up waiting for {what}; see {self.directory}/logs")

    def close(self) -> None:
        self.is_stopped = True
        for name in list(self.processes):
            self.kill(name)
        self.farthing("cluster", "down")
