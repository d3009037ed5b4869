"""A rolling upgrade from the released binaries, under load from the released tool. Run by `make compat`."""

import http.client
import json
import os
import shutil
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from uuid import UUID

import grpc
import pytest
from binaries import EDGE, NODE, Binaries, pay_at_edge, wait_until

LEVEL_MAX = 4


def write_old_holds(released: Binaries) -> None:
    """Transfer 10 and holds 11 to 14, which end up open, posted, voided and expired."""
    released.run("account create --id 3 --ledger 1 --code 1")
    released.run("account create --id 4 --ledger 1 --code 1 --debits-must-not-exceed-credits")
    for flags in ("10", "11 --pending", "12 --pending", "13 --pending", "14 --pending --timeout 1s"):
        released.run(f"transfer create --debit 3 --credit 4 --amount 50 --ledger 1 --code 1 --id {flags}")
    released.run("transfer create --id 22 --post 12 --amount 20")
    released.run("transfer create --id 23 --void 13")
    wait_until("the expiry", lambda: released.run("account get 4")[0]["credits_pending"] == "50")


def check_billing_on_old_data(released: Binaries, today: Binaries) -> str:
    """Returns the id of the last transfer."""
    holds = [today.run(f"transfer get {number}")[0]["hold"] for number in (11, 12, 13, 14)]
    assert [(hold["state"], hold["posted_amount"], hold["resolved_by"]) for hold in holds] == [
        ("open", None, None),
        ("posted", "20", str(UUID(int=22))),
        ("voided", None, str(UUID(int=23))),
        ("expired", None, None),
    ]
    assert [row["id"] for row in today.run("account holds 4")] == [str(UUID(int=11))]

    today.run("account update 4 --name wallet --overdraft-limit 100")
    released.run("transfer create --debit 4 --credit 3 --amount 80 --ledger 1 --code 1")
    today.run("transfer refund 10 --amount 30")
    with pytest.raises(RuntimeError, match="exceeds_refundable"):
        today.run("transfer refund 10 --amount 21")
    last = today.run("transfer refund 22")[0]["id"]
    assert released.run("account get 4")[0]["debits_posted"] == "130"
    return str(last)


def check_released_event_readers(released: Binaries, last_transfer: str) -> None:
    """The released tool, and so its Rust SDK, reads and verifies a stream with billing events."""
    events: list[dict[str, Any]] = []

    def has_last_transfer() -> bool:
        size = released.run("events checkpoint")[0]["size"]
        events[:] = released.run(f"events tail --until {size}")
        return any(event.get("transfer", {}).get("id") == last_transfer for event in events)

    wait_until("a checkpoint", has_last_transfer)
    assert [event["sequence"] for event in events] == list(range(1, len(events) + 1))
    assert sum(event.get("record", {}).get("namespace") == 0 for event in events) == 3
    released.run(f"events export --until {len(events)} --out events.jsonl")
    (report,) = released.run("verify --proof events.jsonl")[0]["files"]
    assert (report["verdict"], report["count"]) == ("verified", len(events))


def raise_level_directly(today, identity, level):
    """The leader's refusal of a call that bypasses the tool's own check."""
    address = today.run("cluster status")[0]["nodes"][0]["client_address"]
    files = [(identity / f"{name}.pem").read_bytes() for name in ("ca", "key", "certificate")]
    options = [("grpc.ssl_target_name_override", "node.farthing.internal")]
    with grpc.secure_channel(address, grpc.ssl_channel_credentials(*files), options) as channel:
        with pytest.raises(grpc.RpcError) as refused:
            channel.unary_unary("/farthing.v1.Admin/RaiseFeatureLevel")(bytes([8, level]), timeout=30)
    return refused.value.details()


