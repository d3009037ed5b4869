"""Runs the Python samples of the manual. The blocks of one page form one program, which gets an empty ledger."""

import os
import pathlib
import re
import subprocess
import sys
import textwrap

import farthing
import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
GUIDES = [ROOT / "client/python/README.md", *sorted(ROOT.glob("docs/coding/**/*.md"))]
# Calls the functions that a page only defines.
EPILOGUES = {
    "metering.md": """
import time
from farthing import Unsettled
client.meter("crashed", "users:1", "revenue", estimate="1", timeout_s=1).__enter__()
costs = {"crashed": (Decimal("0.5"), shares, {"output_tokens": 3})}
while not finish_expired(costs):
    time.sleep(0.1)
assert client.get_payment(ByKey("crashed")).shared == Decimal("0.35")
assert settle_again(Unsettled("crashed", *costs["crashed"], TimeoutError())).replayed
"""
}


def program(page):
    return "\n".join(re.findall(r"^```python\n(.*?)^```", page.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL))


def run(command, directory, settings=None):
    environment = os.environ | (settings or {})
    done = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return done.stdout


def set_up(page, cluster):
    """Runs the page's commands that create a ledger and a role. Returns the identity that its program uses."""
    shell = "".join(re.findall(r"^```sh\n(.*?)^```", page.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL))
    for command in re.findall(r"^farthing (?:--dir \S+ )?((?:ledger create|cert client|role) [^#\n]*)", shell, re.M):
        cluster.run(*command.split())
    client = re.search(r"^farthing role assign client/(\S+)", shell, re.MULTILINE)
    return cluster.identity(client[1] if client else "admin")


def test_samples_run(cluster, tmp_path):
    # The sample gets its connection as the README says: from the output of `farthing cluster env`.
    script = cluster.run("cluster", "env") + '\nexec "$0" -c "$1"'
    sample = program(ROOT / "README.md")
    assert sample and program(ROOT / "docs/coding/python.md")
    set_up(ROOT / "README.md", cluster)
    (tmp_path / "farthing-data").symlink_to(cluster.certificates.parent)
    assert run(["sh", "-c", script, sys.executable, sample], tmp_path).strip() == sample.rpartition("# ")[2].strip()


@pytest.mark.parametrize("page", list(filter(program, GUIDES)), ids=lambda page: str(page.relative_to(ROOT)))
def test_samples_run_in_guide(page, cluster, tmp_path):
    settings = {"FARTHING_ENDPOINTS": ",".join(cluster.endpoints()), "FARTHING_IDENTITY": str(set_up(page, cluster))}
    run([sys.executable, "-c", program(page) + EPILOGUES.get(page.name, "")], tmp_path, settings)


def test_the_sample_of_the_package_docstring_runs(dev, capsys):
    [sample] = re.findall(r"::\n\n((?:    .*\n|\n)+)", farthing.__doc__)
    with farthing.Client(dev["endpoints"], identity=dev["identity"], deadline_s=60) as client:
        assert all(client.create_ledgers([farthing.Ledger(840, "USD", scale=9)]))
    exec(textwrap.dedent(sample), {"endpoints": dev["endpoints"], "directory": dev["identity"]})
    assert capsys.readouterr().out == "4.996800000\n"
