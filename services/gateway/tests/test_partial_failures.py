"""The gateway and sinks beside cut-off, replaced and dead nodes, and what the gateway logs."""

import contextlib
import json
import re
import socket
import subprocess
import time

from gateway_support import ENVIRONMENT, TIMEOUT_S, Api, new_cluster, open_books, wait_until


def status(api, path):
    with api.send("GET", path) as response:
        return response.status


def test_a_sink_leaves_a_node_that_is_cut_off(tmp_path):
    def delivered():
        return "".join(file.read_text() for file in tmp_path.glob("events/*/*.ndjson"))

    with new_cluster(tmp_path, nodes=3) as cluster:
        cluster.run("ledger", "create", 978, "--currency", "EUR", "--scale", 2)
        cluster.run("verify")
        cluster.run("cluster", "kill", 3)
        # On another port, the node reaches its peers but they do not reach it.
        config = cluster.directory / "node-3/node.toml"
        host = ENVIRONMENT["FARTHING_LOOPBACK"]
        with socket.create_server((host, 0)) as free:
            moved = f'peer_address = "{host}:{free.getsockname()[1]}"'
        config.write_text(re.sub(r'peer_address = ".*"', moved, config.read_text(), count=1))
        subprocess.run(cluster.command("cluster", "restart", 3, "--wait", "3s"), env=ENVIRONMENT, capture_output=True)
        cluster.run("ledger", "create", 840, "--currency", "USD", "--scale", 2)
        # Each picks a node at random.
        with contextlib.ExitStack() as sinks:
            for number in range(8):
                sinks.enter_context(cluster.background("sink", "run", "file", "--to", tmp_path / f"events/{number}"))
            wait_until(lambda: delivered().count('"USD"') == 8)


def test_a_gateway_outlives_its_nodes_and_reports_readiness(tmp_path):
    with new_cluster(tmp_path) as cluster, cluster.gateway() as url:
        used, unused = Api(url, cluster.key()), Api(url, cluster.key())
        books = open_books(used)
        cluster.run("cluster", "add")
        # Longer than the period of the gateway's check.
        time.sleep(5)
        cluster.run("cluster", "remove", 1)
        for api in (unused, used):
            assert api.funds(books.wallet) == ("100.00", "100.00")
        wait_until(lambda: status(used, "/readyz") == 200)
        cluster.run("cluster", "kill", "all")
        wait_until(lambda: status(used, "/readyz") == 503)
        assert status(used, "/healthz") == 200


def test_the_access_log_has_ids_and_no_secrets(cluster, api, books):
    command = cluster.command("gateway", "--listen", "127.0.0.1:0", "--access-log", "--log-format", "json")
    trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    with subprocess.Popen(
        command, env=ENVIRONMENT, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            own, ids = Api(process.stdout.readline().strip(), api.token), []
            for path, headers in [
                (
                    f"/v1/accounts/{books.wallet}",
                    {"x_request_id": "order-7", "traceparent": f"00-{trace}-{'1' * 16}-01"},
                ),
                (f"/{api.token}", {"x_request_id": api.token, "traceparent": api.token}),
                (f"/v1/ledgers?key={api.token}", {"authorization": None, "x_request_id": '"}'}),
            ]:
                with own.send("GET", path, **headers) as response:
                    ids.append(response.getheader("x-request-id"))
        finally:
            process.terminate()
        log = process.stderr.read()
    assert process.returncode == 0
    assert api.token[-32:] not in log and books.wallet not in log
    lines = [line for line in map(json.loads, log.splitlines()) if line["target"] == "access"]
    assert [line["request_id"] for line in lines] == ids and len(set(ids)) == 3 and ids[0] == "order-7"
    assert [(line["status"], line.get("trace_id")) for line in lines] == [(200, trace), (404, None), (401, None)]
    assert lines[0]["operation"] == "get_account" and lines[0]["client"].startswith("client/")


def test_no_service_runs_without_its_metrics(cluster, tmp_path):
    assert "--metrics-public" in cluster.run("gateway", "--listen", "127.0.0.1:0", "--metrics", "0.0.0.0:0", status=2)
    with socket.create_server(("127.0.0.1", 0)) as taken:
        address = f"127.0.0.1:{taken.getsockname()[1]}"
        edge = ["farthing-edge", "--insecure", "--name=a", f"--dir={tmp_path}", "--address=127.0.0.1:0"]
        edge += ["--endpoints", address, "--metrics", address]
        done = subprocess.run(edge, env=ENVIRONMENT, capture_output=True, text=True, timeout=TIMEOUT_S)
    assert done.returncode == 1 and "cannot listen" in done.stderr and "\x1b" not in done.stderr