def test_rolling_upgrade_applies_every_payment_once(tmp_path):
    released = Binaries(Path(os.environ["FARTHING_RELEASED_BINARIES"]).resolve(), tmp_path, "--dir cluster")
    today = Binaries(Path(os.environ["FARTHING_BIN"]).resolve().parent, tmp_path, "--dir cluster")
    paid, stop = [], threading.Event()

    def pay():
        while not stop.wait(0.02):
            paid.append(released.run("transfer create --debit 1 --credit 2 --amount 1 --ledger 1 --code 1"))

    def versions():
        nodes = today.run("cluster status")[0]["nodes"]
        return [Path(f"/proc/{node['pid']}/exe").resolve().parent for node in nodes]

    def lead_with(node):
        today.run(f"cluster transfer-leader {node}")
        wanted = len(paid) + 20
        wait_until("payments", lambda: len(paid) >= wanted or paying.done())
        today.run("verify")

    try:
        released.run("cluster up")
        level = released.run("cluster raise-level")[0]["feature_level"]
        released.run("ledger create 1 --currency JPY --scale 0")
        for account in (1, 2):
            released.run(f"account create --id {account} --ledger 1 --code 1")
        write_old_holds(released)
        with ThreadPoolExecutor() as pool:
            paying = pool.submit(pay)
            try:
                lead_with(1)
                today.run("cluster restart 1")
                assert versions() == [today.path, released.path, released.path]
                lead_with(2)
                lead_with(1)
                # A write at a higher level would stop the two released nodes.
                assert today.run("cluster raise-level")[0]["feature_level"] == level
                for higher in range(max(level + 1, 3), LEVEL_MAX + 1):
                    refusal = raise_level_directly(today, tmp_path / "cluster/certs/client-admin", higher)
                    assert "older version" in refusal
                if level == 1:
                    with pytest.raises(RuntimeError, match="raise-level|unknown method"):
                        today.run("transfer refund 10")
                today.run("cluster upgrade")
                assert versions() == [today.path] * 3
                assert today.run("cluster raise-level")[0]["feature_level"] == LEVEL_MAX
                lead_with(3)
            finally:
                stop.set()
            paying.result()
        assert released.run("account get 2")[0]["credits_posted"] == str(len(paid))
        check_released_event_readers(released, check_billing_on_old_data(released, today))
        released.run("verify")
    finally:
        today.run("cluster kill all")


def test_snapshots_are_copied_between_versions(tmp_path):
    environment = os.environ | {"FARTHING_NODE_LOG_KEEP_BYTES": "65536", "FARTHING_NODE_LOG_SEGMENT_BYTES": "8388608"}
    paths = [
        Path(os.environ["FARTHING_RELEASED_BINARIES"]).resolve(),
        Path(os.environ["FARTHING_BIN"]).resolve().parent,
    ]
    released, today = [Binaries(path, tmp_path, "--dir cluster", environment) for path in paths]
    nodes = {number: tmp_path / f"cluster/node-{number}" for number in (1, 2, 3)}

    def log(number):
        return "".join(path.read_text() for path in nodes[number].glob("*.log"))

    try:
        released.run("cluster up")
        today.run("cluster restart 1")
        today.run("cluster transfer-leader 1")
        today.run("cluster kill 3")
        released.run("bench --warmup 0 --transfer-count 120000")
        today.run("backup create backup")
        first_segment = nodes[1] / "data/log/0000000000000001.log"
        wait_until("the purge of the leader's log", lambda: not first_segment.exists())

        released.run("cluster restart 3")
        today.run("verify --wait 1m")
        assert "receiving a snapshot" in log(3)

        today.run("cluster kill 1")
        shutil.rmtree(nodes[1] / "data/state")
        today.run("cluster restart 1")
        today.run("verify --wait 1m")
        assert "replacing the state with a peer's checkpoint" in log(1)
        processes = [node["pid"] for node in today.run("cluster status")[0]["nodes"]]
        versions = [Path(f"/proc/{pid}/exe").resolve().parent for pid in processes]
        assert versions == [today.path, released.path, released.path]
    finally:
        today.run("cluster kill all")


