"""Runs the example through an edge that is 80 ms from the cluster, and through a partition."""

import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from decimal import Decimal
from pathlib import Path

from example_service import EXAMPLE, OPERATOR, Service, request, wait_for

sys.path.append(str(EXAMPLE.parents[1] / "client/conformance"))
from sdk_link import Link

COST = Decimal("0.00000075")


def test_calls_are_billed_far_from_the_cluster_and_without_it(tmp_path: Path) -> None:
    with Service(tmp_path) as service, closing(Link(service.settings["FARTHING_ENDPOINTS"], 0.08)) as link:
        [setup] = re.findall(r"```sh\n(farthing cert edge .*?)farthing-edge", (EXAMPLE / "README.md").read_text(), re.S)
        service.run("sh", "-ec", setup)
        command = ["farthing-edge", "--dir=edge", f"--endpoints={link.address}", "--address=127.0.0.1:0"]
        command += ["--certificates=farthing-data/certs/edge-berlin", "--trust=client/billing"]
        with subprocess.Popen(command, cwd=tmp_path, env=service.environment, stdout=subprocess.PIPE) as edge:
            try:
                check(service, link, json.loads(edge.stdout.readline())["address"])
            finally:
                edge.kill()


def check(service: Service, link: Link, address: str) -> None:
    def edge(*arguments: str) -> str:
        return service.run("farthing", "-o", "json", "edge", *arguments, f"--edge={address}")

    edge("allow", "--prefix=users:", "--ledger=EUR", "--max=1", "--min=0.1", "--valid=10m")
    token, calls = service.sign_up("ada", "5"), iter(range(10**6))
    service.kill()
    service.settings |= {"FARTHING_ENDPOINTS": link.address, "APP_EDGE": address}
    service.start()

    def chat(_: object = None) -> None:
        body = {"id": str(next(calls)), "model": "small", "prompt": "penny"}
        assert Decimal(service.ok("/chat", token, body)["cost"]) == COST

    with ThreadPoolExecutor(4) as pool:
        wait_for("a lease", lambda: list(pool.map(chat, range(8))) and json.loads(edge("status"))["accepted"] >= 8)
        service.run("farthing", "cluster", "kill", "all")
        list(pool.map(chat, range(100)))
    last = next(calls) - 1
    repeat = {"id": str(last), "model": "small", "prompt": "penny"}
    assert request(service.port, "/chat", token, repeat)[0] == 409
    # Its start repeats every logged settlement.
    service.run("farthing", "cluster", "up")
    service.kill()
    service.start()
    edge("release")

    assert not list(service.directory.glob("costs/*.open"))[1:]
    usage = service.ok("/usage", token)
    assert Decimal(usage["cash"]) == 5 - (last + 1) * COST
    assert sum(day["calls"] for day in usage["days"]) == sum(day["output_tokens"] for day in usage["days"]) == last + 1
    service.ok("/refunds", OPERATOR, {"customer": "ada", "id": str(last)})
    assert Decimal(service.ok("/usage", token)["cash"]) == 5 - last * COST
    service.run("farthing", "verify")
