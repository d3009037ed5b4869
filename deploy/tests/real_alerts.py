"""`make test-alerts`: breaks a cluster that runs every service, and counts the notifications of a real Alertmanager.

Prometheus and Alertmanager use the shipped files, with each duration divided by FARTHING_ALERT_SPEED.
"""

import json
import os
import re
import sys
import time
from urllib.parse import quote
from uuid import UUID

import pytest
import yaml
from container_lab import INIT, Compose, get
from deploy_lab import DEPLOY, address, open_lab, wait_for
from test_alerts import ALERTMANAGER, start_alertmanager
from test_services import HOSTS, RAILS, RULE_FILES, prepare, resolve, wait_until_ready

SPEED = int(os.environ.get("FARTHING_ALERT_SPEED", "8"))
QUOTA_BYTES = 512 << 20
SMALL_DISK = {"FARTHING_NODE_DISK_QUOTA_BYTES": QUOTA_BYTES, "FARTHING_NODE_DISK_LOW_BYTES": 300 << 20}
# These measure the machine that runs the test, which may be busy.
IGNORED = ("FarthingDiskFills", "FarthingSlowDisk", "FarthingSlowWrites")
RECEIVER = """
from http.server import BaseHTTPRequestHandler, HTTPServer

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode().strip(), flush=True)
        self.send_response_only(200)
        self.end_headers()

HTTPServer(("127.0.0.1", 9000), Handler).serve_forever()
"""


def scaled(file):
    """Thresholds under a minute stay, because they follow the product's own timers, which cannot be scaled."""
    seconds = {"s": 1, "m": 60, "h": 3600}
    text = re.sub(r"\b(\d+)([smh])\b", lambda it: f"{int(it[1]) * seconds[it[2]] * 1000 // SPEED}ms", file.read_text())
    return re.sub(r"(_seconds\)? > )(\d+)\b", lambda it: f"{it[1]}{it[2]} / {SPEED if int(it[2]) >= 60 else 1}", text)


class Deployment:
    """Three nodes, every service, a client that keeps paying through the gateway, and their monitoring."""

    def __init__(self, lab):
        self.lab, self.compose = lab, Compose(lab)
        lab.names |= HOSTS
        self.start_product()
        self.start_monitoring()

    def start_product(self):
        lab, compose = self.lab, self.compose
        node = compose.services["node-2"]
        node["environment"] = node["environment"] | SMALL_DISK
        compose.run("setup").finish()
        self.nodes = compose.up()
        compose.run("node-1", INIT).finish()
        wait_for(lambda: all(map(compose.healthy, self.nodes)))
        prepare(compose.cli, lab.volume("setup"), "/setup")
        (lab.volume("payouts") / "rails.toml").write_text(RAILS)
        self.services = {name: compose.run(name) for name in HOSTS}
        for name, process in self.services.items():
            wait_until_ready(lab, name, process)

        compose.cli("role set shop read,transfer").finish()
        compose.cli("role assign client/shop shop").finish()
        api_key = re.search(r"fk_\S+", compose.cli("api-key create client/shop").finish())[0]
        body = {"debit_account": str(UUID(int=1)), "credit_account": str(UUID(int=2)), "amount": "0.01"}
        pay = f"""curl --silent --noproxy '*' --header 'Authorization: Bearer {api_key}' --json '{json.dumps(body)}' \
            --header "Idempotency-Key: $((++n))" --write-out ' %{{http_code}}\n' {address(4)}:8080/v1/transfers"""
        lab.start(0, "bash", "-c", f"while sleep 1; do {pay}; done").expect(r" 20[01]\n")

    def start_monitoring(self):
        lab = self.lab
        self.receiver = lab.start(0, sys.executable, "-c", RECEIVER)
        config = yaml.safe_load(scaled(ALERTMANAGER))
        config["receivers"][0]["webhook_configs"] = [{"url": "http://127.0.0.1:9000"}]
        (lab.files / "alertmanager.yml").write_text(yaml.safe_dump(config))
        start_alertmanager(lab, lab.files / "alertmanager.yml")

        config = yaml.safe_load(scaled(DEPLOY / "prometheus/compose.yml"))
        config["alerting"]["alertmanagers"][0]["static_configs"] = [{"targets": ["127.0.0.1:9093"]}]
        for job in config["scrape_configs"]:
            [static] = job["static_configs"]
            static["targets"] = [resolve(lab, target) for target in static["targets"]]
            # As if node 3, the gateway and the backup shared a machine.
            shared = {"regex": r".*\.[347]:.*", "replacement": "shared"}
            job["relabel_configs"] = [{"source_labels": ["__address__"], "target_label": "host"} | shared]
        (lab.files / "prometheus.yml").write_text(yaml.safe_dump(config))
        for file in RULE_FILES:
            (lab.files / file.name).write_text(scaled(file))
        flags = [f"--config.file={lab.files}/prometheus.yml", f"--storage.tsdb.path={lab.files}/tsdb"]
        lab.start(0, "prometheus", "--web.listen-address=127.0.0.1:9090", *flags).expect("ready to receive")
        self.wait(lambda: len(self.query("up == 1")) == 9)

    def query(self, expression):
        return json.loads(get(self.lab, f"127.0.0.1:9090/api/v1/query?query={quote(expression)}"))["data"]["result"]

    def alerts(self):
        """The names of the alerts that fire, inhibited or not."""
        alerts = json.loads(get(self.lab, "127.0.0.1:9093/api/v2/alerts"))
        names = {alert["labels"]["alertname"] for alert in alerts}
        return {name.removeprefix("Farthing") for name in names.difference(IGNORED)}

    def notifications(self):
        """The status, alert and instances of each."""
        return [
            (body["status"], body["groupLabels"]["alertname"], [it["labels"].get("instance") for it in body["alerts"]])
            for body in map(json.loads, self.receiver.log.read_text().splitlines())
            if body["groupLabels"]["alertname"] not in IGNORED
        ]

    def wait(self, condition):
        deadline = time.monotonic() + 120 + 900 / SPEED
        while not condition():
            assert time.monotonic() < deadline, (self.alerts(), self.notifications())
            time.sleep(2)

    def wait_for_alerts(self, names):
        """Then leaves Alertmanager the time to notify: more than group_wait plus group_interval."""
        self.wait(lambda: self.alerts() >= set(names.split()))
        time.sleep(120 / SPEED)

    def wait_for_recovery(self):
        self.wait(lambda: not self.alerts())
        time.sleep(120 / SPEED)

    def leader(self):
        [row] = self.query("farthing_leads == 1")
        return next(host for host in (1, 2, 3) if row["metric"]["instance"] == f"{address(host)}:4003")


