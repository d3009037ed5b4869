"""`farthing dev` serves as soon as it prints, touches no other cluster and leaves nothing behind."""

import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from urllib.request import HTTPCookieProcessor, ProxyHandler, build_opener

import pytest
from gateway_support import TIMEOUT_S, TOOL, Api, Cluster, open_books

Process = subprocess.Popen[str]
Start = Callable[..., Process]


@pytest.fixture
def temporary(tmp_path: Path) -> Path:
    directory = tmp_path / "temporary files"
    directory.mkdir()
    return directory


@pytest.fixture
def start(temporary: Path) -> Iterator[Start]:
    with contextlib.ExitStack() as stack:

        def started(*flags: Any, output: str = "json", **variables: str) -> Process:
            process = subprocess.Popen(
                [TOOL, "-o", output, "dev", *map(str, flags)],
                env={"PATH": os.environ["PATH"], "TMPDIR": str(temporary), **variables},
                stdin=subprocess.PIPE if "--end-with-stdin" in flags else subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
            )
            stack.enter_context(process)
            stack.callback(process.terminate)
            return process

        yield started


def ready(process: Process) -> dict[str, Any]:
    line = process.stdout.readline()
    assert line, process.stderr.read()
    return json.loads(line)


def wait_for(condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + TIMEOUT_S
    while not (value := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    return value


def node_pid(temporary: Path) -> int:
    [file] = wait_for(lambda: list(temporary.glob("*/node-1/node.pid")))
    return int(re.findall(r"pid = (\d+)", file.read_text())[0])


def is_running(pid: int) -> bool:
    try:
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


def script(directory: Path, text: str) -> Path:
    path = directory / "node"
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def test_parallel_instances_serve_at_once_and_share_nothing(start: Start) -> None:
    for process in [start() for _ in range(4)]:
        dev = ready(process)
        assert list(dev) == ["endpoints", "identity", "ca", "api_key", "gateway", "console", "dir"]
        api = Api(dev["gateway"], dev["api_key"])
        books = open_books(api)
        assert api.funds(books.wallet) == ("100.00", "100.00")
        assert len(api.rows("accounts")) == 3

    directory = Path(dev["dir"])
    flags = ["--endpoints", *dev["endpoints"], "--identity", dev["identity"]]
    assert "100.00" in Cluster(directory / "absent").run(*flags, "account", "get", books.wallet)
    assert "BEGIN CERTIFICATE" in Path(dev["ca"]).read_text()
    Api(dev["gateway"], "fk_wrong").get("accounts", 401)
    with build_opener(ProxyHandler({}), HTTPCookieProcessor()).open(dev["console"], timeout=TIMEOUT_S) as page:
        assert b"Farthing" in page.read()
    assert directory.stat().st_mode & 0o777 == 0o700
    assert not list(directory.rglob("ballast"))


def test_variables_of_another_cluster_are_ignored(start: Start, tmp_path: Path) -> None:
    other = tmp_path / "other"
    with socket.create_server(("127.0.0.1", 0)) as server:
        paths = ["DIR", "IDENTITY", "NODE_DIR", "NODE_LOG_DIR", "NODE_CONFIG", "NODE_CERTIFICATES"]
        addresses = ["ENDPOINTS", "NODE_CLIENT_ADDRESS", "NODE_ADMIN_ADDRESS", "GATEWAY_LISTEN"]
        variables = {f"FARTHING_{name}": str(other) for name in paths}
        variables |= {f"FARTHING_{name}": f"127.0.0.1:{server.getsockname()[1]}" for name in addresses}
        dev = ready(start(FARTHING_NODE_JOIN="true", **variables))
        open_books(Api(dev["gateway"], dev["api_key"]))
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            server.accept()
    assert not other.exists()


@pytest.mark.parametrize("how", ["SIGINT", "SIGTERM", "SIGHUP", "stdin"])
def test_stopping_leaves_nothing(start: Start, temporary: Path, how: str) -> None:
    process = start("--end-with-stdin")
    ready(process)
    pid = node_pid(temporary)
    assert is_running(pid)
    if how == "stdin":
        process.stdin.close()
    else:
        process.send_signal(signal.Signals[how])
    assert (process.wait(TIMEOUT_S), process.stdout.read()) == (0, "")
    assert not is_running(pid)
    assert not list(temporary.iterdir())


def test_the_node_stops_after_sigkill(start: Start, temporary: Path) -> None:
    process = start(output="table")
    assert any("fk_" in line for line in process.stdout)
    pid = node_pid(temporary)
    process.kill()
    wait_for(lambda: not is_running(pid))


def test_a_crashed_node_ends_the_command(start: Start, temporary: Path) -> None:
    process = start()
    ready(process)
    os.kill(node_pid(temporary), signal.SIGKILL)
    assert process.wait(TIMEOUT_S) == 6
    assert "the node exited" in process.stderr.read()
    assert not list(temporary.iterdir())


def test_a_signal_during_the_start_leaves_nothing(start: Start, temporary: Path, tmp_path: Path) -> None:
    process = start("--node-bin", script(tmp_path, "exec sleep 120"))
    pid = node_pid(temporary)
    process.terminate()
    assert process.wait(TIMEOUT_S) == 0
    assert not is_running(pid)
    assert not list(temporary.iterdir())


def test_a_failed_start_names_the_cause_and_leaves_nothing(start: Start, temporary: Path, tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        for flag, value, cause in [
            ("--node-bin", script(tmp_path, "echo disk full >&2; exit 1"), "disk full"),
            ("--node-bin", tmp_path / "absent", "absent"),
            ("--gateway-port", port, str(port)),
        ]:
            process = start(flag, value)
            output, errors = process.communicate(timeout=TIMEOUT_S)
            assert (process.returncode, output) == (6, "")
            assert cause in errors
            assert not list(temporary.iterdir())


def test_a_node_that_loses_its_port_is_started_again(start: Start, temporary: Path, tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        once = f'mkdir "$0.tried" && export FARTHING_NODE_ADMIN_ADDRESS=127.0.0.1:{taken.getsockname()[1]}'
        node = script(tmp_path, f'{once}\necho >>"$0.starts"\nexec "$NODE" "$@"')
        dev = ready(start("--node-bin", node, NODE=f"{Path(TOOL).absolute()}-node"))
    assert len(node.with_suffix(".starts").read_text()) >= 2
    assert list(temporary.iterdir()) == [Path(dev["dir"])]
