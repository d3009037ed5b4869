"""Runs the gateway's load script and reads the report of wrk."""

import os
import re
import subprocess
from pathlib import Path
from typing import Any

from cluster import Cluster, Failed

SCRIPT = Path(__file__).resolve().parents[2] / "services/gateway/bench/run"
UNITS_US = {"us": 1, "ms": 1_000, "s": 1_000_000}


def http_load(cluster: Cluster, arguments: list[str]) -> dict[str, Any]:
    """One run. It fails unless every request succeeded."""
    environment = os.environ | {"FARTHING_BIN": str(cluster.farthing), "FARTHING_DIR": str(cluster.dir)}
    done = subprocess.run([SCRIPT, *arguments], env=environment, capture_output=True, text=True)
    rate = re.search(r"Requests/sec: +(\d+)", done.stdout)
    memory = re.search(r"Gateway memory: (\d+)", done.stdout)
    if not rate or not memory or re.search("Non-2xx|Socket errors", done.stdout):
        raise Failed(f"the HTTP load failed:\n{done.stdout}{done.stderr}")
    percentiles = re.findall(r"^ +(\d+)% +([\d.]+)(us|ms|s)", done.stdout, re.MULTILINE)
    return {
        "transfers_per_second": int(rate[1]),
        "latency_us": {f"p{rank}": round(float(value) * UNITS_US[unit]) for rank, value, unit in percentiles},
        "gateway_rss_mib": int(memory[1]),
    }