@pytest.fixture
def deployment(tmp_path):
    with open_lab(tmp_path, hosts=9) as lab:
        yield Deployment(lab)


def fired_and_resolved(alert, instance):
    return [("firing", alert, [instance]), ("resolved", alert, [instance])]


def test_one_node_down(deployment):
    leader = deployment.leader()
    deployment.nodes[f"node-{leader}"].kill()
    deployment.wait_for_alerts("NodeDown PeerStalled")
    assert len(deployment.query("farthing_alarms > 0")) == 2
    deployment.compose.run(f"node-{leader}")
    deployment.wait_for_recovery()
    assert deployment.notifications() == fired_and_resolved("FarthingNodeDown", f"{address(leader)}:4003")


def test_one_host_down(deployment):
    for process in (deployment.nodes["node-3"], deployment.services["gateway"], deployment.services["backup"]):
        process.kill()
    deployment.wait_for_alerts("HostDown NodeDown PeerStalled GatewayUnready BackupStalled")
    for name in ("node-3", "gateway", "backup"):
        deployment.compose.run(name)
    deployment.wait_for_recovery()
    assert deployment.notifications() == fired_and_resolved("FarthingHostDown", None)


@pytest.mark.parametrize("survivor", ["leader", "follower"])
def test_two_nodes_down(deployment, survivor):
    host = deployment.leader() if survivor == "leader" else deployment.leader() % 3 + 1
    stopped = [name for name in deployment.nodes if name != f"node-{host}"]
    for name in stopped:
        deployment.nodes[name].kill()
    deployment.wait_for_alerts(
        "ServesNobody NodeDown NodeStale PeerStalled GatewayUnready BackupStalled SinkStalled EdgeAlone "
        "PaymentsAlone TreasuryAlone ServiceUnready"
    )
    for name in stopped:
        deployment.compose.run(name)
    deployment.wait_for_recovery()
    assert deployment.notifications() == fired_and_resolved("FarthingServesNobody", None)


def test_stalled_backup(deployment):
    # The backup keeps running, but cannot reach the nodes.
    route = f"blackhole {address(0)}/30"
    deployment.lab.ip(HOSTS["backup"], f"route add {route}")
    deployment.wait_for_alerts("BackupStalled ServiceUnready")
    deployment.lab.ip(HOSTS["backup"], f"route delete {route}")
    deployment.wait_for_recovery()
    assert deployment.notifications() == fired_and_resolved("FarthingBackupStalled", f"{address(7)}:9400")


def test_a_full_disk_notifies_while_another_node_is_down(deployment):
    deployment.nodes["node-3"].kill()
    deployment.wait_for_alerts("NodeDown PeerStalled")
    with (deployment.lab.volume("data-2") / "node/filler").open("wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, QUOTA_BYTES)
    deployment.wait_for_alerts("Alarm")
    first, second, *_ = deployment.notifications()
    assert first == ("firing", "FarthingNodeDown", [f"{address(3)}:4003"])
    assert second[:2] == ("firing", "FarthingAlarm") and f"{address(2)}:4003" in second[2]


def test_every_dashboard_query_has_data(deployment):
    time.sleep(60 / SPEED)
    panels = json.loads((DEPLOY / "grafana/farthing.json").read_text())["panels"]
    queries = [target["expr"].replace("$__rate_interval", "1m") for panel in panels for target in panel["targets"]]
    empty = [query for query in queries if all(row["value"][1] == "NaN" for row in deployment.query(query))]
    # No call has failed.
    assert [query for query in empty if 'code!="OK"' not in query] == []