def test_released_proofs_verify_beside_dense_history(tmp_path):
    environment = os.environ | {"FARTHING_NODE_RUN_TRANSFERS": "2"}
    paths = [
        Path(os.environ["FARTHING_RELEASED_BINARIES"]).resolve(),
        Path(os.environ["FARTHING_BIN"]).resolve().parent,
    ]
    released, today = [Binaries(path, tmp_path, "--dir cluster", environment) for path in paths]
    pay = "transfer create --debit 1 --credit 2 --amount 1 --ledger 1 --code 1"

    def save(name, command):
        words = [released.path / "farthing", "--dir", "cluster", *command.split()]
        (tmp_path / name).write_bytes(subprocess.check_output(words, cwd=tmp_path))

    def unsigned(command):
        """A proof without the time at which its root was signed."""
        [proof] = released.run(command)
        return proof | {"checkpoint": proof["checkpoint"].splitlines()[:3]}

    def checkpoint_with(transfer):
        def size():
            return released.run("events checkpoint")[0]["size"]

        wait_until("a checkpoint", lambda: size() and transfer in str(released.run(f"events tail --until {size()}")))
        return size()

    try:
        released.run("cluster up --nodes 1")
        flag = "--key" if released.run("cluster raise-level")[0]["feature_level"] > 1 else "--id"
        released.run("ledger create 1 --currency JPY --scale 0")
        for account in (1, 2):
            released.run(f"account create --id {account} --ledger 1 --code 1")
        ids = [released.run(f"{pay} {flag} {number}")[0]["id"] for number in range(1, 6)]
        size = checkpoint_with(ids[-1])
        (tmp_path / "checkpoint").write_text(released.run(f"events prove 1 --size {size}")[0]["checkpoint"])
        proofs = [f"events prove {sequence} --size {size}" for sequence in range(1, size + 1)]
        before = list(map(unsigned, proofs))
        save("old.json", proofs[-2])
        today.run("cluster restart 1")
        today.run("cluster raise-level")
        size = checkpoint_with([today.run(f"{pay} --key new-{number}") for number in range(5)][-1][0]["id"])
        assert [today.run(f"{pay} {flag} {number}")[0]["id"] for number in range(1, 6)] == ids
        assert today.run("account get 2")[0]["credits_posted"] == "10"
        assert list(map(unsigned, proofs)) == before
        save("since.json", "events prove --since checkpoint")
        released.run(f"events export --until {size} --out all.jsonl")
        for tool in (released, today):
            for name in ["old.json", "since.json", "all.jsonl"]:
                assert tool.run(f"verify --proof {name}")[0]["files"][0]["verdict"] == "verified"
        today.run("verify")
    finally:
        today.run("cluster kill all")


@pytest.mark.parametrize("model", ["--model fraud.onnx", ""], ids=["trained", "built-in"])
def test_risk_verdicts_replay_across_an_upgrade(tmp_path: Path, model: str) -> None:
    released = Binaries(Path(os.environ["FARTHING_RELEASED_BINARIES"]).resolve(), tmp_path)
    today = Binaries(Path(os.environ["FARTHING_BIN"]).resolve().parent, tmp_path)
    for name in ["compat/inputs/node.toml", "sample/fraud.onnx"]:
        shutil.copy(Path(__file__).parents[1] / name, tmp_path)
    flags = f"--dir edge --insecure --name till --address {EDGE} --endpoints {NODE} --risk watch {model}"

    def replayed() -> int:
        command = [today.path / "farthing-edge", "--replay", *flags.split()]
        report = json.loads(subprocess.run(command, cwd=tmp_path, stdout=subprocess.PIPE).stdout)
        assert report["differs"] is None
        return report["equal"]

    with today.node():
        today.run("ledger create 978 --currency EUR --scale 2")
        for account in (4, 5):
            today.run(f"account create --id {account} --ledger 978 --code 1")
        for version, first in [(released, 100), (today, 200)]:
            with version.running("farthing-edge", flags):
                today.run(f"edge allow 4 --ledger 978 --min 40.00 --max 40.00 --edge {EDGE}")
                pay_at_edge(first, 7)
                today.run(f"edge settle --edge {EDGE}")
                today.run(f"edge label {first} --edge {EDGE}")
                for number in range(1, 10):
                    pay_at_edge(first + number, number)
        with today.running("farthing-edge", flags):
            wait_until("all verdicts", lambda: replayed() == 20)


