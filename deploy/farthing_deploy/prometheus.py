"""Writes OPS/prometheus: a configuration, the alert rules and the scraper's identity."""

import json

from . import node_files, services
from .cluster import Cluster
from .errors import warn
from .host import File
from .model import DEPLOY, KINDS

HEAD = """\
# Written by bootstrap.
global: {scrape_interval: 15s, evaluation_interval: 15s, external_labels: {cluster: "CLUSTER"}}
alerting: {alertmanagers: [{static_configs: [{targets: ["127.0.0.1:9093"]}]}]}
"""
# For FarthingHostDown.
HOST = '    relabel_configs: [{source_labels: [__address__], regex: "(.*):.*", target_label: host}]\n'
TLS = """\
    tls_config:
      ca_file: client-prometheus/ca.pem
      cert_file: client-prometheus/certificate.pem
      key_file: client-prometheus/key.pem
      server_name: node.farthing.internal
"""


def write(cluster: Cluster) -> None:
    kinds = sorted({service.kind for service in cluster.inventory.services})
    rules = ["alerts.yml", *(f"alerts-{name}.yml" for name in (["services", *kinds] if kinds else []))]
    text = HEAD.replace("CLUSTER", cluster.ops.cluster_id)
    text += f"rule_files: {json.dumps(rules)}\nscrape_configs:\n"
    text += f"  - job_name: farthing\n{HOST}{TLS}    static_configs:\n"
    for address, node in cluster.nodes.items():
        settings = node_files.settings(cluster, node) | node.overridden
        listen, _, port = settings["admin_address"].rpartition(":")
        if listen.startswith("127."):
            warn(f"Prometheus cannot reach the node at {address}: its admin_address is {listen}:{port}")
        target = f"{address if listen.startswith(('0.', '127.', '[::]')) else listen}:{port}"
        scheme = "http" if settings.get("metrics_public") == "true" else "https"
        text += f"      - targets: {json.dumps([target])}\n        labels: {{__scheme__: {scheme}}}\n"
    jobs: dict[str, list[str]] = {}
    for service in cluster.inventory.services:
        for address in service.addresses:
            jobs.setdefault(KINDS[service.kind].job, []).append(services.metrics_address(cluster, service, address))
    for job, targets in jobs.items():
        text += f"  - job_name: {job}\n{HOST}    static_configs:\n      - targets: {json.dumps(targets)}\n"
    ops = cluster.ops
    files = ops.identity("client/prometheus", "prometheus/client-prometheus", "root")
    files |= {f"prometheus/{name}": File((DEPLOY / "prometheus" / name).read_bytes()) for name in rules}
    files["prometheus/prometheus.yml"] = File(text.encode())
    if any(ops.read(name) != file.content.decode().strip() for name, file in files.items()):
        print(f"prometheus: write {ops.name}/prometheus; copy it to your server and reload that")
        for name, file in files.items():
            ops.write(name, file.content, file.mode)
        for path in ops.path.glob("prometheus/alerts-*.yml"):
            if path.name not in rules and (DEPLOY / "prometheus" / path.name).exists():
                path.unlink()
