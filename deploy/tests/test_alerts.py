"""Posts alerts to a real Alertmanager with the shipped configuration, and checks which it inhibits."""

import json
import re
import shutil

import yaml
from container_lab import get
from deploy_lab import DEPLOY, open_lab, require, wait_for
from test_services import RULE_FILES

ALERTMANAGER = DEPLOY / "prometheus/alertmanager.yml"
# A cause, its symptoms, and unrelated faults.
CASES = [
    (
        "ServesNobody",
        [
            "NodeDown instance=a",
            "HostDown host=a",
            "GatewayUnready",
            "BackupStalled",
            "EdgeAlone instance=e",
            "PaymentsAlone",
        ],
        ["Alarm instance=b", "EdgeUnpaid", "EdgeDown", "NobodyPays", "PaymentsStuck", "TimeStopped", "DiskFills"],
    ),
    (
        "HostDown host=a",
        ["NodeDown host=a", "GatewayUnready host=a", "BackupStalled host=a", "SinkStalled host=a", "EdgeDown host=a"],
        ["NodeDown host=b", "BackupStalled host=b", "BackupStalled"],
    ),
    ("NodeDown instance=a", ["PeerStalled instance=b", "Behind"], ["Alarm instance=b", "NodeStale instance=b"]),
    ("NodeStale instance=a", ["PeerStalled instance=b"], ["Alarm instance=a", "BackupStalled", "GatewayUnready"]),
    ("NodeStale host=a", ["GatewayUnready host=a", "SinkStalled host=a"], ["BackupStalled host=a", "GatewayUnready"]),
    ("DiskStalled instance=a", ["Alarm instance=a", "NodeStale instance=a", "Behind"], ["Alarm instance=b"]),
    ("BackupStalled instance=a", ["ServiceUnready instance=a"], ["ServiceUnready instance=b"]),
    ("SinkStalled instance=a", ["ServiceUnready instance=a", "ConsumerBehind cursor=sink/a"], ["ConsumerBehind"]),
    ("PaymentsAlone job=payments", ["ServiceUnready job=payments"], ["ServiceUnready job=treasury"]),
    ("TreasuryAlone job=treasury", ["ServiceUnready job=treasury"], ["ServiceUnready job=payments"]),
    (
        "EdgeAlone instance=a",
        ["EdgeSettlementStalled instance=a"],
        ["EdgeSettlementStalled instance=b", "EdgeUnpaid instance=a"],
    ),
    ("PayoutRunFailed", ["PaymentsNeedSomebody phase=failed"], ["PaymentsNeedSomebody phase=review"]),
]


def start_alertmanager(lab, config):
    # Debian renames the binary.
    binary = shutil.which("alertmanager") or "prometheus-alertmanager"
    flags = ["--web.listen-address=127.0.0.1:9093", "--cluster.listen-address=", f"--storage.path={lab.files}/am"]
    lab.start(0, binary, f"--config.file={config}", *flags).expect("Listening on")


def labels(alert, cluster):
    name, *pairs = alert.split()
    return {"alertname": f"Farthing{name}", "cluster": cluster} | dict(pair.split("=") for pair in pairs)


def test_a_cause_inhibits_only_its_symptoms_in_its_own_cluster(tmp_path):
    require("amtool")
    inhibited, active = [], []
    for number, (cause, symptoms, unrelated) in enumerate(CASES):
        inhibited += [labels(alert, f"{number}") for alert in symptoms]
        active += [labels(alert, f"{number}") for alert in (cause, *unrelated)]
        active += [labels(alert, f"other {number} {alert}") for alert in symptoms]

    with open_lab(tmp_path, hosts=0) as lab:
        start_alertmanager(lab, ALERTMANAGER)
        url, body = "127.0.0.1:9093/api/v2/alerts", json.dumps([{"labels": it} for it in inhibited + active])
        lab.start(0, "curl", "--fail", "--noproxy", "*", "--json", body, url).finish()

        def listed(query):
            return [alert["labels"] for alert in json.loads(get(lab, f"{url}?{query}"))]

        wait_for(lambda: len(listed("active=false")) >= len(inhibited))
        assert sorted(listed("inhibited=false"), key=sort_key) == sorted(active, key=sort_key)


def sort_key(alert):
    return sorted(alert.items())


def test_inhibition_rules_name_alerts_that_exist_and_causes_outlast_symptoms():
    groups = [group for file in RULE_FILES for group in yaml.safe_load(file.read_text())["groups"]]
    minutes = {it["alert"]: int(it.get("keep_firing_for", "0m")[:-1]) for group in groups for it in group["rules"]}

    def holds(matchers):
        return [minutes[f"Farthing{name}"] for name in re.findall(r"\w+", matchers[0].partition("Farthing")[2])]

    for rule in yaml.safe_load(ALERTMANAGER.read_text())["inhibit_rules"]:
        assert min(holds(rule["source_matchers"])) > max(holds(rule["target_matchers"])), rule