def test_the_gateway_keeps_each_key_to_its_role_on_released_nodes(tmp_path):
    released = Binaries(Path(os.environ["FARTHING_RELEASED_BINARIES"]).resolve(), tmp_path, "--dir cluster")
    command = [Path(os.environ["FARTHING_BIN"]).resolve(), "--dir", "cluster", "gateway", "--listen", "127.0.0.1:0"]
    try:
        released.run("cluster up --nodes 1")
        released.run("ledger create 1 --currency JPY --scale 0")
        for account in (1, 2):
            released.run(f"account create --id {account} --ledger 1 --code 1")
        # Nodes without API keys would apply the gateway's certificate, so it must refuse to serve.
        expected = {f"fk_{0:016}_{0:064}": 501}
        if released.run("cluster raise-level")[0]["feature_level"] > 1:
            expected = {}
            for verb, status in [("transfer", 201), ("read", 403)]:
                released.run(f"role set {verb} {verb}")
                released.run(f"role assign client/{verb} {verb}")
                expected[released.run(f"api-key create client/{verb}")[0]["key"]] = status
        body = json.dumps({"debit_account": str(UUID(int=1)), "credit_account": str(UUID(int=2)), "amount": "1"})
        with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True) as gateway:
            try:
                address = gateway.stdout.readline().strip().removeprefix("http://")
                for key, status in expected.items():
                    headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
                    connection = http.client.HTTPConnection(address, timeout=60)
                    connection.request("POST", "/v1/transfers", body, headers | {"Idempotency-Key": "one"})
                    assert connection.getresponse().status == status
            finally:
                gateway.kill()
    finally:
        released.run("cluster kill all")


RELEASED_SDK_PROGRAM = """
import sys
from farthing import Client, Declined, Leg

with Client([sys.argv[1]], identity="cluster/certs/client-admin") as client:
    hold = client.transact("hold", Leg.hold("wallet", "house", "9"))
    client.transact("capture", Leg.capture(hold.transfer_ids[0], "4"))
    try:
        client.transact("over the limit", Leg.transfer("wallet", "house", "50"))
    except Declined as decline:
        print(decline.status, list(client.list_balances("wallet"))[-1].balance)
"""


def test_released_clients_work_with_grants_and_limits(tmp_path):
    paths = [
        Path(os.environ["FARTHING_RELEASED_BINARIES"]).resolve(),
        Path(os.environ["FARTHING_BIN"]).resolve().parent,
    ]
    released, today = [Binaries(path, tmp_path, "--dir cluster") for path in paths]
    archive = subprocess.check_output(["git", "archive", "db213702:client/python/src"], cwd=Path(__file__).parents[2])
    subprocess.run(["tar", "-x"], input=archive, cwd=tmp_path, check=True)
    try:
        today.run("cluster up --nodes 1")
        today.run("ledger create 1 --currency JPY --scale 0")
        today.run("account create --id 1 --name house --ledger 1")
        today.run("account create --id 2 --name wallet --ledger 1 --overdraft-limit 0")
        today.run("credit grant wallet --from house --amount 10")
        today.run("limit set wallet --amount 30 --per lifetime")
        released.run("transfer create --debit 1 --credit 2 --amount 100 --ledger 1 --code 1")
        pay = "transfer create --debit 2 --credit 1 --amount 20 --ledger 1 --code 1"
        released.run(pay)
        with pytest.raises(RuntimeError, match="exceeds_credits"):
            released.run(pay)
        address = today.run("cluster status")[0]["nodes"][0]["client_address"]
        # With -c, the released package in the working directory comes first.
        printed = subprocess.check_output(
            [sys.executable, "-c", RELEASED_SDK_PROGRAM, address], cwd=tmp_path, text=True
        )
        assert printed == "exceeds_credits 86\n"
        assert today.run("credit list wallet")[0]["credit"] == "6"
        assert released.run("account get 2")[0]["debits_posted"] == "24"
        assert len(released.run("events tail --until 15")) == 15
        released.run("verify")
    finally:
        today.run("cluster kill all")
